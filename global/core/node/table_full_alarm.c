#include "global/core/node/table_full_alarm.h"

#include "global/core/node/events.h"
#include "global/core/node/node.h"

#include <stdlib.h>

/* How long rejections must continue before the alarm is raised, because room often frees up within
 * seconds. */
#define ALARM_AFTER_MS MS_PER_MIN
/* How long without rejections before the alarm is cleared. Edges retry every minute. */
#define CLEAR_AFTER_MS (5 * MS_PER_MIN)

struct table_state {
    /* Times of the first and the latest rejection. since_mono_ms is 0 if the table is not full. */
    int64_t since_mono_ms, last_mono_ms;
    bool alarm_raised;
};

struct table_limits {
    struct table_state tables[LIMITED_TABLES];
};

struct table_limits *table_limits_new(void)
{
    return xcalloc(1, sizeof(struct table_limits));
}

void table_limits_free(struct global *g)
{
    free(node_table_limits(g));
}

void table_limits_note_rejection(struct global *g, enum limited_table table)
{
    struct table_state *f = &node_table_limits(g)->tables[table];

    f->last_mono_ms = node_now(g).mono_ms;
    if (f->since_mono_ms == 0)
        f->since_mono_ms = node_now(g).mono_ms;
}

int64_t table_limits_run(struct global *g, struct out *out)
{
    static const char *const names[] = {
        [LIMITED_STREAMS] = "streams", [LIMITED_MEMBERS] = "alerts"};
    int64_t next = TIME_NEVER;

    for (size_t i = 0; i < LIMITED_TABLES; i++) {
        struct table_state *f = &node_table_limits(g)->tables[i];
        bool cleared = node_now(g).mono_ms - f->last_mono_ms >= CLEAR_AFTER_MS;

        if (f->since_mono_ms == 0)
            continue;
        if (cleared ? f->alarm_raised
                    : !f->alarm_raised && f->last_mono_ms - f->since_mono_ms >= ALARM_AFTER_MS) {
            node_events(g)->on_table_full(g, names[i], !cleared, out);
            f->alarm_raised = !cleared;
        }
        if (cleared)
            f->since_mono_ms = 0;
        else
            next = min_i64(next, f->last_mono_ms + CLEAR_AFTER_MS);
    }
    return next;
}
