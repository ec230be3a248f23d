/* A mirror on the wire and in the store: the same JSON fields, and its MAC. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"
#include "global/core/replication/mirrors.h"

struct global;

struct mirror_wire { /* lent by the JSON */
    struct str incident, origin, body, mac;
    uint64_t epoch, ver;
};

/* -EINVAL for a field that is missing, of a wrong type or out of bounds. */
MUST_CHECK int mirror_read(const struct json_view *o, struct mirror_wire *ret, struct err *err);
/* The same bounds, and that the body is a JSON object. Does not check the MAC. */
MUST_CHECK int mirror_check(const struct mirror_wire *w, struct err *err);
void mirror_write(struct json_writer *w, const struct mirror *m); /* into an open object */
void mirror_sign(const struct global *g, struct mirror *m);       /* sets m->mac */
/* False too when this node has no key: without one, nothing from elsewhere can be believed. */
bool mirror_authentic(const struct global *g, const struct mirror_wire *w);

/* The seal of other things that global nodes say to each other: an HMAC, in hex, under their key.
 * It never holds without one. */
void global_seal(const struct global *g, struct str text, char ret[MIRROR_MAC_HEX + 1]);
bool global_seal_holds(const struct global *g, struct str text, struct str seal);
