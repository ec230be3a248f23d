/* Who is on call, as a calendar that programs subscribe to (iCalendar): one of each schedule and of
 * each user. The programs have no login: the address has a key, which follows from the secret of
 * the nodes, so that it is the same at all of them and survives a restart. Another `calendar` of
 * the schedule or user in global.yml, or another secret, makes another one. */
#pragma once

#include "common/core/engine/engine.h"

#define CALENDAR_PATH "/calendar.ics"

struct global;

void calendar_get(struct global *g, const struct engine_request *r, struct out *out);
/* Its address, for whoever has a login. */
void calendar_of_schedule(struct global *g, const struct engine_request *r, struct out *out);
void calendar_of_user(struct global *g, const struct engine_request *r, struct out *out);
