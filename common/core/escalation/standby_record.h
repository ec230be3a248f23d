/* The standby record, which holds the progress that a site's edges have made in escalating one
 * incident, and its JSON encoding. An edge writes the same encoding to its database, to its peers
 * and to the global nodes (docs/formats/federation.md).
 *
 * Records are plain values. A record that was read successfully has an ID, a non-negative next_ms,
 * and at least one step, acknowledgement or note. Released versions read and write this encoding,
 * so a missing member is read as zero and an unknown one is ignored.
 *
 * The lists `covered`, `snoozes`, `notes` and `pages` are not part of the struct, because they are
 * merged separately. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/model/cert_identity.h"

#define STANDBY_COMMENT_MAX 200
#define STANDBY_ALERT_SET_MAX 200 /* Further alerts may be paged as if they were new. */
#define STANDBY_SNOOZES_MAX 16 /* Earlier snoozes that a record keeps beside its newest answer. */
#define STANDBY_DELAY_MAX_MS (7 * MS_PER_DAY)
#define STANDBY_TIMEOUT_MAX_MS (3650 * MS_PER_DAY) /* Keeps sums of times from overflowing. */
/* Time within which all edges of a site are expected to learn of an alert or of each other's steps.
 * Events that are closer together than this count as simultaneous. */
#define STANDBY_PROPAGATION_MS (3 * MS_PER_S)
/* A first page leaves before the rest of a burst of alerts has arrived, but it is about all of
 * them. */
#define SAME_BURST_MS 900

struct standby_ack {
    char id[33]; /* "" if there is no acknowledgement. */
    char by[129], comment[STANDBY_COMMENT_MAX + 1];
    bool by_user; /* A standby step names `by` as a user, so it is not a shared login. */
    int64_t at_wall_ms;
    int64_t timeout_ms; /* Counted from at_wall_ms. 0 if it never times out. */
    bool snoozed;       /* timeout_ms is the end of a snooze (snooze.h), not an ack_timeout. */
    bool only_extends;  /* The answer does not shorten or replace the earlier snoozes (M3). */
    /* If not 0, a release that ignores the earlier snoozes reads this plain acknowledgement as a
     * snooze of this duration, so that it still pages when they end. */
    int64_t legacy_snooze_ms;
    /* Stream position of the edge that accepted the acknowledgement. The acknowledgement covers the
     * alerts that this stream had reported up to row `seq` in `epoch`. */
    char stream[37];
    uint64_t epoch, seq;
};

static inline int64_t standby_snooze_end_wall_ms(const struct standby_ack *a)
{
    return a->at_wall_ms + clamp_i64(a->timeout_ms, 0, STANDBY_TIMEOUT_MAX_MS);
}

struct standby_record {
    char id[STANDBY_ID_N + 1];
    /* Number of times that the escalation has started over as a new incident. */
    uint64_t generation;
    uint64_t steps;                 /* Number of steps taken, over all rounds. */
    int64_t step_wall_ms;           /* When the last step was taken. */
    int64_t next_ms;                /* Delay between the last step and the next one. */
    char by[IDENTITY_NAME_MAX + 1]; /* The edge that took the last step. */
    /* A receiver has accepted a page of the last step, and no other page of it is queued. */
    bool paged;
    bool queued;       /* A page of the last step has had to wait for a digest or a rate limit. */
    char step_ack[33]; /* The ID of the acknowledgement that the last step followed, or "". */
    struct standby_ack ack; /* The newest acknowledgement. */
    /* When a user last acknowledged the incident at an edge, or 0 if never. Alerts that were firing
     * at that time are covered. */
    int64_t covered_wall_ms;
};

/* A page that an edge has sent, and its final result. It is one element of a record's `pages`
 * or `unconfirmed_pages` list. */
struct standby_sent_page {
    char id[17];
    char receiver[129];              /* Name of the receiver. */
    char user[64];                   /* The only user that the receiver reaches, or "". */
    char shown_id[STANDBY_ID_N + 1]; /* The incident ID that the page showed. */
    int64_t at_wall_ms;
    uint64_t step;
    bool rejected;
    bool unconfirmed; /* The receiver has not responded, so the page may have arrived. */
    unsigned earlier; /* Number of earlier pages to the receiver that are not listed separately. */
};

/* Returns the type of the page's entry in a timeline. */
static inline const char *standby_sent_page_event(const struct standby_sent_page *p)
{
    if (p->unconfirmed)
        return "page unconfirmed";
    return p->rejected ? "page refused" : "paged";
}

/* Unconfirmed pages have their own list, because an older release would show them as accepted. */
static inline const char *standby_page_list_name(bool unconfirmed)
{
    return unconfirmed ? "unconfirmed_pages" : "pages";
}

enum standby_reader {
    /* An edge continues the escalation from the record, so it reads and validates all members. */
    STANDBY_READER_EDGE,
    /* A global node ignores `by`, `title` and the `covered_*` times, which only edges use. It
     * accepts any non-empty ID and sets no upper limit on next_ms or ack.timeout_ms. */
    STANDBY_READER_GLOBAL,
};

/* Parses a record. If it contains ages such as `step_ago_ms`, they replace the sender's timestamps,
 * so that the times in *ret are on the local clock. *ret_title is borrowed from `o`, and ret_title
 * may be NULL. */
MUST_CHECK int standby_record_read(const struct json_view *o, enum standby_reader reader,
                                   struct now now, struct standby_record *ret,
                                   struct str *ret_title, struct err *err);
/* Writes the members of the record into an open object. A long title is truncated. */
void standby_record_write(struct json_writer *w, const struct standby_record *r, struct str title);

/* How long ago the events in a record happened. A record that is sent to another node includes
 * these ages, so that the clocks of the nodes need not agree. */
struct standby_ages {
    int64_t step_ms, ack_ms, covered_ms;
};

/* Writes the age of each event that the record contains into an open object. */
void standby_record_write_ages(struct json_writer *w, const struct standby_record *r,
                               struct standby_ages ages);

/* Returns -1, 0 or 1 if the last step of `a` is earlier than, the same as or later than that of
 * `b`. The times of the two steps are given on the local clock. Edges that were partitioned or down
 * number generations and steps independently, so the numbers decide only between steps that were
 * taken within STANDBY_PROPAGATION_MS. A record without steps is earlier than any record with
 * steps.
 */
int standby_step_cmp(const struct standby_record *a, int64_t a_mono_ms,
                     const struct standby_record *b, int64_t b_mono_ms);

/* Reads and writes the members of an element of a record's `snoozes` list, apart from its alerts.
 * Its time is relative to the record's acknowledgement. Reading returns false if it is malformed.
 */
bool standby_snooze_read(const struct json_view *o, const struct standby_ack *newest,
                         struct standby_ack *ret);
void standby_snooze_write(struct json_writer *w, const struct standby_ack *a, int64_t before_ms);

/* Parses one element of a record's `pages` list. Returns false if it is malformed or has no ID. */
bool standby_sent_page_read(const struct json_view *o, struct standby_sent_page *ret);
void standby_sent_page_write(struct json_writer *w, const struct standby_sent_page *p);
