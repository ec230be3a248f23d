/* M10: a replicated record that was ended or shortened leaves a hidden tombstone, so that a node
 * that was away cannot revive it. The tombstone lasts until the latest end of any version. */
#pragma once

#include "common/base/base.h"

/* How long the tombstone lasts if the record had no end. */
#define TOMBSTONE_KEPT_MS (90 * MS_PER_DAY)
