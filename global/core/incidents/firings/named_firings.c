#include "global/core/incidents/firings/named_firings.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/page_gate.h"

static bool list_report(struct firing_set *s, const struct report *report)
{
    struct firing f = report_firing(report);

    if (s->listed.n == LISTED_EPISODES_MAX)
        return false;
    (void)firing_set_add(s, &f);
    return true;
}

/* Lists the firing reports, and returns whether all of them fit. */
static bool list_firing(const struct incident *i, struct firing_set *s)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (s->omits_wall_ms != 0 && report_is_left_out(report))
            continue;
        if (!list_report(s, report))
            return false;
    }
    return true;
}

/* M9: only a requested page names suppressed firings, and only if it has no others. */
static int64_t page_omits_wall_ms(const struct global *g, const struct incident *i)
{
    if (incident_has_open_request(i) && incident_has_only_left_out(i))
        return 0;
    return i->standings.has_left_out ? node_now(g).wall_ms : 0;
}

/* A failed message does not count, and neither does one whose firings have ended. */
static bool is_in_effect(const struct incident *i, const struct message_fact *m)
{
    return !m->failed && m->gaps >= i->facts.shared.ends.notified;
}

/* ---- recording messages ---- */

/* A reassignment and its new holder are replicated separately, so the assignee may be paged before
 * the holder has changed on this node. */
static uint64_t known_owner_count(const struct incident *i)
{
    uint64_t ret = i->facts.shared.owner.n;

    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (d->owner_n > ret)
            ret = d->owner_n;
    }
    return ret;
}

uint64_t named_record_message(const struct global *g, struct incident *i, const char *recipient,
                              struct str key, const struct awaited_result *awaited,
                              uint64_t retry_series)
{
    struct message_fact fact = {.recipient = unconst(recipient),
                                .sent_wall_ms = node_now(g).wall_ms,
                                .retry_series = retry_series,
                                .owner = known_owner_count(i),
                                .run = i->facts.shared.at.run,
                                .gaps = i->facts.shared.ends.gaps,
                                .firings.omits_wall_ms = page_omits_wall_ms(g, i),
                                .unconfirmed = awaited != NULL,
                                .awaited = unconst(awaited)};

    if (!list_firing(i, &fact.firings)) {
        fact.firings.listed.n = 0;
        incident_snapshot_cursors(i, &fact.firings.rows);
    }
    str_copy(fact.key, sizeof(fact.key), key);
    fact.clock = message_facts_record(&i->facts.messages, &fact);
    firing_set_clear(&fact.firings);
    return fact.clock;
}

void named_record_reminder(const struct global *g, struct incident *i, const char *recipient,
                           struct str key)
{
    struct message_fact fact = {.recipient = unconst(recipient),
                                .owner = known_owner_count(i),
                                .run = i->facts.shared.at.run,
                                .gaps = i->facts.shared.ends.gaps};

    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (strcmp(m->recipient, recipient) == 0)
            fact = *m;
    }
    fact.sent_wall_ms = node_now(g).wall_ms;
    fact.failed = false;
    fact.retry_series = 0;
    fact.awaited = NULL;
    str_copy(fact.key, sizeof(fact.key), key);
    message_facts_record(&i->facts.messages, &fact);
}

void named_record_failure(const struct global *g, struct incident *i, const struct message_fact *m)
{
    message_facts_finish(&i->facts.messages, m, MESSAGE_FAILED);
    if (i->unnamed_since_mono_ms == 0)
        i->unnamed_since_mono_ms = node_now(g).mono_ms;
}

void named_record_undelivered(const struct global *g, struct incident *i, const char *key)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (strcmp(m->key, key) == 0)
            named_record_failure(g, i, m);
    }
}

/* The firings that an answer by ID does not cover. */
enum omission { OMITS_NOTHING, OMITS_ALWAYS_LEFT_OUT, OMITS_LEFT_OUT };

/* M9: an answer covers suppressed firings only if the incident has no others. */
static enum omission omission_of(const struct incident *i)
{
    if (i->facts.resolved || !incident_has_only_left_out(i))
        return OMITS_LEFT_OUT;
    return incident_is_about_other_alerts(i) ? OMITS_ALWAYS_LEFT_OUT : OMITS_NOTHING;
}

static bool answer_omits(const struct global *g, enum omission omission,
                         const struct report *report)
{
    if (omission == OMITS_NOTHING)
        return false;
    /* A node that was away may have seen only the suppression of a firing that has paged. */
    if (omission == OMITS_ALWAYS_LEFT_OUT &&
        (!report_was_always_left_out(report) || named_includes(g, report->incident, report)))
        return false;
    return report_is_left_out(report) &&
           (report->holds_open || report_is_in_gap(g, report->incident, report));
}

/* Adds the firings of the earlier messages, and returns whether the list has all of them. */
static bool add_messages(const struct incident *i, struct firing_set *ret)
{
    bool fits = true;

    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        const struct firing_set listed = {.listed = message->firings.listed};

        if (!is_in_effect(i, message))
            continue;
        stream_cursors_add_all(&ret->rows, &message->firings.rows);
        if (ret->listed.n + listed.listed.n <= LISTED_EPISODES_MAX)
            (void)firing_set_merge(ret, &listed);
        else
            fits = false;
    }
    return fits && ret->rows.n == 0;
}

void named_add_known(const struct global *g, const struct incident *i, struct firing_set *ret)
{
    const enum omission omission = omission_of(i);
    const struct report *report;
    bool fits;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (answer_omits(g, omission, report))
            ret->omits_wall_ms = node_now(g).wall_ms;
    }
    fits = list_firing(i, ret);
    fits &= add_messages(i, ret);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (answer_omits(g, omission, report))
            firing_set_unlist(ret, report_firing(report).alert);
    }
    /* An alert counts if any edge reports it as unsuppressed. M3: an answer during a gap counts,
     * even if no page has named that firing. */
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (!answer_omits(g, omission, report) &&
            (report->holds_open || report_is_in_gap(g, i, report)))
            fits &= list_report(ret, report);
    }
    /* M9: cursors would include the suppressed firings. */
    if (fits && ret->omits_wall_ms != 0)
        return;
    incident_snapshot_cursors(i, &ret->rows);
    stream_cursors_add_all(&ret->rows, &i->facts.shared.notified_known);
}

/* ---- firings that no page has named ---- */

/* A step counts too, because it may have had no recipient.
 * It does not count for a firing that only failed messages have listed. */
bool named_includes(const struct global *g, const struct incident *i, const struct report *report)
{
    const struct firing_set stepped = incident_stepped_firings(i);
    bool has_failed = false;

    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        if (message->gaps < i->facts.shared.ends.notified ||
            !report_is_in_set(g, report, &message->firings))
            continue;
        if (!message->failed)
            return true;
        has_failed = true;
    }
    return i->facts.messages.n == 0 ? report_is_in_set(g, report, &stepped)
                                    : !has_failed && report_episode_is_in_set(report, &stepped);
}

bool named_awaits_page(const struct global *g, const struct incident *i,
                       const struct report *report)
{
    return !report->covered && report_is_pageable(report) && !named_includes(g, i, report);
}

void named_note_report(struct global *g, struct incident *i, struct report *report)
{
    if (!named_awaits_page(g, i, report))
        return;
    if (report->firing.unnamed_mono_ms == 0)
        facts_note_new_firing(&i->facts, node_now(g).wall_ms);
    new_alert_begin_wait(g, report, &report->firing.unnamed_mono_ms, &i->unnamed_since_mono_ms);
}

void named_review(const struct global *g, struct incident *i)
{
    const struct report *report = NULL;

    if (i->unnamed_since_mono_ms == 0)
        return;
    while ((report = firing_index_next_uncovered(i, report)) != NULL) {
        if (named_awaits_page(g, i, report))
            return;
    }
    i->unnamed_since_mono_ms = 0;
}

/* R1: a silence ends on time, although the sites report its end one after another. */
static bool stays_suppressed(const struct global *g, const struct report *report)
{
    if (report_is_inhibited(report))
        return true;
    return report_suppressed(report) &&
           (report->silenced || report->s.suppressed_until_wall_ms == 0 ||
            report->s.suppressed_until_wall_ms > node_now(g).wall_ms);
}

static bool is_named_and_audible(const struct global *g, const struct incident *i,
                                 const struct report *report)
{
    return !stays_suppressed(g, report) && named_includes(g, i, report);
}

const struct report *named_find_unanswered(const struct global *g, const struct incident *i)
{
    const struct report *report = NULL;

    if (i->named_report != NULL && is_named_and_audible(g, i, i->named_report))
        return i->named_report;
    while ((report = firing_index_next_uncovered(i, report)) != NULL) {
        if (is_named_and_audible(g, i, report))
            break;
    }
    return report;
}

bool named_all_are_new(const struct global *g, const struct incident *i)
{
    return i->unnamed_since_mono_ms != 0 && named_find_unanswered(g, i) == NULL;
}

bool incident_has_paged_or_acked(const struct incident *i, const struct report *report)
{
    const struct firing_set stepped = {.rows = i->facts.shared.notified_known};

    if (report->suppression.spans_gap) /* M9: those facts may be from before the gap. */
        return false;
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (report_episode_is_in_set(report, &a->firings))
            return true;
    }
    /* Another node has judged the gap, perhaps from another edge's report of the episode. */
    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        if (message->gaps > 0 && report_episode_is_in_set(report, &message->firings))
            return true;
    }
    return report_episode_is_in_set(report, &stepped);
}

bool named_lists_episode(const struct incident *i, const struct report *report)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        const struct firing_set listed = {.listed = message->firings.listed};

        if (report_episode_is_in_set(report, &listed))
            return true;
    }
    return false;
}
