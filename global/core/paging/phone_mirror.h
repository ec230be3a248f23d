/* What the global nodes tell each other of phones: the answers that have been counted, so that
 * whoever copied one acknowledges nothing by it at another node or after a restart; and the pages
 * that could not be delivered, which the service says to one node only.
 *
 * Each node has a register of its own, "phone/HASH", that travels and is stored like those of
 * incidents (mirrors.h). */
#pragma once

#include "common/base/str.h"

#define PHONE_KEY "phone/"
#define PHONE_KNOWN_MAX 2048 /* of all nodes; beyond, the oldest are forgotten */
#define PHONE_USED_MAX 512   /* that a node tells */
#define PHONE_LOST_MAX 32

struct global;
struct mirror_kind;
struct out;
struct undelivered;

extern const struct mirror_kind phone_mirror_kind;

/* Stores this node's mirror and sends it to the other nodes. */
void phone_news_publish(struct global *g, struct out *out);
/* False: the answer of that call or message has been counted before. */
bool phone_use(struct global *g, struct str sid, struct out *out);
/* A key other than 1 acknowledges nothing, but it shows that a person answered the call. */
void phone_note_other_key(struct global *g, struct str sid, struct out *out);
bool phone_key_was_pressed(const struct global *g, struct str sid);
/* The same of what became of a page: all nodes act on it, once. */
bool phone_lose(struct global *g, const struct undelivered *u, struct out *out);
