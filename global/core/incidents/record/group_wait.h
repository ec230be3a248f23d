/* Lets the first page of an incident wait for `group_wait`, so that it includes the other sites
 * that see the same failure (rule M2). The end of the wait is a lower bound for `decide`.
 *
 * Each node derives the wait from the ages that the edges report, so a node that receives an alert
 * late does not wait again. */
#pragma once

#include "common/base/queue.h"

#include <stdbool.h>
#include <stdint.h>

struct global;
struct incident;
struct report;

struct group_wait {
    int64_t began_wall_ms; /* Stored. It is 0 until the incident has an unsuppressed alert. */
    int64_t began_mono_ms;
    bool has_restarted; /* Stored. The incident has reopened before its first page. */
    bool is_listed;     /* The incident is in the node's list of recent waits. */
    TAILQ_ENTRY(incident) link;
};

struct group_waits *group_waits_new(void);

/* Handles a change of a report that holds its incident open. */
void group_wait_note_report(struct global *g, struct incident *i, const struct report *report);
/* Call it when an incident reopens, before its reports are noted. */
void group_wait_note_reopen(struct global *g, struct incident *i);
void group_wait_restore(struct global *g, struct incident *i);
/* Ends the wait early. */
void group_wait_end(struct global *g, struct incident *i);
/* Call it before the incident is freed or reused. */
void group_wait_forget(struct global *g, struct incident *i);

/* Returns when the wait ends or has ended, or 0 if it does not apply to the next page. */
int64_t group_wait_until_mono(const struct global *g, const struct incident *i);
bool group_wait_is_running(const struct global *g, const struct incident *i);
/* Returns for how long the report's latest episode would have had to wait. */
int64_t group_wait_of_episode_ms(const struct global *g, const struct report *report);
