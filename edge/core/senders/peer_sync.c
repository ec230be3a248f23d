#include "edge/core/senders/peer_sync.h"

#include "common/base/vec.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/senders/sender_alerts_internal.h"

#define BATCH_BYTES KIB(256) /* A batch ends with the record that exceeds this size. */
#define RETRY_MIN_MS 200
#define RETRY_MAX_MS (10 * MS_PER_S)
#define CONNECTION_PAUSE_MS 10 /* limits the rate of new connections to a peer */
#define DELAYED_MS 250 /* A batch counts as delayed if it took this much longer than usual. */
#define FULL_EXCHANGE_MS (10 * MS_PER_MIN)
#define STARTUP_WAIT_MS (15 * MS_PER_S)
#define STARTUP_WAIT_ALONE_MS (3 * MS_PER_S)

/* The field numbers of a message. The fields before FIELD_FROM are integers. */
enum {
    FIELD_RUN = 1,
    FIELD_AFTER,
    FIELD_UP_TO,
    FIELD_CONFIRMS_RUN,
    FIELD_COMPLETE,
    FIELD_RETRY,
    FIELD_SENT,
    FIELD_CHALLENGE,
    FIELD_FROM,
    FIELD_RECORD
};

struct message {
    uint64_t field[FIELD_FROM];
    struct str from;
};

struct sync_peer {
    char *name;
    bool present;
    uint64_t run;       /* 0 until the peer has sent a message */
    uint64_t confirmed; /* The peer has this edge's changes up to this one. */
    bool greeted;       /* The peer has confirmed a message, so it knows this edge's run. */
    bool complete;      /* The peer's last message said that it has nothing more to send. */
    bool in_flight;
    uint64_t sent_after;     /* FIELD_AFTER of the last batch */
    int64_t waiting_mono_ms; /* when the unconfirmed batch was first sent */
    int64_t retry_mono_ms, pause_mono_ms, exchange_mono_ms;
    /* The smallest difference between the local arrival time of a batch and its FIELD_SENT. */
    int64_t transit_ms;
    uint64_t challenge; /* the value that shows that the peer's batch is fresh, or 0 */
    uint64_t echo;      /* the peer's challenge for the next batch, or 0 */
};

struct sender_sync {
    struct sync_peer *v;
    size_t n, cap;
    int64_t startup_mono_ms;
    uint64_t startup_change, startup_forwarded;
};

struct sender_sync *sender_sync_new(void)
{
    struct sender_sync *sync = xcalloc(1, sizeof(*sync));

    sync->startup_mono_ms = INT64_MIN;
    return sync;
}

void sender_sync_free(struct sender_sync *sync)
{
    VEC_EACH (sync, struct sync_peer, p)
        free(p->name);
    VEC_CLEAR(sync);
    free(sync);
}

/* ---- peers ---- */

static struct sync_peer *find_peer(const struct sender_sync *sync, struct str name)
{
    VEC_EACH (sync, struct sync_peer, p) {
        if (str_eq_c(name, p->name))
            return p;
    }
    return NULL;
}

static void update_peers(struct edge *e, struct now now, struct arena *a)
{
    struct sender_sync *sync = edge_modules(e)->sender_alerts->sync;
    const struct str *names;
    size_t n = gossip_parts_peers(e, a, &names);

    VEC_EACH (sync, struct sync_peer, p)
        p->present = false;
    for (size_t i = 0; i < n; i++) {
        struct sync_peer *p = find_peer(sync, names[i]);

        if (p == NULL) {
            p = VEC_PUSH(sync);
            *p = (struct sync_peer){.name = xstrndup(names[i].p, names[i].n),
                                    .exchange_mono_ms = now.mono_ms + FULL_EXCHANGE_MS};
        }
        p->present = true;
    }
    for (size_t i = sync->n; i > 0; i--) {
        if (sync->v[i - 1].present)
            continue;
        free(sync->v[i - 1].name);
        VEC_REMOVE(sync, i - 1);
    }
}

static bool is_silent(const struct sync_peer *p, struct now now)
{
    return p->in_flight && now.mono_ms - p->waiting_mono_ms >= SENDER_PEER_WAIT_MS;
}

static bool peer_has(const struct sync_peer *p, const struct sender_entry *entry)
{
    return p->run != 0 && entry->known_by == p->run;
}

/* Returns the first entry that the peer lacks, or NULL. The entries before it count as confirmed.
 */
static struct sender_entry *first_unconfirmed(struct sender_table *t, struct sync_peer *p)
{
    struct sender_entry *entry = sender_table_changed_after(t, p->confirmed);

    while (entry != NULL && peer_has(p, entry))
        entry = TAILQ_NEXT(entry, change_link);
    p->confirmed = entry != NULL ? entry->change - 1 : t->last_change;
    return entry;
}

enum sender_sync_state sender_sync_state(const struct edge *e, uint64_t change, struct now now)
{
    enum sender_sync_state state = SYNC_CONFIRMED;

    VEC_EACH (edge_modules(e)->sender_alerts->sync, const struct sync_peer, p) {
        if (p->confirmed >= change)
            continue;
        if (!is_silent(p, now))
            return SYNC_PENDING;
        state = SYNC_TIMED_OUT;
    }
    return state;
}

/* ---- sending ---- */

/* Appends the header to the records in `b`, and sends the message. Retries use a connection, in
 * case packets are blocked. Returns true if the message was sent in a packet. */
static bool send_message(struct edge *e, const struct sync_peer *p, struct message *m,
                         struct buf *b)
{
    m->field[FIELD_RUN] = edge_modules(e)->sender_alerts->author.run;
    for (uint32_t i = FIELD_RUN; i < FIELD_FROM; i++)
        pb_put_u64(b, i, m->field[i]);
    pb_add_bytes(b, FIELD_FROM, edge_options(e)->cluster.name);
    return gossip_parts_send_to(e, str_from(p->name), STR(PART_SENDERS), buf_str(b),
                                m->field[FIELD_RETRY] == 0);
}

/* Adds the records from `entry` on, and returns the last change that the batch covers. */
static uint64_t add_records(struct buf *b, const struct sender_table *t, const struct sync_peer *p,
                            const struct sender_entry *entry, struct now now)
{
    for (; entry != NULL && b->n < BATCH_BYTES; entry = TAILQ_NEXT(entry, change_link)) {
        size_t opened;

        if (peer_has(p, entry))
            continue;
        opened = pb_open(b, FIELD_RECORD);
        sender_entry_encode(b, entry, RECORD_FOR_PEER, now);
        pb_close(b, opened);
    }
    return entry != NULL ? entry->change - 1 : t->last_change;
}

static void send_batch(struct edge *e, struct sync_peer *p, const struct sender_entry *first,
                       struct now now)
{
    const struct sender_table *t = &edge_modules(e)->sender_alerts->table;
    struct message m = {.field = {[FIELD_AFTER] = p->confirmed,
                                  [FIELD_RETRY] = p->in_flight || p->echo != 0,
                                  [FIELD_SENT] = (uint64_t)now.mono_ms,
                                  [FIELD_CHALLENGE] = p->echo}};
    struct buf b CLEARED = BUF_EMPTY;

    /* A silent peer gets only empty batches, because it may be a version that ignores them. */
    m.field[FIELD_UP_TO] = is_silent(p, now) ? p->confirmed : add_records(&b, t, p, first, now);
    m.field[FIELD_COMPLETE] = m.field[FIELD_UP_TO] == t->last_change;
    if (!send_message(e, p, &m, &b))
        p->pause_mono_ms = now.mono_ms + CONNECTION_PAUSE_MS;
    if (!p->in_flight)
        p->waiting_mono_ms = now.mono_ms;
    p->in_flight = true;
    p->echo = 0;
    p->sent_after = p->confirmed;
    p->retry_mono_ms =
        now.mono_ms + clamp_i64(now.mono_ms - p->waiting_mono_ms, RETRY_MIN_MS, RETRY_MAX_MS);
}

static int64_t run_peer(struct edge *e, struct sync_peer *p, struct now now)
{
    int64_t due_ms = p->in_flight ? p->retry_mono_ms : p->pause_mono_ms;
    const struct sender_entry *first;

    if (now.mono_ms < due_ms)
        return due_ms;
    if (now.mono_ms >= p->exchange_mono_ms) {
        p->exchange_mono_ms = now.mono_ms + FULL_EXCHANGE_MS;
        p->confirmed = 0;
        p->greeted = false;
    }
    first = first_unconfirmed(&edge_modules(e)->sender_alerts->table, p);
    if (first == NULL && p->greeted && !p->in_flight && p->echo == 0)
        return p->exchange_mono_ms;
    send_batch(e, p, first, now);
    return p->retry_mono_ms;
}

static bool has_synced_at_startup(const struct sender_sync *sync, struct now now)
{
    bool any = false;

    VEC_EACH (sync, const struct sync_peer, p) {
        if (p->complete && p->confirmed >= sync->startup_change)
            any = true;
        else if (!is_silent(p, now))
            return false;
    }
    return any;
}

/* Returns when the startup wait ends. The wait holds back all alerts, which is harmless only while
 * a peer is up and forwards them. */
static int64_t startup_deadline_ms(const struct edge *e, struct now now)
{
    const struct sender_sync *sync = edge_modules(e)->sender_alerts->sync;

    if (edge_cluster_ready(e) || has_synced_at_startup(sync, now))
        return now.mono_ms;
    VEC_EACH (sync, const struct sync_peer, p) {
        if (!is_silent(p, now))
            return edge_started_at(e).mono_ms + STARTUP_WAIT_MS;
    }
    if (edge_transition_counts(e).forwarded_opened > sync->startup_forwarded)
        return now.mono_ms;
    return edge_started_at(e).mono_ms + STARTUP_WAIT_ALONE_MS;
}

int64_t sender_sync_send(struct edge *e, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    int64_t wake = TIME_NEVER;

    if (s->table.accounts == NULL)
        return TIME_NEVER;
    update_peers(e, now, out_arena(out));
    VEC_EACH (s->sync, struct sync_peer, p)
        wake = min_i64(wake, run_peer(e, p, now));
    if (now.mono_ms < s->sync->startup_mono_ms) {
        s->sync->startup_mono_ms = startup_deadline_ms(e, now);
        wake = min_i64(wake, s->sync->startup_mono_ms);
    }
    return wake;
}

void sender_sync_begin_startup_wait(struct edge *e, struct now now)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;

    if (edge_cluster_ready(e))
        return;
    s->sync->startup_mono_ms = now.mono_ms + STARTUP_WAIT_ALONE_MS;
    s->sync->startup_forwarded = edge_transition_counts(e).forwarded_opened;
    s->sync->startup_change = s->table.last_change;
}

int64_t sender_sync_startup_wait_ms(const struct edge *e)
{
    return edge_modules(e)->sender_alerts->sync->startup_mono_ms;
}

/* ---- receiving ---- */

static bool read_header(struct str bytes, struct message *ret)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(bytes, 0, &fault);
    struct pb_field f;

    while (pb_next(&r, &f)) {
        if (f.number < FIELD_FROM)
            (void)pb_get_u64(&f, &ret->field[f.number]);
        else if (f.number == FIELD_FROM)
            (void)pb_get_text(&r, &f, &ret->from);
    }
    return fault.why == NULL && ret->field[FIELD_RUN] != 0 &&
           ret->field[FIELD_SENT] < INT64_MAX / 2;
}

/* Returns whether the ages in a batch may be outdated. The peer is then challenged to send the
 * batch again. The answer is accepted however long it takes, so that a slow link still makes
 * progress. */
static bool is_delayed(struct sync_peer *p, const struct message *m, struct now now)
{
    int64_t transit_ms = now.mono_ms - (int64_t)m->field[FIELD_SENT];

    if (p->challenge != 0 && m->field[FIELD_CHALLENGE] == p->challenge) {
        p->challenge = 0;
        p->transit_ms = transit_ms;
    }
    p->transit_ms = min_i64(p->transit_ms, transit_ms);
    if (transit_ms <= p->transit_ms + DELAYED_MS)
        return false;
    if (p->challenge == 0)
        p->challenge = (uint64_t)now.mono_ms | 1;
    return true;
}

/* An invalid record is skipped, so that it cannot block the records after it. */
static int merge_records(struct edge *e, const struct received_part *in, uint64_t run, bool delayed,
                         struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(in->part.data, 0, &fault);
    struct named_record record;
    struct pb_field f;
    int rc = 0;

    while (pb_next(&r, &f)) {
        if (f.number != FIELD_RECORD || f.type != PB_BYTES)
            continue;
        if (record_decode(f.bytes, RECORD_FOR_PEER, in->now, scratch, &record, NULL) == 0) {
            VEC_EACH (&record.record, struct record_trigger, t)
                t->delayed |= delayed;
            sender_alerts_merge(e, &record, run, in->now, out);
        } else {
            rc = -EINVAL;
        }
        arena_reset(scratch);
    }
    return rc;
}

static void receive_confirmation(const struct sender_alerts *s, struct sync_peer *p,
                                 const struct message *m)
{
    uint64_t up_to = m->field[FIELD_UP_TO];

    if (m->field[FIELD_CONFIRMS_RUN] != s->author.run || m->field[FIELD_AFTER] > p->confirmed ||
        up_to > s->table.last_change)
        return;
    if (up_to > p->confirmed)
        p->confirmed = up_to;
    /* The confirmation of an earlier batch's retry must not start a second sequence of batches. */
    if (m->field[FIELD_AFTER] >= p->sent_after)
        p->in_flight = false;
    p->greeted = true;
    p->echo = m->field[FIELD_CHALLENGE];
}

int sender_sync_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    struct buf b CLEARED = BUF_EMPTY;
    struct message m = {0};
    struct sync_peer *p;
    bool delayed;
    int rc;

    if (!read_header(in->part.data, &m))
        return -EINVAL;
    update_peers(e, in->now, out_arena(out));
    p = find_peer(s->sync, m.from);
    if (p == NULL) /* The peer repeats the batch, and will be known by then. */
        return 0;
    if (p->run != m.field[FIELD_RUN]) { /* After a restart, the peer may lack any record. */
        p->run = m.field[FIELD_RUN];
        p->confirmed = 0;
        p->in_flight = p->greeted = false;
        p->transit_ms = INT64_MIN;
    }
    p->complete = m.field[FIELD_COMPLETE] != 0;
    if (m.field[FIELD_CONFIRMS_RUN] != 0) {
        receive_confirmation(s, p, &m);
        return 0;
    }
    if (is_silent(p, in->now))
        p->retry_mono_ms = min_i64(p->retry_mono_ms, in->now.mono_ms + RETRY_MIN_MS);
    delayed = is_delayed(p, &m, in->now);
    rc = merge_records(e, in, p->run, delayed, out);
    m.field[FIELD_CHALLENGE] = delayed ? p->challenge : 0;
    if (delayed)
        m.field[FIELD_UP_TO] = m.field[FIELD_AFTER];
    m.field[FIELD_CONFIRMS_RUN] = p->run;
    m.field[FIELD_COMPLETE] = first_unconfirmed(&s->table, p) == NULL;
    (void)send_message(e, p, &m, &b);
    return rc;
}
