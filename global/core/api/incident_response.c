#include "global/core/api/incident_response.h"

#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/model/notice.h"
#include "global/core/api/causes_api.h"
#include "global/core/api/silences_api.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/health/status/site_contact.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/inhibition/inhibition_json.h"
#include "global/core/incidents/lifecycle/ack_propagation_check.h"
#include "global/core/incidents/lifecycle/incident_json.h"
#include "global/core/incidents/lifecycle/reassign.h"
#include "global/core/incidents/lifecycle/requests.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/page_content.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/manual_request.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/views/incidents/alert_sample.h"
#include "global/core/views/incidents/incident_matchers.h"
#include "global/core/views/incidents/timeline_merge.h"
#include "global/core/views/simulation/escalation_forecast.h"

#define REPORTS_SHOWN_MAX 1000

/* If all firing alerts of the incident are suppressed, writes the reason (silenced, inhibited or
 * muted). If the alerts have different reasons, the first alert's reason is used. */
static void add_suppressed(struct json_writer *w, const struct global *g, const struct incident *i)
{
    const struct report *report = TAILQ_FIRST(&i->reports);
    enum page_gate gate = incident_gate(g, i);
    struct str cause;

    if (gate != GATE_INHIBITED && gate != GATE_ALERTS_SUPPRESSED)
        return;
    if (gate == GATE_INHIBITED) {
        json_put_str(w, "suppressed", STR("inhibited"));
        if (!link_authenticated_request(g)) /* A link gives access to one incident only. */
            inhibition_put_sources(w, i);
        return;
    }
    while (report != NULL && !report->holds_open)
        report = TAILQ_NEXT(report, incident_link);
    if (report == NULL && i->system == NULL)
        return;
    cause = report != NULL ? report_edge_cause(report) : STR_EMPTY;
    json_put_str(w, "suppressed",
                 cause.n == 0 || str_starts(cause, STR("silence:")) ? STR("silenced")
                 : str_starts(cause, STR("inhibited:"))             ? STR("inhibited")
                                                                    : STR("muted"));
    if (report == NULL || report->silenced)
        global_silences_put_matching(w, g, report != NULL ? report->s.labels : i->system->labels,
                                     report != NULL ? ALERT_FROM_EDGE : ALERT_FROM_GLOBAL,
                                     incident_assigned_team(g, i));
}

/* Returns the highest severity of the incident's alerts, including suppressed alerts, which
 * escalation ignores. While the incident is open, only alerts that hold it open count. */
static unsigned severity_with_suppressed(const struct incident *i)
{
    unsigned max = SEVERITY_NONE;
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        unsigned severity = severity_of(labels_get(report->s.labels, STR("severity")));

        if ((i->facts.resolved || report->holds_open) && severity > max)
            max = severity;
        if (max == SEVERITY_CRITICAL)
            break;
    }
    return max;
}

/* Returns the severity to display. A resolved incident without firing alerts shows the highest
 * severity that was paged. */
static unsigned severity_shown(const struct global *g, const struct incident *i)
{
    unsigned severity = incident_severity(g, i);

    if (i->facts.resolved && severity == SEVERITY_NONE)
        severity = i->facts.shared.severity_paged;
    return severity != SEVERITY_NONE ? severity : severity_with_suppressed(i);
}

/* Ranks one edge's report of an alert. If several edges of a site report the same alert, the report
 * with the highest rank represents it. */
static int report_rank(const struct report *report)
{
    if (!report->holds_open)
        return report->s.firing ? 0 : 1;
    return 2 + (report_stale(report) ? 0 : 1) + (report_suppressed(report) ? 0 : 2);
}

static bool is_duplicate(const struct report *report)
{
    int rank = report_rank(report);
    bool earlier_edge = true;
    const struct stream *s;

    TAILQ_FOREACH (s, &report->stream->site->streams, site_link) {
        const struct report *other = report_find(s, report->fp);

        if (other == report)
            earlier_edge = false;
        else if (other != NULL && other->incident == report->incident &&
                 (report_rank(other) > rank || (earlier_edge && report_rank(other) == rank)))
            return true;
    }
    return false;
}

void incident_view_fields(struct json_writer *w, const struct global *g, const struct incident *i)
{
    struct decision d = decision_of(g, i);
    const char *paused = run_pause_text(d.pause);
    struct next_step next = d.next;
    int64_t due = min_i64(next.due_mono_ms, d.unnamed_page_ms) != TIME_NEVER
                      ? escalation_forecast_next_wall_ms(g, i)
                      : TIME_NEVER;
    int64_t ack_ends = d.answers_expire_ms;
    const struct ack *snooze = ack_ends != TIME_NEVER ? ack_current_snooze(i) : NULL;
    struct arena *a CLEARED_ARENA = arena_new(256);
    struct str paging_node = STR_EMPTY, detail = incident_detail(i, a);
    struct incident_sample sample;
    struct report *report;
    uint64_t stale = 0, alerts = 0;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        stale += report_stale(report);
        alerts += (i->facts.resolved || report->holds_open) && !is_duplicate(report);
    }
    JSON_PUT(w, KV("id", incident_id(i)), KV("state", incident_state(i)));
    add_suppressed(w, g, i);
    JSON_PUT(w, KV("title", i->title), KV("severity", severity_name(severity_shown(g, i))),
             KV("team", i->facts.shared.team_name), KV("generation", i->generation),
             KV("dedup_key", i->dedup_key));
    json_put_nonempty(w, "detail", detail);
    incident_sample_alerts(i, &sample);
    incident_sample_put_subject(w, &sample, str_from(i->title), detail);
    json_put_str(w, "urgency", str_from(notice_urgency_name(incident_is_low_urgency(g, i))));
    json_put_flag(w, "deferred", due != TIME_NEVER && incident_is_deferred(g, i));
    json_put_flag(w, "wait_step", incident_is_at_wait_step(i));
    if (!i->facts.resolved && group_wait_is_running(g, i))
        JSON_PUT(w, KV_TIME("group_wait_until", node_now(g).wall_ms + group_wait_until_mono(g, i) -
                                                    node_now(g).mono_ms));
    json_key_array(w, "affected_sites");
    VEC_EACH (incident_alert_sites(i), char *const, site)
        json_add_str(w, str_from(*site));
    json_close_array(w);
    incident_write_aliases(w, i);
    JSON_PUT(w, KV("alerts", alerts), KV("stale_members", stale),
             KV_TIME("opened_at", i->opened_wall_ms));
    if (system_alert_is_manual(i->system))
        json_put_str(w, "created_by", labels_get(i->system->labels, STR(MANUAL_CREATOR_LABEL)));
    if (i->facts.resolved)
        json_put_time(w, "resolved_at", i->resolved_wall_ms);
    json_put_nonempty(w, "acked_by", ack_last_user(i));
    incident_put_cause(w, g, i);
    if (snooze != NULL)
        JSON_PUT(w, KV("snoozed_by", snooze->user),
                 KV_TIME("snoozed_until", ack_snooze_end_wall_ms(g, snooze)));
    JSON_PUT(w, KV("phase", i->facts.shared.at.phase), KV("round", i->facts.shared.at.round),
             KV("step", i->facts.shared.at.step));
    if (i->facts.shared.new_alerts.n > 0)
        json_put_u64(w, "new_alerts", ack_coverage_uncovered_count(i));
    json_put_finite_time(w, "next_step_at", due);
    if (ack_ends != TIME_NEVER)
        json_put_time(w, "ack_ends_at",
                      node_now(g).wall_ms + max_i64(0, ack_ends - node_now(g).mono_ms));
    else if (!cause_interrupts(next.cause) && (i->terminal != NULL || paused != NULL))
        json_put_str(w, "terminal", str_from(i->terminal != NULL ? i->terminal : paused));
    (void)escalate_pager(g, i, &paging_node);
    json_put_str(w, "paged_by", paging_node);
}

/* The view behind a page's link has no scripts, so it cannot convert times itself. */
static void add_local_time(struct json_writer *w, const struct global *g, struct str user,
                           const char *key, int64_t wall_ms)
{
    if (!link_authenticated_request(g))
        return;

    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    const struct person *reader = global_config_find_user(node_config(g), user);

    json_put_str(w, key, display_time(g, reader, wall_ms, a));
}

static void add_report(struct json_writer *w, const struct global *g, struct str user,
                       const struct incident_sample *sample, const struct report *report,
                       bool duplicate)
{
    json_open_object(w);
    if (report->s.via_hub)
        json_put_str(w, "hub", report_reporting_site(report));
    JSON_PUT(w, KV("site", report_site(report)), KV("node", report->stream->node),
             KV_HEX("fingerprint", report->fp),
             KV("state", report_stale(report) ? STR("stale")
                         : report->s.firing   ? STR("firing")
                                              : STR("resolved")),
             kv_bool("holds_open", report->holds_open),
             KV("suppressed", report_edge_cause(report)));
    json_put_flag(w, "inhibited", report->held && report_is_inhibited(report));
    if (!link_authenticated_request(g))
        inhibition_put_sources_of_alert(w, g, report);
    json_put_flag(w, "duplicate", duplicate);
    if (report->incident != NULL && incident_has_ack(report->incident))
        json_put_bool(w, "covered", report->covered);
    JSON_PUT(w, KV("reason", report->s.reason), KV_TIME("starts_at", report->s.starts_wall_ms),
             KV("transitions", report->s.transitions));
    add_local_time(w, g, user, "starts_at_local", report->s.starts_wall_ms);
    labels_put_json(w, "labels", report->s.labels);
    labels_put_json(w, "annotations", report->s.annotations);
    if (!duplicate)
        incident_sample_put_alert_subject(w, sample, report->s.labels, report->s.annotations);
    json_close_object(w);
}

enum relevance { RELEVANCE_UNANSWERED, RELEVANCE_FIRING, RELEVANCE_RESOLVED, RELEVANCES };

static enum relevance relevance_of(const struct report *report)
{
    if (!report->s.firing)
        return RELEVANCE_RESOLVED;
    return report->covered || !report_is_pageable(report) ? RELEVANCE_FIRING : RELEVANCE_UNANSWERED;
}

/* If there are too many alerts, the least relevant ones are left out. */
static void add_reports(struct json_writer *w, const struct global *g, const struct incident *i,
                        struct str user)
{
    const struct report *report;
    size_t all = 0, alerts = 0, shown = 0, room[RELEVANCES] = {0};
    struct incident_sample sample;

    incident_sample_alerts(i, &sample);
    incident_sample_put_context(w, &sample);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        all++;
        room[relevance_of(report)] += !is_duplicate(report);
    }
    for (size_t n = 0; n < RELEVANCES; n++) {
        alerts += room[n];
        if (room[n] > REPORTS_SHOWN_MAX - shown)
            room[n] = REPORTS_SHOWN_MAX - shown;
        shown += room[n];
    }
    /* The API, the metrics and the log call the reports "members". */
    json_key_array(w, "members");
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (room[relevance_of(report)] == 0 || is_duplicate(report))
            continue;
        room[relevance_of(report)]--;
        add_report(w, g, user, &sample, report, false);
    }
    for (report = TAILQ_FIRST(&i->reports); report != NULL && shown < REPORTS_SHOWN_MAX;
         report = TAILQ_NEXT(report, incident_link)) {
        if (!is_duplicate(report))
            continue;
        add_report(w, g, user, &sample, report, true);
        shown++;
    }
    json_close_array(w);
    json_put_u64(w, "members_left_out", all - shown);
    json_put_u64(w, "alerts_left_out", alerts > REPORTS_SHOWN_MAX ? alerts - REPORTS_SHOWN_MAX : 0);
}

static void add_acks(struct json_writer *w, const struct incident *i)
{
    json_key_array(w, "acks");
    VEC_EACH (&i->facts.shared.acks, const struct ack, a)
        JSON_OBJECT(w, KV("user", a->user), KV_TIME("at", a->at_wall_ms),
                    kv_bool("holds", !a->revoked),
                    KV("covers", ack_coverage_is_total(i, a) ? STR("incident") : STR("alerts")));
    json_close_array(w);
}

static void add_pages(struct json_writer *w, const struct global *g, const struct incident *i)
{
    json_key_array(w, "pages");
    VEC_EACH (&i->facts.step_pages, const struct step_page, k) {
        json_open_object(w);
        JSON_PUT(w, KV("target", k->target), KV("reason", k->reason.text), KV("accepted", k->done),
                 KV("refused", k->failed));
        if (k->due_wall_ms > node_now(g).wall_ms && page_is_owed(g, i, k))
            json_put_time(w, "due_at", k->due_wall_ms);
        json_close_object(w);
    }
    json_close_array(w);
}

static void add_owner(struct json_writer *w, const struct global *g, const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    if (!i->facts.resolved)
        json_put_str(w, "team_because", owner_reason(g, i, a));
    if (i->facts.shared.owner.n > 0)
        json_put_u64(w, "team_changes", i->facts.shared.owner.n);
    json_put_flag(w, "reassigned", i->facts.shared.owner.run > 0);
    if (i->facts.resolved ? i->facts.shared.owner.user[0] != '\0'
                          : incident_holder(g, i).user != NULL)
        json_put_str(w, "given_to", str_from(i->facts.shared.owner.user));
}

static void responders_view(struct json_writer *w, const struct incident *i)
{
    json_key_array(w, "responders");
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (d->n > 0)
            JSON_OBJECT(w, KV("whom", d->target_kind), KV("name", d->name), KV("by", d->by),
                        KV_TIME("at", d->at_wall_ms), KV("paged", d->paged),
                        kv_bool("waits", request_waits(&i->facts, d)));
    }
    json_close_array(w);
}

/* Writes each recipient of the step once, even if several roles resolve to them. Frees the list. */
static void targets_put(struct json_writer *w, const char *key, struct contacts recipients)
{
    struct contacts all CLEARED_CONTACTS = recipients;

    json_key_array(w, key);
    VEC_EACH (&all, const struct contact, c) {
        const struct contact *first = all.v;

        while (c->user.n > 0 ? !str_eq(first->user, c->user) : !str_eq(first->target, c->target))
            first++;
        if (first == c)
            json_add_str(w, c->user.n > 0 ? c->user : c->target);
    }
    json_close_array(w);
}

/* Writes the targets of the next escalation step, even while the escalation is paused.
 * If the acknowledgement has a timeout, also writes the targets that are paged after it expires. */
static void add_next(struct json_writer *w, const struct global *g, const struct incident *i)
{
    struct decision d = decision_of(g, i);
    struct position restart = decide_restart(DECISION_INPUT(g, i, INPUT_POLICY), "");

    if (!i->facts.resolved && (d.next.exists || d.unnamed_page_ms != NOT_DUE))
        targets_put(w, "next", decide_next_recipients(DECISION_INPUT(g, i, INPUT_WAKE_UP), &d));
    if (d.answers_expire_ms != TIME_NEVER)
        targets_put(w, "after_ack",
                    decide_recipients(DECISION_INPUT(g, i, INPUT_POLICY), &restart));
}

/* These recipients differ from `next` if a new run is due, because a request continues the old one.
 */
static void add_escalates_to(struct json_writer *w, const struct global *g,
                             const struct incident *i, struct str user)
{
    struct incident_action d = {.n = 0};
    struct err err;

    str_copy(d.by, sizeof(d.by), user);
    str_copy(d.what, sizeof(d.what), str_from(action_kind_name(ACTION_ESCALATED)));
    if (request_check(g, i, &d, &err) == 0)
        json_put_str(w, "escalates_to", str_from(d.recipients));
}

static void add_manual(struct json_writer *w, const struct system_alert *s)
{
    json_put_nonempty(w, "description", manual_description(s));
    labels_put_json(w, "labels", s->labels);
}

static void add_alarm(struct json_writer *w, const struct system_alert *alarm)
{
    labels_put_json(w, "alarm_labels", alarm->labels);
    json_put_nonempty(w, "alarm_summary", alarm->summary);
}

void incident_view_details(struct json_writer *w, const struct global *g, const struct incident *i,
                           struct str user)
{
    const struct ack *snooze = ack_current_snooze(i);

    add_local_time(w, g, user, "opened_at_local", i->opened_wall_ms);
    if (snooze != NULL)
        add_local_time(w, g, user, "snoozed_until_local", ack_snooze_end_wall_ms(g, snooze));
    if (system_alert_is_manual(i->system))
        add_manual(w, i->system);
    else if (i->system != NULL)
        add_alarm(w, i->system);
    add_next(w, g, i);
    add_escalates_to(w, g, i, user);
    escalation_forecast_put(w, g, i);
    site_contact_put_unreachable(w, g, &i, 1);
    if (!i->facts.resolved && incident_has_ack(i))
        (void)ack_propagation_write_sites(g, i, false, w);
    if (!i->facts.resolved && system_alert_is_manual(i->system) && pager_unreachable_node(g).n > 0)
        json_put_str(w, "unreachable_node", pager_unreachable_node(g));
    add_owner(w, g, i);
    incident_put_related_counts(w, g, i);
    add_reports(w, g, i, user);
    if (!link_authenticated_request(g)) {
        inhibition_put_targets(w, i);
        incident_put_silence_matchers(w, g, i);
    }
    add_acks(w, i);
    add_pages(w, g, i);
    notified_write(w, "notified", &i->facts.notified);
    responders_view(w, i);
    timeline_view(w, g, i);
}
