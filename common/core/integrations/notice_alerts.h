/* Facts about a notice. */
#pragma once

#include "common/core/integrations/integration.h"

/* The label (annotation) pairs that all alerts have. The array lies in the arena, texts are lent.
 */
struct labels notice_common_labels(const struct notice_alert *v, size_t n, struct arena *a);
struct labels notice_common_annotations(const struct notice_alert *v, size_t n, struct arena *a);
/* Of each alert: whether a message with so many has it, by notice.order. */
const bool *notice_chosen(const struct notice *n, size_t alerts_n, struct arena *a);
/* The notice with so many of its alerts (notice_chosen), firing ones first, and of their texts at
 * most so many bytes (0: all); all else in it is still said of all. */
const struct notice *notice_abridged(const struct notice *n, size_t alerts_n, size_t text_max,
                                     struct arena *a);
