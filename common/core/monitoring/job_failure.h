/* Tracks whether a job has reported a failure that no success has cleared yet. Nodes merge their
 * states in any order and reach the same result.
 *
 * A success clears the failures that its node knows of, without comparing clocks. If the node did
 * not know of a failure, for example during a network partition, the success clears it only
 * if it is later by more than the clocks can differ. In case of doubt, the job stays failed. */
#pragma once

#include "common/base/str.h"

#define JOB_MESSAGE_MAX 200 /* bytes */

struct job_failure { /* Initialize it with zeros. */
    /* Identifies the latest failure. It is the wall time of the failure, increased if necessary to
     * exceed all times that the node knew of. */
    int64_t failed_ms;
    int64_t cleared_ms; /* The failed_ms of the latest failure that a success has cleared. */
    int64_t success_ms; /* Time of the latest success, by the clock of the node that received it. */
    char message[JOB_MESSAGE_MAX + 1]; /* One line of printable text. Empty unless active. */
};

bool job_failure_is_active(const struct job_failure *f);
/* Records a failure that this node has received. `message` may contain any bytes. It is converted
 * to one line of printable text and truncated, because a bad message must not lose the failure. */
void job_failure_report(struct job_failure *f, struct str message, int64_t wall_ms);
/* Records a success that this node has received. */
void job_failure_clear(struct job_failure *f, int64_t wall_ms);
/* Merges the state of another node, whose clock may differ by up to skew_ms. Returns whether
 * failed_ms or cleared_ms has changed. */
bool job_failure_merge(struct job_failure *f, const struct job_failure *other, int64_t skew_ms);
