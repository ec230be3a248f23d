/* M2: The first page of an incident waits for group_wait. Other incidents can shorten that wait, so
 * the oracle first surveys the waits of all incidents, and then judges each incident. */
#pragma once

#include "tests/sim/oracle/paths.h"

/* An incident's wait at one second. */
struct expected_wait {
    int began_at;         /* The first second with an alert that may be unsuppressed, or 0. */
    int earliest, latest; /* The limits of its end. `latest` is NEVER until it has surely begun. */
    enum answer begins;   /* Whether it begins in this second. */
    enum answer paging;   /* Whether the incident would page without the wait. */
    enum answer is_target;
    enum answer has_restarted;
    bool is_source;
    bool is_received; /* All global nodes have had an unsuppressed alert of the incident. */
    int team;
};

struct wait_survey {
    struct expected_wait at[RUN_MAX_S + 1][INCIDENTS];
    bool is_complete;
};

struct watch;

/* Applies the effects of the surveyed waits on each other. */
void wait_survey_complete(struct wait_survey *s, const struct paths *p);
void follow_group_wait(struct watch *w);
/* Call it when the incident reopens. */
void restart_group_wait(struct watch *w);
/* Returns the latest end of the wait, or 0 if the incident has none. */
int group_wait_ends(const struct watch *w);
/* Fails a page that precedes the end of the wait. */
void judge_group_wait(struct watch *w, const struct message *m);
