/* Decides when a node raises the alarm about a file that it cannot load. */
#pragma once

#include "common/core/engine/engine.h"

#define LOAD_ALERTNAME "TocsinReloadFailing"
/* The summary omits the error, because an error can quote a secret from the file. */
#define LOAD_ALARM_SUMMARY \
    "This node cannot load one of its files, so changes to it have no effect and a restart may " \
    "fail. Find the error in the node's log, correct the file, and reload the node."
#define LOAD_ALARM_MS (10 * MS_PER_MIN) /* The time in which an operator can correct the file. */

struct load_alarm {
    int64_t due_mono_ms; /* 0 while all files are loaded. */
};

/* Call this with each health report. Returns false if the alarm must stay as it is, and otherwise
 * sets *ret_firing. */
MUST_CHECK bool load_alarm_review(struct load_alarm *a, const struct engine_health *h,
                                  int64_t mono_ms, bool *ret_firing);
