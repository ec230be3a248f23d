#include "edge/core/health/retest.h"

#include "common/core/monitoring/retest.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/roster/recipients.h"
#include "edge/core/standby/standby_internal.h"

struct edge_retest {
    struct outbox outbox;
    struct rand rand;
};

struct edge_retest *edge_retest_new(struct edge *e)
{
    struct edge_retest *t = xcalloc(1, sizeof(*t));

    rand_seed(&t->rand, edge_options(e)->seed);
    outbox_init(&t->outbox, &retest_kind, edge_standby(e)->pages.host, e, &t->rand);
    return t;
}

void edge_retest_free(struct edge_retest *t)
{
    outbox_clear(&t->outbox);
    free(t);
}

void edge_retest_post(struct edge *e, const struct engine_request *r, struct now now,
                      struct out *out)
{
    struct retest t = {
        .outages = {edge_standby(e)->pages.attempts.outages, notifier_outages(edge_notifier(e))},
        .config = edge_config(e),
        .entry = retest_entry(r, out_arena(out)),
        .external_url = edge_options(e)->external_url};
    const struct standby_recipient to = edge_entry_recipient(e, t.entry);

    t.receiver = to.receiver;
    t.user = to.person;
    if (str_eq_c(r->method, "POST"))
        retest_start(&edge_modules(e)->retest->outbox, &t, r, now, out);
    else
        out_reply_error(out, r->id, 405, "method_not_allowed");
}

int64_t edge_retest_run(struct edge *e, struct now now, struct out *out)
{
    struct outbox *o = &edge_modules(e)->retest->outbox;

    if (o->n == 0)
        return TIME_NEVER;
    outbox_run(o, now, out);
    return outbox_next_ms(o);
}

bool edge_retest_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                           struct out *out)
{
    struct outbox *o = &edge_modules(e)->retest->outbox;

    return o->n > 0 && outbox_delivered(o, d, now, out);
}
