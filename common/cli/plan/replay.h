/* Implements "tocsinctl plan --replay". Reads the history of the global nodes, runs it through both
 * configurations and adds the results to the report. */
#pragma once

#include "common/cli/lib/http_client.h"
#include "common/cli/plan/replay_run.h"

/* Nodes keep overrides for a little longer than this. */
#define REPLAY_MS_MAX (60 * MS_PER_DAY)
#define REPLAY_EVENTS_MAX 20000000

/* Ignores replay.recording. */
MUST_CHECK int replay_history(const struct cli_http *h, struct replay replay, struct err *err);
