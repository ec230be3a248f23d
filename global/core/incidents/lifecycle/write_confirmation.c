#include "global/core/incidents/lifecycle/write_confirmation.h"

#include "common/base/json/json.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/lifecycle/ack_propagation_check.h"
#include "global/core/incidents/lifecycle/force_resolve.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/unreachable_sites.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"

/* Takes the place of an acknowledgement's ID when a node asks whether another node has stored a
 * manual incident. */
#define CREATION_ID "created"

struct incident_write {
    struct pending_write write; /* Must be the first member. */
    char incident[INCIDENT_ID_N + 1];
    char id[sizeof(((struct ack *)0)->id)]; /* ID of the acknowledgement or the action, or "". */
    char asker[IDENTITY_NAME_MAX + 1];      /* The node that waits for this node's confirmation. */
    ack_answer_fn answer;                   /* NULL for a JSON response. */
    char recipients[sizeof(((struct incident_action *)0)->recipients)];
    struct str warning; /* Its bytes follow this struct in the same allocation. */
    /* This node was the paging node when it accepted the ack, so a lapsed paging duty may still be
     * renewed. */
    bool was_paging_node;
    bool asked;                        /* The other nodes have been asked for a confirmation. */
    bool confirmed;                    /* The paging node has confirmed the change. */
    char awaited[STREAM_UUID_MAX + 1]; /* An edge that has yet to store the mirror, or "". */
};

_Static_assert(sizeof(((struct incident_action *)0)->id) <= sizeof(((struct ack *)0)->id),
               "incident_write.id must hold the ID of an action");

static struct incident_write *add_with_warning(struct global *g, struct pending_write write,
                                               struct str incident, struct str id,
                                               struct str warning)
{
    struct incident_write *w = xcalloc(1, sizeof(*w) + warning.n + 1);

    str_copy((char *)(w + 1), warning.n + 1, warning);
    w->warning = (struct str){(char *)(w + 1), warning.n};
    w->write = write;
    if (write.ops->confirmed != NULL)
        w->write.until_mono_ms = node_now(g).mono_ms + ACK_WAIT_MS;
    str_copy(w->incident, sizeof(w->incident), incident);
    str_copy(w->id, sizeof(w->id), id);
    pending_write_add(g, &w->write);
    return w;
}

static struct incident_write *add(struct global *g, struct pending_write write, struct str incident,
                                  struct str id)
{
    return add_with_warning(g, write, incident, id, STR_EMPTY);
}

static struct incident_write *next(const struct global *g, const struct pending_write_ops *ops,
                                   const struct incident_write *after)
{
    return (struct incident_write *)pending_write_next(g, ops, (const struct pending_write *)after);
}

/* Returns NULL if the incident has been deleted in the meantime. */
static struct incident *incident_of(const struct global *g, const struct pending_write *write)
{
    return incident_get(g, str_from(((const struct incident_write *)write)->incident));
}

/* Returns the name of an unreachable node that may still be paging the manual incident, or "". */
static struct str unreachable_node_of(const struct global *g, const struct incident *i)
{
    return system_alert_is_manual(i->system) ? pager_unreachable_node(g) : STR_EMPTY;
}

/* ---- responses ---- */

/* Responds with 200 and {"effective":true} if the change is confirmed. Otherwise responds with 202,
 * and names the paging node and the sites that have not received the change. */
static void answer_json(struct global *g, const struct pending_write *write,
                        enum write_outcome outcome, struct out *out)
{
    const struct incident *i = incident_of(g, write);
    bool confirmed = outcome == WRITE_CONFIRMED;
    const struct config_node *pager = NULL;
    struct str winner = STR_EMPTY;
    struct json_writer *json;

    if (outcome == WRITE_NOT_STORED) {
        out_reply_not_stored(out, write->request_id);
        return;
    }
    json = response_begin(out);
    json_put_bool(json, "effective", confirmed);
    if (((const struct incident_write *)write)->recipients[0] != '\0')
        JSON_PUT(json, KV("paging", ((const struct incident_write *)write)->recipients));
    json_put_nonempty(json, "warning", ((const struct incident_write *)write)->warning);
    if (!confirmed && i != NULL && escalate_pager(g, i, &winner) != PAGER_SELF)
        pager = global_config_find_node(node_config(g), winner);
    if (pager != NULL) {
        JSON_PUT(json, KV("node", pager->name), KV("url", pager->url));
    }
    if (!confirmed && i != NULL && unreachable_node_of(g, i).n > 0)
        json_put_str(json, "unreachable_node", unreachable_node_of(g, i));
    if (!confirmed && i != NULL)
        (void)ack_propagation_write_sites(g, i, false, json);
    out_reply_json(out, write->request_id, confirmed ? 200 : 202, json_finish(json));
}

/* Responds to a manual resolve. The status is 202 if a silent site has not received the resolve,
 * because its edges may keep paging. */
static void answer_resolve(struct global *g, const struct pending_write *write,
                           enum write_outcome outcome, struct out *out)
{
    const struct incident *i = incident_of(g, write);
    struct json_writer *json;
    bool cut_off;

    if (outcome == WRITE_NOT_STORED) {
        out_reply_not_stored(out, write->request_id);
        return;
    }
    json = response_begin(out);
    cut_off = i != NULL && ack_propagation_write_sites(g, i, true, json);
    json_put_bool(json, "effective", !cut_off);
    out_reply_json(out, write->request_id, cut_off ? 202 : 200, json_finish(json));
}

static void answer_ack(struct global *g, const struct pending_write *write,
                       enum write_outcome outcome, struct out *out)
{
    const struct incident_write *w = (const struct incident_write *)write;

    node_modules(g)->lifecycle->counts.acks_in_transit += outcome == WRITE_IN_TRANSIT;
    if (w->answer != NULL)
        w->answer(g, write->request_id, incident_of(g, write), outcome, out);
    else
        answer_json(g, write, outcome, out);
}

/* ---- changes that wait for their commit ---- */

static void log_undo(const struct incident *i, const char *what, struct out *out)
{
    OUT_LOG(out, LOG_WARN, "incident",
            "incident change rolled back because it could not be written to the database",
            KV("incident", incident_id(i)), KV("what", what));
}

static void undo_ack(struct global *g, const struct pending_write *write, struct out *out)
{
    struct incident *i = incident_of(g, write);

    if (i == NULL)
        return;
    log_undo(i, "ack", out);
    incident_drop_ack(g, i, str_from(((const struct incident_write *)write)->id), out);
}

static void undo_resolve(struct global *g, const struct pending_write *write, struct out *out)
{
    struct incident *i = incident_of(g, write);

    if (i == NULL)
        return;
    log_undo(i, "resolve", out);
    incident_undo_force_resolve(g, i, out);
}

static const struct pending_write_ops ack_ops = {.undo = undo_ack};
static const struct pending_write_ops unack_ops = {.answer = answer_json};
static const struct pending_write_ops resolve_ops = {.undo = undo_resolve,
                                                     .answer = answer_resolve};

static void track_change(struct global *g, const struct pending_write_ops *ops, struct incident *i,
                         struct str id, uint64_t request_id, struct out *out)
{
    struct pending_write write = {.ops = ops, .txn = out_txn(out), .request_id = request_id};

    i->row_hash = 0; /* Force a write of the row, so that the transaction to wait for exists. */
    (void)add(g, write, incident_id(i), id);
}

void confirmation_note_ack(struct global *g, struct incident *i, struct str ack, struct out *out)
{
    if (!node_context(g)->dry_run)
        track_change(g, &ack_ops, i, ack, 0, out);
}

void confirmation_note_unack(struct global *g, struct incident *i, uint64_t request_id,
                             struct out *out)
{
    track_change(g, &unack_ops, i, STR_EMPTY, request_id, out);
}

void confirmation_note_resolve(struct global *g, struct incident *i, uint64_t request_id,
                               struct out *out)
{
    track_change(g, &resolve_ops, i, STR_EMPTY, request_id, out);
}

/* ---- requests that wait for an acknowledgement to be confirmed ---- */

/* Returns whether this is the only global node. The configuration alone cannot prove that, because
 * a node may meet others that it does not list. */
static bool is_alone(const struct global *g, struct str winner)
{
    return node_config(g)->nodes_n <= 1 && global_cluster_node_count(g) == 0 &&
           (winner.n == 0 || str_eq_c(winner, node_name(g)));
}

/* Returns the node that confirms a write, which is normally the paging node. */
static enum pager confirming_node(const struct global *g, const struct incident *i, struct str *ret)
{
    enum pager who = escalate_pager(g, i, ret);

    /* During a gap, the site of the last resolve counts. */
    if (incident_is_in_gap(g, i) && i->ended_site != NULL && i->ended_site->duty)
        return PAGER_SELF;
    if (who != PAGER_NONE)
        return who;
    /* An incident whose alerts are suppressed has no paging node, so its first site counts. */
    if (i->firing_sites.n > 0 && i->firing_sites.v[0].site->duty &&
        incident_gate(g, i) == GATE_ALERTS_SUPPRESSED)
        return PAGER_SELF;
    return PAGER_NONE;
}

/* I4: returns whether a node that this node cannot reach may be paging the incident. It may have
 * paging duty for one of the incident's edge groups, or for a site that could have joined it. */
static bool may_page_beyond_partition(const struct global *g, const struct incident *i)
{
    bool lacks_node = pager_unreachable_node(g).n > 0;

    if (i->system != NULL || !(lacks_node || global_cluster_is_partitioned(g)))
        return lacks_node;
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct report *report = first->report; report != NULL;
             report = firing_index_next_group(report)) {
            if (lacks_node && duty_until_for_group(g, report->stream) == 0)
                return true;
        }
    }
    if (i->rule == NULL || i->rule->mode != RULE_MERGE || !i->rule->dedup || site_count(g) == 1)
        return false;
    for (const struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (!site_connected(g, s) || duty_has_lapsed(g, s))
            return true;
    }
    return false;
}

/* I4: returns whether the ack has reached the edges from which the next paging node would learn of
 * it. These are the edges that grant this node paging duty. */
static bool is_replicated(const struct global *g, const struct incident *i)
{
    struct str winner;
    enum pager who = confirming_node(g, i, &winner);

    if (i->system != NULL && system_alert_local(i->system))
        return true; /* A local system incident is not replicated. */
    /* At least one edge must have the ack, even if none is connected yet after a start, because the
     * ack would otherwise be lost with this node's database. */
    if (!mirror_confirmed_by_any_edge(g, incident_id(i)))
        return false;
    if (is_alone(g, winner))
        return true;
    if (who != PAGER_SELF)
        return false;
    /* A manual incident and the outage alarm need no paging duty. Their mirrors go to every edge.
     */
    if (duty_count(g) == 0 && !system_alert_is_manual(i->system) &&
        !system_alert_is_outage(i->system))
        return false;
    if (!mirror_confirmed(g, incident_id(i)))
        return false;
    return !may_page_beyond_partition(g, i);
}

/* Asks the other nodes for a confirmation, once. Returns false if none of them can be asked. */
static bool request_confirmation(struct global *g, struct incident_write *w)
{
    if (!w->asked)
        w->asked = global_cluster_ask_ack(g, str_from(w->incident), str_from(w->id));
    return w->asked;
}

/* Returns whether a confirmation can still arrive, either on this node or from the paging node. */
static bool may_be_confirmed(struct global *g, struct incident_write *w, const struct incident *i)
{
    struct str winner = STR_EMPTY;

    if (i == NULL || incident_is_unreachable(g, i) || unreachable_node_of(g, i).n > 0)
        return false;
    if (confirming_node(g, i, &winner) == PAGER_SELF || is_alone(g, winner))
        return true; /* An edge may be about to connect and confirm the mirror. */
    return request_confirmation(g, w) || w->was_paging_node;
}

static bool is_fetching(const struct stream *s, const struct mirror *m)
{
    return s != NULL && s->confirmed_ver < m->ver && stream_is_direct(s);
}

/* Returns whether a connected edge has yet to store the mirror of an incident with many sites. The
 * full check visits all alerts, so repeating it for each edge would take quadratic time. */
static bool awaits_edge(const struct global *g, struct incident_write *w)
{
    const struct incident *i = incident_of(g, &w->write);
    const struct mirror *m = i != NULL && throttle_applies(i)
                                 ? mirror_find(g, str_from(node_name(g)), incident_id(i))
                                 : NULL;
    const struct stream *s;

    if (m == NULL)
        return false;
    if (is_fetching(stream_find(g, str_from(w->awaited)), m))
        return true;
    for (size_t n = m->sites_n; n-- > 0;) {
        if (m->sites[n] == NULL)
            continue;
        TAILQ_FOREACH (s, &m->sites[n]->streams, site_link) {
            if (is_fetching(s, m)) {
                str_copy(w->awaited, sizeof(w->awaited), str_from(s->uuid));
                return true;
            }
        }
    }
    return false;
}

static enum write_outcome ack_confirmed(struct global *g, struct pending_write *write, bool late,
                                        struct out *out)
{
    struct incident_write *w = (struct incident_write *)write;
    const struct incident *i = incident_of(g, write);

    /* Skip the full check while an edge is fetching, unless the peers have yet to be asked. */
    if (!late && !w->confirmed && (w->was_paging_node || w->asked) && awaits_edge(g, w))
        return WRITE_WAITING;
    enum propagation propagation = i != NULL ? ack_propagation_status(g, i) : PROPAGATION_COMPLETE;

    if (w->confirmed)
        OUT_LOG(out, LOG_DEBUG, "api", "acknowledgement confirmed by the paging node",
                KV("incident", str_from(w->incident)));
    if (propagation != PROPAGATION_PENDING &&
        (w->confirmed || (i != NULL && is_replicated(g, i)))) {
        /* A silent site that lacks the ack may keep paging on standby. */
        if (propagation == PROPAGATION_CUT_OFF)
            return WRITE_IN_TRANSIT;
        return WRITE_CONFIRMED;
    }
    if (late || !may_be_confirmed(g, w, i))
        return WRITE_IN_TRANSIT;
    return WRITE_WAITING;
}

static const struct pending_write_ops ack_request_ops = {.confirmed = ack_confirmed,
                                                         .answer = answer_ack};

static const struct ack *ack_of(const struct incident *i, struct str user)
{
    const struct ack *any = NULL;

    for (size_t n = i->facts.shared.acks.n; n > 0; n--) {
        const struct ack *a = &i->facts.shared.acks.v[n - 1];

        if (a->revoked)
            continue;
        if (str_eq_c(str_sub(user, 0, ACK_USER_MAX), a->user))
            return a;
        any = any != NULL ? any : a;
    }
    return any; /* The list had no room for this user's ack, so use another active one. */
}

/* Returns the transaction that will store the acknowledgement, or 0 if it is already stored. */
static uint64_t txn_of_ack(const struct global *g, struct str ack)
{
    uint64_t txn = 0;

    for (struct incident_write *w = NULL; (w = next(g, &ack_ops, w)) != NULL;) {
        if (str_eq_c(ack, w->id))
            txn = w->write.txn;
    }
    return txn;
}

/* The request waits for the transaction that stores the acknowledgement, even if an earlier request
 * created it, so both requests succeed or fail together. */
void ack_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                      struct str user, ack_answer_fn answer)
{
    const struct ack *a = ack_of(i, user);
    struct str id = a != NULL ? str_from(a->id) : STR_EMPTY, winner;
    struct pending_write write = {
        .ops = &ack_request_ops, .txn = txn_of_ack(g, id), .request_id = request_id};
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct incident_write *w =
        add_with_warning(g, write, incident_id(i), id, incident_unanswered_text(g, i, scratch));

    w->answer = answer;
    w->was_paging_node = confirming_node(g, i, &winner) == PAGER_SELF;
}

/* ---- requests that wait for the acknowledgements of a digest to be confirmed ---- */

/* Each request for a confirmation needs a connection, which may still be closing when the next
 * requests arrive. A node rejects connections above TRANSPORT_SOURCE_MAX, and the retry takes a
 * second, so stay well below that limit. */
#define ACKS_CHECKED_AHEAD 32

struct acks_write {
    struct pending_write write; /* Must be the first member. */
    struct ack_counts counts;
    acks_answer_fn answer;
    size_t checked;  /* So many acks have been checked, which asks the paging node if necessary. */
    bool in_transit; /* One of the settled acks is not confirmed. */
    size_t n, settled;         /* The first `settled` acks have an outcome. */
    struct incident_write v[]; /* These entries are not in the list of pending writes. */
};

static enum write_outcome acks_confirmed(struct global *g, struct pending_write *write, bool late,
                                         struct out *out)
{
    struct acks_write *w = (struct acks_write *)write;

    for (; w->settled < w->n; w->settled++) {
        for (; w->checked < w->n && w->checked < w->settled + ACKS_CHECKED_AHEAD; w->checked++)
            (void)ack_confirmed(g, &w->v[w->checked].write, late, out);
        enum write_outcome outcome = ack_confirmed(g, &w->v[w->settled].write, late, out);

        if (outcome == WRITE_WAITING)
            return outcome;
        w->in_transit |= outcome == WRITE_IN_TRANSIT;
    }
    return w->in_transit ? WRITE_IN_TRANSIT : WRITE_CONFIRMED;
}

static void answer_acks(struct global *g, const struct pending_write *write,
                        enum write_outcome outcome, struct out *out)
{
    const struct acks_write *w = (const struct acks_write *)write;

    node_modules(g)->lifecycle->counts.acks_in_transit += outcome == WRITE_IN_TRANSIT;
    w->answer(g, write->request_id, &w->counts, outcome, out);
}

static const struct pending_write_ops acks_request_ops = {.confirmed = acks_confirmed,
                                                          .answer = answer_acks};

void acks_answer_later(struct global *g, uint64_t request_id, struct incident *const *v, size_t n,
                       struct str user, const struct ack_counts *counts, acks_answer_fn answer)
{
    struct acks_write *w = xcalloc(1, sizeof(*w) + n * sizeof(w->v[0]) + counts->details.n + 1);
    char *details = (char *)(w->v + n);

    w->write = (struct pending_write){.ops = &acks_request_ops,
                                      .request_id = request_id,
                                      .until_mono_ms = node_now(g).mono_ms + ACK_WAIT_MS};
    w->counts = *counts;
    if (counts->details.n > 0)
        w->counts.details.p = memcpy(details, counts->details.p, counts->details.n);
    w->answer = answer;
    w->n = n;
    /* Wait for the newest uncommitted ack, because transactions are committed in order. */
    for (struct incident_write *ack = NULL; (ack = next(g, &ack_ops, ack)) != NULL;)
        w->write.txn = ack->write.txn;
    for (size_t k = 0; k < n; k++) {
        const struct ack *a = ack_of(v[k], user);
        struct str winner;

        w->counts.unanswered_alerts += ack_coverage_uncovered_count(v[k]);
        str_copy(w->v[k].incident, sizeof(w->v[k].incident), incident_id(v[k]));
        str_copy(w->v[k].id, sizeof(w->v[k].id), a != NULL ? str_from(a->id) : STR_EMPTY);
        w->v[k].was_paging_node = confirming_node(g, v[k], &winner) == PAGER_SELF;
    }
    pending_write_add(g, &w->write);
}

/* ---- requests that wait for an action to be confirmed ---- */

/* Returns whether an action takes effect without having to reach another node. */
static bool is_effective_locally(const struct global *g, const struct incident *i)
{
    struct str winner;
    enum pager who = confirming_node(g, i, &winner);

    return i->facts.resolved || who == PAGER_SELF || is_alone(g, winner);
}

/* An action is stored only in its mirror, and a repeated request writes nothing. The entry
 * therefore waits for the mirror to be stored, not for the transaction of its own engine step. */
static enum write_outcome action_confirmed(struct global *g, struct pending_write *write, bool late,
                                           struct out *out)
{
    struct incident_write *w = (struct incident_write *)write;
    const struct incident *i = incident_of(g, write);

    (void)out;
    if (node_context(g)->failing)
        return WRITE_NOT_STORED;
    if (i != NULL && action_find(&i->facts, str_from(w->id)) != NULL &&
        !action_is_stored(g, i, str_from(w->id)))
        return WRITE_WAITING;
    if (i == NULL || w->confirmed || is_effective_locally(g, i))
        return WRITE_CONFIRMED;
    return late || !request_confirmation(g, w) ? WRITE_IN_TRANSIT : WRITE_WAITING;
}

static const struct pending_write_ops action_request_ops = {.confirmed = action_confirmed,
                                                            .answer = answer_json};

void action_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                         const struct incident_action *d, struct str warning)
{
    struct pending_write write = {.ops = &action_request_ops, .request_id = request_id};
    struct str id = {d->id, strlen(d->id)};
    struct incident_write *w = add_with_warning(g, write, incident_id(i), id, warning);

    memcpy(w->recipients, d->recipients, sizeof(d->recipients));
}

/* ---- requests that wait for a manual incident to be replicated ---- */

static enum write_outcome creation_confirmed(struct global *g, struct pending_write *write,
                                             bool late, struct out *out UNUSED)
{
    struct incident_write *w = (struct incident_write *)write;

    if (w->confirmed || mirror_confirmed_by_any_edge(g, str_from(w->incident)))
        return WRITE_CONFIRMED;
    (void)request_confirmation(g, w);
    return late ? WRITE_IN_TRANSIT : WRITE_WAITING;
}

static void answer_creation(struct global *g, const struct pending_write *write,
                            enum write_outcome outcome, struct out *out)
{
    const struct incident_write *w = (const struct incident_write *)write;

    w->answer(g, write->request_id, incident_of(g, write), outcome, out);
}

static const struct pending_write_ops creation_ops = {.confirmed = creation_confirmed,
                                                      .answer = answer_creation};

void creation_answer_later(struct global *g, uint64_t request_id, struct incident *i,
                           ack_answer_fn answer, struct out *out)
{
    struct pending_write write = {
        .ops = &creation_ops, .txn = out_txn(out), .request_id = request_id};

    /* A repeated request changes nothing, so force a write to have a transaction to wait for. */
    i->row_hash = 0;
    incident_changed(g, i);
    add(g, write, incident_id(i), STR(CREATION_ID))->answer = answer;
}

/* ---- confirmations between nodes ---- */

/* Returns whether this node can confirm an acknowledgement, an action or a manual incident that
 * another node accepted. The mirror that contains it must be stored. */
static bool is_confirmed_here(const struct global *g, const struct incident_write *w)
{
    struct incident *i = incident_of(g, &w->write);
    const struct ack *a = i != NULL ? ack_find(i, str_from(w->id)) : NULL;
    const struct mirror *m = mirror_find(g, str_from(node_name(g)), str_from(w->incident));

    if (str_eq_c(str_from(w->id), CREATION_ID))
        return i != NULL && m != NULL && !m->pending;
    if (i != NULL && action_is_stored(g, i, str_from(w->id)))
        return is_effective_locally(g, i);
    if (a == NULL || a->revoked)
        return false;
    if (m == NULL || m->pending)
        return false;
    return is_replicated(g, i);
}

/* Replies to the asking node once the change is confirmed. There is no negative reply, so the
 * asking node otherwise times out. */
static enum write_outcome peer_request_confirmed(struct global *g, struct pending_write *write,
                                                 bool late, struct out *out)
{
    struct incident_write *w = (struct incident_write *)write;

    (void)out;
    if ((!late && awaits_edge(g, w)) || !is_confirmed_here(g, w))
        return late ? WRITE_IN_TRANSIT : WRITE_WAITING;
    global_cluster_answer_ack(g, str_from(w->asker), str_from(w->incident), str_from(w->id));
    return WRITE_CONFIRMED;
}

static const struct pending_write_ops peer_request_ops = {.confirmed = peer_request_confirmed};

void incident_on_ack_asked(struct global *g, struct str node, struct str incident, struct str ack)
{
    struct incident_write *w = NULL;
    size_t asked = 0;

    while ((w = next(g, &peer_request_ops, w)) != NULL)
        asked++;
    if (asked >= ACKS_ASKED_MAX || incident.n != INCIDENT_ID_N || ack.n >= sizeof(w->id))
        return;
    w = add(g, (struct pending_write){.ops = &peer_request_ops}, incident, ack);
    str_copy(w->asker, sizeof(w->asker), node);
}

static void confirm_if_asked(struct incident_write *w, struct str incident, struct str id)
{
    w->confirmed |= w->asked && str_eq_c(incident, w->incident) && str_eq_c(id, w->id);
}

static void note_confirmation(struct global *g, const struct pending_write_ops *ops,
                              struct str incident, struct str id)
{
    for (struct incident_write *w = NULL; (w = next(g, ops, w)) != NULL;)
        confirm_if_asked(w, incident, id);
}

void incident_on_ack_confirmed(struct global *g, struct str incident, struct str ack)
{
    for (struct pending_write *p = NULL;
         (p = pending_write_next(g, &acks_request_ops, p)) != NULL;) {
        struct acks_write *w = (struct acks_write *)p;

        for (size_t n = w->settled; n < w->n; n++)
            confirm_if_asked(&w->v[n], incident, ack);
    }
    note_confirmation(g, &ack_request_ops, incident, ack);
    note_confirmation(g, &action_request_ops, incident, ack);
    note_confirmation(g, &creation_ops, incident, ack);
}
