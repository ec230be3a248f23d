/* Alerts that say too much: nobody is to miss a page for a long text. */
#pragma once

#include "common/core/alerts/alerts.h"

/* Of one alert, names and values. Rows and batches that carry it have bounds of their own, and one
 * that cannot be sent would hold up all behind it. */
#define API_LABELS_BYTES_MAX 65536
#define API_ANNOTATIONS_BYTES_MAX 1048576 /* generatorURL included */

/* Names what was done to the labels: they are the alert's identity. */
#define API_CUT_ANNOTATION "cut_labels"

/* Shortens the longest values until the alert fits, and marks them. A label's value ends with a
 * hash of the whole: so different alerts stay different. Before the fingerprint is computed. False
 * when the names alone are too long. */
MUST_CHECK bool api_cut(struct alert_input *in, struct arena *a, bool *ret_cut);
