#include "global/core/api/webhooks/button_actions.h"

#include "common/base/hash.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/escalation/snooze.h"
#include "common/core/model/incident_actions.h"
#include "common/core/notify/digest.h"
#include "global/core/api/webhooks/service_audit.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/permissions.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/lifecycle/requests.h"
#include "global/core/incidents/paging/answers.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident_table.h"

#include <stdio.h>

#define RECORD_ID_N 16

static const struct {
    const char *name, *comment;
} services[BUTTON_SERVICES] = {
    [BUTTONS_NTFY] = {"ntfy", "via ntfy"},
    [BUTTONS_PUSHOVER] = {"pushover", "via Pushover"},
    [BUTTONS_SLACK] = {"slack", "via Slack"},
    [BUTTONS_TELEGRAM] = {"telegram", "via Telegram"},
};

static const struct {
    const char *verb, *applied, *repeated;
} actions[BUTTON_ACTIONS] = {
    [BUTTON_ACK] = {"ack", "Acknowledged", "already acknowledged"},
    [BUTTON_SNOOZE] = {"snooze", "Snoozed", "already snoozed from this message"},
    [BUTTON_ESCALATE] = {"escalate", "Escalated", "already escalated from this message"},
};

/* The progress of one press through its incidents. */
struct tally {
    size_t counts[PRESS_RESULTS];
    struct str obstacle; /* The reason for PRESS_REJECTED. */
    const struct incident_action *escalation;
};

const char *button_service_name(enum button_service s)
{
    return services[s].name;
}

/* ---- checks ---- */

static unsigned epoch_when_sent(const struct button_token *t, const struct incident *i)
{
    const struct digest_record *record;
    uint64_t digest;

    if (!digest_id_parse(t->subject, &digest))
        return t->epoch;
    record = digest_records_find(&i->digests, digest);
    return record != NULL ? record->button_epoch : 0;
}

/* The epoch stops counting revoked acks once the list is full, so their times are compared instead.
 */
static bool predates_uncounted_ack(const struct button_token *t, const struct incident *i)
{
    if (i->facts.shared.acks.n < INCIDENT_ACKS_MAX)
        return false;
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (a->revoked && a->at_wall_ms >= t->sent_wall_ms + MS_PER_S)
            return true;
    }
    return false;
}

bool button_token_is_current(const struct global *g, const struct button_token *t,
                             const struct incident *i)
{
    return epoch_when_sent(t, i) >= incident_button_epoch(i) && !predates_uncounted_ack(t, i) &&
           node_now(g).wall_ms - t->sent_wall_ms < BUTTON_LIFETIME_MS;
}

/* Returns whether the message reflects changes that have not reached this node yet. */
static bool is_ahead_of_node(const struct button_press *p, const struct incident *i)
{
    return epoch_when_sent(&p->token, i) > incident_button_epoch(i);
}

static bool may_respond(const struct global *g, const struct button_press *p,
                        const struct incident *i)
{
    return p->is_recipient || node_config(g)->access == NULL ||
           facts_have_paged(&i->facts, p->user) ||
           subject_role(node_config(g), (struct subject){.name = p->user}, NULL) >= ROLE_RESPONDER;
}

/* Returns the time of the latest active ack if all of them were given before the incident reopened,
 * and TIME_NEVER otherwise. Such acks end unless a user acknowledges again. */
static int64_t outlived_ack_wall_ms(const struct incident *i)
{
    int64_t latest = 0;

    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked)
            latest = max_i64(latest, a->outlived ? a->at_wall_ms : TIME_NEVER);
    }
    return incident_has_ack(i) ? latest : TIME_NEVER;
}

/* Returns whether an escalation from this message would still be in the incident's list of actions.
 * A full list evicts the oldest action that is neither a request for responders nor an attachment.
 */
static bool would_remember_escalation(const struct incident *i, const struct button_token *t)
{
    size_t n = 0;

    if (i->facts.actions.n < INCIDENT_ACTIONS_MAX)
        return true;
    while (n + 1 < i->facts.actions.n &&
           (i->facts.actions.v[n].n > 0 || action_is(&i->facts.actions.v[n], ACTION_ATTACHED)))
        n++;
    return i->facts.actions.v[n].at_wall_ms < t->sent_wall_ms;
}

static struct answer_scope scope_of(const struct global *g, const struct button_press *p,
                                    const struct incident *i)
{
    return answer_scope(g, i,
                        (struct message_ref){.user = p->user,
                                             .sent_wall_ms = p->token.sent_wall_ms,
                                             .in_seconds = true});
}

/* ---- actions ---- */

/* A message escalates only once, even if several users press its button. */
static struct str record_id(const struct button_press *p, const struct incident *i, struct arena *a)
{
    struct str user = p->action == BUTTON_ESCALATE ? STR_EMPTY : p->user;
    struct str text = arena_fmt(a, "button\n%s\n" STR_FMT "\n%u\n%ld\n%u\n" STR_FMT, i->id,
                                STR_ARG(p->token.subject), p->token.epoch, p->token.sent_wall_ms,
                                p->action, STR_ARG(user));
    char hex[2 * SHA256_BYTES + 1];

    sha256_hex(text.p, text.n, hex);
    return arena_str(a, (struct str){hex, RECORD_ID_N});
}

static void add_snooze(struct global *g, struct incident *i, struct external_ack ack,
                       struct out *out)
{
    /* The order of snoozes matters, so make this one the newest even if the clocks disagree. */
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked && a->snooze_ms > 0 && a->at_wall_ms < INT64_MAX)
            ack.at_wall_ms = max_i64(ack.at_wall_ms, a->at_wall_ms + 1);
    }
    ack.snooze_ms = node_config(g)->buttons.snooze_ms;
    incident_acknowledge_external(g, i, &ack, out);
}

static enum press_result acknowledge(struct global *g, const struct button_press *p,
                                     struct incident *i, struct tally *t, struct out *out)
{
    const struct external_ack ack = {.id = record_id(p, i, out_arena(out)),
                                     .user = p->user,
                                     .comment = str_from(services[p->service].comment),
                                     .at_wall_ms = node_now(g).wall_ms,
                                     .late = p->late,
                                     .scope = scope_of(g, p, i)};
    const struct ack *known = ack_find(i, ack.id);
    bool is_paging = !incident_acked(i) || requests_await_user(&i->facts, p->user) ||
                     answer_covers_more(g, i, ack.scope);
    int64_t outlived_wall_ms = outlived_ack_wall_ms(i);

    if (known != NULL)
        return known->revoked || known->outlived || is_paging ? PRESS_OUTDATED : PRESS_REPEATED;
    if (p->action == BUTTON_ACK) {
        /* Only a later message can renew an outlived ack, so that a replay cannot. */
        if (!is_paging && !is_ahead_of_node(p, i) && p->token.sent_wall_ms <= outlived_wall_ms)
            return outlived_wall_ms == TIME_NEVER ? PRESS_REPEATED : PRESS_OUTDATED;
        incident_acknowledge_external(g, i, &ack, out);
    } else {
        add_snooze(g, i, ack, out);
    }
    if (ack_find(i, ack.id) != NULL)
        return PRESS_APPLIED;
    t->obstacle = STR("the incident has too many acknowledgements");
    return PRESS_REJECTED;
}

static enum press_result escalate(struct global *g, const struct button_press *p,
                                  struct incident *i, struct tally *t, struct out *out)
{
    struct incident_action *d = ARENA_NEW(out_arena(out), struct incident_action);
    struct str id = record_id(p, i, out_arena(out));
    struct err err;

    t->escalation = action_find(&i->facts, id);
    if (t->escalation != NULL)
        return PRESS_REPEATED;
    if (is_ahead_of_node(p, i))
        return PRESS_UNKNOWN;
    if (!would_remember_escalation(i, &p->token))
        return PRESS_OUTDATED;

    str_copy(d->id, sizeof(d->id), id);
    (void)snprintf(d->what, sizeof(d->what), "%s", action_kind_name(ACTION_ESCALATED));
    str_copy(d->by, sizeof(d->by), p->user);
    (void)snprintf(d->text, sizeof(d->text), "%s", services[p->service].comment);
    if (request_check(g, i, d, &err) < 0) {
        t->obstacle = arena_str(out_arena(out), str_from(err.text));
        return PRESS_REJECTED;
    }
    request_apply(g, i, d, out);
    t->escalation = d;
    return PRESS_APPLIED;
}

static enum press_result apply_to(struct global *g, const struct button_press *p,
                                  struct incident *i, struct tally *t, struct out *out)
{
    if (!may_respond(g, p, i))
        return PRESS_DENIED;
    if (p->action == BUTTON_ESCALATE ? i->facts.resolved : !incident_accepts_answers(g, i))
        return PRESS_RESOLVED;
    if (!button_token_is_current(g, &p->token, i) ||
        (p->action != BUTTON_ESCALATE && scope_of(g, p, i).outdated != NULL &&
         !is_ahead_of_node(p, i)))
        return PRESS_OUTDATED;
    return p->action == BUTTON_ESCALATE ? escalate(g, p, i, t, out) : acknowledge(g, p, i, t, out);
}

/* ---- the answer ---- */

static const struct {
    const char *sentence, *label; /* The label follows a number of incidents. */
} reasons[PRESS_RESULTS] = {
    [PRESS_DENIED] = {"You need the responder role, because you were not paged.", "not permitted"},
    [PRESS_UNKNOWN] =
        {"This node has no current record of the message. Try again, or open its link.",
         "not found"},
    [PRESS_OUTDATED] = {"This button is outdated. Use the latest page, or open the link.",
                        "outdated"},
    [PRESS_REJECTED] = {NULL, "not possible"},
    [PRESS_REPEATED] = {NULL, "already acknowledged"},
    [PRESS_RESOLVED] = {"The incident is already resolved.", "resolved"},
};

static void add_applied(struct buf *b, const struct global *g, const struct button_press *p)
{
    buf_add_fmt(b, "%s by " STR_FMT, actions[p->action].applied, STR_ARG(p->user));
    if (p->action == BUTTON_SNOOZE) {
        buf_add_str(b, STR(" for "));
        duration_add(b, node_config(g)->buttons.snooze_ms);
    }
}

static struct str describe(const struct global *g, const struct button_press *p,
                           const struct tally *t, enum press_result result, size_t total,
                           struct arena *a)
{
    struct buf b = BUF_EMPTY;
    const char *separator = result == PRESS_APPLIED ? ", " : ": ";

    if (result == PRESS_APPLIED)
        add_applied(&b, g, p);
    else
        buf_add_str(&b, STR("Nothing was changed"));
    if (total > 1 && result == PRESS_APPLIED)
        buf_add_fmt(&b, ": %zu of %zu incidents", t->counts[PRESS_APPLIED], total);
    for (enum press_result r = PRESS_DENIED; total > 1 && r <= PRESS_RESOLVED; r++) {
        if (t->counts[r] > 0) {
            buf_add_fmt(&b, "%s%zu %s", separator, t->counts[r], reasons[r].label);
            separator = ", ";
        }
    }
    if (result == PRESS_REJECTED)
        buf_add_fmt(&b, ": " STR_FMT, STR_ARG(t->obstacle));
    buf_add_char(&b, '.');
    if (result == PRESS_APPLIED && p->action == BUTTON_SNOOZE)
        buf_add_str(&b, STR(" " SNOOZE_CAVEAT));
    if (result == PRESS_REPEATED && total == 1)
        buf_add_fmt(&b, " The incident was %s.", actions[p->action].repeated);
    else if (reasons[result].sentence != NULL && (total == 1 || result != PRESS_RESOLVED))
        buf_add_fmt(&b, " %s", reasons[result].sentence);
    return buf_take(&b, a);
}

static struct str describe_unanswered(const struct global *g, const struct press_effect *e,
                                      struct arena *a)
{
    struct unanswered_alerts all = {0};

    if (e->incidents_n == 1)
        return incident_unanswered_text(g, e->incidents[0], a);
    for (size_t n = 0; n < e->incidents_n; n++)
        all.n += ack_coverage_uncovered_count(e->incidents[n]);
    return unanswered_text(all, a);
}

struct digest_members button_incidents(const struct global *g, struct str subject, struct arena *a)
{
    struct digest_members ret = {.v = ARENA_NEW(a, struct incident *)};
    uint64_t digest;

    if (digest_id_parse(subject, &digest)) {
        ret = digest_members_find(g, digest, a);
    } else {
        ret.v[0] = incident_get(g, subject);
        ret.n = ret.v[0] != NULL;
    }
    if (ret.n == 0)
        ret.missing = 1;
    return ret;
}

struct press_effect button_press_apply(struct global *g, const struct button_press *p,
                                       struct out *out)
{
    struct digest_members all = button_incidents(g, p->token.subject, out_arena(out));
    struct press_effect ret = {.result = PRESS_APPLIED, .incidents = all.v};
    const char *audit = incident_verb_find(str_from(actions[p->action].verb))->audit;
    struct tally t = {.counts[PRESS_UNKNOWN] = all.missing};

    /* Digests have no such button, but a Telegram client can send any data. */
    if (p->action == BUTTON_ESCALATE && p->token.subject.n == DIGEST_ID_N)
        return (struct press_effect){.result = PRESS_REJECTED,
                                     .text = STR("A digest cannot be escalated.")};
    for (size_t n = 0; n < all.n; n++) {
        enum press_result result = apply_to(g, p, all.v[n], &t, out);

        t.counts[result]++;
        if (result == PRESS_APPLIED)
            service_audit(out, services[p->service].name, audit, p->user, incident_id(all.v[n]));
        if (result == PRESS_APPLIED || result == PRESS_REPEATED)
            ret.incidents[ret.incidents_n++] = all.v[n];
    }
    if (t.counts[PRESS_DENIED] > 0)
        service_audit_denial(out, services[p->service].name, audit, p->user, p->token.subject,
                             "the user needs the responder role");
    while (ret.result < PRESS_RESOLVED && t.counts[ret.result] == 0)
        ret.result++;
    ret.text = describe(g, p, &t, ret.result, all.n + all.missing, out_arena(out));
    ret.text =
        sentences_join(ret.text, describe_unanswered(g, &ret, out_arena(out)), out_arena(out));
    ret.is_complete = ret.incidents_n + t.counts[PRESS_RESOLVED] == all.n + all.missing;
    ret.escalation = t.escalation;
    return ret;
}
