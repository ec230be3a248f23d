/* Implements "tocsinctl teams edit". */
#include "common/cli/edits/editor.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

#include <errno.h>

static const struct cli_option options[] = {
    {.name = "step",
     .value = "NUMBER",
     .help = "Step to change. The next unused number adds a step"},
    {.name = "add", .value = "RECIPIENT", .help = "Add a recipient to the step", .repeat = true},
    {.name = "remove",
     .value = "RECIPIENT",
     .help = "Remove a recipient from the step",
     .repeat = true},
    {.name = "delay",
     .value = "DURATION",
     .help = "Set how long the step waits for an acknowledgement"},
    {.name = "repeat", .value = "NUMBER", .help = "Set how often the steps repeat"},
};

struct recipient {
    const char *kind, *name;
};

/* A name without a kind is a user. */
static struct recipient parse_recipient(const char *text)
{
    const char *at = strchr(text, '=');

    if (at == NULL)
        return (struct recipient){"user", text};
    return (struct recipient){cli_text("%.*s", (int)(at - text), text), at + 1};
}

static bool remove_recipient(struct json_object *targets, struct recipient r)
{
    for (size_t i = 0; i < am_length(targets); i++) {
        struct json_object *name =
            json_object_object_get(json_object_array_get_idx(targets, i), r.kind);

        if (name != NULL && strcmp(json_object_get_string(name), r.name) == 0)
            return json_object_array_del_idx(targets, i, 1) == 0;
    }
    return false;
}

static void add_recipient(struct json_object *step, struct recipient r)
{
    struct json_object *target = json_object_new_object();

    if (am_list_of(step, "notify") == NULL)
        json_object_object_add(step, "notify", json_object_new_array());
    json_object_object_del(step, "wait");
    (void)remove_recipient(am_list_of(step, "notify"), r);
    objects_set_text(target, r.kind, str_from(r.name));
    json_object_array_add(am_list_of(step, "notify"), target);
}

static int change_step(const struct cli_args *a, struct json_object *steps, struct err *err)
{
    struct json_object *step;
    const char *text;
    size_t index;

    if (editor_index(a, "step", am_length(steps) + 1, &index, err) < 0)
        return err->code;
    if (index == am_length(steps))
        json_object_array_add(steps, json_object_new_object());
    step = json_object_array_get_idx(steps, index);
    for (size_t at = 0; (text = cli_next(a, "remove", &at)) != NULL;) {
        if (!remove_recipient(am_list_of(step, "notify"), parse_recipient(text)))
            return err_set(err, -EINVAL, "--remove: step %zu does not name %s", index + 1, text);
    }
    for (size_t at = 0; (text = cli_next(a, "add", &at)) != NULL;)
        add_recipient(step, parse_recipient(text));
    editor_set(step, "delay", a, "delay");
    if (cli_get(a, "remove") != NULL && am_length(am_list_of(step, "notify")) == 0)
        json_object_array_del_idx(steps, index, 1);
    return 0;
}

static int change(const struct cli_args *a, struct json_object *policy, struct err *err)
{
    uint64_t repeat;

    if (am_list_of(policy, "steps") == NULL)
        return err_set(err, -EIO, "the response has no \"steps\" field");
    if (cli_get(a, "repeat") != NULL) {
        if (!str_to_u64(str_from(cli_get(a, "repeat")), &repeat))
            return err_set(err, -EINVAL, "--repeat must be a number that is not negative");
        json_object_object_add(policy, "repeat", json_object_new_uint64(repeat));
    }
    if (cli_get(a, "add") == NULL && cli_get(a, "remove") == NULL && cli_get(a, "delay") == NULL)
        return 0;
    return change_step(a, am_list_of(policy, "steps"), err);
}

static int run(const struct cli_args *a)
{
    return editor_run(a, "team", "escalation", change);
}

static const struct cli_command commands[] = {{
    .name = "teams edit",
    .args = "TEAM",
    .summary = "Change a team's escalation policy without a rollout",
    .text = "Shows who would be paged now and any warnings, and asks for confirmation.\n"
            "The team gets its own copy of the policy, which its subteams inherit. You\n"
            "must be an admin of the team.\n\n"
            "RECIPIENT is a user's name, role=NAME, schedule=NAME, receiver=NAME,\n"
            "team=members or team=parent. Removing a step's last recipient removes the\n"
            "step. For other settings, pass a policy without a name with --file.\n\n"
            "Example:\n"
            "  tocsinctl teams edit storage --step 2 --add role=lead --delay 10m",
    .sets = {CLI_SET(options), CLI_SET(editor_options), CLI_SET(cli_http_options)},
    .run = run,
}};

const struct cli_table cli_policy_editor = {.commands = commands, .n = ARRAY_SIZE(commands)};
