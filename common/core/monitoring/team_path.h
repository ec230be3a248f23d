/* An edge's report on what it would do with a team's alerts, for the status check. */
#pragma once

#include "common/base/json/json_fields.h"
#include "common/core/mute/silence.h"

/* Teams beyond these limits are reported as not checked. */
#define PATH_TEAMS_MAX 500
#define PATHS_BYTES_MAX KIB(128)
/* The number of recent alerts that a node searches for examples. */
#define PATH_ALERTS_MAX 1000

/* Reports contain these numbers. */
enum path_state {
    PATH_UNKNOWN,
    PATH_FORWARDED,
    PATH_NO_ROUTE,  /* The edge would forward none of the team's alerts. */
    PATH_DROPPED,   /* The same, and the team has had an alert at this edge that should page. */
    PATH_ELSEWHERE, /* The team's matchers exclude this site. */
    PATH_STATES
};

struct team_path {
    struct str team;
    unsigned state;
    struct labels labels; /* The example that the edge has followed. */
    struct str receiver;  /* The example's receiver, if the edge uses forward.receivers. */
    struct str cause;     /* What suppresses the example, such as "an inhibition rule", or "". */
    struct str action;    /* The remedy if the suppression lasts too long, or "". */
    struct str silence;   /* The ID, if the cause is a silence. */
};

void team_path_write(struct json_writer *w, const struct team_path *p);
/* The strings are borrowed from `o`, and are NUL-terminated. */
bool team_path_read(const struct json_view *o, struct arena *a, struct team_path *ret);
/* Returns the labels without those for which `owns` allows other values too. A silence mutes the
 * whole path if silence_matches_scope is true for the result and `owns`. */
struct labels team_path_fixed_labels(struct labels l, const struct matchers *owns, struct arena *a);
/* Records the silence as the cause, unless a long suppression is known. `command` ends it. */
void team_path_set_silence(struct team_path *p, const struct silence *s, struct str command,
                           struct now now, struct arena *a);
