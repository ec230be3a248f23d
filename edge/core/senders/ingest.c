#include "edge/core/senders/ingest.h"

#include "common/core/alerts/alert_table.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/senders/opsgenie_queries.h"
#include "edge/core/senders/rejection_alarms.h"
#include "edge/core/senders/replies.h"
#include "edge/core/senders/sender_alerts_internal.h"
#include "edge/core/standby/standby.h"

#define LOG_EVERY_MS (10 * MS_PER_S)
#define US_PER_MIN (1000 * MS_PER_MIN)
/* A trigger counts as one more event for each this many bytes. This bounds the memory of resolved
 * alerts, which stay in the alert table for a while. */
#define BYTES_PER_EVENT KIB(2)
/* An event writes its record, its alert and a spool row. */
#define QUEUE_BYTES(alert_bytes) (4 * (alert_bytes) + KIB(16))

struct ingest {
    struct edge *e;
    struct sender_request q;
    struct sender_account *account;
    bool rate_limited;
    struct now now;
    struct out *out;
};

static enum sender_outcome reject(struct ingest *in, enum sender_outcome outcome, const char *why)
{
    (void)err_set(&in->q.err, -EBUSY, "%s", why);
    return outcome;
}

static bool may_log(int64_t *next_mono_ms, struct now now)
{
    if (now.mono_ms < *next_mono_ms)
        return false;
    *next_mono_ms = now.mono_ms + LOG_EVERY_MS;
    return true;
}

/* Returns the rate limit's state after one more event. Each event uses up its share of a minute. */
static int64_t rate_after_event_us(const struct ingest *in)
{
    return max_i64(in->account->rate_used_mono_us, in->now.mono_ms * 1000) +
           US_PER_MIN / in->q.sender->max_events_per_minute;
}

static enum sender_outcome check_queue(struct ingest *in, size_t alert_bytes)
{
    if (edge_store_queue_is_full(in->e, out_row_bytes(in->out) + QUEUE_BYTES(alert_bytes), in->now))
        return reject(in, SENDER_UNAVAILABLE, "the database write queue is full; retry later");
    return SENDER_ACCEPTED;
}

static enum sender_outcome check_room(struct ingest *in, size_t old_bytes, size_t bytes,
                                      uint64_t fp)
{
    const struct sender_config *config = in->q.sender;
    const struct alerts *alerts = edge_alerts(in->e);

    if (old_bytes == 0 && in->account->open_n >= (size_t)config->max_open_alerts)
        return reject(in, SENDER_FULL,
                      "the sender has reached max_open_alerts; resolve some of its alerts or raise "
                      "the limit");
    if (bytes > old_bytes && in->account->open_bytes + bytes - old_bytes > config->max_bytes)
        return reject(
            in, SENDER_FULL,
            "the sender has reached max_bytes; resolve some of its alerts or raise the limit");
    /* Resolved alerts stay in the table for a while, so keep a reserve for Prometheus. */
    if (alerts_find(alerts, fp) == NULL &&
        !alerts_has_room(alerts, 1 + edge_options(in->e)->alerts_max / 10))
        return reject(in, SENDER_UNAVAILABLE, "the edge is close to its --alerts.max limit");
    return check_queue(in, bytes);
}

/* The global tier keeps 64 annotations, and the edge's own must be among them. */
#define ANNOTATIONS_MAX 60

static struct sender_history history_of(const struct ingest *in, const struct sender_entry *entry,
                                        struct arena *a)
{
    const struct record_trigger *open = entry != NULL ? record_current(&entry->record) : NULL;
    const struct alert *last =
        entry != NULL ? alerts_find(edge_alerts(in->e), entry->last_fp) : NULL;
    struct sender_history h = {
        .forward = edge_is_federated(in->e) ? &edge_config(in->e)->federation->forward : NULL,
        .wall_ms = in->now.wall_ms};

    if (open != NULL) {
        struct alert_strings *content = ARENA_NEW(a, struct alert_strings);

        *content = record_content(open, a);
        h.open = content;
        h.labels = content->labels;
        h.annotations = content->annotations;
        h.wall_ms = max_i64(h.wall_ms, open->wall_ms + 1);
    } else if (last != NULL && in->now.wall_ms - last->ends_wall_ms <
                                   standby_reopen_window_ms(edge_standby(in->e))) {
        h.labels = alert_labels(last, a);
        h.annotations = alert_annotations(last, a);
    }
    return h;
}

/* Applies a trigger, or an update of an open alert. */
static enum sender_outcome trigger(struct ingest *in, const struct sender_event *ev)
{
    struct sender_alerts *s = edge_modules(in->e)->sender_alerts;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct sender_entry *entry = sender_entry_find(in->account, ev->alert_id);
    struct sender_history history = history_of(in, entry, a);
    struct alert_strings alert = sender_event_apply(ev, in->q.sender, &history, a);
    struct str content = record_content_encode(&alert, a);
    uint64_t fp = labels_fingerprint(alert.labels);
    unsigned rank = sender_alert_rank(&alert, history.forward);
    enum sender_outcome outcome = check_room(in, entry != NULL ? entry->bytes : 0, content.n, fp);

    if (outcome != SENDER_ACCEPTED)
        return outcome;
    if (ev->action == SENDER_UPDATE &&
        (alert.annotations.n > ANNOTATIONS_MAX ||
         labels_copy_bytes(alert.annotations) > SENDER_FIELDS_BYTES_MAX * 3 / 2))
        return reject(in, SENDER_TOO_LARGE, "the alert has no room for more details");
    for (size_t i = 0; i < content.n / BYTES_PER_EVENT; i++)
        in->account->rate_used_mono_us = rate_after_event_us(in);
    entry = sender_entry_ensure(&s->table, in->account, ev->alert_id);
    if (sender_event_is_new_firing(ev, &history))
        (void)record_close(&entry->record);
    record_trigger(&entry->record, &s->author, content, fp, rank, in->now);
    sender_alerts_publish(in->e, entry, in->now, in->out);
    sender_entry_write(&s->table, entry, in->now, in->out);
    return SENDER_ACCEPTED;
}

static enum sender_outcome resolve(struct ingest *in, const struct sender_event *ev,
                                   const struct sender_entry *open)
{
    struct sender_table *t = &edge_modules(in->e)->sender_alerts->table;
    enum sender_outcome outcome = check_queue(in, open != NULL ? open->bytes : 0);

    if (open != NULL && ev->ends_wall_ms > 0 &&
        sender_event_is_outdated(ev, history_of(in, open, in->q.arena).open))
        return SENDER_ACCEPTED;
    if (outcome == SENDER_ACCEPTED)
        sender_alerts_resolve(in->e, sender_entry_ensure(t, in->account, ev->alert_id), in->now,
                              in->out);
    return outcome;
}

static enum sender_outcome ping(struct ingest *in, struct str name)
{
    if (edge_monitors_refreshed(in->e, sender_ping_labels(in->q.sender->name, name, in->q.arena),
                                in->now))
        return SENDER_ACCEPTED;
    in->account->unmatched_pings++;
    (void)err_set(&in->q.err, -ENOENT, "no heartbeat monitor matches \"" STR_FMT "\"",
                  STR_ARG(str_sub(name, 0, 200)));
    return SENDER_INVALID;
}

static void identify_alert(struct ingest *in, struct sender_event *ev)
{
    char uuid[37];

    if (ev->action == SENDER_TRIGGER && ev->dedup_key.n == 0) {
        rand_uuid(&edge_modules(in->e)->sender_alerts->rand, uuid);
        ev->dedup_key = arena_str(in->q.arena, str_from(uuid));
    }
    if (ev->alert_id.n == 0)
        ev->alert_id = sender_alert_id(in->q.sender->name, ev->dedup_key, in->q.arena);
}

/* Pings and resolves of open alerts are exempt from the rate limit, because rejecting them would
 * cause false pages. */
static enum sender_outcome apply_event(struct ingest *in, struct sender_event *ev)
{
    const struct sender_entry *open;

    if (ev->action == SENDER_PING)
        return ping(in, ev->summary);
    identify_alert(in, ev);
    open = sender_entry_find(in->account, ev->alert_id);
    if (open != NULL && open->bytes == 0)
        open = NULL;
    if (ev->action == SENDER_RESOLVE && open != NULL)
        return resolve(in, ev, open);
    if (in->rate_limited)
        return reject(in, SENDER_RATE_LIMITED,
                      "the sender has reached max_events_per_minute; retry later");
    in->account->rate_used_mono_us = rate_after_event_us(in);
    if (ev->action == SENDER_RESOLVE)
        return resolve(in, ev, NULL);
    if (ev->action == SENDER_IGNORE) {
        in->account->ignored++;
        return SENDER_ACCEPTED;
    }
    if (ev->action != SENDER_TRIGGER && open == NULL)
        return reject(in, SENDER_INVALID, "the alert is not open");
    return trigger(in, ev);
}

/* A rejected trigger loses no page if its alert is already open with the same severity. */
static void alarm_if_lost(struct ingest *in, const struct sender_event *ev,
                          enum sender_outcome outcome)
{
    struct str severity = sender_event_severity(ev, in->q.sender);
    const struct sender_entry *entry = sender_entry_find(
        in->account, sender_alert_id(in->q.sender->name, ev->dedup_key, in->q.arena));
    const struct alert *open =
        entry != NULL ? alerts_find(edge_alerts(in->e), entry->raised_fp) : NULL;

    if (ev->action == SENDER_TRIGGER &&
        (open == NULL || !str_eq(alert_label(open, STR("severity")), severity)))
        sender_alarm_trigger(in->e, &in->q, outcome, severity, in->now, in->out);
}

/* An unreadable request counts as a trigger with the default severity. */
static void alarm_for_invalid_request(struct ingest *in, enum sender_outcome outcome)
{
    if (in->q.events_n == 0)
        alarm_if_lost(in,
                      &(struct sender_event){
                          .action = SENDER_TRIGGER, .dedup_key = STR_EMPTY, .severity = STR_EMPTY},
                      outcome);
    for (size_t i = 0; i < in->q.events_n; i++)
        alarm_if_lost(in, &in->q.events[i], outcome);
}

/* Applies every event that fits, and returns the last rejection. The rate limit is checked once, so
 * that retries of a large request do not always fail at the same event. */
static enum sender_outcome apply_events(struct ingest *in)
{
    enum sender_outcome result = SENDER_ACCEPTED;

    if (edge_is_stopping(in->e))
        return reject(in, SENDER_UNAVAILABLE, "the edge is shutting down; retry the request");
    in->rate_limited = rate_after_event_us(in) - in->now.mono_ms * 1000 > US_PER_MIN;
    for (size_t i = 0; i < in->q.events_n; i++) {
        enum sender_outcome outcome = apply_event(in, &in->q.events[i]);

        if (outcome != SENDER_ACCEPTED) {
            alarm_if_lost(in, &in->q.events[i], outcome);
            result = outcome;
        }
    }
    return result;
}

static void report_rejection(struct ingest *in, enum sender_outcome outcome)
{
    struct sender_alerts *s = edge_modules(in->e)->sender_alerts;
    struct str why = sender_rejection_reason(&in->q, outcome);

    if (s->table.accounts != NULL && !edge_is_stopping(in->e))
        sender_alarm_request(in->e, &in->q, outcome, in->now, in->out);
    if (!may_log(in->account != NULL ? &in->account->log_mono_ms : &s->log_mono_ms, in->now))
        return;
    OUT_LOG(in->out, LOG_WARN, "senders", "rejected an event",
            KV("sender", in->q.sender != NULL ? in->q.sender->name : STR_EMPTY),
            KV("protocol", in->q.protocol->name), KV("remote", in->q.http->from),
            KV("reason", why));
    out_ledger(in->out, &(struct ledger_row){
                            .verdict = LEDGER_REJECTED, .cause = why, .target = in->q.http->from});
}

void sender_serve_events(struct edge *e, const struct sender_protocol *protocol,
                         const struct engine_request *r, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    struct ingest in = {.e = e,
                        .now = now,
                        .out = out,
                        .q = {.protocol = protocol,
                              .http = r,
                              .env = {.now = now, .zones = edge_options(e)->template_zones},
                              .arena = out_arena(out)}};
    enum sender_outcome outcome = sender_request_parse(&in.q, &edge_config(e)->watch.senders);
    struct engine_reply reply;

    if (in.q.sender != NULL) {
        in.account = sender_account_ensure(&s->table, in.q.sender->name);
        if (outcome == SENDER_ACCEPTED)
            outcome = apply_events(&in);
        else
            alarm_for_invalid_request(&in, outcome);
        in.account->requests[outcome]++;
    } else {
        s->unidentified++;
    }
    if (outcome == SENDER_ACCEPTED) {
        reply = sender_success_reply(&in.q);
        sender_reply_when_safe(e, protocol, &reply, now, out);
        return;
    }
    report_rejection(&in, outcome);
    reply = sender_error_reply(protocol, r->id, outcome, in.q.err.text, out_arena(out));
    out_reply(out, &reply);
}

void sender_reply_not_allowed(const struct engine_request *r, struct str allow, struct out *out)
{
    bool is_opsgenie =
        str_starts(r->path, STR("/v2/alerts")) || str_starts(r->path, STR("/v2/heartbeats"));
    struct engine_reply reply = sender_error_reply(
        is_opsgenie                              ? &protocol_opsgenie
        : str_starts(r->path, STR("/webhooks/")) ? &protocol_json
                                                 : &protocol_pagerduty_v2,
        r->id, SENDER_INVALID, "this operation is not supported", out_arena(out));

    reply.status = 405;
    reply.headers[0] = (struct engine_header){"Allow", allow};
    out_reply(out, &reply);
}
