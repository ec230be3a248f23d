/* Remembers which records of the snapshot a global node has, and writes the changes that it lacks.
 */
#pragma once

#include "edge/core/sharing/scan.h"

struct json_writer;

struct sent_records {
    struct sent_record *v; /* Sorted by key. */
    size_t n, cap;
};

struct part_result {
    size_t changes;
    bool has_more; /* Further changes are due. */
};

/* Writes "removed", "records" and "complete", and notes the changes in `sent`. It adds changes
 * until it has written `bytes`, so the last record can exceed that size. */
struct part_result part_write_changes(struct json_writer *w, struct sent_records *sent,
                                      const struct encoded_snapshot *snapshot, size_t bytes,
                                      struct now now);
