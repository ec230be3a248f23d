#include "global/core/lifecycle/standby_hold.h"

#include "common/base/hash.h"
#include "common/core/escalation/standby_record.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"

#define LOW_URGENCY_HOLD_MS (12 * MS_PER_H)

struct standby_hold standby_hold_of(const struct global *g, const struct incident *i)
{
    struct standby_hold hold = {0};
    const struct member *m;

    if (i->resolved || i->system != NULL)
        return hold;
    if (incident_is_low_urgency(g, i)) {
        struct hours_change change = urgency_next_change(g, i, node_now(g).wall_ms);

        hold.until_wall_ms =
            change.wall_ms != TIME_NEVER && (incident_is_deferred(g, i) ||
                                             !incident_is_low_urgency_at(g, i, change.wall_ms))
                ? change.wall_ms
                : 0;
        hold.for_ms = incident_is_deferred(g, i) && hold.until_wall_ms != 0 ? STANDBY_TIMEOUT_MAX_MS
                                                                            : LOW_URGENCY_HOLD_MS;
    } else if (i->inhibition.active) {
        hold.for_ms = UNCONFIRMED_INHIBITION_MS;
    } else {
        return hold;
    }
    TAILQ_FOREACH (m, &i->holding, holding_link)
        hold.alerts_hash += hash_mix(m->fp, m->s.episode);
    return hold;
}

bool standby_hold_has_changed(const struct global *g, const struct incident *i)
{
    struct standby_hold hold = standby_hold_of(g, i);

    return memcmp(&hold, &i->hold, sizeof(hold)) != 0;
}
