/* Determines which teams a global silence covers. These are the teams that were recorded when it
 * was created and for which its author is still authorized. The functions depend only on their
 * arguments.
 *
 * The team record is an annotation with comma-separated team names, because every version of tocsin
 * preserves annotations when it stores, replicates or repeats a silence. A silence that was created
 * for all teams has no record.
 *
 * A silence that is limited to one site for which its author has a grant also gets a site record.
 * That record lists the further teams that the silence covers, but only for alerts from edges,
 * because only their `site` label comes from a certificate. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/mute/silence.h"
#include "global/core/config/permissions.h"
#include "global/core/incidents/silences/silences.h"

#define SILENCE_TEAMS "covered_teams"
/* Marks a silence that covers no team, because an annotation cannot be empty. It is not a valid
 * team name. */
#define SILENCE_TEAMS_NONE "(none)"

#define SILENCE_SITE_TEAMS "covered_teams_at_site"
#define SILENCE_TEAMS_ALL "(all)" /* Valid only in the site record. */

/* Records the author's groups, because they are otherwise known only from the author's session. */
#define SILENCE_AUTHOR_GROUPS "author_groups"

struct subject silence_author(const struct global_config *c, const struct silence *s);
/* Sets the author, and replaces any groups that the client has put into the annotations. */
void silence_set_author(struct silence *s, struct subject author, struct arena *a);

bool silence_has_team_record(const struct silence *s);
/* Returns the silence's site if it has a site record, and otherwise "". */
struct str silence_granted_site(const struct silence *s);
bool silence_covers(const struct global_config *c, const struct silence *s, const struct team *t,
                    enum alert_origin origin);
/* This function and the following ones are about alerts from edges. */
bool silence_covers_team(const struct global_config *c, const struct silence *s,
                         const struct team *t);
/* Returns an array that says for each team index whether the silence covers that team. The array is
 * allocated in the arena. */
const bool *silence_teams(const struct global_config *c, const struct silence *s, struct arena *a);

/* Returns whether `authorized`, a result of login_authorized_teams, includes every covered team. */
bool silence_is_within(const struct global_config *c, const struct silence *s,
                       const bool *authorized);

/* Writes the "teams" array with the names of the covered teams. Omits it if all teams are
 * covered. Also writes "granted_site" if the silence has a site record. */
void silence_teams_write(struct json_writer *w, const struct global_config *c,
                         const struct silence *s);

/* Stores the teams that `s` currently covers in its annotations, which are reallocated in the
 * arena. A silence that covers all teams gets no record. If `s` is an edit of an existing silence,
 * pass that silence as `edited`, and teams that are missing from its record are left out. Otherwise
 * pass NULL. */
void silence_record_teams(struct silence *s, const struct silence *edited,
                          const struct global_config *c, struct arena *a);
/* Sets or removes the site record of a posted silence. Call it before silence_record_teams. */
void silence_record_site(struct silence *s, const struct silence *edited,
                         const struct global_config *c, struct arena *a);
