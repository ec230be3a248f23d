#include "common/core/monitoring/heartbeat_monitors.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/metrics/metrics.h"

#include <assert.h>
#include <errno.h>

#define LATE_ROWS 20 /* a row is rewritten once it lags by the interval divided by this */
#define LATE_ROW_MS_MAX MS_PER_MIN /* a row is rewritten once it lags by this much, at the latest \
                                    */
#define WORDS 8                    /* reports per interval, so that losing a few is harmless */
#define WORD_MS_MAX (30 * MS_PER_S)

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

static int64_t start_ms(const struct monitor *m)
{
    return min_i64(m->every_ms, MONITOR_START_MS);
}

static struct monitor *add(struct monitors *m, struct str name, struct now now)
{
    struct monitor *of = VEC_PUSH(m);

    assert(name.n <= MONITOR_NAME_MAX);
    *of = (struct monitor){
        .since_mono_ms = now.mono_ms, .since_wall_ms = now.wall_ms, .own_mono_ms = TIME_NEVER};
    memcpy(of->name, name.p, name.n);
    return of;
}

/* Recomputes the deadline after the interval has changed. A missing monitor may become healthy, but
 * a healthy one gets a grace period instead of becoming missing immediately. */
static void set_due(struct monitor *m, struct now now)
{
    m->due_mono_ms = m->since_mono_ms + m->every_ms;
    if (!m->missing)
        m->due_mono_ms = max_i64(m->due_mono_ms, now.mono_ms + start_ms(m));
}

void monitors_config(struct monitors *m, const struct monitor_rules *rules, struct now now)
{
    for (size_t i = 0; i < m->n; i++)
        m->v[i].rule = NULL;
    for (size_t i = 0; i < rules->n; i++) {
        struct monitor *of = monitors_find(m, rules->v[i].name);

        if (of == NULL)
            of = add(m, rules->v[i].name, now);
        of->rule = &rules->v[i];
        if (of->every_ms != of->rule->every_ms) {
            of->every_ms = of->rule->every_ms;
            set_due(of, now);
        }
    }
    m->changed = m->n > 0;
    m->run_mono_ms = now.mono_ms;
    m->say_mono_ms = rules->n > 0 ? now.mono_ms : TIME_NEVER;
}

/* ---- persistence ---- */

struct monitor_row {
    int64_t since_ms; /* wall-clock time */
    bool heard, missing;
};

static const struct json_field row_fields[] = {
    JSON_FIELD(struct monitor_row, "since_ms", since_ms),
    JSON_FIELD(struct monitor_row, "heard", heard, .optional = true),
    JSON_FIELD(struct monitor_row, "missing", missing, .optional = true),
};

int monitors_restore(struct monitors *m, struct str key, struct str value, struct now now,
                     struct err *err)
{
    struct monitor *of = monitors_find(m, key);
    struct monitor_row row = {0};
    struct json_object *o;
    int64_t ago_ms;
    int r;

    if (key.n == 0 || key.n > MONITOR_NAME_MAX)
        return err_set(err, -EINVAL, "no name of a heartbeat");
    r = json_parse_object(value, &o, err);
    if (r < 0)
        return r;
    r = JSON_GET_FIELDS(o, row_fields, &row, err);
    json_object_put(o);
    if (r < 0)
        return r;
    if (of == NULL) /* Add a monitor without a rule, so that monitors_put_rows deletes its row. */
        of = add(m, key, now);
    ago_ms = max_i64(now.wall_ms - row.since_ms, 0);
    of->since_wall_ms = of->stored_wall_ms = min_i64(row.since_ms, now.wall_ms);
    of->since_mono_ms = now.mono_ms - ago_ms;
    of->heard = row.heard;
    of->missing = of->stored_missing = row.missing;
    if (of->rule == NULL)
        return 0;
    if (of->heard && ago_ms > 0 && ago_ms < of->every_ms)
        of->own_mono_ms = of->since_mono_ms;
    of->due_mono_ms = of->since_mono_ms + of->every_ms;
    return 0;
}

static bool is_row_late(const struct monitor *m)
{
    int64_t late_ms = min_i64(m->every_ms / LATE_ROWS, LATE_ROW_MS_MAX);

    return m->stored_wall_ms == 0 || m->missing != m->stored_missing ||
           m->since_wall_ms - m->stored_wall_ms > late_ms || m->since_wall_ms < m->stored_wall_ms;
}

static void put_row(struct monitor *m, uint32_t kind, struct out *out)
{
    const struct monitor_row row = {m->since_wall_ms, m->heard, m->missing};
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT_FIELDS(&w, row_fields, &row);
    out_put_soon(out, kind, str_from(m->name), json_end(&w));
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
        } else if (is_row_late(&m->v[i])) {
            put_row(&m->v[i], row_kind, out);
        }
    }
    m->changed = false;
}

/* ---- heartbeats and deadlines ---- */

void monitors_give_time(struct monitors *m, struct now now)
{
    for (size_t i = 0; i < m->n; i++) {
        struct monitor *of = &m->v[i];

        if (of->rule != NULL && !of->missing)
            of->due_mono_ms = max_i64(of->due_mono_ms, now.mono_ms + start_ms(of));
    }
}

void monitors_heard_ago(struct monitors *m, struct monitor *of, int64_t ago_ms, struct now now)
{
    int64_t at_ms = now.mono_ms - ago_ms;

    if (of->rule == NULL || ago_ms >= of->every_ms || (of->heard && at_ms <= of->since_mono_ms))
        return;
    if (!of->heard)
        of->stored_wall_ms = 0;
    of->heard = true;
    of->since_mono_ms = at_ms;
    of->since_wall_ms = now.wall_ms - ago_ms;
    of->due_mono_ms = max_i64(of->due_mono_ms, at_ms + of->every_ms);
    m->changed = true;
    if (of->missing)
        m->run_mono_ms = now.mono_ms;
}

void monitors_heard(struct monitors *m, struct monitor *of, struct now now)
{
    monitors_heard_ago(m, of, 0, now);
    of->own_mono_ms = now.mono_ms;
    if (of->missing) /* report the recovery to the other nodes immediately */
        m->say_mono_ms = now.mono_ms;
}

int64_t monitors_run(struct monitors *m, struct now now)
{
    if (now.mono_ms < m->run_mono_ms)
        return m->run_mono_ms;
    m->run_mono_ms = TIME_NEVER;
    for (size_t i = 0; i < m->n; i++) {
        struct monitor *of = &m->v[i];
        bool missing = of->rule != NULL && of->due_mono_ms <= now.mono_ms;

        m->changed = m->changed || missing != of->missing;
        of->missing = missing;
        if (of->rule != NULL && !missing)
            m->run_mono_ms = min_i64(m->run_mono_ms, of->due_mono_ms);
    }
    return m->run_mono_ms;
}

/* ---- cluster messages ---- */

enum { SAID_SITE = 1, SAID_MONITOR = 2 };
enum { MONITOR_NAME = 1, MONITOR_AGO = 2 };

static void say_again(struct monitors *m, struct now now)
{
    m->say_mono_ms = TIME_NEVER;
    for (size_t i = 0; i < m->n; i++) {
        const struct monitor *of = &m->v[i];
        int64_t pause_ms = of->rule != NULL ? of->every_ms / WORDS : WORD_MS_MAX;

        m->say_mono_ms = min_i64(m->say_mono_ms, now.mono_ms + min_i64(pause_ms, WORD_MS_MAX));
    }
}

bool monitors_say(struct monitors *m, struct str site, struct now now, struct buf *b)
{
    bool any = false;

    if (now.mono_ms < m->say_mono_ms)
        return false;
    pb_put_bytes(b, SAID_SITE, site);
    for (size_t i = 0; i < m->n; i++) {
        const struct monitor *of = &m->v[i];
        size_t opened;

        if (of->rule == NULL || of->own_mono_ms == TIME_NEVER ||
            now.mono_ms - of->own_mono_ms >= of->every_ms)
            continue;
        opened = pb_open(b, SAID_MONITOR);
        pb_put_bytes(b, MONITOR_NAME, str_from(of->name));
        pb_put_u64(b, MONITOR_AGO, (uint64_t)(now.mono_ms - of->own_mono_ms));
        pb_close(b, opened);
        any = true;
    }
    say_again(m, now);
    return any;
}

struct said {
    struct str name;
    uint64_t ago_ms;
};

static void read_said(struct pb_reader r, struct said *ret)
{
    struct pb_field f;

    *ret = (struct said){.name = STR_EMPTY};
    while (pb_next(&r, &f)) {
        if (f.number == MONITOR_NAME)
            (void)pb_get_text(&r, &f, &ret->name);
        else if (f.number == MONITOR_AGO)
            (void)pb_get_u64(&f, &ret->ago_ms);
    }
}

int monitors_take(struct monitors *m, struct str site, struct str data, struct now now,
                  struct err *err)
{
    struct pb_fault fault = {0};
    struct pb_reader r = pb_reader(data, 0, &fault);
    struct str of_site = STR_EMPTY;
    struct pb_field f;

    while (pb_next(&r, &f)) { /* the site field precedes the monitors */
        struct monitor *of;
        struct said said;

        if (f.number == SAID_SITE)
            (void)pb_get_text(&r, &f, &of_site);
        if (f.number != SAID_MONITOR || f.type != PB_BYTES)
            continue;
        read_said(pb_within(&r, &f), &said);
        of = fault.why == NULL && str_eq(site, of_site) ? monitors_find(m, said.name) : NULL;
        if (of != NULL && said.ago_ms < (uint64_t)of->every_ms)
            monitors_heard_ago(m, of, (int64_t)said.ago_ms, now);
    }
    return pb_result(&fault, "message about heartbeats", err);
}

/* ---- API output and metrics ---- */

const char *monitor_state(const struct monitor *m)
{
    return m->missing ? "missing" : m->heard ? "ok" : "waiting";
}

void monitors_add_json(const struct monitors *m, struct json_writer *w)
{
    json_open_array(w);
    for (size_t i = 0; i < m->n; i++) {
        const struct monitor *of = &m->v[i];
        struct buf every;

        if (of->rule == NULL)
            continue;
        buf_init(&every, 0);
        duration_add(&every, of->every_ms);
        json_open_object(w);
        json_put_str(w, "name", str_from(of->name));
        json_put_str(w, "state", str_from(monitor_state(of)));
        json_put_str(w, "every", buf_str(&every));
        if (of->heard)
            json_put_time(w, "last", of->since_wall_ms);
        json_close_object(w);
        buf_clear(&every);
    }
    json_close_array(w);
}

void monitors_metrics(const struct monitors *m, struct metrics *metrics)
{
    static const char missing[] = "tocsin_heartbeat_missing",
                      last[] = "tocsin_heartbeat_last_timestamp_seconds";

    if (m->n == 0)
        return;
    metrics_family(metrics, missing, "gauge", "1: it was not heard of for its interval.");
    for (size_t i = 0; i < m->n; i++)
        metrics_u64(metrics, missing, &(struct metric_label){"name", str_from(m->v[i].name)}, 1,
                    m->v[i].missing);
    metrics_family(metrics, last, "gauge", "When it was last heard of.");
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].heard)
            metrics_milli(metrics, last, &(struct metric_label){"name", str_from(m->v[i].name)}, 1,
                          m->v[i].since_wall_ms);
    }
}
