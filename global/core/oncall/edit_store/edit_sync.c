#include "global/core/oncall/edit_store/edit_sync.h"

#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/config.h"
#include "global/core/oncall/edit_store/edit_table.h"

#define BATCH_BYTES KIB(512)
#define RETRY_MS 500
#define RETRY_MS_MAX (4 * MS_PER_S)
#define IDLE_MS (10 * MS_PER_S)

struct peer {
    char name[IDENTITY_NAME_MAX + 1];
    char boot[17]; /* "" until the peer has sent a message. */

    /* Positions in this node's table. */
    uint64_t sent, confirmed;
    /* Positions in the peer's table. `received` counts as stored once `txn` is committed. */
    uint64_t received, stored, txn;

    bool is_greeted;      /* The peer has answered this process. */
    bool is_synchronized; /* According to the last message that completed its table. */
    bool is_complete;     /* The peer's whole table has arrived at least once. */
    bool needs_answer;
    int64_t sent_mono_ms, retry_ms;
};

struct edit_sync {
    struct peer *v;
    size_t n, cap;
    bool is_synchronized;
    bool has_news;           /* A received edit is recent, so its shift changes need notices. */
    int64_t enabled_mono_ms; /* Since when editing has been on, or 0. */
};

struct message {
    struct str boot, peer_boot;
    uint64_t last, digest, stored, since, upto;
    bool is_synchronized, needs_answer;
};

static const struct json_field fields[] = {
    JSON_FIELD(struct message, "boot", boot),
    JSON_FIELD(struct message, "last", last),
    JSON_FIELD_HEX(struct message, "digest", digest),
    JSON_FIELD(struct message, "synchronized", is_synchronized),
    JSON_FIELD(struct message, "peer_boot", peer_boot),
    JSON_FIELD(struct message, "stored", stored),
    JSON_FIELD(struct message, "since", since),
    JSON_FIELD(struct message, "upto", upto),
    JSON_FIELD(struct message, "answer", needs_answer),
};

static struct edit_sync *state(const struct global *g)
{
    return node_modules(g)->edit_sync;
}

struct edit_sync *edit_sync_new(void)
{
    return xcalloc(1, sizeof(struct edit_sync));
}

void edit_sync_free(struct global *g)
{
    VEC_CLEAR(state(g));
    free(state(g));
}

static struct peer *find_peer(const struct global *g, struct str name)
{
    VEC_EACH (state(g), struct peer, p) {
        if (str_eq_c(name, p->name))
            return p;
    }
    return NULL;
}

static void init_peer(struct peer *p, struct str name, struct str boot)
{
    *p = (struct peer){.retry_ms = RETRY_MS};
    str_copy(p->name, sizeof(p->name), name);
    str_copy(p->boot, sizeof(p->boot), boot);
}

static struct peer *get_peer(struct global *g, struct str name)
{
    struct peer *p = find_peer(g, name);

    if (p == NULL) {
        p = VEC_PUSH(state(g));
        init_peer(p, name, STR_EMPTY);
    }
    return p;
}

/* ---- the initial synchronization ---- */

void edit_sync_restore(struct global *g)
{
    state(g)->is_synchronized = true;
}

void edit_sync_start(struct global *g, struct out *out)
{
    if (!node_context(g)->regressed || !state(g)->is_synchronized)
        return;
    state(g)->is_synchronized = false;
    out_delete(out, GLOBAL_ROW_META, STR(EDIT_SYNC_ROW));
}

bool edits_are_synchronized(const struct global *g)
{
    const struct global_config *c = node_config(g);

    return state(g)->is_synchronized || !editing_is_on(&c->editing) || c->nodes_n <= 1;
}

int64_t edits_settled_mono_ms(const struct global *g)
{
    return node_context(g)->started_mono_ms + (node_config(g)->nodes_n > 1 ? EDIT_SYNC_WAIT_MS : 0);
}

int64_t edits_overdue_mono_ms(const struct global *g, int64_t wait_ms)
{
    return edits_are_synchronized(g) ? TIME_NEVER : state(g)->enabled_mono_ms + wait_ms;
}

static bool edits_are_overdue(const struct global *g)
{
    return node_now(g).mono_ms >= edits_overdue_mono_ms(g, EDIT_SYNC_WAIT_MS);
}

/* A node on which a reload turns editing on may already have paging duty, so it does not wait. */
bool edits_are_awaited(const struct global *g)
{
    return !edits_are_synchronized(g) && !edits_are_overdue(g) &&
           state(g)->enabled_mono_ms == node_context(g)->started_mono_ms;
}

/* A peer that is not synchronized itself may lack edits too, so the node then waits for the others.
 */
static bool has_heard_enough(const struct global *g)
{
    size_t complete = 0;

    VEC_EACH (state(g), const struct peer, p) {
        if (p->is_complete && (p->is_synchronized || edits_are_overdue(g)))
            return true;
        complete += p->is_complete;
    }
    return complete + 1 >= node_config(g)->nodes_n;
}

static int64_t review_synchronization(struct global *g, struct out *out)
{
    struct edit_sync *t = state(g);

    if (t->is_synchronized || !editing_is_on(&node_config(g)->editing)) {
        t->enabled_mono_ms = 0;
        return TIME_NEVER;
    }
    if (t->enabled_mono_ms == 0)
        t->enabled_mono_ms = node_now(g).mono_ms;
    if (!has_heard_enough(g))
        return edits_are_overdue(g) ? TIME_NEVER : t->enabled_mono_ms + EDIT_SYNC_WAIT_MS;
    t->is_synchronized = true;
    out_put(out, GLOBAL_ROW_META, STR(EDIT_SYNC_ROW), STR("{}"));
    OUT_LOG(out, LOG_INFO, "edits", "edits are synchronized", KV("edits", node_config(g)->edits_n));
    VEC_EACH (t, struct peer, p)
        p->needs_answer = true;
    return TIME_NEVER;
}

/* ---- receiving ---- */

static void note_received(struct global *g, struct peer *p, const struct message *m,
                          struct out *out)
{
    uint64_t upto = m->since <= p->received ? m->upto : 0;

    if (m->digest == edit_table_digest(g))
        upto = m->last;
    if (upto > p->received) {
        p->received = upto;
        p->txn = global_txn(g, out);
        p->needs_answer = true;
    }
    if (p->received >= m->last) {
        p->is_complete = true;
        p->is_synchronized = m->is_synchronized;
    }
}

bool edit_sync_on_message(struct global *g, struct str node, struct str text, struct out *out)
{
    struct message m = {.boot = STR_EMPTY, .peer_boot = STR_EMPTY};
    struct peer *p = get_peer(g, node);
    const struct json_view *o, *records;

    if (json_view_parse_object(text, out_arena(out), &o, NULL) < 0 ||
        JSON_GET_FIELDS(o, fields, &m, NULL) < 0 || m.boot.n != sizeof(p->boot) - 1)
        return false;
    if (!str_eq_c(m.boot, p->boot))
        init_peer(p, node, m.boot);
    /* The message may be older than this process, so its positions prove nothing. */
    if (!str_eq_c(m.peer_boot, node_context(g)->boot)) {
        p->needs_answer = true;
        return true;
    }
    records = json_view_find(o, STR("records"));
    JSON_VIEW_EACH (records, it) {
        if (!json_view_is(it, JSON_STRING) || !edit_table_merge(g, it->text, out))
            return false;
    }
    state(g)->has_news |= p->is_complete && state(g)->is_synchronized;
    p->is_greeted = true;
    p->needs_answer |= m.needs_answer;
    p->confirmed = m.stored;
    if (p->confirmed >= p->sent)
        p->retry_ms = RETRY_MS;
    note_received(g, p, &m, out);
    return true;
}

/* ---- sending ---- */

/* Writes the next batch, and returns the position that it reaches. */
static uint64_t add_records(const struct global *g, struct json_writer *w, uint64_t since)
{
    const struct stored_edit *e = edit_table_after(g, since);

    json_key_array(w, "records");
    for (; e != NULL && w->out->n < BATCH_BYTES; e = e->hh.next) {
        json_add_str(w, e->text);
        since = e->sequence;
    }
    json_close_array(w);
    return since;
}

static bool is_behind(const struct global *g, const struct peer *p)
{
    return p->is_greeted && p->confirmed < edit_table_sequence(g);
}

static void send_message(struct global *g, struct peer *p, bool with_records, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));
    struct message m = {.boot = str_from(node_context(g)->boot),
                        .peer_boot = str_from(p->boot),
                        .last = edit_table_sequence(g),
                        .digest = edit_table_digest(g),
                        .stored = p->stored,
                        .is_synchronized = state(g)->is_synchronized,
                        .needs_answer = with_records || !p->is_greeted};

    if (with_records) {
        m.since = p->confirmed;
        m.upto = p->sent = add_records(g, w, m.since);
    }
    JSON_PUT_FIELDS(w, fields, &m);
    (void)global_cluster_send_edits(g, str_from(p->name), json_finish(w));
}

static int64_t due_mono_ms(const struct global *g, const struct peer *p)
{
    if (!p->is_greeted)
        return p->sent_mono_ms + RETRY_MS;
    if (!is_behind(g, p))
        return p->sent_mono_ms + IDLE_MS;
    return p->sent_mono_ms + (p->confirmed >= p->sent ? 0 : p->retry_ms);
}

static int64_t serve_peer(struct global *g, struct peer *p, struct out *out)
{
    bool is_due = node_now(g).mono_ms >= due_mono_ms(g, p), answers;

    if (deferred_stored_txn(node_context(g)->deferred) >= p->txn)
        p->stored = p->received;
    answers = p->needs_answer && p->stored == p->received;
    if (!is_due && !answers)
        return due_mono_ms(g, p);
    if (global_cluster_liveness(g, str_from(p->name)) == CLUSTER_NODE_DEAD)
        return TIME_NEVER; /* Its return causes an engine step. */
    if (is_due && p->confirmed < p->sent)
        p->retry_ms = min_i64(2 * p->retry_ms, RETRY_MS_MAX);
    if (is_due)
        p->sent_mono_ms = node_now(g).mono_ms;
    p->needs_answer &= !answers;
    send_message(g, p, is_due && is_behind(g, p), out);
    return due_mono_ms(g, p);
}

void edit_sync_activate(struct global *g, struct out *out)
{
    if (edit_table_has_changed(g))
        node_events(g)->on_edits_changed(g, state(g)->has_news, out);
    state(g)->has_news = false;
}

int64_t edit_sync_run(struct global *g, struct out *out)
{
    const struct global_config *c;
    int64_t wake;

    edit_sync_activate(g, out);
    wake = review_synchronization(g, out);
    c = node_config(g);
    if (!global_cluster_enabled(g))
        return wake;
    /* A node that does not use edits sends nothing until a peer does. */
    for (size_t i = 0; i < c->nodes_n && (editing_is_on(&c->editing) || edit_table_count(g) > 0);
         i++) {
        if (!str_eq_c(c->nodes[i].name, node_name(g)))
            (void)get_peer(g, c->nodes[i].name);
    }
    VEC_EACH (state(g), struct peer, p)
        wake = min_i64(wake, serve_peer(g, p, out));
    return wake;
}

/* ---- queries ---- */

bool edit_sync_has_stored(const struct global *g, struct str node, uint64_t sequence)
{
    const struct peer *p = find_peer(g, node);

    return p != NULL && p->confirmed >= sequence;
}

void edit_sync_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_edits_synchronized",
                  "Whether this node has received the other nodes' edits since its database was "
                  "created or restored.",
                  edits_are_synchronized(g));
}
