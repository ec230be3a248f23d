/* Implements Alertmanager's silences API for global silences. A silence is always attributed to the
 * logged-in user, and covers only the teams that the user is authorized for. Any responder may
 * expire any silence. */
#pragma once

#include "common/core/schema/schema.h"
#include "global/core/incidents/silences/silences.h"

struct engine_request;
struct global;
struct team;
struct out;
struct silence;

/* Writes "silenced_by", an array with the ID, author, comment and end time of each active global
 * silence that matches the labels and covers their team. */
void global_silences_put_matching(struct json_writer *w, const struct global *g, struct labels l,
                                  enum alert_origin origin, const struct team *assigned);

void global_silences_list(struct global *g, const struct engine_request *r, struct out *out);
void global_silences_post(struct global *g, const struct engine_request *r, struct out *out);
void global_silence_show(struct global *g, const struct engine_request *r, struct out *out);
void global_silence_delete(struct global *g, const struct engine_request *r, struct out *out);

/* Returns why a user who is authorized for these teams and sites may not edit the silence, or "".
 * The user needs every team that the silence covers, because the edit would end it for the other
 * teams. The holders of a site grant may also edit each other's silences. */
struct str global_silence_edit_error(const struct global *g, const struct silence *s,
                                     struct str_list sites, const bool *authorized,
                                     struct arena *a);
bool global_silence_may_expire(const struct global *g, const struct engine_request *r,
                               const struct silence *s);

/* Explains how the author's site grant is used, unless there is none or the silence uses it. */
struct str site_grant_hint(const struct global *g, const struct silence *s, struct arena *a);

/* Parses and validates the silence in a POST body, and checks that the logged-in user may create it
 * and that it can match some alert. On success, *ret has compiled matchers and the user as its
 * author, and the caller must release it with silence_clear. On failure, sends an error response
 * and returns false, leaving nothing to release. */
bool global_silence_read(struct global *g, const struct engine_request *r, struct silence *ret,
                         struct out *out);
