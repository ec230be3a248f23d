/* Replicates phone events between the global nodes, because Twilio reports each event to only one
 * node. The mirror lists the replies that have been processed, so that a replayed webhook cannot
 * acknowledge an incident at another node or after a restart. It also lists undelivered pages and
 * opt-outs (phone_opt_outs.h).
 *
 * Each node publishes its own mirror, named "phone/HASH", which is replicated and stored like an
 * incident's mirror (mirrors.h). */
#pragma once

#include "common/base/str.h"

#define PHONE_KEY "phone/"
/* Number of replies, and of undelivered pages, that are remembered from all nodes together. The
 * oldest are forgotten first. */
#define PHONE_KNOWN_MAX 2048
#define PHONE_REPLIES_MAX 512 /* Maximum number of processed replies in one node's mirror. */
#define PHONE_UNDELIVERED_MAX 32

struct global;
struct mirror_kind;
struct out;
struct undelivered;

extern const struct mirror_kind phone_mirror_kind;

/* Stores this node's phone mirror and sends it to the other nodes. */
void phone_mirror_publish(struct global *g, struct out *out);
/* Records that the reply to the call or text message with this Twilio SID has been processed.
 * Returns false if it had already been processed. */
bool phone_record_reply(struct global *g, struct str sid, struct out *out);
/* Records that a key other than 1 was pressed during the call. This does not acknowledge the
 * incident, but it shows that a person answered. */
void phone_record_other_key(struct global *g, struct str sid, struct out *out);
bool phone_key_was_pressed(const struct global *g, struct str sid);
/* Records a report of an undelivered page and replicates it, so that every node applies it once.
 * Returns false if the page had already been reported. */
bool phone_record_undelivered(struct global *g, const struct undelivered *u, struct out *out);
