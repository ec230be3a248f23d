/* Requests for actions (incident/actions.h) whose response waits until the action is stored and
 * has reached the paging node. */
#pragma once

#include "common/base/str.h"

struct deed;
struct global;
struct incident;
struct out;
struct waiting_deeds;

struct waiting_deeds *waiting_deeds_new(void);
void waiting_deeds_free(struct global *g);

/* Adds the request to the list of those that wait. */
void deed_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                       const struct deed *d);

/* Answers what can be answered; the next wake-up, mono. */
int64_t waiting_deeds_step(struct global *g, struct out *out);
void waiting_deeds_gone(struct global *g, uint64_t request_id);

/* The paging node confirms that it has stored the action. */
void deed_on_kept(struct global *g, struct str incident, struct str id);
