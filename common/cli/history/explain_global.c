/* Explains the parts of the global tier's current state that the history does not record, namely
 * global silences, paging duty, users and heartbeats. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/cli/history/explain_facts.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/table.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "common/core/mute/global_silence_copy.h"

#define END_COMMAND "To end the global silence, run: tocsinctl maintenance end"

bool explain_get_from_global(const struct explain_context *s, const char *path,
                             struct cli_response *ret)
{
    VEC_EACH (&s->history_sources->all, const struct history_source, w) {
        if (!w->global || w->unavailable_reason.n > 0)
            continue;
        if (cli_http_call(&w->http, "GET", path, NULL, ret, NULL) == 0 && ret->status == 200 &&
            ret->json != NULL)
            return true;
        cli_response_clear(ret);
    }
    return false;
}

/* ---- Silences ---- */

bool explain_global_silences(struct json_object *incident, struct buf *b, struct buf *hint)
{
    size_t n = 0;

    JSON_EACH (am_list_of(incident, "silenced_by"), it) {
        struct str id = am_text_of(it.o, "id");

        buf_add_str(b, n > 0 ? STR(" and global ") : STR("the incident is suppressed by global "));
        add_silence_name(b, id, am_text_of(it.o, "created_by"), am_text_of(it.o, "comment"));
        if (n++ == 0)
            buf_add_str(hint, STR(END_COMMAND));
        buf_add_fmt(hint, " " STR_FMT, STR_ARG(id));
    }
    return n > 0;
}

/* Returns whether an edge's silence is a copy of the global silence. The copy's ID does not reveal
 * the original, so this compares the fields that are copied unchanged. */
static bool is_copy_of(struct json_object *copy, struct json_object *original)
{
    static const char *const keys[] = {"createdBy", "comment", "startsAt", "endsAt", "updatedAt"};

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        if (!str_eq(am_text_of(copy, keys[i]), am_text_of(original, keys[i])))
            return false;
    }
    return true;
}

static bool add_original(const struct explain_context *s, struct str copy_id, struct buf *hint)
{
    struct cli_response copy CLEARED_RESPONSE = {0}, all CLEARED_RESPONSE = {0};
    struct str id = STR_EMPTY;
    size_t n = 0;

    if (explain_get_silence(s, copy_id, &copy) != NULL &&
        explain_get_from_global(s, "/api/v2/silences", &all) &&
        json_object_is_type(all.json, json_type_array)) {
        JSON_EACH (all.json, it) {
            if (is_copy_of(copy.json, it.o) && n++ == 0)
                id = am_text_of(it.o, "id");
        }
    }
    if (n == 1)
        buf_add_fmt(hint, END_COMMAND " " STR_FMT, STR_ARG(id));
    return n == 1;
}

void explain_silence_end(const struct explain_context *s, struct str id, struct buf *hint)
{
    struct cli_response response CLEARED_RESPONSE = {0};

    if (!silence_is_copy_id(id) && explain_get_silence(s, id, &response) == NULL)
        buf_add_fmt(
            hint,
            "To expire the silence, run this command with the URL of an edge at the alert's site: "
            "tocsinctl silence expire " STR_FMT " --alertmanager.url=URL",
            STR_ARG(id));
    else if (!silence_is_copy_id(id))
        buf_add_fmt(hint, "To expire the silence, run: tocsinctl silence expire " STR_FMT,
                    STR_ARG(id));
    else if (!add_original(s, id, hint))
        buf_add_str(
            hint,
            STR("This silence is the edge's copy of a global silence. Find the original with "
                "\"tocsinctl maintenance list\" and end it with \"tocsinctl maintenance end\"."));
}

/* ---- Paging duty and users ---- */

bool explain_is_duty_vacant(const struct explain_context *s, struct str site)
{
    bool known = false, assigned = false;

    VEC_EACH (&s->history_sources->all, const struct history_source, w) {
        struct cli_response response CLEARED_RESPONSE = {0};

        if (!w->global || w->unavailable_reason.n > 0 ||
            cli_http_call(&w->http, "GET", "/api/v1/sites", NULL, &response, NULL) < 0)
            continue;
        JSON_EACH (am_list_of(response.json, "sites"), it) {
            if (!str_eq(am_text_of(it.o, "site"), site))
                continue;
            known = true;
            assigned |= am_text_of(it.o, "duty_holder").n > 0;
        }
    }
    return known && !assigned;
}

/* The API has no list of users, so this requests the user's calendar URL and checks the status. */
bool explain_is_unknown_user(const struct explain_context *s, const char *user)
{
    const char *path = cli_text("/api/v1/users/%s/calendar", cli_escape(str_from(user)));
    bool found = false, missing = false;

    VEC_EACH (&s->history_sources->all, const struct history_source, w) {
        struct cli_response response CLEARED_RESPONSE = {0};

        if (!found && w->global && w->unavailable_reason.n == 0 &&
            cli_http_call(&w->http, "GET", path, NULL, &response, NULL) == 0) {
            found = response.status == 200;
            missing |= response.status == 404 && response.json != NULL;
        }
    }
    return missing && !found;
}

/* ---- Heartbeats ---- */

static bool is_named(const struct explain_context *s, const struct history_request *q,
                     struct str name)
{
    bool named = false;

    for (size_t i = 0; i < q->filters_n && !named; i++) {
        struct matcher m;

        if (matcher_parse(str_from(q->filters[i]), s->history_sources->am->mode, s->arena, &m,
                          NULL) < 0)
            continue;
        named = m.op == MATCH_EQ && str_eq(m.value, name) &&
                (str_eq_c(m.name, "name") || str_eq_c(m.name, "alertname"));
        matcher_clear(&m);
    }
    return named;
}

static void print_heartbeat(struct json_object *heartbeat)
{
    struct str name = am_text_of(heartbeat, "name"), state = am_text_of(heartbeat, "state");
    struct str cron = am_text_of(heartbeat, "cron");
    bool failed = str_eq_c(state, "failed");
    struct buf b CLEARED = BUF_EMPTY;
    int64_t last_ms = 0;

    buf_add_fmt(&b, "Heartbeat monitor " STR_FMT " is in state \"" STR_FMT "\". ", STR_ARG(name),
                STR_ARG(state));
    if (cron.n > 0)
        buf_add_fmt(&b,
                    "A heartbeat is expected on the schedule \"" STR_FMT "\" (" STR_FMT "), and ",
                    STR_ARG(cron), STR_ARG(am_text_of(heartbeat, "time_zone")));
    else
        buf_add_fmt(&b, "A heartbeat is expected every " STR_FMT ", and ",
                    STR_ARG(am_text_of(heartbeat, "every")));
    if (time_parse(am_text_of(heartbeat, "last"), &last_ms, NULL) == 0 && last_ms != 0)
        buf_add_fmt(&b, "the last one was received at %s.", history_local_time(last_ms).p);
    else
        buf_add_str(&b, STR("none has been received yet."));
    table_print_clean("", buf_str(&b));
    if (failed || str_eq_c(state, "missing"))
        table_print_line(
            stdout, "  To find its incident, look for \"%s %s\" in \"tocsinctl incidents list\".",
            failed ? JOB_FAILED_ALERTNAME : MONITOR_ALERTNAME, name.p);
}

bool explain_heartbeats(const struct explain_context *s, const struct history_request *q)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    bool any = false;

    if (!s->now || !explain_get_from_global(s, "/api/v1/heartbeats", &response))
        return false;
    JSON_EACH (am_list_of(response.json, "heartbeats"), it) {
        if (!is_named(s, q, am_text_of(it.o, "name")))
            continue;
        print_heartbeat(it.o);
        any = true;
    }
    return any;
}
