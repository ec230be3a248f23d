/* A mirror on the wire and in the store: the same JSON fields, and its MAC. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"
#include "global/core/replication/mirrors.h"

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

/* What mirrors.c, directives.c and the cluster share. */
enum mirror_verdict { MIRROR_NEW, MIRROR_OLD, MIRROR_FORGED, MIRROR_NO_ROOM };
enum mirror_verdict mirror_receive(struct global *g, const struct mirror_wire *w, struct out *out);
bool mirror_for_site(const struct mirror *m, const struct site *site); /* does it get it? */
/* Our first register after `since`; NULL: there is none. The list is by ver and news is short. */
const struct mirror *mirror_own_after(const struct mirrors *t, uint64_t since);
/* Somebody has our registers up to there. If this node has not said as much, its store is an older
 * one or new: then all go out again under a newer epoch. False: that can be no epoch of ours. */
bool mirrors_known_elsewhere(struct global *g, uint64_t epoch, uint64_t since, struct out *out);
/* All of ours once more, under a new epoch: an older one is known out there. */
void mirrors_new_epoch(struct global *g, uint64_t epoch, struct out *out);
