/* Reads and writes the shared part of an incident, as members of the incident's mirror
 * (docs/formats/federation.md) or of its database row. After reading, the caller clears the result
 * even if it was invalid. */
#pragma once

#include "common/core/escalation/facts/shared_incident.h"

/* How much a mirror body omits in order to fit its size limit. Each level also omits everything
 * that the previous levels do. The acks themselves are limited in number and are always sent.
 *
 *   NO_TIMELINE  The timeline is sent in a separate mirror.
 *   NO_SITES     Sites, comments, Message facts and the lists in acks are omitted. Other nodes then
 *                derive what messages and acks cover from rows and times.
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

void shared_incident_write_mirror(struct json_writer *w, const struct shared_incident *i,
                                  enum brevity brevity);
void shared_incident_write_row(struct json_writer *w, const struct shared_incident *i);
/* Skips invalid acknowledgements. Returns false if anything else is invalid. */
bool shared_incident_read_mirror(const struct json_view *o, struct shared_incident *i);
bool shared_incident_read_row(const struct json_view *o, struct shared_incident *i);
