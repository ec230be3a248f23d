#include "global/core/incidents/record/incident.h"

#include "common/base/vec.h"
#include "common/core/escalation/decide/decide.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/severity_level.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"

#include <stdio.h>

#define COMPONENT "incident"

/* ---- state and severity ---- */

const char *severity_name(unsigned severity)
{
    static const char *const names[] = {"none", "info", "warning", "error", "critical"};

    severity %= SEVERITY_RISE;
    return severity < ARRAY_SIZE(names) ? names[severity] : "critical";
}

unsigned severity_of(struct str label)
{
    static const struct {
        const char *text;
        unsigned severity;
    } words[] = {{"none", SEVERITY_INFO},       {"info", SEVERITY_INFO},
                 {"warning", SEVERITY_WARNING}, {"warn", SEVERITY_WARNING},
                 {"error", SEVERITY_ERROR},     {"high", SEVERITY_ERROR},
                 {"major", SEVERITY_ERROR},     {"critical", SEVERITY_CRITICAL},
                 {"page", SEVERITY_CRITICAL},   {"emergency", SEVERITY_CRITICAL}};

    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (str_eq_nocase(label, str_from(words[i].text)))
            return words[i].severity;
    }
    /* An edge forwarded the alert, so an unknown severity must rank above SEVERITY_NONE. */
    return SEVERITY_INFO;
}

struct str incident_id(const struct incident *i)
{
    return i != NULL ? str_from(i->id) : STR_EMPTY;
}

bool incident_has_ack(const struct incident *i)
{
    return answers_exist(&i->facts.shared);
}

bool incident_acked(const struct incident *i)
{
    return answers_stop_run(&i->facts.shared);
}

bool incident_is_at_wait_step(const struct incident *i)
{
    return i->facts.shared.at.phase == 0 && position_step(&i->facts.shared.at, true) == 0 &&
           !i->facts.shared.at.to_acker && i->team->policy->steps[0].wait;
}

const char *incident_state(const struct incident *i)
{
    return i->facts.resolved ? "resolved" : incident_acked(i) ? "acknowledged" : "triggered";
}

unsigned incident_severity(const struct global *g, const struct incident *i)
{
    unsigned max = SEVERITY_NONE;
    bool all = incident_has_open_request(i) && incident_alerts_suppressed(g, i);
    struct report *report;

    if (i->system != NULL)
        return severity_of(labels_get(i->system->labels, STR("severity")));
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        unsigned s;

        if (report_suppressed(report) && !all)
            continue;
        if (report_is_inhibited(report) && !all && !i->inhibition.active)
            continue;
        s = severity_of(labels_get(report->s.labels, STR("severity")));
        if (s > max)
            max = s;
        if (max == SEVERITY_CRITICAL)
            break; /* Even with thousands of reports, the first one is usually critical. */
    }
    return max;
}

static int64_t most_rises(const struct incident *i)
{
    const struct report *report;
    int64_t most = 0;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        int64_t rises;

        /* Such senders have incidents of their own, so an evaluator's storm needs no search. */
        if (!report_is_from_sender(report))
            break;
        if (!report_suppressed(report) &&
            str_to_i64(labels_get(report->s.labels, STR("severity_rises")), &rises))
            most = max_i64(most, min_i64(rises, UINT16_MAX));
    }
    return most;
}

unsigned incident_severity_level(const struct global *g, const struct incident *i,
                                 unsigned at_least)
{
    int64_t severity = at_least % SEVERITY_RISE;

    if (severity < SEVERITY_CRITICAL)
        severity = max_i64(severity, incident_severity(g, i));
    return (unsigned)(severity + SEVERITY_RISE * max_i64(at_least / SEVERITY_RISE, most_rises(i)));
}

void incident_log(const struct incident *i, struct out *out, const char *cause)
{
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_INCIDENT,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .what = str_from(i->dedup_key),
                                         .cause = str_from(cause)});
    OUT_LOG(out, LOG_INFO, COMPONENT, "incident changed", KV("incident", incident_id(i)),
            KV("change", cause), KV("title", str_from(i->title)),
            KV("team", str_from(i->facts.shared.team_name)), KV("generation", i->generation),
            KV("sites", incident_alert_sites(i)->n));
}

void incident_snapshot_cursors(const struct incident *i, struct stream_cursors *k)
{
    /* Avoids adding a stream repeatedly, because thousands of reports come from a few streams. */
    const struct stream *last = NULL;
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        ANALYZER_ASSUME(report->stream != NULL);
        if (report->stream != last)
            stream_cursors_add(k, str_from(report->stream->uuid), stream_known(report->stream));
        last = report->stream;
        if (report->joined.epoch == stream_known(last)->epoch &&
            report->joined.episode > stream_known(last)->cursor)
            stream_cursors_add_row(k, str_from(last->uuid), report->joined.epoch,
                                   report->joined.episode);
        if (report->s.epoch >= stream_known(last)->epoch &&
            report->s.episode > stream_known(last)->cursor)
            stream_cursors_add_row(k, str_from(last->uuid), report->s.epoch, report->s.episode);
    }
}

void incident_record_known_rows(struct incident *i)
{
    struct stream_cursors rows = {0};

    incident_snapshot_cursors(i, &rows);
    facts_add_known_rows(&i->facts, &rows);
    stream_cursors_clear(&rows);
}

struct firing_set incident_stepped_firings(const struct incident *i)
{
    return (struct firing_set){
        .rows = i->facts.shared.notified_known,
        .omits_wall_ms = i->standings.has_left_out ? max_i64(1, i->facts.shared.step_wall_ms) : 0};
}

/* ---- identity and configuration ---- */

void incident_make_id(char ret[INCIDENT_ID_N + 1], struct str dedup_key, uint64_t generation)
{
    char hex[2 * SHA256_BYTES + 1], text[DEDUP_KEY_N + 24];
    int n = snprintf(text, sizeof(text), STR_FMT "|%lu", STR_ARG(dedup_key), generation);

    sha256_hex(text, (size_t)n, hex);
    memcpy(ret, hex, INCIDENT_ID_N);
    ret[INCIDENT_ID_N] = '\0';
}

const struct team *team_common_ancestor(const struct team *a, const struct team *b)
{
    while (a != b) {
        if (a->depth >= b->depth)
            a = a->parent;
        else
            b = b->parent;
    }
    return a;
}

const struct team *incident_expected_owner(const struct global *g, const struct incident *i)
{
    const struct team *current =
        global_config_find_team(node_config(g), str_from(i->facts.shared.team_name));
    const struct team *all = NULL;
    const struct report *report;

    if (i->system != NULL)
        return system_alert_team(node_config(g), i->system->labels);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        const struct team *t;

        if (!report->holds_open)
            continue;
        t = team_owner(node_config(g), report->s.labels);
        if (t == current)
            return current;
        all = all == NULL ? t : team_common_ancestor(all, t);
    }
    return all;
}

/* A team or rule may have been renamed, so fall back to the firing alerts if a name is not
 * found. */
void incident_bind(struct global *g, struct incident *i)
{
    i->team = global_config_find_team(node_config(g), str_from(i->facts.shared.team_name));
    if (i->team == NULL)
        i->team = incident_expected_owner(g, i);
    if (i->team == NULL)
        i->team = node_config(g)->root;
    i->rule = rule_named(node_config(g), i->team, i->rule_name);
    if (i->rule == NULL && !TAILQ_EMPTY(&i->holding))
        i->rule = rule_for(node_config(g), TAILQ_FIRST(&i->holding)->s.labels);
    urgency_bind(g, i);
    acks_note_users(g, i);
}
