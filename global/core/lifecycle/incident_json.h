/* An incident as JSON: in its row (docs/formats/global-store.md), and as the other nodes are sent
 * of it (docs/formats/federation.md). */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"

struct incident;

/* What a body leaves out to stay within its bound, step by step: the timeline then goes
 * by itself; the sites are for people; those
 * who were paged may hear nothing of the end from another node; people may be notified once more of
 * alerts that another node's pages named; a page that is not reported is sent again by another
 * node; an ack without what was known covers the whole incident there. Acks are bounded and always
 * sent. */
enum brevity { WHOLE, NO_TIMELINE, NO_SITES, NO_PAGED, NO_NOTIFIED, NO_PAGES, NO_KNOWN, BREVITIES };

void incident_write_names(struct json_writer *w, const struct incident *i); /* `known_as` */
void incident_write_row(struct json_writer *w, const struct incident *i);
void incident_write_mirrored(struct json_writer *w, const struct incident *i, enum brevity brevity);

/* Into an incident that has nothing yet; times by our own clock are the caller's to set. False: it
 * is not understood; what was read is the caller's to free all the same. */
bool incident_read_row(const struct json_view *o, struct incident *i);
bool incident_read_mirrored(const struct json_view *o, struct incident *said);
