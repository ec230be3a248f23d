/* Lists the names that an edit of a schedule or of a team's escalation can use. */
#pragma once

#include "global/core/config/edit_overlay/overlay.h"

struct global;

/* Writes the member "choices". The object of `key` must exist. */
void editor_choices_put(struct json_writer *w, const struct global *g, struct edit_key key);
