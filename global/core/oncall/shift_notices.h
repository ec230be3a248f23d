/* Somebody else has changed when a person is on call: they hear of it at once, as nobody answers a
 * page who does not know that it is their turn. It comes as reminders do (reminders.h), from the
 * node that took the change. What people do about their own shifts they know. */
#pragma once

#include "global/core/config/schedule.h"

struct global;
struct out;
struct override;

/* o has come into force by `by`, or, back, was taken back by them. before: what held until then. */
void on_call_news(struct global *g, const struct override *o, struct schedule_overrides before,
                  struct str by, bool back, struct out *out);
