#include "common/core/monitoring/heartbeat_monitors.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/findings.h"

#include <assert.h>
#include <errno.h>

#define ROW_LAG_DIVISOR 20 /* a row is rewritten once it lags by the interval divided by this */
#define ROW_LAG_MAX_MS MS_PER_MIN /* upper limit on that lag */
#define REPORTS_PER_INTERVAL 8    /* reports per interval, so that losing a few is harmless */
#define REPORT_INTERVAL_MAX_MS (30 * MS_PER_S)
/* A heartbeat may arrive this long before its scheduled run, because the job's clock may be ahead.
 */
#define EARLY_MAX_MS MS_PER_MIN
/* How often cron deadlines are compared with the wall clock, which may be set at any time. */
#define WALL_CHECK_MS MS_PER_MIN

void monitors_clear(struct monitors *m)
{
    VEC_CLEAR(m);
}

struct monitor *monitors_find(const struct monitors *m, struct str name)
{
    for (size_t i = 0; i < m->n; i++) {
        if (str_eq_c(name, m->v[i].name))
            return &m->v[i];
    }
    return NULL;
}

static bool has_schedule(const struct monitor *m)
{
    return m->schedule_hash != 0;
}

int64_t monitor_period_ms(const struct monitor *m)
{
    return has_schedule(m) ? m->grace_ms : m->every_ms;
}

bool monitor_is_recent(const struct monitor *m, int64_t ago_ms)
{
    return has_schedule(m) || ago_ms < m->every_ms;
}

static int64_t grace_period_ms(const struct monitor *m)
{
    return min_i64(monitor_period_ms(m), MONITOR_START_MS);
}

/* ---- cron schedules ---- */

static uint64_t schedule_hash(const struct monitor_rule *r)
{
    const struct cron *c = &r->schedule;
    const bool flags[] = {c->either_day, c->fixed_time};
    uint64_t hash = fnv1a_64(FNV1A_64_BASIS, c->values, sizeof(c->values));

    if (r->cron.n == 0)
        return 0;
    hash = fnv1a_64(fnv1a_64(hash, flags, sizeof(flags)), r->time_zone.p, r->time_zone.n);
    return hash >> 1 | 1; /* The result is never 0, and fits into a signed JSON integer. */
}

static int64_t next_run(const struct monitors *m, const struct monitor *monitor, int64_t wall_ms)
{
    return cron_next(&monitor->rule->schedule, monitor->rule->time_zone, wall_ms, m->zones);
}

static void expect_run_after(struct monitors *m, struct monitor *monitor, int64_t wall_ms)
{
    int64_t expected_wall_ms = next_run(m, monitor, wall_ms);

    monitor->covered_wall_ms = wall_ms;
    if (expected_wall_ms == monitor->expected_wall_ms)
        return;
    monitor->expected_wall_ms = expected_wall_ms;
    monitor->stored_wall_ms = 0;
    m->changed = true;
}

/* Records a report from the job at wall_ms, which covers all runs until then. It also covers a run
 * that is about to start, unless the previous run is closer. */
static void cover_runs(struct monitors *m, struct monitor *monitor, int64_t wall_ms)
{
    int64_t next_ms = next_run(m, monitor, wall_ms), early_ms = next_ms - wall_ms;

    if (early_ms <= EARLY_MAX_MS && next_run(m, monitor, wall_ms - early_ms) == next_ms)
        wall_ms = next_ms;
    if (wall_ms > monitor->covered_wall_ms)
        expect_run_after(m, monitor, wall_ms);
}

/* Starts a new schedule. Its past runs are not expected, because the job followed another schedule
 * then. A missing monitor keeps waiting for the first run since its last report. */
static void start_schedule(struct monitors *m, struct monitor *monitor, struct now now)
{
    expect_run_after(m, monitor,
                     monitor->missing ? max_i64(monitor->covered_wall_ms, monitor->since_wall_ms)
                                      : now.wall_ms);
}

/* ---- configuration ---- */

static struct monitor *add(struct monitors *m, struct str name, struct now now)
{
    struct monitor *monitor = VEC_PUSH(m);

    assert(name.n <= MONITOR_NAME_MAX);
    *monitor = (struct monitor){
        .since_mono_ms = now.mono_ms, .since_wall_ms = now.wall_ms, .own_mono_ms = TIME_NEVER};
    memcpy(monitor->name, name.p, name.n);
    return monitor;
}

/* Returns the end of the interval that began with the last heartbeat or failure. */
static int64_t interval_end_mono_ms(const struct monitor *m, struct now now)
{
    int64_t end_ms = m->since_mono_ms + m->every_ms;

    if (m->covered_wall_ms == 0)
        return end_ms;
    return max_i64(end_ms,
                   now.mono_ms - max_i64(now.wall_ms - m->covered_wall_ms, 0) + m->every_ms);
}

/* Recomputes the deadline after the interval or grace time has changed. A missing monitor may
 * become healthy, but a healthy one gets a grace period instead of becoming missing immediately. */
static void set_due(struct monitor *m, struct now now)
{
    m->due_mono_ms = interval_end_mono_ms(m, now);
    if (!m->missing)
        m->due_mono_ms = max_i64(m->due_mono_ms, now.mono_ms + grace_period_ms(m));
}

static void apply_rule(struct monitors *m, struct monitor *monitor, const struct monitor_rule *r,
                       struct now now)
{
    uint64_t hash = schedule_hash(r);
    bool is_new_schedule = hash != monitor->schedule_hash;

    monitor->rule = r;
    monitor->schedule_hash = hash;
    if (is_new_schedule)
        monitor->stored_wall_ms = 0;
    if (has_schedule(monitor) && is_new_schedule)
        start_schedule(m, monitor, now);
    else if (has_schedule(monitor)) /* A reload also reads the time zone database again. */
        expect_run_after(m, monitor, monitor->covered_wall_ms);
    if (monitor->every_ms != r->every_ms || monitor->grace_ms != r->grace_ms) {
        monitor->every_ms = r->every_ms;
        monitor->grace_ms = r->grace_ms;
        set_due(monitor, now);
    }
}

void monitors_config(struct monitors *m, const struct monitor_rules *rules, struct now now)
{
    for (size_t i = 0; i < m->n; i++)
        m->v[i].rule = NULL;
    for (size_t i = 0; i < rules->n; i++) {
        struct monitor *monitor = monitors_find(m, rules->v[i].name);

        if (monitor == NULL)
            monitor = add(m, rules->v[i].name, now);
        apply_rule(m, monitor, &rules->v[i], now);
    }
    m->changed = m->n > 0;
    m->run_mono_ms = now.mono_ms;
    m->report_mono_ms = rules->n > 0 ? now.mono_ms : TIME_NEVER;
}

/* ---- persistence ---- */

struct monitor_row {
    int64_t since_ms; /* wall-clock time */
    bool heard, missing, expired;
    uint64_t schedule;
    int64_t covered_ms;
    struct job_failure failure;
};

static const struct json_field row_fields[] = {
    JSON_FIELD(struct monitor_row, "since_ms", since_ms),
    JSON_FIELD(struct monitor_row, "heard", heard, .optional = true),
    JSON_FIELD(struct monitor_row, "missing", missing, .optional = true),
    JSON_FIELD(struct monitor_row, "expired", expired, .optional = true),
    JSON_FIELD(struct monitor_row, "schedule", schedule, .optional = true),
    JSON_FIELD(struct monitor_row, "covered_ms", covered_ms, .optional = true),
    JSON_FIELD(struct monitor_row, "failed_ms", failure.failed_ms, .optional = true),
    JSON_FIELD(struct monitor_row, "cleared_ms", failure.cleared_ms, .optional = true),
    JSON_FIELD(struct monitor_row, "success_ms", failure.success_ms, .optional = true),
    JSON_FIELD(struct monitor_row, "message", failure.message, .optional = true),
};

int monitors_restore(struct monitors *m, struct str key, struct str value, struct now now,
                     struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct monitor *monitor = monitors_find(m, key);
    struct monitor_row row = {0};
    const struct json_view *o;
    int64_t ago_ms;
    int r;

    if (key.n == 0 || key.n > MONITOR_NAME_MAX)
        return err_set(err, -EINVAL, "the heartbeat monitor name is empty or too long");
    r = json_view_parse_object(value, scratch, &o, err);
    if (r < 0)
        return r;
    r = JSON_GET_FIELDS(o, row_fields, &row, err);
    if (r < 0)
        return r;
    if (monitor ==
        NULL) /* Add a monitor without a rule, so that monitors_put_rows deletes its row. */
        monitor = add(m, key, now);
    ago_ms = max_i64(now.wall_ms - row.since_ms, 0);
    monitor->since_wall_ms = monitor->stored_wall_ms = min_i64(row.since_ms, now.wall_ms);
    monitor->since_mono_ms = now.mono_ms - ago_ms;
    monitor->received = row.heard;
    monitor->missing = monitor->stored_missing = row.missing;
    monitor->alert_expired = row.expired;
    monitor->covered_wall_ms = clamp_i64(row.covered_ms, 0, now.wall_ms + EARLY_MAX_MS);
    monitor->failure = row.failure;
    if (monitor->rule == NULL)
        return 0;
    if (monitor->received && ago_ms > 0 && monitor_is_recent(monitor, ago_ms))
        monitor->own_mono_ms = monitor->since_mono_ms;
    monitor->due_mono_ms = interval_end_mono_ms(monitor, now);
    if (row.schedule != monitor->schedule_hash)
        monitor->stored_wall_ms = 0;
    if (has_schedule(monitor) && row.schedule != monitor->schedule_hash)
        start_schedule(m, monitor, now);
    else if (has_schedule(monitor))
        expect_run_after(m, monitor, monitor->covered_wall_ms);
    return 0;
}

static bool is_row_stale(const struct monitor *m)
{
    int64_t lag_ms = min_i64(monitor_period_ms(m) / ROW_LAG_DIVISOR, ROW_LAG_MAX_MS);

    return m->stored_wall_ms == 0 || m->missing != m->stored_missing ||
           m->since_wall_ms - m->stored_wall_ms > lag_ms || m->since_wall_ms < m->stored_wall_ms;
}

static void put_row(struct monitor *m, uint32_t kind, struct out *out)
{
    const struct monitor_row row = {m->since_wall_ms, m->received,      m->missing,
                                    m->alert_expired, m->schedule_hash, m->covered_wall_ms,
                                    m->failure};
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT_FIELDS(&w, row_fields, &row);
    out_put(out, kind, str_from(m->name), json_end(&w));
    buf_clear(&b);
    m->stored_wall_ms = m->since_wall_ms;
    m->stored_missing = m->missing;
}

void monitors_put_rows(struct monitors *m, uint32_t row_kind, struct out *out)
{
    if (!m->changed)
        return;
    for (size_t i = m->n; i-- > 0;) {
        if (m->v[i].rule == NULL) {
            out_delete(out, row_kind, str_from(m->v[i].name));
            VEC_REMOVE(m, i);
        } else if (is_row_stale(&m->v[i])) {
            put_row(&m->v[i], row_kind, out);
        }
    }
    m->changed = false;
}

/* ---- heartbeats and deadlines ---- */

static bool waits_for_first(const struct monitor *m)
{
    return m->rule != NULL && m->rule->wait_for_first && !m->received;
}

void monitors_grant_grace(struct monitors *m, struct now now)
{
    for (size_t i = 0; i < m->n; i++) {
        struct monitor *monitor = &m->v[i];

        if (monitor->rule != NULL && !monitor->missing)
            monitor->due_mono_ms =
                max_i64(monitor->due_mono_ms, now.mono_ms + grace_period_ms(monitor));
    }
}

void monitors_record_peer_heartbeat(struct monitors *m, struct monitor *monitor, int64_t ago_ms,
                                    struct now now)
{
    int64_t at_ms = now.mono_ms - ago_ms;

    if (monitor->rule == NULL || !monitor_is_recent(monitor, ago_ms) ||
        (monitor->received && at_ms <= monitor->since_mono_ms))
        return;
    if (!monitor->received)
        monitor->stored_wall_ms = 0;
    if (waits_for_first(monitor))
        m->run_mono_ms = now.mono_ms;
    monitor->received = true;
    monitor->since_mono_ms = at_ms;
    monitor->since_wall_ms = now.wall_ms - ago_ms;
    if (has_schedule(monitor))
        cover_runs(m, monitor, monitor->since_wall_ms);
    else
        monitor->due_mono_ms = max_i64(monitor->due_mono_ms, at_ms + monitor->every_ms);
    m->changed = true;
    if (monitor->missing)
        m->run_mono_ms = now.mono_ms;
}

void monitors_record_heartbeat(struct monitors *m, struct monitor *monitor, struct now now)
{
    monitors_record_peer_heartbeat(m, monitor, 0, now);
    monitor->own_mono_ms = now.mono_ms;
    if (monitor->missing) /* report the recovery to the other nodes immediately */
        m->report_mono_ms = now.mono_ms;
}

void monitors_set_expired(struct monitors *m, struct monitor *monitor, bool expired)
{
    if (monitor->alert_expired == expired)
        return;
    monitor->alert_expired = expired;
    monitor->stored_wall_ms = 0;
    m->changed = true;
}

void monitors_failure_changed(struct monitors *m, struct monitor *monitor, bool is_new,
                              struct now now)
{
    int64_t at_wall_ms = min_i64(monitor->failure.failed_ms, now.wall_ms);

    if (is_new && has_schedule(monitor)) {
        cover_runs(m, monitor, at_wall_ms);
    } else if (is_new) {
        monitor->covered_wall_ms = at_wall_ms;
        monitor->due_mono_ms = max_i64(monitor->due_mono_ms, interval_end_mono_ms(monitor, now));
    }
    monitor->stored_wall_ms = 0;
    m->changed = true;
    m->run_mono_ms = now.mono_ms;
}

static int64_t deadline_mono_ms(const struct monitor *m, struct now now)
{
    if (waits_for_first(m))
        return TIME_NEVER;
    if (!has_schedule(m))
        return m->due_mono_ms;
    if (m->expected_wall_ms == TIME_NEVER)
        return TIME_NEVER;
    return max_i64(m->due_mono_ms, now.mono_ms + m->expected_wall_ms + m->grace_ms - now.wall_ms);
}

int64_t monitor_deadline_wall_ms(const struct monitor *m, struct now now)
{
    int64_t mono_ms = deadline_mono_ms(m, now);

    return mono_ms == TIME_NEVER ? TIME_NEVER : now.wall_ms + mono_ms - now.mono_ms;
}

/* Ensures that runs are expected again after the wall clock was set back. */
static void follow_wall_clock(struct monitors *m, struct monitor *monitor, struct now now)
{
    if (monitor->covered_wall_ms > now.wall_ms + 2 * EARLY_MAX_MS)
        expect_run_after(m, monitor, now.wall_ms);
    m->run_mono_ms = min_i64(m->run_mono_ms, now.mono_ms + WALL_CHECK_MS);
}

int64_t monitors_run(struct monitors *m, struct now now)
{
    if (now.mono_ms < m->run_mono_ms)
        return m->run_mono_ms;
    m->run_mono_ms = TIME_NEVER;
    for (size_t i = 0; i < m->n; i++) {
        struct monitor *monitor = &m->v[i];
        bool missing;

        if (monitor->rule != NULL && has_schedule(monitor))
            follow_wall_clock(m, monitor, now);
        missing = monitor->rule != NULL && deadline_mono_ms(monitor, now) <= now.mono_ms;
        m->changed = m->changed || missing != monitor->missing;
        monitor->missing = missing;
        if (monitor->rule != NULL && !missing)
            m->run_mono_ms = min_i64(m->run_mono_ms, deadline_mono_ms(monitor, now));
    }
    return m->run_mono_ms;
}

/* ---- cluster messages ---- */

enum { REPORT_SITE = 1, REPORT_MONITOR = 2 };
enum { MONITOR_NAME = 1, MONITOR_AGO = 2 };

static void schedule_report(struct monitors *m, struct now now)
{
    m->report_mono_ms = TIME_NEVER;
    for (size_t i = 0; i < m->n; i++) {
        const struct monitor *monitor = &m->v[i];
        int64_t pause_ms = monitor->rule != NULL ? monitor->every_ms / REPORTS_PER_INTERVAL
                                                 : REPORT_INTERVAL_MAX_MS;

        m->report_mono_ms =
            min_i64(m->report_mono_ms, now.mono_ms + min_i64(pause_ms, REPORT_INTERVAL_MAX_MS));
    }
}

bool monitors_encode_report(struct monitors *m, struct str site, struct now now, struct buf *b)
{
    bool any = false;

    if (now.mono_ms < m->report_mono_ms)
        return false;
    pb_put_bytes(b, REPORT_SITE, site);
    for (size_t i = 0; i < m->n; i++) {
        const struct monitor *monitor = &m->v[i];
        size_t opened;

        if (monitor->rule == NULL || monitor->own_mono_ms == TIME_NEVER ||
            now.mono_ms - monitor->own_mono_ms >= monitor->every_ms)
            continue;
        opened = pb_open(b, REPORT_MONITOR);
        pb_put_bytes(b, MONITOR_NAME, str_from(monitor->name));
        pb_put_u64(b, MONITOR_AGO, (uint64_t)(now.mono_ms - monitor->own_mono_ms));
        pb_close(b, opened);
        any = true;
    }
    schedule_report(m, now);
    return any;
}

struct monitor_report {
    struct str name;
    uint64_t ago_ms;
};

static void read_report(struct pb_reader r, struct monitor_report *ret)
{
    struct pb_field f;

    *ret = (struct monitor_report){.name = STR_EMPTY};
    while (pb_next(&r, &f)) {
        if (f.number == MONITOR_NAME)
            (void)pb_get_text(&r, &f, &ret->name);
        else if (f.number == MONITOR_AGO)
            (void)pb_get_u64(&f, &ret->ago_ms);
    }
}

int monitors_merge_report(struct monitors *m, struct str site, struct str data, struct now now,
                          struct err *err)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(data, 0, &fault);
    struct str sender_site = STR_EMPTY;
    struct pb_field f;

    while (pb_next(&r, &f)) { /* the site field precedes the monitors */
        struct monitor *monitor;
        struct monitor_report report;

        if (f.number == REPORT_SITE)
            (void)pb_get_text(&r, &f, &sender_site);
        if (f.number != REPORT_MONITOR || f.type != PB_BYTES)
            continue;
        read_report(pb_within(&r, &f), &report);
        monitor =
            fault.why == NULL && str_eq(site, sender_site) ? monitors_find(m, report.name) : NULL;
        if (monitor != NULL && report.ago_ms < (uint64_t)monitor->every_ms)
            monitors_record_peer_heartbeat(m, monitor, (int64_t)report.ago_ms, now);
    }
    return pb_result(&fault, "invalid heartbeat report", err);
}

/* ---- API output and metrics ---- */

const char *monitor_state(const struct monitor *m)
{
    if (m->missing)
        return "missing";
    return job_failure_is_active(&m->failure) ? "failed" : m->received ? "ok" : "waiting";
}

void monitor_put_json(const struct monitor *m, struct json_writer *w)
{
    struct buf period CLEARED = BUF_EMPTY;

    duration_add(&period, monitor_period_ms(m));
    json_put_str(w, "name", str_from(m->name));
    json_put_str(w, "state", str_from(monitor_state(m)));
    if (has_schedule(m)) {
        json_put_str(w, "cron", m->rule->cron);
        json_put_str(w, "time_zone", m->rule->time_zone);
    }
    json_put_str(w, has_schedule(m) ? "grace" : "every", buf_str(&period));
    if (m->received)
        json_put_time(w, "last", m->since_wall_ms);
}

void monitors_add_json(const struct monitors *m, struct json_writer *w)
{
    json_open_array(w);
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].rule == NULL)
            continue;
        json_open_object(w);
        monitor_put_json(&m->v[i], w);
        json_close_object(w);
    }
    json_close_array(w);
}

void monitors_findings(const struct monitors *m, const char *place, struct findings *f)
{
    VEC_EACH (m, const struct monitor, it) {
        if (it->rule != NULL && it->missing)
            findings_add(f, CHECK_SENDERS, CHECK_WARNING,
                         "Start or repair its sender, and wait for the next heartbeat. If the "
                         "sender was retired, remove the monitor.",
                         "Heartbeat %s is missing %s.", it->name, place);
        else if (waits_for_first(it))
            findings_add(f, CHECK_SENDERS, CHECK_WARNING,
                         "Add an alerting rule with \"expr: vector(1)\" to Prometheus that matches "
                         "the monitor in federation.yml, such as Watchdog.",
                         "Heartbeat %s has never been received %s, so no one is paged if its "
                         "sender stops.",
                         it->name, place);
    }
}

void monitors_metrics(const struct monitors *m, struct metrics *metrics)
{
    static const char missing[] = "tocsin_heartbeat_missing",
                      last[] = "tocsin_heartbeat_last_timestamp_seconds";

    if (m->n == 0)
        return;
    metrics_family(metrics, missing, "gauge",
                   "Whether the heartbeat is missing (1) because it was not received in time.");
    for (size_t i = 0; i < m->n; i++)
        metrics_labeled(metrics, missing, "name", m->v[i].name, m->v[i].missing);
    metrics_family(metrics, last, "gauge", "Unix timestamp of the last heartbeat received.");
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].received)
            metrics_milli(metrics, last, &(struct metric_label){"name", str_from(m->v[i].name)}, 1,
                          m->v[i].since_wall_ms);
    }
}
