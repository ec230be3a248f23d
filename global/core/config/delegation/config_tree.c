/* Walks the tree of files, and decides which version of each file is used. */
#include "global/core/config/delegation/config_tree.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/config/config_hashes.h"
#include "global/core/config/delegation/tree_internal.h"

static const struct config_section *const pool_sections[POOLS] = {
    [COUNTED_USERS] = &user_section,
    [COUNTED_SCHEDULES] = &schedule_section,
    [COUNTED_POLICIES] = &policy_section,
    [COUNTED_TEAMS] = &team_section};

/* If a pool is full, the list goes to the file's arena, and names_define then rejects the file. */
static void *allocate(struct config_loader *l, const struct config_section *section, size_t n)
{
    struct tree *t = ((struct load *)l)->tree;

    for (enum counted kind = 0; kind < POOLS; kind++) {
        if (section != pool_sections[kind] || t->allocated[kind] + n > counted_max(kind))
            continue;
        t->allocated[kind] += n;
        return t->pools[kind] + (t->allocated[kind] - n) * section->size;
    }
    return NULL;
}

static void begin_load(struct load *d, const struct config_file *file, struct config_report *report)
{
    global_loader_begin(&d->l, d->tree->options->mode, report);
    d->l.base.allocate = allocate;
    d->l.file = file;
    d->l.allows_missing_users = d->tree->options->allows_missing_users;
    d->l.find_elsewhere = names_find_elsewhere;
    d->l.load_user_files = load_user_files;
    if (file == NULL)
        return;
    d->l.assume = d->tree->is_alone ? names_assume : NULL;
    d->l.base.global = &d->tree->root->global;
    d->l.base.global_unknown = d->tree->is_alone;
    d->l.base.resolve_path = load_resolve_path;
}

static void check_zones(const struct load *d, struct config_report *report)
{
    const struct config_source *s = &d->tree->options->source;

    if (report->errors.n == 0 && s->is_zone != NULL)
        (void)!global_config_check_zones(d->l.c, report, s->is_zone, s->arg);
}

/* ---- undoing a failed attempt ---- */

struct checkpoint {
    size_t allocated[POOLS], totals[COUNTED_KINDS], names_n, files_n;
};

static struct checkpoint checkpoint_of(const struct tree *t)
{
    struct checkpoint c = {.names_n = HASH_COUNT(t->names), .files_n = t->files.n};

    memcpy(c.allocated, t->allocated, sizeof(c.allocated));
    memcpy(c.totals, t->totals, sizeof(c.totals));
    return c;
}

static void roll_back(struct tree *t, const struct checkpoint *c)
{
    names_truncate(t, c->names_n);
    while (t->files.n > c->files_n) {
        struct config_file *f = t->files.v[--t->files.n];

        global_config_unref(f->part);
        config_report_clear(&f->report);
    }
    for (enum counted kind = 0; kind < POOLS; kind++) {
        size_t size = pool_sections[kind]->size;

        memset(t->pools[kind] + c->allocated[kind] * size, 0,
               (t->allocated[kind] - c->allocated[kind]) * size);
    }
    memcpy(t->allocated, c->allocated, sizeof(c->allocated));
    memcpy(t->totals, c->totals, sizeof(c->totals));
}

/* ---- loading one file ---- */

static struct config_file *add_file(struct tree *t, struct str name, struct str shown,
                                    const struct config_file *parent)
{
    struct config_file *f = ARENA_NEW(t->arena, struct config_file);

    *f = (struct config_file){.name = name, .index = t->files.n, .parent = parent};
    config_report_init(&f->report, shown);
    *VEC_PUSH(&t->files) = f;
    return f;
}

static void parse_file(struct load *d, struct config_file *f, struct config_report *report)
{
    struct arena *yaml CLEARED_ARENA = arena_new(0);
    struct yaml_node *root;
    struct str text;

    if (!load_read(d, 0, d->place.file_name, &text) ||
        config_report_parse(report, text, true, yaml, &root) < 0)
        return;
    d->l.c->content_hash = config_content_hash(root);
    if (f->has_only_users)
        user_file_load(d, root);
    else
        team_file_load(d, root, unconst(f->team));
    check_zones(d, report);
    if (report->errors.n == 0)
        names_define(d);
}

/* Tries to load the version `d->from` of the file, and leaves no trace if that fails. */
static bool try_version(struct load *d, struct config_file *f, struct config_report *report)
{
    const struct checkpoint before = checkpoint_of(d->tree);
    const struct team team = f->has_only_users ? (struct team){.line = 0} : *f->team;

    d->version = ARENA_NEW(d->tree->arena, struct file_version);
    d->version->name = f->name;
    begin_load(d, f, report);
    parse_file(d, f, report);
    config_report_sort(report);
    if (report->errors.n > 0) {
        global_config_unref(d->l.c);
        roll_back(d->tree, &before);
        if (!f->has_only_users)
            *(struct team *)unconst(f->team) = team;
        return false;
    }
    d->version->names = names_since(d->tree, before.names_n);
    f->version = d->version;
    f->hash = file_version_hash(d->version);
    f->part = d->l.c;
    return true;
}

static struct str first_error(const struct config_report *r, struct str name, struct arena *a)
{
    const struct error_entry *e = &r->errors.v[0];

    if (e->line > 0)
        return arena_fmt(a, STR_FMT ":%d: %s", STR_ARG(name), e->line, e->text);
    return arena_fmt(a, STR_FMT ": %s", STR_ARG(name), e->text);
}

/* Loads the file from disk, or else its last good version. */
static void load_best_version(struct load *d, struct config_file *f)
{
    struct config_report ignored;

    VEC_EACH (d->tree->rejections, const struct rejection, r) {
        if (str_eq_c(f->name, r->file))
            error_list_add(&f->report.errors, r->line, "%s", r->text);
    }
    if (f->report.errors.n == 0 && try_version(d, f, &f->report))
        return;
    f->error = first_error(&f->report, f->name, d->tree->arena);
    f->state = CONFIG_FILE_LAST_GOOD;
    d->from = file_versions_find(&d->tree->options->last_good, f->name);
    config_report_init(&ignored, f->report.name);
    if (d->from == NULL || !try_version(d, f, &ignored))
        f->state = CONFIG_FILE_NOT_LOADED;
    else
        load_lock_out_removed(d, f);
    config_report_clear(&ignored);
}

/* Adds a file that the file of `d` refers to as `path`. */
static struct config_file *add_file_below(const struct load *d, struct str path)
{
    struct tree *t = d->tree;
    struct str directory = d->l.file != NULL ? path_directory(d->l.file->name) : STR_EMPTY;
    struct str name = arena_fmt(t->arena, STR_FMT STR_FMT, STR_ARG(directory), STR_ARG(path));
    struct str shown = d->l.file != NULL ? path_directory(d->l.file->report.name) : d->place.base;

    return add_file(t, name, arena_fmt(t->arena, STR_FMT STR_FMT, STR_ARG(shown), STR_ARG(path)),
                    d->l.file);
}

/* ---- user files ---- */

/* A team's user files are part of the team file's version, because its schedules depend on them. A
 * user file of global.yml has versions of its own, so that it cannot block a reload. */
static void load_user_file(struct load *owner, int line, struct str path)
{
    struct config_file *f = add_file_below(owner, path);
    struct load d = {
        .tree = owner->tree, .place = owner->place, .owner = owner, .from = owner->from};

    f->has_only_users = true;
    d.place.file_name = path;
    if (owner->l.file == NULL) {
        load_best_version(&d, f);
        return;
    }
    f->team = owner->l.file->team;
    if (try_version(&d, f, &f->report)) {
        file_version_add(owner->version, f->version->inputs[0], d.tree->arena);
        owner->l.c->content_hash = hash_mix(owner->l.c->content_hash, f->part->content_hash);
    } else {
        config_error(&owner->l.base, line, STR_FMT,
                     STR_ARG(first_error(&f->report, f->name, d.tree->arena)));
    }
}

void load_user_files(struct global_loader *l, const struct yaml_node *patterns)
{
    struct str_list list = config_str_list(&l->base, patterns, "user_files");
    struct load *d = (struct load *)l;

    if (l->file == NULL) /* The logins in global.yml take precedence over its user files. */
        names_define_logins(d);
    for (size_t i = 0; i < list.n; i++) {
        struct str_list paths = load_list(d, patterns->line, list.v[i]);

        if (d->tree->files.n + paths.n > TEAM_FILES_MAX) {
            config_error(&l->base, patterns->line,
                         "too many team files and user files (maximum %d)", TEAM_FILES_MAX);
            return;
        }
        for (size_t k = 0; k < paths.n; k++)
            load_user_file(d, patterns->line, paths.v[k]);
    }
}

/* ---- team files ---- */

static struct place place_of_argument(struct str path, struct arena *a)
{
    struct place from = {.base = path_directory(path)};

    return place_below(&from, str_sub(path, from.base.n, path.n), a);
}

static void load_delegated_files(struct load *parent);

static void load_team_file(struct load *d, struct config_file *f, struct team *team)
{
    f->team = team;
    team->file = f;
    load_best_version(d, f);
    if (f->state != CONFIG_FILE_NOT_LOADED)
        load_delegated_files(d);
}

/* The recursion is limited by TEAM_DEPTH_MAX. */
static void load_delegated_files(struct load *parent)
{
    const struct config_tree_options *o = parent->tree->options;
    struct arena *a = parent->tree->arena;

    for (size_t i = 0; i < parent->l.c->teams_n && !parent->tree->is_alone; i++) {
        struct team *team = &parent->l.teams[i];
        struct load d = {.tree = parent->tree};
        struct config_file *f;

        if (team->delegate.n == 0)
            continue;
        f = add_file_below(parent, team->delegate);
        d.place = place_below(&parent->place, team->delegate, a);
        if (str_eq(team->name, o->substitute_team)) {
            f->report.name = arena_str(a, o->substitute_path);
            d.place = place_of_argument(f->report.name, a);
        }
        d.place.is_shared = load_directory_is_shared(parent, team);
        if (parent->tree->files.n > TEAM_FILES_MAX) {
            error_list_add(&f->report.errors, 0, "too many team files and user files (maximum %d)",
                           TEAM_FILES_MAX);
        }
        load_team_file(&d, f, team);
    }
}

/* ---- the whole tree ---- */

static void tree_init(struct tree *t, const struct config_tree_options *o, struct rejections *r)
{
    *t = (struct tree){.options = o, .rejections = r, .arena = arena_new(0)};
    for (enum counted kind = 0; kind < POOLS; kind++)
        t->pools[kind] = xcalloc(counted_max(kind), pool_sections[kind]->size);
}

static void tree_discard(struct tree *t)
{
    global_config_unref(t->root);
    roll_back(t, &(struct checkpoint){.files_n = 0});
    for (enum counted kind = 0; kind < POOLS; kind++)
        free(t->pools[kind]);
    VEC_CLEAR(&t->files);
    arena_free(t->arena);
}

static bool load_tree(struct tree *t, struct str text, struct config_report *report)
{
    const struct config_source *s = &t->options->source;
    struct load d = {.tree = t, .place.base = config_report_directory(report)};

    begin_load(&d, NULL, report);
    t->root = d.l.c;
    if (global_loader_load_root(&d.l, text, report) < 0)
        return false;
    load_check_delegations(&d);
    check_zones(&d, report);
    if (report->errors.n == 0)
        names_define(&d);
    if (report->errors.n == 0 && s->load_templates != NULL)
        s->load_templates(s->arg, t->root, &report->errors);
    if (report->errors.n == 0)
        load_delegated_files(&d);
    return report->errors.n == 0;
}

/* The errors in a rejected user file explain why global.yml lacks its users. */
static void add_user_file_errors(const struct tree *t, struct config_report *report)
{
    VEC_EACH (&t->files, struct config_file *, f) {
        if ((*f)->state == CONFIG_FILE_NOT_LOADED)
            error_list_add(&report->errors, 0, STR_FMT, STR_ARG((*f)->error));
    }
    config_report_sort(report);
}

static void rejections_clear(struct rejections *all)
{
    VEC_EACH (all, struct rejection, r) {
        free(r->file);
        free(r->text);
    }
    VEC_CLEAR(all);
}

int config_tree_load(struct str text, const struct config_tree_options *o,
                     struct global_config **ret, struct config_report *report)
{
    struct rejections rejections = {.n = 0};
    struct tree t;
    size_t known;
    bool loaded;

    /* A file is rejected at most once, so the loop ends. */
    for (;;) {
        known = rejections.n;
        tree_init(&t, o, &rejections);
        loaded = load_tree(&t, text, report);
        if (!loaded || rejections.n == known)
            break;
        tree_discard(&t);
        config_report_clear(report);
        config_report_init(report, report->name);
    }
    rejections_clear(&rejections);
    if (loaded) {
        *ret = tree_combine(&t, &report->warnings);
        return 0;
    }
    add_user_file_errors(&t, report);
    tree_discard(&t);
    return -EINVAL;
}

struct global_config *config_tree_load_alone(struct str path, bool has_only_users,
                                             const struct config_tree_options *o)
{
    static const char root[] =
        "receivers: [{name: ' ', webhook_configs: [{url: 'http://none/'}]}]\n"
        "escalation_policies: [{name: none, steps: [{notify: [{receiver: ' '}]}]}]\n"
        "teams: [{name: root, escalation_policy: none}]\n";
    struct rejections none = {.n = 0};
    struct config_report report;
    struct config_file *f;
    struct team *team;
    struct tree t;
    struct load d = {.tree = &t};

    tree_init(&t, o, &none);
    config_report_init(&report, STR("global.yml"));
    (void)load_tree(&t, str_from(root), &report);
    config_report_clear(&report);
    t.is_alone = true;
    path = arena_str(t.arena, path);
    f = add_file(&t, path, path, NULL);
    f->has_only_users = has_only_users;
    d.place = place_of_argument(path, t.arena);
    team = allocate(&d.l.base, &team_section, 1);
    *team = (struct team){.parent = t.root->root, .depth = 1, .policy = t.root->root->policy};
    load_team_file(&d, f, team);
    return tree_combine(&t, NULL);
}

static bool has_file(const struct global_config *c, struct str name)
{
    for (size_t i = 0; i < c->files_n; i++) {
        if (c->files[i]->version != NULL && str_eq(c->files[i]->name, name))
            return true;
    }
    return false;
}

void config_tree_write_versions(struct buf *b, const struct global_config *c,
                                const struct file_versions *previous)
{
    bool all_current = true;

    if (c->files_n > 0)
        file_versions_write_header(b);
    for (size_t i = 0; i < c->files_n; i++) {
        const struct config_file *f = c->files[i];

        all_current &= f->state == CONFIG_FILE_CURRENT;
        if (f->version != NULL && (!f->has_only_users || f->parent == NULL))
            file_version_write(b, f->version);
    }
    /* While a file is rejected, its versions and those of the files below it may be needed again.
     */
    for (size_t i = 0; i < previous->n && !all_current; i++) {
        if (!has_file(c, previous->v[i].name))
            file_version_write(b, &previous->v[i]);
    }
}
