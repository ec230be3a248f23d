#include "global/core/health/status/retest.h"

#include "common/core/monitoring/retest.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/targets.h"

void retest_post(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct person *p = NULL;
    struct retest t = {.outages = {outboxes_outages(g)},
                       .config = node_config(g),
                       .entry = retest_entry(r, out_arena(out)),
                       .external_url = str_from(node_context(g)->external_url),
                       .web_url = node_config(g)->web_url};

    t.receiver = target_receiver(node_config(g), entry_recipient(t.entry), &p);
    t.user = p != NULL ? &p->user : NULL;
    retest_start(outbox_of(g, &retest_kind), &t, r, node_now(g), out);
}
