/* Evaluates matchers against many alerts in a row, directly on their packed strings. Regular
 * expression results are cached by label value, because even 100,000 alerts usually have only a few
 * distinct values for a label such as severity. */
#pragma once

#include "common/core/alerts/alert_table.h"
#include "common/core/model/matcher.h"

struct label_filter;

/* Creates a filter. `m` is borrowed until the filter is freed. */
struct label_filter *label_filter_new(const struct matchers *m); /* Release it with free(). */
/* Clears the cache. Call it if alerts may have changed since the filter was last used. */
void label_filter_clear_cache(struct label_filter *f);
bool label_filter_passes(struct label_filter *f, const struct alert *a);
