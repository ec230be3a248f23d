/* Implements "tocsinctl explain", which explains why an alert did or did not result in a
 * notification or a page. */
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/cli/history/explain_facts.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/table.h"
#include "common/core/model/labels_json.h"
#include "common/core/model/site_label.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>

#define ALERTS_MAX 3 /* Maximum number of alerts explained in one run. */
/* Maximum number of history lines printed after the explanations, over all alerts. */
#define LINES_MAX 10
#define READ_MAX 1000
#define SINCE_MS (7 * MS_PER_DAY)
/* Identical lines from several nodes within this time are printed once. */
#define DEDUP_WINDOW_MS (10 * MS_PER_S)

static const struct cli_option options[] = {
    {.name = "at", .value = "TIME", .help = "Explain the state at this time instead of now"},
    {.name = "receiver",
     .value = "NAME",
     .help = "Explain why this receiver was or was not notified"},
    {.name = "user", .value = "NAME", .help = "Explain why this user was or was not paged"},
    {.name = "global.url", .value = "URL", .help = "URL of a global node, such as https://g1:9193"},
};

/* ---- Output ---- */

static void print_state(const struct firing *f)
{
    struct buf b CLEARED = BUF_EMPTY;

    history_add_labels(&b, f->labels);
    if (f->resolved_ms != 0) {
        buf_add_fmt(&b, " resolved at %s%s", history_local_time(f->resolved_ms).p,
                    f->timed_out ? " because its sender stopped sending it" : "");
    } else if (f->begun_ms != 0) {
        buf_add_fmt(&b, " has been firing since %s", history_local_time(f->begun_ms).p);
    } else if (firing_last(f, "refused") != NULL) {
        buf_add_str(&b, STR(" was rejected"));
    } else {
        buf_add_str(&b, STR(" is firing, but the history does not show when it started"));
    }
    table_print_line(stdout, "%s.", b.p);
}

/* Prints the fallback when there is no explanation, either because the relevant nodes did not
 * respond or because the alert never reached the global tier. */
static void print_unknown(const struct explain_context *s, const struct firing *f)
{
    struct str own_site = labels_get(f->labels, STR(SITE_LABEL));
    bool global = false;

    VEC_EACH (&s->history_sources->all, const struct history_source, w)
        global |= w->global && w->unavailable_reason.n == 0;
    if (s->user == NULL)
        printf(
            "  Cannot determine who was notified because no edge in the alert's site responded.\n");
    else if (global && own_site.n > 0 && firing_last(f, "forwarded") != NULL)
        table_print_line(stdout,
                         "  Cannot determine whether %s was paged, because the global tier has no "
                         "alert with these labels. If " STR_FMT " is not the edge's site, search "
                         "for exported_site=" STR_FMT " instead.",
                         s->user, STR_ARG(own_site), STR_ARG(own_site));
    else if (global)
        table_print_line(
            stdout,
            "  %s was not paged because the global tier has not received the alert. Edges only "
            "forward alerts that match forward.matchers (severity=\"critical\" by default) or are "
            "routed to forward.receivers.",
            s->user);
    else
        table_print_line(
            stdout, "  Cannot determine whether %s was paged because no global node responded.",
            s->user);
}

/* Prints the explanation for pages, the explanation for edge notifications, and then their hints.
 */
static void print_reasons(const struct explain_context *s, const struct firing *f)
{
    struct buf paged CLEARED = BUF_EMPTY, notified CLEARED = BUF_EMPTY;
    struct buf paged_hint CLEARED = BUF_EMPTY, notified_hint CLEARED = BUF_EMPTY;
    bool page = explain_paged(s, f, &paged, &paged_hint);
    bool notice = s->user == NULL && explain_notified(s, f, &notified, &notified_hint);

    if (!page && !notice)
        print_unknown(s, f);
    if (page)
        table_print_clean("  ", buf_str(&paged));
    if (notice)
        table_print_clean("  ", buf_str(&notified));
    if (paged_hint.n > 0)
        table_print_clean("  ", buf_str(&paged_hint));
    if (notified_hint.n > 0 && !str_eq(buf_str(&paged_hint), buf_str(&notified_hint)))
        table_print_clean("  ", buf_str(&notified_hint));
}

/* Returns whether line `at` should be skipped because it repeats another line. Every node records
 * its own line for an event that all of them observe. */
static bool is_repeated_line(const struct explain_context *s, const struct firing *f, size_t at,
                             struct str text)
{
    struct json_object *line = f->lines.v[at];

    if (line_is(line, "notified_by_another") && firing_last(f, "notified") != NULL)
        return true;
    for (size_t i = at; i > 0; i--) {
        struct buf b CLEARED = BUF_EMPTY;

        if (json_object_object_get_ex(line, "fp", NULL) &&
            str_eq(am_text_of(f->lines.v[i - 1], "what"), am_text_of(line, "what")))
            return true;
        if (am_int_of(f->lines.v[i - 1], "at_ms") - am_int_of(f->lines.v[at], "at_ms") >
            DEDUP_WINDOW_MS)
            return false;
        history_add_text(&b, f->lines.v[i - 1], s->history->alerts, s->arena);
        if (str_eq(buf_str(&b), text))
            return true;
    }
    return false;
}

static void print_lines(const struct explain_context *s, const struct firing *f, int max)
{
    struct buf text CLEARED = BUF_EMPTY;
    int n = 0;

    for (size_t i = 0; i < f->lines.n; i++) {
        buf_reset(&text);
        history_add_text(&text, f->lines.v[i], s->history->alerts, s->arena);
        if (am_int_of(f->lines.v[i], "at_ms") == 0 || is_repeated_line(s, f, i, buf_str(&text)) ||
            n++ >= max)
            continue;
        table_print_line(stdout, "  %s  %s", history_line_time(f->lines.v[i]).p, text.p);
    }
    if (n > max)
        printf("  To see %d earlier %s, run \"tocsinctl history\".\n", n - max,
               n - max == 1 ? "entry" : "entries");
}

static void print_firings(const struct explain_context *s, const struct firings *all)
{
    int shown = all->n < ALERTS_MAX ? (int)all->n : ALERTS_MAX;

    for (int i = 0; i < shown; i++) {
        if (i > 0)
            printf("\n");
        explain_find_inhibitors(s, &all->v[i]);
        print_state(&all->v[i]);
        print_reasons(s, &all->v[i]);
        printf("\n");
        print_lines(s, &all->v[i], LINES_MAX / shown);
    }
    if (all->n > ALERTS_MAX)
        printf("\nShowing %d of %zu matching alerts. Add matchers to narrow the search.\n", shown,
               all->n);
}

static void print_unavailable_nodes(const struct history_sources *w)
{
    const char *before = "\n";

    VEC_EACH (&w->all, const struct history_source, x) {
        if (x->unavailable_reason.n == 0)
            continue;
        printf("%s", before);
        table_print_line(stdout, "Could not query " STR_FMT ": " STR_FMT, STR_ARG(x->name),
                         STR_ARG(x->unavailable_reason));
        before = "";
    }
}

/* ---- No matching alert ---- */

/* Appends the value that the alert has for the label of the failed matcher. */
static void add_difference(struct buf *b, const struct matcher *m, struct labels l)
{
    struct str value = labels_get(l, m->name);

    if (value.n > 0)
        buf_add_fmt(b, ", which has " STR_FMT "=\"" STR_FMT "\".", STR_ARG(m->name),
                    STR_ARG(value));
    else
        buf_add_fmt(b, ", which has no " STR_FMT " label.", STR_ARG(m->name));
}

/* Prints the newest alert that satisfies all matchers except the one at index `left_out`. Returns
 * false if there is none. */
static bool print_near_match(const struct explain_context *s, const struct history_request *q,
                             size_t left_out)
{
    const char **others = ARENA_ARRAY(s->arena, const char *, q->filters_n);
    struct history_request w = *q;
    struct merged_history history = {0};
    struct explain_context near = *s;
    struct firings found;
    struct matcher m = {0};
    bool any;

    w.filters = others;
    w.filters_n = 0;
    w.limit = 20;
    for (size_t i = 0; i < q->filters_n; i++) {
        if (i != left_out)
            others[w.filters_n++] = q->filters[i];
    }
    if (history_sources_query(s->history_sources, &w, &history, NULL) < 0) {
        merged_history_clear(&history);
        return false;
    }
    near.history = &history;
    explain_read_firings(&near, &found);
    any = found.n > 0 && matcher_parse(str_from(q->filters[left_out]), s->history_sources->am->mode,
                                       s->arena, &m, NULL) == 0;
    if (any) {
        struct buf b CLEARED = BUF_EMPTY;

        buf_add_str(&b, STR("The closest match is "));
        history_add_labels(&b, found.v[0].labels);
        add_difference(&b, &m, found.v[0].labels);
        table_print_clean("  ", buf_str(&b));
        matcher_clear(&m);
    }
    firings_clear(&found);
    merged_history_clear(&history);
    return any;
}

static void print_closest(const struct explain_context *s, const struct history_request *q)
{
    const char *edge_url = s->history_sources->am->http.url;
    bool any = false, all_answer = edge_url != NULL, federated = false;

    VEC_EACH (&s->history_sources->all, const struct history_source, w) {
        all_answer &= w->global || w->unavailable_reason.n == 0;
        federated |= w->global;
    }
    printf("%s since %s.\n",
           all_answer ? "No matching alert has been received"
                      : "The nodes that responded have not received a matching alert",
           history_local_time(q->since_wall_ms).p);
    for (size_t i = 0; q->filters_n > 1 && i < q->filters_n; i++)
        any |= print_near_match(s, q, i);
    if (!any && !all_answer)
        printf("  They have not received a similar alert either.\n");
    else if (!any)
        printf("  No similar alert was found either.\n");
    if (all_answer)
        table_print_line(stdout,
                         "  Check that the alert is firing in Prometheus and that Prometheus sends "
                         "its alerts to the edge at %s.",
                         edge_url);
    if (federated)
        printf("  Alerts that are not critical are known only at their own site. To search a "
               "different site, set --alertmanager.url to one of its edges.\n");
}

/* ---- The command ---- */

static void print_json(const struct explain_context *s)
{
    struct json_object *o = json_object_new_object();

    (void)json_object_object_add(o, "lines", json_object_get(s->history->lines));
    (void)json_object_object_add(o, "alerts", json_object_get(s->history->alerts));
    printf("%s\n", json_plain_text(o).p);
    json_object_put(o);
}

/* Widens the search when the last SINCE_MS had no results. First queries the whole history, because
 * an alert that has not changed for longer has no recent lines. Then queries the firing alerts,
 * because an alert can outlive its history. */
static void find_older(struct explain_context *s, const struct history_request *q,
                       struct merged_history *history, struct firings *all)
{
    struct history_request all_time = *q;
    struct merged_history older = {0};

    all_time.since_wall_ms = 0;
    if (history_sources_query(s->history_sources, &all_time, &older, NULL) == 0) {
        merged_history_clear(history);
        *history = older;
        explain_read_firings(s, all);
    } else {
        merged_history_clear(&older);
    }
    if (all->n == 0 && explain_add_current_alerts(s, q, history))
        explain_read_firings(s, all);
}

/* If --user names an unknown user, reports that and continues without the option. A user who
 * appears in the history counts as known, because they may have been removed since. */
static void check_user(struct explain_context *s)
{
    if (s->user == NULL)
        return;
    JSON_EACH (s->history->lines, it) {
        if ((line_is(it.o, "paged") || line_is(it.o, "page_unconfirmed")) &&
            str_eq_c(am_text_of(it.o, "user"), s->user))
            return;
    }
    if (!explain_is_unknown_user(s, s->user))
        return;
    table_print_line(stdout,
                     "User \"%s\" is not defined in global.yml, so --user is ignored. Check the "
                     "spelling of the name.",
                     s->user);
    printf("\n");
    s->user = NULL;
}

static int explain(struct explain_context *s, const struct history_request *q, struct err *err)
{
    struct merged_history history = {0};
    struct firings all = {0};
    int rc = history_sources_query(s->history_sources, q, &history, err);

    s->history = &history;
    s->at_ms = q->until_wall_ms;
    if (rc == 0 && s->history_sources->am->output == AM_JSON) {
        print_json(s);
    } else if (rc == 0) {
        explain_read_firings(s, &all);
        if (all.n == 0)
            find_older(s, q, &history, &all);
        check_user(s);
        if (all.n > 0)
            print_firings(s, &all);
        else if (!explain_heartbeats(s, q))
            print_closest(s, q);
        print_unavailable_nodes(s->history_sources);
    }
    firings_clear(&all);
    merged_history_clear(&history);
    s->history = NULL;
    return rc;
}

static int run(const struct cli_args *a)
{
    struct history_request q = {.limit = READ_MAX, .until_wall_ms = clock_wall_ms()};
    struct history_sources history_sources;
    struct err err = {0};
    struct explain_context s = {.history_sources = &history_sources,
                                .arena = cli_arena(),
                                .receiver = cli_get(a, "receiver"),
                                /* "user" in the settings file is the login, not a filter. */
                                .user = cli_get_given(a, "user"),
                                .now = cli_get(a, "at") == NULL};
    struct am am;
    int rc = am_open(a, &am, &err);

    if (rc < 0)
        return cli_fail("%s", err.text);
    q.filters_n = a->args_n;
    q.filters = args_expand_matchers(a->args, &q.filters_n, am.mode, am.arena);
    if (history_time(a, "at", &q.until_wall_ms, &err) < 0 ||
        history_sources_find(a, &am, &history_sources, &err) < 0)
        return cli_fail("%s", err.text);
    q.since_wall_ms = q.until_wall_ms - SINCE_MS;
    rc = explain(&s, &q, &err);
    history_sources_clear(&history_sources);
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}

static const struct cli_command commands[] = {
    {
        .name = "explain",
        .args = "MATCHER...",
        .needs_list = true,
        .summary = "Explain why an alert did or did not notify or page anyone",
        .text = "Shows the state of each matching alert (up to three), who was notified or\n"
                "paged and why, and the alert's most recent history entries. If no one was\n"
                "notified, it shows the reason, such as a silence or a route that does not\n"
                "match. If no alert matches, it shows the closest match.\n\n"
                "The command queries the edge, the other edges in its cluster and all global\n"
                "nodes, and lists any node that it could not query. You only need the URL of\n"
                "one global node, because the others are discovered automatically. You can\n"
                "also set it with TOCSIN_GLOBAL_URL.\n\n"
                "A matcher is name=value, name!=value, name=~regex or name!~regex. If the\n"
                "first argument is not a matcher, it is used as the alert name. To check a\n"
                "heartbeat monitor on the global tier, use name=NAME.\n\n"
                "TIME is a date and time (2026-12-24 03:10), a time of day (03:10 means the\n"
                "most recent 03:10) or a duration (2h means two hours ago). Times are in the\n"
                "local time zone unless you specify one.\n\n"
                "Examples:\n"
                "  tocsinctl explain DiskFull instance=db1\n"
                "  tocsinctl explain DiskFull --user ann --at 03:10",
        .sets = {CLI_SET(options), CLI_SET(am_options)},
        .run = run,
    },
};

const struct cli_table cli_explain = {.commands = commands, .n = ARRAY_SIZE(commands)};
