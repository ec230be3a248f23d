/* Keeps the pages that edges sent on standby until journal_timeline.c adds them to a timeline. */
#pragma once

#include "common/base/base.h"

struct global;
struct json_object;
struct stream;

/* Adds the `pages` of a standby record from stream `s` to the site's report, and schedules the
 * timeline update. Pages that are already known are skipped. */
void standby_keep_pages(struct global *g, const struct stream *s, struct json_object *record);
