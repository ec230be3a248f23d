#include "edge/core/cluster/other_sites.h"

#include "common/base/arrays.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/node/node.h"

/* An edge that grants paging duty or has inhibition rules names its site every 10 seconds. */
#define REMEMBERED_MS (90 * MS_PER_S)

static bool is_current(const struct edge_cluster *m, const struct other_site *s)
{
    return s->name[0] != '\0' && s->until_mono_ms > m->base.now.mono_ms;
}

struct str other_sites_own(const struct edge *e)
{
    return edge_config(e) != NULL && edge_config(e)->federation != NULL
               ? edge_config(e)->federation->site
               : STR_EMPTY;
}

bool other_sites_note(struct edge *e, struct str site)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct other_site *slot = NULL;

    if (other_sites_own(e).n == 0 || str_eq(site, other_sites_own(e)) || !identity_name_valid(site))
        return false;
    for (struct other_site *s = m->other_sites.v; s < m->other_sites.v + OTHER_SITES_MAX; s++) {
        if (str_eq_c(site, s->name)) {
            slot = s;
            break;
        }
        if (slot == NULL && !is_current(m, s))
            slot = s;
    }
    if (slot != NULL) {
        str_copy(slot->name, sizeof(slot->name), site);
        slot->until_mono_ms = m->base.now.mono_ms + REMEMBERED_MS;
    }
    return true;
}

struct str other_sites_text(const struct edge *e, struct arena *a)
{
    const struct edge_cluster *m = edge_modules(e)->cluster;
    struct str names[OTHER_SITES_MAX];
    struct buf b = BUF_EMPTY;
    size_t n = 0;

    for (size_t i = 0; i < OTHER_SITES_MAX; i++) {
        if (is_current(m, &m->other_sites.v[i]))
            names[n++] = str_from(m->other_sites.v[i].name);
    }
    qsort(names, n, sizeof(*names), order_by_str);
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&b, "%s" STR_FMT, i > 0 ? ", " : "", STR_ARG(names[i]));
    return buf_take(&b, a);
}

int64_t other_sites_next_ms(const struct edge *e)
{
    const struct edge_cluster *m = edge_modules(e)->cluster;
    int64_t next_ms = TIME_NEVER;

    for (size_t i = 0; i < OTHER_SITES_MAX; i++) {
        if (is_current(m, &m->other_sites.v[i]))
            next_ms = min_i64(next_ms, m->other_sites.v[i].until_mono_ms);
    }
    return next_ms;
}
