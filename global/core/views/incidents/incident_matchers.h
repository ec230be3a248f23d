/* Derives the matchers of a silence for an incident's current and future alerts. */
#pragma once

struct global;
struct incident;
struct json_writer;

/* Writes "silence_matchers", unless the incident has no alerts or no label identifies it. The
 * matchers can also match the alerts of other teams, so limit the silence to the incident's team.
 */
void incident_put_silence_matchers(struct json_writer *w, const struct global *g,
                                   const struct incident *i);
