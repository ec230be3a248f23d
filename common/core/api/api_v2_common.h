/* The parts of Alertmanager's API v2 that do not depend on a tier. This module parses POST
 * /api/v2/alerts, lists alerts, groups and receivers, and writes status responses and errors. Error
 * bodies follow Alertmanager's. docs/internals/api.md lists the responses that differ. */
#pragma once

#include "common/core/alerts/alert_table.h"
#include "common/core/api/alert_status.h"
#include "common/core/api/alert_truncate.h"
#include "common/core/api/http_params.h"
#include "common/core/integrations/integration.h"
#include "common/core/model/matcher.h"
#include "common/core/mute/time_interval.h"
#include "common/core/receivers/receivers_load.h"

/* ---- POST /api/v2/alerts ---- */

/* An error for which Alertmanager rejects a request. It is sent as {"code":…,"message":…}. */
struct api_error {
    int status, code;   /* 0 if there is no error */
    struct str message; /* allocated in the arena */
};

struct api_post {
    /* The valid alerts, in request order. Their strings point into the body or the arena. */
    struct alert_input *v;
    size_t n;
    size_t received_firing, received_resolved, invalid;
    size_t cut;             /* number of alerts that were truncated */
    struct str errors;      /* validation errors, separated by newlines; "" if there are none */
    struct api_error error; /* the error response if some alerts failed decoding or the schema */
};

struct api_post_rules {
    int64_t resolve_timeout_ms; /* how long an alert without endsAt fires */
    bool classic_names;         /* label and annotation names must match [a-zA-Z_][a-zA-Z0-9_]* */
};

/* Parses a request that posts alerts. Returns 0, or -EINVAL with *ret_error set if the request
 * contains no list of alerts. An invalid alert never causes other alerts to be dropped, even if the
 * response is an error. */
MUST_CHECK int api_post_parse(const struct engine_request *r, const struct api_post_rules *rules,
                              struct now now, struct arena *a, struct api_post *ret,
                              struct api_error *ret_error);

/* ---- requests ---- */

/* Runs the checks that Alertmanager's API framework makes before the handler. A body must have the
 * JSON media type (415), and a request without a body must accept JSON (406). On failure, returns
 * -EINVAL and sets *ret_error. */
MUST_CHECK int api_check_media(const struct engine_request *r, struct arena *a,
                               struct api_error *ret_error);
/* Runs api_check_media. On failure, sends the error response and returns false. */
bool api_require_json(const struct engine_request *r, struct out *out);

/* ---- responses ---- */

/* Every v2 response has Cache-Control: no-store. It also has Access-Control-Allow-Origin if the
 * request had an Origin header, unless --web.cors.origin excludes that origin or the method is
 * DELETE. */
void api_reply(struct out *out, const struct engine_request *r, int status, struct str json);
void api_reply_empty(struct out *out, const struct engine_request *r, int status);
void api_reply_string(struct out *out, const struct engine_request *r, int status,
                      struct str text); /* Sends a handler's error message as a bare JSON string. */
/* Returns `text` as a JSON string, allocated in the arena of `out`. */
struct str api_json_string(struct out *out, struct str text);
void api_reply_error(struct out *out, const struct engine_request *r, const struct api_error *e);
/* These two functions build a response without sending it, for callers that send it later. */
struct engine_reply api_make_reply(struct arena *a, const struct engine_request *r, int status,
                                   struct str json);
struct engine_reply api_make_error(struct arena *a, const struct engine_request *r,
                                   const struct api_error *e);
/* These two functions send the 404 and 405 responses of Alertmanager's API framework. `allow` is a
 * list such as "GET,POST". */
void api_reply_not_found(struct out *out, const struct engine_request *r);
void api_reply_not_allowed(struct out *out, const struct engine_request *r, const char *allow);

/* Parses all occurrences of a query parameter into matchers, all of which must match. Their strings
 * are allocated in the arena. Release the result with matchers_clear. */
MUST_CHECK int api_params_matchers(const struct http_params *q, const char *name,
                                   enum matcher_mode mode, struct arena *a, struct matchers *ret,
                                   struct err *err);

/* ---- GET /api/v2/alerts and /api/v2/alerts/groups ---- */

/* Owns the active listings, one per request. Each is written in slices of about API_SLICE_BYTES. */
struct api_v2;
struct groups;

#define API_SLICE_BYTES KIB(192)
#define API_LISTINGS_MAX 64 /* limit on concurrent listings; further requests get 503 */

/* Creates the listing state. If `status` is NULL, every alert is reported as active. */
struct api_v2 *api_v2_new(const struct alerts *alerts, const struct groups *groups,
                          struct str external_url, alert_status_fn status, void *arg);
void api_v2_free(struct api_v2 *api);
/* Sets the templates and time zones for rendering route labels. They are borrowed until the next
 * call. */
void api_v2_set_templates(struct api_v2 *api, const struct template_set *templates,
                          struct template_zones zones);
/* Sets the time zone database for the time intervals of routes. */
void api_v2_set_interval_zones(struct api_v2 *api, struct interval_zones zones);
/* These two functions start a listing and respond with its first slice. */
void api_v2_get_alerts(struct api_v2 *api, const struct engine_request *r, enum matcher_mode mode,
                       struct now now, struct out *out);
void api_v2_get_groups(struct api_v2 *api, const struct engine_request *r, enum matcher_mode mode,
                       struct now now, struct out *out);
/* These two functions handle ENGINE_MORE and ENGINE_CLIENT_GONE. api_v2_more returns false if the
 * request is not one of these listings. */
bool api_v2_more(struct api_v2 *api, uint64_t request_id, struct now now, struct out *out);
void api_v2_gone(struct api_v2 *api, uint64_t request_id);

/* ---- GET /api/v2/status and /api/v2/receivers ---- */

struct api_peer {
    struct str name, address;
    struct str url; /* URL of the peer's API; "" if unknown */
};

struct api_uplink { /* The state of a global node as seen from an edge. */
    struct str name, url;
    bool reachable;
    struct str error; /* "" if no error is known */
};

struct api_status {
    struct str version;
    struct str cluster_name; /* "" if there is no cluster */
    bool settled;
    const struct api_peer *peers; /* includes this node */
    size_t peers_n;
    /* Number of edges at this site, including this node. If it is 0 (unknown), the field is
     * omitted. */
    size_t peers_expected;
    size_t peers_missing; /* number of expected edges that are missing */
    const struct api_uplink *uplinks;
    size_t uplinks_n;  /* if 0, the globalNodes field is omitted */
    struct str config; /* the configuration as YAML, without secrets */
    int64_t started_wall_ms;
};
void api_v2_get_status(const struct engine_request *r, const struct api_status *s, struct out *out);
/* Returns a receiver's labels, which include its name. `room` stores the name label if the receiver
 * has no other labels. */
struct labels api_receiver_labels(const struct receiver *r, struct label *room);
void api_v2_get_receivers(const struct engine_request *r, const struct receivers *receivers,
                          enum matcher_mode mode, struct out *out);
