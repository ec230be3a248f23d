#include "global/core/shutdown.h"

#include "global/core/federation/mirror_exchange.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/throttle.h"
#include "global/core/node/state.h"
#include "global/core/paging/pages.h"
#include "global/core/replication/mirrors.h"
#include "global/core/sites/paging_duty.h"
#include "global/core/sites/streams.h"

#define LOOK_AGAIN_MS 20

static int64_t answers_until(const struct global *g)
{
    return g->stop_mono_ms + HAND_OVER_MS;
}

/* Is there anything of ours that the other nodes could not hear yet? */
static bool is_unsent(const struct global *g)
{
    const struct mirror *last = mirror_own_last(g);

    return incidents_have_dirty(g) || pace_next_ms(g) != TIME_NEVER ||
           (last != NULL && last->pending);
}

/* An edge that grants us hears of the end by the answer to its poll: that has to be there. */
static bool is_unheard(const struct global *g)
{
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->duty_until_mono_ms > g->context.now.mono_ms && s->poll_request == 0)
            return true;
    }
    return false;
}

/* Whether there is a reason to stay, with time left for it. */
static bool must_stay(struct global *g)
{
    if (pages_in_flight(g) && !g->context.answers_over) {
        g->context.answers_over =
            g->context.now.mono_ms >= answers_until(g); /* in this step pages.c marks them */
        return true;
    }
    if (g->send_until_mono_ms == 0)
        g->send_until_mono_ms = g->context.now.mono_ms + HAND_OVER_SEND_MS;
    return (is_unsent(g) || is_unheard(g)) && g->context.now.mono_ms < g->send_until_mono_ms;
}

int64_t hand_over(struct global *g, struct out *out)
{
    if (must_stay(g)) {
        out_keep_http(out);
        return g->send_until_mono_ms == 0 && !g->context.answers_over
                   ? answers_until(g)
                   : g->context.now.mono_ms + LOOK_AGAIN_MS;
    }
    g->context.handed_over = true;
    duty_release(g, out);
    mirrors_stop(g, out);
    return TIME_NEVER;
}
