/* Implements "tocsinctl oncall" and the "tocsinctl schedule" commands, which show who is on call,
 * print calendar feed URLs and manage overrides. */
#include "common/base/ascii_and_encodings.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/oncall/away.h"
#include "common/cli/oncall/my_shifts.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>

#define API "/api/v1/schedules"

static const char *schedule_path(const char *name)
{
    return cli_text(API "/%s", cli_escape(str_from(name)));
}

#define DATE_N 10    /* Length of "2026-12-24". */
#define MINUTES_N 16 /* Length of "2026-12-24T09:00". */
#define SECONDS_N 19 /* Length of "2026-12-24T09:00:00". */

/* Appends an RFC 3339 time in the form "2026-12-24 09:00 +01:00". */
static const char *time_text(struct str time)
{
    struct str zone = str_sub(time, SECONDS_N, time.n);

    return cli_text(STR_FMT " " STR_FMT " " STR_FMT, STR_ARG(str_sub(time, 0, DATE_N)),
                    STR_ARG(str_sub(time, DATE_N + 1, MINUTES_N)),
                    STR_ARG(str_eq_c(zone, "Z") ? STR("UTC") : zone));
}

/* ---- Showing schedules ---- */

static bool has_warning(struct json_object *list)
{
    JSON_EACH (list, it) {
        if (json_object_object_get_ex(it.o, "warning", NULL))
            return true;
    }
    return false;
}

/* Stores the text of the ON CALL column in each entry's "user", and returns the list. An entry
 * for a receiver has no "users". */
static struct json_object *format_users(struct json_object *list)
{
    JSON_EACH (list, it) {
        struct json_object *users = NULL;

        if (json_object_object_get_ex(it.o, "intended_gap", NULL))
            json_object_object_add(it.o, "user", json_object_new_string("NO ONE (intended)"));
        else if (json_object_object_get_ex(it.o, "users", &users))
            json_object_object_add(it.o, "user", json_object_get(users));
    }
    return list;
}

static void print_on_call(struct json_object *response)
{
    static const struct object_column columns[] = {
        {"TEAM", {"team"}},
        {"ROLE", {"role"}},
        {"ON CALL", {"user", "receiver"}, "NO ONE"},
        {"UNTIL", {"until"}},
        {"SCHEDULE", {"schedule"}},
        {"WARNING", {"warning"}}, /* This column is shown only if a row has a warning. */
    };
    struct json_object *list = format_users(am_list_of(response, "oncall"));

    objects_print_table(list, columns, ARRAY_SIZE(columns) - !has_warning(list),
                        "no on-call roles are configured");
}

static int run_on_call(const struct cli_args *a)
{
    struct buf path CLEARED = BUF_EMPTY;
    const char *at = cli_get(a, "at");
    struct go_time t = {0};
    struct err err;

    if (cli_on(a, "me") && (at != NULL || cli_get(a, "team") != NULL))
        return cli_fail("--me cannot be combined with --at or --team");
    if (cli_on(a, "me"))
        return objects_show(a, MY_SHIFTS_PATH, NULL, my_shifts_print);
    buf_add_fmt(&path, "/api/v1/oncall");
    if (time_option(a, (struct time_context){.flag = "at"}, &t, &err) < 0)
        return cli_fail("%s", err.text);
    cli_path_add_param(&path, "at", at != NULL ? cli_rfc3339(t) : NULL);
    cli_path_add_param(&path, "team", cli_get(a, "team"));
    return objects_show(a, path.p, NULL, print_on_call);
}

/* Prints a note that the time is interpreted in the schedule's time zone. Lookup errors are
 * ignored, because the command's main request reports them. */
static void print_zone(const struct cli_args *a, const char *flag, const char *time)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str zone = STR_EMPTY;
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) == 0 &&
        cli_http_get(&http, schedule_path(a->args[0]), &response, &err) == 0 &&
        json_get_str(response.json, "time_zone", &zone, NULL) == 0)
        (void)fprintf(stderr, "--%s: using %s (" STR_FMT ", the time zone of the schedule)\n", flag,
                      time, STR_ARG(zone));
}

/* Parses --from or --until into `ret`, which stays empty if the option is absent. Prints an error
 * and returns false if the time is invalid. */
static bool read_time(const struct cli_args *a, const char *flag, struct buf *ret)
{
    struct time_context c = {.flag = flag, .now_wall_ms = clock_wall_ms()};
    struct str text = str_from(cli_get(a, flag));
    bool has_zone = true;
    struct err err;

    if (text.n > 0 && time_arg_for_schedule(&c, text, ret, &has_zone, &err) < 0) {
        (void)cli_fail("--%s: %s", flag, err.text);
        return false;
    }
    if (!has_zone)
        print_zone(a, flag, ret->p);
    return true;
}

static void print_schedules(struct json_object *response)
{
    static const struct object_column columns[] = {
        {"SCHEDULE", {"name"}},
        {"ON CALL", {"user"}, "NO ONE"},
        {"UNTIL", {"until"}},
        {"TIME ZONE", {"time_zone"}},
    };

    objects_print_table(format_users(am_list_of(response, "schedules")), columns,
                        ARRAY_SIZE(columns), "no schedules are configured in global.yml");
}

/* Appends " (removed)" to the field if it names a user who is missing from the configuration. */
static void mark_removed_user(struct json_object *o, const char *key)
{
    struct str user = am_text_of(o, key);

    JSON_EACH (am_list_of(o, "removed_users"), it) {
        if (user.n > 0 && str_eq(user, str_from(json_object_get_string(it.o)))) {
            objects_set_text(o, key, arena_fmt(cli_arena(), "%s (removed)", user.p));
            return;
        }
    }
}

static void warn_about_removed_users(struct json_object *overrides)
{
    JSON_EACH (overrides, it) {
        if (am_list_of(it.o, "removed_users") != NULL &&
            !json_object_object_get_ex(it.o, "cancelled", NULL))
            cli_warn("override " STR_FMT " has no effect because it names a user who has been "
                     "removed from the configuration",
                     STR_ARG(am_text_of(it.o, "id")));
    }
}

/* Prepares an override for display. Marks a swap or an absence, gives the members of a group
 * the same ID, and removes the "cancelled" field if it is false. */
static void format_override(struct json_object *o)
{
    bool swap = am_flag_of(o, "swap", false);

    mark_removed_user(o, "user");
    mark_removed_user(o, "instead_of");
    if (am_text_of(o, "group").n > 0)
        objects_set_text(o, "id", am_text_of(o, "group"));
    if (swap || am_flag_of(o, "away", false))
        objects_set_text(o, "instead_of",
                         arena_fmt(cli_arena(), "%s (%s)", am_text_of(o, "instead_of").p,
                                   swap ? "swap" : "away"));
    if (!am_flag_of(o, "cancelled", false))
        json_object_object_del(o, "cancelled");
}

static void print_absences(struct json_object *response)
{
    static const struct object_column columns[] = {
        {"ABSENCE", {"id"}}, {"FROM", {"from"}}, {"UNTIL", {"until"}}, {"USER", {"user"}}};
    struct json_object *list = am_list_of(response, "absences");

    if (am_length(list) == 0)
        return;
    (void)printf("\n");
    objects_print_table(list, columns, ARRAY_SIZE(columns), "");
    (void)fflush(stdout);
    JSON_EACH (list, it) {
        JSON_EACH (am_list_of(it.o, "on_call"), shift)
            cli_warn(STR_FMT " is away but on call from %s until %s",
                     STR_ARG(am_text_of(it.o, "user")), time_text(am_text_of(shift.o, "from")),
                     time_text(am_text_of(shift.o, "until")));
    }
    if (am_flag_of(response, "absences_truncated", false))
        cli_warn("there are too many absences or shifts to check them all; use --from and --until "
                 "to select a shorter period");
}

static void print_shifts(struct json_object *response)
{
    static const struct object_column shifts[] = {
        {"FROM", {"from"}},
        {"UNTIL", {"until"}},
        {"ON CALL", {"user"}, "NO ONE"},
        {"INSTEAD OF", {"replaced"}},
    };
    static const struct object_column overrides[] = {
        {"OVERRIDE", {"id"}},           {"FROM", {"from"}},
        {"UNTIL", {"until"}},           {"USER", {"user"}},
        {"INSTEAD OF", {"instead_of"}}, {"CREATED BY", {"by"}},
        {"CANCELED", {"cancelled"}},    {"COMMENT", {"comment"}},
    };
    struct json_object *list = am_list_of(response, "overrides");

    objects_print_table(format_users(am_list_of(response, "shifts")), shifts, ARRAY_SIZE(shifts),
                        "no shifts in this period");
    JSON_EACH (am_list_of(response, "pending_changes"), it)
        table_print_clean("", json_str(it.o));
    JSON_EACH (list, it)
        format_override(it.o);
    if (am_length(list) > 0) {
        (void)printf("\n");
        objects_print_table(list, overrides, ARRAY_SIZE(overrides), "");
    }
    print_absences(response);
    warn_about_removed_users(list);
}

static int run_show(const struct cli_args *a)
{
    struct buf path CLEARED = BUF_EMPTY, from CLEARED = BUF_EMPTY, until CLEARED = BUF_EMPTY;

    if (a->args_n == 0)
        return objects_show(a, API, NULL, print_schedules);
    buf_add_fmt(&path, "%s", schedule_path(a->args[0]));
    if (!read_time(a, "from", &from) || !read_time(a, "until", &until))
        return 1;
    cli_path_add_param(&path, "from", from.n > 0 ? from.p : NULL);
    cli_path_add_param(&path, "until", until.n > 0 ? until.p : NULL);
    return objects_show(a, path.p, NULL, print_shifts);
}

static void print_address(struct json_object *response)
{
    (void)printf("%s\n", am_text_of(response, "url").p);
}

static int run_calendar(const struct cli_args *a)
{
    const char *user = cli_get(a, "of");

    if ((a->args_n == 0) == (user == NULL))
        return cli_fail("specify either a schedule or --of USER");
    return objects_show(a,
                        cli_text("%s/%s/calendar", user != NULL ? "/api/v1/users" : API,
                                 cli_escape(str_from(user != NULL ? user : a->args[0]))),
                        NULL, print_address);
}

/* ---- Overrides ---- */

struct override_request {
    const char *user, *instead_of; /* `instead_of` is NULL if the override covers all shifts. */
    bool swap;
    struct str from; /* The start time as sent to the server, or "". */
};

/* Returns whether the server replaced a start time in the past with the current time. A requested
 * time without an offset is compared with the schedule's local time. */
static bool is_start_moved(struct str requested, struct str start)
{
    struct str comparable =
        str_contains(requested, STR("T")) ? start : str_sub(start, 0, SECONDS_N);
    int64_t requested_ms = 0, comparable_ms = 0, start_ms = 0;

    return time_arg_utc(requested, &requested_ms, NULL) == 0 &&
           time_arg_utc(comparable, &comparable_ms, NULL) == 0 &&
           time_arg_utc(start, &start_ms, NULL) == 0 &&
           comparable_ms - requested_ms >= MS_PER_MIN && start_ms <= clock_wall_ms() + MS_PER_MIN;
}

static void add_once(struct buf *b, struct json_object *seen, const char *name)
{
    if (name == NULL || name[0] == '\0' || json_object_object_get_ex(seen, name, NULL))
        return;
    (void)json_object_object_add(seen, name, NULL);
    buf_add_fmt(b, "%s%s", b->n > 0 ? ", " : "", name);
}

/* Appends the users whose regular shifts the override covers, separated by commas. Appends nothing
 * if there are none or the shifts cannot be fetched. */
static void add_covered_users(const struct cli_http *http, struct json_object *created,
                              struct buf *b)
{
    struct json_object *seen = json_object_new_object();
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct err err;

    buf_add_fmt(&path, "%s", schedule_path(am_text_of(created, "schedule").p));
    cli_path_add_param(&path, "from", am_text_of(created, "from").p);
    cli_path_add_param(&path, "until", am_text_of(created, "until").p);
    if (cli_http_get(http, path.p, &response, &err) == 0) {
        JSON_EACH (am_list_of(response.json, "shifts"), it) {
            if (!str_eq(am_text_of(it.o, "user"), am_text_of(created, "user")))
                continue;
            JSON_EACH (am_list_of(it.o, "replaced"), name)
                add_once(b, seen, json_object_get_string(name.o));
        }
    }
    json_object_put(seen);
}

static void print_coverage(const struct cli_http *http, const struct override_request *o,
                           struct json_object *created)
{
    struct buf b CLEARED = BUF_EMPTY, covered CLEARED = BUF_EMPTY;

    if (o->instead_of == NULL)
        add_covered_users(http, created, &covered);
    if (o->swap)
        buf_add_fmt(&b, "%s covers %s's shifts and %s covers %s's shifts", o->user, o->instead_of,
                    o->instead_of, o->user);
    else if (o->instead_of != NULL)
        buf_add_fmt(&b, "%s covers %s's shifts", o->user, o->instead_of);
    else if (covered.n > 0)
        buf_add_fmt(&b, "%s is on call instead of %s", o->user, covered.p);
    else
        buf_add_fmt(&b, "%s is on call", o->user);
    table_print_line(stdout, "%s from %s until %s.", b.p, time_text(am_text_of(created, "from")),
                     time_text(am_text_of(created, "until")));
}

/* Prints a summary of the new override. Except in the compact output for a terminal, the fields of
 * the response follow, because scripts read the ID from that table. */
static void print_created(const struct cli_http *http, const struct override_request *o,
                          struct json_object *created)
{
    struct str schedule = am_text_of(created, "schedule"), from = am_text_of(created, "from");

    table_print_line(stdout, "Created %s " STR_FMT " in schedule " STR_FMT ".",
                     o->swap ? "swap" : "override", STR_ARG(am_text_of(created, "id")),
                     STR_ARG(schedule));
    print_coverage(http, o, created);
    if (is_start_moved(o->from, from))
        (void)printf(
            "The requested start time is in the past, so the current time was used instead.\n");
    table_print_line(stdout,
                     "To see the shifts, run: tocsinctl schedule show " STR_FMT " --from " STR_FMT
                     " --until " STR_FMT,
                     STR_ARG(schedule), STR_ARG(from), STR_ARG(am_text_of(created, "until")));
    if (!table_is_compact(stdout)) {
        (void)printf("\n");
        objects_print_fields(created);
    } else {
        objects_warn(created, "warning");
    }
}

/* Creates the override `o` from `body`, or cancels an override if `o` is NULL. */
static int call(const struct cli_args *a, const char *path, const char *body,
                const struct override_request *o)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 ||
        (o != NULL && override_confirm(a, &http, body, &err) < 0) ||
        cli_http_call(&http, o != NULL ? "POST" : "DELETE", path, body, &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (response.status != 200)
        return cli_fail("%s", cli_response_error(&response));
    if (http.json) {
        objects_print_json(&response);
    } else if (o != NULL) {
        print_created(&http, o, response.json);
    } else {
        (void)printf("override canceled\n");
        objects_print_fields(response.json);
    }
    return 0;
}

static int post(const struct cli_args *a, const char *user, const char *instead_of, bool swap)
{
    struct buf from CLEARED = BUF_EMPTY, until CLEARED = BUF_EMPTY, body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};

    if (!read_time(a, "from", &from) || !read_time(a, "until", &until))
        return 1;
    json_open_object(&w);
    json_put_str(&w, "user", str_from(user));
    if (instead_of != NULL)
        json_put_str(&w, "instead_of", str_from(instead_of));
    if (swap)
        json_put_bool(&w, "swap", true);
    if (from.n > 0)
        json_put_str(&w, "from", buf_str(&from));
    if (until.n > 0)
        json_put_str(&w, "until", buf_str(&until));
    cli_put_option(&w, "for", a, "for");
    cli_put_option(&w, "comment", a, "comment");
    json_close_object(&w);
    return call(a, cli_text("%s/overrides", schedule_path(a->args[0])), body.p,
                &(struct override_request){
                    .user = user, .instead_of = instead_of, .swap = swap, .from = buf_str(&from)});
}

static int run_override(const struct cli_args *a)
{
    return post(a, a->args[1], cli_get(a, "instead-of"), false);
}

static int run_swap(const struct cli_args *a)
{
    return post(a, a->args[1], a->args[2], true);
}

static int run_cancel(const struct cli_args *a)
{
    return call(a, cli_text("/api/v1/overrides/%s", cli_escape(str_from(a->args[0]))), NULL, NULL);
}

/* ---- Command table ---- */

#define WARNING_HELP \
    "The command warns before saving if a person would fill two steps of a policy\n" \
    "or be on call while away. In a terminal, it then asks for confirmation.\n\n"
#define TIME_HELP \
    "TIME is a date and time (2026-12-24 09:00) or a time of day (09:00) in the\n" \
    "schedule's time zone, or a time with an offset (2026-12-24T09:00:00+01:00)."

static const struct cli_option on_call_options[] = {
    {.name = "at", .value = "TIME", .help = "Show who is on call at this time instead of now"},
    {.name = "me", .help = "Show whether you are on call, and list your next shifts"},
    {.name = "team", .value = "TEAM", .help = "Show this team's roles, including inherited ones"},
};

static const struct cli_option show_options[] = {
    {.name = "from", .value = "TIME", .help = "Start of the period to show (default: now)"},
    {.name = "until",
     .value = "TIME",
     .help = "End of the period to show (default: two weeks after the start)"},
};

static const struct cli_option calendar_options[] = {
    {.name = "of",
     .value = "USER",
     .help = "Show the calendar URL for this user's shifts in all schedules"},
};

#define WHEN \
    {.name = "from", \
     .value = "TIME", \
     .help = "Start time (default: now); a time in the past means now"}, \
        {.name = "until", .value = "TIME", .help = "End time"}, \
        {.name = "for", \
         .value = "DURATION", \
         .help = "Duration, such as 8h; an alternative to --until"}, \
        {.name = "comment", \
         .letter = 'c', \
         .value = "TEXT", \
         .help = "Reason for the change, shown in the schedule and its calendar"}, \
    { \
        .name = "yes", .letter = 'y', .help = "Save without asking for confirmation" \
    }

static const struct cli_option override_options[] = {
    {.name = "instead-of", .value = "USER", .help = "Take over only the shifts of this user"},
    WHEN,
};
static const struct cli_option swap_options[] = {WHEN};
static const struct cli_option away_options[] = {
    {.name = "substitute",
     .value = "[SHIFT=]USER",
     .repeat = true,
     .help = "Choose the substitute for a shift number, a schedule or all shifts"},
    WHEN,
};

static const struct cli_command commands[] = {
    {
        .name = "oncall",
        .summary = "Show who is on call",
        .text = "For each role of each team, shows the users or receiver that an escalation\n"
                "step would page. A WARNING column appears if an on-call engineer has a\n"
                "contact method that cannot work.\n\n"
                "TIME is a date and time (2026-12-24 20:00) or a time of day (20:00) in the\n"
                "local time zone, or a time with an offset (2026-12-24T20:00:00+01:00).\n\n"
                "Example:\n"
                "  tocsinctl oncall --team storage --at \"2026-12-24 20:00\"",
        .sets = {CLI_SET(on_call_options), CLI_SET(cli_http_options)},
        .run = run_on_call,
    },
    {
        .name = "schedule show",
        .args = "[SCHEDULE]",
        .summary = "List schedules, or show one schedule's shifts",
        .text = "Without an argument, lists all schedules and who is currently on call. With\n"
                "a SCHEDULE, shows its shifts, overrides and absences for the next two weeks,\n"
                "or for the period between --from and --until.\n\n" TIME_HELP "\n\n"
                "Example:\n"
                "  tocsinctl schedule show storage",
        .sets = {CLI_SET(show_options), CLI_SET(cli_http_options)},
        .run = run_show,
    },
    {
        .name = "schedule calendar",
        .args = "[SCHEDULE]",
        .summary = "Print the URL of an on-call calendar",
        .text = "Prints a URL that you can subscribe to in a calendar app. Specify a SCHEDULE\n"
                "for all of its shifts, or --of USER for one user's shifts.\n\n"
                "Keep the URL secret, because anyone who has it can see who is on call\n"
                "without logging in. To revoke it and get a new one, change the \"calendar\"\n"
                "value of the schedule or user in global.yml.\n\n"
                "Examples:\n"
                "  tocsinctl schedule calendar storage\n"
                "  tocsinctl schedule calendar --of ann",
        .sets = {CLI_SET(calendar_options), CLI_SET(cli_http_options)},
        .run = run_calendar,
    },
    {
        .name = "schedule override",
        .args = "SCHEDULE USER",
        .summary = "Put a user on call temporarily",
        .text = "Puts USER on call in place of everyone who is scheduled. To replace only one\n"
                "person, use --instead-of. Set the end of the override with --until or --for.\n"
                "If overrides overlap, the newest one takes precedence.\n\n" WARNING_HELP TIME_HELP
                "\n\n"
                "Examples:\n"
                "  tocsinctl schedule override storage bob --until 18:00\n"
                "  tocsinctl schedule override storage bob --instead-of ann --for 3d",
        .sets = {CLI_SET(override_options), CLI_SET(cli_http_options)},
        .run = run_override,
    },
    {
        .name = "schedule swap",
        .args = "SCHEDULE USER USER",
        .summary = "Swap two users' shifts temporarily",
        .text = "Each user takes the other's shifts during the period. Set the end of the\n"
                "period with --until or --for. A date without a time means midnight, so give\n"
                "the time of the handoff to swap whole shifts.\n\n" WARNING_HELP TIME_HELP "\n\n"
                "Example:\n"
                "  tocsinctl schedule swap storage ann bob --from \"2026-12-21 09:00\" --for 14d",
        .sets = {CLI_SET(swap_options), CLI_SET(cli_http_options)},
        .run = run_swap,
    },
    {
        .name = "schedule away",
        .args = "[USER]",
        .summary = "Hand over all of a user's shifts during an absence",
        .text = "Lists the shifts of USER (default: you) in all schedules during the period,\n"
                "suggests a substitute for each, shows any warnings and asks for confirmation.\n"
                "The absence is saved even if it contains no shift. If --until is a date\n"
                "without a time, the absence includes that day.\n"
                "To leave a shift without a substitute, use --substitute SHIFT= with no user.\n"
                "Without options for a period, lists the absences that are already "
                "booked.\n\n" CLI_HELP_TIMES "\n\n"
                "Examples:\n"
                "  tocsinctl schedule away --from 2027-01-18 --until 2027-01-31\n"
                "  tocsinctl schedule away ann --for 3d --substitute storage=bob",
        .sets = {CLI_SET(away_options), CLI_SET(cli_http_options)},
        .run = away_run,
    },
    {
        .name = "schedule cancel",
        .args = "ID",
        .summary = "Cancel an override, a swap or an absence",
        .text = "Cancels an upcoming override or swap, or ends an active one early. To find\n"
                "its ID, run \"tocsinctl schedule show SCHEDULE\". The ID of an absence\n"
                "cancels its remaining overrides in all schedules.\n\n"
                "Example:\n"
                "  tocsinctl schedule cancel 4f1c0a9be2d87731",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_cancel,
    },
};

const struct cli_table cli_schedules = {.commands = commands, .n = ARRAY_SIZE(commands)};
