/* The teams that a global silence covers: those recorded when it was created, as far as its author
 * still has authority over them. Pure.
 *
 * The record is an annotation with comma-separated team names, because every version of tocsin
 * keeps annotations when it stores, replicates or repeats a silence. A silence that was created for
 * all teams has no record. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/mute/silence.h"

#define SILENCE_TEAMS "covered_teams"
#define SILENCE_TEAMS_NONE "(none)" /* not a valid team name; an annotation cannot be empty */

struct global_config;
struct team;

bool silence_has_team_record(const struct silence *s);
bool silence_covers_team(const struct global_config *c, const struct silence *s,
                         const struct team *t);
/* The same for all teams, by index. The array is in the arena. */
const bool *silence_teams(const struct global_config *c, const struct silence *s, struct arena *a);

/* Writes "teams", the names of the covered teams. Writes nothing if all teams are covered. */
void silence_teams_write(struct json_writer *w, const struct global_config *c,
                         const struct silence *s);

/* Records the teams that `s` covers now. If `edited` is not NULL, teams that are missing from its
 * record are left out. The new annotations are in the arena. */
void silence_record_teams(struct silence *s, const struct silence *edited,
                          const struct global_config *c, struct arena *a);
