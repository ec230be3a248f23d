#include "global/core/cluster/sites/report_tombstones.h"

#include "common/core/model/tombstone.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"

#define PURGE_BATCH 1000

bool report_is_tombstone(const struct global *g, const struct report *report)
{
    int64_t changed_ms = 0;
    bool is_overridden = false;

    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        is_overridden |= same->s.firing && !same->holds_open;
        changed_ms = max_i64(changed_ms, same->changed_wall_ms);
    }
    return is_overridden && node_now(g).wall_ms - changed_ms < TOMBSTONE_KEPT_MS;
}

void report_tombstones_purge(struct global *g, struct out *out)
{
    size_t done = 0;

    for (struct report *report = report_first(g), *next; report != NULL && done < PURGE_BATCH;
         report = next) {
        next = report_next(report);
        if (report->incident != NULL || report->holds_open)
            continue;
        if (node_now(g).wall_ms - report->changed_wall_ms > node_config(g)->retention_ms &&
            !report_is_tombstone(g, report)) {
            report_delete(g, report, out);
            done++;
        }
    }
}
