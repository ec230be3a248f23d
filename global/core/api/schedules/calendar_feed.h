/* Serves the on-call shifts of each schedule and each user as an iCalendar feed.
 *
 * Calendar clients do not log in, so the feed's URL contains a key. The key is derived from the
 * cluster secret, so it is the same on all nodes and survives a restart. Changing the secret, or
 * the `calendar` setting of the schedule or user in global.yml, changes the key. */
#pragma once

#include "common/core/engine/engine.h"

#define CALENDAR_PATH "/calendar.ics"

struct global;

/* Serves a feed. Responds with 404 if the name is unknown, the key is wrong or the node has no
 * cluster secret. */
void calendar_get(struct global *g, const struct engine_request *r, struct out *out);
/* Responds to a logged-in user with the URL of a schedule's feed, including its key. */
void calendar_schedule_url(struct global *g, const struct engine_request *r, struct out *out);
/* Responds to a logged-in user with the URL of a user's feed, including its key. */
void calendar_user_url(struct global *g, const struct engine_request *r, struct out *out);
