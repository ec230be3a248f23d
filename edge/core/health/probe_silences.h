/* Reports the broad silences of an edge to the status check. The global tier checks its own
 * silences, so their copies are skipped. */
#pragma once

#include "common/base/now.h"
#include "common/core/model/labels.h"

struct edge;
struct findings;
struct silence;

/* Returns the labels of a typical alert that must page. */
struct labels probe_labels(const struct edge *e, struct arena *a);
struct str probe_expire_command(const struct edge *e, const struct silence *s, struct arena *a);
/* Returns a warning for the author of a broad silence, or "". */
struct str probe_silence_warning(const struct edge *e, const struct silence *s, struct arena *a);

/* `probe` has the labels of a typical alert that must page. */
void probe_check_silences(const struct edge *e, const char *node, struct labels probe,
                          struct now now, struct findings *f);
