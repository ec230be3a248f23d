/* Implements "tocsinctl people". */
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

static void add_cells(struct json_object *user)
{
    struct buf schedules CLEARED = BUF_EMPTY, contacts CLEARED = BUF_EMPTY;

    JSON_EACH (am_list_of(user, "schedules"), it)
        buf_add_fmt(&schedules, "%s%s%s", schedules.n > 0 ? ", " : "", am_text_of(it.o, "name").p,
                    am_flag_of(it.o, "on_call", false) ? " (on call)" : "");
    JSON_EACH (am_list_of(user, "contacts"), it)
        buf_add_fmt(&contacts, "%s%s", contacts.n > 0 ? ", " : "", am_text_of(it.o, "value").p);
    objects_set_text(user, "schedules", buf_str(&schedules));
    objects_set_text(user, "contacts", buf_str(&contacts));
}

static void print_people(struct json_object *response)
{
    static const struct object_column columns[] = {{"USER", {"name"}},
                                                   {"FULL NAME", {"full_name"}},
                                                   {"TEAMS", {"teams"}},
                                                   {"SCHEDULES", {"schedules"}},
                                                   {"CONTACTS", {"contacts"}}};
    struct json_object *users = am_list_of(response, "users");
    uint64_t matching = 0;

    JSON_EACH (users, it)
        add_cells(it.o);
    objects_print_table(users, columns, ARRAY_SIZE(columns), "No people found.");
    if (json_get_u64(response, "matching", &matching, NULL) == 0 && matching > am_length(users))
        cli_warn("showing %zu of %llu users; narrow the search, or use --offset", am_length(users),
                 (unsigned long long)matching);
}

static int run_people(const struct cli_args *a)
{
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_str(&path, STR("/api/v1/users"));
    cli_path_add_param(&path, "search", a->args_n > 0 ? a->args[0] : NULL);
    cli_path_add_param(&path, "offset", cli_get(a, "offset"));
    return objects_show(a, path.p, NULL, print_people);
}

static const struct cli_option options[] = {
    {.name = "offset", .value = "N", .help = "Skip this many users"},
};

static const struct cli_command commands[] = {
    {
        .name = "people",
        .args = "[SEARCH]",
        .summary = "List users with their teams, schedules and visible contacts",
        .text = "SEARCH is part of a user name, a full name or a team. Contacts require a login.\n"
                "\n"
                "Examples:\n"
                "  tocsinctl people storage",
        .sets = {CLI_SET(options), CLI_SET(cli_http_options)},
        .run = run_people,
    },
};

const struct cli_table cli_people = {.commands = commands, .n = ARRAY_SIZE(commands)};
