/* Parses and validates a team file or a user file. */
#include "common/base/hash.h"
#include "common/base/text/text_encoding.h"
#include "global/core/config/delegation/tree_internal.h"
#include "global/core/config/logins.h"
#include "global/core/config/permissions.h"

#define SHOWN(s) STR_ARG(str_sub((s), 0, 70))

struct team_file {
    struct global_config part;
    struct team team; /* The settings of the delegated team. */
};

static void parse_roles(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    team_roles_parse(l, n, &((struct team_file *)ret)->team);
}

#define KEYS_OF struct team_file
#define USERS_KEY(...) \
    KEY_LIST(users, part.users, SECTIONS, __VA_ARGS__, .max = TEAM_FILE_ITEMS_MAX, \
             .section = &user_section)

/* The keys are parsed in this order, so each key may refer to the keys above it. */
static const struct config_field team_fields[] = {
    KEY_AT(team, team.name, STR, "Name of the team that is delegated to this file.",
           .required = true),
    KEY_AT(receivers, part.receivers, CUSTOM,
           "Receivers that this file and the files below it can use. They inherit defaults from "
           "the `global` section of `global.yml`.",
           .type = "list of [receivers](#receivers)", .parse = receivers_parse),
    USERS_KEY("Users whom this file and the files below it can page."),
    KEY_WHOLE(user_files, CUSTOM,
              "Files that each contain a `users` list with further users. File names can contain "
              "wildcards.",
              .type = "list of strings", .parse = user_files_parse),
    KEY_LIST(schedules, part.schedules, SECTIONS,
             "On-call schedules that this file and the files below it can use.",
             .max = TEAM_FILE_ITEMS_MAX, .section = &schedule_section),
    KEY_LIST(escalation_policies, part.policies, SECTIONS,
             "Escalation policies that this file and the files below it can use.",
             .max = TEAM_FILE_ITEMS_MAX, .section = &policy_section),
    KEY_AT(escalation_policy, team.policy, CUSTOM,
           "Name of the team's escalation policy, which is defined in this file or in a file above "
           "it.",
           .type = "policy name", .required = true, .parse = team_policy_parse),
    KEY_WHOLE(roles, CUSTOM,
              "Roles of the team. Each role name maps to the name of a receiver, user or schedule.",
              .type = "map of strings", .parse = parse_roles),
    KEY_AT(members, team.members, STR_LIST, "Login names of the team's members."),
    KEY_AT(support_hours, team.support_hours, SECTION_REF,
           "Hours during which the team provides support. Defaults to the parent team's support "
           "hours.",
           .section = &support_hours_section),
    KEY_LIST(teams, part.teams, SECTIONS,
             "Subteams. They can own only alerts that are delegated to this file.",
             .max = TEAM_FILE_ITEMS_MAX, .section = &team_section),
    KEY_LIST(rules, part.rules, SECTIONS,
             "Rules for the alerts that are delegated to this file. They take precedence over the "
             "rules in the files above it.",
             .max = TEAM_FILE_ITEMS_MAX, .section = &rule_section),
    KEY_AT(inhibit_rules, part.inhibit_rules, CUSTOM,
           "Inhibition rules that can only inhibit incidents of this team and its subteams.",
           .type = "list", .section = &inhibit_section, .parse = inhibit_rules_parse),
    KEY_AT(heartbeats, part.heartbeats, CUSTOM,
           "Heartbeat monitors for the team's jobs. Their labels must assign them to this team or "
           "one of its subteams.",
           .type = "list", .section = &monitor_job_section, .parse = monitor_jobs_parse),
    KEY_AT(templates, part.template_files, STR_LIST,
           "Template files for the receivers in this file and in the files below it. File names "
           "can contain wildcards."),
};
const struct config_section team_file_section = {"a team file", KEYS(team_fields)};

static const struct config_field user_fields[] = {
    USERS_KEY("Users, in the same format as in `global.yml`.")};
const struct config_section user_file_section = {"a user file", KEYS(user_fields)};

/* Loads the keys. The loader's part moves into the result, because the keys fill both. */
static struct team_file *load_keys(struct load *d, const struct yaml_node *root,
                                   const struct config_section *section)
{
    struct team_file *f = ARENA_NEW(d->l.base.arena, struct team_file);

    f->part = *d->l.c;
    d->l.c = &f->part;
    config_load(&d->l.base, root, section, f);
    global_loader_note_origins(&d->l, root);
    return f;
}

static int line_of(const struct yaml_node *root, const char *key)
{
    const struct yaml_node *n = yaml_find(root, key);

    return n != NULL ? n->line : 0;
}

void user_file_load(struct load *d, const struct yaml_node *root)
{
    (void)load_keys(d, root->kind == YAML_NULL ? NULL : root, &user_file_section);
    people_check(&d->l);
    logins_check(&d->l);
    urgency_check(&d->l);
    if (d->l.file->parent != NULL && d->l.base.errors->n == 0)
        credentials_check_users(d);
}

/* ---- the delegated scope ---- */

static bool is_in_scope(const struct load *d, struct labels labels)
{
    for (const struct config_file *f = d->l.file; f != NULL; f = f->parent) {
        if (team_owner(f->parent != NULL ? f->parent->part : d->tree->root, labels) != f->team)
            return false;
    }
    return true;
}

static void check_heartbeat(struct load *d, const struct monitor_rule *m)
{
    static const char *const alertnames[] = {MONITOR_ALERTNAME, JOB_FAILED_ALERTNAME};
    struct buf owns CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < ARRAY_SIZE(alertnames); i++) {
        if (is_in_scope(d, monitor_job_labels(m, m->name, str_from(alertnames[i]), d->tree->arena)))
            continue;
        matchers_add_text(&owns, &d->l.c->root->owns);
        config_error(&d->l.base, m->line,
                     "heartbeat monitor \"" STR_FMT "\" would page another team; set \"labels\" so "
                     "that they match " STR_FMT,
                     SHOWN(m->name), STR_ARG(str_sub(buf_str(&owns), 0, 200)));
        return;
    }
}

static void check_scope(struct load *d)
{
    const struct global_config *c = d->l.c;

    for (size_t i = 0; i < c->rules_n; i++)
        (void)scope_restrict(&d->l, &c->rules[i].matchers, "rule", c->rules[i].name,
                             c->rules[i].line);
    for (size_t i = 0; i < c->inhibitions_n; i++)
        (void)scope_restrict(&d->l, &c->inhibitions[i].rule->target,
                             "the target of inhibition rule", c->inhibitions[i].name,
                             c->inhibitions[i].line);
    for (size_t i = 0; i < c->heartbeats.n && !d->tree->is_alone; i++)
        check_heartbeat(d, &c->heartbeats.v[i]);
    /* A page's target has the form USER/RECEIVER, so a slash could capture another team's pages. */
    for (size_t i = 0; i < c->receivers.n; i++)
        (void)global_name_check(&d->l, c->receivers.v[i].line, "receiver", c->receivers.v[i].name);
}

/* ---- templates ---- */

static const struct template_set *templates_above(const struct load *d)
{
    for (const struct config_file *f = d->l.file->parent; f != NULL; f = f->parent) {
        if (f->part->templates != NULL)
            return f->part->templates;
    }
    return d->tree->root->templates;
}

static void add_template_file(struct load *d, int line, struct str path)
{
    struct err err = {0};
    struct str text;
    int bad_line;

    if (!load_read(d, line, path, &text))
        return;
    d->l.c->content_hash = xxh64(text.p, text.n, d->l.c->content_hash);
    if (text_file_decode(text, d->l.base.arena, &text, &bad_line, &err) < 0 ||
        template_set_add(d->l.c->templates, str_sub(path, path_directory(path).n, path.n), text,
                         &err) < 0)
        config_error(&d->l.base, line, STR_FMT ": %s", STR_ARG(path), err.text);
}

static void load_templates(struct load *d, int line)
{
    struct global_config *c = d->l.c;
    const struct template_set *set = templates_above(d);
    struct config_file *top = unconst(d->l.file);
    size_t files_n = 0;

    if (c->template_files.n > 0)
        set = c->templates = template_set_derive(set);
    for (size_t i = 0; i < c->template_files.n && files_n <= TEMPLATE_FILES_MAX; i++) {
        struct str_list paths = load_list(d, line, c->template_files.v[i]);

        files_n += paths.n;
        for (size_t k = 0; k < paths.n && files_n <= TEMPLATE_FILES_MAX; k++)
            add_template_file(d, line, paths.v[k]);
    }
    if (files_n > TEMPLATE_FILES_MAX)
        config_error(&d->l.base, line, "too many template files (maximum %d)", TEMPLATE_FILES_MAX);
    while (top->parent != NULL)
        top = unconst(top->parent);
    for (size_t i = 0; i < c->receivers.n; i++) {
        for (size_t k = 0; k < c->receivers.v[i].n; k++) {
            struct receiver_integration *to = unconst(&c->receivers.v[i].v[k]);

            to->templates = set;
            to->templates_ready_mono_us = &top->templates_ready_mono_us;
        }
    }
}

/* ---- the whole file ---- */

/* Returns false if this is not the team's file. Its contents are then not examined, so that error
 * messages cannot reveal another file. */
static bool check_team_name(struct load *d, const struct yaml_node *root, struct team *team)
{
    const struct yaml_node *name = yaml_find(root, "team");

    if (d->tree->is_alone && name != NULL && name->kind == YAML_SCALAR)
        team->name = arena_str(d->tree->arena, name->text);
    if (name != NULL && name->kind == YAML_SCALAR && str_eq(name->text, team->name))
        return true;
    config_error(&d->l.base, name != NULL ? name->line : 1,
                 "the file must contain \"team: " STR_FMT "\", which names the team that is "
                 "delegated to it",
                 STR_ARG(team->name.n > 0 ? team->name : STR("NAME")));
    return false;
}

void team_file_load(struct load *d, const struct yaml_node *root, struct team *team)
{
    const struct team_file *f;

    if (!check_team_name(d, root, team))
        return;
    f = load_keys(d, root, &team_file_section);
    d->l.c->root = team;
    team->roles = f->team.roles;
    team->roles_n = f->team.roles_n;
    team->members = f->team.members;
    team->support_hours = f->team.support_hours;
    if (f->team.policy != NULL) {
        team->policy = f->team.policy;
        team->inherits_policy = false;
        team_check_policy(&d->l, team, line_of(root, "escalation_policy"));
    } else if (d->l.base.errors->n == 0) {
        config_error(&d->l.base, line_of(root, "escalation_policy"), "escalation_policy is empty");
    }
    permissions_check_members(&d->l, team, line_of(root, "members"));
    global_loader_check(&d->l, 0);
    load_check_delegations(d);
    load_templates(d, line_of(root, "templates"));
    if (d->l.base.errors->n > 0)
        return;
    check_scope(d);
    credentials_check_receivers(d, yaml_find(root, "receivers"));
    credentials_check_users(d);
}
