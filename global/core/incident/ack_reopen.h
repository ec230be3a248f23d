/* Acks and alerts that fire again: one that was given before the incident's end holds for another
 * reopen_window (common/core/escalation/reopen.h, escalate.c). Whether it was is not always what
 * this node has seen: after a cut one edge of the site tells of an end, and of the new beginning,
 * before another one does, and the ack of an edge may come with a beginning that it is for. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct member;

/* The incident was over, and m has it go on. */
void ack_again_reopened(struct incident *i, const struct member *m);
/* An end is told late: was the incident over before all that fires? */
void ack_again_review(struct global *g, struct incident *i);
