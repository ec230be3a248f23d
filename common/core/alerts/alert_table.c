#include "common/core/alerts/alert_table.h"

#include "common/base/hash.h"
#include "common/core/alerts/alert_blocks.h"
#include "common/core/alerts/alert_firing_period.h"
#include "common/core/alerts/alertname_limit.h"
#include "common/core/alerts/indexed_labels.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#define BUCKETS_MIN 64

/* An alert's bucket is selected by the high bits of its fingerprint, and each chain is sorted, so
 * the whole table is sorted by fingerprint. */
struct alerts {
    struct alert **bucket;
    size_t buckets; /* number of buckets; a power of two */
    unsigned shift;
    size_t n, max, firing;
    struct alert_blocks blocks;
    struct alert_texts texts;
    struct indexed_labels *lookup;
    struct alert_limit *limit; /* borrowed; NULL if there is no limit */
    uint64_t collisions, refused_full;
    uint64_t changes;
};

/* ---- labels and annotations ---- */

struct labels alert_labels(const struct alert *a, struct arena *arena)
{
    return alert_text_labels(a->text, arena);
}

struct alert_strings alert_strings(const struct alert *a, struct arena *arena)
{
    return alert_text_strings(a->text, arena);
}

struct alert_strings alert_strings_copy(const struct alert *a, struct arena *arena)
{
    struct alert_strings words = alert_strings(a, arena);

    return (struct alert_strings){.labels = labels_copy(arena, words.labels),
                                  .annotations = labels_copy(arena, words.annotations),
                                  .generator_url = arena_str(arena, words.generator_url)};
}

struct labels alert_annotations(const struct alert *a, struct arena *arena)
{
    return alert_strings(a, arena).annotations;
}

struct str alert_generator_url(const struct alert *a, struct arena *arena)
{
    return alert_strings(a, arena).generator_url;
}

struct str alert_label(const struct alert *a, struct str name)
{
    return alert_text_label(a->text, name);
}

struct alert_json alert_json(const struct alert *a, struct arena *arena)
{
    return alert_text_json(a->text, arena);
}

void alert_add_labels_json(struct buf *b, const struct alert *a)
{
    alert_text_add_labels_json(b, a->text);
}

uint64_t alert_xxh64(const struct alert *a, struct arena *arena)
{
    return labels_xxh64(alert_labels(a, arena));
}

/* ---- hash table ---- */

static void set_buckets(struct alerts *t, size_t buckets)
{
    t->bucket = xcalloc(buckets, sizeof(struct alert *));
    t->buckets = buckets;
    t->shift = 64 - (unsigned)__builtin_ctzll(buckets);
}

static bool is_known(void *arg, uint64_t fp)
{
    return alerts_find(arg, fp) != NULL;
}

struct alerts *alerts_new(size_t alerts_max)
{
    struct alerts *t = xcalloc(1, sizeof(*t));

    t->max = alerts_max;
    t->lookup = indexed_labels_new(&t->blocks, is_known, t);
    alert_blocks_init(&t->blocks);
    set_buckets(t, BUCKETS_MIN);
    return t;
}

static void alert_free(struct alerts *t, struct alert *a)
{
    assert(a->groups == NULL);
    alert_text_free(&t->texts, a->text);
    alert_blocks_remove(&t->blocks, a);
}

void alerts_free(struct alerts *t)
{
    if (t == NULL)
        return;
    for (size_t i = 0; i < t->buckets; i++) {
        for (struct alert *a = t->bucket[i], *next; a != NULL; a = next) {
            next = a->next;
            alert_free(t, a);
        }
    }
    free(t->bucket);
    indexed_labels_free(t->lookup);
    alert_texts_clear(&t->texts);
    alert_blocks_clear(&t->blocks);
    free(t);
}

/* Quadruples the number of buckets. Each old chain is sorted and maps to consecutive new buckets,
 * so appending preserves the order. */
static void grow(struct alerts *t)
{
    struct alert **old = t->bucket;
    size_t old_n = t->buckets;

    set_buckets(t, old_n * 4);
    for (size_t i = 0; i < old_n; i++) {
        struct alert **tail = NULL;
        size_t tail_bucket = 0;

        for (struct alert *a = old[i], *next; a != NULL; a = next) {
            size_t b = (size_t)(a->fp >> t->shift);

            next = a->next;
            if (tail == NULL || b != tail_bucket)
                tail = &t->bucket[b];
            tail_bucket = b;
            a->next = NULL;
            *tail = a;
            tail = &a->next;
        }
    }
    free(old);
}

/* Returns the link that points to the first alert with a fingerprint ≥ fp in the bucket of `fp`. */
static struct alert **find_link(const struct alerts *t, uint64_t fp)
{
    struct alert **p = &t->bucket[fp >> t->shift];

    while (*p != NULL && (*p)->fp < fp)
        p = &(*p)->next;
    return p;
}

struct alert *alerts_find(const struct alerts *t, uint64_t fp)
{
    struct alert *a = *find_link(t, fp);

    return a != NULL && a->fp == fp ? a : NULL;
}

/* Each loop depends on memory that the previous loop prefetched. Separate loops let the cache
 * misses of all alerts overlap. */
void alerts_prefetch(const struct alerts *t, const struct alert_input *v, size_t n)
{
    for (size_t i = 0; i < n; i++)
        __builtin_prefetch(&t->bucket[v[i].fp >> t->shift]);
    for (size_t i = 0; i < n; i++)
        __builtin_prefetch(t->bucket[v[i].fp >> t->shift]);
    for (size_t i = 0; i < n; i++) {
        const struct alert *a = t->bucket[v[i].fp >> t->shift];

        if (a != NULL && a->fp < v[i].fp)
            __builtin_prefetch(a->next);
    }
    for (size_t i = 0; i < n; i++) {
        const struct alert *a = alerts_find(t, v[i].fp);

        if (a != NULL)
            alert_prefetch(a);
    }
}

struct alert *alerts_from(const struct alerts *t, uint64_t fp)
{
    struct alert *a = *find_link(t, fp);

    for (size_t i = (size_t)(fp >> t->shift) + 1; a == NULL && i < t->buckets; i++)
        a = t->bucket[i];
    return a;
}

size_t alerts_many_from(const struct alerts *t, uint64_t fp, const struct alert **ret, size_t n)
{
    const struct alert *a = *find_link(t, fp);
    size_t found = 0;

    for (size_t i = (size_t)(fp >> t->shift) + 1; found < n; a = t->bucket[i++]) {
        for (; a != NULL && found < n; a = a->next)
            ret[found++] = a;
        if (i == t->buckets)
            break;
        if (i + 2 * n < t->buckets)
            __builtin_prefetch(t->bucket[i + 2 * n]);
    }
    return found;
}

size_t alerts_next(const struct alerts *t, size_t *place, struct alert **ret, size_t n)
{
    return alert_blocks_next(&t->blocks, place, ret, n);
}

void alerts_set_limit(struct alerts *t, struct alert_limit *limit)
{
    assert(t->n == 0);
    t->limit = limit;
}

bool alerts_has_room(const struct alerts *t, size_t more)
{
    return more <= t->max && t->n <= t->max - more;
}

static struct alert *insert(struct alerts *t, uint64_t fp)
{
    struct alert *a = alert_blocks_add(&t->blocks), **p;

    if (t->n >= t->buckets)
        grow(t);
    p = find_link(t, fp);
    a->fp = fp;
    a->next = *p;
    *p = a;
    t->n++;
    return a;
}

bool alerts_with_label(const struct alerts *t, struct str name, struct str value,
                       const uint64_t **ret, size_t *ret_n)
{
    return indexed_labels_find(t->lookup, name, value, ret, ret_n);
}

bool alerts_index_more(struct alerts *t)
{
    return indexed_labels_build_slice(t->lookup);
}

void alerts_remove(struct alerts *t, struct alert *a)
{
    struct alert **p = find_link(t, a->fp);

    assert(*p == a);
    *p = a->next;
    t->n--;
    indexed_labels_update(t->lookup, a, false);
    if (a->firing) {
        t->firing--;
        alert_limit_count(t->limit, alert_label(a, STR("alertname")), false);
    }
    alert_free(t, a);
}

static void set_text(struct alerts *t, struct alert *a, const struct alert_strings *words)
{
    t->changes++;
    a->text = a->text != NULL ? alert_text_replace(&t->texts, a->text, words)
                              : alert_text_new(&t->texts, words);
    a->text_logged = false;
}

/* Merges the time ranges of a post and an existing alert by Alertmanager's rules. Overlapping
 * ranges are one firing, which starts at the earlier startsAt. An endsAt set by the sender takes
 * precedence over an earlier one, but an endsAt derived from resolve_timeout does not. A post that
 * does not overlap replaces the range, so the usual repeat with a later endsAt extends the alert.
 * The post always counts as the newer version because it arrived later. updatedAt is not compared
 * because it comes from a wall clock. */
static void merge(const struct alert *old, const struct alert_input *in, bool ended, struct now now,
                  int64_t *starts, int64_t *ends)
{
    bool overlap =
        (in->ends_wall_ms > old->starts_wall_ms && in->ends_wall_ms < old->ends_wall_ms) ||
        (in->starts_wall_ms > old->starts_wall_ms && in->starts_wall_ms < old->ends_wall_ms);

    if (!overlap)
        return;
    *starts = min_i64(old->starts_wall_ms, in->starts_wall_ms);
    if (old->ends_wall_ms <= in->ends_wall_ms)
        return;
    /* If both end times have passed, keep the later one. If the old end time is still in the
     * future, accept the sender's resolve, even if a temporarily wrong clock made the alert expire
     * before. A lapsed or extended alert has not been resolved yet, so the sender's end time
     * applies to it as well. */
    if (ended ? old->ends_wall_ms <= now.wall_ms && !old->lapsed && !old->extended : !old->timeout)
        *ends = old->ends_wall_ms;
}

static void set_firing(struct alerts *t, struct alert *a, bool firing, int64_t until_mono_ms,
                       struct now now)
{
    alert_blocks_set_end(&t->blocks, a, firing ? until_mono_ms : TIME_NEVER);
    if (firing == a->firing)
        return;
    t->changes++;
    a->firing = firing;
    a->changed_state_mono_ms = now.mono_ms;
    alert_limit_count(t->limit, alert_label(a, STR("alertname")), firing);
    if (firing)
        t->firing++;
    else
        t->firing--;
}

/* A firing stays extended until two posts in a row show that the clock has been corrected. */
static void update_extended(struct alert *a, const struct alert_reading *reading, bool was_on_time)
{
    bool continues = a->extended && a->firing && reading->left_ms > 0;
    bool corrected = continues && was_on_time && alert_senders_are_on_time(a);

    a->leapt = a->leapt || corrected || (reading->extended && !a->extended);
    a->extended = reading->extended || (continues && !corrected);
}

int alerts_put(struct alerts *t, const struct alert_input *in, struct now now, struct alert **ret,
               enum alert_change *ret_change)
{
    uint64_t fp = in->fp != 0 ? in->fp : labels_fingerprint(in->labels);
    struct alert *a = alerts_find(t, fp);
    int64_t starts = in->starts_wall_ms, ends = in->ends_wall_ms, until;
    struct alert_reading reading;
    const struct alert_strings words = {in->labels, in->annotations, in->generator_url};
    bool known = a != NULL, was_on_time, was_firing;
    enum alert_likeness likeness =
        known ? alert_text_compare(a->text, &words) : ALERT_OTHER_STRINGS;

    assert(in->starts_wall_ms != WALL_ABSENT && in->starts_wall_ms <= in->ends_wall_ms);
    if (likeness == ALERT_OTHER_LABELS) {
        t->collisions++;
        return -EEXIST;
    }
    if (!known && t->n >= t->max) {
        t->refused_full++;
        return -ENOSPC;
    }
    reading = alert_read(a, in, now);
    if (!known)
        a = insert(t, fp);
    was_on_time = a->extended && alert_senders_are_on_time(a);
    alert_track(a, in, now);
    if (reading.ignored) {
        *ret = a;
        *ret_change = ALERT_IGNORED;
        return 0;
    }
    if (known)
        merge(a, in, reading.left_ms <= 0, now, &starts, &ends);
    was_firing = a->firing;
    if (likeness != ALERT_SAME_STRINGS)
        set_text(t, a, &words);
    if (!known) /* labels never change, so only a new alert needs indexing */
        indexed_labels_update(t->lookup, a, true);
    a->is_later = !known || starts > a->ends_wall_ms;
    a->began_since = known && in->starts_wall_ms > a->updated_wall_ms;
    a->shortened = was_firing && in->ends_wall_ms < a->ends_wall_ms;
    a->resolved_early = false;
    a->moved = was_firing && a->ends_wall_ms != ends;
    a->leapt = a->moved &&
               (ends > a->ends_wall_ms + ALERT_LEAP_MS || ends < a->ends_wall_ms - ALERT_LEAP_MS);
    update_extended(a, &reading, was_on_time);
    a->lapsed = false;
    a->grace_ms = 0;
    t->changes += a->starts_wall_ms != starts;
    a->starts_wall_ms = starts;
    a->ends_wall_ms = ends;
    a->updated_wall_ms = now.wall_ms;
    a->timeout = in->timeout;
    a->version++;
    if (!known)
        a->changed_state_mono_ms = now.mono_ms;
    until = now.mono_ms + reading.left_ms;
    /* merge kept the later endsAt, so keep its deadline too */
    if (was_firing && ends != in->ends_wall_ms)
        until = max_i64(until, a->until_mono_ms);
    set_firing(t, a, reading.left_ms > 0, until, now);
    *ret = a;
    if (a->firing)
        *ret_change = was_firing ? ALERT_REFRESH : known ? ALERT_REFIRED : ALERT_NEW;
    else
        *ret_change = was_firing ? ALERT_RESOLVED : ALERT_QUIET;
    return 0;
}

int alerts_restore(struct alerts *t, const struct alert_input *in, bool firing, int64_t left_ms,
                   struct now now, struct alert **ret)
{
    enum alert_change change;
    int r = alerts_put(t, in, now, ret, &change);

    if (r < 0)
        return r;
    set_firing(t, *ret, firing, now.mono_ms + left_ms, now);
    return 0;
}

void alerts_grant_grace(struct alerts *t, struct alert *a, int64_t valid_ms, struct now now)
{
    int64_t grace_ms = a->extended ? ALERTS_GRACE_MS : clamp_i64(valid_ms, 0, ALERTS_GRACE_MS);
    int64_t left_ms = max_i64(a->until_mono_ms - now.mono_ms, 0);

    assert(a->firing);
    if (a->repeated || a->extended) {
        if (grace_ms > left_ms && !a->lapsed) {
            left_ms = grace_ms;
            a->ends_wall_ms = max_i64(a->ends_wall_ms, now.wall_ms + left_ms);
        }
        grace_ms = ALERTS_GRACE_MS;
    }
    alert_blocks_set_end(&t->blocks, a, now.mono_ms + left_ms);
    a->grace_ms = (uint32_t)max_i64(grace_ms - left_ms, 0);
}

void alerts_expire_now(struct alerts *t, struct alert *a, struct now now)
{
    assert(a->firing);
    alert_blocks_set_end(&t->blocks, a, now.mono_ms);
    a->grace_ms = 0;
    a->ends_wall_ms = clamp_i64(now.wall_ms, a->starts_wall_ms, a->ends_wall_ms);
}

void alerts_clock_forward(struct alerts *t, struct now now)
{
    for (size_t i = 0; i < t->buckets; i++) {
        for (struct alert *a = t->bucket[i]; a != NULL; a = a->next) {
            int64_t left = max_i64(a->ends_wall_ms - now.wall_ms, ALERTS_GRACE_MS);

            if (a->firing && a->repeated && !a->timeout && now.mono_ms + left < a->until_mono_ms)
                alert_blocks_set_end(&t->blocks, a, now.mono_ms + left);
        }
    }
}

struct alert *alerts_expire(struct alerts *t, struct now now)
{
    struct alert *a = alert_blocks_first_end(&t->blocks, now.mono_ms);

    if (a == NULL)
        return NULL;
    a->lapsed = a->grace_ms > 0;
    if (a->lapsed) {
        alert_blocks_set_end(&t->blocks, a, a->until_mono_ms + a->grace_ms);
        a->grace_ms = 0;
        return a;
    }
    set_firing(t, a, false, TIME_NEVER, now);
    a->version++;
    return a;
}

int64_t alerts_next_ms(struct alerts *t)
{
    return alert_blocks_next_end_ms(&t->blocks);
}

struct alerts_stats alerts_stats(const struct alerts *t)
{
    return (struct alerts_stats){.count = t->n,
                                 .firing = t->firing,
                                 .max = t->max,
                                 .text_bytes = t->texts.bytes,
                                 .referenced_bytes = t->texts.referenced_bytes,
                                 .index_bytes = indexed_labels_bytes(t->lookup),
                                 .collisions = t->collisions,
                                 .refused_full = t->refused_full};
}

uint64_t alerts_changes(const struct alerts *t)
{
    return t->changes;
}

uint64_t alerts_digest(const struct alerts *t)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < t->buckets; i++) {
        for (const struct alert *a = t->bucket[i]; a != NULL; a = a->next) {
            uint64_t h = hash_mix(a->fp, (uint64_t)a->starts_wall_ms);

            h = hash_mix(h, (uint64_t)a->ends_wall_ms);
            sum += hash_mix(h, (uint64_t)a->firing << 1 | (uint64_t)a->forwarded);
        }
    }
    return sum;
}
