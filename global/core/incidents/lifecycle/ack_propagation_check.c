#include "global/core/incidents/lifecycle/ack_propagation_check.h"

#include "common/base/json/json.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/incidents/record/incident.h"

#define LISTED_SITES_MAX 20

static bool may_page_on_standby(const struct global *g, const struct incident *i,
                                const struct stream *s)
{
    return !mirror_confirmed_by_group(g, incident_id(i), s) && !node_status_group_on_duty(g, s);
}

/* Returns the next firing report after `after` whose group may keep paging on standby, or NULL.
 * Pass NULL to start. */
static const struct report *next_unreached(const struct global *g, const struct incident *i,
                                           bool only_silent, const struct report *after)
{
    const struct stream *seen = after != NULL ? after->stream : NULL;
    const struct report *report = after != NULL ? after : TAILQ_FIRST(&i->reports);
    bool may_return = incident_is_in_gap(g, i);

    for (; report != NULL; report = TAILQ_NEXT(report, incident_link)) {
        /* Skip the group just checked, because thousands of reports come from a few groups. */
        if (seen != NULL && seen->site == report->stream->site &&
            stream_same_group(seen, report->stream))
            continue;
        if (!report->holds_open && !may_return)
            continue;
        if (report_suppressed(report))
            continue;
        seen = report->stream;
        if ((!only_silent || group_silent(seen)) && may_page_on_standby(g, i, seen))
            return report;
    }
    return NULL;
}

enum propagation ack_propagation_status(const struct global *g, const struct incident *i)
{
    enum propagation ret = PROPAGATION_COMPLETE;

    for (const struct report *report = next_unreached(g, i, false, NULL); report != NULL;
         report = next_unreached(g, i, false, report)) {
        if (!group_silent(report->stream))
            return PROPAGATION_PENDING;
        ret = PROPAGATION_CUT_OFF;
    }
    return ret;
}

bool ack_propagation_write_sites(const struct global *g, const struct incident *i, bool silent,
                                 struct json_writer *w)
{
    const struct site *listed[LISTED_SITES_MAX];
    size_t n = 0;

    for (const struct report *report = next_unreached(g, i, silent, NULL);
         report != NULL && n < LISTED_SITES_MAX; report = next_unreached(g, i, silent, report)) {
        bool skip = false;

        for (size_t k = 0; k < n; k++)
            skip |= listed[k] == report->stream->site;
        if (skip)
            continue;
        if (n == 0)
            json_key_array(w, "cut_off");
        listed[n++] = report->stream->site;
        json_add_str(w, str_from(report->stream->site->name));
    }
    if (n > 0)
        json_close_array(w);
    return n > 0;
}
