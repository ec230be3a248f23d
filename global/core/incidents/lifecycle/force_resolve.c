#include "global/core/incidents/lifecycle/force_resolve.h"

#include "common/base/vec.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/incident_table.h"

void incident_force_resolve(struct global *g, struct incident *i, struct str user,
                            struct str comment, struct out *out)
{
    facts_set_forced(&i->facts, true);
    i->ended_site = NULL;
    i->ended_wall_ms = 0;
    comment_set(&i->forced_by, user);
    comment_set(&i->forced_comment, comment);
    if (!i->facts.resolved)
        lifecycle_resolve(g, i, "resolved",
                          comment.n > 0 ? arena_fmt(out_arena(out), STR_FMT, STR_ARG(comment)).p
                                        : "resolved manually",
                          user, out);
    incident_changed(g, i);
}

/* Returns whether `known` includes the report's current firing, as reported by any edge of its
 * site. A node that receives the report after the resolve must reach the same result (M7). */
static bool was_known(const struct report *report, const struct stream_cursors *known,
                      int64_t resolved_wall_ms)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        /* Without a resolve in between, the episode began with the known report. */
        const struct report *first =
            same->holds_open && report->previous_ends_wall_ms == 0 ? same : report;

        if (same->incident == report->incident && report_start_wall_ms(first) <= resolved_wall_ms &&
            is_same_firing(same->s.starts_wall_ms, report->s.starts_wall_ms) &&
            stream_cursors_has(known, same->stream->uuid, same->joined.epoch, same->joined.episode))
            return true;
    }
    return stream_cursors_has(known, report->stream->uuid, report->s.epoch, report->s.episode);
}

/* I4: an answer that was given across a partition follows its firing into the next incident. */
static void carry_answers(struct global *g, const struct incident *from,
                          const struct report *report)
{
    struct incident *to = report->incident;

    VEC_EACH (&from->facts.shared.acks, const struct ack, a) {
        struct ack copy = *a;

        if (a->revoked || a->lapsed || ack_find(to, str_from(a->id)) != NULL ||
            !report_episode_is_in_set(report, &a->firings))
            continue;
        copy.gaps = to->facts.shared.ends.gaps;
        copy.run = to->facts.shared.at.run;
        (void)facts_add_answer(&to->facts, &copy, node_now(g));
        acks_note_users(g, to);
        ack_coverage_review(g, to);
        incident_changed(g, to);
    }
}

void incident_move_unforced_alerts(struct global *g, struct incident *i,
                                   const struct stream_cursors *known, int64_t since_wall_ms,
                                   struct out *out)
{
    size_t left = i->reports_n; /* A report that stays resolved moves to the end of the list. */
    struct report *report, *next;

    TAILQ_FOREACH_SAFE (report, &i->reports, incident_link, next) {
        if (left-- == 0)
            break;
        if (!report->holds_open || (known != NULL ? was_known(report, known, since_wall_ms)
                                                  : report->s.first_seen_wall_ms <= since_wall_ms))
            continue;
        lifecycle_join(g, report, out);
        carry_answers(g, i, report);
        report_put(g, report, out);
    }
}

void incident_adopt_forced_alerts(struct global *g, struct incident *i, struct incident *other,
                                  struct out *out)
{
    struct report *report, *next;
    size_t left = other->reports_n;
    bool is_later = other->generation > i->generation;
    bool all_forced = !is_later && !TAILQ_EMPTY(&other->holding);

    REQUIRE(node_violations(g), i->facts.shared.forced);
    REQUIRE(node_violations(g), other != i);

    TAILQ_FOREACH (report, &other->holding, holding_link)
        all_forced = all_forced && forced_alerts_contain(i, report);
    if (all_forced && !other->facts.resolved)
        lifecycle_resolve(g, other, "superseded",
                          "a later occurrence of the incident was resolved manually", STR_EMPTY,
                          out);
    TAILQ_FOREACH_SAFE (report, &other->reports, incident_link, next) {
        if (left-- == 0)
            break;
        if (!report->holds_open ||
            !(is_later ? forced_alerts_match_exactly(i, report) : forced_alerts_contain(i, report)))
            continue;
        lifecycle_join(g, report, out);
        report_put(g, report, out);
    }
}

void incident_undo_force_resolve(struct global *g, struct incident *i, struct out *out)
{
    facts_set_forced(&i->facts, false);
    forced_alerts_clear(&i->forced_alerts);
    incident_changed(g, i);
    if (i->facts.resolved && dedup_get(g, str_from(i->dedup_key))->last == i) {
        lifecycle_reopen(g, i, out);
        incident_resolve_if_idle(g, i, "all alerts are resolved", out);
        return;
    }
    /* The next generation already exists, so move all firing alerts to it. */
    incident_move_unforced_alerts(g, i, NULL, INT64_MIN, out);
}
