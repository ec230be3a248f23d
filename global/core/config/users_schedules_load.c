/* Parses and validates the `users` and `schedules` sections of global.yml. */
#include "common/base/text/typo.h"
#include "global/core/config/local_time.h"
#include "global/core/config/sections.h"

#include <errno.h>
#include <stdlib.h>

#define SHOWN(s) STR_ARG(str_sub((s), 0, 70))

/* ---- users ---- */

static void parse_receiver(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct global_config *c = ((struct global_loader *)l)->c;
    struct str name = config_str(l, n, "receiver");
    const struct receiver **to = ret;

    *to = receivers_find(&c->receivers, name);
    if (global_receiver_problem(*to) != NULL)
        config_error(l, n->line, "%s receiver \"" STR_FMT "\"", global_receiver_problem(*to),
                     SHOWN(name));
}

#define KEYS_OF struct user_rule
static const struct config_field rule_fields[] = {
    KEY(receiver, CUSTOM, "Its fields may name the user's contacts: `{{ .User.email }}`.",
        .type = "name of a receiver", .required = true, .parse = parse_receiver),
    KEY_AT(after, after_ms, DURATION,
           "So long after the user was paged, unless somebody has acknowledged by then.",
           .fallback = "0", .max = USER_AFTER_MS_MAX),
};
static const struct config_section notify_section = {"notify", KEYS(rule_fields),
                                                     .line = offsetof(struct user_rule, line)};

#undef KEYS_OF
#define KEYS_OF struct person
static const struct config_field user_fields[] = {
    KEY_AT(name, user.name, STR, "Unique.", .required = true),
    KEY_AT(contacts, user.contacts, MAP,
           "Free keys: `email`, `phone`, `slack` … Receivers' templates see them in `.User`."),
    KEY_AT(time_zone, user.time_zone, STR,
           "Messages to this user have times by its clock, instead of the tier's `time_zone`."),
    KEY_LIST(notify, rules, SECTIONS, "How this user is paged.", .required = true, .min = 1,
             .max = USER_RULES_MAX, .section = &notify_section),
    KEY(calendar, STR, "Any text; another one gives the user's calendar another secret address."),
};
const struct config_section user_section = {"user", KEYS(user_fields),
                                            .line = offsetof(struct person, line)};

static void check_contacts(struct global_loader *l, const struct person *p)
{
    LABELS_EACH (&p->user.contacts, it) {
        if (str_eq_c(it->name, "name"))
            config_error(&l->base, p->line,
                         "user \"" STR_FMT "\": no contact can be called name: that is what "
                         "templates call the user",
                         SHOWN(p->user.name));
        else if (!label_name_valid_classic(it->name))
            config_error(&l->base, p->line,
                         "user \"" STR_FMT "\": a contact is named by letters, digits and _, for "
                         "templates to find it, not \"" STR_FMT "\"",
                         SHOWN(p->user.name), SHOWN(it->name));
        else if (it->value.n == 0)
            config_error(&l->base, p->line, "user \"" STR_FMT "\": contact " STR_FMT " is empty",
                         SHOWN(p->user.name), SHOWN(it->name));
    }
}

static void check_user(struct global_loader *l, const struct person *p)
{
    int64_t first_ms = USER_AFTER_MS_MAX;

    if (p->user.name.n == 0 || !global_name_check(l, p->line, "user", p->user.name))
        return;
    check_contacts(l, p);
    for (size_t i = 0; i < p->rules_n; i++)
        first_ms = min_i64(first_ms, p->rules[i].after_ms);
    if (p->rules_n > 0 && first_ms > 0)
        config_warn(&l->base, p->rules[0].line,
                    "user \"" STR_FMT "\" is not notified before %lld s have passed",
                    SHOWN(p->user.name), (long long)(first_ms / MS_PER_S));
}

static int cmp_person(const void *pa, const void *pb)
{
    const struct person *a = *(const struct person *const *)pa;
    const struct person *b = *(const struct person *const *)pb;
    int c = str_cmp(a->user.name, b->user.name);

    return c != 0 ? c : a < b ? -1 : a > b; /* Equal names stay in file order. */
}

static void sort_users(struct global_loader *l)
{
    size_t n = l->c->users_n;
    const struct person **v = ARENA_ARRAY(l->base.arena, const struct person *, n);

    for (size_t i = 0; i < n; i++)
        v[i] = &l->c->users[i];
    if (n > 1)
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): the array elements are pointers */
        qsort(v, n, sizeof(*v), cmp_person);
    l->c->users_by_name = v;
}

const struct person *global_loader_find_user(struct global_loader *l, struct str name)
{
    if (l->c->users_by_name == NULL) /* Build the index on first use. */
        sort_users(l);
    return global_config_find_user(l->c, name);
}

const struct person *global_loader_user(struct global_loader *l, int line, struct str name)
{
    const struct person *p = global_loader_find_user(l, name);

    if (p != NULL || name.n == 0)
        return p;
    for (size_t i = 0; i < l->c->users_n && l->base.errors->left_out == 0; i++) {
        if (word_is_typo(name, l->c->users[i].user.name) ||
            str_eq_nocase(name, l->c->users[i].user.name))
            p = &l->c->users[i];
    }
    if (p != NULL)
        config_error(&l->base, line, "undefined user \"" STR_FMT "\"; is " STR_FMT " meant?",
                     SHOWN(name), SHOWN(p->user.name));
    else
        config_error(&l->base, line, "undefined user \"" STR_FMT "\"", SHOWN(name));
    return NULL;
}

/* ---- schedules ---- */

static void parse_users(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str_list names = config_str_list(l, n, "users");
    struct schedule_layer *layer = ret;
    const struct person **v;

    if (names.n > LAYER_USERS_MAX) {
        config_error(l, n->line, "users: more than %d", LAYER_USERS_MAX);
        return;
    }
    v = ARENA_ARRAY(l->arena, const struct person *, names.n);
    for (size_t i = 0; i < names.n; i++) {
        v[i] = global_loader_user((struct global_loader *)l, n->items[i]->line, names.v[i]);
        if (v[i] == NULL && names.v[i].n == 0)
            config_error(l, n->items[i]->line, "users: one has no name");
    }
    layer->people = v;
    layer->people_n = names.n;
}

static void parse_start(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str text = config_str(l, n, "start");

    if (!local_time_parse(text, ret))
        config_error(l, n->line, "start \"" STR_FMT "\" is no local time such as 2026-01-05 09:00",
                     SHOWN(text));
}

static int check_layer(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct schedule_layer *layer = config;

    if (layer->people_n == 0)
        return err_set(err, -EINVAL, "a layer has no users: nobody would ever be on call by it");
    if (layer->people_n > 1 && layer->start_local_ms == 0)
        return err_set(err, -EINVAL,
                       "a layer of several users needs start: when the first one's turn begins, "
                       "such as 2026-01-05 09:00");
    if (layer->every_ms % MS_PER_MIN != 0)
        return err_set(err, -EINVAL, "every must be whole minutes");
    return 0;
}

#undef KEYS_OF
#define KEYS_OF struct schedule_layer
static const struct config_field layer_fields[] = {
    KEY_WHOLE(users, CUSTOM, "On call one after the other; a name may come again.",
              .type = "list of names", .required = true, .parse = parse_users),
    KEY_AT(start, start_local_ms, CUSTOM,
           "When the first turn begins, by the clock of `time_zone`: `2026-01-05 09:00`. Nobody is "
           "on call before. Not needed for a single user.",
           .type = "date and time", .parse = parse_start),
    KEY_AT(every, every_ms, DURATION,
           "How long a turn lasts, by the same clock: turns of a day or a week change at the same "
           "hour all year round.",
           .fallback = "1w", .min = TURN_MS_MIN, .max = TURN_MS_MAX),
    KEY_AT(time_intervals, time_intervals, CUSTOM,
           "The layer has somebody only then; entries as in Alertmanager's "
           "[time_intervals](#time_intervals), but in `time_zone` unless they have a location.",
           .type = "list", .parse = interval_entries_load),
};
static const struct config_section layer_section = {"layer", KEYS(layer_fields),
                                                    .line = offsetof(struct schedule_layer, line),
                                                    .check = check_layer};

#undef KEYS_OF
#define KEYS_OF struct schedule
static const struct config_field schedule_fields[] = {
    KEY(name, STR, "Unique.", .required = true),
    KEY(time_zone, STR, "A name of the tz database, such as Europe/Berlin, or UTC.",
        .required = true),
    KEY_LIST(layers, layers, SECTIONS, "Rotations; the last one that has somebody holds.",
             .required = true, .min = 1, .max = SCHEDULE_LAYERS_MAX, .section = &layer_section),
    KEY(calendar, STR,
        "Any text; another one gives the schedule's calendar another secret address."),
};
const struct config_section schedule_section = {"schedule", KEYS(schedule_fields),
                                                .line = offsetof(struct schedule, line)};

static void warn_if_local(struct global_loader *l, const struct schedule *s, struct str zone,
                          int line)
{
    if (str_eq_c(zone, "Local") || str_eq_c(zone, "localtime"))
        config_warn(&l->base, line,
                    "schedule \"" STR_FMT "\": the time zone " STR_FMT
                    " depends on the host, so nodes can disagree about who "
                    "is on call; use a name such as Europe/Berlin",
                    STR_ARG(s->name), STR_ARG(zone));
}

static void check_schedule(struct global_loader *l, const struct schedule *s)
{
    if (s->name.n == 0 || !global_name_check(l, s->line, "schedule", s->name))
        return;
    if (global_config_find_schedule(l->c, s->name) != s)
        config_error(&l->base, s->line, "schedule \"" STR_FMT "\" is not unique", STR_ARG(s->name));
    warn_if_local(l, s, s->time_zone, s->line);
    for (size_t i = 0; i < s->layers_n; i++) {
        const struct named_interval *only = &s->layers[i].time_intervals;

        for (size_t k = 0; k < only->n; k++) {
            warn_if_local(l, s, only->v[k].location, only->v[k].line);
            if (only->v[k].location.n == 0)
                only->v[k].location = s->time_zone;
            if (!interval_possible(&only->v[k]))
                config_warn(&l->base, only->v[k].line,
                            "schedule \"" STR_FMT "\": this time interval never holds",
                            STR_ARG(s->name));
        }
    }
}

void people_check(struct global_loader *l)
{
    const struct global_config *c = l->c;

    if (c->users_by_name == NULL)
        sort_users(l);
    for (size_t i = 0; i < c->users_n; i++)
        check_user(l, &c->users[i]);
    for (size_t i = 1; i < c->users_n; i++) {
        const struct person *a = c->users_by_name[i - 1], *b = c->users_by_name[i];

        if (a->user.name.n > 0 && str_eq(a->user.name, b->user.name))
            config_error(&l->base, b->line,
                         "user \"" STR_FMT "\" is not unique: line %d has one of that name",
                         SHOWN(b->user.name), a->line);
    }
    for (size_t i = 0; i < c->schedules_n; i++)
        check_schedule(l, &c->schedules[i]);
}

/* ---- time zone validation ---- */

struct zone_check {
    struct config_loader *l;
    bool (*known)(struct str location, void *arg);
    void *arg;
};

static void check_zone(const struct zone_check *c, struct str zone, int line)
{
    struct interval interval = {.location = zone, .line = line};
    struct named_interval named = {.v = &interval, .n = 1};

    if (zone.n > 0)
        intervals_check_locations(c->l, &(struct named_intervals){&named, 1}, c->known, c->arg);
}

int global_config_check_zones(const struct global_config *c, struct config_report *report,
                              bool (*known)(struct str location, void *arg), void *arg)
{
    struct config_loader l = {.errors = &report->errors, .warnings = &report->warnings};
    const struct zone_check check = {&l, known, arg};

    check_zone(&check, c->time_zone, 1);
    for (size_t i = 0; i < c->users_n; i++)
        check_zone(&check, c->users[i].user.time_zone, c->users[i].line);
    for (size_t i = 0; i < c->schedules_n; i++) {
        const struct schedule *s = &c->schedules[i];

        check_zone(&check, s->time_zone, s->line);
        for (size_t k = 0; k < s->layers_n; k++) {
            struct named_interval only = s->layers[k].time_intervals;

            intervals_check_locations(&l, &(struct named_intervals){&only, 1}, known, arg);
        }
    }
    config_report_sort(report);
    return report->errors.n > 0 ? -EINVAL : 0;
}
