/* Describes the teams in a request for a probe, so that the edge can follow their paths. */
#pragma once

struct arena;
struct global;
struct json_writer;
struct stream;

/* Writes the array "probe_teams", in the order in which the teams claim alerts. */
void probe_teams_write(const struct global *g, const struct stream *s, struct json_writer *w,
                       struct arena *a);
