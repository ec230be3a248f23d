#include "global/core/lifecycle/recovery_buffer.h"

#include "global/core/incident/timeline.h"

#define LAST_MS MS_PER_DAY

struct former {
    char *name, *body;
    int64_t when;
    UT_hash_handle hh;
};

static struct former *find(const struct global *g, struct str name)
{
    struct former *f;

    HASH_FIND(hh, g->incidents->former, name.p, name.n, f);
    return f;
}

static void drop(struct global *g, struct former *f)
{
    HASH_DEL(g->incidents->former, f);
    free(f->name);
    free(f->body);
    free(f);
}

void former_keep(struct global *g, struct str name, struct str body, int64_t when)
{
    struct former *f = find(g, name);

    if (f != NULL ? when <= f->when : HASH_COUNT(g->incidents->former) >= g->limits.mirrors_max)
        return;
    if (f == NULL) {
        f = xcalloc(1, sizeof(*f));
        f->name = xstrndup(name.p, name.n);
        HASH_ADD_KEYPTR(hh, g->incidents->former, f->name, name.n, f);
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
    incident_on_mirror(g, str_from(g->node), name, body, out);
}

void former_tell(struct global *g, const struct incident *i, struct out *out)
{
    if (g->incidents->former == NULL)
        return;
    tell(g, incident_id(i), out);
    tell(g, arena_fmt(out_arena(out), TIMELINE_KEY "%s", i->id), out);
}

void former_purge(struct global *g)
{
    if (g->now.mono_ms - g->started_mono_ms > LAST_MS)
        former_clear(g);
}

void former_clear(struct global *g)
{
    while (g->incidents->former != NULL)
        drop(g, g->incidents->former);
}
