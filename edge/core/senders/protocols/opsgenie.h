/* The parts of Opsgenie's API that its events and its queries share. */
#pragma once

#include "edge/core/senders/protocols/protocol.h"

#define OPSGENIE_ALERTS_PATH "/v2/alerts/"

/* Returns the rest of the request's path after `prefix`, without trailing slashes. */
struct str opsgenie_path_after(const struct engine_request *r, const char *prefix);
/* Sets ev->alert_id from an identifier in the path, as the parameter identifierType specifies. */
MUST_CHECK int opsgenie_identify(struct sender_request *q, struct str identifier,
                                 struct sender_event *ev);
/* Writes the members `took` and `requestId` for a request that has no status to look up. */
void opsgenie_write_trailer(struct json_writer *w);

/* A request ID consists of the alert's ID and the operation, so any edge can report its status
 * immediately without storing it. */
struct opsgenie_request_status {
    struct str alert_id;
    const char *action, *status;
};

bool opsgenie_request_id_read(struct str id, struct opsgenie_request_status *ret);
