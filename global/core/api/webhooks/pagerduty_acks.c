#include "global/core/api/webhooks/pagerduty_acks.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/api/response.h"
#include "global/core/api/webhooks/pagerduty_event.h"
#include "global/core/api/webhooks/pagerduty_lookups.h"
#include "global/core/api/webhooks/service_audit.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/open_service_pages.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/archive_keys.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/pagerduty_ack_id.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/record/timeline_mirror.h"

#include <stdlib.h>

#define COMPONENT "pagerduty"
/* An acknowledgement that arrives later than this covers only the alerts that had been paged. */
#define LATE_ACK_MS (30 * MS_PER_S)
#define EVENT_AGE_MAX_MS (48 * MS_PER_H) /* PagerDuty stops retrying a webhook after this time. */
#define HEX_N ((size_t)2 * SHA256_BYTES)
#define STANDBY_PAGE_ID_N 16
#define VIA_PAGERDUTY "at PagerDuty"

struct pagerduty_acks {
    uint64_t results[PAGERDUTY_RESULTS];
};

struct pagerduty_acks *pagerduty_acks_new(void)
{
    return xcalloc(1, sizeof(struct pagerduty_acks));
}

void pagerduty_acks_free(struct global *g)
{
    free(node_modules(g)->pagerduty_acks);
}

void pagerduty_count(struct global *g, enum pagerduty_result result)
{
    node_modules(g)->pagerduty_acks->results[result]++;
}

/* ---- Applying events to incidents ---- */

static bool page_has_key(const struct sent_page *p, struct str key)
{
    return str_eq(key, (struct str){p->key, strlen(p->key)});
}

static bool has_ack_for_event(const struct incident *i, const char *id)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (str_starts(str_from(a->id), STR("pd-")) &&
            str_ends(str_from(a->id), str_from(id + PAGERDUTY_ACK_PREFIX_N)))
            return true;
    }
    return false;
}

/* Marks the page as already notified, because PagerDuty needs no follow-up about a change that it
 * reported itself. A page resolved in PagerDuty is marked NOTICE_REPLACED instead of
 * NOTICE_RESOLVED, because it is closed but its recipient has not received a resolved
 * notification. */
static void mark_notified(struct incident *i, struct str key, const struct pagerduty_event *event)
{
    unsigned notice = event->action == PAGERDUTY_RESOLVE ? NOTICE_REPLACED : NOTICE_ACKNOWLEDGED;

    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if (page_has_key(*p, key) && (*p)->last_sent < notice)
            facts_followup_sent(*p, notice);
    }
}

/* Returns the time when the incident was last unacknowledged, escalated or reassigned in tocsin on
 * any node, or 0 if that has not happened. */
static int64_t last_escalation_request_wall_ms(const struct global *g, const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct gathered_entries entries = {0};
    int64_t last = 0;

    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (action_is(d, ACTION_ESCALATED) || action_is(d, ACTION_REASSIGNED))
            last = max_i64(last, d->at_wall_ms);
    }
    timeline_gather(g, i, a, &entries);
    VEC_EACH (&entries, const struct gathered_entry, e) {
        if (str_eq_c(e->event.what, ENTRY_ANSWER_ENDED) &&
            !str_starts(e->event.key, STR(FOREIGN_END_KEY "pd-")))
            last = max_i64(last, e->event.at_wall_ms);
    }
    VEC_CLEAR(&entries);
    return last;
}

static bool is_ack_already_ended(const struct incident *i, struct str key, int64_t ack_wall_ms)
{
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if (page_has_key(*p, key) && ack_wall_ms < (*p)->triggered_wall_ms)
            return true;
    }
    return false;
}

/* Records when PagerDuty ended the acknowledgements of the page. Webhooks can arrive out of order,
 * so an acknowledgement from before that time may still arrive and must then be ignored. */
static void record_ack_end(struct global *g, struct incident *i, struct str key, int64_t at_wall_ms)
{
    at_wall_ms = min_i64(at_wall_ms, node_now(g).wall_ms);
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if (page_has_key(*p, key) && facts_service_triggered(*p, at_wall_ms))
            incident_changed(g, i);
    }
}

/* Makes the next repeat of the page use a new key. The page is acknowledged in PagerDuty but not in
 * tocsin, so a repeat with the same key would not notify anyone. */
static void stop_reusing_page(struct global *g, struct incident *i, struct str key)
{
    VEC_EACH (&i->facts.paged, struct sent_page *, it) {
        struct sent_page *p = *it;

        if (!str_eq_c(key, p->key) || p->last_sent != NOTICE_PAGE || p->open_until_s == 0)
            continue;
        facts_page_follows(p, p);
        facts_service_open(p, 0, p->level);
        incident_changed(g, i);
    }
}

/* PagerDuty has its own user names, so an answer belongs to the user who got the page. */
static bool is_for_locked_user(const struct global *g, const struct incident *i, struct str key)
{
    const struct page *p;

    VEC_EACH (&i->facts.paged, struct sent_page *, it) {
        if (page_has_key(*it, key) && user_is_locked(node_config(g), target_user((*it)->target)))
            return true;
    }
    TAILQ_FOREACH (p, &i->pages, link) {
        if (str_eq_c(key, p->dedup_key) && user_is_locked(node_config(g), target_user(p->target)))
            return true;
    }
    return false;
}

static enum pagerduty_result apply_ack(struct global *g, struct incident *i, struct str key,
                                       const struct pagerduty_event *event, struct out *out)
{
    char id[PAGERDUTY_ACK_PREFIX_N + 17];

    pagerduty_ack_id(key, event->id, id);
    if (has_ack_for_event(i, id))
        return PAGERDUTY_REPEATED;
    if (is_ack_already_ended(i, key, event->at_wall_ms))
        return PAGERDUTY_OLD;
    if (event->at_wall_ms < min_i64(last_escalation_request_wall_ms(g, i), node_now(g).wall_ms)) {
        OUT_LOG(out, LOG_INFO, COMPONENT,
                "ignoring an acknowledgement from before the incident was unacknowledged, "
                "escalated or reassigned",
                KV("incident", incident_id(i)), KV("user", str_from(event->who)));
        stop_reusing_page(g, i, key);
        return PAGERDUTY_OLD;
    }
    if (is_for_locked_user(g, i, key)) {
        service_audit_denial(out, "pagerduty", "incident.ack", str_from(event->who), incident_id(i),
                             "the page was for a locked user");
        stop_reusing_page(g, i, key);
        return PAGERDUTY_IGNORED;
    }
    incident_acknowledge_external(
        g, i,
        &(struct external_ack){.id = str_from(id),
                               .user = str_from(event->who),
                               .comment = event->action == PAGERDUTY_RESOLVE
                                              ? STR(PAGERDUTY_RESOLVED_COMMENT)
                                              : STR(VIA_PAGERDUTY),
                               .at_wall_ms = min_i64(event->at_wall_ms, node_now(g).wall_ms),
                               .scope = answer_scope(g, i, (struct message_ref){.key = key}),
                               .late = node_now(g).wall_ms - event->at_wall_ms > LATE_ACK_MS},
        out);
    mark_notified(i, key, event);
    service_audit(out, "pagerduty", "incident.ack", str_from(event->who), incident_id(i));
    return PAGERDUTY_APPLIED;
}

/* Records that PagerDuty is escalating the page again, possibly to a new assignee. This keeps the
 * restarted escalation policy from replacing the page, and ensures that the next acknowledgement is
 * sent to PagerDuty. */
static void record_retriggered(const struct global *g, struct incident *i, struct str key)
{
    VEC_EACH (&i->facts.paged, struct sent_page *, it) {
        struct sent_page *p = *it;

        if (!str_eq_c(key, p->key) || sent_page_is_replaced(&i->facts.paged, p))
            continue;
        facts_page_follows(p, p);
        service_page_resume(g, i, p, 1);
    }
}

static enum pagerduty_result apply_event(struct global *g, struct incident *i, struct str key,
                                         const struct pagerduty_event *event, struct out *out)
{
    char id[PAGERDUTY_ACK_PREFIX_N + 17];

    if (!incident_accepts_answers(g, i))
        return PAGERDUTY_UNKNOWN;
    if (event->action != PAGERDUTY_UNACK)
        return apply_ack(g, i, key, event, out);
    record_ack_end(g, i, key, event->at_wall_ms);
    pagerduty_ack_id(key, event->id, id);
    if (!incident_revoke_foreign_acks(
            g, i, (struct str){id, PAGERDUTY_ACK_PREFIX_N}, event->at_wall_ms,
            event->by_person ? str_from(event->who) : STR("PagerDuty"), VIA_PAGERDUTY, out))
        return PAGERDUTY_REPEATED;
    service_audit(out, "pagerduty", "incident.unack",
                  event->by_person ? str_from(event->who) : STR("PagerDuty"), incident_id(i));
    if (!incident_has_ack(i))
        record_retriggered(g, i, key);
    return PAGERDUTY_APPLIED;
}

/* Returns whether the incident has a page with this key, either accepted or still being sent. */
static bool has_page(const struct incident *i, struct str key)
{
    const struct page *p;

    VEC_EACH (&i->facts.paged, struct sent_page *, it) {
        if (str_eq_c(key, (*it)->key))
            return true;
    }
    TAILQ_FOREACH (p, &i->pages, link) {
        if (str_eq_c(key, p->dedup_key))
            return true;
    }
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (m->awaited != NULL && str_eq_c(key, m->key))
            return true;
    }
    return false;
}

/* Returns whether an edge on standby sent a page with this key for the open incident. Such an edge
 * uses a prefix of the key as the ID of the page's timeline entry. */
static bool has_standby_page(const struct incident *i, struct str key)
{
    return !i->facts.resolved && timeline_has(i, str_sub(key, 0, STANDBY_PAGE_ID_N));
}

static struct incident *find_incident_by_page_key(const struct global *g, struct str key)
{
    struct incident_set set CLEARED_SET = incident_set_for_key(g, archive_key_of_page(key));

    if (key.n != DEDUP_KEY_N)
        return NULL;
    for (size_t k = set.n; k-- > 0;) {
        struct incident *i = set.v[k];

        if (has_page(i, key) || has_standby_page(i, key))
            return i;
    }
    return NULL;
}

enum pagerduty_result pagerduty_apply(struct global *g, struct str key,
                                      const struct pagerduty_event *event, struct out *out)
{
    struct incident *i = find_incident_by_page_key(g, key);

    return i != NULL ? apply_event(g, i, key, event, out) : PAGERDUTY_UNKNOWN;
}

/* ---- Responses ---- */

static const char *const result_names[] = {
    [PAGERDUTY_APPLIED] = "taken",   [PAGERDUTY_REPEATED] = "repeated",
    [PAGERDUTY_IGNORED] = "ignored", [PAGERDUTY_UNKNOWN] = "unknown",
    [PAGERDUTY_OLD] = "old",         [PAGERDUTY_FAILED] = "failed",
    [PAGERDUTY_FORGED] = "forged",
};

static void reply_result(struct global *g, uint64_t request_id, enum pagerduty_result result,
                         struct out *out)
{
    int status = result == PAGERDUTY_FAILED ? 503 : result == PAGERDUTY_FORGED ? 401 : 200;
    struct engine_reply reply = response_json(request_id, status, STR_EMPTY);

    pagerduty_count(g, result);
    reply.body = arena_fmt(out_arena(out), "{\"v\":1,\"result\":\"%s\"}", result_names[result]);
    /* Wait for the commit even for a repeated webhook, because the original may not be on disk
     * yet. */
    if (result == PAGERDUTY_APPLIED || result == PAGERDUTY_REPEATED)
        global_reply_stored(g, out, &reply);
    else
        out_reply(out, &reply);
}

static void queue_lookup(struct global *g, uint64_t request_id, const struct pagerduty_event *event,
                         struct out *out)
{
    struct engine_reply reply =
        response_json(request_id, 202, STR("{\"v\":1,\"result\":\"searching\"}"));

    if (pagerduty_lookup_add(g, event, out))
        global_reply_stored(g, out, &reply);
    else
        reply_result(g, request_id, PAGERDUTY_FAILED, out);
}

/* ---- Webhook handling ---- */

/* Returns whether any signature in the request matches any configured secret. PagerDuty sends a
 * comma-separated list with one signature for each active secret of the subscription. */
static bool is_signed(const struct pagerduty_acks_config *c, const struct engine_request *r)
{
    bool ret = false;

    for (size_t i = 0; i < c->secrets.n; i++) {
        uint8_t mac[SHA256_BYTES];
        char hex[HEX_N + 1];
        struct str rest = r->pagerduty_signature, signature;

        hmac_sha256(c->secrets.v[i], r->body, mac);
        hex_text(mac, sizeof(mac), hex);
        while (str_split(&rest, ',', &signature)) {
            signature = str_trim(signature);
            ret |= signature.n == 3 + HEX_N && str_starts(signature, STR("v1=")) &&
                   bytes_eq_const_time(signature.p + 3, hex, HEX_N);
        }
    }
    return ret;
}

static void handle_event(struct global *g, const struct engine_request *r,
                         const struct pagerduty_event *event, struct str key, struct out *out)
{
    struct incident *i = find_incident_by_page_key(g, key);

    if (event->action == PAGERDUTY_NO_ACTION ||
        (!event->by_person && event->action != PAGERDUTY_UNACK))
        reply_result(g, r->id, PAGERDUTY_IGNORED, out);
    /* An unacknowledge has no age limit, because it only revokes acknowledgements that are even
     * older. */
    else if (event->action != PAGERDUTY_UNACK &&
             llabs(node_now(g).wall_ms - event->at_wall_ms) > EVENT_AGE_MAX_MS)
        reply_result(g, r->id, PAGERDUTY_OLD, out);
    else if (node_context(g)->failing || !node_context(g)->started)
        reply_result(g, r->id, PAGERDUTY_FAILED, out);
    else if (i != NULL)
        reply_result(g, r->id, apply_event(g, i, key, event, out), out);
    else if (node_config(g)->pagerduty.api_key.n > 0)
        queue_lookup(g, r->id, event, out);
    else
        reply_result(g, r->id, PAGERDUTY_UNKNOWN, out);
}

void pagerduty_webhook_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct str key = STR_EMPTY;
    struct pagerduty_event event;

    if (!str_eq_c(r->method, "POST")) {
        out_reply_error(out, r->id, 405, "method not allowed");
    } else if (node_config(g)->pagerduty.secrets.n == 0) {
        out_reply_error(out, r->id, 404,
                        "PagerDuty webhooks are disabled because pagerduty.webhook_secrets is not "
                        "set in global.yml");
    } else if (!is_signed(&node_config(g)->pagerduty, r)) {
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "rejected a PagerDuty webhook with an invalid signature; check "
                "pagerduty.webhook_secrets",
                KV("from", r->from));
        reply_result(g, r->id, PAGERDUTY_FORGED, out);
    } else if (json_view_parse_object(r->body, scratch, &o, NULL) < 0 ||
               !pagerduty_event_parse(o, &event, &key)) {
        out_reply_error(out, r->id, 400, "the request body is not a valid PagerDuty v3 webhook");
    } else {
        handle_event(g, r, &event, key, out);
    }
}

void pagerduty_metrics(const struct global *g, struct metrics *m)
{
    const char *name = "tocsin_global_pagerduty_webhooks_total";

    if (node_config(g)->pagerduty.secrets.n == 0)
        return;
    metrics_family(m, name, "counter",
                   "Total number of webhooks received from PagerDuty, by result.");
    for (size_t i = 0; i < PAGERDUTY_RESULTS; i++)
        metrics_labeled(m, name, "result", result_names[i],
                        node_modules(g)->pagerduty_acks->results[i]);
    metrics_gauge(
        m, "tocsin_global_pagerduty_webhooks_pending",
        "Number of PagerDuty webhooks that are waiting for a lookup in the PagerDuty REST API.",
        (int64_t)pagerduty_lookup_count(g));
}
