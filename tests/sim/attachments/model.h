/* Derives from docs/guarantees/rules.md which alerts of an incident are answered at each time.
 *
 * The rules and the faults leave some results open, such as the effect of a request without a
 * response. The model therefore has two bounds: what is sure, and what is possible. */
#pragma once

#include "tests/sim/attachments/allowances.h"

#define ANSWERS_MAX 16

/* An acknowledgement, a snooze or an attachment. */
struct answer {
    const struct action *action;
    enum verb verb; /* Attaching is an ACK for the cause. */
    unsigned sure_hosts, possible_hosts;
    int sure_from, sure_until[HOSTS], possible_until;
    bool is_ended_by_release;

    /* The remaining fields are only for attachments. */
    int release_from, release_by; /* The bounds of the release, which includes the expiry. */
    bool is_surely_released, expires;
    unsigned old_hosts; /* An old answer covers them. */
    unsigned survivors; /* They surely survive, and fire after the release. */
};

struct model {
    struct {
        struct answer v[ANSWERS_MAX];
        size_t n;
    } answers; /* Ordered by time. */
    uint8_t surely_answered[STORY_MAX_S], possibly_answered[STORY_MAX_S];
};

void model_build(struct model *ret, const struct sim *s, const struct story *story, int incident);
/* Returns the hosts that are in `seconds` at some time from `from` to `to`. */
unsigned hosts_between(const uint8_t *seconds, int from, int to);
