/* Records the firings that each standby page and digest names, and finds the message that an answer
 * refers to (M3). The messages are part of the incident's record, so they are stored and sent to
 * the peers. */
#pragma once

#include "common/core/escalation/facts.h"

struct edge;
struct out;
struct standby_incident;

struct standby_message_ref {
    struct str recipient; /* The user, or the receiver if it belongs to no user. */
    struct str digest;    /* The ID of the digest, or "" for a page. */
    int64_t sent_wall_ms; /* 0 stands for the latest message. */
};

/* Records a message that is being sent, and returns the time by which its link identifies it. The
 * message names `firings`, or all firing alerts if that is NULL. */
int64_t standby_message_record(struct edge *e, struct standby_incident *i,
                               struct standby_message_ref ref, const struct firing_set *firings,
                               struct out *out);
/* Returns NULL if this edge has no record of the message. */
const struct message_fact *standby_message_find(const struct standby_incident *i,
                                                struct standby_message_ref ref);
/* Returns whether this edge has seen the end of every firing that the message named. */
bool standby_message_has_ended(const struct edge *e, const struct standby_incident *i,
                               const struct message_fact *m);
