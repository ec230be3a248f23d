#include "global/core/config/edit_overlay/conflicts.h"

#include "common/base/arrays.h"
#include "common/base/text/short_list.h"
#include "global/core/config/edit_overlay/scope.h"
#include "global/core/config/schedule_teams.h"

#define NAMES_SHOWN_MAX 10

struct str edit_key_phrase(struct edit_key key, struct arena *a)
{
    struct str setting = key.setting;

    if (key.kind == RECORD_PASSWORD)
        return arena_fmt(a, "the password of " STR_FMT, STR_ARG(key.name));
    if (key.kind == RECORD_PERSON || key.kind == RECORD_ONBOARDING)
        return arena_fmt(a, "the new user " STR_FMT, STR_ARG(key.name));
    if (key.kind == RECORD_MEMBER)
        return arena_fmt(a, "the membership of " STR_FMT " in team " STR_FMT, STR_ARG(key.name),
                         STR_ARG(setting));
    if (edit_contact_key(key).n > 0)
        setting = arena_fmt(a, STR_FMT " contact", STR_ARG(edit_contact_key(key)));
    else if (str_eq_c(setting, "notify"))
        setting = STR("notification rules");
    else if (key.kind == EDIT_USER)
        setting = str_eq_c(setting, "full_name") ? STR("full name") : STR("time zone");
    return arena_fmt(a, "the " STR_FMT " of %s " STR_FMT, STR_ARG(setting),
                     edit_kind_name(key.kind), STR_ARG(key.name));
}

bool edit_is_orphaned(const struct global_config *c, struct edit_key key)
{
    return key.kind != EDIT_USER && config_allows_editing(c, key.kind) &&
           !config_has_object(c, key.kind, key.name);
}

bool edit_awaits_confirmation(const struct global_config *c, const struct edit *e)
{
    return e->needs_confirmation && config_allows_editing(c, e->key.kind) &&
           config_has_object(c, e->key.kind, e->key.name);
}

bool edit_has_lapsed(const struct global_config *c, const struct applied_edit *e)
{
    return e->state == EDIT_UNUSABLE || edit_is_orphaned(c, e->edit.key);
}

struct names {
    struct str *v;
    size_t n, cap;
};

static void add_person(struct names *names, const struct person *p, struct arena *a)
{
    if (p != NULL && !p->is_missing)
        *ARENA_PUSH(a, names) = p->user.name;
}

static void add_schedule(struct names *names, const struct schedule *s, struct arena *a)
{
    for (size_t i = 0; s != NULL && i < s->layers_n; i++) {
        for (size_t k = 0; k < s->layers[i].people_n; k++)
            add_person(names, s->layers[i].people[k], a);
    }
}

static void add_policy(struct names *names, const struct team *t, struct arena *a)
{
    for (size_t i = 0; i < t->policy->steps_n; i++) {
        for (size_t k = 0; k < t->policy->steps[i].targets_n; k++) {
            const struct policy_target *target = &t->policy->steps[i].targets[k];
            const struct team_role *role =
                target->kind == TARGET_ROLE ? team_role(t, target->role) : NULL;
            const struct schedule *s = role != NULL ? role->schedule : target->schedule;

            add_person(names, role != NULL ? role->person : target->person, a);
            if (s != NULL)
                *ARENA_PUSH(a, names) = arena_fmt(a, "schedule " STR_FMT, STR_ARG(s->name));
        }
    }
}

/* Returns the sorted names of the recipients in a setting. */
static struct names people_in(const struct global_config *c, struct edit_key key, struct arena *a)
{
    struct names names = {.n = 0};

    if (key.kind == EDIT_SCHEDULE)
        add_schedule(&names, global_config_find_schedule(c, key.name), a);
    if (key.kind == EDIT_TEAM)
        add_policy(&names, global_config_find_team(c, key.name), a);
    if (names.n > 1)
        qsort(names.v, names.n, sizeof(*names.v), order_by_str);
    return names;
}

static void add_difference(struct buf *b, const char *opening, struct names in, struct names except)
{
    struct short_list list = {.out = b, .max = NAMES_SHOWN_MAX, .opening = opening};

    for (size_t i = 0; i < in.n; i++) {
        if (i > 0 && str_eq(in.v[i], in.v[i - 1]))
            continue;
        if (except.n > 0 &&
            bsearch(&in.v[i], except.v, except.n, sizeof(*in.v), order_by_str) != NULL)
            continue;
        short_list_add(&list, in.v[i]);
    }
    short_list_end(&list);
    if (list.n > 0)
        buf_add_char(b, '.');
}

struct str edit_describe_conflict(const struct global_config *c, const struct applied_edit *e,
                                  struct arena *a)
{
    static const char *const effects[EDIT_STATES] = {[EDIT_PARTIAL] = "applies only in part",
                                                     [EDIT_UNUSABLE] =
                                                         "has been replaced by the file's value",
                                                     [EDIT_DORMANT] = "is dormant"};
    const struct edit_key key = e->edit.key;
    struct buf b = BUF_EMPTY;

    if (e->state != EDIT_ACTIVE)
        buf_add_fmt(&b, "The edit of %s by %s %s, because %s.", edit_key_phrase(key, a).p,
                    e->edit.author.p, effects[e->state], e->problem.p);
    if (edit_is_orphaned(c, key))
        buf_add_fmt(&b, " If it was renamed, run \"tocsinctl edit move %s/%s NEW_NAME\".",
                    edit_kind_name(key.kind), key.name.p);
    if (edit_awaits_confirmation(c, &e->edit))
        buf_add_fmt(&b, " If it is the same person, run \"tocsinctl edit confirm user/%s\".",
                    key.name.p);
    if (e->file_changed && e->state != EDIT_UNUSABLE) {
        struct names edited = people_in(c, key, a), in_file = people_in(config_of_files(c), key, a);

        buf_add_fmt(&b, "%sThe files have changed %s, but the edit by %s still applies.",
                    b.n > 0 ? " " : "", edit_key_phrase(key, a).p, e->edit.author.p);
        add_difference(&b, " The edit omits ", in_file, edited);
        add_difference(&b, " The edit retains ", edited, in_file);
        if (key.kind == EDIT_TEAM && global_config_find_team(c, key.name)->policy->trial)
            buf_add_fmt(&b, " The edit is a trial policy, which wakes no one.");
    }
    return buf_take(&b, a);
}

struct str shadowed_person_describe(const struct global_config *c, const struct recorded_person *r,
                                    struct arena *a)
{
    const struct config_file *f = global_config_unedited_user(c, r->name)->file;

    return arena_fmt(
        a,
        "%s defines the user %s, whom %s has already added to team %s. The file's user "
        "gets only their shifts, and none of their contacts, memberships or passwords. If it is "
        "the same person, run \"tocsinctl users forget %s\". Otherwise rename the file's user.",
        f != NULL ? f->name.p : "global.yml", r->name.p, r->author.p, r->team.p, r->name.p);
}

const struct team *edit_team(const struct global_config *c, struct edit_key key)
{
    const struct config_file *file = config_file_of_setting(c, key);

    if (!config_has_object(c, key.kind, key.name))
        return c->root;
    if (key.kind == EDIT_TEAM)
        return global_config_find_team(c, key.name);
    if (key.kind == EDIT_SCHEDULE)
        return schedule_next_owner(c, global_config_find_schedule(c, key.name), NULL);
    return file != NULL ? file->team : c->root;
}
