/* The latest drill of an edge group, and its latest confirmation. The database row and the message
 * to a peer have the same encoding. */
#pragma once

#include "common/base/json/json_fields.h"

#define DRILL_RECIPIENTS_MAX 32
#define DRILL_NAME_MAX 255
#define DRILL_CODE_DIGITS 6

struct drill_recipient {
    uint64_t target_hash;
    char name[DRILL_NAME_MAX + 1]; /* The user, or the receiver if it belongs to no user. */
    char code[DRILL_CODE_DIGITS + 1];
};

struct drill_record {
    struct sent_drill {
        int64_t id; /* Increases with each drill, even if the clock goes back. 0 means no drill. */
        int64_t wall_ms;
        struct drill_recipient v[DRILL_RECIPIENTS_MAX];
        size_t n;
    } sent;
    struct drill_confirmation {
        int64_t id, wall_ms;
        char by[DRILL_NAME_MAX + 1];
    } confirmed;
};

struct str drill_record_encode(const struct drill_record *r, struct arena *a);
MUST_CHECK int drill_record_decode(struct str text, struct drill_record *ret, struct err *err);
/* Returns whether `into` has changed. */
bool drill_record_merge(struct drill_record *into, const struct drill_record *from);
