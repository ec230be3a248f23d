/* Truncates oversized alerts instead of rejecting them, so that a long text never causes a missed
 * page. */
#pragma once

#include "common/core/alerts/alert_table.h"

/* Size limits for one alert, counting names and values. The rows and batches that carry an alert
 * have size limits too, and an alert that cannot be sent would block all later ones. */
#define API_LABELS_BYTES_MAX 65536
#define API_ANNOTATIONS_BYTES_MAX 1048576 /* includes generatorURL */

/* The annotation that lists the truncated labels. Truncating a label changes the alert's identity,
 * so it is made visible. */
#define API_TRUNCATED_ANNOTATION "cut_labels"

/* Truncates the longest values until the alert fits the limits, and marks them as truncated. A
 * truncated label value ends with a hash of the full value, so distinct alerts stay distinct. Call
 * it before computing the fingerprint. Returns false if the label names alone are too long. */
MUST_CHECK bool api_truncate_alert(struct alert_input *in, struct arena *a, bool *ret_cut);
