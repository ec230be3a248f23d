#include "global/core/incident/recovery_buffer.h"

#include "global/core/incident/incident.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/node/node.h"
#include "global/core/replication/mirror_kind.h"

#define LAST_MS MS_PER_DAY

struct former {
    char *name, *body;
    int64_t when;
    UT_hash_handle hh;
};

struct recovery_buffer {
    struct former *by_name;
};

static struct former *find(const struct global *g, struct str name)
{
    struct former *f;

    HASH_FIND(hh, node_recovery_buffer(g)->by_name, name.p, name.n, f);
    return f;
}

static void drop(struct global *g, struct former *f)
{
    HASH_DEL(node_recovery_buffer(g)->by_name, f);
    free(f->name);
    free(f->body);
    free(f);
}

static void drop_all(struct global *g)
{
    while (node_recovery_buffer(g)->by_name != NULL)
        drop(g, node_recovery_buffer(g)->by_name);
}

struct recovery_buffer *recovery_buffer_new(void)
{
    return xcalloc(1, sizeof(struct recovery_buffer));
}

void recovery_buffer_free(struct global *g)
{
    drop_all(g);
    free(node_recovery_buffer(g));
}

void former_keep(struct global *g, struct str name, struct str body, int64_t when)
{
    struct former *f = find(g, name);

    if (f != NULL
            ? when <= f->when
            : HASH_COUNT(node_recovery_buffer(g)->by_name) >= node_context(g)->limits.mirrors_max)
        return;
    if (f == NULL) {
        f = xcalloc(1, sizeof(*f));
        f->name = xstrndup(name.p, name.n);
        HASH_ADD_KEYPTR(hh, node_recovery_buffer(g)->by_name, f->name, name.n, f);
    }
    free(f->body);
    f->body = xstrndup(body.p, body.n);
    f->when = when;
}

static void tell(struct global *g, struct str name, struct out *out)
{
    struct former *f = find(g, name);
    struct str body;

    if (f == NULL)
        return;
    body = arena_str(out_arena(out), str_from(f->body));
    drop(g, f);
    mirror_dispatch(g, str_from(node_name(g)), name, body, out);
}

void former_tell(struct global *g, const struct incident *i, struct out *out)
{
    if (node_recovery_buffer(g)->by_name == NULL)
        return;
    tell(g, incident_id(i), out);
    tell(g, arena_fmt(out_arena(out), TIMELINE_KEY "%s", i->id), out);
}

void former_purge(struct global *g)
{
    if (node_now(g).mono_ms - node_context(g)->started_mono_ms > LAST_MS)
        drop_all(g);
}
