#include "global/core/incidents/silences/edge_matcher_sets.h"

#include "common/base/json/json_fields.h"
#include "common/base/map.h"
#include "common/core/mute/global_silence_copy.h"
#include "common/core/mute/silence_row.h"
#include "global/core/config/config.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/team_scope_matchers.h"

#define ID_N 36

struct edge_matchers_entry {
    char id[ID_N + 1];
    struct arena *a; /* Holds `sets` and `gone`. */
    struct matchers *sets;
    size_t sets_n;
    struct str *gone; /* IDs of obsolete copies, which the edges must expire. */
    size_t gone_n;
    bool whole;
    UT_hash_handle hh;
};

static struct edge_matchers_entry *find(const struct edge_matchers *t, struct str id)
{
    struct edge_matchers_entry *k = NULL;

    HASH_FIND(hh, t->by_id, id.p, id.n, k);
    return k;
}

static void put(struct edge_matchers *t, struct str id, const struct edge_matchers_entry *entry)
{
    struct edge_matchers_entry *k = xmalloc(sizeof(*k));

    edge_matchers_drop(t, id);
    *k = *entry;
    memcpy(k->id, id.p, ID_N);
    k->id[ID_N] = '\0';
    HASH_ADD_KEYPTR(hh, t->by_id, k->id, ID_N, k);
}

void edge_matchers_drop(struct edge_matchers *t, struct str id)
{
    struct edge_matchers_entry *k = find(t, id);

    if (k == NULL)
        return;
    HASH_DEL(t->by_id, k);
    arena_free(k->a);
    free(k);
}

void edge_matchers_clear(struct edge_matchers *t)
{
    struct edge_matchers_entry *k, *next;

    HASH_ITER (hh, t->by_id, k, next)
        edge_matchers_drop(t, str_from(k->id));
}

/* ---- compiling ---- */

static struct str copy_id(struct str id, const struct matchers *set, struct arena *a)
{
    char text[ID_N + 1];

    silence_copy_id(id, set, text);
    return arena_str(a, str_from(text));
}

static size_t sets_bytes(const struct matchers *sets, size_t n)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    silence_sets_write(&w, "sets", sets, n);
    return json_end(&w).n;
}

/* Fills now->gone with the IDs of all earlier copies of the silence that are not among the current
 * `ids`. */
static void collect_obsolete_ids(struct edge_matchers_entry *now,
                                 const struct edge_matchers_entry *old, struct str id,
                                 const struct str *ids)
{
    now->gone = ARENA_ARRAY(now->a, struct str, old->gone_n + old->sets_n);
    for (size_t i = 0; i < old->gone_n + old->sets_n; i++) {
        struct str old_id = i < old->gone_n ? arena_str(now->a, old->gone[i])
                                            : copy_id(id, &old->sets[i - old->gone_n], now->a);

        if (!str_is_among(old_id, ids, now->sets_n))
            now->gone[now->gone_n++] = old_id;
    }
}

static bool has_same_copies(const struct edge_matchers_entry *old, struct str id,
                            const struct str *ids, size_t n, struct arena *a)
{
    if (old == NULL || old->sets_n != n)
        return false;
    for (size_t i = 0; i < n; i++) {
        if (!str_is_among(copy_id(id, &old->sets[i], a), ids, n))
            return false;
    }
    return true;
}

/* Computes the matcher sets for the edges. Returns false if there would be too many or they would
 * be too large. */
static bool make_sets(const struct global_config *c, const struct silence *s,
                      struct edge_matchers_entry *k)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    return silence_scope(c, silence_teams(c, s, scratch), &s->sets[0], k->a, &k->sets,
                         &k->sets_n) &&
           sets_bytes(k->sets, k->sets_n) <= EDGE_MATCHERS_BYTES_MAX;
}

static const struct str *copy_ids(const struct edge_matchers_entry *k, struct str id)
{
    struct str *ids = ARENA_ARRAY(k->a, struct str, k->sets_n);

    for (size_t i = 0; i < k->sets_n; i++)
        ids[i] = copy_id(id, &k->sets[i], k->a);
    return ids;
}

static bool has_only_matchers_of(const struct matchers *set, const struct matchers *of)
{
    for (size_t i = 0; i < set->n; i++) {
        bool found = false;

        for (size_t k = 0; k < of->n && !found; k++)
            found = matcher_eq(&set->v[i], &of->v[k]);
        if (!found)
            return false;
    }
    return true;
}

bool edge_matchers_confirm_teams(const struct edge_matchers *t, const struct global_config *c,
                                 const struct silence *s, struct arena *a)
{
    const struct edge_matchers_entry *old = find(t, s->id);
    struct edge_matchers_entry now = {.a = a};

    if (old == NULL)
        return false;
    /* A restriction to teams would have added matchers, so this copy is unrestricted. */
    if (old->sets_n == 1 && has_only_matchers_of(&old->sets[0], &s->sets[0]))
        return true;
    if (!make_sets(c, s, &now))
        return !old->whole;
    return old->whole && has_same_copies(old, s->id, copy_ids(&now, s->id), now.sets_n, a);
}

/* Returns the number of current and obsolete copies that there would be if `now` replaced `old`. */
static size_t count_copies(const struct edge_matchers_entry *now,
                           const struct edge_matchers_entry *old, struct str id)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct edge_matchers_entry next = {.a = scratch, .sets = now->sets, .sets_n = now->sets_n};

    collect_obsolete_ids(&next, old, id, copy_ids(&next, id));
    return next.sets_n + next.gone_n;
}

bool edge_matchers_compile(struct edge_matchers *t, const struct global_config *c,
                           const struct silence *s)
{
    struct edge_matchers_entry now = {.a = arena_new(1024)}, *old = find(t, s->id);
    const struct str *ids;

    now.whole = make_sets(c, s, &now) &&
                (old == NULL || count_copies(&now, old, s->id) <= EDGE_MATCHERS_SETS_MAX);
    if (!now.whole)
        now.sets_n = 0;
    ids = copy_ids(&now, s->id);
    if (has_same_copies(old, s->id, ids, now.sets_n, now.a)) {
        old->whole = now.whole;
        arena_free(now.a);
        return false;
    }
    if (old != NULL)
        collect_obsolete_ids(&now, old, s->id, ids);
    put(t, s->id, &now);
    return true;
}

bool edge_matchers_complete(const struct edge_matchers *t, struct str id)
{
    const struct edge_matchers_entry *k = find(t, id);

    return k != NULL && k->whole;
}

/* ---- fields in the mirror body ---- */

void edge_matchers_write(const struct edge_matchers *t, struct str id, struct json_writer *w)
{
    const struct edge_matchers_entry *k = find(t, id);

    if (k == NULL)
        return;
    json_put_bool(w, "whole", k->whole);
    silence_sets_write(w, "at_edges", k->sets, k->sets_n);
    json_key_array(w, "gone");
    for (size_t i = 0; i < k->gone_n; i++)
        json_add_str(w, k->gone[i]);
    json_close_array(w);
}

void edge_matchers_read(struct edge_matchers *t, struct str id, struct str body)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct edge_matchers_entry now = {.a = arena_new(1024)};
    const struct json_view *o = NULL, *gone = NULL;

    if (json_view_parse_object(body, scratch, &o, NULL) < 0 ||
        silence_sets_read(body, "at_edges", now.a, &now.sets, &now.sets_n, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_ARRAY("gone", &gone)) < 0 ||
        JSON_GET(o, NULL, INTO("whole", &now.whole)) < 0) {
        arena_free(now.a);
        return;
    }
    now.gone = ARENA_ARRAY(now.a, struct str, json_view_count(gone));
    JSON_VIEW_EACH (gone, it) {
        if (json_view_is(it, JSON_STRING))
            now.gone[now.gone_n++] = arena_str(now.a, it->text);
    }
    put(t, id, &now);
}
