/* Owns the records of all senders, accounts for their size, and stores them. The record of a
 * resolved alert (a tombstone) is kept so that an edge that missed the resolve cannot revive it. */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/model/tombstone.h"
#include "edge/core/senders/protocols/protocol.h"
#include "edge/core/senders/record_codec.h"

/* The state of one sender, which need not be in this edge's configuration. */
struct sender_account {
    char name[SENDER_NAME_MAX + 1];
    struct sender_entry *entries; /* uthash, by ID */
    size_t open_n, open_bytes;
    int64_t evicted_mono_ms;   /* Tombstones up to this time have been evicted. */
    int64_t rate_used_mono_us; /* when the rate limit will have recovered completely */
    uint64_t requests[SENDER_OUTCOMES], ignored, unmatched_pings;
    int64_t log_mono_ms;
    UT_hash_handle hh;
};

struct sender_entry {
    char id[SENDER_ALERT_ID_CHARS + 1];
    bool unwritten;
    bool restored; /* The record has not changed since it was read from the database. */
    struct sender_account *account;
    struct sender_record record;
    size_t bytes;       /* size of the open alert, or 0 for a tombstone */
    uint64_t change;    /* position in sender_table.by_change */
    uint64_t known_by;  /* the run of a peer that has exactly this state, or 0 */
    uint64_t raised_fp; /* the alert in the alert table, or 0 if there is none */
    uint64_t last_fp;   /* the alert that was raised last, which may be resolved or deleted */
    TAILQ_ENTRY(sender_entry) change_link, open_link, unwritten_link;
    UT_hash_handle hh;
};

TAILQ_HEAD(sender_entries, sender_entry);

struct sender_table {
    struct sender_account *accounts; /* uthash, by name */
    struct sender_entries by_change, open, unwritten;
    uint64_t last_change;
    size_t n, open_bytes;
};

void sender_table_init(struct sender_table *t);
void sender_table_clear(struct sender_table *t);

/* The _ensure functions create a missing account or entry. The name and the ID must be valid. */
struct sender_account *sender_account_find(const struct sender_table *t, struct str name);
struct sender_account *sender_account_ensure(struct sender_table *t, struct str name);
struct sender_entry *sender_entry_find(const struct sender_account *account, struct str id);
struct sender_entry *sender_entry_ensure(struct sender_table *t, struct sender_account *account,
                                         struct str id);
size_t sender_account_tombstones(const struct sender_account *account);

/* Updates the accounting after a change to the record, and queues the entry for the peers. */
void sender_entry_changed(struct sender_table *t, struct sender_entry *entry);
/* Returns the first entry that has changed after `change`, or NULL. */
struct sender_entry *sender_table_changed_after(struct sender_table *t, uint64_t change);

void sender_entry_encode(struct buf *b, const struct sender_entry *entry, enum record_form form,
                         struct now now);
void sender_entry_write(struct sender_table *t, struct sender_entry *entry, struct now now,
                        struct out *out);
/* Queues the entry in t->unwritten, for a write that no response waits for. */
void sender_entry_write_later(struct sender_table *t, struct sender_entry *entry);

/* Deletes the account's expired tombstones, and its oldest ones if it has more than `max`. Returns
 * false if it must be called again. */
bool sender_account_evict(struct sender_table *t, struct sender_account *account, size_t max,
                          struct now now, struct out *out);
