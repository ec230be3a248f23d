/* Functions shared by the silence and maintenance commands. They print silences, warn about
 * suspicious matchers, and build and post request bodies. The entry point of "silence import" is
 * also declared here. */
#pragma once

#include "common/base/json/json.h"
#include "common/cli/lib/am_client.h"
#include "common/core/model/matcher.h"

/* Prints an array of API silence objects in the --output format. Tables are sorted by end time. */
void silences_print(const struct am *am, struct json_object *silences);

/* Writes the "matchers" field of a silence. */
void silences_put_matchers(struct json_writer *w, const struct matchers *m);
/* Prints a warning to stderr for each matcher that is valid but probably unintended. */
void silences_warn(const struct matchers *m);
/* If the annotations make a silence repeat in whole days and name no time zone, adds the zone in
 * which --start was read as `start`. Fails if that zone changes its clocks but has no name. */
MUST_CHECK int silences_add_repeat_zone(const struct cli_args *a, struct go_time start,
                                        struct labels *annotations, struct err *err);
/* Prints to stderr the sites at which the server's silences apply. Prints nothing if the server is
 * not part of a federation. */
void silences_print_scope(const struct am *am);

/* Returns a silence that came from the API as a POST body, leaving out the read-only status and
 * update time. If `id` is NULL, the body has no ID. */
const char *silences_postable(struct json_object *silence, const char *id);

/* Posts a silence and sets *ret_id to the ID that the server assigned, which is allocated in
 * `arena`. Returns -ENOENT if the server does not know the ID in the body. */
MUST_CHECK int silences_post(const struct am *am, const char *body, struct arena *arena,
                             struct str *ret_id, struct err *err);

int silences_run_import(const struct cli_args *a);
