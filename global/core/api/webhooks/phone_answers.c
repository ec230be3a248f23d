#include "global/core/api/webhooks/phone_answers.h"

#include "common/base/vec.h"
#include "common/core/escalation/snooze.h"
#include "common/core/notify/digest.h"
#include "common/core/sms/reply.h"
#include "global/core/api/webhooks/service_audit.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/incidents/lifecycle/ack_propagation_check.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/paging/page_content.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/digest_members.h"

#define NOT_SAVED " Your acknowledgement could not be saved. Try again or use the web interface."
#define IN_TRANSIT " This is still being synchronized, so you may receive one more page."

static const char *title_of(const struct incident *i, struct out *out)
{
    return incident_shown_title(i, out_arena(out)).p;
}

struct str phone_describe_ack(const struct global *g, const struct incident *i,
                              enum write_outcome outcome, struct out *out)
{
    const struct ack *snooze =
        i != NULL && outcome != WRITE_NOT_STORED ? ack_announced_snooze(i) : NULL;
    const char *more = "", *snoozed = "";
    struct arena *a = out_arena(out);
    struct str text;

    if (outcome == WRITE_NOT_STORED)
        more = NOT_SAVED;
    else if (outcome == WRITE_IN_TRANSIT && i != NULL &&
             ack_propagation_status(g, i) != PROPAGATION_COMPLETE)
        more = " One of the sites has not confirmed this yet, so you may still be paged.";
    else if (outcome == WRITE_IN_TRANSIT)
        more = IN_TRANSIT;
    if (snooze != NULL) {
        const struct person *by = global_config_find_user(node_config(g), str_from(snooze->user));

        snoozed = arena_fmt(out_arena(out), " Snoozed until " STR_FMT ". " SNOOZE_CAVEAT,
                            STR_ARG(snooze_end_text(g, snooze, by, out_arena(out))))
                      .p;
    }
    text =
        arena_fmt(a, "%s: %s.", outcome == WRITE_NOT_STORED ? "Not acknowledged" : "Acknowledged",
                  i != NULL ? title_of(i, out) : "the incident");
    if (i != NULL && outcome != WRITE_NOT_STORED)
        text = sentences_join(text, incident_unanswered_text(g, i, a), a);
    return arena_fmt(a, STR_FMT "%s%s", STR_ARG(text), snoozed, more);
}

struct str phone_describe_acks(const struct ack_counts *c, enum write_outcome outcome,
                               struct arena *a)
{
    uint64_t handled = c->already_acknowledged + c->resolved;
    struct str unanswered =
        unanswered_text((struct unanswered_alerts){.n = c->unanswered_alerts}, a);
    struct buf b = BUF_EMPTY;

    if (outcome == WRITE_NOT_STORED)
        return STR("Not acknowledged." NOT_SAVED);
    if (c->acknowledged == 0 && c->missing == 0 && c->skipped == 0 && unanswered.n == 0)
        return STR("These incidents are already acknowledged or resolved. No action is needed.");
    buf_add_fmt(&b, "Acknowledged %lu incident%s.", c->acknowledged,
                c->acknowledged == 1 ? "" : "s");
    if (unanswered.n > 0)
        buf_add_fmt(&b, " " STR_FMT, STR_ARG(unanswered));
    if (handled > 0)
        buf_add_fmt(&b, " %lu %s already acknowledged or resolved.", handled,
                    handled == 1 ? "was" : "were");
    if (c->skipped > 0)
        buf_add_fmt(&b, " Skipped %lu: %s.", c->skipped, c->skipped_text);
    if (c->missing > 0)
        buf_add_fmt(&b, " %lu more could not be found. Try again or use the link.", c->missing);
    else if (outcome == WRITE_IN_TRANSIT)
        buf_add_str(&b, STR(IN_TRANSIT));
    return buf_take(&b, a);
}

/* Returns the duration of the snooze that `user` asks for. A time of day means its next occurrence
 * in the user's time zone. */
static int64_t snooze_duration_ms(const struct global *g, const struct sms_snooze *s,
                                  struct str user)
{
    const struct person *p = global_config_find_user(node_config(g), user);
    int64_t now_ms = node_now(g).wall_ms, local_now_ms, local_ms;
    struct display_zone zone = display_zone_at(g, p, now_ms);

    if (s->time_of_day_ms < 0)
        return s->duration_ms;
    local_now_ms = now_ms + zone.offset_s * MS_PER_S;
    local_ms = local_now_ms - local_now_ms % MS_PER_DAY + s->time_of_day_ms;
    if (local_ms <= local_now_ms)
        local_ms += MS_PER_DAY;
    if (zone.abbreviation.n == 0)
        return local_ms - now_ms;
    return zone_instant_of_local(display_zone_name(g, p), local_ms,
                                 zones_of_templates(&node_context(g)->zones)) -
           now_ms;
}

/* Returns the response to an answer that does not apply, and otherwise "". */
static struct str obstacle(const struct global *g, const struct phone_answer *a,
                           const struct incident *i, const char *outdated, struct out *out)
{
    struct arena *arena = out_arena(out);
    const char *who = "another user";

    VEC_EACH (&i->facts.shared.acks, const struct ack, k)
        who = k->revoked ? who : k->user;
    if (!incident_accepts_answers(g, i))
        return arena_fmt(arena, "%s is already resolved. No action is needed.", title_of(i, out));
    if (a->snooze == NULL && !incident_awaits_ack(g, i, a->message.user))
        return sentences_join(
            arena_fmt(arena, "%s was already acknowledged by %s.", title_of(i, out), who),
            incident_unanswered_text(g, i, arena), arena);
    if (outdated != NULL && !a->names_incident)
        return arena_fmt(arena,
                         "Not acknowledged: %s %s after your page. Use the link or the web "
                         "interface to acknowledge it anyway.",
                         title_of(i, out), outdated);
    return STR_EMPTY;
}

bool phone_answer_incident(struct global *g, const struct phone_answer *a, struct incident *i,
                           struct out *out)
{
    const struct answer_scope scope = answer_scope(g, i, a->message);
    struct str user = a->message.user, why = obstacle(g, a, i, scope.outdated, out);
    int64_t snooze_ms = a->snooze != NULL ? snooze_duration_ms(g, a->snooze, user) : 0;
    struct err err;

    if (a->snooze != NULL && snooze_check_duration(snooze_ms, &err) < 0)
        why = arena_fmt(out_arena(out), "Nothing was snoozed: %s.", err.text);
    if (why.n > 0) {
        a->channel->respond(g, a->request_id, why, out);
        return false;
    }
    if (node_context(g)->failing) {
        /* A transaction tests the database, so that a retry succeeds if it has recovered. */
        (void)global_txn(g, out);
        a->channel->respond_to_ack(g, a->request_id, i, WRITE_NOT_STORED, out);
        return false;
    }
    service_audit(out, a->channel->service, snooze_ms > 0 ? "incident.snooze" : "incident.ack",
                  user, incident_id(i));
    incident_answer(g, i, user, a->comment, snooze_ms, scope, out);
    ack_answer_later(g, a->request_id, i, user, a->channel->respond_to_ack);
    return true;
}

bool phone_answer_digest(struct global *g, const struct phone_answer *a, uint64_t id,
                         const struct digest_members *members, struct out *out)
{
    if (members->n == 0) {
        a->channel->respond(
            g, a->request_id,
            STR("Nothing was acknowledged because these incidents could not be found."), out);
        return false;
    }
    if (node_context(g)->failing) {
        (void)global_txn(g, out);
        a->channel->respond_to_acks(g, a->request_id, &(struct ack_counts){0}, WRITE_NOT_STORED,
                                    out);
        return false;
    }
    service_audit(out, a->channel->service, "digest.ack", a->message.user,
                  digest_id_text(id, out_arena(out)));
    digest_acknowledge(g, members, a->message.user, a->comment, a->request_id,
                       a->channel->respond_to_acks, out);
    return true;
}
