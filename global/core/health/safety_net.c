#include "global/core/health/safety_net.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/findings.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/incidents/standby/resume_after_standby.h"

#define RULE_NAME "alert-not-paged"
#define REPORTS_PER_STEP 1000
#define STEP_PAUSE_MS 10
/* These waits come from the manual, and are deliberately not shared with the escalation code. */
#define SPACING_MS (5 * MS_PER_MIN)
#define SPACING_MAX_MS MS_PER_H
#define LASTING_MS (4 * MS_PER_MIN)
#define UNREACHED_STEP_MS (30 * MS_PER_S)

struct alarm {
    char incident[INCIDENT_ID_N + 1]; /* The incident that was not paged. */
    bool confirmed;                   /* The current check has found an overdue alert in it. */
    bool restored;                    /* No check has finished since the node started. */
};

struct safety_net {
    struct report_cursor cursor; /* Registered while `is_checking` is set. */
    bool is_checking;
    int64_t began_mono_ms, due_mono_ms;
    /* The longest delays of any user's first and last notification rule. They cover all users,
     * because an override or a reassignment can make anyone the recipient. */
    int64_t first_rule_ms, last_rule_ms;
    size_t counted, overdue; /* The overdue alerts in the current and in the last check. */
    struct {
        struct alarm *v;
        size_t n, cap;
    } alarms;
};

struct safety_net *safety_net_new(void)
{
    return xcalloc(1, sizeof(struct safety_net));
}

void safety_net_free(struct global *g)
{
    struct safety_net *t = node_modules(g)->safety_net;

    if (t->is_checking)
        report_cursor_clear(g, &t->cursor);
    VEC_CLEAR(&t->alarms);
    free(t);
}

/* ---- whether a page is owed ---- */

static bool pages_no_one(const struct policy *p)
{
    return p->steps_n == 1 && p->steps[0].wait && p->on_exhausted == EXHAUSTED_STOP;
}

/* Returns whether another node has paging duty, and failing storage at either node keeps its pages
 * from being replicated. That node's own safety net applies. */
static bool cannot_learn_of_pages(const struct global *g, const struct report *report)
{
    struct str holder = duty_possible_holder(g, report->stream);

    return holder.n > 0 && !str_eq_c(holder, node_name(g)) &&
           (node_storage_is_failing(g) || global_storage_is_failing(g, holder)) &&
           duty_until_for_group(g, report->stream) == 0;
}

/* The report of a disconnected edge may be out of date, and the lost contact has its own alarms. */
static bool needs_page(const struct global *g, const struct report *report)
{
    const struct incident *i = report->incident;

    return !report->covered && report_is_pageable(report) && !i->inhibition.active &&
           stream_connected(report->stream) && !pages_no_one(i->team->policy) &&
           !incident_is_low_urgency(g, i);
}

/* Returns whether the recipient of a page from standby still has time to answer. */
static bool is_paged_on_standby(const struct global *g, const struct report *report)
{
    const struct standby_report *d = standby_report_of(report);

    return d != NULL && d->r.paged &&
           node_now(g).mono_ms < d->step_mono_ms + d->r.next_ms + SAFETY_NET_GRACE_MS;
}

/* ---- whether a page has named the firing ---- */

/* A merge also sets `page_accepted` for a page that is only marked as done, so a record of the page
 * must confirm it. The mirror of an incident at many sites may omit those records. */
static bool has_accepted_page(const struct incident *i)
{
    return i->facts.shared.page_accepted && (i->facts.paged.n > 0 || throttle_applies(i));
}

/* The mirror of an incident at many sites may omit the Message facts. A node without paging duty
 * may know the firing from another edge than the paging node. */
static bool receives_facts(const struct global *g, const struct report *report)
{
    return duty_for_stream(g, report->stream) &&
           (node_config(g)->nodes_n <= 1 || !throttle_applies(report->incident));
}

/* Returns whether messages were compacted, or a page has no fact, as after an upgrade. */
static bool lacks_facts(const struct incident *i)
{
    VEC_EACH (&i->facts.paged, struct sent_page *const, page) {
        bool has_fact = false;

        VEC_EACH (&i->facts.messages, const struct message_fact, message)
            has_fact |= message->sent_wall_ms == (*page)->sent_wall_ms;
        if (!has_fact)
            return true;
    }
    return i->facts.messages.n == 0 || i->facts.messages.v[0].clock > 1;
}

/* Nodes can disagree on whether a firing has begun a new generation. The paging node then has it in
 * an earlier one, and its own safety net applies. A node without paging duty does not publish its
 * generations, so it can be several ahead of the newest mirror. */
static bool is_in_earlier_generation(const struct global *g, const struct report *report)
{
    const struct incident *i = report->incident;
    uint64_t published = dedup_find(g, str_from(i->dedup_key))->mirror_generation;
    char id[INCIDENT_ID_N + 1];
    const struct mirror *earlier;

    if (duty_for_stream(g, report->stream))
        return false;
    incident_make_id(id, str_from(i->dedup_key),
                     published < i->generation ? published : i->generation - 1);
    earlier = mirror_find(g, duty_holder(g, report->stream->site), str_from(id));
    return earlier != NULL && earlier->ended_wall_ms == 0;
}

static bool was_named(const struct global *g, const struct report *report)
{
    const struct incident *i = report->incident;
    const struct firing_set stepped = incident_stepped_firings(i);
    bool has_cursors = false;

    if (!has_accepted_page(i))
        return is_in_earlier_generation(g, report);
    if (!receives_facts(g, report))
        return true;
    for (size_t n = i->facts.messages.n; n-- > 0;) {
        const struct message_fact *message = &i->facts.messages.v[n];

        if (!message->failed && !message->unconfirmed &&
            report_is_in_set(g, report, &message->firings))
            return true;
        has_cursors |= message->firings.rows.n > 0;
    }
    /* If the facts cannot tell, a step that included the firing counts. That also applies to
     * cursors, which do not match the alerts of an edge that has lost its database. */
    return report_is_in_set(g, report, &stepped) && (has_cursors || lacks_facts(i));
}

/* ---- how long a page may take ---- */

static void find_rule_delays(struct safety_net *t, const struct global_config *c)
{
    t->first_rule_ms = t->last_rule_ms = 0;
    for (size_t n = 0; n < c->users_n; n++) {
        const struct person *p = c->users_by_name[n];
        int64_t first_ms = TIME_NEVER;

        for (size_t k = 0; k < p->rules_n; k++) {
            if (p->rules[k].low_urgency)
                continue;
            first_ms = min_i64(first_ms, p->rules[k].after_ms);
            t->last_rule_ms = max_i64(t->last_rule_ms, p->rules[k].after_ms);
        }
        if (first_ms != TIME_NEVER)
            t->first_rule_ms = max_i64(t->first_rule_ms, first_ms);
    }
}

static int64_t longest_delay_ms(const struct policy *p)
{
    int64_t ms = 0;

    for (size_t n = 0; n < p->steps_n; n++)
        ms = max_i64(ms, p->steps[n].delay_ms);
    return ms;
}

static int64_t spacing_ms(const struct incident *i)
{
    unsigned rounds = i->facts.shared.new_alerts.rounds - i->facts.shared.new_alerts.earlier_rounds;

    return rounds == 0 ? 0 : min_i64(SPACING_MS << min_i64(rounds - 1, 4), SPACING_MAX_MS);
}

static int64_t allowed_ms(const struct global *g, const struct incident *i)
{
    const struct safety_net *t = node_modules(g)->safety_net;
    const struct policy *p = i->team->policy;
    /* Each step of the team may pass without reaching anyone, before the root team is paged. */
    int64_t steps = (int64_t)(p->steps_n * (p->repeat + 1));
    int64_t ms =
        SAFETY_NET_GRACE_MS +
        max_i64(node_config(g)->group_wait_ms, p->steps[0].wait ? p->steps[0].delay_ms : 0) +
        steps * (UNREACHED_STEP_MS + t->first_rule_ms) + t->first_rule_ms;

    if (!has_accepted_page(i) && i->facts.shared.acks.n == 0)
        return ms;
    /* M2: the firing waits for the next page of the current run, or for a new run. */
    return ms + t->last_rule_ms + min_i64(spacing_ms(i), LASTING_MS) +
           max_i64(longest_delay_ms(p), i->facts.shared.at.phase > 0
                                            ? longest_delay_ms(node_config(g)->root->policy)
                                            : 0);
}

/* The wait starts again with a new firing or a new holder, and whenever a `wait` step begins. */
static void renew_wait(struct report *report)
{
    const struct incident *i = report->incident;
    const uint64_t cause[] = {report->firing.first.epoch, report->firing.first.episode,
                              i->facts.shared.owner.n};
    uint64_t hash = xxh64(cause, sizeof(cause), str_hash(incident_id(i)));

    if (report->page_wait.cause != hash ||
        (incident_is_at_wait_step(i) &&
         report->page_wait.step_wall_ms != i->facts.shared.step_wall_ms))
        report->page_wait =
            (struct page_wait){.cause = hash, .step_wall_ms = i->facts.shared.step_wall_ms};
}

/* M2: an alert with gaps may have to wait for the whole spacing. */
static int64_t allowed_for_gaps_ms(const struct global *g, const struct report *report)
{
    if (node_now(g).mono_ms - report->firing.steady_mono_ms >= report->page_wait.allowed_ms)
        return 0;
    return max_i64(0, spacing_ms(report->incident) - LASTING_MS);
}

static bool is_overdue(const struct global *g, struct report *report, bool had_alarm)
{
    struct page_wait *w = &report->page_wait;
    int64_t limit_ms;

    renew_wait(report);
    if (!needs_page(g, report) || cannot_learn_of_pages(g, report)) {
        w->waited_ms = w->allowed_ms = 0;
        return false;
    }
    /* A run sends nothing during a gap, so only the intervals without one count. */
    if (w->allowed_ms > 0 &&
        report->firing.episode.from_mono_ms <= node_now(g).mono_ms - SAFETY_NET_CHECK_MS)
        w->waited_ms += SAFETY_NET_CHECK_MS;
    /* A reload that shortens a wait does not make the page late. */
    w->allowed_ms = max_i64(w->allowed_ms, allowed_ms(g, report->incident));
    limit_ms = w->allowed_ms + allowed_for_gaps_ms(g, report);
    if (had_alarm)
        w->waited_ms = limit_ms;
    if (w->waited_ms < limit_ms || is_paged_on_standby(g, report))
        return false;
    if (!was_named(g, report))
        return true;
    w->waited_ms = 0; /* The message may still fail, so check it again later. */
    return false;
}

/* ---- alarms ---- */

static struct alarm *find_alarm(const struct safety_net *t, const struct incident *i)
{
    VEC_EACH (&t->alarms, struct alarm, alarm) {
        if (strcmp(alarm->incident, i->id) == 0)
            return alarm;
    }
    return NULL;
}

static void add_alarm(struct safety_net *t, struct str incident, bool restored)
{
    struct alarm alarm = {.confirmed = !restored, .restored = restored};

    str_copy(alarm.incident, sizeof(alarm.incident), incident);
    *VEC_PUSH(&t->alarms) = alarm;
}

/* All nodes use the same key, so only one of them pages. */
static void update_alarm(struct global *g, const char *incident, const struct system_alert *alert,
                         struct str title, struct out *out)
{
    (void)incident_update_system(
        g, arena_fmt(out_arena(out), NOT_PAGED_ALERTNAME "\xff%s", incident), alert, STR(RULE_NAME),
        title, "the alert is no longer waiting for a page", out);
}

static void raise_alarm(struct global *g, const struct report *report, struct out *out)
{
    const struct incident *i = report->incident;
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(NOT_PAGED_ALERTNAME)},
                        {STR_INIT("incident"), incident_id(i)},
                        {STR_INIT("severity"), STR_INIT("critical")}};
    struct system_alert alert = {.labels = {v, ARRAY_SIZE(v)}};
    struct buf labels CLEARED = BUF_EMPTY;

    labels_add_text(&labels, report->s.labels);
    alert.summary = arena_fmt(a,
                              "An alert of team %s has been firing for at least %ld minutes, but "
                              "no one was paged for it. Contact the team about incident %.8s. The "
                              "alert is " STR_FMT ".",
                              i->facts.shared.team_name, report->page_wait.waited_ms / MS_PER_MIN,
                              i->id, STR_ARG(buf_str(&labels)));
    OUT_LOG(out, LOG_ERROR, "safety_net", SAFETY_NET_LOG_MESSAGE, KV("incident", incident_id(i)),
            KV("alert", arena_str(a, buf_str(&labels))));
    add_alarm(node_modules(g)->safety_net, incident_id(i), false);
    update_alarm(g, i->id, &alert, arena_fmt(a, NOT_PAGED_ALERTNAME " %s", i->title), out);
}

void safety_net_start(struct global *g)
{
    struct safety_net *t = node_modules(g)->safety_net;

    t->due_mono_ms = node_now(g).mono_ms + SAFETY_NET_CHECK_MS;
    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->system != NULL && !i->system->resolved && strcmp(i->rule_name, RULE_NAME) == 0)
            add_alarm(t, labels_get(i->system->labels, STR("incident")), true);
    }
}

/* ---- checking all reports ---- */

static void check_report(struct global *g, struct safety_net *t, struct report *report,
                         struct out *out)
{
    struct alarm *alarm;

    /* M9: an alert that has outlasted its incident needs a page once its suppression ends. */
    if (!report->holds_open || report->incident == NULL || report->incident->facts.shared.forced)
        return;
    alarm = find_alarm(t, report->incident);
    if (!is_overdue(g, report, alarm != NULL && alarm->restored && report->opened_mono_ms == 0))
        return;
    t->counted += !report_is_duplicate(report, report->incident);
    if (alarm != NULL)
        alarm->confirmed = true;
    else if (t->alarms.n < SAFETY_NET_ALARMS_MAX)
        raise_alarm(g, report, out);
}

static void finish_check(struct global *g, struct safety_net *t, struct out *out)
{
    for (size_t n = t->alarms.n; n-- > 0;) {
        struct alarm *alarm = &t->alarms.v[n];

        if (alarm->confirmed) {
            alarm->confirmed = alarm->restored = false;
            continue;
        }
        update_alarm(g, alarm->incident, &(struct system_alert){.resolved = true}, STR_EMPTY, out);
        VEC_REMOVE(&t->alarms, n);
    }
    report_cursor_clear(g, &t->cursor);
    t->is_checking = false;
    /* An alert is not counted if only its second edge reports it as overdue. */
    t->overdue = t->counted > t->alarms.n ? t->counted : t->alarms.n;
    t->due_mono_ms = t->began_mono_ms + SAFETY_NET_CHECK_MS;
}

int64_t safety_net_run(struct global *g, struct out *out)
{
    struct safety_net *t = node_modules(g)->safety_net;

    if (report_count(g) == 0 && t->alarms.n == 0 && t->overdue == 0)
        return TIME_NEVER;
    if (node_now(g).mono_ms < t->due_mono_ms)
        return t->due_mono_ms;
    if (!t->is_checking) {
        t->is_checking = true;
        t->began_mono_ms = node_now(g).mono_ms;
        t->counted = 0;
        find_rule_delays(t, node_config(g));
        report_cursor_init(g, &t->cursor);
    }
    for (size_t n = 0; n < REPORTS_PER_STEP && t->cursor.next != NULL; n++) {
        struct report *report = t->cursor.next;

        t->cursor.next = report_next(report);
        check_report(g, t, report, out);
    }
    t->due_mono_ms = node_now(g).mono_ms + STEP_PAUSE_MS;
    if (t->cursor.next == NULL)
        finish_check(g, t, out);
    return t->due_mono_ms;
}

void safety_net_findings(const struct global *g, struct findings *f)
{
    const struct safety_net *t = node_modules(g)->safety_net;
    const struct incident *i =
        t->alarms.n > 0 ? incident_get(g, str_from(t->alarms.v[0].incident)) : NULL;

    if (i != NULL && t->overdue > 0)
        findings_add(f, CHECK_RECEIVERS, CHECK_CRITICAL,
                     "Contact the team, and find the cause with \"tocsinctl explain\".",
                     "No one was paged for %zu firing alert%s in incident %.8s (%s) of team %s.",
                     t->overdue, t->overdue == 1 ? "" : "s, for example", i->id, i->title,
                     i->facts.shared.team_name);
}

void safety_net_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_alerts_not_paged",
                  "Number of firing high-urgency alerts whose page is long overdue.",
                  (int64_t)node_modules(g)->safety_net->overdue);
}
