#include "edge/core/spool/spool_query.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_internal.h"

static void row_view(const struct kept_row *r, struct spool_row *ret)
{
    *ret = (struct spool_row){.seq = r->seq,
                              .kind = r->kind,
                              .fp = r->fp,
                              .episode = r->episode,
                              .firing = r->firing,
                              .suppressed = r->suppressed,
                              .first_seen_wall_ms = r->first_seen_wall_ms,
                              .first_seen_mono_ms = r->first_seen_mono_ms,
                              .transitions = r->transitions,
                              .chain = r->chain,
                              .end = r->end,
                              .starts_wall_ms = r->starts_wall_ms,
                              .kept_mono_ms = r->kept_mono_ms,
                              .maybe_outdated = r->was.epoch != 0,
                              .json = r->json};
}

bool spool_newest(const struct spool *s, uint64_t fp, struct spool_row *ret)
{
    const struct kept_row *r = spool_find_newest(s, fp);

    if (r != NULL)
        row_view(r, ret);
    return r != NULL;
}

const struct spool_resolve *spool_last_resolve(const struct spool *s, uint64_t fp, struct now now)
{
    const struct spool_resolve *last = recent_resolves_find(&s->resolves, fp);
    const struct kept_row *r;

    if (last == NULL || now.mono_ms - last->end.mono_ms >= s->reopen_ms)
        return NULL;
    /* A restored entry is obsolete if the database had rejected its deletion. */
    r = spool_find_newest(s, fp);
    return r != NULL && r->firing ? NULL : last;
}

void spool_each_resolve(const struct spool *s, void (*fn)(const struct spool_resolve *r, void *arg),
                        void *arg)
{
    recent_resolves_each(&s->resolves, fn, arg);
}

bool spool_next(const struct spool *s, uint64_t from, struct spool_row *ret)
{
    for (size_t i = spool_entry_from(s, from); i < s->entries.n; i++) {
        if (s->entries.v[i].row == NULL)
            continue;
        row_view(s->entries.v[i].row, ret);
        return true;
    }
    return false;
}

void spool_each_firing(const struct spool *s,
                       void (*on_row)(const struct spool_row *row, void *arg), void *arg)
{
    for (size_t i = 0; i < s->entries.n; i++) {
        const struct kept_row *r = s->entries.v[i].row;
        struct spool_row view;

        if (r == NULL || !r->firing || !r->newest || !str_eq(r->kind, SPOOL_EPISODE))
            continue;
        row_view(r, &view);
        on_row(&view, arg);
    }
}

struct spool_stats spool_stats(const struct spool *s)
{
    struct spool_stats stats = s->stats;
    struct spool_row first;

    stats.oldest_pending_mono_ms =
        stats.pending > 0 && spool_next(s, s->floor + 1, &first) ? first.kept_mono_ms : TIME_NEVER;
    return stats;
}

size_t spool_pending(const struct spool *s)
{
    return s->stats.pending;
}

size_t spool_count_after(const struct spool *s, uint64_t after, size_t limit)
{
    size_t n = 0;

    for (size_t i = spool_entry_from(s, after + 1); i < s->entries.n && n < limit; i++)
        n += s->entries.v[i].row != NULL;
    return n;
}

uint64_t spool_next_priority(const struct spool *s, uint64_t from)
{
    size_t low = 0, high = s->priority.n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (s->priority.v[mid] < from)
            low = mid + 1;
        else
            high = mid;
    }
    for (; low < s->priority.n; low++) {
        size_t i = spool_entry_from(s, s->priority.v[low]);

        if (i < s->entries.n && s->entries.v[i].seq == s->priority.v[low] &&
            s->entries.v[i].row != NULL)
            return s->priority.v[low];
    }
    return 0;
}

uint64_t spool_digest(const struct spool *s)
{
    uint64_t h = hash_mix(s->epoch, hash_mix(s->high, s->floor));

    for (size_t i = 0; i < s->entries.n; i++) {
        const struct kept_row *r = s->entries.v[i].row;

        if (r != NULL)
            h = hash_mix(h, hash_mix(r->seq, str_hash(r->json)));
    }
    return h;
}

struct str spool_stream(const struct spool *s)
{
    return str_from(s->stream);
}

uint64_t spool_epoch(const struct spool *s)
{
    return s->epoch;
}

uint64_t spool_high(const struct spool *s)
{
    return s->high;
}

uint64_t spool_start_high(const struct spool *s)
{
    return s->start_high;
}

uint64_t spool_sendable(const struct spool *s)
{
    return s->sendable;
}

uint64_t spool_floor(const struct spool *s)
{
    return s->floor;
}
