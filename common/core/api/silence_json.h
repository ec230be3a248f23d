/* Converts silences from and to the JSON format of Alertmanager's API v2, for the body of POST
 * /api/v2/silences and the elements of silence lists. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/api/api_v2_common.h"
#include "common/core/mute/silence.h"

/* An edge's limit for the body, which leaves room for the escapes of JSON. */
#define SILENCE_BODY_BYTES_MAX (4 * SILENCE_BYTES_MAX)
#define SILENCE_JSON_VALUES_MAX 20000

/* Parses the request body into a silence for silence_set_put. Its strings are allocated in the
 * arena. If Alertmanager's API framework would reject the body, returns -EINVAL and sets *ret_error
 * to the first error that the framework would report. */
MUST_CHECK int api_silence_parse(const struct engine_request *r, struct arena *a,
                                 struct silence *ret, struct api_error *ret_error);

/* Runs the handler's checks, which come before those of the silence set. Returns an error message
 * to send with api_reply_string and status 400, or NULL if the silence is valid. */
const char *api_silence_validate(const struct silence *s, struct now now);
/* Returns the HTTP status, 404 or 400, for an error from silence_set_put or silence_set_expire. */
int api_silence_error_status(int rc);

/* Returns the response body {"silenceID":…}. It includes `warning` for the silence's author unless
 * that is empty. */
struct str api_silence_created_json(struct str id, struct str warning, struct arena *a);
/* Writes a silence as a JSON object. Alertmanager's API cannot show several matcher sets, so
 * `matchers` has the first set and the tocsin extension `matcherSets` has all of them. */
void api_silence_write(struct json_writer *w, const struct silence *s, struct now now);
/* Responds with the silence, or with 404 if `s` is NULL. */
void api_silence_reply(const struct silence *s, const struct engine_request *r, struct now now,
                       struct out *out);

/* Returns the bit mask of the states that the parameters active, pending and expired select. Each
 * of them defaults to true. */
unsigned api_silence_states(const struct http_params *q);
/* Returns true if Alertmanager's API framework accepts `id` as a silence ID in a path. It must be a
 * UUID, which may be in upper case, without dashes, in braces or a URN. */
bool api_silence_id_valid(struct str id);
