/* Converts an incident to and from JSON, both for its database row (docs/formats/global-store.md)
 * and for its mirror (docs/formats/federation.md). */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

struct incident;

/* How much a mirror body omits in order to fit its size limit. Each level also omits everything
 * that the previous levels do. The acks themselves are limited in number and are always sent.
 *
 *   NO_TIMELINE  The timeline is sent in a separate mirror.
 *   NO_SITES     Sites and comments are omitted. They only inform people.
 *   NO_PAGED     Another node may not send the resolved notification to people who were paged.
 *   NO_NOTIFIED  Another node may page again for alerts that were already paged.
 *   NO_PAGES     Another node may resend the pages of the current step. The delivery records and
 *                the alerts that were resolved by force are omitted too.
 *   NO_KNOWN     On other nodes, each ack covers the whole incident. */
enum brevity {
    FULL_BODY,
    NO_TIMELINE,
    NO_SITES,
    NO_PAGED,
    NO_NOTIFIED,
    NO_PAGES,
    NO_KNOWN,
    BREVITY_LEVELS
};

/* Writes the `known_as` array, unless it is empty. */
void incident_write_aliases(struct json_writer *w, const struct incident *i);
void incident_write_row(struct json_writer *w, const struct incident *i);
void incident_write_mirrored(struct json_writer *w, const struct incident *i, enum brevity brevity);

/* Parse a row or a mirror body into an empty incident. The caller must set the monotonic times.
 * Both functions return false if the JSON is invalid, and the caller must then still free the
 * partly filled incident. */
bool incident_read_row(const struct json_view *o, struct incident *i);
bool incident_read_mirrored(const struct json_view *o, struct incident *remote);
