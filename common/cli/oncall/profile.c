/* Implements the "tocsinctl profile" commands, with which users change their own settings. */
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

/* Connects, and returns the escaped name of the profile's user. Prints an error and returns NULL on
 * failure. */
static const char *open_profile(const struct cli_args *a, struct cli_http *http)
{
    struct cli_response me CLEARED_RESPONSE = {0};
    const char *user = cli_get(a, "of");
    struct err err;

    if (cli_http_open(a, http, &err) < 0 ||
        (user == NULL && cli_http_get(http, "/api/v1/me", &me, &err) < 0)) {
        (void)cli_fail("%s", err.text);
        return NULL;
    }
    return cli_escape(user != NULL ? str_from(user) : am_text_of(me.json, "name"));
}

/* ---- showing ---- */

static struct str value_text(struct json_object *setting)
{
    struct buf b = BUF_EMPTY;
    struct json_object *value;

    if (!json_object_object_get_ex(setting, "value", &value))
        return STR("(hidden)");
    if (!objects_is_list(value))
        return am_text_of(setting, "value");
    JSON_EACH (value, it) {
        struct str after = am_text_of(it.o, "after");

        buf_add_fmt(&b, "%s%s%s%s%s", b.n > 0 ? " " : "", am_text_of(it.o, "receiver").p,
                    after.n > 0 ? "@" : "", after.p,
                    str_eq_c(am_text_of(it.o, "urgency"), "low") ? ":low" : "");
    }
    return buf_take(&b, cli_arena());
}

static void add_setting(struct table *t, struct json_object *setting)
{
    struct json_object *edit = json_object_object_get(setting, "edit");

    table_add(t, am_text_of(setting, "setting"));
    table_add(t, value_text(setting));
    table_add(t, edit != NULL ? arena_fmt(cli_arena(), "edit by %s", am_text_of(edit, "author").p)
                              : am_text_of(setting, "file"));
    table_add(t, am_text_of(edit, "edited_at"));
    objects_warn(edit, "warning");
}

static void print_profile(struct json_object *profile)
{
    static const char *const columns[] = {"SETTING", "VALUE", "SOURCE", "CHANGED"};
    struct buf receivers CLEARED = BUF_EMPTY;
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    add_setting(&t, json_object_object_get(profile, "full_name"));
    add_setting(&t, json_object_object_get(profile, "time_zone"));
    JSON_EACH (am_list_of(profile, "contacts"), it)
        add_setting(&t, it.o);
    add_setting(&t, json_object_object_get(profile, "notify"));
    table_print(&t, stdout);
    table_clear(&t);
    JSON_EACH (am_list_of(profile, "receivers"), it)
        buf_add_fmt(&receivers, " %s", am_text_of(it.o, "name").p);
    table_print_clean("\nAvailable receivers:", buf_str(&receivers));
}

static int run_show(const struct cli_args *a)
{
    struct cli_http http;
    const char *user = open_profile(a, &http);

    return user != NULL
               ? objects_show(a, cli_text("/api/v1/users/%s/profile", user), NULL, print_profile)
               : 1;
}

/* ---- changing ---- */

static int save(const struct cli_args *a, const char *setting, struct json_writer *body)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str text = json_finish(body);
    struct cli_http http;
    const char *user = open_profile(a, &http);
    struct err err;

    if (user == NULL)
        return 1;
    if (cli_http_call(&http, "PUT",
                      cli_text("/api/v1/edits/user/%s/%s", user, cli_escape(str_from(setting))),
                      text.p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (response.status != 200 && response.status != 202)
        return cli_fail("%s", cli_response_error(&response));
    JSON_EACH (am_list_of(response.json, "missing_nodes"), it)
        cli_warn("global node %s has not stored the change yet", json_object_get_string(it.o));
    if (http.json)
        objects_print_json(&response);
    else
        table_print_line(stdout, "Saved user/%s/%s.", user, setting);
    return 0;
}

static int run_set(const struct cli_args *a)
{
    struct json_writer *w;

    if (strcmp(a->args[0], "full_name") != 0 && strcmp(a->args[0], "time_zone") != 0)
        return cli_fail("the setting must be full_name or time_zone; for the others, use \"profile "
                        "contact\" or \"profile rules\"");
    w = json_start(cli_arena());
    JSON_PUT(w, KV("value", a->args[1]));
    return save(a, a->args[0], w);
}

static int run_rules(const struct cli_args *a)
{
    struct json_writer *w = json_start(cli_arena());

    json_key_array(w, "value");
    for (size_t i = 0; i < a->args_n; i++) {
        struct str rule = str_from(a->args[i]);
        bool low = str_ends(rule, STR(":low"));
        size_t at;

        rule.n -= low ? strlen(":low") : 0;
        at = str_find_char(rule, '@');
        json_open_object(w);
        json_put_str(w, "receiver", str_sub(rule, 0, at));
        json_put_nonempty(w, "after", str_sub(rule, at + 1, rule.n));
        json_put_nonempty(w, "urgency", low ? STR("low") : STR_EMPTY);
        json_close_object(w);
    }
    json_close_array(w);
    return save(a, "notify", w);
}

static int request_code(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    const char *user = open_profile(a, &http);
    struct json_writer *w;
    struct err err;

    if (user == NULL)
        return 1;
    w = json_start(cli_arena());
    JSON_PUT(w, KV("key", a->args[0]), KV("value", a->args[1]));
    cli_put_option(w, "receiver", a, "via");
    if (cli_http_call(&http, "POST", cli_text("/api/v1/users/%s/contact-code", user),
                      json_finish(w).p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (response.status != 200)
        return cli_fail("%s", cli_response_error(&response));
    if (http.json)
        objects_print_json(&response);
    JSON_EACH (am_list_of(response.json, "results"), it) {
        if (!am_flag_of(it.o, "accepted", false))
            return cli_fail("the code could not be sent: %s", am_text_of(it.o, "error").p);
    }
    if (!http.json)
        table_print_line(
            stdout, "Sent a code to %s. To save the contact, repeat this command with --code CODE.",
            a->args[1]);
    return 0;
}

static int run_contact(const struct cli_args *a)
{
    bool removes = cli_on(a, "remove"), skips = cli_on(a, "skip-confirmation");
    struct json_writer *w;

    if (removes == (a->args_n > 1))
        return cli_fail("specify either a new value or --remove");
    if (!removes && !skips && cli_get(a, "code") == NULL)
        return request_code(a);
    w = json_start(cli_arena());
    JSON_PUT(w, KV("value", removes ? "" : a->args[1]), kv_bool("skip_confirmation", skips));
    cli_put_option(w, "code", a, "code");
    return save(a, cli_text("contacts.%s", a->args[0]), w);
}

static const struct cli_option user_options[] = {
    {.name = "of", .value = "USER", .help = "Use this user's profile instead of your own"},
};

static const struct cli_option contact_options[] = {
    {.name = "code", .value = "CODE", .help = "Save the contact with the code that it received"},
    {.name = "via", .value = "RECEIVER", .help = "Send the code through this receiver"},
    {.name = "skip-confirmation", .help = "Save without a code (admins of the root team only)"},
    {.name = "remove", .help = "Remove the contact"},
};

static const struct cli_command commands[] = {
    {
        .name = "profile show",
        .is_group_default = true,
        .summary = "Show your name, time zone, contacts and notification rules",
        .text = "To return a changed setting to its value in the files, use \"edit reset\".\n"
                "\n"
                "Examples:\n"
                "  tocsinctl profile show --of ann",
        .sets = {CLI_SET(user_options), CLI_SET(cli_http_options)},
        .run = run_show,
    },
    {
        .name = "profile set",
        .args = "SETTING VALUE",
        .summary = "Change your full name or time zone",
        .text = "Examples:\n"
                "  tocsinctl profile set full_name \"Ann Lee\"\n"
                "  tocsinctl profile set time_zone Europe/Berlin",
        .sets = {CLI_SET(user_options), CLI_SET(cli_http_options)},
        .run = run_set,
    },
    {
        .name = "profile contact",
        .args = "KEY [VALUE]",
        .summary = "Change your phone number or another contact",
        .text = "Sends a test page with a code to the new address. Repeat the command with that\n"
                "code within 15 minutes. Until then, pages still go to the old address.\n"
                "\n"
                "Examples:\n"
                "  tocsinctl profile contact phone +12025550123\n"
                "  tocsinctl profile contact phone +12025550123 --code 48210937",
        .sets = {CLI_SET(contact_options), CLI_SET(user_options), CLI_SET(cli_http_options)},
        .run = run_contact,
    },
    {
        .name = "profile rules",
        .args = "RULE...",
        .needs_list = true,
        .summary = "Replace your notification rules",
        .text = "A rule is the name of a receiver. Append @DURATION for a delay, and then :low\n"
                "for low urgency. One high-urgency rule must have no delay.\n"
                "\n"
                "Examples:\n"
                "  tocsinctl profile rules sms call@5m email:low",
        .sets = {CLI_SET(user_options), CLI_SET(cli_http_options)},
        .run = run_rules,
    },
};

const struct cli_table cli_profile = {.commands = commands, .n = ARRAY_SIZE(commands)};
