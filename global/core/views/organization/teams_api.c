#include "global/core/views/organization/teams_api.h"

#include "common/base/json/json_output.h"
#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/views/organization/step_targets.h"
#include "global/core/views/organization/support_hours_json.h"

#define TREE_PAGE_MAX 100 /* Limits the schedules that one request evaluates. */

static const struct team *find_team(const struct global *g, const struct engine_request *r,
                                    struct str name, struct out *out)
{
    const struct team *t = global_config_find_team(node_config(g), name);

    if (t == NULL)
        out_reply_error(out, r->id, 404,
                        "team \"" STR_FMT "\" is not defined in the active configuration",
                        STR_ARG(str_sub(name, 0, 100)));
    return t;
}

/* ---- team files ---- */

static void add_node(struct json_writer *w, const struct global *g, const struct config_node *node,
                     const struct config_file *f)
{
    struct peer_file p = file_on_peer(g, node->name, f);

    JSON_OBJECT(w, KV("node", node->name), KV("url", node->url), KV("state", p.state),
                kv_bool("differs", p.differs), KV("error", p.error));
}

/* Writes the state of the file on this node and on the other global nodes. */
static void put_file(struct json_writer *w, const struct global *g, const struct config_file *f)
{
    const struct global_config *c = node_config(g);

    if (f == NULL)
        return;
    json_key_object(w, "file");
    json_put_str(w, "name", f->name);
    json_key_array(w, "nodes");
    JSON_OBJECT(w, KV("node", node_name(g)), KV("url", ""),
                KV("state", config_file_state_name(f->state)), kv_bool("differs", false),
                KV("error", f->error));
    for (size_t i = 0; i < c->nodes_n; i++) {
        if (!str_eq_c(c->nodes[i].name, node_name(g)))
            add_node(w, g, &c->nodes[i], f);
    }
    json_close_array(w);
    json_close_object(w);
}

/* ---- the tree ---- */

struct tree_links {
    const struct team *first_child, *next_sibling;
};

/* Returns the links of each team, by team index. Siblings are in file order. */
static const struct tree_links *link_teams(const struct global_config *c, struct arena *a)
{
    struct tree_links *links = ARENA_ARRAY(a, struct tree_links, c->teams_n);

    for (size_t i = c->teams_n; i-- > 0;) {
        const struct team *t = &c->teams[i];

        if (t->parent == NULL)
            continue;
        links[t->index].next_sibling = links[t->parent->index].first_child;
        links[t->parent->index].first_child = t;
    }
    return links;
}

/* Returns the team after `t` in a depth-first walk of the teams below `top`, or NULL. */
static const struct team *next_team(const struct tree_links *links, const struct team *top,
                                    const struct team *t)
{
    if (links[t->index].first_child != NULL)
        return links[t->index].first_child;
    while (t != top && links[t->index].next_sibling == NULL)
        t = t->parent;
    return t != top ? links[t->index].next_sibling : NULL;
}

static bool contains_ignoring_case(struct str text, struct str part)
{
    for (size_t i = 0; i + part.n <= text.n; i++) {
        if (str_eq_nocase(str_sub(text, i, i + part.n), part))
            return true;
    }
    return false;
}

static void add_tree_entry(struct target_writer *targets, const struct team *t)
{
    json_open_object(targets->w);
    JSON_PUT(targets->w, KV("name", t->name),
             KV("parent", t->parent != NULL ? t->parent->name : STR_EMPTY),
             KV("depth", (uint64_t)t->depth), KV("escalation_policy", t->policy->name));
    step_targets_put(targets, "on_call", t, policy_first_recipients(t->policy));
    put_file(targets->w, targets->g, t->file);
    json_close_object(targets->w);
}

void team_tree_get(struct global *g, const struct engine_request *r, struct out *out)
{
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str below = http_param_get(&q, "below"), search = http_param_get(&q, "search"),
               offset_text = http_param_get(&q, "offset");
    const struct team *top = below.n > 0 ? find_team(g, r, below, out) : node_config(g)->root;
    const struct tree_links *links = link_teams(node_config(g), out_arena(out));
    uint64_t offset = 0, matching = 0;
    struct json_writer *w;
    struct target_writer targets;

    if (top == NULL)
        return;
    if (offset_text.n > 0 && !str_to_u64(offset_text, &offset)) {
        out_reply_error(out, r->id, 400, "\"offset\" must be a number that is not negative");
        return;
    }
    w = response_begin(out);
    targets = target_writer_new(g, w, out_arena(out));
    json_key_array(w, "teams");
    for (const struct team *t = below.n > 0 ? next_team(links, top, top) : top; t != NULL;
         t = next_team(links, top, t)) {
        if (!contains_ignoring_case(t->name, search))
            continue;
        if (matching >= offset && matching - offset < TREE_PAGE_MAX)
            add_tree_entry(&targets, t);
        matching++;
    }
    json_close_array(w);
    JSON_PUT(w, KV("matching", matching), KV("limit", TREE_PAGE_MAX));
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- one team ---- */

static void put_definition(struct json_writer *w, const struct team *t)
{
    struct buf owns CLEARED = BUF_EMPTY;

    matchers_add_text(&owns, &t->owns);
    JSON_PUT(w, KV("name", t->name), KV("parent", t->parent != NULL ? t->parent->name : STR_EMPTY),
             KV("depth", (uint64_t)t->depth), KV("owns", buf_str(&owns)));
    json_key_array(w, "members");
    for (size_t i = 0; i < t->members.n; i++)
        json_add_str(w, t->members.v[i]);
    json_close_array(w);
}

void team_show(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct team *t = find_team(g, r, http_path_segment(r->path, "/api/v1/teams/"), out);
    struct json_writer *w;
    struct target_writer targets;

    if (t == NULL)
        return;
    w = response_begin(out);
    targets = target_writer_new(g, w, out_arena(out));
    put_definition(w, t);
    json_put_flag(w, "editable", node_config(g)->editing.teams);
    team_policy_put(&targets, t);
    team_roles_put(&targets, "roles", t);
    support_hours_put(w, g, t, out_arena(out));
    put_file(w, g, t->file);
    out_reply_json(out, r->id, 200, json_finish(w));
}
