/* Groups the firing alerts into standby incidents and decides which of them need a page. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;
struct standby;
struct standby_incident;

void standby_review(struct edge *e, struct standby *s, struct now now, struct out *out);
/* What was done by that time counts no more. */
void standby_begin_anew(struct standby_incident *i, int64_t by_mono_ms);
