#include "edge/core/spool/recent_resolves.h"

#include "common/base/json/json_fields.h"
#include "common/base/map.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/spool_internal.h"

struct recent_resolve {
    struct spool_resolve r;
    UT_hash_handle hh;
};

static struct recent_resolve *find(const struct recent_resolves *t, uint64_t fp)
{
    struct recent_resolve *entry = NULL;

    HASH_FIND(hh, t->by_fp, &fp, sizeof(fp), entry);
    return entry;
}

static bool drop(struct recent_resolves *t, struct recent_resolve *entry)
{
    if (entry == NULL)
        return false;
    HASH_DEL(t->by_fp, entry);
    free(entry);
    return true;
}

static void add(struct recent_resolves *t, const struct spool_resolve *r)
{
    struct recent_resolve *entry = xcalloc(1, sizeof(*entry));

    entry->r = *r;
    (void)drop(t, find(t, r->fp));
    HASH_ADD(hh, t->by_fp, r.fp, sizeof(entry->r.fp), entry);
}

static struct str row_key(uint64_t fp, struct out *out)
{
    return arena_fmt(out_arena(out), "%016llx", (unsigned long long)fp);
}

void recent_resolves_clear(struct recent_resolves *t)
{
    while (t->by_fp != NULL)
        (void)drop(t, t->by_fp);
}

const struct spool_resolve *recent_resolves_find(const struct recent_resolves *t, uint64_t fp)
{
    const struct recent_resolve *entry = find(t, fp);

    return entry != NULL ? &entry->r : NULL;
}

void recent_resolves_each(const struct recent_resolves *t,
                          void (*fn)(const struct spool_resolve *r, void *arg), void *arg)
{
    for (const struct recent_resolve *entry = t->by_fp; entry != NULL; entry = entry->hh.next)
        fn(&entry->r, arg);
}

void recent_resolves_put(struct recent_resolves *t, const struct spool_resolve *r, uint64_t epoch,
                         struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    JSON_PUT(&w, KV("epoch", epoch), KV("episode", r->episode),
             KV("first_seen_ms", r->first_seen_wall_ms), KV("transitions", r->transitions));
    spool_chain_put_json(&w, &r->chain, r->episode);
    spool_chain_put_stored(&w, &r->chain);
    JSON_PUT(&w, KV("resolved_ms", r->end.wall_ms), kv_bool("in_doubt", r->end.in_doubt));
    json_close_object(&w);
    out_put(out, EDGE_ROW_RESOLVE, row_key(r->fp, out), buf_str(&b));
    add(t, r);
    if (HASH_COUNT(t->by_fp) > RECENT_RESOLVES_MAX)
        recent_resolves_expire(t, TIME_NEVER, 1, out);
}

void recent_resolves_remove(struct recent_resolves *t, uint64_t fp, struct out *out)
{
    if (drop(t, find(t, fp)))
        out_delete(out, EDGE_ROW_RESOLVE, row_key(fp, out));
}

void recent_resolves_expire(struct recent_resolves *t, int64_t mono_ms, size_t limit,
                            struct out *out)
{
    for (; limit > 0 && t->by_fp != NULL && t->by_fp->r.end.mono_ms <= mono_ms; limit--)
        recent_resolves_remove(t, t->by_fp->r.fp, out);
}

void recent_resolves_restore(struct recent_resolves *t, const struct row_op *row, uint64_t epoch,
                             struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct spool_resolve r = {.chain.gap_ms = SPOOL_NO_GAP};
    const struct json_view *o = NULL;
    uint64_t stored_epoch = 0;

    if (!str_to_hex_u64(row->key, &r.fp))
        return;
    if (json_view_parse_object(row->value, scratch, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("epoch", &stored_epoch), INTO("episode", &r.episode),
                 INTO("first_seen_ms", &r.first_seen_wall_ms), INTO("transitions", &r.transitions),
                 INTO("first_episode", &r.chain.first_episode), INTO("gap_ms", &r.chain.gap_ms),
                 INTO("steady_episode", &r.chain.steady_episode),
                 INTO("steady_ms", &r.chain.steady_wall_ms),
                 INTO("unbroken_episode", &r.chain.unbroken_episode),
                 INTO("unbroken_starts_ms", &r.chain.unbroken_starts_wall_ms),
                 INTO("gap_in_doubt", &r.chain.gap_in_doubt),
                 INTO("new_firing", &r.chain.new_firing), INTO("resolved_ms", &r.end.wall_ms),
                 INTO("in_doubt", &r.end.in_doubt)) < 0 ||
        stored_epoch != epoch || r.episode == 0)
        r.end.wall_ms = 0;
    if (r.chain.first_episode == 0)
        r.chain.first_episode = r.episode;
    r.first_seen_mono_ms = spool_restored_mono_ms(r.first_seen_wall_ms, now);
    r.chain.steady_mono_ms = spool_restored_mono_ms(r.chain.steady_wall_ms, now);
    r.end.mono_ms = spool_restored_mono_ms(r.end.wall_ms, now);
    add(t, &r);
}

static int oldest_first(const struct recent_resolve *a, const struct recent_resolve *b)
{
    return (a->r.end.mono_ms > b->r.end.mono_ms) - (a->r.end.mono_ms < b->r.end.mono_ms);
}

void recent_resolves_start(struct recent_resolves *t)
{
    HASH_SORT(t->by_fp, oldest_first);
}
