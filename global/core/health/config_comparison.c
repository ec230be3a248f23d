#include "global/core/health/config_comparison.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"

#define NAMES_BYTES_MAX 500

/* Nodes that must agree. */
struct copies {
    struct copy {
        struct str node;
        struct config_hashes hashes;
        uint64_t version; /* Of the file that is being compared. */
        size_t equal_n;   /* The number of nodes with this version, or 0 if it is unknown. */
    } * v;
    size_t n, cap;
};

struct comparison {
    struct arena *arena;
    struct copies copies;
    struct {
        struct config_difference *v;
        size_t n, cap;
    } differences;
    struct {
        struct uncompared_node *v;
        size_t n, cap;
    } uncompared;
};

/* The rarest version comes first, because its nodes have probably missed a change. */
static int by_rarity(const void *a, const void *b)
{
    const struct copy *x = a, *y = b;

    return x->equal_n != y->equal_n ? COMPARE(x->equal_n, y->equal_n) : str_cmp(x->node, y->node);
}

/* Appends the nodes with the same version as `first`, and marks their version as unknown. */
static void add_equal_nodes(struct buf *b, const struct copies *all, struct copy *first)
{
    size_t start = b->n;

    for (struct copy *c = first; c < all->v + all->n; c++) {
        if (c->equal_n == 0 || c->version != first->version)
            continue;
        c->equal_n = 0;
        if (b->n - start < NAMES_BYTES_MAX)
            buf_add_fmt(b, "%s" STR_FMT, c != first ? ", " : "", STR_ARG(c->node));
    }
}

/* Records a difference if the known versions are not all equal. */
static void compare_versions(struct comparison *c, struct config_difference d)
{
    struct buf b CLEARED = BUF_EMPTY;
    const char *separator = NULL;
    bool differs = false;

    VEC_EACH (&c->copies, struct copy, x) {
        VEC_EACH (&c->copies, const struct copy, y) {
            if (x == y || x->equal_n == 0 || y->equal_n == 0)
                continue;
            x->equal_n += x->version == y->version;
            differs |= x->version != y->version;
        }
    }
    if (!differs)
        return;
    qsort(c->copies.v, c->copies.n, sizeof(*c->copies.v), by_rarity);
    VEC_EACH (&c->copies, struct copy, x) {
        if (x->equal_n == 0)
            continue;
        buf_add_fmt(&b, "%s", separator != NULL ? separator : "");
        separator = separator != NULL ? " and from "
                    : x->equal_n > 1  ? " differ from "
                                      : " differs from ";
        add_equal_nodes(&b, &c->copies, x);
    }
    d.text = arena_str(c->arena, buf_str(&b));
    *ARENA_PUSH(c->arena, &c->differences) = d;
}

/* Adds the node unless its release is unknown or is not that of the first node. */
static void add_copy(struct comparison *c, struct uncompared_node n, struct config_hashes hashes)
{
    uint32_t release = hashes.of[CONFIG_PART_RELEASE];

    if (release == 0 ||
        (c->copies.n > 0 && release != c->copies.v[0].hashes.of[CONFIG_PART_RELEASE]))
        *ARENA_PUSH(c->arena, &c->uncompared) = n;
    else
        *VEC_PUSH(&c->copies) = (struct copy){.node = n.node, .hashes = hashes};
}

static void compare_parts(struct comparison *c, struct str site, struct str group)
{
    const char *const files[] = {[CONFIG_PART_MAIN] =
                                     site.n > 0 ? "alertmanager.yml" : "global.yml",
                                 [CONFIG_PART_FEDERATION] = "federation.yml",
                                 [CONFIG_PART_TEMPLATES] = "templates",
                                 [CONFIG_PART_LOGINS] = "logins"};

    for (size_t part = CONFIG_PART_MAIN; part < CONFIG_PARTS; part++) {
        VEC_EACH (&c->copies, struct copy, x) {
            x->version = x->hashes.of[part];
            x->equal_n = x->version != 0;
        }
        compare_versions(c, (struct config_difference){
                                .place = {str_from(files[part]), STR_EMPTY, site, group}});
    }
    c->copies.n = 0;
}

/* A node is still compared while it restarts, so that its incident stays open. */
static bool is_live_peer(const struct global *g, struct str node)
{
    int64_t heard_ms;

    if (global_peer_alive(g, node))
        return true;
    heard_ms = peer_heard_mono(g, node);
    return heard_ms >= 0 && node_now(g).mono_ms - heard_ms < silent_after_ms(g);
}

static void compare_global_nodes(const struct global *g, struct comparison *c)
{
    struct str self = str_from(node_name(g));

    add_copy(c, (struct uncompared_node){self, STR_EMPTY, STR_EMPTY}, node_config_hashes(g, self));
    for (size_t i = 0; i < node_config(g)->nodes_n; i++) {
        struct str node = node_config(g)->nodes[i].name;

        if (!str_eq(node, self) && is_live_peer(g, node))
            add_copy(c, (struct uncompared_node){node, STR_EMPTY, STR_EMPTY},
                     node_config_hashes(g, node));
    }
    compare_parts(c, STR_EMPTY, STR_EMPTY);
}

static void compare_team_file(const struct global *g, struct comparison *c, uint32_t id,
                              struct config_difference d)
{
    for (size_t i = 0; i < node_config(g)->nodes_n; i++) {
        struct copy *x = VEC_PUSH(&c->copies);

        x->node = node_config(g)->nodes[i].name;
        x->equal_n = file_version_on(g, x->node, id, &x->version);
    }
    compare_versions(c, d);
    c->copies.n = 0;
}

static void compare_team_files(const struct global *g, struct comparison *c)
{
    for (size_t i = 0; file_hashes_differing(g) > 0 && i < node_config(g)->files_n; i++) {
        const struct config_file *f = node_config(g)->files[i];

        if (file_differs(g, f->name))
            compare_team_file(g, c, config_file_id(f->name),
                              (struct config_difference){
                                  .place = {f->name, f->team->name, STR_EMPTY, STR_EMPTY}});
    }
    for (size_t i = 0; i < file_hashes_differing(g); i++) {
        uint32_t id = file_differing_at(g, i);
        uint64_t own;

        if (file_version_on(g, str_from(node_name(g)), id, &own) && own == FILE_VERSION_ABSENT)
            compare_team_file(g, c, id,
                              (struct config_difference){
                                  .place = {arena_fmt(c->arena, "team file %08x (missing on %s)",
                                                      id, node_name(g)),
                                            node_config(g)->root->name, STR_EMPTY, STR_EMPTY},
                                  .is_unnamed = true});
    }
}

/* An edge that has lost its database has several streams, of which only the newest counts. */
static bool is_current(const struct stream *s)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        if (other->last_heard_mono_ms > s->last_heard_mono_ms && stream_same_edge(s, other))
            return false;
    }
    return stream_live(s) && !s->is_relayed;
}

static void compare_edges(struct comparison *c, const struct stream *first)
{
    struct str site = str_from(first->site->name), group = str_from(first->group);

    for (const struct stream *s = first; s != NULL; s = TAILQ_NEXT(s, site_link)) {
        if (stream_same_group(s, first) && is_current(s))
            add_copy(c, (struct uncompared_node){str_from(s->node), site, group}, s->config);
    }
    compare_parts(c, site, group);
}

struct config_differences config_compare(const struct global *g, struct arena *a)
{
    /* Callers compute the end of the list, so it must not be NULL even if it is empty. */
    struct comparison c = {.arena = a, .differences.v = ARENA_NEW(a, struct config_difference)};

    if (node_config(g)->nodes_n > 1) {
        compare_global_nodes(g, &c);
        compare_team_files(g, &c);
    }
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (stream_is_first_of_group(s))
            compare_edges(&c, s);
    }
    VEC_CLEAR(&c.copies);
    return (struct config_differences){c.differences.v, c.differences.n, c.uncompared.v,
                                       c.uncompared.n};
}

struct str config_place_text(const struct config_place *p, struct arena *a)
{
    bool has_group = p->site.n > 0 && !str_eq_c(p->group, IDENTITY_GROUP_DEFAULT);

    return arena_fmt(a, STR_FMT "%s" STR_FMT "%s" STR_FMT, STR_ARG(p->file),
                     p->site.n > 0 ? " at " : "", STR_ARG(p->site), has_group ? "/" : "",
                     STR_ARG(has_group ? p->group : STR_EMPTY));
}
