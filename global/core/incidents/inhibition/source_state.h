/* Decides whether an incident may inhibit other incidents. It may only do so while a person is
 * responding to it, so that an inhibition never leaves an outage without a responder. */
#pragma once

#include "common/base/now.h"

/* An incident stops being a source when its next step is this late. Its paging node may be down,
 * or may know of a silence or a resolve that this node has not received. */
#define SOURCE_OVERDUE_MS (30 * MS_PER_S)

struct global;
struct incident;

enum source_state {
    SOURCE_NONE,
    SOURCE_STARTING, /* The incident's first page is on its way. */
    SOURCE_ACTIVE    /* The incident is acknowledged, or is escalating after it reached a person. */
};

/* Returns the state that the incident has if it is not inhibited itself. The result also depends on
 * the time, so the caller must check it periodically. */
enum source_state source_state_of(const struct global *g, const struct incident *i);
