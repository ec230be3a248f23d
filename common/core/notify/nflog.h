/* The notification log: what each (group, receiver, integration) was last sent, so that it is
 * notified again only for a reason (nflog_decide). An entry's age is measured on the monotonic
 * clock; its wall time is kept for the store and for people.
 *
 * Entries are persisted as rows: key = SHA-256 (hex) of the entry's key, value JSON. */
#pragma once

#include "common/base/now.h"
#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct nflog_entry {       /* lent by the log until its next change */
    int64_t at_wall_ms;    /* 0: it was sent nothing yet (nflog_may_fire) */
    int64_t at_mono_ms;    /* may be negative after a restart */
    int64_t known_mono_ms; /* since when it has been in the log as it is */
    int64_t expires_mono_ms;
    const uint64_t *firing, *resolved; /* alert hashes, sorted */
    size_t firing_n, resolved_n;
    const uint64_t *doubted; /* of firing, sorted: that they fire is news (nflog_doubt) */
    size_t doubted_n;
    const uint64_t *waived; /* the same, and no end is owed of them (nflog_waive) */
    size_t waived_n;
    /* Was firing in an entry before this one, and none since has named it, sorted: whoever sent
     * those knew nothing of it, or had it muted if it was a peer. Or nflog_may_fire. That it has
     * ended is still news. */
    const uint64_t *left_out;
    size_t left_out_n;
    struct labels kept; /* the integration's own: Alertmanager's receiver_data */
    struct str unread;  /* what a peer's entry holds besides (nflog_record.h); "" for our own */
};

struct nflog;
struct receiver;

#define NFLOG_BYTES_MAX MIB(1024)

/* bytes_max: with so much in it entries of peers are refused, and none is dropped for them; 0:
 * NFLOG_BYTES_MAX. Our own are as many as there are groups to notify. */
struct nflog *nflog_new(uint32_t row_kind, int64_t retention_ms, size_t bytes_max);
void nflog_free(struct nflog *l);

/* `<group_key>:<receiver>/<integration>/<idx>` */
void nflog_add_key(struct buf *b, struct str group_key, struct str receiver,
                   const char *integration, size_t index);

struct nflog_key {
    struct str group_key, receiver, integration;
    uint32_t index;
};
/* The parts again, lent. Text without quotes, as group keys have it, is what makes that possible:
 * false when the key cannot have come from nflog_add_key and a real group key. */
bool nflog_key_split(struct str key, struct nflog_key *ret);

const struct nflog_entry *nflog_find(const struct nflog *l, struct str key); /* NULL */
/* What the receiver's i-th integration was last sent of the group; NULL: nothing. */
const struct nflog_entry *nflog_last(const struct nflog *l, struct str group_key,
                                     const struct receiver *r, size_t i);

/* Whether the receiver was notified that it fires, and is still to be notified of the end. */
bool nflog_sent_firing(const struct nflog_entry *entry, uint64_t alert_hash);

/* Whether the entry names it as firing, or as ended. */
bool nflog_names_firing(const struct nflog_entry *entry, uint64_t alert_hash);
bool nflog_names_resolved(const struct nflog_entry *entry, uint64_t alert_hash);

/* Whether it would be no news that it fires. */
bool nflog_knows_firing(const struct nflog_entry *entry, uint64_t alert_hash);

struct nflog_sent {
    const uint64_t *firing, *resolved; /* in any order */
    size_t firing_n, resolved_n;
    const uint64_t *muted; /* withheld from it, sorted: of these no end is owed */
    size_t muted_n;
    struct labels kept;
    int64_t at_wall_ms, expires_wall_ms; /* of what somebody else has sent, by its clock */
    bool just_now;                       /* the same: it has been sent at this moment */
    struct str unread;                   /* the same */
};

/* on_set is called for each entry that we set (nflog_set), with its row. It may not change the
 * log. */
void nflog_watch(struct nflog *l,
                 void (*on_set)(struct str key, const struct nflog_entry *entry, void *arg),
                 void *arg);
/* All entries, in the order in which they came. */
void nflog_each(const struct nflog *l,
                void (*on_entry)(struct str key, const struct nflog_entry *entry, void *arg),
                void *arg);

/* We have sent it: sets the entry and adds its row, or notes it. All is copied. Lifetime: the less
 * of retention and expiry_ms. Its wall time is later than that of the entry it replaces, whatever
 * the clock says: peers keep the later one. */
void nflog_set(struct nflog *l, struct str key, const struct nflog_sent *sent, int64_t expiry_ms,
               struct now now, struct out *out);

/* These alerts may be taken for ended by the receiver, for an attempt to notify that has failed, or
 * have ended while they were muted: that they fire is news, too, until the entry is set again.
 * Sorted. A change notes the row. */
void nflog_doubt(struct nflog *l, struct str key, const uint64_t *alerts, size_t n);

/* The same of those that have ended while they were muted and whose end nobody is to hear of. */
void nflog_waive(struct nflog *l, struct str key, const uint64_t *alerts, size_t n);

/* No answer came to an attempt to notify that these fire. They are sent as if nothing had been
 * sent, but their ends are sent in any case. firing: sorted. */
void nflog_may_fire(struct nflog *l, struct str key, const uint64_t *firing, size_t n,
                    struct now now);

/* The alert has ended, which is about to be durable. If a message that it fires is under_way, or
 * the row of its entry is still to be written, a crash would make us forget that the end is owed:
 * that is written at once (owed_ends.h). */
void nflog_owe_end(struct nflog *l, struct str key, uint64_t alert_hash, bool under_way,
                   struct out *out);
/* What was under way has not been accepted by anybody. */
void nflog_not_sent(struct nflog *l, struct str key, struct out *out);

enum nflog_merge {
    NFLOG_MERGED, /* new, or newer than ours: kept, with its row */
    NFLOG_OLD,    /* we have this or a newer one */
    NFLOG_GONE,   /* it has expired */
    NFLOG_FULL    /* refused: bytes_max */
};

/* An entry of another log. The later one counts; it lives as long as it says, retention at most.
 * Its age is what our clock says, unless it is known to be of this moment. */
enum nflog_merge nflog_merge(struct nflog *l, struct str key, const struct nflog_sent *sent,
                             struct now now, struct out *out);

MUST_CHECK int nflog_restore(struct nflog *l, struct str value, struct now now, struct err *err);
/* Expired ones go, with their rows. One that still owes an end stays for that, until the retention
 * has passed since it was sent, but without what the integration has kept. */
void nflog_sweep(struct nflog *l, struct now now, struct out *out);
/* From now on rows are not written but noted, until nflog_write; off again: written at once. */
void nflog_postpone(struct nflog *l, bool on);
/* Writes what was noted, at most rows_max and some bytes_max; false when some are left. */
bool nflog_write(struct nflog *l, size_t rows_max, size_t bytes_max, struct out *out);
size_t nflog_unwritten(const struct nflog *l);
void nflog_touch_all(struct nflog *l); /* the store has lost rows: notes every one */
size_t nflog_count(const struct nflog *l);
uint64_t nflog_too_large(const struct nflog *l);        /* rows that no store would take */
uint64_t nflog_left_out_dropped(const struct nflog *l); /* beyond the bound of an entry */
uint64_t nflog_digest(const struct nflog *l);

enum notify_reason {
    NOTIFY_NONE, /* nothing new: say nothing */
    NOTIFY_FIRST,
    NOTIFY_NEW_ALERTS,
    NOTIFY_ALL_RESOLVED,
    NOTIFY_SOME_RESOLVED,
    NOTIFY_REPEAT
};

/* Why the integration is to be notified, as Alertmanager decides it: something fires that the entry
 * does not have as firing; all that it has has ended; something has ended that it does not have as
 * ended (with send_resolved); or repeat_interval has passed since. That fewer alerts fire is no
 * reason, nor is another annotation. entry NULL: none; the hash lists are sorted. */
enum notify_reason nflog_decide(const struct nflog_entry *entry, const uint64_t *firing,
                                size_t firing_n, const uint64_t *resolved, size_t resolved_n,
                                bool send_resolved, int64_t repeat_interval_ms, struct now now);
const char *notify_reason_text(enum notify_reason r); /* "first notification" … */
