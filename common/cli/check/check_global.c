#include "common/cli/check/check_global.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/cli/check/check_access.h"
#include "common/cli/check/check_buttons.h"
#include "common/cli/check/check_contacts.h"
#include "common/cli/check/check_postgres.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/simulate/scenario.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/sys/template_files.h"
#include "global/core/cluster/sites/hubs.h"
#include "global/core/config/logins.h"
#include "global/core/config/oncall_coverage_check.h"
#include "global/core/config/roster_scope.h"
#include "global/io/config_loader.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DIRECTORIES_ABOVE_MAX 32
#define SITES_NAMED_MAX 10

/* ---- findings in a valid file ---- */

/* Adds a missing-contact finding with the template position removed from the message. The result
 * looks like 'receiver "mail": email[0]: to: user ann has no contact named "email"'. */
static void add_missing_contact(const struct person *p, const char *text, const char *missing,
                                struct error_list *ret)
{
    const char *where = strstr(text, ": template: ");
    const char *user = missing;

    while (user > text && !str_starts(str_from(user), STR(": " TEMPLATE_USER_PREFIX)))
        user--;
    if (where != NULL && where < user)
        error_list_add(ret, p->line, "%.*s%s", (int)(where - text), text, user);
    else
        error_list_add(ret, p->line, "%s", text);
}

/* Finds contacts that the user's receivers need but the user does not have. Other template errors
 * affect every user and have already been reported. */
static void find_missing_contacts(const struct person *p, struct template_check_input s,
                                  struct error_list *ret)
{
    struct receiver own[USER_RULES_MAX];
    struct receivers receivers = {.v = own, .n = p->rules_n};
    struct error_list found CLEARED_ERRORS = {0};

    for (size_t i = 0; i < p->rules_n; i++)
        own[i] = *p->rules[i].receiver;
    s.receivers = &receivers;
    s.user = &p->user;
    check_rendering(s, &found);
    VEC_EACH (&found, struct error_entry, it) {
        const char *missing = strstr(it->text, TEMPLATE_NO_CONTACT);

        if (missing != NULL)
            add_missing_contact(p, it->text, missing, ret);
    }
}

static bool print_contacts(const char *path, const struct global_config *part,
                           struct template_check_input s, enum strictness strict)
{
    struct error_list missing = {0};

    for (size_t i = 0; i < part->users_n; i++) {
        find_missing_contacts(&part->users[i], s, &missing);
        check_contacts(&part->users[i], &missing);
    }
    return print_warnings(path, &missing, strict);
}

static bool print_postgres(const char *path, const struct postgres_config *c,
                           enum strictness strict)
{
    struct error_list warnings = {0};
    struct err err = {0};
    bool good;

    if (!postgres_is_configured(c))
        return true;
    (void)printf(" - PostgreSQL history\n");
    good = check_postgres(c, path, &warnings, &err);
    if (!good)
        (void)printf("%s:%d: %s\n", path, c->line, err.text);
    return print_warnings(path, &warnings, strict) && good;
}

/* A loaded configuration and what is needed to examine it. */
struct loaded {
    struct global_config *c;
    const struct check *check;
    struct error_list coverage; /* The warnings about coverage that concern global.yml. */
};

static void loaded_clear(struct loaded *l)
{
    error_list_clear(&l->coverage);
    global_config_unref(l->c);
}

/* Prints the result for a team file or user file. */
static bool print_file(const struct loaded *l, struct config_file *f)
{
    const struct named_file named = {.path = f->report.name.p, .kind = CONFIG_OF_TEAM};
    struct template_check_input s = {.templates = l->c->templates};
    enum strictness strict = l->check->strict;
    struct error_list found = {0};
    bool good;

    config_report_sort(&f->report);
    good = print_result(&named, &f->report, strict);
    if (f->part == NULL)
        return false;
    good = print_receiver_lints(named.path, &f->part->receivers, strict) && good;
    good = print_contacts(named.path, f->part, s, strict) && good;
    s.receivers = &f->part->receivers;
    s.text = f->version->inputs[0].text;
    check_rendering(s, &found);
    check_responders(l->c, f, &found);
    check_buttons(l->c, f->part, &found);
    return print_warnings(named.path, &found, strict) && good;
}

/* ---- global.yml ---- */

static bool print_access(const char *path, const struct global_config *c, enum strictness strict)
{
    struct error_list notes = {0};

    check_global_access(c, path, &notes);
    check_responders(c, NULL, &notes);
    check_buttons(c, c->root_part, &notes);
    return print_warnings(path, &notes, strict);
}

static bool print_root(const struct named_file *f, struct loaded *l)
{
    const struct global_config *c = l->c, *root = c->root_part;
    struct template_check_input s = {.receivers = &root->receivers, .text = buf_str(&f->text)};
    enum strictness strict = l->check->strict;
    size_t rules_n = c->rules_n - 1;
    bool good;

    for (size_t i = 0; i < c->files_n; i++)
        rules_n += c->files[i]->part != NULL ? c->files[i]->part->rules_n : 0;
    (void)printf("Found:\n - %zu teams\n - %zu escalation policies\n - %zu rules\n"
                 " - %zu receivers\n",
                 c->teams_n, c->policies_n, rules_n, c->receivers.n);
    if (c->users_n > 0)
        (void)printf(" - %zu users\n - %zu schedules\n", c->users_n, c->schedules_n);
    if (c->inhibitions_n > 0)
        (void)printf(" - %zu inhibit rules\n", c->inhibitions_n);
    if (c->files_n > 0)
        (void)printf(" - %zu team files and user files\n", c->files_n);
    good = check_templates(f->path, c->template_files, s, strict);
    good = print_postgres(f->path, &c->history.postgres, strict) && good;
    good = print_receiver_lints(f->path, &root->receivers, strict) && good;
    good = print_contacts(f->path, root, (struct template_check_input){.templates = c->templates},
                          strict) &&
           good;
    good = print_access(f->path, c, strict) && good;
    return print_warnings(f->path, &l->coverage, strict) && good;
}

/* If the templates are invalid, the file is loaded without them, so that print_root reports them
 * separately, as amtool does. */
static int load_root(struct loaded *l, struct str text, struct config_load_options options,
                     struct config_report *report)
{
    options.zones = cli_zones();
    options.mode = l->check->mode;
    if (global_files_load(text, &options, &l->c, report) == 0)
        return 0;
    config_report_clear(report);
    config_report_init(report, report->name);
    options.skip_root_templates = true;
    return global_files_load(text, &options, &l->c, report);
}

bool check_global(const struct named_file *f, const struct check *check,
                  struct config_report *report)
{
    struct loaded l = {.check = check};
    bool valid = load_root(&l, buf_str(&f->text), (struct config_load_options){0}, report) == 0;
    bool good = print_result(f, report, check->strict);

    if (valid) {
        coverage_check(l.c, clock_wall_ms(), cli_interval_zones(), &l.coverage);
        good = print_root(f, &l) && good;
        for (size_t i = 0; i < l.c->files_n; i++)
            good = (print_file(&l, l.c->files[i]) || check->ignore_team_errors) && good;
    }
    loaded_clear(&l);
    return good;
}

/* ---- files that belong to a global.yml ---- */

/* Returns the path of the nearest global.yml in the file's directory or above it, or NULL. */
static const char *find_global_above(const char *path, struct arena *a)
{
    struct str directory = config_report_directory(&(struct config_report){.name = str_from(path)});

    for (size_t n = 0; n < DIRECTORIES_ABOVE_MAX; n++) {
        const char *candidate = arena_fmt(a, STR_FMT "global.yml", STR_ARG(directory)).p;
        struct str above = config_report_directory(&(struct config_report){
            .name = str_sub(directory, 0, directory.n - (directory.n > 0))});

        if (access(candidate, F_OK) == 0)
            return candidate;
        if (str_eq_c(directory, "/"))
            break;
        directory = directory.n == 0 || str_ends(directory, STR("./"))
                        ? arena_fmt(a, STR_FMT "../", STR_ARG(directory))
                        : above;
    }
    return NULL;
}

/* Reads the global.yml that `f` belongs to. Its path is NULL if there is none. The caller clears
 * its text. */
static struct named_file read_context(const struct named_file *f, const struct check *check,
                                      struct arena *a)
{
    struct named_file ret = {.kind = CONFIG_OF_GLOBAL, .text = BUF_UP_TO(YAML_BYTES_MAX + 1)};

    VEC_EACH (&check->files, const struct named_file, it) {
        if (it->kind != CONFIG_OF_GLOBAL ||
            (!it->by_option && check->files.of_kind[CONFIG_OF_GLOBAL] > 1))
            continue;
        ret.path = it->path;
        ret.read_error = it->read_error;
        buf_add_str(&ret.text, buf_str(&it->text));
        return ret;
    }
    ret.path = find_global_above(f->path, a);
    if (ret.path != NULL)
        ret.read_error.code = file_read(ret.path, YAML_BYTES_MAX, &ret.text, &ret.read_error);
    return ret;
}

/* A global.yml with all its team files, loaded in order to check other files against it. */
struct context {
    struct arena *arena; /* NULL if nothing is loaded. */
    struct str path, substitute_path;
    struct str errors; /* Why it could not be loaded, or "". */
    struct loaded l;
    struct file_id *ids; /* One for each of l.c->files. */
};

struct check_contexts {
    struct context on_disk, substituted; /* The most recently used ones. */
    size_t named_n;
    struct context named[]; /* One for each file of the command. */
};

static void context_clear(struct context *x)
{
    if (x->arena == NULL)
        return;
    loaded_clear(&x->l);
    arena_free(x->arena);
}

struct check_contexts *check_contexts_new(const struct file_list *files)
{
    struct check_contexts *all = xcalloc(1, sizeof(*all) + files->n * sizeof(all->named[0]));

    all->named_n = files->n;
    return all;
}

void check_contexts_free(struct check_contexts *all)
{
    context_clear(&all->on_disk);
    context_clear(&all->substituted);
    for (size_t i = 0; i < all->named_n; i++)
        context_clear(&all->named[i]);
    free(all);
}

static void load_context(struct context *x, const struct named_file *global,
                         struct config_load_options options)
{
    struct buf errors = BUF_EMPTY;
    struct config_report report CLEARED_REPORT = {.name = x->path};

    if (global->read_error.code != 0)
        buf_add_fmt(&errors, "%s\n", global->read_error.text);
    else if (load_root(&x->l, buf_str(&global->text), options, &report) < 0)
        config_report_add_errors(&errors, &report);
    x->errors = buf_take(&errors, x->arena);
    if (x->errors.n > 0)
        return;
    coverage_check(x->l.c, clock_wall_ms(), cli_interval_zones(), &x->l.coverage);
    x->ids = ARENA_ARRAY(x->arena, struct file_id, x->l.c->files_n);
    for (size_t i = 0; i < x->l.c->files_n; i++)
        x->ids[i] = file_id(x->l.c->files[i]->report.name.p);
}

static const struct context *cached_context(struct context *x, const struct named_file *global,
                                            struct config_load_options options,
                                            const struct check *check)
{
    if (x->arena == NULL || !str_eq_c(x->path, global->path) ||
        !str_eq(x->substitute_path, options.substitute_path)) {
        context_clear(x);
        *x = (struct context){.arena = arena_new(0), .l.check = check};
        x->path = arena_str(x->arena, str_from(global->path));
        x->substitute_path = arena_str(x->arena, options.substitute_path);
        load_context(x, global, options);
    }
    return x;
}

/* Returns the context of `f`. Prints the reason and returns NULL if it cannot be loaded. */
static const struct context *get_context(const struct named_file *f,
                                         const struct named_file *global,
                                         struct config_load_options options,
                                         const struct check *check)
{
    struct check_contexts *all = check->contexts;
    const struct context *x = cached_context(
        options.substitute_team.n > 0 ? &all->substituted : &all->on_disk, global, options, check);

    if (x->errors.n == 0)
        return x;
    (void)printf("Checking '%s'  FAILED: cannot load %s\n" STR_FMT, f->path, global->path,
                 STR_ARG(x->errors));
    return NULL;
}

static struct str team_named_in(const struct named_file *f, struct arena *a)
{
    const struct yaml_node *name =
        f->kind == CONFIG_OF_TEAM ? yaml_find(text_input_peek(buf_str(&f->text), a), "team") : NULL;
    return name != NULL && name->kind == YAML_SCALAR ? name->text : STR_EMPTY;
}

static struct config_file *find_file(const struct context *x, const char *path)
{
    struct file_id id = file_id(path);

    for (size_t i = 0; x != NULL && i < x->l.c->files_n; i++) {
        if (file_id_eq(x->ids[i], id))
            return x->l.c->files[i];
    }
    return NULL;
}

static bool is_at_or_below(const struct config_file *f, const struct config_file *top)
{
    while (f != NULL && f != top)
        f = f->parent;
    return f != NULL;
}

/* Of two files with the same name, the one that is loaded later is rejected here. A node rejects
 * the file that has changed, which is normally the checked one, so report the error for that. */
static void add_name_conflicts(const struct global_config *c, struct config_file *checked,
                               struct arena *a)
{
    struct str marker = arena_fmt(a, "already defined at " STR_FMT ":", STR_ARG(checked->name));

    for (size_t i = 0; i < c->files_n; i++) {
        const struct config_file *other = c->files[i];

        VEC_EACH (&other->report.errors, const struct error_entry, e) {
            const char *at = strstr(e->text, marker.p);

            if (at != NULL && !is_at_or_below(other, checked))
                error_list_add(&checked->report.errors, (int)strtol(at + marker.n, NULL, 10),
                               "%.*salso defined at " STR_FMT ":%d; choose another name",
                               (int)(at - e->text), e->text, STR_ARG(other->name), e->line);
        }
    }
}

static bool print_affected(const struct loaded *l, struct config_file *checked, struct arena *a)
{
    bool good = true;

    if (checked->report.errors.n == 0)
        add_name_conflicts(l->c, checked, a);
    for (size_t i = 0; i < l->c->files_n; i++) {
        if (is_at_or_below(l->c->files[i], checked))
            good = print_file(l, l->c->files[i]) && good;
    }
    return good;
}

static bool check_alone(const struct named_file *f, const struct check *check, struct arena *a)
{
    struct loaded l = {.check = check};
    bool good;

    l.c = global_files_load_alone(
        f->path, f->kind == CONFIG_OF_USERS,
        &(struct config_load_options){.mode = check->mode, .zones = cli_zones()});
    error_list_add_note(&l.c->files[0]->report.warnings, 0,
                        "the file was checked by itself; pass --global.config to also check it "
                        "against the files above it");
    good = print_affected(&l, l.c->files[0], a);
    loaded_clear(&l);
    return good;
}

/* The file may be a copy from the team's own repository. In that case it replaces the file that its
 * team is delegated to. */
static bool check_in_context(const struct named_file *f, const struct named_file *global,
                             const struct check *check, struct arena *a)
{
    struct config_load_options options = {.substitute_team = STR_EMPTY};
    struct str team = team_named_in(f, a);
    const struct context *x = get_context(f, global, options, check);
    struct config_file *found = find_file(x, f->path);

    if (x != NULL && found == NULL && team.n > 0) {
        options.substitute_team = team;
        options.substitute_path = str_from(f->path);
        x = get_context(f, global, options, check);
        found = find_file(x, f->path);
    }
    if (x == NULL)
        return false;
    if (found != NULL) {
        found->report.name = str_from(f->path);
        return print_affected(&x->l, found, a);
    }
    if (team.n == 0)
        return check_alone(f, check, a);
    (void)printf("Checking '%s'  FAILED: %s has no delegated team \"" STR_FMT
                 "\", or the file that declares the team has errors\n",
                 f->path, global->path, STR_ARG(str_sub(team, 0, 70)));
    return false;
}

bool check_team_file(const struct named_file *f, const struct check *check)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct named_file global = read_context(f, check, a);
    bool good =
        global.path != NULL ? check_in_context(f, &global, check, a) : check_alone(f, check, a);

    buf_clear(&global.text);
    return good;
}

/* A team file on the command line replaces the file of its team, as in check_in_context. */
static struct config_load_options scenario_options(const struct check *check, struct arena *a)
{
    VEC_EACH (&check->files, const struct named_file, f) {
        if (f->kind == CONFIG_OF_TEAM && check->files.of_kind[CONFIG_OF_TEAM] == 1)
            return (struct config_load_options){.substitute_team = team_named_in(f, a),
                                                .substitute_path = str_from(f->path)};
    }
    return (struct config_load_options){.substitute_team = STR_EMPTY};
}

bool check_scenarios(const struct named_file *f, const struct check *check,
                     struct config_report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct named_file global = read_context(f, check, a);
    struct buf out CLEARED = BUF_EMPTY;
    const struct context *x =
        global.path != NULL ? get_context(f, &global, scenario_options(check, a), check) : NULL;
    bool good = global.path == NULL || x != NULL;

    if (good) {
        const struct scenario_env env = {.config = x != NULL ? x->l.c : NULL,
                                         .zones = cli_template_zones(),
                                         .now_wall_ms = clock_wall_ms()};

        if (global.path == NULL)
            error_list_add_note(&report->warnings, 0,
                                "the scenarios were not run; also pass global.yml");
        if (scenarios_run(buf_str(&f->text), &env, report, &out) > 0)
            error_list_add(&report->errors, 0, "not all scenarios pass");
        good = print_result(f, report, check->strict);
        (void)fwrite(out.p, 1, out.n, stdout);
    }
    buf_clear(&global.text);
    return good;
}

/* ---- users that other files refer to ---- */

struct user_search {
    const char *missing_in; /* The first global.yml that lacks the user, or NULL. */
    bool is_found;          /* Whether any global.yml has the user. */
};

static struct user_search search_user(struct str name, const struct check *check, struct arena *a)
{
    struct user_search ret = {0};

    for (size_t i = 0; i < check->files.n; i++) {
        const struct named_file *global = &check->files.v[i];
        const struct context *x;

        if (global->kind != CONFIG_OF_GLOBAL)
            continue;
        x = cached_context(&check->contexts->named[i], global, (struct config_load_options){0},
                           check);
        if (x->errors.n > 0)
            continue;
        if (login_owner(x->l.c, name, a).n > 0)
            ret.is_found = true;
        else if (ret.missing_in == NULL)
            ret.missing_in = global->path;
    }
    return ret;
}

static size_t count_of(const struct yaml_node *n, enum yaml_kind kind)
{
    return n != NULL && n->kind == kind ? n->n : 0;
}

static struct str scalar_at(const struct yaml_node *map, const char *key)
{
    const struct yaml_node *n = yaml_find(map, key);

    return n != NULL && n->kind == YAML_SCALAR ? n->text : STR_EMPTY;
}

static const struct receiver *find_receiver(struct step_receivers all, struct str name)
{
    const struct receiver *r = all.federation != NULL ? receivers_find(all.federation, name) : NULL;

    return r == NULL && all.alertmanager != NULL ? receivers_find(all.alertmanager, name) : r;
}

/* Several global.yml files can belong to different installations, so the contacts are checked only
 * if there is one. */
static void check_roster(const struct yaml_node *recipient, struct str site,
                         struct step_receivers receivers, const struct check *check,
                         struct error_list *warnings)
{
    struct str schedule = scalar_at(recipient, "schedule"),
               user = scalar_at(recipient, "roster_user");
    const struct roster_recipient to = {site, schedule, user,
                                        find_receiver(receivers, scalar_at(recipient, "receiver")),
                                        recipient->line};
    const char *missing_in = NULL;

    if (schedule.n == 0 && user.n == 0)
        return;
    for (size_t i = 0; i < check->files.n; i++) {
        const struct named_file *global = &check->files.v[i];
        const struct context *x;

        if (global->kind != CONFIG_OF_GLOBAL)
            continue;
        x = cached_context(&check->contexts->named[i], global, (struct config_load_options){0},
                           check);
        if (x->errors.n > 0)
            return;
        if (site_roster_lists(x->l.c, site, schedule, user)) {
            if (check->files.of_kind[CONFIG_OF_GLOBAL] == 1)
                check_roster_contacts(x->l.c, &to, warnings);
            return;
        }
        missing_in = global->path;
    }
    if (missing_in != NULL)
        error_list_add(warnings, recipient->line,
                       "\"%.70s\" is not in this site's roster; list it under rosters in %s, or "
                       "change the standby step",
                       schedule.n > 0 ? schedule.p : user.p, missing_in);
}

/* A user whom only some global.yml files lack gets a note, because the files can belong to
 * different installations. */
void check_step_users(const struct yaml_node *root, struct step_receivers receivers,
                      const struct check *check, struct arena *a, struct error_list *warnings)
{
    const struct yaml_node *steps = yaml_find(yaml_find(root, "standby"), "steps");

    for (size_t n = 0; n < count_of(steps, YAML_LIST); n++) {
        const struct yaml_node *notify = yaml_find(steps->items[n], "notify");

        for (size_t k = 0; k < count_of(notify, YAML_LIST); k++) {
            const struct yaml_node *user = yaml_find(notify->items[k], "user");
            struct user_search s;

            check_roster(notify->items[k], scalar_at(root, "site"), receivers, check, warnings);
            if (user == NULL || user->kind != YAML_SCALAR)
                continue;
            s = search_user(user->text, check, a);
            if (s.missing_in != NULL)
                (s.is_found ? error_list_add_note : error_list_add)(
                    warnings, user->line,
                    "standby step %zu pages \"%.70s\", who is not a user in %s, so the global tier "
                    "ignores their acknowledgements; add the user or change the step",
                    n + 1, user->text.p, s.missing_in);
        }
    }
}

/* Adds notes instead of warnings, because a login can be shared or belong to a sender. */
static void check_logins(const struct yaml_node *map, const char *what, const struct check *check,
                         struct arena *a, struct error_list *warnings)
{
    for (size_t i = 0; i < count_of(map, YAML_MAP); i++) {
        struct user_search s = search_user(map->keys[i], check, a);

        if (s.missing_in != NULL)
            error_list_add_note(warnings, map->key_lines[i],
                                "\"" STR_FMT "\" has a %s here, but is not a user or an account in "
                                "%s; if this person has left, remove the entry",
                                STR_ARG(str_sub(map->keys[i], 0, 70)), what, s.missing_in);
    }
}

/* Reads the YAML tree instead of the loaded configuration, which has no line numbers. */
void check_user_references(const struct named_file *f, const struct check *check,
                           struct error_list *warnings)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct error_list ignored CLEARED_ERRORS = {0};
    struct yaml_node *root;

    if (f->kind == CONFIG_OF_WEB && yaml_parse(buf_str(&f->text), a, &root, &ignored) == 0) {
        check_logins(yaml_find(root, "basic_auth_users"), "password", check, a, warnings);
        check_logins(yaml_find(yaml_find(root, "access"), "roles"), "role", check, a, warnings);
    }
}

/* ---- hubs ---- */

/* Returns the path of a global.yml that does not permit the site, or NULL if any of them may permit
 * it, because the files can belong to different installations. */
static const char *find_forbidding_file(struct str hub, struct str site, const struct check *check)
{
    const char *path = NULL;

    for (size_t i = 0; i < check->files.n; i++) {
        const struct named_file *global = &check->files.v[i];
        const struct context *x;

        if (global->kind != CONFIG_OF_GLOBAL)
            continue;
        x = cached_context(&check->contexts->named[i], global, (struct config_load_options){0},
                           check);
        if (x->errors.n > 0 || hub_permits(x->l.c, hub, site))
            return NULL;
        path = global->path;
    }
    return path;
}

void check_hub_permission(struct str hub, const struct hub_sites *listed, int line,
                          const struct check *check, struct error_list *warnings)
{
    struct buf names CLEARED = BUF_EMPTY;
    struct short_list list = {.out = &names, .max = SITES_NAMED_MAX};
    const char *path = NULL;

    for (size_t i = 0; i < listed->sites_n; i++) {
        struct str site = listed->sites[i];
        const char *file = str_eq(site, hub) ? NULL : find_forbidding_file(hub, site, check);

        if (file == NULL)
            continue;
        path = file;
        short_list_add(&list, site);
    }
    short_list_end(&list);
    if (path != NULL)
        error_list_add(warnings, line,
                       "hub " STR_FMT " is not permitted to report for " STR_FMT
                       ", so those alerts page as the hub's own; add the sites to hubs in %s",
                       STR_ARG(hub), STR_ARG(buf_str(&names)), path);
}
