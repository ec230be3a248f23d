#include "global/core/node/table_limits.h"

#include "global/core/node/events.h"
#include "global/core/node/node.h"

#include <stdlib.h>

/* How long rejections must continue before the alarm is raised, because room often frees up within
 * seconds. */
#define TELL_MS MS_PER_MIN
/* How long without rejections before the alarm is cleared. Edges retry every minute. */
#define OVER_MS (5 * MS_PER_MIN)

struct full {
    /* Times of the first and the latest rejection. since_mono_ms is 0 if the table is not full. */
    int64_t since_mono_ms, last_mono_ms;
    bool logged;
};

struct table_limits {
    struct full tables[FULL_TABLES];
};

struct table_limits *table_limits_new(void)
{
    return xcalloc(1, sizeof(struct table_limits));
}

void table_limits_free(struct global *g)
{
    free(node_table_limits(g));
}

void full_refused(struct global *g, enum full_table table)
{
    struct full *f = &node_table_limits(g)->tables[table];

    f->last_mono_ms = node_now(g).mono_ms;
    if (f->since_mono_ms == 0)
        f->since_mono_ms = node_now(g).mono_ms;
}

int64_t full_run(struct global *g, struct out *out)
{
    static const char *const names[] = {[FULL_STREAMS] = "streams", [FULL_MEMBERS] = "alerts"};
    int64_t next = TIME_NEVER;

    for (size_t i = 0; i < FULL_TABLES; i++) {
        struct full *f = &node_table_limits(g)->tables[i];
        bool over = node_now(g).mono_ms - f->last_mono_ms >= OVER_MS;

        if (f->since_mono_ms == 0)
            continue;
        if (over ? f->logged : !f->logged && f->last_mono_ms - f->since_mono_ms >= TELL_MS) {
            node_events(g)->on_full(g, names[i], !over, out);
            f->logged = !over;
        }
        if (over)
            f->since_mono_ms = 0;
        else
            next = min_i64(next, f->last_mono_ms + OVER_MS);
    }
    return next;
}
