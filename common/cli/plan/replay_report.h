/* Reports how the replays of two configurations differ, and what limits their accuracy. */
#pragma once

#include "common/cli/plan/replay_run.h"

void replay_report(const struct replay *replay, const struct replay_result results[SIDES]);
