#include "global/core/oncall/overrides.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/schedule.h"

#include <stdio.h>

#define COMPONENT "schedule"
/* How long an override is kept after it ends, unless the table is full. Calendar feeds include the
 * previous month (api/schedules/calendar_feed.c). If the override were removed earlier, a past
 * shift that it had shortened would change back to its full length in users' calendars. */
#define RETENTION_MS (62 * MS_PER_DAY)
/* Maximum difference between the start times of an override and a retry of the same
 * request. */
#define RETRY_TOLERANCE_MS (30 * MS_PER_S)

struct overrides {
    struct override *v; /* Sorted by (n, node). */
    size_t n, cap;
    int64_t next_wall_ms; /* When the next override ends or is due for removal. */
    uint64_t rejected;
    bool groups_changed; /* A member of a group has been received since the last step. */
};

static struct overrides *state_of(const struct global *g)
{
    return mirror_kind_state(g, &override_mirror_kind);
}

static const struct json_field fields[] = {
    JSON_FIELD(struct override, "id", id),
    JSON_FIELD(struct override, "schedule", schedule),
    JSON_FIELD(struct override, "user", user),
    JSON_FIELD(struct override, "instead_of", instead_of, .optional = true),
    JSON_FIELD(struct override, "swap", swap, .optional = true),
    JSON_FIELD(struct override, "starts_at_ms", starts_wall_ms),
    JSON_FIELD(struct override, "ends_at_ms", ends_wall_ms),
    JSON_FIELD(struct override, "by", by),
    JSON_FIELD(struct override, "comment", comment, .optional = true),
    JSON_FIELD(struct override, "made_at_ms", made_wall_ms),
    JSON_FIELD(struct override, "n", n),
    JSON_FIELD(struct override, "node", node),
    JSON_FIELD(struct override, "group", group, .optional = true),
    JSON_FIELD(struct override, "away_from_ms", away_from_wall_ms, .optional = true),
    JSON_FIELD(struct override, "away_until_ms", away_until_wall_ms, .optional = true),
    JSON_FIELD(struct override, "cancelled", cancelled, .optional = true),
    JSON_FIELD(struct override, "group_cancelled", group_cancelled, .optional = true),
};

static struct override *find(const struct global *g, struct str id)
{
    VEC_EACH (state_of(g), struct override, o) {
        if (str_eq_c(id, o->id))
            return o;
    }
    return NULL;
}

const struct override *override_find(const struct global *g, struct str id)
{
    return find(g, id);
}

struct override_list overrides_all(const struct global *g)
{
    return (struct override_list){state_of(g)->v, state_of(g)->n, node_config(g)};
}

const struct person *override_user(const struct global_config *c, const struct override *o)
{
    const struct access_lock *offboarding = user_shift_offboarding(c, str_from(o->user));
    const struct person *p = global_config_find_user(c, str_from(o->user));

    if (offboarding != NULL)
        return !o->swap && o->starts_wall_ms <= offboarding->wall_ms
                   ? offboarding->leaver->substitute
                   : NULL;
    return p != NULL && !p->is_unconfirmed ? p : NULL;
}

static struct resolved_override resolve(const struct global_config *c, const struct override *o)
{
    struct resolved_override ret = {
        .applied = {.person = override_user(c, o),
                    .instead_of = global_config_find_user(c, str_from(o->instead_of)),
                    .swap = o->swap,
                    .starts_wall_ms = o->starts_wall_ms,
                    .ends_wall_ms = o->ends_wall_ms}};

    if (ret.applied.person != NULL && (ret.applied.instead_of != NULL || o->instead_of[0] == '\0'))
        ret.schedule = global_config_find_schedule(c, str_from(o->schedule));
    return ret;
}

void overrides_resolve(struct global *g)
{
    VEC_EACH (state_of(g), struct override, o)
        o->resolved = resolve(node_config(g), o);
}

bool override_is_live_member(const struct override *o, const struct override *other)
{
    return !o->cancelled && !o->ended &&
           (o == other || (o->group[0] != '\0' && strcmp(o->group, other->group) == 0));
}

/* ---- replication ---- */

static const struct mirror_kind *kind_of(const struct override *o)
{
    return override_is_absence_record(o) ? &absence_mirror_kind : &override_mirror_kind;
}

/* Publishes the override's mirror. An override that has ended gets the state "resolved", so that
 * edges do not keep it longer than necessary. */
static void publish(struct global *g, const struct override *o, struct out *out)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT_FIELDS(&w, fields, o);
    if (o->ended)
        JSON_PUT(&w, KV("state", "resolved"), KV("resolved_at_ms", o->ends_wall_ms));
    mirror_publish(g, kind_of(o), str_from(o->id), json_end(&w), out);
    buf_clear(&b);
}

static bool read_override(struct str body, struct override *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    bool ok = json_view_parse_object(body, scratch, &o, NULL) == 0 &&
              JSON_GET_FIELDS(o, fields, ret, NULL) == 0;

    if (!ok || ret->id[0] == '\0' || ret->starts_wall_ms >= ret->ends_wall_ms)
        return false;
    if (override_is_absence_record(ret))
        return ret->instead_of[0] != '\0' && ret->group[0] != '\0';
    return ret->user[0] != '\0';
}

static int compare(const struct override *a, const struct override *b)
{
    return a->n != b->n ? (a->n > b->n ? 1 : -1) : strcmp(a->node, b->node);
}

static struct override *insert(struct global *g, const struct override *o)
{
    struct overrides *t = state_of(g);
    size_t at = t->n;

    (void)VEC_PUSH(t);
    for (; at > 0 && compare(&t->v[at - 1], o) > 0; at--)
        t->v[at] = t->v[at - 1];
    t->v[at] = *o;
    t->v[at].resolved = resolve(node_config(g), o);
    t->next_wall_ms = 0;
    node_events(g)->on_overrides_changed(g);
    return &t->v[at];
}

/* Overrides that ended more than OVERRIDES_KEPT_MS ago do not count, because overrides_step evicts
 * them when the table is full. */
bool overrides_have_room(const struct global *g, size_t n)
{
    if (state_of(g)->n + n <= OVERRIDES_MAX)
        return true;
    VEC_EACH (state_of(g), const struct override, o)
        n += o->ends_wall_ms + OVERRIDES_KEPT_MS > node_now(g).wall_ms;
    return n <= OVERRIDES_MAX;
}

/* A node that does not know about groups republishes an override without these fields. */
static void merge_group(struct override *o, const struct override *received)
{
    memcpy(o->group, received->group, sizeof(o->group));
    o->away_from_wall_ms = received->away_from_wall_ms;
    o->away_until_wall_ms = received->away_until_wall_ms;
    o->group_cancelled |= received->group_cancelled;
}

static enum merge_result merge(struct global *g, const struct mirror_update *u,
                               struct out *out UNUSED)
{
    struct override received = {.n = 0}, *o;

    if (!read_override(u->body, &received) || !str_eq_c(u->id, received.id) ||
        mirror_kind_of(g, u->name) != kind_of(&received)) {
        state_of(g)->rejected++;
        return MERGE_IGNORED;
    }
    mirror_note_end(u, received.ends_wall_ms <= node_now(g).wall_ms ? received.ends_wall_ms : 0);
    if (received.ends_wall_ms + RETENTION_MS <= node_now(g).wall_ms)
        return MERGE_IGNORED;
    o = find(g, u->id);
    if (o == NULL && !overrides_have_room(g, 1)) {
        state_of(g)->rejected++;
        return MERGE_IGNORED;
    }
    /* Clear the end time, so that the mirror is removed with the override instead of expiring like
     * a resolved incident. */
    mirror_note_end(u, 0);
    state_of(g)->groups_changed |= received.group[0] != '\0';
    if (o != NULL && received.group[0] != '\0')
        merge_group(o, &received);
    if (o == NULL) {
        (void)insert(g, &received);
    } else if (received.cancelled && !o->cancelled) {
        o->cancelled = true;
        node_events(g)->on_overrides_changed(g);
    } else {
        return MERGE_UNCHANGED;
    }
    return MERGE_CHANGED;
}

static void republish(struct global *g, const struct mirror_update *u, struct out *out)
{
    publish(g, find(g, u->id), out);
}

/* ---- module state and expiry ---- */

static void *new_state(void)
{
    return xcalloc(1, sizeof(struct overrides));
}

static void free_state(void *state)
{
    struct overrides *t = state;

    VEC_CLEAR(t);
    free(t);
}

static void forget(struct global *g, size_t at, struct out *out)
{
    const struct override *o = &state_of(g)->v[at];

    mirror_forget(g, mirror_name(kind_of(o), str_from(o->id), out_arena(out)), out);
    VEC_REMOVE(state_of(g), at);
}

static size_t first_to_end(const struct overrides *t)
{
    size_t ret = 0;

    for (size_t i = 1; i < t->n; i++)
        ret = t->v[i].ends_wall_ms < t->v[ret].ends_wall_ms ? i : ret;
    return ret;
}

int64_t overrides_retention_ms(void)
{
    return RETENTION_MS;
}

/* The node that canceled a group may not have received all of its members yet. */
static void cancel_remaining_members(struct global *g, struct out *out)
{
    const char *previous = "";

    VEC_EACH (state_of(g), const struct override, canceled) {
        if (!canceled->group_cancelled || strcmp(canceled->group, previous) == 0)
            continue;
        previous = canceled->group;
        VEC_EACH (state_of(g), const struct override, o) {
            if (override_is_live_member(o, canceled))
                override_cancel(g, str_from(o->id), out);
        }
    }
}

int64_t overrides_step(struct global *g, struct out *out)
{
    struct overrides *t = state_of(g);
    int64_t now = node_now(g).wall_ms;

    while (t->n > OVERRIDES_MAX)
        forget(g, first_to_end(t), out);
    for (size_t i = t->next_wall_ms <= now ? t->n : 0; i-- > 0;) {
        struct override *o = &t->v[i];

        if (o->ends_wall_ms + RETENTION_MS <= now) {
            forget(g, i, out);
        } else if (o->ends_wall_ms <= now && !o->ended) {
            o->ended = true;
            if (mirror_find_own(g, kind_of(o), str_from(o->id)) != NULL)
                publish(g, o, out);
        }
    }
    if (t->groups_changed)
        cancel_remaining_members(g, out);
    t->groups_changed = false;
    if (t->next_wall_ms <= now) {
        t->next_wall_ms = TIME_NEVER;
        VEC_EACH (t, const struct override, o)
            t->next_wall_ms = min_i64(t->next_wall_ms,
                                      o->ended ? o->ends_wall_ms + RETENTION_MS : o->ends_wall_ms);
    }
    return t->next_wall_ms == TIME_NEVER ? TIME_NEVER : node_now(g).mono_ms + t->next_wall_ms - now;
}

const struct mirror_kind override_mirror_kind = {
    .prefix = OVERRIDE_KEY,
    .new_state = new_state,
    .free_state = free_state,
    .merge = merge,
    .republish = republish,
    .step = overrides_step,
};

const struct mirror_kind absence_mirror_kind = {
    .prefix = ABSENCE_KEY,
    .merge = merge,
    .republish = republish,
};

void overrides_metrics(const struct global *g, struct metrics *m)
{
    int64_t active = 0;

    VEC_EACH (state_of(g), const struct override, o)
        active += !o->cancelled && o->starts_wall_ms <= node_now(g).wall_ms && !o->ended &&
                  !override_is_absence_record(o);
    metrics_gauge(m, "tocsin_global_overrides", "Number of active schedule overrides.", active);
    metrics_counter(m, "tocsin_global_overrides_refused_total",
                    "Total number of overrides from other global nodes that were rejected because "
                    "they were invalid or the limit was reached.",
                    state_of(g)->rejected);
}

/* ---- creating and canceling overrides ---- */

/* Returns whether two times are close enough to count as equal. An override that starts "now" gets
 * a slightly later start time when its request is retried. */
static bool times_match(int64_t a, int64_t b)
{
    return max_i64(a, b) - min_i64(a, b) <= RETRY_TOLERANCE_MS;
}

/* A retry has the same end or the same duration. */
static bool is_equivalent(const struct override *a, const struct override *b)
{
    return times_match(a->starts_wall_ms, b->starts_wall_ms) &&
           strcmp(a->schedule, b->schedule) == 0 && strcmp(a->user, b->user) == 0 &&
           strcmp(a->instead_of, b->instead_of) == 0 && a->swap == b->swap &&
           (llabs(a->ends_wall_ms - b->ends_wall_ms) <= MS_PER_S ||
            llabs((a->ends_wall_ms - a->starts_wall_ms) - (b->ends_wall_ms - b->starts_wall_ms)) <=
                MS_PER_S);
}

/* Returns whether no later override of the same schedule overlaps `o`, ignoring canceled ones. */
static bool is_latest(const struct global *g, const struct override *o)
{
    for (const struct override *v = o + 1; v < state_of(g)->v + state_of(g)->n; v++) {
        if (!v->cancelled && strcmp(v->schedule, o->schedule) == 0 &&
            v->starts_wall_ms < o->ends_wall_ms && v->ends_wall_ms > o->starts_wall_ms)
            return false;
    }
    return true;
}

const struct override *override_find_equivalent(const struct global *g, const struct override *o)
{
    VEC_EACH (state_of(g), const struct override, v) {
        if (!v->cancelled && is_equivalent(v, o) &&
            (override_is_absence_record(v) || is_latest(g, v)))
            return v;
    }
    return NULL;
}

void override_add(struct global *g, struct override *o, const struct override *first,
                  struct out *out)
{
    uint64_t n = 0, hash;

    VEC_EACH (state_of(g), const struct override, v)
        n = v->n > n ? v->n : n;
    o->n = n + 1;
    memcpy(o->node, node_name(g), sizeof(o->node));
    o->made_wall_ms = node_now(g).wall_ms;
    hash = xxh64(o->node, strlen(o->node), hash_mix(o->n, (uint64_t)o->made_wall_ms));
    (void)snprintf(o->id, sizeof(o->id), "%016llx", (unsigned long long)hash);
    if (first != NULL)
        memcpy(o->group, first == o ? o->id : first->group, sizeof(o->group));
    publish(g, insert(g, o), out);
    if (override_is_absence_record(o))
        OUT_LOG(out, LOG_INFO, COMPONENT, "absence created", KV("user", o->instead_of),
                KV_TIME("from", o->starts_wall_ms), KV_TIME("until", o->ends_wall_ms),
                KV("by", o->by), KV("id", o->group));
    else
        OUT_LOG(out, LOG_INFO, COMPONENT, "override created", KV("schedule", o->schedule),
                KV("user", o->user), KV("instead_of", o->instead_of),
                KV_TIME("from", o->starts_wall_ms), KV_TIME("until", o->ends_wall_ms),
                KV("by", o->by), KV("id", o->id));
}

bool override_create(struct global *g, struct override *o, struct out *out)
{
    if (!overrides_have_room(g, 1))
        return false;
    override_add(g, o, NULL, out);
    return true;
}

void override_cancel(struct global *g, struct str id, struct out *out)
{
    struct override *o = find(g, id);

    o->cancelled = true;
    o->group_cancelled = o->group[0] != '\0';
    node_events(g)->on_overrides_changed(g);
    publish(g, o, out);
    if (override_is_absence_record(o))
        OUT_LOG(out, LOG_INFO, COMPONENT, "absence canceled", KV("user", o->instead_of),
                KV("id", o->group));
    else
        OUT_LOG(out, LOG_INFO, COMPONENT, "override canceled", KV("schedule", o->schedule),
                KV("user", o->user), KV("id", o->id));
}

/* ---- determining who is on call ---- */

static size_t select_resolved(struct override_list all, const struct schedule *s,
                              int64_t from_wall_ms, int64_t until_wall_ms,
                              struct schedule_override *ret)
{
    size_t n = 0;

    VEC_EACH (&all, const struct override, o) {
        if (o->ends_wall_ms > from_wall_ms && o->starts_wall_ms < until_wall_ms &&
            o->resolved.schedule == s && !o->cancelled)
            ret[n++] = o->resolved.applied;
    }
    return n;
}

struct schedule_overrides overrides_select(struct override_list all, const struct global_config *c,
                                           const struct schedule *s, struct arena *a)
{
    struct schedule_override *v = arena_alloc_raw(a, all.n * sizeof(*v));
    size_t n = 0;

    if (all.resolved_for == c && global_config_find_schedule(c, s->name) == s)
        return (struct schedule_overrides){v, select_resolved(all, s, INT64_MIN, TIME_NEVER, v)};
    VEC_EACH (&all, const struct override, o) {
        if (o->cancelled || !str_eq_c(s->name, o->schedule))
            continue;
        struct resolved_override r = resolve(c, o);

        if (r.schedule != NULL)
            v[n++] = r.applied;
    }
    return (struct schedule_overrides){.v = v, .n = n};
}

struct schedule_overrides overrides_overlapping(const struct global *g, const struct override *o,
                                                struct arena *a)
{
    const struct schedule *s = global_config_find_schedule(node_config(g), str_from(o->schedule));
    struct schedule_override *v = arena_alloc_raw(a, state_of(g)->n * sizeof(*v));

    return (struct schedule_overrides){
        v, s != NULL ? select_resolved(overrides_all(g), s, o->starts_wall_ms, o->ends_wall_ms, v)
                     : 0};
}

struct schedule_overrides overrides_of(const struct global *g, const struct schedule *s,
                                       struct arena *a)
{
    return overrides_select(overrides_all(g), node_config(g), s, a);
}

struct shift on_call(const struct global *g, const struct schedule *s)
{
    struct arena *a CLEARED_ARENA = arena_new(512);

    return schedule_at(s, overrides_of(g, s, a), node_now(g).wall_ms,
                       zones_of_templates(&node_context(g)->zones));
}

void overrides_log_unknown_names(const struct global *g, struct out *out)
{
    VEC_EACH (state_of(g), const struct override, o) {
        if (!o->cancelled && !o->ended && !override_is_absence_record(o) &&
            o->resolved.schedule == NULL)
            OUT_LOG(out, LOG_WARN, COMPONENT,
                    "override refers to a user or schedule that is not in the configuration",
                    KV("schedule", o->schedule), KV("user", o->user),
                    KV("instead_of", o->instead_of), KV_TIME("from", o->starts_wall_ms),
                    KV_TIME("until", o->ends_wall_ms), KV("id", o->id));
    }
}
