/* The state that the files in this directory share. */
#pragma once

#include "common/base/rand.h"
#include "edge/core/node/node.h"
#include "edge/core/senders/table.h"

struct sender_alerts {
    struct sender_table table;
    struct record_author author;
    struct rand rand;
    struct sender_sync *sync;
    struct sender_replies *replies;
    int64_t review_mono_ms; /* when to compare the open records with the alert table */
    int64_t expire_mono_ms; /* when to delete expired tombstones */
    uint64_t mirrors_seen;
    int64_t mirrors_seen_mono_ms;
    uint64_t unidentified; /* requests that were rejected before their sender was known */
    uint64_t unconfirmed;  /* responses that were sent before all peers had the event */
    uint64_t dropped;      /* records from peers for which there was no room */
    int64_t log_mono_ms;
};

/* Applies a change of the entry's record to the alert table, the database and the peers. */
void sender_alerts_publish(struct edge *e, struct sender_entry *entry, struct now now,
                           struct out *out);
/* Resolves the alert, and writes its record in this step's transaction. */
void sender_alerts_resolve(struct edge *e, struct sender_entry *entry, struct now now,
                           struct out *out);
void sender_alerts_merge(struct edge *e, const struct named_record *r, uint64_t from_run,
                         struct now now, struct out *out);
