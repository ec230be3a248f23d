#include "global/core/api/webhooks/pagerduty_lookups.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/api/webhooks/pagerduty_acks.h"
#include "global/core/api/webhooks/pagerduty_event.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/config/config.h"

#define COMPONENT "pagerduty"
#define CONCURRENCY 8
#define TIMEOUT_MS (10 * MS_PER_S)
/* Maximum retry delay. PagerDuty's rate limit resets every minute. */
#define RETRY_MAX_MS MS_PER_MIN
#define GIVE_UP_MS MS_PER_H /* A lookup is abandoned this long after its first failure. */
#define ALERTS_MAX 1000     /* Maximum number of alerts read from one PagerDuty incident. */
#define LIMIT_MAX 100       /* Maximum number of alerts requested in one response. */
/* Target response size, which is half of the largest response that the HTTP client accepts. */
#define RESPONSE_TARGET_BYTES KIB(512)
#define REQUESTS_MAX 200 /* Maximum number of successful requests for one webhook. */

/* A queued webhook and the progress of its lookup. The next request reads up to `limit` alerts of
 * the PagerDuty incident, starting at `offset`. */
struct pagerduty_lookup {
    uint64_t seq; /* Sequence number, used in the key of the database row. */
    struct pagerduty_event event;
    bool blocked;     /* An earlier webhook for the same PagerDuty incident is still queued. */
    uint64_t send_id; /* ID of the request in progress, or 0 if there is none. */
    int64_t due_mono_ms, retry_ms, first_failure_mono_ms;
    size_t offset, limit;
    unsigned requests;
    bool skipped;                 /* An alert was skipped because it was too large to read. */
    enum pagerduty_result result; /* The best outcome among the alerts read so far. */
};

struct pagerduty_lookups {
    struct {
        struct pagerduty_lookup *v; /* Sorted by order of arrival. */
        size_t n, cap;
    } lookups;
    size_t running; /* Number of REST API requests in progress. */
    uint64_t last_seq;
    int64_t next_start_mono_ms;   /* Earliest time at which a lookup can start. */
    int64_t paused_until_mono_ms; /* After a 429 response, all lookups pause until this time. */
};

/* ---- The lookup queue ---- */

static const struct json_field fields[] = {
    JSON_FIELD(struct pagerduty_event, "event", id),
    JSON_FIELD(struct pagerduty_event, "incident", incident),
    JSON_FIELD(struct pagerduty_event, "who", who),
    JSON_FIELD(struct pagerduty_event, "person", by_person),
    JSON_FIELD(struct pagerduty_event, "at_ms", at_wall_ms),
};

static struct str row_key_of(const struct pagerduty_lookup *l, struct out *out)
{
    return arena_fmt(out_arena(out), PAGERDUTY_ROW_PREFIX "%016lx", l->seq);
}

static struct pagerduty_lookup *append(struct pagerduty_lookups *t, uint64_t seq,
                                       const struct pagerduty_event *event)
{
    struct pagerduty_lookup l = {.seq = seq,
                                 .event = *event,
                                 .first_failure_mono_ms = TIME_NEVER,
                                 .limit = LIMIT_MAX,
                                 .result = PAGERDUTY_UNKNOWN};

    VEC_EACH (&t->lookups, const struct pagerduty_lookup, earlier)
        l.blocked |= strcmp(earlier->event.incident, event->incident) == 0;
    *VEC_PUSH(&t->lookups) = l;
    t->last_seq = seq;
    t->next_start_mono_ms = 0;
    return &t->lookups.v[t->lookups.n - 1];
}

bool pagerduty_lookup_add(struct global *g, const struct pagerduty_event *event, struct out *out)
{
    struct pagerduty_lookups *t = node_modules(g)->pagerduty_lookups;
    struct pagerduty_lookup *l = NULL;
    struct json_writer *w;

    VEC_EACH (&t->lookups, struct pagerduty_lookup, it) {
        /* PagerDuty resent a queued webhook, possibly because storing it failed, so store it
         * again. */
        if (strcmp(it->event.id, event->id) == 0)
            l = it;
    }
    if (l == NULL && t->lookups.n >= PAGERDUTY_LOOKUPS_MAX) {
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "rejected a PagerDuty webhook because too many are waiting for a REST API lookup",
                KV("incident", (const char *)event->incident));
        return false;
    }
    if (l == NULL)
        l = append(t, t->last_seq + 1, event);
    w = json_start(out_arena(out));
    JSON_PUT(w, KV("action", (unsigned)l->event.action));
    JSON_PUT_FIELDS(w, fields, &l->event);
    out_put(out, GLOBAL_ROW_META, row_key_of(l, out), json_finish(w));
    return true;
}

bool pagerduty_lookup_restore(struct global *g, struct str row_key, const struct json_view *row)
{
    struct pagerduty_event event = {0};
    unsigned action = PAGERDUTY_NO_ACTION;
    uint64_t seq;

    if (!str_to_hex_u64(str_sub(row_key, strlen(PAGERDUTY_ROW_PREFIX), row_key.n), &seq) ||
        JSON_GET(row, NULL, INTO("action", &action)) < 0 ||
        JSON_GET_FIELDS(row, fields, &event, NULL) < 0 || action == PAGERDUTY_NO_ACTION ||
        action > PAGERDUTY_UNACK)
        return false;
    event.action = action;
    /* Rows are loaded in key order, which restores the order of arrival. */
    (void)append(node_modules(g)->pagerduty_lookups, seq, &event);
    return true;
}

size_t pagerduty_lookup_count(const struct global *g)
{
    return node_modules(g)->pagerduty_lookups->lookups.n;
}

static void finish(struct global *g, struct pagerduty_lookup *l, struct out *out)
{
    struct pagerduty_lookups *t = node_modules(g)->pagerduty_lookups;

    for (struct pagerduty_lookup *next = l + 1; next < t->lookups.v + t->lookups.n; next++) {
        if (strcmp(next->event.incident, l->event.incident) == 0) {
            next->blocked = false;
            break;
        }
    }
    pagerduty_count(g, l->result);
    out_delete(out, GLOBAL_ROW_META, row_key_of(l, out));
    VEC_REMOVE(&t->lookups, (size_t)(l - t->lookups.v));
}

/* ---- Sending REST API requests ---- */

static void request_alerts(struct global *g, struct pagerduty_lookup *l, struct out *out)
{
    const struct pagerduty_acks_config *c = &node_config(g)->pagerduty;
    struct arena *a = out_arena(out);
    struct str base = c->api_url;

    while (base.n > 0 && base.p[base.n - 1] == '/')
        base.n--;
    node_modules(g)->pagerduty_lookups->running++;
    l->send_id =
        out_send(out, &(struct engine_send){
                          .kind = SEND_RECEIVER,
                          .queue = STR(COMPONENT),
                          .method = "GET",
                          .url = arena_fmt(a, STR_FMT "/incidents/%s/alerts?limit=%zu&offset=%zu",
                                           STR_ARG(base), l->event.incident, l->limit, l->offset),
                          .headers = {{"Authorization",
                                       arena_fmt(a, "Token token=" STR_FMT, STR_ARG(c->api_key))},
                                      {"Accept", STR("application/vnd.pagerduty+json;version=2")}},
                          .http = node_config(g)->global.http_config,
                          .timeout_ms = TIMEOUT_MS});
}

int64_t pagerduty_lookups_step(struct global *g, struct out *out)
{
    struct pagerduty_lookups *t = node_modules(g)->pagerduty_lookups;

    /* If a configuration reload has removed the API key, the webhooks stay queued until it is set
     * again. */
    if (t->lookups.n == 0 || node_context(g)->stopping || node_config(g)->pagerduty.api_key.n == 0)
        return TIME_NEVER;
    t->next_start_mono_ms = max_i64(t->next_start_mono_ms, t->paused_until_mono_ms);
    if (node_now(g).mono_ms < t->next_start_mono_ms)
        return t->next_start_mono_ms;
    t->next_start_mono_ms = TIME_NEVER; /* A response or a new webhook resets this time. */
    for (size_t n = 0; n < t->lookups.n && t->running < CONCURRENCY; n++) {
        struct pagerduty_lookup *l = &t->lookups.v[n];

        if (l->blocked || l->send_id != 0)
            continue;
        if (l->due_mono_ms <= node_now(g).mono_ms)
            request_alerts(g, l, out);
        else
            t->next_start_mono_ms = min_i64(t->next_start_mono_ms, l->due_mono_ms);
    }
    return t->next_start_mono_ms;
}

/* ---- Handling REST API responses ---- */

enum progress { LOOKUP_DONE, LOOKUP_MORE, LOOKUP_FAILED };

/* Applies the webhook to the page of each alert. One PagerDuty incident can contain several tocsin
 * pages if they were merged manually or by a rule. */
static void apply_to_alerts(struct global *g, const struct json_view *alerts,
                            struct pagerduty_lookup *l, struct out *out)
{
    JSON_VIEW_EACH (alerts, it) {
        enum pagerduty_result result =
            pagerduty_apply(g, json_view_text(it, "alert_key"), &l->event, out);

        l->offset++;
        l->result = result < l->result ? result : l->result;
    }
}

/* Requests fewer alerts after a response that was too large, or skips an alert that is too large on
 * its own. Responses can be large because each alert includes the details of its page twice. */
static void request_fewer(struct pagerduty_lookup *l)
{
    if (l->limit > 1) {
        l->limit = max_i64(1, (int64_t)l->limit / 10);
    } else {
        l->offset++;
        l->skipped = true;
    }
}

static enum progress read_alerts(struct global *g, const struct engine_delivery *d,
                                 struct pagerduty_lookup *l, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *alerts = NULL;
    enum progress ret = LOOKUP_FAILED;
    size_t offset = l->offset;
    bool more = false;

    if (d->outcome == SEND_ANSWERED && d->status == 404)
        return LOOKUP_DONE;
    if (d->outcome != SEND_ANSWERED || d->status != 200 || node_context(g)->failing)
        return LOOKUP_FAILED;
    if (d->error.n > 0) {
        request_fewer(l);
        return LOOKUP_MORE;
    }
    if (json_view_parse_object(d->body, scratch, &o, NULL) == 0 &&
        JSON_GET(o, NULL, INTO_ARRAY("alerts", &alerts), INTO("more", &more)) == 0) {
        apply_to_alerts(g, alerts, l, out);
        l->limit =
            clamp_i64((int64_t)((l->offset - offset) * RESPONSE_TARGET_BYTES / (d->body.n + 1)), 1,
                      LIMIT_MAX);
        ret = more && l->offset > offset ? LOOKUP_MORE : LOOKUP_DONE;
    }
    return ret;
}

static void retry_later(struct global *g, const struct engine_delivery *d,
                        struct pagerduty_lookup *l, struct out *out)
{
    bool first = l->first_failure_mono_ms == TIME_NEVER;

    if (first)
        l->first_failure_mono_ms = node_now(g).mono_ms;
    if (node_now(g).mono_ms - l->first_failure_mono_ms > GIVE_UP_MS) {
        OUT_LOG(
            out, LOG_ERROR, COMPONENT,
            "dropped a PagerDuty webhook because its REST API lookup has been failing for an hour",
            KV("incident", l->event.incident), KV("status", d->status), KV("err", d->error));
        l->result = PAGERDUTY_FAILED;
        finish(g, l, out);
        return;
    }
    if (first)
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "failed to fetch the incident's alerts from PagerDuty; retrying",
                KV("incident", l->event.incident), KV("status", d->status), KV("err", d->error));
    l->retry_ms = clamp_i64(max_i64(2 * l->retry_ms, d->retry_after_ms), MS_PER_S, RETRY_MAX_MS);
    l->due_mono_ms = node_now(g).mono_ms + l->retry_ms;
    if (d->status == 429) /* The rate limit applies to the API key, so pause all lookups. */
        node_modules(g)->pagerduty_lookups->paused_until_mono_ms =
            max_i64(node_modules(g)->pagerduty_lookups->paused_until_mono_ms, l->due_mono_ms);
}

static void on_response(struct global *g, const struct engine_delivery *d,
                        struct pagerduty_lookup *l, struct out *out)
{
    enum progress progress = read_alerts(g, d, l, out);

    l->send_id = 0;
    node_modules(g)->pagerduty_lookups->running--;
    node_modules(g)->pagerduty_lookups->next_start_mono_ms = 0;
    if (progress == LOOKUP_FAILED) {
        retry_later(g, d, l, out);
        return;
    }
    if (progress == LOOKUP_MORE && l->offset < ALERTS_MAX && ++l->requests < REQUESTS_MAX)
        return;
    if (progress == LOOKUP_MORE || l->skipped)
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "could not fetch all alerts of a PagerDuty incident; the webhook may not be "
                "applied to all of them",
                KV("incident", l->event.incident), KV("alerts", l->offset));
    finish(g, l, out);
}

bool pagerduty_lookup_on_response(struct global *g, const struct engine_delivery *d,
                                  struct out *out)
{
    VEC_EACH (&node_modules(g)->pagerduty_lookups->lookups, struct pagerduty_lookup, l) {
        if (l->send_id != 0 && l->send_id == d->send_id) {
            on_response(g, d, l, out);
            return true;
        }
    }
    return false;
}

struct pagerduty_lookups *pagerduty_lookups_new(void)
{
    return xcalloc(1, sizeof(struct pagerduty_lookups));
}

void pagerduty_lookups_free(struct global *g)
{
    VEC_CLEAR(&node_modules(g)->pagerduty_lookups->lookups);
    free(node_modules(g)->pagerduty_lookups);
}
