#include "common/cli/oncall/away.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <unistd.h>

#define API "/api/v1/overrides"

static int post(const struct cli_http *http, const char *path, const char *body,
                struct cli_response *ret, struct err *err)
{
    int rc = cli_http_call(http, "POST", path, body, ret, err);

    return rc == 0 && ret->status != 200 ? err_set(err, -EIO, "%s", cli_response_error(ret)) : rc;
}

/* Prints the warnings about the overrides. Returns their number, or an error. */
static int preview(const struct cli_http *http, const char *body, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    int rc = post(http, API "/preview", body, &response, err);

    (void)fflush(stdout);
    JSON_EACH (rc == 0 ? am_list_of(response.json, "warnings") : NULL, it) {
        cli_warn("%s", it.o != NULL ? json_object_get_string(it.o) : "");
        rc++;
    }
    return rc;
}

static int confirm(const struct cli_args *a, struct err *err)
{
    if (cli_on(a, "yes") || cli_confirm("Save?"))
        return 0;
    return err_set(err, -ECANCELED, "nothing was saved; use --yes to skip the confirmation prompt");
}

int override_confirm(const struct cli_args *a, const struct cli_http *http, const char *body,
                     struct err *err)
{
    struct json_object *o = json_tokener_parse(body);
    struct err ignored;

    if (o == NULL)
        return 0;
    objects_set_text(o, "schedule", str_from(a->args[0]));
    body = cli_text("{\"overrides\":[%s]}", json_object_to_json_string(o));
    json_object_put(o);
    if (preview(http, body, &ignored) <= 0 || !isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
        return 0;
    return confirm(a, err);
}

/* ---- Absences ---- */

static void print_absences(struct json_object *groups)
{
    static const struct object_column columns[] = {
        {"ABSENCE", {"id"}},      {"FROM", {"from"}},
        {"UNTIL", {"until"}},     {"SUBSTITUTES", {"substitutes"}, "none"},
        {"COMMENT", {"comment"}},
    };

    JSON_EACH (groups, it) {
        struct json_object *absence = json_object_object_get(it.o, "absence");
        struct buf names CLEARED = BUF_EMPTY;

        JSON_EACH (am_list_of(it.o, "overrides"), o)
            buf_add_fmt(&names, "%s" STR_FMT "%s (" STR_FMT ")", names.n > 0 ? ", " : "",
                        STR_ARG(am_text_of(o.o, "user")),
                        json_object_object_get_ex(o.o, "user_removed", NULL)
                            ? " was removed, so the shift is not covered"
                            : "",
                        STR_ARG(am_text_of(o.o, "schedule")));
        objects_set_text(it.o, "from", am_text_of(absence, "from"));
        objects_set_text(it.o, "until", am_text_of(absence, "until"));
        objects_set_text(it.o, "substitutes", buf_str(&names));
    }
    objects_print_table(groups, columns, ARRAY_SIZE(columns), "no absences are booked");
}

/* Returns the day after a date, and any other time unchanged. */
static const char *end_of_last_day(const char *until)
{
    struct go_time day;
    struct buf b = BUF_EMPTY;

    if (until == NULL ||
        go_time_parse(&day, STR("2006-01-02"), str_trim(str_from(until)), NULL) < 0)
        return until;
    go_time_format(&b, STR("2006-01-02"), go_time_from_ms(time_wall_ms(day) + MS_PER_DAY));
    return buf_take(&b, cli_arena()).p;
}

/* Parses the option's text unless it is NULL, and adds *t to the query. */
static int add_time(const char *flag, const char *text, struct go_time *t, struct buf *path,
                    struct err *err)
{
    struct time_context c = {
        .flag = flag, .now_wall_ms = clock_wall_ms(), .after_wall_ms = time_wall_ms(*t)};

    if (text != NULL && time_arg(&c, str_from(text), t, err) < 0)
        return err_wrap(err, "--%s", flag);
    cli_path_add_param(path, flag, cli_rfc3339(*t));
    return 0;
}

static int add_period(const struct cli_args *a, struct buf *path, struct err *err)
{
    struct go_time t = go_time_from_ms(clock_wall_ms());
    int64_t ms = 0;

    if ((cli_get(a, "until") == NULL) == (cli_get(a, "for") == NULL))
        return err_set(err, -EINVAL, "specify the end of the absence with either --until or --for");
    if (cli_get(a, "for") != NULL && duration_parse(str_from(cli_get(a, "for")), &ms, err) < 0)
        return err_wrap(err, "--for");
    if (add_time("from", cli_get(a, "from"), &t, path, err) < 0)
        return err->code;
    t = go_time_from_ms(time_wall_ms(t) + ms);
    return add_time("until", end_of_last_day(cli_get(a, "until")), &t, path, err);
}

/* Applies one --substitute option to the numbered shifts. */
static int choose(struct json_object *shifts, struct str choice, struct err *err)
{
    size_t at = str_find_char(choice, '=');
    struct str which = str_sub(choice, 0, at);
    bool is_for_all = at == choice.n, found = is_for_all;

    JSON_EACH (shifts, it) {
        if (!is_for_all && !str_eq(which, am_text_of(it.o, "shift")) &&
            !str_eq(which, am_text_of(it.o, "schedule")))
            continue;
        objects_set_text(it.o, "user", is_for_all ? choice : str_sub(choice, at + 1, choice.n));
        found = true;
    }
    return found ? 0
                 : err_set(err, -EINVAL,
                           "--substitute: \"" STR_FMT
                           "\" is not the number or the schedule of a shift in this period",
                           STR_ARG(which));
}

/* Prints the shifts, and turns the node's suggestion into the request that saves it. */
static int complete_plan(const struct cli_args *a, const struct cli_http *http,
                         struct json_object *plan, struct err *err)
{
    static const struct object_column columns[] = {
        {"SHIFT", {"shift"}}, {"SCHEDULE", {"schedule"}},         {"FROM", {"from"}},
        {"UNTIL", {"until"}}, {"SUBSTITUTE", {"user"}, "NO ONE"},
    };
    struct json_object *shifts = am_list_of(plan, "overrides"), *covered;
    size_t n = 0, at = 0;

    if (am_object_of(plan, "absence") == NULL)
        return err_set(err, -EIO, "the response has no \"absence\" field");
    JSON_EACH (shifts, it) {
        objects_set_text(it.o, "shift", arena_fmt(http->arena, "%zu", ++n));
        objects_set_text(it.o, "comment", str_from(cli_get(a, "comment")));
    }
    for (const char *choice; (choice = cli_next(a, "substitute", &at)) != NULL;) {
        if (choose(shifts, str_from(choice), err) < 0)
            return err->code;
    }
    if (!http->json)
        objects_print_table(shifts, columns, ARRAY_SIZE(columns), "no shifts in this period");
    (void)fflush(stdout);
    if (!http->json && am_text_of(plan, "handoff").n > 0)
        table_print_line(stdout,
                         "The absence ends shortly before a handoff. To hand over the whole shift, "
                         "use --until " STR_FMT,
                         STR_ARG(am_text_of(plan, "handoff")));
    covered = json_object_new_array();
    JSON_EACH (shifts, it) {
        if (am_text_of(it.o, "user").n > 0)
            json_object_array_add(covered, json_object_get(it.o));
        else if (am_text_of(it.o, "denied").n > 0)
            cli_warn("shift " STR_FMT ": " STR_FMT, STR_ARG(am_text_of(it.o, "shift")),
                     STR_ARG(am_text_of(it.o, "denied")));
    }
    json_object_object_add(plan, "overrides", covered);
    objects_set_text(am_object_of(plan, "absence"), "comment", str_from(cli_get(a, "comment")));
    return 0;
}

/* An absence without shifts needs no confirmation, because it changes no schedule. */
static int book(const struct cli_args *a, const struct cli_http *http, struct json_object *plan,
                struct err *err)
{
    struct cli_response saved CLEARED_RESPONSE = {0};
    bool has_shifts = am_length(am_list_of(plan, "overrides")) > 0;
    int rc = complete_plan(a, http, plan, err);
    const char *body = json_object_to_json_string(plan);

    if (rc < 0 || preview(http, body, err) < 0)
        return err->code;
    if ((has_shifts && confirm(a, err) < 0) || post(http, API, body, &saved, err) < 0)
        return err->code;
    if (http->json)
        objects_print_json(&saved);
    else
        table_print_line(stdout,
                         "Saved the absence. To cancel it, run: tocsinctl schedule cancel " STR_FMT,
                         STR_ARG(am_text_of(saved.json, "id")));
    return 0;
}

int away_run(const struct cli_args *a)
{
    bool lists = cli_get(a, "from") == NULL && cli_get(a, "until") == NULL &&
                 cli_get(a, "for") == NULL && cli_get(a, "substitute") == NULL;
    struct cli_response plan CLEARED_RESPONSE = {0};
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_http http;
    struct err err;

    buf_add_fmt(&path, "%s", lists ? API : "/api/v1/substitutes");
    cli_path_add_param(&path, "user", a->args_n > 0 ? a->args[0] : NULL);
    if (lists)
        return objects_show(a, path.p, "groups", print_absences);
    if (add_period(a, &path, &err) < 0 || cli_http_open(a, &http, &err) < 0 ||
        cli_http_get(&http, path.p, &plan, &err) < 0 || book(a, &http, plan.json, &err) < 0)
        return cli_fail("%s", err.text);
    return 0;
}
