#include "global/core/incidents/record/force_resolved_alerts.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/incident.h"

static uint64_t firing_id(const struct report *report)
{
    return standby_site_firing_id(str_from(report->stream->site->name), report->fp,
                                  report->s.starts_wall_ms);
}

/* Returns the index of the alert in the list, or t->n if it is not there. */
static size_t find(const struct forced_alerts *t, uint64_t id)
{
    size_t n = 0;

    while (n < t->n && t->v[n] != id)
        n++;
    return n;
}

static void add(struct forced_alerts *t, uint64_t id)
{
    if (t->n < FORCED_ALERTS_MAX && find(t, id) == t->n)
        *VEC_PUSH(t) = id;
}

void forced_alerts_clear(struct forced_alerts *t)
{
    VEC_CLEAR(&t->spared);
    VEC_CLEAR(t);
}

bool forced_alerts_spare(const struct incident *i, const struct report *report)
{
    const struct forced_alerts *t = &i->forced_alerts;

    if (t->spared.n == 0 || !spared_alerts_may_include(&t->spared, report_firing(report).alert))
        return false;
    return t->spared.n < SPARED_ALERTS_MAX || find(t, firing_id(report)) == t->n;
}

/* A node that was away may have seen only the suppression of an episode that has paged. */
static bool was_paged(const struct report *report)
{
    VEC_EACH (&report->incident->facts.messages, const struct message_fact, m) {
        if (report_episode_is_in_set(report, &m->firings))
            return true;
    }
    return false;
}

static bool was_left_out_at_all_edges(const struct global *g, const struct report *report)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        /* M9: an edge that has missed this firing still has the report of an earlier one. */
        if (same != report && !same->held && !report_continues_peer(g, report, same))
            continue;
        if (same->incident == report->incident &&
            (!report_was_always_left_out(same) || was_paged(same)))
            return false;
    }
    return true;
}

void forced_alerts_record(const struct global *g, struct incident *i)
{
    bool may_spare = i->standings.has_left_out && incident_is_about_other_alerts(i);
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (may_spare && was_left_out_at_all_edges(g, report))
            spared_alerts_add(&i->forced_alerts.spared, report_firing(report).alert);
        else if (report->held)
            add(&i->forced_alerts, firing_id(report));
    }
}

void forced_alerts_add(struct incident *i, const struct report *report)
{
    struct stream_cursors row = {0};

    add(&i->forced_alerts, firing_id(report));
    stream_cursors_add_row(&row, str_from(report->stream->uuid), report->s.epoch,
                           report->s.episode);
    facts_add_known_rows(&i->facts, &row);
    stream_cursors_clear(&row);
}

void forced_alerts_merge(struct forced_alerts *t, const struct forced_alerts *other)
{
    VEC_EACH (other, const uint64_t, id)
        add(t, *id);
    VEC_EACH (&other->spared, const uint64_t, alert)
        spared_alerts_add(&t->spared, *alert);
}

/* The reason anti_entropy does not count as resolved, because it only means that the edge does not
 * know the alert. */
void forced_alerts_remove_resolved(struct incident *i, const struct report *report)
{
    size_t at = i->forced_alerts.n > 0 ? find(&i->forced_alerts, firing_id(report)) : 0;

    if (at < i->forced_alerts.n && !str_eq_c(report->s.reason, "anti_entropy"))
        VEC_REMOVE(&i->forced_alerts, at);
}

/* A sender may reuse startsAt for a new firing. An edge that has not lost data knows whether the
 * alert is firing again, so its episode numbers take precedence. */
bool forced_alerts_contain(const struct incident *i, const struct report *report)
{
    const struct stream_cursors *known = &i->facts.shared.notified_known;

    if (forced_alerts_spare(i, report))
        return false;
    /* A backlog can contain earlier firings, which the user's node had already received. A firing
     * that is in the incident already may instead have been paged by a partitioned node. */
    if (i->facts.shared.forced &&
        (report->incident != i || report->joined.episode != report->s.episode) &&
        stream_cursors_has(known, report->stream->uuid, report->s.epoch, report->s.episode))
        return true;
    if (!i->facts.shared.forced || find(&i->forced_alerts, firing_id(report)) == i->forced_alerts.n)
        return false;
    if (report->incident == i && report->joined.epoch == report->s.epoch &&
        report->joined.episode != report->s.episode)
        return false;
    return !stream_cursors_has(known, report->stream->uuid, report->s.epoch, 0);
}

bool forced_alerts_match_exactly(const struct incident *i, const struct report *report)
{
    if (i == NULL || !i->facts.shared.forced || forced_alerts_spare(i, report))
        return false;
    return find(&i->forced_alerts, firing_id(report)) < i->forced_alerts.n &&
           stream_cursors_has(&i->facts.shared.notified_known, report->stream->uuid,
                              report->s.epoch, report->s.episode);
}

void forced_alerts_write(struct json_writer *w, const struct forced_alerts *t)
{
    spared_alerts_write(w, &t->spared);
    if (t->n == 0)
        return;
    json_key_array(w, "forced_alerts");
    VEC_EACH (t, const uint64_t, id)
        json_add_hex(w, *id);
    json_close_array(w);
}

void forced_alerts_read(const struct json_view *o, struct forced_alerts *t)
{
    const struct json_view *list = NULL;
    uint64_t id;

    spared_alerts_read(o, &t->spared);
    if (JSON_GET(o, NULL, INTO_ARRAY("forced_alerts", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &id))
            add(t, id);
    }
}
