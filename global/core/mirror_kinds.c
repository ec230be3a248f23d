#include "global/core/mirror_kinds.h"

#include "global/core/api/access/sessions.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/incidents/handover/daily_receipts.h"
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/paging/phone_events_mirror.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/oncall/overrides.h"

/* The `start` and `step` callbacks of the kinds run in this order. A mirror belongs to the first
 * kind that matches its name. docs/formats/federation.md specifies the mirror bodies. */
const struct mirror_kind *const mirror_kinds[] = {
    &file_hashes_mirror_kind,
    &override_mirror_kind,
    &absence_mirror_kind,
    &silence_mirror_kind,
    &phone_mirror_kind,
    &node_status_mirror_kind,
    &action_mirror_kind,
    &timeline_mirror_kind,
    &logouts_mirror_kind,
    &daily_receipts_mirror_kind,
    /* This entry must be last, because its empty prefix matches every name. */
    &incident_mirror_kind,
    NULL,
};
