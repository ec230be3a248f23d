/* Tracks alerts that a full spool has rejected, so that standby can still page for them. */
#pragma once

#include "common/base/now.h"

struct alert;
struct edge;
struct standby;

/* It fires, is to be forwarded, and has no row. */
void standby_note_refused(const struct edge *e, struct standby *s, const struct alert *a,
                          struct now now);
void standby_find_refused(const struct edge *e, struct standby *s, struct now now); /* all such */
/* Those that are so still; the others are forgotten. */
void standby_each_refused(const struct edge *e, struct standby *s,
                          void (*fn)(const struct alert *a, int64_t since_mono_ms, void *arg),
                          void *arg);
void standby_forget_refused(struct standby *s);
