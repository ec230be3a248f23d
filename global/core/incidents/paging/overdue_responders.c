#include "global/core/incidents/paging/overdue_responders.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/oncall/user_notices.h"

/* No event reports that the paging node has failed, so the other nodes keep checking. */
#define RECHECK_MS (10 * MS_PER_S)

/* The subject of a notice is INCIDENT/REQUEST. It is also the key of its timeline entry. */
static const struct incident_action *find_request(const struct global *g, struct str about,
                                                  struct incident **ret_incident)
{
    struct incident *i = incident_get(g, str_sub(about, 0, INCIDENT_ID_N));

    *ret_incident = i;
    return i != NULL ? action_find(&i->facts, str_sub(about, INCIDENT_ID_N + 1, about.n)) : NULL;
}

static struct str responder_name(const struct incident_action *d, struct arena *a)
{
    return action_target(d) == NAMES_USER ? str_from(d->name)
                                          : arena_fmt(a, "%s %s", d->target_kind, d->name);
}

/* If this node has recorded the notice, it still goes to the receiver's other integrations. */
static bool is_needed(const struct global *g, struct str about)
{
    struct incident *i;
    const struct incident_action *d = find_request(g, about, &i);

    return d != NULL && request_waits(&i->facts, d) && (!d->overdue || timeline_has(i, about));
}

static void on_finished(struct global *g, struct str about, bool sent, struct out *out)
{
    struct incident *i;
    const struct incident_action *d = find_request(g, about, &i);

    if (d == NULL || d->overdue || (!sent && user_notices_about(g, about) > 1))
        return;
    struct incident_action changed = *d;
    struct str name = responder_name(d, out_arena(out));

    incident_add_entry_once(g, i, out, sent ? ENTRY_FOLLOWUP_SENT : "not told", str_from(d->by),
                            arena_fmt(out_arena(out), STR_FMT " has not answered", STR_ARG(name)),
                            about);
    changed.overdue = true;
    (void)facts_add_action(&i->facts, &changed);
    incident_changed(g, i);
}

static void notify_author(struct global *g, const struct incident *i,
                          const struct incident_action *d, struct out *out)
{
    static const struct user_notice_tracker tracker = {.is_needed = is_needed,
                                                       .finished = on_finished};
    struct arena *a = out_arena(out);
    struct str about = arena_fmt(a, "%s/%s", i->id, d->id);

    if (user_notices_about(g, about) > 0)
        return;
    const struct person *author = global_config_find_user(node_config(g), str_from(d->by));
    struct str name = responder_name(d, a), title = incident_shown_title(i, a);
    const struct user_notice_content notice = {
        .about = about,
        .about_label = "request",
        .reason = USER_NOTICE_NO_ANSWER,
        .title =
            arena_fmt(a, "No answer from " STR_FMT ": " STR_FMT, STR_ARG(name), STR_ARG(title)),
        .summary = arena_fmt(a,
                             "Your request for help with incident %.8s has not been answered. "
                             "Add another responder, or escalate the incident.",
                             i->id),
        .url = link_url(g, "incidents", incident_id(i), NULL, false, a),
        .is_urgent = !incident_is_low_urgency(g, i),
        .tracker = &tracker};

    if (author != NULL)
        user_notice_send(g, &notice, author, out);
    if (user_notices_about(g, about) == 0)
        on_finished(g, about, false, out);
}

/* Reminders and redials are no notification rules, so they do not postpone the notice. */
static int64_t last_rule_wall_ms(const struct incident *i, const struct incident_action *d)
{
    int64_t ret = d->at_wall_ms;

    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (request_has_page(d, &page->reason) && reason_is(&page->reason, REASON_REQUEST))
            ret = max_i64(ret, page->due_wall_ms);
    }
    return ret;
}

static int64_t review_request(struct global *g, const struct incident *i,
                              const struct incident_action *d, struct out *out)
{
    int64_t left_ms = last_rule_wall_ms(i, d) + RESPONDER_WAIT_MS - node_now(g).wall_ms;

    if (left_ms > 0)
        return node_now(g).mono_ms + left_ms;
    /* The notice is outdated. */
    if (-left_ms > USER_NOTICE_RETRY_MS)
        return TIME_NEVER;
    if (pager_role(g, i) == PAGER_SELF && escalate_may_send(g, i))
        notify_author(g, i, d, out);
    return node_now(g).mono_ms + RECHECK_MS;
}

int64_t overdue_responders_review(struct global *g, struct incident *i, struct out *out)
{
    int64_t next_ms = TIME_NEVER;

    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (action_is(d, ACTION_RESPONDER) && !d->overdue && request_waits(&i->facts, d))
            next_ms = min_i64(next_ms, review_request(g, i, d, out));
    }
    return next_ms;
}
