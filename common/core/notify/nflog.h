/* The notification log records the last notification for each (group, receiver, integration), so
 * that another one is sent only if there is a reason (nflog_decide). The log owns its entries. An
 * entry's age is measured on the monotonic clock. Its wall-clock time is kept for the database and
 * for display.
 *
 * Each entry is persisted as a row whose key is the hex SHA-256 of the entry's key and whose value
 * is JSON. */
#pragma once

#include "common/base/now.h"
#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct nflog_entry {    /* Callers borrow an entry until the log next changes. */
    int64_t at_wall_ms; /* 0 if no notification has been confirmed yet (nflog_record_unconfirmed) */
    int64_t at_mono_ms; /* may be negative after a restart */
    int64_t known_mono_ms; /* when this version of the entry was added to the local log */
    int64_t expires_mono_ms;
    const uint64_t *firing, *resolved; /* alert hashes, sorted */
    size_t firing_n, resolved_n;
    /* Sorted subset of `firing` that the receiver may consider resolved. These alerts are notified
     * again if they are firing (nflog_mark_uncertain). */
    const uint64_t *doubted;
    size_t doubted_n;
    /* Sorted subset of `firing` that is notified again if firing, and that needs no resolved
     * notification (nflog_waive). */
    const uint64_t *waived;
    size_t waived_n;
    /* Sorted hashes of alerts that still need a resolved notification although they are not in
     * `firing`. Either an earlier entry listed them as firing and later entries omitted them,
     * because the sender did not know them or was a peer that had muted them, or
     * nflog_record_unconfirmed added them. */
    const uint64_t *left_out;
    size_t left_out_n;
    struct labels kept; /* state saved by the integration (Alertmanager's receiver_data) */
    /* Unparsed fields of an entry received from a peer (nflog_record.h). Empty for local
     * entries. */
    struct str unread;
};

struct nflog;
struct receiver;

#define NFLOG_BYTES_MAX MIB(1024)

/* Creates the log. Once it holds bytes_max bytes, entries from peers are rejected and nothing is
 * evicted for them. 0 selects NFLOG_BYTES_MAX. The limit does not apply to local entries, whose
 * number is limited by the number of groups. */
struct nflog *nflog_new(uint32_t row_kind, int64_t retention_ms, size_t bytes_max);
void nflog_free(struct nflog *l);

/* Appends the entry key `<group_key>:<receiver>/<integration>/<idx>`. */
void nflog_add_key(struct buf *b, struct str group_key, struct str receiver,
                   const char *integration, size_t index);

struct nflog_key {
    struct str group_key, receiver, integration;
    uint32_t index;
};
/* Splits a key into its parts, which point into `key`. The split relies on the quoting of label
 * values in group keys. Returns false if nflog_add_key cannot have built the key from a real group
 * key. */
bool nflog_key_split(struct str key, struct nflog_key *ret);

/* Returns the entry, or NULL if there is none. */
const struct nflog_entry *nflog_find(const struct nflog *l, struct str key);
/* Returns the group's entry for the receiver's i-th integration, or NULL if there is none. */
const struct nflog_entry *nflog_last(const struct nflog *l, struct str group_key,
                                     const struct receiver *r, size_t i);

/* Returns true if the alert was notified as firing and still needs a resolved notification. */
bool nflog_sent_firing(const struct nflog_entry *entry, uint64_t alert_hash);

/* These two functions return true if the entry lists the alert as firing or as resolved,
 * respectively. */
bool nflog_names_firing(const struct nflog_entry *entry, uint64_t alert_hash);
bool nflog_names_resolved(const struct nflog_entry *entry, uint64_t alert_hash);

/* Returns true if the receiver already knows that the alert is firing. */
bool nflog_knows_firing(const struct nflog_entry *entry, uint64_t alert_hash);

struct nflog_sent {
    const uint64_t *firing, *resolved; /* alert hashes, in any order */
    size_t firing_n, resolved_n;
    /* Sorted hashes of alerts that were omitted because they are muted. They need no resolved
     * notification. */
    const uint64_t *muted;
    size_t muted_n;
    struct labels kept;
    int64_t at_wall_ms, expires_wall_ms; /* for a peer's entry only, by that peer's clock */
    bool just_now;     /* for a peer's entry only; true if it is known to have just been sent */
    struct str unread; /* for a peer's entry only; see nflog_entry.unread */
};

/* Registers a callback that nflog_set calls for each entry, in the step that produces its row. The
 * callback must not change the log. */
void nflog_watch(struct nflog *l,
                 void (*on_set)(struct str key, const struct nflog_entry *entry, void *arg),
                 void *arg);
/* Calls on_entry for each entry, in insertion order. */
void nflog_each(const struct nflog *l,
                void (*on_entry)(struct str key, const struct nflog_entry *entry, void *arg),
                void *arg);

/* Records a notification that this node has sent, and writes its row or marks it dirty. All
 * arguments are copied. The entry's lifetime is the retention, or expiry_ms if that is positive and
 * shorter. Its wall-clock time is always later than that of the entry it replaces, even if the
 * clock was set back, because peers keep the later entry. */
void nflog_set(struct nflog *l, struct str key, const struct nflog_sent *sent, int64_t expiry_ms,
               struct now now, struct out *out);

/* Records that the receiver may consider these alerts resolved, either because a failed attempt may
 * have delivered their resolution or because they resolved while muted. Until the entry is set
 * again, they are notified again if they fire. `alerts` must be sorted. A change marks the row
 * dirty. */
void nflog_mark_uncertain(struct nflog *l, struct str key, const uint64_t *alerts, size_t n);

/* Records that these alerts resolved while muted and need no resolved notification. Until the entry
 * is set again, they are notified again if they fire. `alerts` must be sorted. */
void nflog_waive(struct nflog *l, struct str key, const uint64_t *alerts, size_t n);

/* Records that a firing notification for these alerts got no response and may have been delivered.
 * The alerts still count as not notified, but they get a resolved notification in any case.
 * `firing` must be sorted. */
void nflog_record_unconfirmed(struct nflog *l, struct str key, const uint64_t *firing, size_t n,
                              struct now now);

/* Call this when an alert's resolution is about to be committed. If a firing notification for the
 * alert is in flight (in_flight) or the entry's row is dirty, a crash would lose the fact that a
 * resolved notification is needed. In that case the fact is written immediately
 * (pending_resolved.h). */
void nflog_persist_pending_resolved(struct nflog *l, struct str key, uint64_t alert_hash,
                                    bool in_flight, struct out *out);
/* Records that the in-flight notification for this key was not accepted. Deletes the rows that
 * nflog_persist_pending_resolved wrote for it, unless the entry's row is still dirty. */
void nflog_not_sent(struct nflog *l, struct str key, struct out *out);

enum nflog_merge {
    NFLOG_MERGED,  /* the entry is new or newer than the local one, and was stored */
    NFLOG_OLD,     /* the log already has this entry or a newer one */
    NFLOG_EXPIRED, /* the entry has expired */
    NFLOG_FULL     /* rejected because the log has reached bytes_max */
};

/* Merges an entry from another node's log. The entry with the later timestamp wins. It keeps its
 * own lifetime, capped at the retention. Its age is computed from the local wall clock, unless
 * sent->just_now is set. */
enum nflog_merge nflog_merge(struct nflog *l, struct str key, const struct nflog_sent *sent,
                             struct now now, struct out *out);

MUST_CHECK int nflog_restore(struct nflog *l, struct str value, struct now now, struct err *err);
/* Removes expired entries and their rows. An entry that still needs a resolved notification is kept
 * until the retention has passed since it was sent, but it loses the state saved by the
 * integration. */
void nflog_sweep(struct nflog *l, struct now now, struct out *out);
/* Turns deferred writing on or off. While it is on, nflog_set and nflog_merge only mark rows dirty,
 * and nflog_write writes them later. While it is off, they write the rows immediately. Other
 * changes to an entry always wait for nflog_write. */
void nflog_postpone(struct nflog *l, bool on);
/* Writes dirty rows, up to rows_max rows and approximately bytes_max bytes. Returns false if some
 * remain. */
bool nflog_write(struct nflog *l, size_t rows_max, size_t bytes_max, struct out *out);
size_t nflog_unwritten(const struct nflog *l);
/* Marks every row dirty. Call it after the database has lost rows. */
void nflog_touch_all(struct nflog *l);
size_t nflog_count(const struct nflog *l);
/* Returns the number of rows that were too large to be stored. */
uint64_t nflog_too_large(const struct nflog *l);
/* Returns the number of alerts dropped because an entry's left_out list was full. */
uint64_t nflog_left_out_dropped(const struct nflog *l);
uint64_t nflog_digest(const struct nflog *l);

enum notify_reason {
    NOTIFY_NONE, /* nothing has changed, so nothing is sent */
    NOTIFY_FIRST,
    NOTIFY_NEW_ALERTS,
    NOTIFY_ALL_RESOLVED,
    NOTIFY_SOME_RESOLVED,
    NOTIFY_REPEAT
};

/* Returns the reason to notify the integration, using Alertmanager's rules. A notification is
 * needed if
 *   - an alert is firing that the entry does not list as firing,
 *   - all alerts of the entry have resolved,
 *   - send_resolved is set and an alert has resolved that the entry does not list as resolved, or
 *   - repeat_interval has passed since the last notification.
 *
 * Fewer firing alerts or changed annotations are not a reason. `entry` is NULL if the log has none.
 * The hash lists must be sorted. */
enum notify_reason nflog_decide(const struct nflog_entry *entry, const uint64_t *firing,
                                size_t firing_n, const uint64_t *resolved, size_t resolved_n,
                                bool send_resolved, int64_t repeat_interval_ms, struct now now);
/* Returns a description such as "first notification". */
const char *notify_reason_text(enum notify_reason r);
