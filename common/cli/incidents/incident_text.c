#include "common/cli/incidents/incident_text.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/base/text/words.h"
#include "common/cli/history/history_incident_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/terminal.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>

/* ---- Status ---- */

/* Breaks lines only at spaces, so that a URL stays usable. */
static void print_words(struct str text, size_t width)
{
    struct str word;
    size_t at = 0;

    while (str_split(&text, ' ', &word)) {
        size_t n = terminal_text_width(word);

        if (at > 0) {
            at = at + 1 + n <= width ? at + 1 : 0;
            putchar(at > 0 ? ' ' : '\n');
        }
        printf(STR_FMT, STR_ARG(word));
        at += n;
    }
    putchar('\n');
}

/* Prints a line of prose, which wraps between words on a terminal. */
PRINTF_LIKE(1, 2) static void print_wrapped(const char *fmt, ...)
{
    struct buf text CLEARED = BUF_EMPTY, clean CLEARED = BUF_EMPTY;
    size_t width = terminal_width(stdout);
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(&text, fmt, ap);
    va_end(ap);
    table_add_clean(&clean, buf_str(&text));
    print_words(buf_str(&clean), width > 0 ? width : SIZE_MAX);
}

/* Appends the time until the field `key`, such as "in 4m30s". */
static const char *time_until(struct json_object *incident, const char *key)
{
    int64_t at_ms = 0, left_ms = 0;

    if (time_parse(am_text_of(incident, key), &at_ms, NULL) == 0)
        left_ms = at_ms - clock_wall_ms();
    return left_ms < MS_PER_S ? "now"
                              : cli_text("in %s", cli_duration(left_ms - left_ms % MS_PER_S));
}

static void print_acknowledged(struct json_object *incident)
{
    print_wrapped(STR_FMT " acknowledged this incident, %s.",
                  STR_ARG(am_text_of(incident, "acked_by")),
                  json_object_object_get_ex(incident, "cut_off", NULL)
                      ? "but the acknowledgement may not have reached all of its sites"
                      : "which stopped the escalation");
    if (am_text_of(incident, "ack_ends_at").n > 0)
        print_wrapped(
            "Unless the incident is resolved, the acknowledgement times out %s and paging "
            "resumes.",
            time_until(incident, "ack_ends_at"));
}

static void print_next_step(struct json_object *incident)
{
    struct str terminal = am_text_of(incident, "terminal");
    struct json_object *next = am_list_of(incident, "next");
    struct buf b CLEARED = BUF_EMPTY;

    if (am_text_of(incident, "next_step_at").n == 0) {
        if (terminal.n > 0)
            print_wrapped("No further escalation step is scheduled: " STR_FMT ".",
                          STR_ARG(terminal));
        return;
    }
    buf_add_fmt(&b, "The next escalation step is due %s", time_until(incident, "next_step_at"));
    JSON_EACH (next, it) {
        buf_add_str(&b, it.o == json_object_array_get_idx(next, 0) ? STR(" and will page ")
                                                                   : STR(", "));
        cli_add_json(&b, it.o);
    }
    print_wrapped("%s.", b.p);
}

static void print_triggered(struct json_object *incident)
{
    struct str acked_by = am_text_of(incident, "acked_by");

    if (acked_by.n > 0)
        print_wrapped("New alerts have fired since " STR_FMT " acknowledged this incident.",
                      STR_ARG(acked_by));
    else
        print_wrapped("This incident is not acknowledged.");
    if (json_object_object_get_ex(incident, "deferred", NULL))
        print_wrapped("No one is being paged because the incident is waiting for support hours.");
    print_next_step(incident);
    table_print_line(stdout, "To acknowledge it, run: tocsinctl incidents ack " STR_FMT,
                     STR_ARG(am_text_of(incident, "id")));
}

void incident_warn_if_unreachable(struct json_object *response)
{
    struct json_object *unreachable = am_object_of(response, "unreachable");

    if (unreachable == NULL)
        return;
    print_wrapped("Warning: " STR_FMT, STR_ARG(am_text_of(unreachable, "message")));
    JSON_EACH (am_list_of(unreachable, "urls"), it)
        table_print_clean("  ", str_from(json_object_get_string(it.o)));
    printf("\n");
}

static void print_attached(struct json_object *incident)
{
    const char *cause = am_text_of(incident, "cause_title").p;

    if (am_text_of(incident, "release_at").n > 0)
        print_wrapped("This incident is attached to %s, which is no longer active. Unless it is "
                      "resolved, paging resumes %s.",
                      cause, time_until(incident, "release_at"));
    else
        print_wrapped("This incident is attached to %s. It pages if it gets a new alert or "
                      "outlasts that cause by 5 minutes.",
                      cause);
}

void incident_print_status(struct json_object *incident)
{
    struct str state = am_text_of(incident, "state"),
               suppressed = am_text_of(incident, "suppressed");
    struct json_object *sources = am_list_of(incident, "inhibited_by");
    struct json_object *source = sources != NULL ? json_object_array_get_idx(sources, 0) : NULL;

    if (str_eq_c(state, "resolved"))
        print_wrapped("This incident is resolved.");
    else if (source != NULL)
        print_wrapped("The escalation is paused because incident %s (%s) inhibits this incident.",
                      am_text_of(source, "id").p, am_text_of(source, "title").p);
    else if (suppressed.n > 0)
        print_wrapped("The escalation is paused because this incident's alerts are " STR_FMT ".",
                      STR_ARG(suppressed));
    else if (str_eq_c(state, "triggered") || am_count_of(incident, "new_alerts") > 0)
        print_triggered(incident);
    else if (am_text_of(incident, "attached_to").n > 0)
        print_attached(incident);
    else if (am_text_of(incident, "snoozed_until").n > 0)
        print_wrapped("This incident is snoozed. Unless it is resolved, paging resumes %s.",
                      time_until(incident, "snoozed_until"));
    else if (str_eq_c(state, "acknowledged"))
        print_acknowledged(incident);
    else
        return;
    printf("\n");
}

static bool print_if_set(const char *name, struct str text)
{
    struct buf line CLEARED = BUF_EMPTY;

    words_add_line(&line, text);
    if (line.n > 0)
        table_print_clean(name, buf_str(&line));
    return line.n > 0;
}

/* These lines are not part of a table, because wrapping would break the URLs. */
void incident_print_context(struct json_object *response)
{
    struct json_object *first = am_object_of(response, "first_alert");
    struct buf description CLEARED = BUF_EMPTY;
    bool any;

    words_add_line(&description, am_text_of(first, "description"));
    any = description.n > 0;
    if (any)
        print_wrapped("Description: %s", description.p);
    JSON_EACH (am_list_of(response, "runbook_urls"), it) {
        if (json_object_is_type(it.o, json_type_string))
            any |= print_if_set("Runbook: ", json_str(it.o));
    }
    any |= print_if_set("Graph: ", am_text_of(response, "graph_url"));
    if (any)
        printf("\n");
    json_object_object_del(response, "first_alert");
    json_object_object_del(response, "runbook_urls");
    json_object_object_del(response, "graph_url");
}

/* ---- Display names ---- */

static const char *const field_names[][2] = {
    {"id", "ID"},
    {"state", "State"},
    {"suppressed", "Suppressed"},
    {"title", "Title"},
    {"subject", "Subject"},
    {"summary", "Summary"},
    {"alarm_summary", "Summary"},
    {"alarm_labels", "Labels"},
    {"severity", "Severity"},
    {"urgency", "Urgency"},
    {"deferred", "Waiting for support hours"},
    {"wait_step", "In a wait step"},
    {"group_wait_until", "Collecting alerts until"},
    {"team", "Team"},
    {"generation", "Occurrence"},
    {"affected_sites", "Affected sites"},
    {"known_as", "IDs used on standby"},
    {"cut_off", "Not received by"},
    {"unreachable_node", "Unreachable global node"},
    {"stale_members", "Stale alerts"},
    {"opened_at", "Opened at"},
    {"created_by", "Created by"},
    {"description", "Description"},
    {"labels", "Labels"},
    {"resolved_at", "Resolved at"},
    {"acked_by", "Acknowledged by"},
    {"attached_to", "Attached to"},
    {"cause_title", "Cause"},
    {"release_at", "Attachment ends at"},
    {"attached_incidents", "Attached incidents"},
    {"related_incidents", "Related incidents"},
    {"snoozed_by", "Snoozed by"},
    {"snoozed_until", "Snoozed until"},
    {"new_alerts", "Unacknowledged alerts"},
    {"alerts", "Firing alerts"},
    {"steps", "Steps paged"},
    {"next_step_at", "Next step at"},
    {"ack_ends_at", "Acknowledgement timeout"},
    {"terminal", "Escalation status"},
    {"paged_by", "Paging node"},
    {"next", "Next step recipients"},
    {"escalates_to", "Escalating would page"},
    {"reassigned", "Reassigned"},
    {"after_ack", "Recipients after timeout"},
    {"team_because", "Ownership reason"},
    {"team_changes", "Ownership changes"},
    {"given_to", "Assigned to"},
    {"members_left_out", "Alerts not shown"},
    {"alerts_left_out", "Alerts not shown"},
    {"inhibits_left_out", "Inhibited incidents not shown"},
    {"timeline_left_out", "Timeline entries not shown"},
};

static const char *const section_names[][2] = {
    {"silenced_by", "Global silences"}, {"members", "Alerts"},
    {"acks", "Acknowledgements"},       {"pages", "Pages in the current step"},
    {"responders", "Added responders"}, {"timeline", "Timeline"},
    {"inhibited_by", "Inhibited by"},   {"inhibits", "Inhibited incidents"},
};

static const char *const column_names[][2] = {
    {"id", "ID"},
    {"created_by", "CREATED BY"},
    {"comment", "COMMENT"},
    {"ends_at", "ENDS"},
    {"site", "SITE"},
    {"node", "EDGE"},
    {"fingerprint", "FINGERPRINT"},
    {"state", "STATE"},
    {"holds_open", "KEEPS INCIDENT OPEN"},
    {"suppressed", "SUPPRESSED"},
    {"inhibited", "INHIBITED"},
    {"inhibited_by", "INHIBITED BY"},
    {"covered", "ACKNOWLEDGED"},
    {"reason", "REASON"},
    {"starts_at", "STARTED"},
    {"transitions", "STATE CHANGES"},
    {"labels", "LABELS"},
    {"annotations", "ANNOTATIONS"},
    {"subject", "SUBJECT"},
    {"user", "USER"},
    {"at", "TIME"},
    {"holds", "ACTIVE"},
    {"covers", "COVERS"},
    {"target", "RECIPIENT"},
    {"accepted", "ACCEPTED"},
    {"refused", "FAILED"},
    {"due_at", "DUE"},
    {"whom", "TYPE"},
    {"name", "NAME"},
    {"by", "ADDED BY"},
    {"paged", "PAGED"},
    {"waits", "AWAITING RESPONSE"},
    {"team", "TEAM"},
    {"rule", "RULE"},
    {"title", "TITLE"},
};

/* Reasons for the most recent update of an alert. */
static const char *const update_reasons[][2] = {
    {"open", "started firing"}, {"explicit", "resolved by sender"},
    {"timeout", "timed out"},   {"anti_entropy", "resynchronized"},
    {"refresh", "sent again"},
};

#define DISPLAY_NAME(table, name) display_name(table, ARRAY_SIZE(table), name)

/* Returns `name` itself if the table does not have it. */
static const char *display_name(const char *const table[][2], size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(name, table[i][0]) == 0)
            return table[i][1];
    }
    return name;
}

/* ---- Tables ---- */

/* Returns whether only the forms of the web interface need this member of the response. */
static bool is_for_forms(const char *key)
{
    return STR_IS_ONE_OF(str_from(key), "silence_matchers", "viewed", "may_return");
}

void incident_print_fields(struct json_object *incident)
{
    struct json_object *fields = json_object_new_object();

    json_object_object_foreach(incident, key, value)
    {
        if (!is_for_forms(key))
            (void)json_object_object_add(fields, DISPLAY_NAME(field_names, key),
                                         json_object_get(value));
    }
    objects_print_fields(fields);
    json_object_put(fields);
}

/* Returns a new object whose keys are the column headings, in the same order. */
static struct json_object *make_row(const char *section, struct json_object *o)
{
    struct json_object *row = json_object_new_object();

    json_object_object_foreach(o, key, value)
    {
        bool is_reason = strcmp(key, "reason") == 0 && json_object_is_type(value, json_type_string);
        struct buf reason CLEARED = BUF_EMPTY;

        if (is_reason && strcmp(section, "pages") == 0) {
            history_add_page_reason(&reason, json_str(value));
            objects_set_text(row, "REASON", buf_str(&reason));
        } else if (is_reason && strcmp(section, "members") == 0) {
            objects_set_text(row, "LAST UPDATE",
                             str_from(DISPLAY_NAME(update_reasons, json_str(value).p)));
        } else {
            (void)json_object_object_add(row, DISPLAY_NAME(column_names, key),
                                         json_object_get(value));
        }
    }
    return row;
}

static void print_timeline(struct json_object *list)
{
    static const struct object_column columns[] = {
        {"TIME", {"at"}, .kind = TABLE_EVENT_TIME},
        {"EVENT", {"what"}},
        {"WHO", {"who"}},
        {"DETAILS", {"text"}},
        {"NODE", {"node"}, .kind = TABLE_INTERNAL},
    };

    JSON_EACH (list, it)
        history_translate_timeline_entry(it.o);
    objects_print_table(list, columns, ARRAY_SIZE(columns), "");
}

void incident_print_section(const char *key, struct json_object *list)
{
    static const char *const internal[] = {"EDGE", "FINGERPRINT", "KEEPS INCIDENT OPEN",
                                           "LAST UPDATE", "STATE CHANGES"};
    struct json_object *rows;

    if (is_for_forms(key))
        return;
    printf("\n%s%s%s\n", cli_color(CLI_BOLD), DISPLAY_NAME(section_names, key),
           cli_color(CLI_PLAIN));
    if (strcmp(key, "timeline") == 0) {
        print_timeline(list);
        return;
    }
    rows = json_object_new_array();
    JSON_EACH (list, it) {
        if (json_object_is_type(it.o, json_type_object))
            (void)json_object_array_add(rows, make_row(key, it.o));
    }
    objects_print_all_keys(rows, internal, ARRAY_SIZE(internal), "");
    json_object_put(rows);
}
