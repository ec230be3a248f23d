#include "global/core/sites/table_limits.h"

#include "global/core/node/node.h"

#define TELL_MS MS_PER_MIN       /* room is often made within seconds */
#define OVER_MS (5 * MS_PER_MIN) /* edges ask again each minute */

void full_refused(struct global *g, enum full_table table)
{
    struct full *f = &g->full[table];

    f->last_mono_ms = g->now.mono_ms;
    if (f->since_mono_ms == 0)
        f->since_mono_ms = g->now.mono_ms;
}

int64_t full_run(struct global *g, struct out *out)
{
    static const char *const names[] = {[FULL_STREAMS] = "streams", [FULL_MEMBERS] = "alerts"};
    int64_t next = TIME_NEVER;

    for (size_t i = 0; i < FULL_TABLES; i++) {
        struct full *f = &g->full[i];
        bool over = g->now.mono_ms - f->last_mono_ms >= OVER_MS;

        if (f->since_mono_ms == 0)
            continue;
        if (over ? f->logged : !f->logged && f->last_mono_ms - f->since_mono_ms >= TELL_MS) {
            incident_on_full(g, names[i], !over, out);
            f->logged = !over;
        }
        if (over)
            f->since_mono_ms = 0;
        else
            next = min_i64(next, f->last_mono_ms + OVER_MS);
    }
    return next;
}
