/* Defers standby pages for alerts that a global node had already paged for, until that node's next
 * step would have been due. */
#pragma once

#include "common/base/now.h"

struct alert;
struct json_object;
struct json_writer;
struct standby;
struct standby_incident;

void standby_hold(struct standby *s, struct standby_incident *i, const struct alert *a,
                  int64_t due_mono_ms, struct now now);
/* The alert is not to be paged before; STANDBY_LONG_AGO. */
int64_t standby_held_mono(struct standby_incident *i, const struct alert *a, int64_t since_mono_ms);
/* `"held":[…]`; returns how many. */
size_t standby_write_held(struct standby *s, struct now now, struct json_writer *w);
void standby_take_held(struct standby *s, struct json_object *list, struct now now);
