#include "global/core/lifecycle/pending_actions.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/actions.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/lifecycle/pending_writes.h"
#include "global/core/node/node.h"
#include "global/core/paging/paging_node.h"
#include "global/core/replication/cluster.h"

#include <stdio.h>

struct waiting_deed {
    uint64_t request_id;
    char incident[INCIDENT_ID_N + 1];
    char id[sizeof(((struct deed *)0)->id)];
    bool asked, kept; /* the other nodes; and the one that pages says so */
    int64_t until_mono_ms;
};

/* Requests whose deed is on its way to the disk and to the node that pages. */
struct waiting_deeds {
    struct waiting_deed *v;
    size_t n, cap;
};

void deed_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                       const struct deed *d)
{
    struct waiting_deed *w = VEC_PUSH(node_waiting_deeds(g));

    *w = (struct waiting_deed){.request_id = request_id,
                               .until_mono_ms = node_now(g).mono_ms + ACK_WAIT_MS};
    (void)snprintf(w->incident, sizeof(w->incident), "%s", i->id);
    (void)snprintf(w->id, sizeof(w->id), "%s", d->id);
}

void deed_on_kept(struct global *g, struct str incident, struct str id)
{
    VEC_EACH (node_waiting_deeds(g), struct waiting_deed, w)
        w->kept |= w->asked && str_eq_c(incident, w->incident) && str_eq_c(id, w->id);
}

/* Nobody else is to hear of it before it counts. */
static bool is_ours(const struct global *g, const struct incident *i)
{
    struct str winner;
    enum pager who = escalate_pager(g, i, &winner);

    return i->resolved || who == PAGER_SELF ||
           (node_config(g)->nodes_n <= 1 && global_cluster_node_count(g) == 0 &&
            (winner.n == 0 || str_eq_c(winner, node_name(g))));
}

/* True when it is over. */
static bool serve(struct global *g, struct waiting_deed *w, struct out *out)
{
    const struct incident *i = incident_get(g, str_from(w->incident));
    bool late = w->until_mono_ms <= node_now(g).mono_ms;

    if (node_context(g)->failing) {
        out_reply_error(out, w->request_id, 503, "not_stored");
        return true;
    }
    if (i != NULL && deed_find(i, str_from(w->id)) != NULL && !deed_is_kept(g, i, str_from(w->id)))
        return false; /* its fate is the commit's */
    if (i == NULL || w->kept || is_ours(g, i)) {
        act_answer(g, w->request_id, i, true, out);
        return true;
    }
    if (!w->asked && !late)
        w->asked = global_cluster_ask_ack(g, incident_id(i), str_from(w->id));
    if (w->asked && !late)
        return false;
    act_answer(g, w->request_id, i, false, out);
    return true;
}

int64_t waiting_deeds_step(struct global *g, struct out *out)
{
    int64_t wake = TIME_NEVER;

    for (size_t n = 0; n < node_waiting_deeds(g)->n;) {
        if (serve(g, &node_waiting_deeds(g)->v[n], out)) {
            VEC_REMOVE(node_waiting_deeds(g), n);
            continue;
        }
        if (node_waiting_deeds(g)->v[n].until_mono_ms > node_now(g).mono_ms)
            wake = min_i64(wake, node_waiting_deeds(g)->v[n].until_mono_ms);
        n++;
    }
    return wake;
}

void waiting_deeds_gone(struct global *g, uint64_t request_id)
{
    for (size_t n = 0; n < node_waiting_deeds(g)->n; n++) {
        if (node_waiting_deeds(g)->v[n].request_id == request_id) {
            VEC_REMOVE(node_waiting_deeds(g), n);
            return;
        }
    }
}

struct waiting_deeds *waiting_deeds_new(void)
{
    return xcalloc(1, sizeof(struct waiting_deeds));
}

void waiting_deeds_free(struct global *g)
{
    VEC_CLEAR(node_waiting_deeds(g));
    free(node_waiting_deeds(g));
}
