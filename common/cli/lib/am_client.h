/* Client for the API v2 of an edge or an Alertmanager. It provides the options, requests and error
 * messages that the amtool-compatible commands share. */
#pragma once

#include "common/cli/lib/http_client.h"
#include "common/core/model/matcher.h"
#include "common/core/template/gotime.h"

/* The global flags of amtool, for use as an entry of cli_command.sets. */
#define AM_OPTIONS_N 8
extern const struct cli_option am_options[AM_OPTIONS_N];

enum am_output { AM_SIMPLE, AM_EXTENDED, AM_JSON };

struct am {
    struct arena *arena;
    struct cli_http http; /* http.url is NULL until am_connect is called. */
    enum am_output output;
    struct str date_format; /* Time layout in Go syntax. */
    enum matcher_mode mode;
};

/* Initializes the client from the options without contacting a server. */
MUST_CHECK int am_open(const struct cli_args *a, struct am *ret, struct err *err);
/* Determines the server URL and credentials, and starts the --timeout deadline. If check_version
 * and --version-check are both set, also requests the server's version. A caller that fetches the
 * status anyway passes false and hands the status to am_check_version. */
MUST_CHECK int am_connect(const struct cli_args *a, struct am *am, bool check_version,
                          struct err *err);
/* Calls am_connect, fetches the server's status and checks its version. */
MUST_CHECK int am_get_status(const struct cli_args *a, struct am *am, struct cli_response *ret,
                             struct err *err);
void am_check_version(const struct cli_args *a, struct json_object *status);
/* Calls am_open and then am_connect. */
MUST_CHECK int am_start(const struct cli_args *a, struct am *ret, struct err *err);

/* Sends a request to /api/v2 followed by `path`. Any status other than 200 is an error that
 * includes the server's message, and the status is left in ret->status. Call cli_response_clear
 * afterwards, even on failure. */
MUST_CHECK int am_call(const struct am *am, const char *method, const char *path, const char *body,
                       struct cli_response *ret, struct err *err);
/* Sends a GET request with am_call. Fails unless the response body is JSON of the given type. */
MUST_CHECK int am_get(const struct am *am, const char *path, enum json_type type,
                      struct cli_response *ret, struct err *err);

/* Returns the time stored under `key`, or the zero time if it is missing or invalid. Like Go, it
 * attaches the name of the local time zone if the offset equals the local offset at that time. */
struct go_time am_time_of(struct json_object *o, const char *key);
/* These functions return the value stored under `key`. If it is missing or has another type, they
 * return "", NULL, 0 or `absent`. */
struct str am_text_of(struct json_object *o, const char *key);
struct json_object *am_list_of(struct json_object *o, const char *key);
struct json_object *am_object_of(struct json_object *o, const char *key);
int64_t am_int_of(struct json_object *o, const char *key);
uint64_t am_count_of(struct json_object *o, const char *key);
bool am_flag_of(struct json_object *o, const char *key, bool absent);
size_t am_length(struct json_object *list); /* Returns 0 unless `list` is an array. */

/* Writes any JSON value, escaping strings in the same way as Go. */
void am_put_json(struct json_writer *w, struct json_object *v);

/* Returns the color in which a state such as "active" is displayed. */
enum cli_color am_state_color(struct str state);

/* Parses the comma-separated value of --enable-feature and returns the matcher mode that it
 * selects. */
MUST_CHECK int am_features(const char *text, enum matcher_mode *ret, struct err *err);
