/* The interface of the checks that each kind of object adds to saving and resetting. */
#pragma once

#include "global/core/oncall/edit_store/save.h"

struct edit_attempt {
    const struct engine_request *request;
    const struct json_view *body; /* NULL for a reset. */
    struct edit_change change;    /* The check may set `on_stored`. */
    const struct global_config *candidate;
};

/* Runs after authorization and validation. Returns true to save the change. Otherwise the check
 * has answered the request. */
typedef bool edit_check(struct global *g, struct edit_attempt *attempt, struct out *out);
