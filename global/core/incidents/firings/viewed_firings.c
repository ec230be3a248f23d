#include "global/core/incidents/firings/viewed_firings.h"

#include "common/core/escalation/firing_token.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/record/page_gate.h"

struct str viewed_token(const struct global *g, const struct incident *i, struct arena *a)
{
    struct firing_set set = {0};
    struct str token = STR_EMPTY;
    const struct report *report;

    if (i->facts.resolved || incident_suppressed(g, i))
        return STR_EMPTY;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        const struct firing f = report_firing(report);

        if (set.listed.n == LISTED_EPISODES_MAX)
            break;
        if (!report_is_left_out(report) && !report_is_in_set(g, report, &set))
            (void)firing_set_add(&set, &f);
    }
    if (report == NULL)
        token = firing_token_write(a, &set);
    /* As in a message, cursors stand for a large set. */
    if (token.n == 0 && set.listed.n > 0) {
        set.listed.n = 0;
        set.omits_wall_ms = node_now(g).wall_ms;
        incident_snapshot_cursors(i, &set.rows);
        token = firing_token_write(a, &set);
    }
    firing_set_clear(&set);
    return token;
}

/* Cursors beyond the received rows would cover future alerts. */
static bool has_received(const struct incident *i, const struct stream_cursors *rows)
{
    struct stream_cursors received = {0};
    bool ret;

    incident_snapshot_cursors(i, &received);
    ret = stream_cursors_has_all(&received, rows);
    stream_cursors_clear(&received);
    return ret;
}

static bool was_viewed(const struct global *g, const struct incident *i,
                       const struct report *report, const struct firing_set *viewed)
{
    if (report_is_left_out(report) || !(report->holds_open || report_is_in_gap(g, i, report)))
        return false;
    return report_is_in_set(g, report, viewed);
}

void viewed_add(const struct global *g, const struct incident *i, struct str token,
                struct firing_set *ret)
{
    struct firing_set viewed = {0};
    const struct report *report;

    if (token.n == 0)
        return;
    firing_token_read(token, &viewed);
    viewed.omits_wall_ms = clamp_i64(viewed.omits_wall_ms, 1, node_now(g).wall_ms);
    if (viewed.rows.n > 0 && has_received(i, &viewed.rows))
        (void)firing_set_merge(
            ret, &(struct firing_set){.rows = viewed.rows, .omits_wall_ms = viewed.omits_wall_ms});
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        const struct firing f = report_firing(report);

        if (!was_viewed(g, i, report, &viewed))
            continue;
        if (ret->listed.n < LISTED_EPISODES_MAX)
            (void)firing_set_add(ret, &f);
        else
            stream_cursors_add_row(&ret->rows, str_from(f.stream), f.last.epoch, f.last.episode);
    }
    firing_set_clear(&viewed);
}

bool viewed_has_any(const struct global *g, const struct incident *i, struct str token)
{
    struct firing_set found = {0};
    bool ret;

    viewed_add(g, i, token, &found);
    ret = found.listed.n > 0;
    firing_set_clear(&found);
    return ret;
}
