#include "global/core/cluster/replication/mirror_kind.h"

#include "common/base/json/json_fields.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/config/config.h"

#include <assert.h>
#include <stdio.h>

#define EXPIRE_BATCH_MAX 100

struct mirror_kind_states {
    size_t n;
    void *v[]; /* The state of each kind, in the order of the mirror_kinds table. */
};

static const struct mirror_kind *kind_at(const struct global *g, size_t i)
{
    return node_context(g)->mirror_kinds[i];
}

struct mirror_kind_states *mirror_kind_states_new(const struct global *g)
{
    struct mirror_kind_states *t;
    size_t n = 0;

    while (kind_at(g, n) != NULL)
        n++;
    t = xcalloc(1, sizeof(*t) + n * sizeof(void *));
    t->n = n;
    for (size_t i = 0; i < n; i++) {
        if (kind_at(g, i)->new_state != NULL)
            t->v[i] = kind_at(g, i)->new_state();
    }
    return t;
}

void mirror_kind_states_free(struct global *g)
{
    struct mirror_kind_states *t = node_modules(g)->mirror_kind_states;

    for (size_t i = 0; i < t->n; i++) {
        if (kind_at(g, i)->free_state != NULL)
            kind_at(g, i)->free_state(t->v[i]);
    }
    free(t);
}

void *mirror_kind_state(const struct global *g, const struct mirror_kind *kind)
{
    size_t i = 0;

    for (; kind_at(g, i) != kind; i++)
        assert(kind_at(g, i) != NULL);
    return node_modules(g)->mirror_kind_states->v[i];
}

/* ---- names and bodies ---- */

const struct mirror_kind *mirror_kind_of(const struct global *g, struct str name)
{
    for (size_t i = 0;; i++) {
        const struct mirror_kind *kind = kind_at(g, i);

        assert(kind != NULL); /* The last kind has an empty prefix, so it matches every name. */
        if (kind->singleton ? str_eq_c(name, kind->prefix)
                            : str_starts(name, str_from(kind->prefix)))
            return kind;
    }
}

static struct str id_of(const struct mirror_kind *kind, struct str name)
{
    return str_sub(name, strlen(kind->prefix), name.n);
}

struct str mirror_name(const struct mirror_kind *kind, struct str id, struct arena *a)
{
    return arena_fmt(a, "%s" STR_FMT, kind->prefix, STR_ARG(id));
}

const struct mirror *mirror_find_own(const struct global *g, const struct mirror_kind *kind,
                                     struct str id)
{
    /* The extra byte keeps a truncated name too long to match any mirror. */
    char name[MIRROR_INCIDENT_MAX + 2];

    (void)snprintf(name, sizeof(name), "%s" STR_FMT, kind->prefix, STR_ARG(id));
    return mirror_find(g, str_from(node_name(g)), str_from(name));
}

void mirror_publish(struct global *g, const struct mirror_kind *kind, struct str id,
                    struct str body, struct out *out)
{
    mirror_publish_to_sites(g, mirror_name(kind, id, out_arena(out)), NULL, 0, body, out);
}

void mirror_note_end(const struct mirror_update *u, int64_t ended_wall_ms)
{
    if (u->stored != NULL && !u->own)
        u->stored->ended_wall_ms = ended_wall_ms;
}

int64_t mirror_read_end(const struct json_view *body)
{
    struct str state = STR_EMPTY;
    int64_t wall_ms = 0;

    if (JSON_GET(body, NULL, INTO("state", &state), INTO("resolved_at_ms", &wall_ms)) < 0)
        return 0;
    return str_eq_c(state, "resolved") ? wall_ms : 0;
}

/* ---- dispatch and replay ---- */

static void dispatch(struct global *g, struct mirror_update u, struct out *out)
{
    const struct mirror_kind *kind = mirror_kind_of(g, u.name);
    enum merge_result result;

    u.id = id_of(kind, u.name);
    u.own = str_eq_c(u.origin, node_name(g));
    u.stored = mirror_find(g, u.origin, u.name);
    result = kind->merge(g, &u, out);
    if (result == MERGE_IGNORED || kind->republish == NULL || !node_context(g)->started)
        return;
    if (u.own || (result == MERGE_CHANGED && mirror_find_own(g, kind, u.id) != NULL))
        kind->republish(g, &u, out);
}

void mirror_dispatch(struct global *g, struct str origin, struct str name, struct str body,
                     struct out *out)
{
    dispatch(g, (struct mirror_update){.origin = origin, .name = name, .body = body}, out);
}

static void replay(struct global *g, const struct mirror *m, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct mirror_update u = {
        .origin = m->origin, .name = m->incident, .body = mirror_body(m, a), .replayed = true};

    dispatch(g, u, out);
}

static void replay_kind(struct global *g, const struct mirror_kind *kind, bool own, struct out *out)
{
    for (const struct mirror *m = mirror_first(g); m != NULL; m = mirror_next(m)) {
        if (m->kind == kind && m->own == own)
            replay(g, m, out);
    }
}

void mirror_kinds_start(struct global *g, struct out *out)
{
    const struct mirror_kind *kind;

    for (size_t i = 0; (kind = kind_at(g, i)) != NULL; i++) {
        if (!kind->has_rows)
            replay_kind(g, kind, true, out);
        if (!kind->per_incident)
            replay_kind(g, kind, false, out);
        if (kind->start != NULL)
            kind->start(g, out);
    }
}

void mirror_kinds_replay_incidents(struct global *g, struct out *out)
{
    for (const struct mirror *m = mirror_other_first(g); m != NULL; m = mirror_other_next(m)) {
        if (m->kind->per_incident)
            replay(g, m, out);
    }
}

int64_t mirror_kinds_step(struct global *g, struct out *out)
{
    const struct mirror_kind *kind;
    int64_t wake = TIME_NEVER;

    for (size_t i = 0; (kind = kind_at(g, i)) != NULL; i++) {
        if (kind->step != NULL)
            wake = min_i64(wake, kind->step(g, out));
    }
    return wake;
}

/* ---- expiry ---- */

static bool has_subject(const struct global *g, const struct mirror *m)
{
    return m->kind->has_subject != NULL && m->kind->has_subject(g, id_of(m->kind, m->incident));
}

static bool is_expired(const struct global *g, const struct mirror *m)
{
    return node_now(g).wall_ms - m->ended_wall_ms > node_config(g)->retention_ms;
}

static int64_t expire_others(struct global *g, struct out *out)
{
    struct mirror *m = mirror_other_first(g), *next;
    int64_t wake = TIME_NEVER;
    size_t done = 0;

    for (; m != NULL && done < EXPIRE_BATCH_MAX; m = next) {
        next = mirror_other_next(m);
        if ((m->ended_wall_ms == 0 && !m->may_have_ended) || has_subject(g, m))
            continue;
        if (m->ended_wall_ms != 0 && is_expired(g, m)) {
            mirror_drop(g, m, out);
            done++;
        } else if (!m->recovery_done && m->kind->recover != NULL) {
            int64_t wait_ms = m->kind->recover(g, m, out);

            done += wait_ms == 0;
            if (wait_ms > 0)
                wake = min_i64(wake, node_now(g).mono_ms + wait_ms);
        }
    }
    return done < EXPIRE_BATCH_MAX ? wake : min_i64(wake, node_now(g).mono_ms + MS_PER_S);
}

/* Deletes this node's own mirrors whose object, such as an incident, has been missing for longer
 * than `retention`. This can happen after a database loss, when a mirror is sent back to this node
 * but its object is never recreated. */
static void expire_own(struct global *g, struct out *out)
{
    for (struct mirror *m = mirror_own_first(g), *next; m != NULL; m = next) {
        next = TAILQ_NEXT(m, link);
        if (m->kind->has_subject == NULL || has_subject(g, m))
            m->ended_wall_ms = 0;
        else if (m->ended_wall_ms == 0)
            m->ended_wall_ms = node_now(g).wall_ms;
        else if (is_expired(g, m))
            mirror_drop(g, m, out);
    }
}

int64_t mirror_kinds_expire(struct global *g, struct out *out)
{
    int64_t wake = expire_others(g, out);

    expire_own(g, out);
    return wake;
}
