/* The handles of a recipient's messages before the latest one, which follow-ups also update.
 *
 * The list takes the place of the page's address (pinned_destination.h), which Slack does not need.
 */
#pragma once

#include "common/base/arena.h"

#define EARLIER_MESSAGES_MAX 9

/* Returns the list with `handle` added, unless that is empty. A full list loses its oldest handle.
 */
struct str earlier_messages_add(struct arena *a, struct str list, struct str handle);
/* Removes and returns the oldest handle. */
struct str earlier_messages_take(struct str *list);
unsigned earlier_messages_count(struct str list);
