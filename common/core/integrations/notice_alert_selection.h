/* Computes the common labels of a notice's alerts, and selects the alerts for a message that has no
 * room for all of them. */
#pragma once

#include "common/core/integrations/integration.h"

/* These two functions return the label or annotation pairs that all alerts have in common. The
 * array is allocated in the arena, and the strings are borrowed from the alerts. */
struct labels notice_common_labels(const struct notice_alert *v, size_t n, struct arena *a);
struct labels notice_common_annotations(const struct notice_alert *v, size_t n, struct arena *a);
/* Returns one flag per alert, which is true if the alert belongs in a message limited to `alerts_n`
 * alerts. Alerts are selected according to notice.order. */
const bool *notice_chosen(const struct notice *n, size_t alerts_n, struct arena *a);
/* Returns a copy of the notice with only the `alerts_n` alerts that notice_chosen selects, firing
 * alerts first. Label and annotation values are truncated to `text_max` bytes, unless that is 0.
 * The status and the common labels still describe all alerts. */
const struct notice *notice_abridged(const struct notice *n, size_t alerts_n, size_t text_max,
                                     struct arena *a);
/* Returns the notice with its suppressed alerts after the others, unless it is a resolved
 * notification. Suppressed alerts that the notice does not list count as truncated. */
const struct notice *notice_with_suppressed(const struct notice *n, struct arena *a);
