#include "edge/core/alerts/sender_clocks.h"

#include "common/core/alerts/alert_firing_period.h"
#include "common/core/alerts/replica_reports.h"
#include "common/core/alerts/sender_clock_stats.h"
#include "common/core/api/api_v2_common.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/findings.h"
#include "edge/core/node/node.h"

#include <stdlib.h>

#define LOG_EVERY_MS (10 * MS_PER_MIN) /* minimum interval between log messages for one sender */
/* How long a sender's clock is reported as ahead. Only new alerts reveal that, and they may be
 * rare. */
#define AHEAD_KEPT_MS MS_PER_H
#define USER_AGENT_SHOWN_BYTES 100

struct edge_senders {
    struct senders table;
    /* Earliest time for the next log message. This limits the log rate while the table is full. */
    int64_t log_mono_ms;
};

struct edge_senders *edge_senders_new(void)
{
    return xcalloc(1, sizeof(struct edge_senders));
}

void edge_senders_identify(const struct engine_request *r, struct api_post *post)
{
    bool from_prometheus = str_starts(r->user_agent, STR("Prometheus/"));

    for (size_t i = 0; i < post->n; i++)
        post->v[i].from_prometheus = from_prometheus;
}

enum clock_finding { FINE, EXPIRED_RECENTLY, EXPIRED_LONG_AGO, EXTENDED, STARTS_IN_FUTURE };

static const struct {
    const char *message, *cause;
} findings[] = {
    [EXPIRED_RECENTLY] =
        {"received an alert whose end time is in the past; treating it as resolved",
         "the sender resolved an alert that this edge never received as firing, or the sender's "
         "clock is behind"},
    [EXPIRED_LONG_AGO] =
        {"received an alert whose end time is in the past; treating it as resolved",
         "the sender's clock is behind, or the sender reports local time as UTC"},
    [EXTENDED] = {"received an alert whose end time is in the past; treating it as firing as long "
                  "as Prometheus keeps resending it",
                  "the Prometheus server's clock is behind, or its notification queue is delayed"},
    [STARTS_IN_FUTURE] =
        {"received an alert whose start time is in the future; it fires now but will resolve late",
         "the Prometheus server's clock is ahead, or this edge's clock is behind"},
};

static enum clock_finding examine(const struct alert_input *in, const struct alert *a,
                                  struct now now)
{
    int64_t late_ms = now.wall_ms - in->ends_wall_ms;

    if (late_ms < 0)
        return in->from_prometheus && in->starts_wall_ms - now.wall_ms > EARLY_RESOLVE_MAX_MS
                   ? STARTS_IN_FUTURE
                   : FINE;
    if (a->firing)
        return EXTENDED;
    if (a->version > 1) /* an ordinary resolution of a known alert, or a repeat of one */
        return FINE;
    return late_ms < RESOLVE_REPEAT_MS ? EXPIRED_RECENTLY : EXPIRED_LONG_AGO;
}

void edge_senders_report(struct edge *e, const struct engine_request *r,
                         const struct alert_input *in, const struct alert *a, struct now now,
                         struct out *out)
{
    struct edge_senders *senders = edge_modules(e)->senders;
    enum clock_finding finding = examine(in, a, now);
    bool ahead = finding == STARTS_IN_FUTURE;
    int64_t offset_ms = (ahead ? in->starts_wall_ms : in->ends_wall_ms) - now.wall_ms;
    struct sender *s;

    if (finding == FINE)
        return;
    s = senders_get(&senders->table, r->from, in->generator_url, now);
    s->expired += !ahead;
    if (ahead || finding == EXTENDED) {
        bool is_new = now.mono_ms >= s->ahead_until_mono_ms;

        if (is_new) /* This finding is certain to indicate a problem, so log it immediately. */
            s->next_log_mono_ms = now.mono_ms;
        s->ahead_ms = ahead && !is_new ? max_i64(s->ahead_ms, offset_ms) : offset_ms;
        s->ahead_until_mono_ms = ahead ? now.mono_ms + AHEAD_KEPT_MS : a->until_mono_ms;
    }
    if (now.mono_ms < max_i64(senders->log_mono_ms, s->next_log_mono_ms))
        return;
    senders->log_mono_ms = now.mono_ms + (senders->table.n == SENDERS_MAX ? MS_PER_S : 0);
    s->next_log_mono_ms = now.mono_ms + LOG_EVERY_MS;
    OUT_LOG(out, LOG_WARN, "alerts", findings[finding].message,
            KV("sender", arena_str(out_arena(out), str_from(s->host))), KV("address", r->from),
            KV("user_agent", str_sub(r->user_agent, 0, USER_AGENT_SHOWN_BYTES)),
            KV("alertname", labels_get(in->labels, STR("alertname"))), KV("offset_ms", offset_ms),
            KV("likely_cause", findings[finding].cause));
}

void edge_senders_findings(const struct edge *e, const char *node, struct now now,
                           struct findings *f)
{
    const struct senders *table = &edge_modules(e)->senders->table;

    for (const struct sender *s = table->v; s < table->v + table->n; s++) {
        if (now.mono_ms < s->ahead_until_mono_ms && s->ahead_ms > 0)
            findings_add(f, CHECK_CLOCKS, CHECK_OK,
                         "Repair the time synchronization on the machine whose clock is wrong.",
                         "In the last hour, the clock of the Prometheus server at %s was at least "
                         "%s ahead of that of %s, so its alerts resolved late.",
                         s->host[0] != '\0' ? s->host : s->address,
                         findings_duration(f->arena, s->ahead_ms), node);
    }
}

void edge_senders_metrics(const struct edge *e, struct metrics *m, struct now now)
{
    const struct edge_senders *senders = edge_modules(e)->senders;
    int64_t wrong_n = 0, worst_ms = 0;

    metrics_family(m, "tocsin_alerts_received_expired_total", "counter",
                   "Total number of alerts that arrived with an end time in the past and did not "
                   "resolve a known alert.");
    for (const struct sender *s = senders->table.v; s < senders->table.v + senders->table.n; s++) {
        struct metric_label labels[] = {{"address", str_from(s->address)},
                                        {"sender", str_from(s->host)}};

        metrics_u64(m, "tocsin_alerts_received_expired_total", labels, ARRAY_SIZE(labels),
                    s->expired);
        if (now.mono_ms < s->ahead_until_mono_ms) {
            wrong_n++;
            if (llabs(s->ahead_ms) > llabs(worst_ms))
                worst_ms = s->ahead_ms;
        }
    }
    metrics_gauge(m, "tocsin_senders_clock_wrong",
                  "Number of Prometheus servers whose clock appears to be wrong, because their "
                  "firing alerts start in the future or arrive already expired.",
                  wrong_n);
    metrics_gauge(m, "tocsin_senders_clock_ahead_seconds",
                  "Lower bound of the largest clock offset among the Prometheus servers that send "
                  "alerts, in seconds. Negative if that clock is behind.",
                  worst_ms / MS_PER_S);
}
