/* Implements "tocsinctl schedule edit". */
#include "common/cli/edits/editor.h"
#include "common/cli/lib/am_client.h"

#include <errno.h>

static const struct cli_option options[] = {
    {.name = "add",
     .value = "USER",
     .help = "Add a user to the end of the rotation",
     .repeat = true},
    {.name = "remove", .value = "USER", .help = "Remove a user from the rotation", .repeat = true},
    {.name = "order", .value = "USERS", .help = "Set all users, in order and separated by commas"},
    {.name = "every", .value = "DURATION", .help = "Set the length of a shift, such as 1w"},
    {.name = "start",
     .value = "TIME",
     .help = "Set the first handoff, such as \"2026-01-05 09:00\""},
    {.name = "layer", .value = "NUMBER", .help = "Layer to change, if the schedule has several"},
    {.name = "effective",
     .value = "WHEN",
     .help = "When the change takes effect: next-handoff (the default), now or a date"},
    {.name = "keep-shift",
     .help = "Let the people on call finish the current shift",
     .fallback = "true"},
};

/* `entry` is a name, or a list of entries. */
static bool lists(struct json_object *entry, const char *user)
{
    for (size_t i = 0; i < am_length(entry); i++) {
        if (lists(json_object_array_get_idx(entry, i), user))
            return true;
    }
    return entry != NULL && strcmp(json_object_get_string(entry), user) == 0;
}

static void remove_user(struct json_object *entries, const char *user)
{
    for (size_t i = am_length(entries); i-- > 0;) {
        struct json_object *entry = json_object_array_get_idx(entries, i);

        if (am_length(entry) > 1)
            remove_user(entry, user);
        else if (lists(entry, user))
            json_object_array_del_idx(entries, i, 1);
    }
}

static void drop_unused_dates(struct json_object *layer, const char *key)
{
    struct json_object *dates = am_object_of(layer, key);

    if (dates == NULL)
        return;
    json_object_object_foreach(dates, user, date)
    {
        if (date == NULL || !lists(am_list_of(layer, "users"), user))
            json_object_object_del(dates, user);
    }
    if (json_object_object_length(dates) == 0)
        json_object_object_del(layer, key);
}

/* A user with a `leaves` date is still listed, and returns to the same position. */
static bool cancel_leave(struct json_object *layer, const char *user)
{
    struct json_object *joins = am_object_of(layer, "joins"),
                       *leaves = am_object_of(layer, "leaves");

    if (am_text_of(leaves, user).n == 0)
        return false;
    if (str_cmp(am_text_of(joins, user), am_text_of(leaves, user)) > 0) /* It is only a break. */
        json_object_object_del(joins, user);
    json_object_object_del(leaves, user);
    drop_unused_dates(layer, "joins");
    drop_unused_dates(layer, "leaves");
    return true;
}

static int change_users(const struct cli_args *a, struct json_object *layer, struct err *err)
{
    struct json_object *users = am_list_of(layer, "users");
    const char *user;

    if (users == NULL)
        return err_set(err, -EIO, "the response has no \"users\" field");
    if (cli_get(a, "order") != NULL) {
        json_object_array_del_idx(users, 0, am_length(users));
        for (struct str rest = str_from(cli_get(a, "order")), name; str_split(&rest, ',', &name);)
            json_object_array_add(users,
                                  json_object_new_string(arena_str(cli_arena(), str_trim(name)).p));
    }
    for (size_t at = 0; (user = cli_next(a, "remove", &at)) != NULL;) {
        if (!lists(users, user))
            return err_set(err, -EINVAL, "--remove: %s is not in this rotation", user);
        remove_user(users, user);
    }
    drop_unused_dates(layer, "joins");
    drop_unused_dates(layer, "leaves");
    for (size_t at = 0; (user = cli_next(a, "add", &at)) != NULL;) {
        if (!lists(users, user))
            json_object_array_add(users, json_object_new_string(user));
        else if (!cancel_leave(layer, user))
            return err_set(err, -EINVAL, "--add: %s is already in this rotation", user);
    }
    return 0;
}

static int change(const struct cli_args *a, struct json_object *layers, struct err *err)
{
    bool is_replaced = cli_get(a, "file") != NULL || cli_on(a, "reset");
    struct json_object *layer;
    size_t index = 0;

    if (am_length(layers) == 0)
        return err_set(err, -EIO, "the response has no layers");
    if (!is_replaced && editor_index(a, "layer", am_length(layers), &index, err) < 0)
        return err->code;
    layer = json_object_array_get_idx(layers, index);
    if (change_users(a, layer, err) < 0)
        return err->code;
    editor_set(layer, "every", a, "every");
    editor_set(layer, "start", a, "start");
    return 0;
}

static int run(const struct cli_args *a)
{
    return editor_run(a, "schedule", "layers", change);
}

static const struct cli_command commands[] = {{
    .name = "schedule edit",
    .args = "SCHEDULE",
    .summary = "Change a rotation without a rollout",
    .text = "Shows the shifts that would change and any warnings, and asks for\n"
            "confirmation. You must be an admin of a team that owns the schedule.\n\n"
            "The change takes effect at the next handoff, or at the first handoff on or\n"
            "after the date in --effective, which is in the schedule's time zone. For\n"
            "settings without an option, pass the list of layers with --file.\n\n"
            "Examples:\n"
            "  tocsinctl schedule edit storage --add carol --remove bob\n"
            "  tocsinctl schedule edit storage --every 2w --effective 2027-03-01\n"
            "  tocsinctl schedule edit storage --order ann,carol,dave --dry-run",
    .sets = {CLI_SET(options), CLI_SET(editor_options), CLI_SET(cli_http_options)},
    .run = run,
}};

const struct cli_table cli_rotation_editor = {.commands = commands, .n = ARRAY_SIZE(commands)};
