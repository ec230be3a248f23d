/* Describes what an edit of a schedule or of a team's escalation would change. It runs the checks
 * of "tocsinctl plan" on the affected objects, and limits the work so that no page is delayed. */
#pragma once

#include "global/core/api/edits/draft.h"

struct global;

/* Writes the effect of saving the draft into an open object. */
void edit_effect_put(struct json_writer *w, const struct global *g, struct edit_key key,
                     const struct edit_draft *draft, struct arena *a);
