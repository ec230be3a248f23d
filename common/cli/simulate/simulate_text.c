#include "common/cli/simulate/simulate_text.h"

#include "common/base/json/json_fields.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/time_args.h"
#include "global/core/views/simulation/simulation.h"

static struct json_object *member(struct json_object *o, const char *key)
{
    return json_object_object_get(o, key);
}

static const char *text(struct json_object *o, const char *key)
{
    return member(o, key) != NULL ? json_object_get_string(member(o, key)) : "";
}

static const char *after(struct json_object *o)
{
    return cli_duration(max_i64(0, am_int_of(o, "after_ms")));
}

/* Prints a decision, such as the owning team, with its reason. */
static void print_decision(const char *title, struct json_object *o)
{
    const char *line = text(o, "line"), *file = text(o, "file"), *where = "";

    if (file[0] != '\0')
        where = cli_text(" (%s:%s)", file, line);
    else if (line[0] != '\0')
        where = cli_text(" (line %s)", line);
    table_print_line(stdout, "%-9s %s%s, because %s", title, text(o, "name"), where,
                     text(o, "why"));
}

static void print_head(struct json_object *result)
{
    table_print_line(stdout, "Alert:    fires at %s in site %s%s", text(result, "at"),
                     text(result, "site"),
                     strcmp(text(result, "site"), SIMULATION_DEFAULT_SITE) == 0
                         ? " (use --site if your teams or rules match on the site)"
                         : "");
    print_decision("Team:", member(result, "team"));
    print_decision("Rule:", member(result, "rule"));
    print_decision("Urgency:", member(result, "urgency"));
    JSON_EACH (am_list_of(result, "silences"), it)
        table_print_line(stdout, "Silence:  %s by %s, from %s until %s", text(it.o, "id"),
                         text(it.o, "created_by"), text(it.o, "starts_at"), text(it.o, "ends_at"));
}

static void add_note(struct buf *b, bool applies, const char *note)
{
    if (applies)
        buf_add_fmt(b, "%s%s", b->n > 0 ? ", " : "", note);
}

static void add_row(struct table *t, struct json_object *e)
{
    struct str reason = str_from(text(e, "reason"));
    struct buf notes CLEARED = BUF_EMPTY;

    add_note(&notes, strcmp(text(e, "event"), "no_one_on_call") == 0, "no one is on call");
    add_note(&notes, str_starts(reason, STR("support_hours")), "support hours began");
    add_note(&notes, str_starts(reason, STR("shift_change")), "came on call");
    add_note(&notes, str_contains(reason, STR(":reminder:")), "reminder");
    add_note(&notes, strcmp(text(e, "urgency"), "low") == 0, "low urgency");
    add_note(&notes, member(e, "continues_open_page") != NULL, "updates the open page");
    table_add(t, str_from(after(e)));
    table_add(t, str_from(text(e, "at")));
    table_add(t, member(e, "user") != NULL ? str_from(text(e, "user")) : STR("-"));
    table_add(t, member(e, "method") != NULL ? str_from(text(e, "method")) : STR("-"));
    table_add(t, member(e, "receiver") != NULL ? str_from(text(e, "receiver")) : STR("-"));
    table_add(t, str_from(text(e, "team")));
    table_add(t, str_from(text(e, "round")));
    table_add(t, str_from(text(e, "step")));
    table_add(t, buf_str(&notes));
}

static void print_timeline(struct json_object *timeline)
{
    static const char *const columns[] = {"AFTER", "TIME",  "USER", "METHOD", "RECEIVER",
                                          "TEAM",  "ROUND", "STEP", "NOTE"};
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    t.kinds[1] = TABLE_EVENT_TIME;
    JSON_EACH (timeline, it)
        add_row(&t, it.o);
    if (t.n > 0) {
        (void)printf("\nIf no one acknowledges:\n\n");
        table_print(&t, stdout);
    } else {
        (void)printf("\nNo one is paged.\n");
    }
    table_clear(&t);
}

static void print_end(struct json_object *end)
{
    const char *kind = text(end, "kind");

    (void)printf("\n");
    if (strcmp(kind, "ended") == 0)
        table_print_line(
            stdout,
            "No further steps follow, because %s. Users who come on call later are still paged.",
            text(end, "why"));
    else if (strcmp(kind, "repeats") == 0)
        table_print_line(stdout, "After %s, %s.", after(end), text(end, "why"));
    else
        table_print_line(stdout, "The timeline stops after %s and is incomplete, because %s.",
                         after(end), text(end, "why"));
}

void simulate_print(struct json_object *result)
{
    /* Only the edges know their forward matchers, so compare the alert with the default. */
    if (strcmp(text(member(result, "labels"), "severity"), "critical") != 0)
        cli_warn("by default, edges forward only alerts with severity=\"critical\". The simulation "
                 "cannot read your edges' settings, so it assumes that this alert is routed to "
                 "forward.receivers or matches forward.matchers.");
    print_head(result);
    print_timeline(am_list_of(result, "timeline"));
    print_end(member(result, "end"));
    if (member(result, "node") != NULL)
        table_print_line(stdout, "The schedule overrides and global silences of %s were applied.",
                         text(result, "node"));
    (void)printf("\nNot simulated:\n");
    JSON_EACH (am_list_of(result, "not_simulated"), it)
        table_print_line(stdout, "- %s", it.o != NULL ? json_object_get_string(it.o) : "");
}
