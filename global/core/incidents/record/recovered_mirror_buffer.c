#include "global/core/incidents/record/recovered_mirror_buffer.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/timeline_mirror.h"

#define BUFFER_LIFETIME_MS MS_PER_DAY

struct buffered_mirror {
    char *name, *body;
    int64_t version;
    UT_hash_handle hh;
};

struct recovery_buffer {
    struct buffered_mirror *by_name;
};

static struct buffered_mirror *find(const struct global *g, struct str name)
{
    struct buffered_mirror *f;

    HASH_FIND(hh, node_modules(g)->recovery_buffer->by_name, name.p, name.n, f);
    return f;
}

static void drop(struct global *g, struct buffered_mirror *f)
{
    HASH_DEL(node_modules(g)->recovery_buffer->by_name, f);
    free(f->name);
    free(f->body);
    free(f);
}

static void drop_all(struct global *g)
{
    while (node_modules(g)->recovery_buffer->by_name != NULL)
        drop(g, node_modules(g)->recovery_buffer->by_name);
}

struct recovery_buffer *recovery_buffer_new(void)
{
    return xcalloc(1, sizeof(struct recovery_buffer));
}

void recovery_buffer_free(struct global *g)
{
    drop_all(g);
    free(node_modules(g)->recovery_buffer);
}

static bool replaces(const struct buffered_mirror *f, struct str body, int64_t version)
{
    struct str old = str_from(f->body);

    return version > f->version || mirror_abridges(old, body) ||
           (version == f->version && mirror_is_partial(old) && !mirror_is_partial(body));
}

void recovery_buffer_add(struct global *g, struct str name, struct str body, int64_t version)
{
    struct buffered_mirror *f = find(g, name);

    if (f != NULL ? !replaces(f, body, version)
                  : HASH_COUNT(node_modules(g)->recovery_buffer->by_name) >=
                        node_context(g)->limits.mirrors_max)
        return;
    if (f == NULL) {
        f = xcalloc(1, sizeof(*f));
        f->name = xstrndup(name.p, name.n);
        HASH_ADD_KEYPTR(hh, node_modules(g)->recovery_buffer->by_name, f->name, name.n, f);
    }
    free(f->body);
    f->body = xstrndup(body.p, body.n);
    f->version = version;
}

static void replay(struct global *g, struct str name, struct out *out)
{
    struct buffered_mirror *f = find(g, name);
    struct str body;

    if (f == NULL)
        return;
    body = arena_str(out_arena(out), str_from(f->body));
    drop(g, f);
    mirror_dispatch(g, str_from(node_name(g)), name, body, out);
}

void recovery_buffer_replay(struct global *g, const struct incident *i, struct out *out)
{
    if (node_modules(g)->recovery_buffer->by_name == NULL)
        return;
    replay(g, incident_id(i), out);
    replay(g, arena_fmt(out_arena(out), TIMELINE_KEY "%s", i->id), out);
}

size_t recovery_buffer_sweep(struct global *g, struct str prefix, recovery_check_fn is_done,
                             struct out *out)
{
    size_t left = 0;

    for (struct buffered_mirror *f = node_modules(g)->recovery_buffer->by_name, *next; f != NULL;
         f = next) {
        struct str name = str_from(f->name);
        bool done = str_starts(name, prefix) &&
                    is_done(g, str_sub(name, prefix.n, name.n), str_from(f->body), out);

        next = f->hh.next; /* The check may have removed other entries. */
        left += !done && str_starts(name, prefix);
        if (done)
            drop(g, f);
    }
    return left;
}

void recovery_buffer_purge(struct global *g)
{
    if (node_now(g).mono_ms - node_context(g)->started_mono_ms > BUFFER_LIFETIME_MS)
        drop_all(g);
}
