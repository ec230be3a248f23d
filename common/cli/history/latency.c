/* Implements "tocsinctl latency", which breaks down the time from an alert's startsAt to its
 * notification into stages. */
#include "common/base/arrays.h"
#include "common/base/json/json.h"
#include "common/base/map.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/cli/history/history.h"
#include "common/cli/history/history_merge.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/table.h"

#define STARTUP_MS MS_PER_MIN

enum stage { STAGE_RECEIVED, STAGE_WAITED, STAGE_ANSWERED, STAGE_ALL, STAGES };

static const char *const stage_keys[STAGES] = {"received", "waited", "answered", "all"};
static const char *const stage_texts[STAGES] = {"From startsAt until received",
                                                "From received until sent",
                                                "From sent until accepted", "Total"};

struct firing { /* State of one alert from when it fires until it resolves. */
    uint64_t fp;
    bool fires;
    int64_t starts_at_ms, received_ms;
    struct str muted_by;    /* Cause of the suppression, or "" if the alert was not muted. */
    struct str notified[8]; /* Integrations that have been notified of this firing. */
    size_t notified_n;
    UT_hash_handle hh;
};

struct sample { /* The latency of one alert's first notification to one integration. */
    uint64_t fp;
    const struct history_event *notified;
    int64_t ms[STAGES];
    struct str muted_by;
    /* Whether the edge had just started, in which case it waits for its cluster to settle. */
    bool edge_just_started;
};

struct measurement {
    const struct history_events *events;
    int64_t *started_ms; /* Most recent start time of each node. */
    struct firing *firing;
    struct sample *v;
    size_t n, cap;
};

/* ---- Measuring ---- */

static struct firing *firing_of(struct measurement *m, uint64_t fp)
{
    struct firing *f;

    HASH_FIND(hh, m->firing, &fp, sizeof(fp), f);
    if (f == NULL) {
        f = ARENA_NEW(m->events->arena, struct firing);
        f->fp = fp;
        HASH_ADD(hh, m->firing, fp, sizeof(fp), f);
    }
    return f;
}

/* Returns true, and records the integration, if the alert is firing and this is the integration's
 * first notification of that firing. Integrations that do not fit in f->notified are ignored. */
static bool is_first_notification(struct firing *f, struct str to)
{
    for (size_t i = 0; i < f->notified_n; i++) {
        if (str_eq(f->notified[i], to))
            return false;
    }
    if (!f->fires || f->notified_n == ARRAY_SIZE(f->notified))
        return false;
    f->notified[f->notified_n++] = to;
    return true;
}

static void measure_one(struct measurement *m, const struct history_event *ev, struct firing *f)
{
    struct sample w = {.fp = f->fp, .notified = ev, .muted_by = f->muted_by};
    int64_t begun_ms = ev->begun_at_ms != 0 ? ev->begun_at_ms : ev->at_ms;

    w.edge_just_started = begun_ms - m->started_ms[ev->edge] < STARTUP_MS;
    w.ms[STAGE_RECEIVED] = max_i64(f->received_ms - f->starts_at_ms, 0);
    w.ms[STAGE_WAITED] = max_i64(begun_ms - f->received_ms, 0);
    w.ms[STAGE_ANSWERED] = max_i64(ev->at_ms - begun_ms, 0);
    w.ms[STAGE_ALL] = w.ms[STAGE_RECEIVED] + w.ms[STAGE_WAITED] + w.ms[STAGE_ANSWERED];
    *VEC_PUSH(m) = w;
}

static void process_event(struct measurement *m, const struct history_event *ev)
{
    struct firing *f;

    if (ev->kind == HISTORY_STARTED)
        m->started_ms[ev->edge] = ev->at_ms;
    for (size_t i = 0; i < ev->alerts_n; i++) {
        f = firing_of(m, ev->alerts[i]);
        switch (ev->kind) {
        case HISTORY_STARTED:
        case HISTORY_NOTIFIED_BY_PEER:
        case HISTORY_NOT_NOTIFIED:
        case HISTORY_FORWARDED:
            break;
        case HISTORY_FIRES:
            /* If the alert is already firing, this is another edge's record of the same start. */
            if (!f->fires)
                *f = (struct firing){.fp = f->fp,
                                     .fires = true,
                                     .starts_at_ms = ev->starts_at_ms,
                                     .received_ms = ev->at_ms,
                                     .hh = f->hh};
            break;
        case HISTORY_ENDED:
            f->fires = false;
            break;
        case HISTORY_MUTED:
            f->muted_by = ev->cause;
            break;
        case HISTORY_NOTIFIED:
            if (is_first_notification(f, ev->to))
                measure_one(m, ev, f);
            break;
        }
    }
}

/* ---- Explaining the delay ---- */

static void add_duration(struct buf *b, int64_t ms)
{
    if (ms < 10 * MS_PER_S)
        buf_add_fmt(b, "%lld.%03llds", (long long)(ms / MS_PER_S), (long long)(ms % MS_PER_S));
    else
        duration_add(b, (ms + MS_PER_S / 2) / MS_PER_S * MS_PER_S);
}

static void add_wait(const struct sample *w, struct buf *b)
{
    int64_t peers_ms = w->notified->begun_at_ms - w->notified->flushed_at_ms;

    if (w->muted_by.n > 0)
        buf_add_fmt(b, "while the alert was suppressed (" STR_FMT ")", STR_ARG(w->muted_by));
    else if (w->notified->flushed_at_ms != 0 && peers_ms > w->ms[STAGE_WAITED] / 2)
        buf_add_str(b, STR("waiting for another edge to send the notification"));
    else if (w->notified->page)
        buf_add_str(b, STR("waiting for the escalation step or for a digest"));
    else if (w->edge_just_started)
        buf_add_str(b, STR("waiting for the edge to finish starting up"));
    else if (str_eq_c(w->notified->cause, "first notification"))
        buf_add_str(b, STR("waiting for group_wait"));
    else
        buf_add_str(b, STR("waiting for group_interval (the group had already been notified)"));
}

static void add_delay_reason(const struct sample *w, struct buf *b)
{
    enum stage longest = STAGE_RECEIVED;

    for (enum stage s = STAGE_WAITED; s <= STAGE_ANSWERED; s++) {
        if (w->ms[s] > w->ms[longest])
            longest = s;
    }
    add_duration(b, w->ms[longest]);
    buf_add_char(b, ' ');
    if (longest == STAGE_RECEIVED)
        buf_add_str(b, STR("waiting for the sender to deliver the alert"));
    else if (longest == STAGE_WAITED)
        add_wait(w, b);
    else if (w->notified->tries > 1)
        buf_add_fmt(b, "retrying until the receiver accepted attempt %lld",
                    (long long)w->notified->tries);
    else
        buf_add_str(b, STR("waiting for the receiver to respond"));
}

/* ---- Output ---- */

static int slowest_first(const void *a, const void *b)
{
    const struct sample *x = a, *y = b;

    return (x->ms[STAGE_ALL] < y->ms[STAGE_ALL]) - (x->ms[STAGE_ALL] > y->ms[STAGE_ALL]);
}

static const unsigned percents[] = {50, 90, 99, 100};

/* Computes the stage's percentiles with the nearest-rank method. */
static void percentiles(const struct measurement *m, enum stage s, int64_t *ret)
{
    int64_t *v = ARENA_ARRAY(m->events->arena, int64_t, m->n);

    for (size_t i = 0; i < m->n; i++)
        v[i] = m->v[i].ms[s];
    qsort(v, m->n, sizeof(*v), order_by_i64);
    for (size_t i = 0; i < ARRAY_SIZE(percents); i++)
        ret[i] = v[(m->n * percents[i] + 99) / 100 - 1];
}

static void print_stages(const struct measurement *m)
{
    static const char *const columns[] = {"Stage", "p50", "p90", "p99", "Max"};
    int64_t ms[ARRAY_SIZE(percents)];
    struct buf b CLEARED = BUF_EMPTY;
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    for (enum stage s = 0; s < STAGES; s++) {
        percentiles(m, s, ms);
        table_add(&t, str_from(stage_texts[s]));
        for (size_t i = 0; i < ARRAY_SIZE(ms); i++) {
            buf_reset(&b);
            add_duration(&b, ms[i]);
            table_add(&t, buf_str(&b));
        }
    }
    table_print(&t, stdout);
    table_clear(&t);
}

static void print_one(const struct measurement *m, const struct sample *w)
{
    struct buf b CLEARED = BUF_EMPTY;

    add_duration(&b, w->ms[STAGE_ALL]);
    buf_add_str(&b, STR("  "));
    history_events_add_alert(m->events, w->fp, &b);
    buf_add_fmt(&b, " reached " STR_FMT " at %s, after ", STR_ARG(w->notified->to),
                history_local_time(w->notified->at_ms).p);
    add_delay_reason(w, &b);
    table_print_clean("", buf_str(&b));
}

static void print_json(const struct measurement *m, size_t limit)
{
    int64_t ms[ARRAY_SIZE(percents)];
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    json_put_u64(&w, "n", m->n);
    json_key_object(&w, "stages");
    for (enum stage s = 0; s < STAGES && m->n > 0; s++) {
        percentiles(m, s, ms);
        json_key(&w, stage_keys[s]);
        JSON_OBJECT(&w, KV("p50_ms", ms[0]), KV("p90_ms", ms[1]), KV("p99_ms", ms[2]),
                    KV("max_ms", ms[3]));
    }
    json_close_object(&w);
    json_key_array(&w, "slowest");
    for (size_t i = 0; i < m->n && i < limit; i++) {
        const struct sample *sample = &m->v[i];
        struct buf why CLEARED = BUF_EMPTY;

        add_delay_reason(sample, &why);
        json_open_object(&w);
        JSON_PUT(&w, KV_HEX("alert", sample->fp), KV("to", sample->notified->to),
                 KV("at_ms", sample->notified->at_ms), KV("why", buf_str(&why)));
        for (enum stage s = 0; s < STAGES; s++)
            json_put_i64(&w, arena_fmt(m->events->arena, "%s_ms", stage_keys[s]).p, sample->ms[s]);
        json_close_object(&w);
    }
    json_close_array(&w);
    history_events_end_json(m->events, &w, &b);
}

static void print_all(const struct measurement *m, size_t limit)
{
    if (m->n == 0) {
        printf("No notifications for new alerts were found in this period.\n");
        return;
    }
    print_stages(m);
    printf("\nMeasured %zu notification%s for new alerts. Slowest first:\n", m->n,
           m->n == 1 ? "" : "s");
    for (size_t i = 0; i < m->n && i < limit; i++)
        print_one(m, &m->v[i]);
}

static int print_latency(const struct history_events *events, const struct cli_args *a UNUSED,
                         bool json, size_t limit)
{
    struct measurement m = {.events = events};

    m.started_ms = ARENA_ARRAY(events->arena, int64_t, events->edges_n);
    for (size_t i = 0; i < events->n; i++)
        process_event(&m, &events->v[i]);
    if (m.n > 0)
        qsort(m.v, m.n, sizeof(*m.v), slowest_first);
    if (json)
        print_json(&m, limit);
    else
        print_all(&m, limit);
    HASH_CLEAR(hh, m.firing);
    VEC_CLEAR(&m);
    return 0;
}

int latency_run(const struct cli_args *a)
{
    return history_events_run(a, print_latency);
}
