/* Holds the snapshot that one edge has sent (common/core/sharing/snapshot.h). It exists only in
 * memory, and only the code in global/core/views/sharing reads it. The strings of a record are
 * packed, because a node holds hundreds of thousands of records. */
#pragma once

#include "common/core/sharing/snapshot.h"

/* The members other than `packed` allow counting without reading the strings. */
struct snapshot_entry {
    uint64_t key;
    struct packed_record *packed;
    unsigned omitted;
    uint8_t kind, state;
    uint8_t severity;   /* The result of overview_rank. */
    bool inherited : 1; /* It comes from an earlier series, and the edge has not repeated it. */
    bool has_links : 1;
};

struct edge_snapshot {
    struct snapshot_entry *v; /* Sorted by key. */
    size_t n, cap;
    size_t bytes;    /* The approximate memory of the entries. */
    char *url;       /* The edge's web interface, or NULL. */
    uint64_t series; /* 0 if the node has no data from the edge. */
    int64_t received_mono_ms;
    bool complete, settled, silences_off; /* From the latest part. */
    bool was_complete; /* Some part since the last edge_snapshot_discard was complete. */
    bool over_limit;   /* The data was discarded because of a limit. */
};

/* `record` points into the arrays and into the entry. */
struct unpacked_record {
    struct snapshot_record record;
    struct label labels[SNAPSHOT_LABELS_MAX + 1];
    struct label links[SNAPSHOT_LINKS_MAX];
};

void edge_snapshot_free(struct edge_snapshot *s);
/* Forgets the records and the series, so that the edge has to begin again. */
void edge_snapshot_discard(struct edge_snapshot *s);
/* The record must be within the limits of snapshot_part_decode, apart from one added label. */
void edge_snapshot_put(struct edge_snapshot *s, const struct snapshot_record *r);
void edge_snapshot_remove(struct edge_snapshot *s, uint64_t key);
void edge_snapshot_remove_inherited(struct edge_snapshot *s);
const struct snapshot_entry *edge_snapshot_find(const struct edge_snapshot *s, uint64_t key);
/* Returns the entry that carries this set of links, or NULL. */
const struct snapshot_entry *edge_snapshot_find_links(const struct edge_snapshot *s,
                                                      uint64_t link_set);
/* Loads the record into the cache, because a walk by key visits scattered allocations. */
void snapshot_entry_prefetch(const struct snapshot_entry *e);
const struct snapshot_record *snapshot_entry_unpack(const struct snapshot_entry *e,
                                                    struct unpacked_record *to);
