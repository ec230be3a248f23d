/* The replicated state of one deduplication key. docs/decisions/senders.md explains the design, and
 * docs/formats/sender-records.md specifies the encoding.
 *
 * A record has the latest trigger from each edge process (a "run") that has accepted one. A resolve
 * closes the triggers that the edge knows, and the alert is open while any trigger is open. Merging
 * is commutative, associative and idempotent, so the edges converge. */
#pragma once

#include "common/base/err.h"
#include "common/base/now.h"
#include "common/core/alerts/alert_text.h"

#define RECORD_TRIGGERS_MAX 16 /* The triggers with the lowest `seq` are dropped. */
#define RECORD_NO_RESOLVE INT64_MIN

struct record_trigger {
    uint64_t run;
    uint64_t seq;           /* higher than that of every trigger for this key that the run knew */
    int64_t starts_wall_ms; /* the alert's startsAt, which repeated triggers inherit */
    int64_t wall_ms;        /* later than starts_wall_ms if this is a repeated trigger */
    /* When the trigger was accepted. For another run's trigger, this is an upper bound, because
     * peers send ages and the delivery time is unknown. */
    int64_t mono_ms;
    bool delayed;  /* The message may have been delayed, so mono_ms may be much too late. */
    char *content; /* the alert as JSON, owned by the record; NULL if the trigger is closed */
    uint64_t fp;
    unsigned rank; /* Of concurrent triggers, the most severe one describes the alert. */
};

struct sender_record {
    struct record_trigger *v; /* sorted by seq and run */
    size_t n;
    uint64_t expired_seq; /* The newest trigger that resolve_after has closed, or 0. */
    int64_t changed_mono_ms;
    /* When this edge last accepted a resolve, or RECORD_NO_RESOLVE. It is not replicated. */
    int64_t resolved_mono_ms;
};

/* Identifies this edge process, and numbers its triggers. */
struct record_author {
    uint64_t run, seq;
};

void record_clear(struct sender_record *r);
/* Returns the open trigger that describes the alert, or NULL if the alert is resolved. */
const struct record_trigger *record_current(const struct sender_record *r);

void record_trigger(struct sender_record *r, struct record_author *author, struct str content,
                    uint64_t fp, unsigned rank, struct now now);
void record_trigger_close(struct record_trigger *t);
/* Closes all triggers, and returns whether any was open. */
bool record_close(struct sender_record *r);
/* Closes all triggers because no resolve has come in time. The record must be open. */
void record_expire(struct sender_record *r);
bool record_has_expired(const struct sender_record *r);
/* Merges a peer's copy, and returns whether `r` has changed. A trigger that
 * certainly happened before this edge's last resolve is closed on arrival. */
bool record_merge(struct sender_record *r, const struct sender_record *other);
/* Compares the replicated state, ignoring monotonic times. */
bool record_eq(const struct sender_record *a, const struct sender_record *b);
