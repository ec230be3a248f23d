/* Builds the input data for "tocsinctl template render", either from JSON in the format of a
 * webhook body or from a built-in sample. */
#pragma once

#include "common/base/err.h"
#include "common/core/template/value.h"

/* Parses the JSON as Go does. Keys are case-insensitive, unknown keys are ignored, and missing
 * fields are empty. */
MUST_CHECK int template_data_read(struct arena *a, struct str json, struct tv *ret,
                                  struct err *err);

/* Returns sample data with the same two alerts as amtool, so that both tools render the same
 * output. */
struct tv template_data_sample(struct arena *a, int64_t wall_ms);
