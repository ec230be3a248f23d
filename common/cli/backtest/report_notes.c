#include "common/base/vec.h"
#include "common/cli/backtest/report.h"
#include "common/cli/lib/time_args.h"
#include "common/core/model/central_layout.h"
#include "global/core/views/report/wake_ups.h"

#define STATED_GAPS_MAX 10

static void add_note(struct json_writer *w, const char *text)
{
    json_add_str(w, str_from(text));
}

/* ---- hints ---- */

static bool has_selection_finding(const struct findings *list)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->v[i]->kind == CAUSE_NOT_FORWARDED || list->v[i]->kind == CAUSE_NOT_ROUTED)
            return true;
    }
    return false;
}

static void hint_at_routes(struct json_writer *w, const struct analysis *a)
{
    const struct backtest *b = a->backtest;

    if (b->alertmanager_path == NULL && a->forwarded_firings == 0)
        add_note(w, "No alert is selected for paging. To page for the same alerts as today, add "
                    "--alertmanager.config and --follow-routes.");
    else if (b->alertmanager_path == NULL)
        add_note(w, "To compare these pages with today's routes, add --alertmanager.config.");
    else if (b->pagers.n == 0)
        add_note(w, "No route leads to a paging integration such as PagerDuty. For a comparison "
                    "with today, name the receivers that page with --pager. To page for their "
                    "alerts, also add --follow-routes.");
    else if (!b->follows_routes && (has_selection_finding(&a->lists[LIST_ONLY_TODAY]) ||
                                    has_selection_finding(&a->lists[LIST_ONLY_TOCSIN])))
        add_note(w, "Today's routes and tocsin select different alerts for paging. To select the "
                    "same alerts, add --follow-routes.");
}

/* The input does not show whether the sites share an Alertmanager cluster. */
static void hint_at_hub(struct json_writer *w, const struct backtest *b)
{
    struct central_layout layout = {0};
    struct str hub = b->federation_path != NULL ? b->edge->federation->site : STR("central");

    VEC_EACH (&b->trace.alerts, const struct trace_alert, alert) {
        for (size_t i = 0; i < CENTRAL_LABELS; i++)
            central_layout_add(&layout, i, labels_get(alert->labels, central_labels[i]),
                               cli_arena());
    }
    if (central_layout_label(&layout) < CENTRAL_LABELS)
        add_note(
            w,
            cli_text("If one Alertmanager cluster receives the alerts of all your sites, " STR_FMT,
                     STR_ARG(central_layout_settings(&layout, hub, cli_arena()))));
}

void backtest_put_hints(struct json_writer *w, const struct analysis *a)
{
    const struct backtest *b = a->backtest;

    json_key_array(w, "hints");
    if (b->likely_site_label != NULL)
        add_note(w, cli_text("All alerts count as one site, but the label %s has several values. "
                             "If it names your sites, add --site-label=%s.",
                             b->likely_site_label, b->likely_site_label));
    for (size_t i = 0; i < b->global->schedules_n; i++) {
        if (a->skipped_wall_ms[i] != 0)
            add_note(w, cli_text("The schedule " STR_FMT
                                 " has no one on call for some incidents, first at %.19sZ.",
                                 STR_ARG(b->global->schedules[i].name),
                                 cli_timestamp(a->skipped_wall_ms[i])));
    }
    hint_at_routes(w, a);
    if (!backtest_is_hub(b))
        hint_at_hub(w, b);
    json_close_array(w);
}

/* ---- assumptions ---- */

static void assume_configuration(struct json_writer *w, const struct backtest *b)
{
    add_note(w,
             "Today's configuration files apply to the whole period and to every site. There are "
             "no silences, schedule overrides or edits, and every page is delivered.");
    if (b->global_path == NULL)
        add_note(w, "Without --global.config, one placeholder person receives all pages on a "
                    "phone, which gets digests.");
    if (b->alertmanager_path == NULL)
        add_note(w, "Without --alertmanager.config, the sites inhibit and mute no alerts.");
    if (b->federation_path == NULL && !b->follows_routes)
        add_note(w, "Without --federation.config, the alerts with severity=\"critical\" page, "
                    "regardless of their receivers.");
    for (size_t i = 0; i < b->global->files_n; i++) {
        if (b->global->files[i]->error.n > 0) {
            add_note(w, "Team files or user files with errors are left out. To see the errors, run "
                        "\"tocsinctl check-config\".");
            break;
        }
    }
}

static int64_t schedule_start_local_ms(const struct schedule *s)
{
    int64_t first_ms = TIME_NEVER;

    for (size_t i = 0; i < s->layers_n; i++)
        first_ms = min_i64(first_ms, s->layers[i].start_local_ms);
    return first_ms;
}

/* A schedule that was written for a migration often starts after the past alerts. */
static void assume_schedules(struct json_writer *w, const struct backtest *b)
{
    int64_t since_ms = b->trace.since_wall_ms;

    for (size_t i = 0; i < b->global->schedules_n; i++) {
        const struct schedule *s = &b->global->schedules[i];
        int64_t start_local_ms = schedule_start_local_ms(s);
        int64_t offset_ms = interval_offset_ms(s->time_zone, since_ms, cli_interval_zones());

        if (start_local_ms > since_ms + offset_ms)
            add_note(w,
                     cli_text("The schedule " STR_FMT
                              " has no one on call until it starts on %.10s, so earlier pages skip "
                              "it. To include it, move its start before the period.",
                              STR_ARG(s->name), cli_timestamp(start_local_ms)));
    }
}

static void assume_input(struct json_writer *w, const struct trace *t)
{
    add_note(w, "An alert that is already firing when the period begins counts as new.");
    VEC_EACH (&t->notes, const struct str, note)
        json_add_str(w, *note);
    for (size_t i = 0; i < t->gaps.n && i < STATED_GAPS_MAX; i++) {
        const struct trace_gap *gap = &t->gaps.v[i];

        add_note(w, cli_text(STR_FMT " has no data from %s until %s.", STR_ARG(gap->source),
                             cli_timestamp(gap->start_wall_ms), cli_timestamp(gap->end_wall_ms)));
    }
    if (t->gaps.n > STATED_GAPS_MAX)
        add_note(w, cli_text("The JSON report lists all %zu periods without data.", t->gaps.n));
}

static void assume_comparison(struct json_writer *w, const struct backtest *b)
{
    add_note(
        w,
        "For today's routes, each site has its own Alertmanager. A service such as PagerDuty pages "
        "once for each open group, and its own escalations, urgencies and grouping are unknown. "
        "Any other pager pages for each notification of new alerts, and at each repeat_interval.");
    if (b->global_path != NULL)
        add_note(w, "In the comparison, each of today's pagers wakes one person, and so does each "
                    "shared receiver in global.yml that has a paging integration. tocsin's pages "
                    "include its messages to all contact methods and channels.");
}

void backtest_put_assumptions(struct json_writer *w, const struct backtest *b)
{
    json_key_array(w, "assumptions");
    assume_configuration(w, b);
    assume_schedules(w, b);
    if (b->ack_after_ms == TIME_NEVER)
        add_note(w, "No one acknowledges any page.");
    else
        add_note(w, cli_text("A model responder acknowledges each page after %s, which covers the "
                             "alerts in that page. If a policy has people, only they respond.",
                             cli_duration(b->ack_after_ms)));
    add_note(w,
             cli_text("Each message counts as one page, including a digest. Night is from %02d:00 "
                      "to %02d:00 in the user's time zone (default: " STR_FMT "). A wake-up is an "
                      "urgent night page to a person, other than email or chat, and counts at "
                      "most once an hour.",
                      NIGHT_FROM_H, NIGHT_UNTIL_H, STR_ARG(backtest_zone_name(b))));
    if (b->pagers.n > 0)
        assume_comparison(w, b);
    assume_input(w, &b->trace);
    json_close_array(w);
}
