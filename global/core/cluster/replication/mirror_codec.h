/* Encodes, validates and signs mirrors. A mirror has the same JSON fields on the wire and in the
 * database, including its MAC. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"
#include "global/core/cluster/replication/mirrors.h"

struct arena;
struct global;

struct mirror_wire { /* A parsed mirror. Its strings are borrowed from the input. */
    struct str incident, origin, body, mac;
    uint64_t epoch, ver;
};

/* Parses a mirror from a JSON object, without validating its body. Returns -EINVAL if a field is
 * missing, has the wrong type or is out of range. */
MUST_CHECK int mirror_read(const struct json_view *o, struct mirror_wire *ret, struct err *err);
/* Checks that the mirror's fields are within their limits and that its body is a JSON object. Does
 * not verify the MAC. */
MUST_CHECK int mirror_check(const struct mirror_wire *w, struct err *err);
struct mirror_wire mirror_wire_of(const struct mirror *m, struct arena *a);
/* Writes the mirror's fields into a JSON object that the caller has opened. */
void mirror_write_wire(struct json_writer *w, struct mirror_wire m);
void mirror_write(struct json_writer *w, const struct mirror *m);
void mirror_compute_mac(const struct global *g, const struct mirror_wire *w,
                        char ret[MIRROR_MAC_HEX + 1]);
void mirror_sign(const struct global *g, struct mirror *m); /* Computes and sets m->mac. */
/* Returns whether the mirror's MAC is valid. Always returns false if this node has no shared key,
 * because it then cannot authenticate any mirror. */
bool mirror_authentic(const struct global *g, const struct mirror_wire *w);

/* Compute and verify the MAC of any text that global nodes exchange. The MAC is a hex-encoded HMAC
 * under their shared key. Verification always fails if this node has no key. */
void global_mac_compute(const struct global *g, struct str text, char ret[MIRROR_MAC_HEX + 1]);
bool global_mac_verify(const struct global *g, struct str text, struct str mac_hex);
