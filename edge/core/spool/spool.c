#include "edge/core/spool/spool.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/priority.h"
#include "edge/core/spool/spool_internal.h"
#include "edge/core/spool/spool_query.h"

#include <assert.h>

#define EXPIRED_PER_STEP_MAX 1000

struct spool *spool_new(uint64_t bytes_max)
{
    struct spool *s = xcalloc(1, sizeof(*s));

    s->stats.bytes_max = bytes_max;
    s->reopen_ms = SPOOL_REOPEN_MS;
    return s;
}

void spool_free(struct spool *s)
{
    if (s == NULL)
        return;
    HASH_CLEAR(hh, s->by_fp);
    for (size_t i = 0; i < s->entries.n; i++)
        free(s->entries.v[i].row);
    VEC_CLEAR(&s->entries);
    VEC_CLEAR(&s->unstored);
    VEC_CLEAR(&s->deletions);
    VEC_CLEAR(&s->failed_deletions);
    VEC_CLEAR(&s->stale);
    VEC_CLEAR(&s->priority);
    recent_resolves_clear(&s->resolves);
    free(s);
}

void spool_set_bytes_max(struct spool *s, uint64_t bytes_max)
{
    s->stats.bytes_max = bytes_max;
}

void spool_set_reopen_window(struct spool *s, int64_t window_ms)
{
    s->reopen_ms = window_ms;
}

/* ---- row table ---- */

size_t spool_entry_from(const struct spool *s, uint64_t seq)
{
    size_t low = 0, high = s->entries.n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (s->entries.v[mid].seq < seq)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

struct kept_row *spool_find_newest(const struct spool *s, uint64_t fp)
{
    struct kept_row *r = NULL;

    HASH_FIND(hh, s->by_fp, &fp, sizeof(fp), r);
    return r;
}

static bool is_firing_alert(const struct kept_row *r)
{
    return r->firing && str_eq(r->kind, SPOOL_EPISODE);
}

static bool is_unconfirmed(const struct kept_row *r)
{
    return r->restored && is_firing_alert(r);
}

static void forget_newest(struct spool *s, struct kept_row *r)
{
    if (!r->newest)
        return;
    HASH_DEL(s->by_fp, r);
    r->newest = false;
    if (is_firing_alert(r))
        s->stats.firing--;
    if (is_unconfirmed(r))
        s->stats.unconfirmed--;
}

static size_t row_bytes(const struct kept_row *r)
{
    return r->json.n + r->suppressed.n + SPOOL_ROW_OVERHEAD;
}

bool spool_is_pending(const struct spool *s, const struct kept_row *r)
{
    return r->seq > s->floor;
}

void spool_table_add(struct spool *s, struct kept_row *r, struct now now)
{
    struct kept_row *older = spool_find_newest(s, r->fp);

    assert(s->entries.n == 0 || s->entries.v[s->entries.n - 1].seq < r->seq);
    if (older != NULL)
        forget_newest(s, older);
    *VEC_PUSH(&s->entries) = (struct spool_entry){.seq = r->seq, .row = r};
    r->priority = r->promoted || floods_admit_priority(&s->floods, r->flood, now.mono_ms);
    if (r->priority)
        *VEC_PUSH(&s->priority) = r->seq;
    r->newest = true;
    HASH_ADD(hh, s->by_fp, fp, sizeof(r->fp), r);
    s->high = max_i64((int64_t)s->high, (int64_t)r->seq);
    s->stats.rows++;
    s->stats.bytes += row_bytes(r);
    if (spool_is_pending(s, r))
        s->stats.pending++;
    if (is_firing_alert(r))
        s->stats.firing++;
    if (is_unconfirmed(r))
        s->stats.unconfirmed++;
}

static void compact_priority(struct spool *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->priority.n; i++) {
        size_t at = spool_entry_from(s, s->priority.v[i]);

        if (s->priority.v[i] > s->floor && at < s->entries.n &&
            s->entries.v[at].seq == s->priority.v[i] && s->entries.v[at].row != NULL)
            s->priority.v[kept++] = s->priority.v[i];
    }
    s->priority.n = kept;
}

static void compact_entries(struct spool *s)
{
    size_t kept = 0;

    if (s->dropped < 64 || s->dropped < s->entries.n / 2)
        return;
    for (size_t i = 0; i < s->entries.n; i++) {
        if (s->entries.v[i].row != NULL)
            s->entries.v[kept++] = s->entries.v[i];
    }
    s->entries.n = kept;
    s->dropped = 0;
    compact_priority(s);
}

void spool_table_drop(struct spool *s, struct kept_row *r)
{
    size_t i = spool_entry_from(s, r->seq);

    assert(i < s->entries.n && s->entries.v[i].row == r);
    forget_newest(s, r);
    s->entries.v[i].row = NULL;
    s->dropped++;
    s->stats.rows--;
    s->stats.bytes -= row_bytes(r);
    if (spool_is_pending(s, r))
        s->stats.pending--;
    free(r);
}

void spool_put_stream(const struct spool *s, struct out *out)
{
    out_put(out, EDGE_ROW_NODE, SPOOL_KEY_STREAM,
            arena_fmt(out_arena(out), "{\"stream\":\"%s\",\"epoch\":%llu}", s->stream,
                      (unsigned long long)s->epoch));
}

void spool_delete_row(struct spool *s, uint64_t seq, struct out *out)
{
    kept_row_delete(seq, out);
    *VEC_PUSH(&s->deletions) = (struct spool_deletion){.txn = out_txn(out), .seq = seq};
}

/* The write may be delayed, because an outdated floor only makes confirmed rows pending again. */
static void put_floor(const struct spool *s, struct out *out)
{
    out_put_delayed(out, EDGE_ROW_NODE, SPOOL_KEY_FLOOR,
                    arena_fmt(out_arena(out), "%llu", (unsigned long long)s->floor));
}

/* ---- modification ---- */

bool spool_admits(const struct spool *s, size_t bytes)
{
    return s->stats.bytes <= s->stats.bytes_max && bytes <= s->stats.bytes_max - s->stats.bytes;
}

static void record_in_ledger(const struct spool *s, enum ledger_verdict verdict,
                             const struct kept_row *r, uint64_t ver, struct out *out)
{
    out_ledger(out, &(struct ledger_row){.verdict = verdict,
                                         .fp = r->fp,
                                         .stream = str_from(s->stream),
                                         .epoch = s->epoch,
                                         .seq = r->seq,
                                         .ver = ver,
                                         .cause = verdict == LEDGER_ACCEPTED ? str_from(r->reason)
                                                                             : STR_EMPTY});
}

/* Drops row `r`, which the row with sequence number `by` replaces. */
static void supersede(struct spool *s, struct kept_row *r, uint64_t by, struct out *out)
{
    if (spool_is_pending(s, r)) {
        s->stats.coalesced++;
        record_in_ledger(s, LEDGER_COALESCED, r, by, out);
    }
    spool_delete_row(s, r->seq, out);
    spool_table_drop(s, r);
}

static void delete_withdrawn(struct spool *s, struct out *out)
{
    if (s->withdrawn_seq != 0)
        spool_delete_row(s, s->withdrawn_seq, out);
    s->withdrawn_seq = 0;
}

void spool_withdraw_probe(struct spool *s, uint64_t fp, struct out *out)
{
    struct kept_row *r = spool_find_newest(s, fp);

    if (r == NULL || !str_eq(r->kind, SPOOL_PROBE))
        return;
    s->stats.coalesced++;
    record_in_ledger(s, LEDGER_COALESCED, r, 0, out);
    delete_withdrawn(s, out);
    s->withdrawn_seq = r->seq;
    spool_table_drop(s, r);
}

static void add_row(struct spool *s, struct kept_row *r, struct now now, struct out *out)
{
    uint64_t txn = out_txn(out);

    delete_withdrawn(s, out);
    spool_table_add(s, r, now);
    s->stats.accepted++;
    record_in_ledger(s, LEDGER_ACCEPTED, r, 0, out);
    kept_row_put(r, out);
    if (s->unstored.n > 0 && s->unstored.v[s->unstored.n - 1].txn == txn)
        s->unstored.v[s->unstored.n - 1].high = r->seq;
    else
        *VEC_PUSH(&s->unstored) =
            (struct spool_unstored){.txn = txn, .high = r->seq, .put_mono_ms = now.mono_ms};
}

/* Creates and appends a row, and drops `replaced` unless it is NULL. Returns the new sequence
 * number. */
static uint64_t append(struct spool *s, const struct kept_row *fields, struct str tail,
                       struct kept_row *replaced, struct now now, struct out *out)
{
    struct kept_row *r = kept_row_new(fields, tail);

    add_row(s, r, now, out);
    if (replaced != NULL)
        supersede(s, replaced, r->seq, out);
    compact_entries(s);
    return s->high;
}

static void remember_resolve(struct spool *s, const struct kept_row *r, struct spool_end end,
                             struct out *out)
{
    if (r->firing || !str_eq(r->kind, SPOOL_EPISODE))
        return;
    recent_resolves_put(&s->resolves,
                        &(struct spool_resolve){.fp = r->fp,
                                                .episode = r->episode,
                                                .transitions = r->transitions,
                                                .first_seen_wall_ms = r->first_seen_wall_ms,
                                                .first_seen_mono_ms = r->first_seen_mono_ms,
                                                .chain = r->chain,
                                                .end = end},
                        s->epoch, out);
}

void spool_expire_resolves(struct spool *s, struct now now, struct out *out)
{
    recent_resolves_expire(&s->resolves, now.mono_ms - s->reopen_ms, EXPIRED_PER_STEP_MAX, out);
}

void kept_row_begin_chain(struct kept_row *r)
{
    r->chain.first_episode = r->chain.steady_episode = r->chain.unbroken_episode = r->episode;
    r->chain.steady_wall_ms = r->first_seen_wall_ms;
    r->chain.steady_mono_ms = r->first_seen_mono_ms;
    r->chain.unbroken_starts_wall_ms = r->starts_wall_ms;
}

static void extend_chain(struct spool_chain *c, const struct spool_chain *before)
{
    c->first_episode = before->first_episode;
    if (c->gap_in_doubt) {
        c->steady_episode = before->steady_episode;
        c->steady_wall_ms = before->steady_wall_ms;
        c->steady_mono_ms = before->steady_mono_ms;
    }
    if (c->gap_in_doubt || c->gap_ms < RESOLVED_DELAY_MS) {
        c->unbroken_episode = before->unbroken_episode;
        c->unbroken_starts_wall_ms = before->unbroken_starts_wall_ms;
    }
}

/* Relates the new row `r` to the resolved episode `last`. A repeated resolve does not move the
 * start of the gap, unless it comes from the last replica (M1). */
static void follow_resolve(struct spool *s, struct kept_row *r, const struct spool_resolve *last,
                           bool gap_confirmed, struct out *out)
{
    if (r->firing) {
        r->chain.gap_ms = r->first_seen_mono_ms - last->end.mono_ms;
        r->chain.gap_in_doubt = last->end.in_doubt && !gap_confirmed;
        /* Another edge may still report the doubt, so the length of the gap is not enough. */
        r->chain.new_firing |= gap_confirmed && r->chain.gap_ms >= RESOLVED_DELAY_MS;
        if (!r->chain.new_firing)
            extend_chain(&r->chain, &last->chain);
        recent_resolves_remove(&s->resolves, r->fp, out);
    } else if (last->end.in_doubt) {
        r->episode = last->episode;
        r->first_seen_wall_ms = last->first_seen_wall_ms;
        r->first_seen_mono_ms = last->first_seen_mono_ms;
        r->transitions = last->transitions + 1;
        r->chain = last->chain;
        if (r->end.in_doubt || gap_confirmed) {
            r->end.wall_ms = last->end.wall_ms;
            r->end.mono_ms = last->end.mono_ms;
        }
        if (!r->end.in_doubt)
            remember_resolve(s, r, r->end, out);
    }
}

/* M1: if the alert has resolved while this edge was down, its gap began at the sender's endsAt. */
static struct spool_end gap_start(const struct kept_row *firing, const struct spool_change *c,
                                  struct spool_end received, struct now now)
{
    if (!is_unconfirmed(firing) || received.in_doubt || received.expired)
        return received;
    /* A time outside the episode comes from a different clock. */
    if (c->ends_wall_ms < firing->first_seen_wall_ms || c->ends_wall_ms > now.wall_ms)
        return received;
    return (struct spool_end){.wall_ms = c->ends_wall_ms,
                              .mono_ms = spool_restored_mono_ms(c->ends_wall_ms, now)};
}

static uint64_t append_change(struct spool *s, const struct spool_change *c, struct now now,
                              struct out *out)
{
    const struct spool_resolve *last = spool_last_resolve(s, c->fp, now);
    struct kept_row *older = spool_find_newest(s, c->fp);
    /* A resolve cannot precede its episode. */
    int64_t delay_ms = older != NULL && older->firing
                           ? min_i64(c->delay_ms, now.mono_ms - older->first_seen_mono_ms)
                           : c->delay_ms;
    struct kept_row fields = {
        .seq = s->high + 1,
        .kind = c->kind.n > 0 ? c->kind : SPOOL_EPISODE,
        .fp = c->fp,
        .episode = s->high + 1,
        .firing = c->firing,
        .suppressed = c->suppressed,
        .first_seen_wall_ms = now.wall_ms,
        .first_seen_mono_ms = now.mono_ms,
        .kept_mono_ms = now.mono_ms,
        .starts_wall_ms = c->starts_wall_ms == WALL_ABSENT ? 0 : c->starts_wall_ms,
        .transitions = 1,
        .chain = {.gap_ms = SPOOL_NO_GAP, .new_firing = c->firing && c->new_firing},
        .end = {.wall_ms = now.wall_ms - delay_ms,
                .mono_ms = now.mono_ms - delay_ms,
                .in_doubt = !c->firing && c->in_doubt,
                .expired = strcmp(c->reason, "timeout") == 0},
        .flood = flood_key_of(labels_get(c->labels, STR("team")),
                              labels_get(c->labels, STR("alertname")))};
    struct buf tail CLEARED = BUF_EMPTY;

    if (older != NULL && older->firing) {
        fields.episode = older->episode;
        fields.first_seen_wall_ms = older->first_seen_wall_ms;
        fields.first_seen_mono_ms = older->first_seen_mono_ms;
        fields.transitions = older->transitions + 1;
        fields.chain = older->chain;
        if (c->firing) {
            /* Only the suppression has changed, so the sender has not confirmed the alert. */
            fields.restored = older->restored;
            fields.was = older->was;
        }
        fields.kept_mono_ms = spool_is_pending(s, older) ? older->kept_mono_ms : now.mono_ms;
        remember_resolve(s, &fields, gap_start(older, c, fields.end, now), out);
    } else {
        kept_row_begin_chain(&fields);
        if (last != NULL)
            follow_resolve(s, &fields, last, c->gap_confirmed, out);
        /* A resolved episode keeps its last row until all global nodes have it. */
        if (older != NULL && older->episode != fields.episode)
            older = NULL;
    }
    kept_row_set_reason(&fields, c->reason);
    spool_change_tail(&tail, c);
    return append(s, &fields, buf_str(&tail), older, now, out);
}

uint64_t spool_append(struct spool *s, const struct spool_change *c, struct now now,
                      struct out *out)
{
    if (c->firing && c->new_firing)
        (void)spool_close(s, c->fp, "explicit", now, out);
    return append_change(s, c, now, out);
}

uint64_t spool_refresh(struct spool *s, uint64_t fp, struct now now, struct out *out)
{
    struct kept_row *older = spool_find_newest(s, fp);
    struct kept_row fields;

    if (older == NULL)
        return 0;
    fields = *older;
    fields.promoted = false;
    fields.seq = s->high + 1;
    fields.kept_mono_ms = now.mono_ms;
    if (older->firing)
        kept_row_set_reason(&fields, "refresh");
    return append(s, &fields, kept_row_tail(older), older, now, out);
}

void spool_confirm(struct spool *s, uint64_t fp, struct now now, struct out *out)
{
    struct kept_row *r = s->stats.unconfirmed > 0 ? spool_find_newest(s, fp) : NULL;
    bool from_lossy_restore;

    if (r == NULL || !is_unconfirmed(r))
        return;
    from_lossy_restore = r->was.epoch != 0;
    r->restored = false;
    r->was.epoch = r->was.seq = 0;
    s->stats.unconfirmed--;
    if (from_lossy_restore)
        (void)spool_refresh(s, fp, now, out);
}

void spool_refresh_kind(struct spool *s, struct str kind, struct now now, struct out *out)
{
    uint64_t top = s->high;
    struct spool_row row;

    for (uint64_t from = 1; spool_next(s, from, &row) && row.seq <= top; from = row.seq + 1) {
        if (row.firing && str_eq(row.kind, kind))
            (void)spool_refresh(s, row.fp, now, out);
    }
}

void spool_promote_priority(struct spool *s, uint64_t from, struct now now, struct out *out)
{
    uint64_t top = s->high, seq;

    while ((seq = spool_next_priority(s, from)) != 0 && seq <= top) {
        struct kept_row *r = s->entries.v[spool_entry_from(s, seq)].row;
        struct kept_row fields = *r;

        from = seq + 1;
        if (r->promoted || !r->newest)
            continue;
        fields.seq = s->high + 1;
        fields.promoted = true;
        (void)append(s, &fields, kept_row_tail(r), r, now, out);
    }
}

size_t spool_requeue_firing(struct spool *s, uint64_t from, uint64_t to, struct now now,
                            struct out *out)
{
    struct spool_row row;
    size_t n = 0;

    for (; spool_next(s, from, &row) && row.seq <= to; from = row.seq + 1) {
        struct kept_row *r = s->entries.v[spool_entry_from(s, row.seq)].row;
        struct kept_row fields = *r;

        if (!r->firing || !r->newest)
            continue;
        fields.seq = s->high + 1;
        (void)append(s, &fields, kept_row_tail(r), r, now, out);
        n++;
    }
    return n;
}

uint64_t spool_close(struct spool *s, uint64_t fp, const char *reason, struct now now,
                     struct out *out)
{
    struct kept_row *older = spool_find_newest(s, fp);
    struct kept_row fields;

    if (older == NULL || !older->firing)
        return 0;
    fields = *older;
    fields.promoted = false;
    fields.seq = s->high + 1;
    fields.firing = false;
    fields.was.epoch = fields.was.seq = 0;
    fields.kept_mono_ms = spool_is_pending(s, older) ? older->kept_mono_ms : now.mono_ms;
    fields.transitions++;
    fields.end = (struct spool_end){
        .wall_ms = now.wall_ms, .mono_ms = now.mono_ms, .expired = strcmp(reason, "timeout") == 0};
    remember_resolve(s, &fields, fields.end, out);
    kept_row_set_reason(&fields, reason);
    return append(s, &fields, kept_row_tail(older), older, now, out);
}

uint64_t spool_resolve_unknown(struct spool *s, uint64_t fp, struct now now, struct out *out)
{
    const struct spool_resolve *last = spool_last_resolve(s, fp, now);
    struct spool_change c = {.fp = fp,
                             .in_doubt = last != NULL && last->end.in_doubt,
                             .reason = "anti_entropy",
                             .starts_wall_ms = WALL_ABSENT,
                             .ends_wall_ms = now.wall_ms};

    return spool_append(s, &c, now, out);
}

void spool_raise_epoch(struct spool *s, uint64_t above, struct now now, struct out *out)
{
    struct spool_entry *old = s->entries.v;
    size_t old_n = s->entries.n;
    uint64_t old_epoch = s->epoch, old_floor = s->floor;
    uint64_t new_epoch = (above > s->epoch ? above : s->epoch) + 1;

    delete_withdrawn(s, out);
    recent_resolves_expire(&s->resolves, TIME_NEVER, SIZE_MAX, out);
    s->entries.v = NULL;
    s->entries.n = s->entries.cap = s->dropped = 0;
    HASH_CLEAR(hh, s->by_fp);
    s->unstored.n = s->priority.n = 0;
    s->high = s->floor = s->sendable = 0;
    s->start_high = INT64_MAX;
    s->stats.rows = s->stats.pending = s->stats.firing = s->stats.bytes = 0;
    s->stats.unconfirmed = 0;
    for (size_t i = 0; i < old_n; i++) {
        if (old[i].row != NULL)
            spool_delete_row(s, old[i].seq, out);
    }
    for (size_t i = 0; i < old_n; i++) {
        struct kept_row *r = old[i].row;
        struct kept_row fields;

        if (r == NULL)
            continue;
        s->epoch = old_epoch;
        if (r->seq > old_floor) {
            s->stats.coalesced++;
            record_in_ledger(s, LEDGER_COALESCED, r, s->high + 1, out);
        }
        s->epoch = new_epoch;
        fields = *r;
        fields.promoted = false;
        if (r->restored && r->was.epoch == 0) {
            fields.was.epoch = old_epoch;
            fields.was.seq = r->seq;
        }
        fields.seq = fields.episode = s->high + 1;
        kept_row_begin_chain(&fields);
        fields.kept_mono_ms = now.mono_ms;
        if (r->firing)
            kept_row_set_reason(&fields, "refresh");
        add_row(s, kept_row_new(&fields, kept_row_tail(r)), now, out);
        free(r);
    }
    free(old);
    s->epoch = new_epoch;
    spool_put_stream(s, out);
    put_floor(s, out);
}

void spool_free_to(struct spool *s, uint64_t floor, struct out *out)
{
    if (floor > s->high)
        floor = s->high;
    if (floor <= s->floor)
        return;
    for (size_t i = spool_entry_from(s, s->floor + 1);
         i < s->entries.n && s->entries.v[i].seq <= floor; i++) {
        struct kept_row *r = s->entries.v[i].row;

        if (r == NULL)
            continue;
        s->stats.freed++;
        record_in_ledger(s, LEDGER_FREED, r, 0, out);
        if (r->firing && r->newest) {
            s->stats.pending--;
            continue;
        }
        spool_delete_row(s, r->seq, out);
        spool_table_drop(s, r);
    }
    s->floor = floor;
    put_floor(s, out);
    compact_entries(s);
}

/* Allows the rows of the oldest `n` uncommitted transactions to be sent. */
static void mark_sendable(struct spool *s, size_t n)
{
    if (n == 0)
        return;
    s->sendable = s->unstored.v[n - 1].high;
    memmove(s->unstored.v, s->unstored.v + n, (s->unstored.n - n) * sizeof(*s->unstored.v));
    s->unstored.n -= n;
}

static void deletions_stored(struct spool *s, uint64_t txn, enum store_result result)
{
    size_t n = 0;

    for (size_t i = s->deletions.n; result == STORE_FULL && i > 0; i--) {
        /* Search from the end, because a rejected transaction is a recent one. */
        const struct spool_deletion *d = &s->deletions.v[i - 1];

        if (d->txn < txn)
            break;
        if (d->txn > txn)
            continue;
        if (s->failed_deletions.n < SPOOL_FAILED_DELETIONS_MAX)
            *VEC_PUSH(&s->failed_deletions) = d->seq;
        VEC_REMOVE(&s->deletions, i - 1);
    }
    while (result == STORE_OK && n < s->deletions.n && s->deletions.v[n].txn <= txn)
        n++;
    if (n == 0)
        return;
    memmove(s->deletions.v, s->deletions.v + n, (s->deletions.n - n) * sizeof(*s->deletions.v));
    s->deletions.n -= n;
}

bool spool_stored(struct spool *s, uint64_t txn, enum store_result result)
{
    size_t n = 0;

    deletions_stored(s, txn, result);
    while (n < s->unstored.n && s->unstored.v[n].txn <= txn)
        n++;
    mark_sendable(s, n);
    return n > 0;
}

int64_t spool_check_waits(struct spool *s, struct now now)
{
    size_t n = 0;

    while (n < s->unstored.n && now.mono_ms >= s->unstored.v[n].put_mono_ms + SPOOL_COMMIT_WAIT_MS)
        n++;
    mark_sendable(s, n);
    return s->unstored.n > 0 ? s->unstored.v[0].put_mono_ms + SPOOL_COMMIT_WAIT_MS : TIME_NEVER;
}

/* Repeats the deletions that the database has rejected, stopping at `bytes_max`. Returns their
 * approximate size in bytes. */
static size_t retry_deletions(struct spool *s, size_t bytes_max, struct out *out)
{
    size_t bytes = 0;

    while (s->failed_deletions.n > 0 && bytes < bytes_max) {
        uint64_t seq = s->failed_deletions.v[--s->failed_deletions.n];
        size_t i = spool_entry_from(s, seq);

        /* A newer epoch has reused this sequence number, and its row overwrites the old one. */
        if (i < s->entries.n && s->entries.v[i].seq == seq && s->entries.v[i].row != NULL)
            continue;
        spool_delete_row(s, seq, out);
        bytes += SPOOL_ROW_OVERHEAD;
    }
    return bytes;
}

uint64_t spool_put_slice(struct spool *s, uint64_t from, size_t bytes_max, struct out *out)
{
    size_t bytes;

    if (from == 0) {
        spool_put_stream(s, out);
        put_floor(s, out);
    }
    bytes = retry_deletions(s, bytes_max, out);
    for (size_t i = spool_entry_from(s, from); i < s->entries.n; i++) {
        const struct kept_row *r = s->entries.v[i].row;

        if (r == NULL)
            continue;
        if (bytes >= bytes_max)
            return r->seq;
        kept_row_put(r, out);
        bytes += r->json.n + SPOOL_ROW_OVERHEAD;
    }
    return bytes >= bytes_max ? s->high + 1 : 0;
}
