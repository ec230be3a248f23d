/* An index that finds the alerts whose suppression may have changed when a silence, an inhibition
 * source or a route changes, so that not every alert has to be rechecked. The actual decision is
 * made in mute.h.
 *
 * Each watched alert is indexed under all of its labels. For a change that is described by
 * matchers, the index picks the equality matcher or regular expression of literal values that has
 * the fewest alerts, which gives a superset of the matching alerts. Without such a matcher, it
 * picks all alerts. These are put into a queue that the caller drains gradually, so that a silence
 * for 10,000 alerts does not delay other work. */
#pragma once

#include "common/core/model/matcher.h"

struct suppress;

struct suppress *suppress_new(void);
void suppress_free(struct suppress *s);

/* Adds an alert to the index and queues it for a check. Does nothing if the alert is already
 * watched. */
void suppress_watch(struct suppress *s, uint64_t fp, struct labels labels);
void suppress_unwatch(struct suppress *s, uint64_t fp);

/* Queues every watched alert that may match `m` and have the labels in `equal`. Labels with an
 * empty value are ignored. */
void suppress_queue_matching(struct suppress *s, const struct matchers *m,
                             const struct label *equal, size_t equal_n);
/* Queues every watched alert for which `is` returns true, or all of them if `is` is NULL. */
void suppress_queue_if(struct suppress *s, bool (*is)(uint64_t fp, void *arg), void *arg);

/* Pops the fingerprint of the next alert to check. Returns false if the queue is empty. */
bool suppress_next(struct suppress *s, uint64_t *ret_fp);
size_t suppress_waiting(const struct suppress *s);
size_t suppress_watched(const struct suppress *s);
