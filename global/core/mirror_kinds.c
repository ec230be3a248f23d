#include "global/core/mirror_kinds.h"

#include "global/core/access/sessions.h"
#include "global/core/handover/daily_receipts.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/lifecycle/incident_mirror.h"
#include "global/core/oncall/overrides.h"
#include "global/core/paging/phone_events_mirror.h"
#include "global/core/replication/file_hashes.h"
#include "global/core/replication/node_status.h"
#include "global/core/silences/silences.h"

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
