/* Parses a request to POST /api/v1/incidents/acts, which applies one action to all matching
 * incidents. Global nodes and edges on standby accept the same request. */
#pragma once

#include "common/core/model/matcher.h"

/* Maximum number of incidents if the request does not set "most". */
#define BULK_INCIDENTS_DEFAULT 100
#define BULK_INCIDENTS_MAX 500
#define BULK_ONLY_MAX 2000         /* Maximum number of IDs in "only". */
#define BULK_WITH_BYTES_MAX KIB(8) /* "with" is parsed again for each incident. */
#define BULK_ERROR_TOO_MANY \
    "%zu incidents match, which exceeds the limit of %lu; narrow the selection or raise \"most\""

struct json_view;

struct bulk_params {
    struct str act, team, site;
    struct matchers matchers;
    struct str with; /* The request body for the action on each incident. May be empty. */
    uint64_t most;
    bool dry_run;
    /* M9: the action is an answer, which would keep a suppressed alert from paging later. */
    bool skips_suppressed;

    /* Private to bulk_params.c. */
    const struct json_view *only;
    const char *state;
};

/* Parses the request into the arena. Call bulk_params_clear afterwards, even if it fails. */
MUST_CHECK int bulk_params_parse(struct str query, struct str body, struct bulk_params *ret,
                                 struct arena *a, struct err *err);
void bulk_params_clear(struct bulk_params *p);
/* Returns whether the action applies to an open incident with this ID and state. The caller checks
 * the team, the site and the matchers. */
bool bulk_params_allow(const struct bulk_params *p, struct str id, const char *state);
