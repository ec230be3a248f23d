#include "global/core/incidents/causes/update_message.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/display_name.h"
#include "global/core/incidents/causes/attach.h"
#include "global/core/incidents/causes/survivors.h"
#include "global/core/incidents/causes/update_recipients.h"
#include "global/core/incidents/handover/daily_receipts.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/paging/page_content.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/oncall/user_notices.h"

#define SITES_NAMED_MAX 3
#define INCIDENTS_NAMED_MAX 3

struct update {
    struct incident_set concerned; /* The cause, and the incidents that are or were attached. */
    struct incident_set attached;  /* The open incidents that are attached now. */
    struct update_recipients recipients;
    struct str handling; /* The sentence about the responder and the sites, or "". */
    struct str text, url;
    bool announces;
};

static void find_incidents(const struct global *g, struct incident *cause, struct update *u)
{
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        const char *id = latest_cause_id(&i->facts);

        if (id == NULL || strcmp(id, cause->id) != 0)
            continue;
        *VEC_PUSH(&u->concerned) = i;
        if (!i->facts.resolved && attachment_snooze(&i->facts) != NULL)
            *VEC_PUSH(&u->attached) = i;
    }
    *VEC_PUSH(&u->concerned) = cause;
}

static struct str describe_handling(const struct global *g, const struct incident *cause,
                                    const struct incident_set *attached, struct arena *a)
{
    struct str responder = user_display_name(node_config(g), ack_last_user(cause));
    struct site_names sites = {.n = 0};
    struct buf b = BUF_EMPTY;
    struct short_list list = {.out = &b, .max = SITES_NAMED_MAX, .opening = " at "};

    if (cause->facts.resolved || responder.n == 0)
        return STR_EMPTY;
    VEC_EACH (attached, struct incident *const, i)
        survivors_add_sites(g, *i, &sites, a);
    buf_add_fmt(&b, STR_FMT " is handling it", STR_ARG(responder));
    for (size_t n = 0; n < sites.n; n++)
        short_list_add(&list, sites.v[n]);
    short_list_end(&list);
    if (attached->n > 0)
        buf_add_fmt(&b, ", with %zu attached incident%s", attached->n, attached->n == 1 ? "" : "s");
    buf_add_char(&b, '.');
    return buf_take(&b, a);
}

/* Names the attached incidents of the reader's teams, and the earliest end of their attachments. */
static void add_attachments(const struct global *g, struct buf *b, const struct update *u,
                            const struct update_recipient *to, struct arena *a)
{
    int64_t own_end_ms = TIME_NEVER, any_end_ms = TIME_NEVER;
    struct buf titles CLEARED = BUF_EMPTY;
    struct short_list own = {.out = &titles, .max = INCIDENTS_NAMED_MAX, .opening = ": "};

    VEC_EACH (&u->attached, struct incident *const, i) {
        int64_t end_ms = ack_snooze_end_wall_ms(g, attachment_snooze(&(*i)->facts));

        any_end_ms = min_i64(any_end_ms, end_ms);
        if (!update_recipient_has_team(&u->recipients, to, (*i)->team))
            continue;
        own_end_ms = min_i64(own_end_ms, end_ms);
        if (short_list_next(&own))
            buf_add_fmt(&titles, "%s", short_title(*i, a).p);
    }
    short_list_end(&own);
    buf_add_fmt(b, " Attached until %s" STR_FMT ".",
                display_time(g, to->person, own.n > 0 ? own_end_ms : any_end_ms, a).p,
                STR_ARG(buf_str(&titles)));
}

/* What a user has written comes first, because a service may truncate the message. */
static struct str summary_for(const struct global *g, const struct update *u,
                              const struct update_recipient *to, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (u->text.n > 0)
        buf_add_fmt(&b, STR_FMT "\n", STR_ARG(u->text));
    if (u->handling.n > 0) {
        buf_add_str(&b, u->handling);
        if (u->attached.n > 0)
            add_attachments(g, &b, u, to, a);
        buf_add_fmt(&b, "%s\n",
                    u->announces && u->attached.n > 0
                        ? " Alerts that are new or outlast the cause still page."
                        : "");
    }
    buf_add_str(&b, u->url);
    return buf_take(&b, a);
}

static void send_to_all(struct global *g, const struct update *u, struct user_notice_content notice,
                        struct out *out)
{
    bool has_texts = false;

    VEC_EACH (&u->recipients, const struct update_recipient, to) {
        notice.summary = summary_for(g, u, to, out_arena(out));
        notice.receiver = to->receiver;
        notice.integration = to->integration;
        user_notice_send(g, &notice, to->person, out);
        /* M3: a reply to this text must not acknowledge an earlier page. */
        if (integration_sends_sms(to->integration)) {
            daily_receipts_add_text(g, to->target);
            has_texts = true;
        }
    }
    if (has_texts)
        daily_receipts_publish(g, 0, out);
}

/* Without a comment, attaching further incidents is news only for the teams of those. */
static struct update_recipients find_recipients(const struct global *g,
                                                const struct incident *cause,
                                                const struct update *u, int64_t announced_wall_ms,
                                                struct arena *a)
{
    int64_t since_wall_ms = outage_start_wall_ms(g, cause) - OUTAGE_OLD_MS;
    struct incident_set added = {.n = 0};
    struct update_recipients ret;

    if (u->text.n > 0 || announced_wall_ms == 0)
        return update_recipients_of(g, &u->concerned, since_wall_ms, a);
    VEC_EACH (&u->attached, struct incident *const, i) {
        if (attachment_snooze(&(*i)->facts)->at_wall_ms > announced_wall_ms)
            *VEC_PUSH(&added) = *i;
    }
    ret = update_recipients_of(g, &added, since_wall_ms, a);
    incident_set_clear(&added);
    return ret;
}

void update_message_send(struct global *g, struct incident *cause, struct update_content c,
                         struct out *out)
{
    struct arena *a = out_arena(out);
    struct update u = {.text = c.text,
                       .url = link_url(g, "incidents", incident_id(cause), NULL, false, a)};

    find_incidents(g, cause, &u);
    u.announces = c.announces && u.concerned.n > 1;
    u.handling = describe_handling(g, cause, &u.attached, a);
    u.recipients = find_recipients(g, cause, &u, c.announced_wall_ms, a);
    if (u.announces || c.text.n > 0)
        send_to_all(g, &u,
                    (struct user_notice_content){
                        .about = incident_id(cause),
                        .about_label = "incident",
                        .reason = USER_NOTICE_UPDATE,
                        .title = arena_fmt(a, "%s: %s", u.announces ? "Cause found" : "Update",
                                           arena_str(a, incident_shown_title(cause, a)).p),
                        .url = u.url},
                    out);
    id_map_clear(&u.recipients.teams);
    incident_set_clear(&u.concerned);
    incident_set_clear(&u.attached);
}
