#include "common/cli/config/team_files.h"

#include "common/base/vec.h"
#include "common/cli/lib/discovered_node.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/table.h"
#include "common/core/model/cert_identity.h"

#define PATH "/api/v1/team-files"
#define FILES_SHOWN_MAX 20 /* Without -o extended. */
#define HASH_DIGITS_SHOWN 8

struct node {
    struct str name;
    struct str failure; /* Why the node could not be queried, or "". */
    struct cli_response response;
};

/* A file on one node. */
struct copy {
    struct str node, state, hash, error;
};

/* In the order in which the files are listed. */
enum problem { PROBLEM_REJECTED, PROBLEM_DIFFERS, PROBLEM_NONE };

struct file {
    struct str name, kind, team;
    struct copy *copies; /* One for each node. */
    struct str reason;   /* Why the file is rejected on some node, or "". */
    bool differs;
};

struct survey {
    struct arena *arena;
    struct {
        struct node *v;
        size_t n, cap;
    } nodes;
    struct {
        struct file *v;
        size_t n, cap;
    } files;
    size_t rejected_n, differing_n, unreachable_n;
};

/* ---- querying the nodes ---- */

static void query_node(struct survey *s, const struct cli_http *first, struct json_object *entry)
{
    struct node *node = VEC_PUSH(&s->nodes);
    struct cli_http http;
    struct err err;

    *node = (struct node){.name = am_text_of(entry, "name")};
    node->failure = discovered_node_open(first, am_text_of(entry, "url"), &http);
    http.deadline_mono_ms = 0; /* One node that hangs must not use up the time of the others. */
    if (node->failure.n > 0)
        return;
    if (cli_http_get(&http, PATH, &node->response, &err) < 0)
        node->failure = arena_str(s->arena, str_from(err.text));
    else if (!str_eq(am_text_of(node->response.json, "node"), node->name))
        node->failure = STR("another node responded at its URL; check \"globals\" in global.yml");
}

static struct json_object *files_of(const struct node *node)
{
    return node->failure.n == 0 ? am_list_of(node->response.json, "files") : NULL;
}

/* Returns an exit status. The survey has no files if there is nothing to report. */
static int query_nodes(struct survey *s, const struct cli_http *http)
{
    struct node *first = VEC_PUSH(&s->nodes);
    struct json_object *globals = NULL;
    struct err err;

    *first = (struct node){.name = STR_EMPTY};
    if (cli_http_get(http, PATH, &first->response, &err) < 0) {
        long status = first->response.status;

        first->failure = STR("no list");
        if (status == 404 || status == 410) /* An edge has no team files. */
            return 0;
        cli_warn("cannot check for team files: %s", err.text);
        /* The node's own files can be visible without a login, and that use must not fail. */
        return status == 401 || status == 403 ? 0 : FILES_INCONSISTENT;
    }
    first->name = am_text_of(first->response.json, "node");
    /* Query the other nodes only if any node has team files, as far as the first node knows. */
    if (am_count_of(first->response.json, "differing") > 0 || am_length(files_of(first)) > 0)
        globals = am_list_of(first->response.json, "globals");
    JSON_EACH (globals, it) {
        if (!str_eq(am_text_of(it.o, "name"), s->nodes.v[0].name))
            query_node(s, http, it.o);
    }
    return 0;
}

/* ---- comparing ---- */

static struct file *add_file(struct survey *s, struct json_object *o)
{
    struct file *f = VEC_PUSH(&s->files);

    *f = (struct file){.name = am_text_of(o, "name"),
                       .kind = am_text_of(o, "kind"),
                       .team = am_text_of(o, "team"),
                       .copies = ARENA_ARRAY(s->arena, struct copy, s->nodes.n)};
    for (size_t n = 0; n < s->nodes.n; n++)
        f->copies[n] =
            (struct copy){.node = s->nodes.v[n].name,
                          .state = s->nodes.v[n].failure.n > 0 ? STR("unknown") : STR("absent")};
    return f;
}

/* The search starts at `hint`, because the nodes usually list the files in the same order. */
static struct file *find_file(const struct survey *s, struct str name, size_t hint)
{
    for (size_t i = 0; i < s->files.n; i++) {
        if (str_eq(s->files.v[(hint + i) % s->files.n].name, name))
            return &s->files.v[(hint + i) % s->files.n];
    }
    return NULL;
}

static void merge_node(struct survey *s, size_t n)
{
    size_t hint = 0;

    JSON_EACH (files_of(&s->nodes.v[n]), it) {
        struct file *f = n > 0 ? find_file(s, am_text_of(it.o, "name"), hint) : NULL;

        if (f == NULL)
            f = add_file(s, it.o);
        hint = (size_t)(f - s->files.v) + 1;
        f->copies[n].state = am_text_of(it.o, "state");
        f->copies[n].hash = am_text_of(it.o, "hash");
        f->copies[n].error = am_text_of(it.o, "error");
        if (f->reason.n == 0 && !str_eq_c(f->copies[n].state, "current"))
            f->reason =
                f->copies[n].error.n > 0 ? f->copies[n].error : STR("the team's file was rejected");
    }
}

static enum problem problem_of(const struct file *f)
{
    if (f->reason.n > 0)
        return PROBLEM_REJECTED;
    return f->differs ? PROBLEM_DIFFERS : PROBLEM_NONE;
}

static int by_problem(const void *a, const void *b)
{
    const struct file *x = a, *y = b;
    int order = (int)problem_of(x) - (int)problem_of(y);

    return order != 0 ? order : str_cmp(x->name, y->name);
}

static void compare(struct survey *s)
{
    for (size_t n = 0; n < s->nodes.n; n++) {
        merge_node(s, n);
        s->unreachable_n += n > 0 && s->nodes.v[n].failure.n > 0;
    }
    VEC_EACH (&s->files, struct file, f) {
        for (size_t n = 1; n < s->nodes.n; n++)
            f->differs |=
                s->nodes.v[n].failure.n == 0 && !str_eq(f->copies[n].hash, f->copies[0].hash);
        s->rejected_n += f->reason.n > 0;
        s->differing_n += f->differs;
    }
    if (s->files.n > 1)
        qsort(s->files.v, s->files.n, sizeof(*s->files.v), by_problem);
}

/* ---- JSON ---- */

static void put_text(struct json_object *o, const char *key, struct str text)
{
    if (text.n > 0)
        objects_set_text(o, key, text);
}

/* Appends an entry with the same fields as the entries for the node's own files. */
static struct json_object *add_entry(struct json_object *list, struct str name, struct str kind,
                                     struct str reason)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "name", name);
    put_text(o, "kind", kind);
    (void)json_object_object_add(o, "in_force", json_object_new_boolean(reason.n == 0));
    put_text(o, "reason", reason);
    (void)json_object_array_add(list, o);
    return o;
}

static void add_json(const struct survey *s, struct json_object *list)
{
    VEC_EACH (&s->nodes, const struct node, node) {
        if (node->failure.n > 0)
            (void)add_entry(list, node->name, STR("unreachable_node"), node->failure);
    }
    VEC_EACH (&s->files, const struct file, f) {
        struct json_object *o = add_entry(list, f->name, f->kind, f->reason);
        struct json_object *nodes = json_object_new_array();

        put_text(o, "team", f->team);
        (void)json_object_object_add(o, "differs", json_object_new_boolean(f->differs));
        (void)json_object_object_add(o, "nodes", nodes);
        for (size_t n = 0; n < s->nodes.n; n++) {
            struct json_object *copy = json_object_new_object();

            put_text(copy, "node", f->copies[n].node);
            put_text(copy, "state", f->copies[n].state);
            put_text(copy, "hash", f->copies[n].hash);
            put_text(copy, "error", f->copies[n].error);
            (void)json_object_array_add(nodes, copy);
        }
    }
}

/* ---- text ---- */

static bool is_same(const struct copy *a, const struct copy *b)
{
    return str_eq(a->state, b->state) && str_eq(a->hash, b->hash) && str_eq(a->error, b->error);
}

/* Returns the names of the nodes that have the same copy as node `n`, or "" if an earlier node is
 * among them. */
static struct str nodes_with_copy(const struct survey *s, const struct file *f, size_t n)
{
    struct str names = STR_EMPTY;

    for (size_t k = 0; k < s->nodes.n; k++) {
        if (!is_same(&f->copies[k], &f->copies[n]))
            continue;
        if (k < n)
            return STR_EMPTY;
        names = arena_fmt(s->arena, STR_FMT "%s" STR_FMT, STR_ARG(names), k > n ? "," : "",
                          STR_ARG(f->copies[k].node));
    }
    return names;
}

static void add_rows(struct table *t, const struct survey *s, const struct file *f, size_t digits)
{
    for (size_t n = 0; n < s->nodes.n; n++) {
        const struct copy *c = &f->copies[n];
        struct str nodes = nodes_with_copy(s, f, n);

        if (nodes.n == 0 || s->nodes.v[n].failure.n > 0)
            continue;
        table_add(t, f->name);
        table_add(t, f->team);
        table_add(t, nodes);
        table_add_colored(t, c->state, str_eq_c(c->state, "current") ? CLI_PLAIN : CLI_RED);
        table_add(t, c->hash.n > 0 ? str_sub(c->hash, 0, digits) : STR("-"));
        table_add_colored(t, f->differs ? STR("yes") : STR("no"),
                          f->differs ? CLI_YELLOW : CLI_PLAIN);
        table_add(t, c->error.n > 0 ? c->error : STR("-"));
    }
}

/* A long list is reduced to the first files with problems. */
static size_t count_shown(const struct survey *s, bool is_extended)
{
    size_t n = 0;

    if (is_extended || s->files.n <= FILES_SHOWN_MAX)
        return s->files.n;
    while (n < FILES_SHOWN_MAX && problem_of(&s->files.v[n]) != PROBLEM_NONE)
        n++;
    return n;
}

static void print_text(const struct survey *s, bool is_extended)
{
    static const char *const columns[] = {"FILE", "TEAM",    "NODES", "STATE",
                                          "HASH", "DIFFERS", "ERROR"};
    size_t shown = count_shown(s, is_extended);
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    for (size_t i = 0; i < shown; i++)
        add_rows(&t, s, &s->files.v[i], is_extended ? 2 * sizeof(uint64_t) : HASH_DIGITS_SHOWN);
    if (shown > 0) {
        (void)printf("\n");
        table_print(&t, stdout);
    }
    table_clear(&t);
    (void)printf("\nTeam files and user files: %zu total, %zu rejected, %zu differing between "
                 "nodes. Global nodes checked: %zu of %zu.\n",
                 s->files.n, s->rejected_n, s->differing_n, s->nodes.n - s->unreachable_n,
                 s->nodes.n);
    if (shown < s->files.n)
        (void)printf("Use -o extended to list all files.\n");
    VEC_EACH (&s->nodes, const struct node, node) {
        if (node->failure.n > 0)
            table_print_line(stdout, "Cannot check global node " STR_FMT ": " STR_FMT,
                             STR_ARG(node->name), STR_ARG(node->failure));
    }
}

/* ---- the other configuration files, which the first node compares ---- */

static struct str place_of(struct json_object *o, struct arena *a)
{
    struct str site = am_text_of(o, "site"), group = am_text_of(o, "group");

    if (site.n == 0)
        return STR("global tier");
    return str_eq_c(group, IDENTITY_GROUP_DEFAULT)
               ? site
               : arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(site), STR_ARG(group));
}

static void add_finding(struct json_object *list, struct json_object *o, const char *name_key,
                        struct str kind)
{
    struct json_object *entry = add_entry(list, am_text_of(o, name_key), kind, STR_EMPTY);
    static const char *const keys[] = {"site", "group", "description", "since"};

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        put_text(entry, keys[i], am_text_of(o, keys[i]));
}

/* Returns the number of differences. */
static size_t report_differences(const struct am *am, struct json_object *response,
                                 struct json_object *json_list)
{
    size_t n = 0;

    JSON_EACH (am_list_of(response, "differences"), it) {
        if (am_text_of(it.o, "team").n > 0)
            continue;
        n++;
        if (am->output == AM_JSON)
            add_finding(json_list, it.o, "file", STR("difference"));
        else
            table_print_line(stdout, "Different " STR_FMT " (" STR_FMT "): " STR_FMT,
                             STR_ARG(am_text_of(it.o, "file")), STR_ARG(place_of(it.o, am->arena)),
                             STR_ARG(am_text_of(it.o, "description")));
    }
    JSON_EACH (am_list_of(response, "not_compared"), it) {
        if (am->output == AM_JSON)
            add_finding(json_list, it.o, "node", STR("not_compared"));
        else
            table_print_line(stdout,
                             "Not compared: " STR_FMT " (" STR_FMT
                             "), which runs another release or has not reported yet",
                             STR_ARG(am_text_of(it.o, "node")), STR_ARG(place_of(it.o, am->arena)));
    }
    return n;
}

int team_files_report(const struct am *am, struct json_object *json_list)
{
    struct survey s = {.arena = am->arena};
    int status = query_nodes(&s, &am->http);

    compare(&s);
    if (s.files.n + s.unreachable_n > 0 && am->output == AM_JSON)
        add_json(&s, json_list);
    else if (s.files.n + s.unreachable_n > 0)
        print_text(&s, am->output == AM_EXTENDED);
    if (s.nodes.v[0].failure.n == 0)
        s.differing_n += report_differences(am, s.nodes.v[0].response.json, json_list);
    VEC_EACH (&s.nodes, struct node, node)
        cli_response_clear(&node->response);
    VEC_CLEAR(&s.nodes);
    VEC_CLEAR(&s.files);
    if (s.rejected_n > 0)
        return FILES_REJECTED;
    return s.differing_n + s.unreachable_n > 0 ? FILES_INCONSISTENT : status;
}
