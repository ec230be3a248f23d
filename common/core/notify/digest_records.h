/* Records the digests that have paged for an incident. A reply, a key press, a link or a delivery
 * report names only the digest, and can arrive at any node. The records are therefore stored and
 * replicated with each incident, and the incidents of a digest are found by searching them. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

struct digest_record {
    uint64_t id;
    uint64_t count; /* Number of incidents in the digest. */
    int64_t at_wall_ms;
    /* The incident's page that the digest carried, as the global tier identifies it. An edge
     * sets only the target, and leaves the other strings empty. */
    char *target, *reason, *key;
    uint64_t integration;
    unsigned button_epoch; /* See paging/button_tokens.h. 0 without buttons. */
};

struct digest_records {
    struct digest_record *v;
    size_t n, cap;
};

/* Adds a copy of the record, unless it is known or is older than all records of a full list.
 * Returns whether it was added. */
bool digest_records_add(struct digest_records *l, const struct digest_record *r);
bool digest_records_merge(struct digest_records *l, const struct digest_records *other);
/* Returns the record of this digest, or NULL if the digest did not contain the incident. */
const struct digest_record *digest_records_find(const struct digest_records *l, uint64_t id);
void digest_records_clear(struct digest_records *l);

/* Writes the JSON field "digests", unless the list is empty. */
void digest_records_write(struct json_writer *w, const struct digest_records *l);
/* Reads the field "digests" of `o`, and skips malformed records. Returns whether any record was
 * added. */
bool digest_records_read(const struct json_view *o, struct digest_records *l);
