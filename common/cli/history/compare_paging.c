/* Implements "tocsinctl compare-paging", which shows where tocsin pages differently from the old
 * pager. */
#include "common/base/hash.h"
#include "common/base/text/search.h"
#include "common/cli/history/compare.h"
#include "common/cli/history/history_nodes.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/table.h"
#include "common/core/route/route.h"

#define EXIT_DIFFERENT 2

/* ---- Alerts in only one system ---- */

static enum compared_outcome only_in(bool old_pager)
{
    return old_pager ? COMPARED_ONLY_OLD : COMPARED_ONLY_FORWARDED;
}

static const char *detail(const struct compared_firing *f)
{
    if (f->receiver.n > 0)
        return f->suppressed ? "forwarded, but suppressed" : "not forwarded";
    if (f->failed)
        return "the notification failed";
    return f->ended_ms != 0 ? "resolved without a notification" : "firing, not notified so far";
}

static void print_list(const struct comparison *c, bool old_pager, size_t limit)
{
    static const char *const columns[] = {"Started", "Alert", "Detail"};
    size_t total = c->counts[only_in(old_pager)], shown = 0;
    struct buf alert CLEARED = BUF_EMPTY;
    struct table t;

    if (total == 0)
        return;
    printf("\n%s\n", old_pager ? "Sent only to the old pager, so tocsin would not page:"
                               : "Forwarded only to the global tier, so tocsin would also page:");
    table_init(&t, columns, ARRAY_SIZE(columns));
    for (size_t i = c->n; i > 0 && shown < limit; i--) {
        const struct compared_firing *f = c->v[i - 1];

        if (f->outcome != only_in(old_pager))
            continue;
        buf_reset(&alert);
        history_events_add_alert(c->events, f->fp, &alert);
        table_add(&t, str_from(history_local_time(f->began_ms).p));
        table_add(&t, buf_str(&alert));
        table_add(&t, str_from(detail(f)));
        shown++;
    }
    table_print(&t, stdout);
    table_clear(&t);
    if (total > shown)
        printf("Showing the newest %zu of %zu alerts. Use --limit to show more.\n", shown, total);
}

static void write_list(const struct comparison *c, bool old_pager, size_t limit,
                       struct json_writer *w)
{
    json_key_array(w, old_pager ? "only_old_pager" : "only_forwarded");
    for (size_t i = c->n; i > 0 && limit > 0; i--) {
        const struct compared_firing *f = c->v[i - 1];

        if (f->outcome != only_in(old_pager))
            continue;
        JSON_OBJECT(w, KV_HEX("alert", f->fp), KV("at_ms", f->began_ms), KV("to", f->receiver),
                    KV("detail", detail(f)));
        limit--;
    }
    json_close_array(w);
}

/* ---- Alerts that paged differently ---- */

static const struct {
    const char *name, *text, *advice;
    bool has_rule;
} kinds[DIFFERENCE_KINDS] = {
    [DIFFERENCE_NOT_PAGED] = {"not_paged", "Forwarded, but tocsin has sent no page",
                              "Run \"tocsinctl explain\" to see the reason."},
    [DIFFERENCE_LESS_URGENT] =
        {"less_urgent", "Urgent only in the old pager",
         "Run \"tocsinctl simulate\" to find the rule that lowers the urgency."},
    [DIFFERENCE_MORE_URGENT] =
        {"more_urgent", "Low priority in the old pager, but urgent in tocsin",
         "If this priority wakes no one today, add to the rules in global.yml:", true},
    [DIFFERENCE_SEVERAL_PAGERS] =
        {"several_pagers", "Sent to several pagers, but tocsin pages one team",
         "Give these alerts a subteam whose first escalation step notifies "
         "everyone who needs them."},
    [DIFFERENCE_RECURRING] =
        {"recurring",
         "Sent to the old pager in each time window, but tocsin does not page again "
         "after an acknowledgement",
         "For a drill, put the times in the alerting rule, so that the alert "
         "resolves in between."},
    [DIFFERENCE_MERGED] =
        {"merged", "Separate in the old pager, but added to another alert's incident in tocsin",
         "To keep the grouping, add to the rules in global.yml:", true},
    [DIFFERENCE_SPLIT] = {"split", "Grouped in the old pager, but a separate incident in tocsin",
                          "To keep the grouping, add to the rules in global.yml:", true},
};

/* Appends a quoted item to a YAML list that has been opened with a bracket. */
static void add_item(struct buf *b, struct str text)
{
    buf_add_str(b, str_ends(buf_str(b), STR("[")) ? STR("'") : STR(", '"));
    for (size_t i = 0; i < text.n; i++)
        buf_add_str(b, text.p[i] == '\'' ? STR("''") : str_sub(text, i, i + 1));
    buf_add_char(b, '\'');
}

static void add_matcher(struct buf *b, const struct matcher *m)
{
    struct buf text CLEARED = BUF_EMPTY;

    matcher_add_text(&text, m);
    if (!str_contains(buf_str(b), str_from(cli_text("'%s'", text.p))))
        add_item(b, buf_str(&text));
}

static void add_label_matcher(struct buf *b, struct labels labels, struct str name)
{
    add_matcher(b,
                &(struct matcher){.op = MATCH_EQ, .name = name, .value = labels_get(labels, name)});
}

static void add_grouping(struct buf *b, const struct route *r)
{
    if (r->group_by_all) {
        buf_add_str(b, STR("dedup: false"));
        return;
    }
    buf_add_str(b, STR("by: ["));
    for (size_t i = 0; i < r->group_by_n; i++) {
        if (!STR_IS_ONE_OF(r->group_by[i], "severity", "site"))
            add_item(b, r->group_by[i]);
    }
    /* An empty list would select the default labels. */
    if (str_ends(buf_str(b), STR("[")))
        add_item(b, STR("unused_label"));
    buf_add_char(b, ']');
    if (str_is_among(STR("site"), r->group_by, r->group_by_n))
        buf_add_str(b, STR(", mode: per-site"));
}

/* Returns a rule that treats the alerts like their route, or "" if no rule helps. */
static const char *suggested_rule(const struct difference *d)
{
    bool lowers = d->kind == DIFFERENCE_MORE_URGENT;
    struct buf b CLEARED = BUF_EMPTY;

    if (!kinds[d->kind].has_rule || d->example->route == NULL)
        return "";
    buf_add_str(&b, STR("matchers: ["));
    /* A route's matchers can also select urgent alerts, such as an earlier route's alerts. */
    if (lowers) {
        add_label_matcher(&b, d->example->labels, STR("alertname"));
        add_label_matcher(&b, d->example->labels, STR("severity"));
    }
    for (const struct route *r = d->example->route; r != NULL; r = r->parent) {
        for (size_t i = 0; i < r->matchers.n; i++)
            add_matcher(&b, &r->matchers.v[i]);
    }
    buf_add_str(&b, STR("], "));
    add_grouping(&b, d->example->route);
    return cli_text("{name: route-%06x, %s%s}", (unsigned)(xxh64(b.p, b.n, 0) & 0xffffff), b.p,
                    lowers ? ", urgency: low" : "");
}

static const char *count_of(size_t n, const char *noun)
{
    return cli_text("%zu %s%s", n, noun, n == 1 ? "" : "s");
}

static void print_difference(const struct comparison *c, const struct difference *d)
{
    const struct compared_firing *f = d->example;
    struct buf b CLEARED = BUF_EMPTY;

    history_events_add_alert(c->events, f->fp, &b);
    buf_add_fmt(&b, ", sent to " STR_FMT, STR_ARG(f->receiver));
    if (f->second_receiver.n > 0)
        buf_add_fmt(&b, " and " STR_FMT, STR_ARG(f->second_receiver));
    printf("\n%s (%s):\n", kinds[d->kind].text, count_of(d->count, "alert"));
    table_print_clean("  Example: ", buf_str(&b));
    printf("  %s\n", kinds[d->kind].advice);
    if (kinds[d->kind].has_rule)
        table_print_clean("    - ", str_from(suggested_rule(d)));
}

/* ---- The limits of the comparison ---- */

struct omissions {
    const char **v;
    size_t n, cap;
};

static void omit(struct omissions *o, size_t n, const char *noun, const char *text)
{
    if (n > 0)
        *VEC_PUSH(o) = cli_text("%s%s.", count_of(n, noun), text);
}

/* Returns the number of nodes whose history could not be read completely. */
static size_t count_unread(const struct history_events *e)
{
    size_t n = 0;

    for (size_t i = 0; i < e->edges_n; i++) {
        const struct history_source *node = &e->sources->all.v[i];

        /* Without --global.url, the user compares only the forwarding. The entry for the global
         * tier then shares the edge's URL. */
        if (node->global && node->http.url == e->sources->am->http.url)
            continue;
        n += e->edges[i].error.n > 0 || e->edges[i].from_ms != 0;
    }
    return n;
}

static struct omissions find_omissions(const struct comparison *c)
{
    struct omissions o = {0};
    size_t unread = count_unread(c->events);

    if (unread > 0)
        *VEC_PUSH(&o) = cli_text("The history of %s, which could not be read completely.",
                                 count_of(unread, "node"));
    if (c->takeover_ms != 0)
        *VEC_PUSH(&o) =
            cli_text("Pages before %s, because the edges have no earlier history in this period.",
                     history_local_time(c->takeover_ms).p);
    omit(&o, c->counts[COMPARED_BEFORE_TAKEOVER], "alert",
         " from before that time, which Alertmanager may have sent to the old pager");
    omit(&o, c->counts[COMPARED_BEFORE_PERIOD], "alert", " that started before the period");
    omit(&o, c->unknown_pages, "alert",
         " for pages, grouping and urgency, which require --global.url and the history of every "
         "global node");
    omit(&o, c->unknown_routes, "alert",
         " for grouping and urgency, which require a single route to the old pager");
    omit(&o, c->unknown_urgencies, "alert",
         " for urgency, which is simulated for up to 500 alerts whose priority depends only on "
         "labels");
    omit(&o, c->repeats, "repeated notification",
         ". The old pager pages for a repeat if its incident was resolved manually, as in a drill");
    *VEC_PUSH(&o) =
        "Who was paged, the old pager's own rules, and alerts that other tools send to it.";
    return o;
}

/* ---- The command ---- */

static void print_json(const struct comparison *c, const struct omissions *o, size_t limit)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("both_n", c->counts[COMPARED_BOTH]),
             KV("only_old_pager_n", c->counts[COMPARED_ONLY_OLD]),
             KV("only_forwarded_n", c->counts[COMPARED_ONLY_FORWARDED]),
             KV("differences_n", c->differences.n));
    write_list(c, true, limit, &w);
    write_list(c, false, limit, &w);
    json_key_array(&w, "differences");
    for (size_t i = 0; i < c->differences.n && i < limit; i++) {
        const struct difference *d = &c->differences.v[i];

        JSON_OBJECT(&w, KV("kind", kinds[d->kind].name), KV_HEX("alert", d->example->fp),
                    KV("alerts_n", d->count), KV("to", d->example->receiver),
                    KV("detail", kinds[d->kind].text), KV("rule", suggested_rule(d)));
    }
    json_close_array(&w);
    json_key_array(&w, "not_compared");
    for (size_t i = 0; i < o->n; i++)
        json_add_str(&w, str_from(o->v[i]));
    json_close_array(&w);
    history_events_end_json(c->events, &w, &b);
}

static void print_text(const struct comparison *c, const struct omissions *o, size_t limit)
{
    printf("Alerts in both systems: %zu. Only in the old pager: %zu. Only in tocsin: %zu.\n",
           c->counts[COMPARED_BOTH], c->counts[COMPARED_ONLY_OLD],
           c->counts[COMPARED_ONLY_FORWARDED]);
    print_list(c, true, limit);
    print_list(c, false, limit);
    for (size_t i = 0; i < c->differences.n && i < limit; i++)
        print_difference(c, &c->differences.v[i]);
    if (c->differences.n > limit)
        printf("\nShowing %zu of %zu differences. Use --limit to show more.\n", limit,
               c->differences.n);
    printf("\nNot compared:\n");
    for (size_t i = 0; i < o->n; i++)
        printf("- %s\n", o->v[i]);
}

static struct str fetch_site(struct cli_http edge)
{
    struct cli_response response CLEARED_RESPONSE = {0};

    edge.deadline_mono_ms = 0;
    if (cli_http_get(&edge, "/api/tocsin/v1/node", &response, NULL) < 0)
        return STR_EMPTY;
    return arena_str(cli_arena(), am_text_of(response.json, "site"));
}

static bool has_edge_history(const struct history_events *events)
{
    for (size_t i = 0; i < events->edges_n; i++) {
        if (!events->sources->all.v[i].global && events->edges[i].error.n == 0)
            return true;
    }
    return false;
}

static int print_comparison(const struct history_events *events, const struct cli_args *a,
                            bool json, size_t limit)
{
    struct comparison c = {.events = events};
    struct omissions omissions;
    size_t differences;
    struct err err;

    if (!has_edge_history(events))
        return cli_fail("cannot query the history of any edge; check --alertmanager.url");
    if (history_time(a, "since", &c.since_ms, &err) < 0 ||
        args_matchers(a->args, a->args_n, events->sources->am->mode, events->arena, &c.matchers,
                      &err) < 0) {
        comparison_clear(&c);
        return cli_fail("%s", err.text);
    }
    c.site = fetch_site(events->sources->am->http);
    c.receivers = cli_get_all(a, "receiver", &c.receivers_n);
    compare_firings(&c);
    compare_pages(&c);
    omissions = find_omissions(&c);
    (json ? print_json : print_text)(&c, &omissions, limit);
    if (c.counts[COMPARED_BOTH] + c.counts[COMPARED_ONLY_OLD] == 0)
        cli_warn(
            "no alert that started in this period was sent to %s; check --receiver and --since",
            c.receivers_n > 0 ? "these receivers" : "PagerDuty or Opsgenie");
    differences = c.counts[COMPARED_ONLY_OLD] + c.counts[COMPARED_ONLY_FORWARDED] + c.differences.n;
    VEC_CLEAR(&omissions);
    comparison_clear(&c);
    if (differences == 0 && count_unread(events) > 0)
        return cli_fail("the comparison is incomplete because some history could not be read; "
                        "fix the following problems and try again");
    return differences > 0 ? EXIT_DIFFERENT : 0;
}

int compare_paging_run(const struct cli_args *a)
{
    return history_events_run(a, print_comparison);
}
