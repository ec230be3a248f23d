/* Parses and validates the layers of a schedule in global.yml. */
#include "common/core/schema/schema_scalar_load.h"
#include "global/core/config/local_time.h"
#include "global/core/config/rotation.h"
#include "global/core/config/sections.h"

#include <errno.h>

#define SHOWN(s) STR_ARG(str_sub((s), 0, 70))

/* ---- users ---- */

static size_t names_in(const struct yaml_node *entry)
{
    return entry->kind == YAML_LIST ? entry->n : 1;
}

/* Loads one entry of `users`, which is a name or a list of names, into `people`. */
static void load_entry(struct config_loader *l, const struct yaml_node *entry,
                       const struct person **people)
{
    if (names_in(entry) > PEOPLE_SET_MAX) {
        config_error(l, entry->line, "this shift has too many users (maximum %d)", PEOPLE_SET_MAX);
        return;
    }
    for (size_t i = 0; i < names_in(entry); i++) {
        const struct yaml_node *item = entry->kind == YAML_LIST ? entry->items[i] : entry;
        struct str name = config_str(l, item, "a user name");

        people[i] = global_loader_user((struct global_loader *)l, item->line, name);
        if (name.n == 0 && (item->kind == YAML_NULL || item->kind == YAML_SCALAR))
            config_error(l, item->line,
                         "\"users\" contains an empty name; for a shift without users, write []");
        for (size_t k = 0; k < i && people[i] != NULL; k++) {
            if (people[k] == people[i])
                config_error(l, item->line, "user \"" STR_FMT "\" is listed twice in this shift",
                             SHOWN(name));
        }
    }
}

static void parse_users(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct schedule_layer *layer = ret;
    const struct person **people;
    struct layer_entry *entries;
    size_t total = 0;

    if (!config_is_list(l, n, "users"))
        return;
    for (size_t i = 0; i < n->n; i++)
        total += names_in(n->items[i]);
    if (total > LAYER_USERS_MAX || n->n > LAYER_USERS_MAX) {
        config_error(l, n->line, "this layer has too many users (maximum %d)", LAYER_USERS_MAX);
        return;
    }
    layer->people = people = ARENA_ARRAY(l->arena, const struct person *, total + 1);
    layer->people_n = total;
    layer->entries = entries = ARENA_ARRAY(l->arena, struct layer_entry, n->n);
    layer->entries_n = n->n;
    for (size_t i = 0; i < n->n; i++) {
        entries[i] = (struct layer_entry){.people = people, .n = names_in(n->items[i]), .index = i};
        load_entry(l, n->items[i], people);
        people += entries[i].n;
    }
}

/* ---- times ---- */

static void read_local_time(struct config_loader *l, const struct yaml_node *n, const char *what,
                            int64_t *ret)
{
    struct str text = config_str(l, n, what);

    if (!local_time_parse(text, ret))
        config_error(l, n->line,
                     "invalid %s time \"" STR_FMT
                     "\"; use a local date and time such as 2026-01-05 09:00",
                     what, SHOWN(text));
}

static void parse_time(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    read_local_time(l, n, l->field->name, ret);
}

static void parse_every(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    static const struct config_field duration = {
        .name = "every", .kind = CONFIG_DURATION, .min = TURN_MS_MIN, .max = TURN_MS_MAX};
    struct schedule_layer *layer = ret;
    int64_t months = 0;

    if (n->kind == YAML_NULL)
        return;
    if (n->kind != YAML_SCALAR || !str_ends(n->text, STR("mo"))) {
        config_set_value(l, &duration, n, &layer->every_ms);
    } else if (str_to_i64(str_sub(n->text, 0, n->text.n - 2), &months) && months >= 1 &&
               months <= TURN_MONTHS_MAX) {
        layer->every_months = months;
        layer->every_ms = months * 31 * MS_PER_DAY;
    } else {
        config_error(l, n->line, "every must be a whole number of months from 1mo to %dmo",
                     TURN_MONTHS_MAX);
    }
}

static void parse_member_dates(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const char *key = l->field->name;
    struct member_date *v;

    if (!config_is_map(l, n, key))
        return;
    if (n->n > MEMBER_DATES_MAX) {
        config_error(l, n->line, "%s has too many entries (maximum %d)", key, MEMBER_DATES_MAX);
        return;
    }
    v = ARENA_ARRAY(l->arena, struct member_date, n->n);
    for (size_t i = 0; i < n->n; i++) {
        v[i].person = global_loader_user((struct global_loader *)l, n->key_lines[i], n->keys[i]);
        if (n->keys[i].n == 0)
            config_error(l, n->key_lines[i], "\"%s\" contains an empty name", key);
        read_local_time(l, n->items[i], strcmp(key, "joins") == 0 ? "join" : "leave",
                        &v[i].local_ms);
    }
    *(struct member_dates *)ret = (struct member_dates){.v = v, .n = n->n};
}

/* ---- validation ---- */

static int check_listed(const struct schedule_layer *layer, const struct member_dates *dates,
                        const char *key, struct err *err)
{
    for (size_t i = 0; i < dates->n; i++) {
        size_t k = 0;

        while (k < layer->people_n && layer->people[k] != dates->v[i].person)
            k++;
        if (k == layer->people_n)
            return err_set(err, -EINVAL,
                           "user \"" STR_FMT "\" is in \"%s\" but not in this layer's \"users\"; "
                           "list the user there to set their place in the rotation",
                           SHOWN(dates->v[i].person->user.name), key);
    }
    return 0;
}

static int check_member_dates(const struct schedule_layer *layer, struct err *err)
{
    if (layer->joins.n + layer->leaves.n > 0 && layer->start_local_ms == 0)
        return err_set(err, -EINVAL,
                       "a layer with \"joins\" or \"leaves\" must set \"start\", because users "
                       "join and leave at a handoff");
    if (check_listed(layer, &layer->joins, "joins", err) < 0 ||
        check_listed(layer, &layer->leaves, "leaves", err) < 0)
        return err->code;
    for (size_t i = 0; i < layer->joins.n; i++) {
        const struct member_date *join = &layer->joins.v[i];
        const struct member_date *leave = member_date_find(&layer->leaves, join->person);

        if (leave != NULL && leave->local_ms == join->local_ms)
            return err_set(err, -EINVAL,
                           "user \"" STR_FMT "\" joins and leaves at the same time; change one of "
                           "the two dates",
                           SHOWN(join->person->user.name));
    }
    return 0;
}

/* The active turns can only be counted in advance if they form a short, repeating pattern. */
static int check_advance(const struct schedule_layer *layer, struct err *err)
{
    if (layer->advance != ADVANCE_WHEN_ACTIVE)
        return 0;
    if (layer->every_ms % MS_PER_H != 0)
        return err_set(err, -EINVAL,
                       "with \"advance: when_active\", \"every\" must be a whole number of hours");
    for (size_t i = 0; i < layer->time_intervals.n; i++) {
        const struct interval_field *f = layer->time_intervals.v[i].fields;

        if (f[INTERVAL_DAYS_OF_MONTH].present || f[INTERVAL_MONTHS].present ||
            f[INTERVAL_YEARS].present)
            return err_set(err, -EINVAL,
                           "with \"advance: when_active\", time_intervals can only use \"times\" "
                           "and \"weekdays\"; cover specific dates with another layer");
    }
    return 0;
}

static int check_layer(void *config, struct arena *a, struct err *err)
{
    struct schedule_layer *layer = config;

    if (layer->people_n == 0)
        return err_set(err, -EINVAL, "a schedule layer must have at least one user");
    if (layer->entries_n > 1 && layer->start_local_ms == 0)
        return err_set(err, -EINVAL,
                       "a layer with more than one user must set \"start\" to the beginning of the "
                       "first shift, such as 2026-01-05 09:00");
    if (layer->every_ms % MS_PER_MIN != 0)
        return err_set(err, -EINVAL, "\"every\" must be a whole number of minutes");
    if (layer->end_local_ms != 0 && layer->end_local_ms <= layer->start_local_ms)
        return err_set(err, -EINVAL, "the layer's \"end\" must be after its \"start\"");
    if (check_member_dates(layer, err) < 0 || check_advance(layer, err) < 0)
        return err->code;
    rotation_prepare(layer, a);
    return 0;
}

#define KEYS_OF struct schedule_layer
static const struct config_field layer_fields[] = {
    KEY_WHOLE(users, CUSTOM,
              "Users in the rotation, in the order of their shifts. A user can appear more than "
              "once. A nested list such as `[alice, bob]` puts up to 10 users on call together, "
              "and `[]` is a shift in which the layer has no one on call.",
              .type = "list of user names or lists of user names", .required = true,
              .parse = parse_users),
    KEY_AT(start, start_local_ms, CUSTOM,
           "Start of the first shift in the schedule's time zone, such as `2026-01-05 09:00`. The "
           "layer is inactive before this time. Required if `users` has more than one entry.",
           .type = "date and time", .parse = parse_time),
    KEY_AT(end, end_local_ms, CUSTOM,
           "Time at which the layer stops applying, in the schedule's time zone. A shift that is "
           "in progress ends at this time.",
           .type = "date and time", .parse = parse_time),
    KEY_WHOLE(every, CUSTOM,
              "Length of each shift, from `1h` to `1y`, or a number of calendar months from `1mo` "
              "to `12mo`. It is measured in local time, so handoffs keep their time of day when "
              "daylight saving time changes.",
              .type = "duration or months", .fallback = "1w", .parse = parse_every),
    KEY_AT(time_intervals, time_intervals, CUSTOM,
           "Times at which the layer is active. If unset, it is always active. Entries use the "
           "schedule's time zone unless they set `location`.",
           .type = "list of [time interval entries](#time_intervals)",
           .parse = interval_entries_load),
    KEY(advance, WORD,
        "When the rotation moves on to the next user. With `when_active`, a shift that falls "
        "entirely outside `time_intervals` does not count, so no user is skipped.",
        .words = {"always", "when_active"}, .fallback = "always"),
    KEY(joins, CUSTOM,
        "Dates on which users join the rotation, such as `{carol: 2027-01-04}`. Each user must "
        "also be in `users`, and is passed over until the first handoff at or after that date.",
        .type = "map of user names to dates", .merges_keys = true, .parse = parse_member_dates),
    KEY(leaves, CUSTOM,
        "Dates on which users leave the rotation. Each user must stay in `users`, and is passed "
        "over from the first handoff at or after that date.",
        .type = "map of user names to dates", .merges_keys = true, .parse = parse_member_dates),
};
const struct config_section layer_section = {"layer", KEYS(layer_fields),
                                             .line = offsetof(struct schedule_layer, line),
                                             .check = check_layer};
