/* Ends the access of the people whom a rejected file has removed, while its last good version keeps
 * paging. A file that is not valid YAML removes no one. */
#include "common/base/text/typo.h"
#include "common/base/vec.h"
#include "global/core/config/delegation/tree_internal.h"

/* Returns NULL if the text is not valid YAML. */
static const struct yaml_node *parse(struct str text, struct arena *a)
{
    struct config_report ignored;
    struct yaml_node *root;
    int rc;

    config_report_init(&ignored, STR_EMPTY);
    rc = config_report_parse(&ignored, text, true, a, &root);
    config_report_clear(&ignored);
    return rc == 0 ? root : NULL;
}

static const struct yaml_node *parse_from_disk(struct load *disk, struct str path, struct arena *a)
{
    struct str text;

    return load_read(disk, 0, path, &text) ? parse(text, a) : NULL;
}

static size_t length(const struct yaml_node *list)
{
    return list != NULL && list->kind == YAML_LIST ? list->n : 0;
}

/* Also accepts a misspelled key, which would otherwise remove everyone who is listed under it. */
static const struct yaml_node *find_key(const struct yaml_node *map, const char *key)
{
    const struct yaml_node *value = yaml_find(map, key);

    for (size_t i = 0; value == NULL && map != NULL && map->kind == YAML_MAP && i < map->n; i++) {
        if (map->items[i]->kind == YAML_LIST && word_is_typo(map->keys[i], str_from(key)))
            value = map->items[i];
    }
    return value;
}

/* Returns the item that is this name or has it in its key `name`, or NULL. */
static const struct yaml_node *find_item(const struct yaml_node *list, struct str name)
{
    for (size_t i = 0; i < length(list); i++) {
        const struct yaml_node *item = list->items[i];
        const struct yaml_node *text = item->kind == YAML_SCALAR ? item : yaml_find(item, "name");

        if (text != NULL && text->kind == YAML_SCALAR && str_eq(text->text, name))
            return item;
    }
    return NULL;
}

/* Stores a removal with the last good version, and returns `is_removed`. If the file cannot be
 * parsed, returns the previous result instead, so that a later syntax error restores no access. */
static bool record(struct load *d, struct str from, struct str name, bool is_known, bool is_removed)
{
    struct str key =
        arena_fmt(d->tree->arena, "removed/" STR_FMT "/" STR_FMT, STR_ARG(from), STR_ARG(name));

    if (!is_known)
        is_removed = file_version_defines(d->from, key);
    if (is_removed)
        d->version->names = arena_fmt(d->tree->arena, STR_FMT STR_FMT "\n",
                                      STR_ARG(d->version->names), STR_ARG(key));
    return is_removed;
}

static void remove_members(struct load *d, struct team *t, bool is_known,
                           const struct yaml_node *settings)
{
    size_t kept = 0;

    for (size_t i = 0; i < t->members.n; i++) {
        struct str name = t->members.v[i];

        if (!record(d, t->name, name, is_known,
                    find_item(find_key(settings, "members"), name) == NULL))
            t->members.v[kept++] = name;
    }
    t->members.n = kept;
}

/* The rejected file, followed by the user files that it lists. */
struct documents {
    struct document {
        struct str path;
        const struct yaml_node *root; /* NULL if the file cannot be read or parsed. */
    } * v;
    size_t n, cap;
};

static void read_documents(const struct load *d, bool has_only_users, struct documents *ret,
                           struct arena *a)
{
    struct config_report ignored;
    struct load disk = *d;
    const struct yaml_node *root, *patterns;

    config_report_init(&ignored, STR_EMPTY);
    disk.l.base.errors = &ignored.errors;
    disk.from = NULL;
    disk.version = ARENA_NEW(a, struct file_version);
    root = parse_from_disk(&disk, d->place.file_name, a);
    if (!has_only_users && yaml_find(root, "team") == NULL)
        root = NULL;
    *VEC_PUSH(ret) = (struct document){d->place.file_name, root};
    patterns = has_only_users ? NULL : find_key(root, "user_files");
    for (size_t i = 0; i < length(patterns); i++) {
        struct str_list paths = load_list(&disk, 0, patterns->items[i]->text);

        for (size_t k = 0; k < paths.n && ret->n < TEAM_FILES_MAX; k++)
            *VEC_PUSH(ret) = (struct document){paths.v[k], parse_from_disk(&disk, paths.v[k], a)};
    }
    config_report_clear(&ignored);
}

static void lock_out_users(struct load *d, const struct config_file *f, const struct documents *all)
{
    bool is_known = all->v[0].root != NULL;

    VEC_EACH (all, const struct document, it)
        is_known &= it->root != NULL || !str_eq(it->path, f->version->inputs[0].path);
    for (size_t i = 0; i < f->part->users_n; i++) {
        struct person *p = unconst(&f->part->users[i]);
        bool is_listed = false;

        VEC_EACH (all, const struct document, it)
            is_listed = is_listed || find_item(find_key(it->root, "users"), p->user.name) != NULL;
        p->is_locked_out = record(d, STR(""), p->user.name, is_known, !is_listed);
    }
}

void load_lock_out_removed(struct load *d, struct config_file *f)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct documents all = {.n = 0};
    const struct yaml_node *root;

    read_documents(d, f->has_only_users, &all, a);
    root = all.v[0].root;
    VEC_EACH (&d->tree->files, struct config_file *, it) {
        if (*it == f || ((*it)->parent == f && (*it)->has_only_users))
            lock_out_users(d, *it, &all);
    }
    VEC_CLEAR(&all);
    /* Without roles, a login that belongs to no team can have more permissions than a member. */
    if (f->has_only_users || d->tree->root->access == NULL)
        return;
    remove_members(d, unconst(f->team), root != NULL, root);
    for (size_t i = 0; i < f->part->teams_n; i++)
        remove_members(d, &d->l.teams[i], root != NULL,
                       find_item(find_key(root, "teams"), d->l.teams[i].name));
}

size_t config_lock_out_removed(struct global_config *active, struct str text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct yaml_node *root = parse(text, a);
    size_t n = 0;

    active->lock_outs++;
    for (size_t i = 0; yaml_find(root, "teams") != NULL && i < active->root_part->users_n; i++) {
        struct person *p = unconst(&active->root_part->users[i]);

        p->is_locked_out = find_item(find_key(root, "users"), p->user.name) == NULL;
        n += p->is_locked_out;
    }
    return n;
}
