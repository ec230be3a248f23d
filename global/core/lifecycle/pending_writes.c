#include "global/core/lifecycle/pending_writes.h"

#include "common/base/json/json.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "global/core/config/config.h"
#include "global/core/incident/acks.h"
#include "global/core/incident/actions.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/system_alert.h"
#include "global/core/lifecycle/ack_propagation.h"
#include "global/core/lifecycle/force_resolve.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/pending_actions.h"
#include "global/core/node/node.h"
#include "global/core/paging/ack_revoke.h"
#include "global/core/paging/paging_node.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/mirrors.h"
#include "global/core/sites/paging_duty.h"
#include "global/core/sites/request_codec.h"

#include <stdio.h>

struct act {
    enum act_kind kind;
    char incident[INCIDENT_ID_N + 1];
    char ack[sizeof(((struct ack *)0)->id)]; /* "" but of an ack */
    uint64_t request_id;                     /* 0: nobody is answered */
    uint64_t txn;
};

struct waiting_ack {
    uint64_t request_id;               /* 0: another node asks */
    char asker[IDENTITY_NAME_MAX + 1]; /* that one */
    char incident[INCIDENT_ID_N + 1];
    char ack[sizeof(((struct ack *)0)->id)];
    ack_answer_fn answer;
    bool here;  /* this node paged when it was taken: its duty may be renewed yet */
    bool asked; /* the other nodes */
    bool holds; /* the one that pages says so */
    int64_t until_mono_ms;
};

struct acts { /* that are on their way to the disk, oldest first; few, as commits are quick */
    struct act *v;
    size_t n, cap;
};

struct waiting_acks {
    struct waiting_ack *v;
    size_t n, cap;
};

struct pending_writes {
    struct acts acts;
    struct waiting_acks waiting_acks;
};

static void copy(char *to, size_t size, struct str from)
{
    (void)snprintf(to, size, STR_FMT, STR_ARG(from));
}

static void refuse(uint64_t request_id, struct out *out)
{
    out_reply_error(out, request_id, 503, "not_stored");
}

bool act_may_begin(struct global *g, const struct engine_request *r, struct out *out)
{
    if (!node_context(g)->failing)
        return true;
    (void)global_txn(g, out); /* whoever asks again may find that the store works */
    refuse(r->id, out);
    return false;
}

static struct act *add(struct global *g, struct incident *i, enum act_kind kind, struct out *out)
{
    struct act *a = VEC_PUSH(&node_pending_writes(g)->acts);

    *a = (struct act){.kind = kind, .txn = out_txn(out)};
    i->row_hash = 0; /* there has to be that transaction */
    copy(a->incident, sizeof(a->incident), incident_id(i));
    return a;
}

void act_note_ack(struct global *g, struct incident *i, struct str ack, struct out *out)
{
    struct act *a = add(g, i, ACT_ACK, out);

    copy(a->ack, sizeof(a->ack), ack);
}

void act_note(struct global *g, struct incident *i, enum act_kind kind, uint64_t request_id,
              struct out *out)
{
    add(g, i, kind, out)->request_id = request_id;
}

bool act_is_unstored(const struct global *g, struct str ack)
{
    VEC_EACH (&node_pending_writes(g)->acts, struct act, a) {
        if (a->kind == ACT_ACK && str_eq_c(ack, a->ack))
            return true;
    }
    return false;
}

static void take_back(struct global *g, const struct act *a, struct out *out)
{
    struct incident *i = incident_get(g, str_from(a->incident));

    if (a->request_id != 0)
        refuse(a->request_id, out);
    if (a->kind == ACT_ACK)
        waiting_acks_refuse(g, str_from(a->ack), out);
    if (i == NULL || a->kind == ACT_UNACK)
        return;
    OUT_LOG(out, LOG_WARN, "incident", "taken back, as the store did not take it",
            KV("incident", incident_id(i)), KV("what", a->kind == ACT_ACK ? "ack" : "resolve"));
    if (a->kind == ACT_ACK)
        incident_drop_ack(g, i, str_from(a->ack), out);
    else
        incident_unforce(g, i, out);
}

/* What was closed by hand is paged on where nobody has heard of it. */
static void answer_stored(const struct global *g, const struct act *a, struct out *out)
{
    const struct incident *i =
        a->kind == ACT_RESOLVE ? incident_get(g, str_from(a->incident)) : NULL;
    struct json_writer json;
    struct buf b;
    bool cut;

    wire_open(&json, &b);
    cut = i != NULL && cut_off_write(g, i, true, &json);
    json_put_bool(&json, "effective", !cut);
    out_reply_json(out, a->request_id, cut ? 202 : 200, wire_close(&json, &b, out));
}

void acts_step(struct global *g, struct out *out)
{
    struct acts *t = &node_pending_writes(g)->acts;
    size_t done = 0;

    for (; done < t->n && t->v[done].txn <= deferred_stored_txn(node_context(g)->deferred);
         done++) {
        if (t->v[done].request_id != 0)
            answer_stored(g, &t->v[done], out);
    }
    if (done > 0) {
        t->n -= done;
        memmove(t->v, t->v + done, t->n * sizeof(*t->v));
    }
    while (node_context(g)->failing &&
           t->n > 0) { /* the newest first, as they may build on each other */
        struct act a = t->v[--t->n];

        take_back(g, &a, out);
    }
}

void acts_gone(struct global *g, uint64_t request_id)
{
    waiting_deeds_gone(g, request_id);
    VEC_EACH (&node_pending_writes(g)->acts, struct act, a) {
        if (a->request_id == request_id)
            a->request_id = 0;
    }
    for (size_t n = 0; n < node_pending_writes(g)->waiting_acks.n; n++) {
        if (node_pending_writes(g)->waiting_acks.v[n].request_id == request_id) {
            VEC_REMOVE(&node_pending_writes(g)->waiting_acks, n);
            return;
        }
    }
}

struct pending_writes *pending_writes_new(void)
{
    return xcalloc(1, sizeof(struct pending_writes));
}

void pending_writes_free(struct global *g)
{
    VEC_CLEAR(&node_pending_writes(g)->acts);
    VEC_CLEAR(&node_pending_writes(g)->waiting_acks);
    free(node_pending_writes(g));
}

/* ---- does an ack hold where the incident is paged? ---- */

static const struct ack *ack_of(const struct incident *i, struct str user)
{
    const struct ack *any = NULL;

    for (size_t n = i->acks.n; n > 0; n--) {
        const struct ack *a = &i->acks.v[n - 1];

        if (a->revoked)
            continue;
        if (str_eq_c(str_sub(user, 0, ACK_USER_MAX), a->user))
            return a;
        any = any != NULL ? any : a;
    }
    return any; /* there was no room for one more */
}

void ack_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                      struct str user, ack_answer_fn answer)
{
    const struct ack *a = ack_of(i, user);
    struct waiting_ack *w = VEC_PUSH(&node_pending_writes(g)->waiting_acks);
    struct str winner;

    *w = (struct waiting_ack){.request_id = request_id,
                              .answer = answer,
                              .here = escalate_pager(g, i, &winner) == PAGER_SELF,
                              .until_mono_ms = node_now(g).mono_ms + ACK_WAIT_MS};
    copy(w->incident, sizeof(w->incident), incident_id(i));
    if (a != NULL)
        copy(w->ack, sizeof(w->ack), str_from(a->id));
}

/* ---- does it hold? ---- */

/* There are no others. A node whose configuration names none may meet them all the same. */
static bool is_alone(const struct global *g, struct str winner)
{
    return node_config(g)->nodes_n <= 1 && global_cluster_node_count(g) == 0 &&
           (winner.n == 0 || str_eq_c(winner, node_name(g)));
}

/* Has the ack reached whoever could page next? The streams that grant us duty have it; it is no
 * longer this node's to say so when they grant it to another one meanwhile. That nobody is there to
 * have it, as just after a start, is no yes: with this node's store it would be gone. */
static bool mirrored(const struct global *g, const struct incident *i)
{
    struct str winner;
    enum pager who = escalate_pager(g, i, &winner);

    if (i->system != NULL && system_alert_local(i->system))
        return true; /* no other node knows of it */
    return mirror_is_elsewhere(g, incident_id(i)) &&
           (is_alone(g, winner) ||
            (who == PAGER_SELF && duty_count(g) > 0 && mirror_confirmed(g, incident_id(i)) &&
             !escalate_is_paged_apart(g, i)));
}

/* The same of an ack that another node took: our register, which has all acks, must be on disk. */
static bool holds_here(const struct global *g, const struct waiting_ack *w)
{
    struct incident *i = incident_get(g, str_from(w->incident));
    const struct ack *a = i != NULL ? ack_find(i, str_from(w->ack)) : NULL;
    const struct mirror *m = mirror_find(g, str_from(node_name(g)), str_from(w->incident));

    if (i != NULL && deed_is_kept(g, i, str_from(w->ack)))
        return true;
    return a != NULL && !a->revoked && m != NULL && !m->pending && mirrored(g, i);
}

/* Whether there is hope that it will be known to hold, here or where the incident is paged. */
static bool has_hope(struct global *g, struct waiting_ack *w, const struct incident *i)
{
    struct str winner = STR_EMPTY;

    if (i == NULL || incident_is_unreachable(g, i))
        return false;
    if (escalate_pager(g, i, &winner) == PAGER_SELF || is_alone(g, winner))
        return true; /* an edge may be on its way to us */
    if (!w->asked)
        w->asked = global_cluster_ask_ack(g, incident_id(i), str_from(w->ack));
    return w->here || w->asked;
}

/* ---- answers ---- */

void act_answer(struct global *g, uint64_t request_id, const struct incident *i, bool holds,
                struct out *out)
{
    const struct config_node *pager = NULL;
    struct str winner = STR_EMPTY;
    struct json_writer json;
    struct buf b;

    wire_open(&json, &b);
    json_put_bool(&json, "effective", holds);
    if (!holds && i != NULL && escalate_pager(g, i, &winner) != PAGER_SELF)
        pager = global_config_find_node(node_config(g), winner);
    if (pager != NULL) {
        JSON_PUT(&json, KV("node", pager->name), KV("url", pager->url));
    }
    if (!holds && i != NULL)
        (void)cut_off_write(g, i, false, &json);
    out_reply_json(out, request_id, holds ? 200 : 202, wire_close(&json, &b, out));
}

static void answer(struct global *g, const struct waiting_ack *w, bool holds, struct out *out)
{
    const struct incident *i = incident_get(g, str_from(w->incident));

    node_lifecycle(g)->counts.acks_in_transit += !holds;
    if (w->answer != NULL)
        w->answer(g, w->request_id, i, holds ? ACK_HOLDS : ACK_IN_TRANSIT, out);
    else
        act_answer(g, w->request_id, i, holds, out);
}

/* True when it is over. */
static bool serve_client(struct global *g, struct waiting_ack *w, bool late, struct out *out)
{
    const struct incident *i = incident_get(g, str_from(w->incident));
    enum reach reach = i != NULL ? cut_off_reach(g, i) : REACH_ALL;

    if (act_is_unstored(g, str_from(w->ack)))
        return false;
    if (w->holds)
        OUT_LOG(out, LOG_DEBUG, "api", "an ack holds at the node that pages",
                KV("incident", str_from(w->incident)));
    if (reach != REACH_WAITING && (w->holds || (i != NULL && mirrored(g, i))))
        answer(g, w, reach == REACH_ALL, out);
    else if (late || !has_hope(g, w, i))
        answer(g, w, false, out);
    else
        return false;
    return true;
}

static bool serve_node(struct global *g, const struct waiting_ack *w, bool late)
{
    if (!holds_here(g, w))
        return late;
    global_cluster_answer_ack(g, str_from(w->asker), str_from(w->incident), str_from(w->ack));
    return true;
}

int64_t waiting_acks_step(struct global *g, struct out *out)
{
    int64_t wake = TIME_NEVER;

    for (size_t n = 0; n < node_pending_writes(g)->waiting_acks.n;) {
        struct waiting_ack *w = &node_pending_writes(g)->waiting_acks.v[n];
        bool late = w->until_mono_ms <= node_now(g).mono_ms;

        if (w->request_id != 0 ? serve_client(g, w, late, out) : serve_node(g, w, late)) {
            VEC_REMOVE(&node_pending_writes(g)->waiting_acks, n);
            continue;
        }
        if (!late)
            wake = min_i64(wake, w->until_mono_ms);
        n++;
    }
    return wake;
}

void incident_on_confirmed(struct global *g, struct out *out)
{
    (void)waiting_acks_step(g, out);
}

/* ---- between nodes ---- */

void incident_on_ack_asked(struct global *g, struct str node, struct str incident, struct str ack)
{
    struct waiting_ack *w;
    size_t asked = 0;

    VEC_EACH (&node_pending_writes(g)->waiting_acks, struct waiting_ack, it)
        asked += it->request_id == 0;
    if (asked >= ACKS_ASKED_MAX || incident.n != INCIDENT_ID_N || ack.n >= sizeof(w->ack))
        return;
    w = VEC_PUSH(&node_pending_writes(g)->waiting_acks);
    *w = (struct waiting_ack){.until_mono_ms = node_now(g).mono_ms + ACK_WAIT_MS};
    copy(w->asker, sizeof(w->asker), node);
    copy(w->incident, sizeof(w->incident), incident);
    copy(w->ack, sizeof(w->ack), ack);
}

void incident_on_ack_holds(struct global *g, struct str incident, struct str ack)
{
    VEC_EACH (&node_pending_writes(g)->waiting_acks, struct waiting_ack, w)
        w->holds |= w->asked && str_eq_c(incident, w->incident) && str_eq_c(ack, w->ack);
    deed_on_kept(g, incident, ack);
}

void waiting_acks_refuse(struct global *g, struct str ack, struct out *out)
{
    for (size_t n = 0; n < node_pending_writes(g)->waiting_acks.n;) {
        const struct waiting_ack *w = &node_pending_writes(g)->waiting_acks.v[n];

        if (w->request_id == 0 || !str_eq_c(ack, w->ack)) {
            n++;
            continue;
        }
        if (w->answer != NULL)
            w->answer(g, w->request_id, incident_get(g, str_from(w->incident)), ACK_REFUSED, out);
        else
            refuse(w->request_id, out);
        VEC_REMOVE(&node_pending_writes(g)->waiting_acks, n);
    }
}

size_t waiting_acks_count(const struct global *g)
{
    return node_pending_writes(g)->waiting_acks.n;
}
