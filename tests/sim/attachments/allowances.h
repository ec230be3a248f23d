/* The time that the faults of a run may add. Times are in seconds, as in story.h. */
#pragma once

#include "tests/sim/attachments/story.h"

#define TRANSIT_S 2   /* For a change to reach all nodes without a fault. */
#define IN_FLIGHT_S 8 /* I4 */

static inline int earlier(int a, int b)
{
    return a < b ? a : b;
}

static inline int later(int a, int b)
{
    return a > b ? a : b;
}

/* Returns the time by which all nodes know of a change at time t. */
int known_by(const struct sim *s, int t);
/* Returns the time before which all changes are known to all nodes at time t. */
int known_until(const struct sim *s, int t);
bool may_be_on_standby(const struct sim *s, int site, int t);
/* Returns the deadline of a page for an alert at the site. */
int page_deadline(const struct sim *s, int site, int due);
/* Standby knows of no release, so the page waits until a disconnected site counts as unreachable.
 */
int release_page_deadline(const struct sim *s, int site, int due);
/* Returns the time by which a node has seen for RELEASE_S that a cause at the site is gone. */
int release_deadline(const struct sim *s, int site, int gone);
/* Returns whether the node may have lost a write of time t before the other nodes received it. */
bool may_lose_write(const struct sim *s, int node, int t);
/* A node can lose a release with its database while it cannot reach the site. If that may have
 * happened in the span, returns when the time to the next release begins. Otherwise returns 0. */
int release_restarts_at(const struct sim *s, int site, int from, int to);
