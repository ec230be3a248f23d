#include "global/core/sites/report_tombstones.h"

#include "common/core/model/tombstone.h"
#include "global/core/config/config.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"

#define PURGE_BATCH 1000

bool report_is_tombstone(const struct global *g, const struct member *m)
{
    int64_t changed_ms = 0;
    bool is_overridden = false;

    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        is_overridden |= same->s.firing && !same->holds_open;
        changed_ms = max_i64(changed_ms, same->changed_wall_ms);
    }
    return is_overridden && node_now(g).wall_ms - changed_ms < TOMBSTONE_KEPT_MS;
}

void report_tombstones_purge(struct global *g, struct out *out)
{
    size_t done = 0;

    for (struct member *m = member_first(g), *next; m != NULL && done < PURGE_BATCH; m = next) {
        next = member_next(m);
        if (m->incident != NULL || m->holds_open)
            continue;
        if (node_now(g).wall_ms - m->changed_wall_ms > node_config(g)->retention_ms &&
            !report_is_tombstone(g, m)) {
            member_delete(g, m, out);
            done++;
        }
    }
}
