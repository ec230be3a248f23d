/* Sorts, deduplicates and truncates the timeline entries of all nodes. The result depends only on
 * replicated data, so every node returns the same timeline. */
#include "global/core/views/incidents/timeline_merge.h"

#include "common/base/arrays.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/incidents/standby/ack_scope.h"

static int by_order(const void *a, const void *b)
{
    const struct gathered_entry *x = a, *y = b;
    int c = COMPARE(x->order_ms, y->order_ms);

    if (c == 0)
        c = str_cmp(x->node, y->node);
    if (c == 0)
        c = str_cmp(x->event.what, y->event.what);
    if (c == 0)
        c = str_cmp(x->event.text, y->event.text);
    return c != 0 ? c : str_cmp(x->event.id, y->event.id);
}

/* ---- Removing duplicate entries ---- */

static struct str key_of(const struct gathered_entry *e)
{
    if (str_eq_c(e->event.what, "site affected"))
        return e->event.who;
    return e->event.id.n > 0 ? e->event.id : e->event.key;
}

static int by_key(const void *a, const void *b)
{
    const struct gathered_entry *x = *(const struct gathered_entry *const *)a;
    const struct gathered_entry *y = *(const struct gathered_entry *const *)b;
    int c = str_cmp(x->event.what, y->event.what);

    if (c == 0)
        c = str_cmp(key_of(x), key_of(y));
    return c != 0 ? c : by_order(x, y);
}

static void drop(struct gathered_entry *e)
{
    e->event.what = STR_EMPTY;
}

/* Drops events that several nodes recorded. Among entries with the same type and key, only the
 * earliest is kept. */
static void drop_duplicate_events(const struct gathered_entries *all, struct arena *a)
{
    struct gathered_entry **v = ARENA_ARRAY(a, struct gathered_entry *, all->n + 1), *last = NULL;
    size_t n = 0;

    VEC_EACH (all, struct gathered_entry, e) {
        if (key_of(e).n > 0)
            v[n++] = e;
    }
    qsort((void *)v, n, sizeof(struct gathered_entry *), by_key);
    for (size_t i = 0; i < n; i++) {
        if (last != NULL && str_eq(last->event.what, v[i]->event.what) &&
            str_eq(key_of(last), key_of(v[i])))
            drop(v[i]);
        else
            last = v[i];
    }
}

/* Drops identical copies of one node's entry. When a node loses its entries, each of the other
 * nodes keeps its own copy. The list must be sorted, so that the copies are adjacent. */
static void drop_duplicate_copies(const struct gathered_entries *all)
{
    for (size_t n = 1; n < all->n; n++) {
        struct gathered_entry *a = &all->v[n - 1], *b = &all->v[n];

        if (a->order_ms == b->order_ms && str_eq(a->node, b->node) &&
            str_eq(a->event.what, b->event.what) && str_eq(a->event.id, b->event.id))
            drop(a);
    }
}

/* Returns whether the node opened and resolved the incident in one step, which it does to record
 * alerts that were resolved on standby. */
static bool opens_resolved(const struct gathered_entries *all, const struct gathered_entry *e)
{
    if (!str_eq_c(e->event.what, "opened"))
        return false;
    for (const struct gathered_entry *later = e + 1; later < all->v + all->n; later++) {
        if (str_eq(later->node, e->node) && str_eq_c(later->event.what, "resolved"))
            return later->event.at_wall_ms == e->event.at_wall_ms;
    }
    return false;
}

/* Drops entries that repeat the current open or resolved state, because each node records these
 * transitions independently. A manual resolve is kept unless it repeats one by the same user. */
static void drop_repeated_states(const struct gathered_entries *all)
{
    enum { UNKNOWN, OPEN, RESOLVED } state = UNKNOWN, next;
    struct str who = STR_EMPTY;

    VEC_EACH (all, struct gathered_entry, e) {
        struct str what = e->event.what;

        if (state == RESOLVED && opens_resolved(all, e)) {
            drop(e);
            continue;
        }
        if (str_eq_c(what, "resolved") || str_eq_c(what, "superseded"))
            next = RESOLVED;
        else if (str_eq_c(what, "reopened") || str_eq_c(what, "opened"))
            next = OPEN;
        else
            continue;
        if (next == state && (e->event.who.n == 0 || str_eq(e->event.who, who)))
            drop(e);
        else
            who = e->event.who;
        state = next;
    }
}

static void remove_dropped(struct gathered_entries *all)
{
    size_t n = 0;

    VEC_EACH (all, struct gathered_entry, e) {
        if (e->event.what.n > 0)
            all->v[n++] = *e;
    }
    all->n = n;
}

/* Truncates the list to TIMELINE_MAX entries in the same way as a node truncates its own timeline.
 * Entries in the older half that are not milestones are dropped first, and then the oldest entries
 * except the very first. */
static void truncate_entries(struct gathered_entries *all)
{
    size_t excess = all->n > TIMELINE_MAX ? all->n - TIMELINE_MAX : 0, older = all->n / 2;

    all->left_out += excess;
    for (size_t n = 0; n < older && excess > 0; n++) {
        if (timeline_is_milestone(all->v[n].event.what))
            continue;
        drop(&all->v[n]);
        excess--;
    }
    for (size_t n = 1; excess > 0; n++) {
        if (all->v[n].event.what.n == 0)
            continue;
        drop(&all->v[n]);
        excess--;
    }
    remove_dropped(all);
}

/* ---- Actions without a timeline entry ---- */

static bool has_action(const struct gathered_entries *all, struct str id)
{
    VEC_EACH (all, const struct gathered_entry, e) {
        if (str_eq(e->event.id, id))
            return true;
    }
    return false;
}

/* Returns whether the timeline has an entry for the acknowledgement. An entry without a key is
 * matched by user. */
static bool has_ack(const struct gathered_entries *all, const struct ack *a)
{
    VEC_EACH (all, const struct gathered_entry, e) {
        if (str_eq_c(e->event.what, "acknowledged") &&
            (str_eq_c(e->event.key, a->id) ||
             (e->event.key.n == 0 && str_eq_c(e->event.who, a->user))))
            return true;
    }
    return false;
}

/* Adds entries for actions and acknowledgements that are missing from the timeline. The timeline
 * is replicated separately, and may be truncated. */
static void add_missing_actions(const struct incident *i, struct arena *a,
                                struct gathered_entries *all)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (!has_action(all, str_from(d->id)))
            *VEC_PUSH(all) = (struct gathered_entry){
                .event = action_timeline_entry(d, a), .order_ms = d->at_wall_ms, .node = STR_EMPTY};
    }
    VEC_EACH (&i->facts.shared.acks, const struct ack, k) {
        if (!has_ack(all, k) && !standby_ack_was_ignored(i, k))
            *VEC_PUSH(all) = (struct gathered_entry){.event = {.at_wall_ms = k->at_wall_ms,
                                                               .what = STR("acknowledged"),
                                                               .who = str_from(k->user),
                                                               .text = str_from(k->comment)},
                                                     .order_ms = k->at_wall_ms,
                                                     .node = STR_EMPTY};
    }
}

/* ---- Writing the timeline ---- */

/* Moves the "opened" entry to the front. A global node records it on learning of the incident,
 * which is later than any action that an edge took on standby. */
static void move_opened_first(const struct incident *i, const struct gathered_entries *all)
{
    for (size_t n = 1; n < all->n && !str_eq_c(all->v[0].event.what, "opened"); n++) {
        struct gathered_entry opened = all->v[n];

        if (!str_eq_c(opened.event.what, "opened"))
            continue;
        opened.event.at_wall_ms = min_i64(i->opened_wall_ms, all->v[0].event.at_wall_ms);
        memmove(all->v + 1, all->v, n * sizeof(*all->v));
        all->v[0] = opened;
    }
}

static void add_entry(struct json_writer *w, const struct gathered_entry *e)
{
    json_open_object(w);
    JSON_PUT(w, KV_TIME("at", e->event.at_wall_ms), KV("what", e->event.what));
    json_put_nonempty(w, "who", e->event.who);
    json_put_nonempty(w, "text", e->event.text);
    json_put_nonempty(w, "id", e->event.id);
    json_put_nonempty(w, "incident", e->event.shown_id);
    json_put_nonempty(w, "node", e->node);
    json_close_object(w);
}

struct gathered_entries timeline_merge(const struct global *g, const struct incident *i,
                                       struct arena *a)
{
    struct gathered_entries all = {0};

    timeline_gather(g, i, a, &all);
    add_missing_actions(i, a, &all);
    if (all.n > 0)
        qsort(all.v, all.n, sizeof(*all.v), by_order);
    drop_duplicate_copies(&all);
    remove_dropped(&all);
    drop_duplicate_events(&all, a);
    drop_repeated_states(&all);
    remove_dropped(&all);
    move_opened_first(i, &all);
    truncate_entries(&all);
    return all;
}

void timeline_view(struct json_writer *w, const struct global *g, const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct gathered_entries all = timeline_merge(g, i, a);

    json_key_array(w, "timeline");
    VEC_EACH (&all, const struct gathered_entry, e)
        add_entry(w, e);
    json_close_array(w);
    json_put_u64(w, "timeline_left_out", all.left_out);
    VEC_CLEAR(&all);
}
