/* A snapshot lists an edge's unforwarded alerts and local silences, which the global nodes only
 * display. It is a set of records, and is sent in small parts that add, replace or remove records.
 * The JSON encoding is described in docs/formats/federation.md. */
#pragma once

#include "common/base/err.h"
#include "common/core/model/matcher.h"

#define SNAPSHOT_ALERTS_MAX 2000
#define SNAPSHOT_SILENCES_MAX 500
#define SNAPSHOT_BYTES_MAX MIB(1)        /* For the encoded alerts and silences together. */
#define SNAPSHOT_LINK_BYTES_MAX KIB(256) /* For the links, so that they displace no alert. */
#define SNAPSHOT_LINKS_MAX 8             /* For one alert. */
#define SNAPSHOT_TEXT_MAX 200
#define SNAPSHOT_LABELS_MAX 100
#define SNAPSHOT_RECORD_BYTES_MAX KIB(8)
#define SNAPSHOT_PART_BYTES_MAX KIB(64)
/* An edge sends an empty part this often, which confirms that its snapshot is still current. */
#define SNAPSHOT_CONFIRM_MS 10000
/* The daemon gives this queue separate connections. Otherwise a part could occupy the only idle
 * connection, and a lease renewal would have to wait for a TLS handshake. */
#define SNAPSHOT_QUEUE "snapshots"

#define SNAPSHOT_SOURCE_LINK "__source__"

enum snapshot_kind {
    SNAPSHOT_ALERT,
    SNAPSHOT_SILENCE,
    SNAPSHOT_OMITTED_ALERTS, /* Counts the unlisted alerts of one name, severity and state. */
    SNAPSHOT_OMITTED_SILENCES,
    SNAPSHOT_KINDS
};

enum snapshot_state {
    SNAPSHOT_ACTIVE,
    SNAPSHOT_SILENCED,
    SNAPSHOT_INHIBITED,
    SNAPSHOT_MUTED,
    SNAPSHOT_STATES
};

struct snapshot_record {
    uint64_t key; /* For an alert, its fingerprint at the edge. */
    enum snapshot_kind kind;
    enum snapshot_state state;
    unsigned omitted;
    struct labels labels; /* For a silence, the result of snapshot_fixed_labels. */
    struct str for_site;  /* The site that a hub has named for the alert, or "". */
    int64_t starts_wall_ms;
    struct str text; /* An alert's summary or a silence's comment. */
    struct str id;   /* A silence's ID, or that of a silence that suppresses the alert. */
    /* Alerts with the same links have the same nonzero `link_set`, and only one of them has the
     * `links`. These are annotations, and the generator URL under the name SNAPSHOT_SOURCE_LINK. */
    uint64_t link_set;
    struct labels links;
    /* Only silences have the remaining members. */
    int64_t ends_wall_ms;
    struct str matchers, created_by;
};

struct snapshot_part {
    struct str stream, url;
    uint64_t series; /* Identifies the parts that build on each other. */
    bool first;      /* This part begins the series. */
    bool complete;   /* After this part, the node has the whole snapshot. */
    bool settled;
    bool silences_off; /* The edge does not share its silences. */
    struct snapshot_record *records;
    size_t records_n;
    uint64_t *removed;
    size_t removed_n;
};

const char *snapshot_state_name(enum snapshot_state state);
uint64_t snapshot_silence_key(struct str id);
/* Shortens a text to SNAPSHOT_TEXT_MAX bytes. */
struct str snapshot_text(struct str text);
/* Returns the labels that the matchers require to have one exact value. */
struct labels snapshot_fixed_labels(const struct matchers *m, struct arena *a);
/* Returns false if a matcher rejects one of the labels. Matchers for other labels are ignored. */
bool snapshot_labels_allowed(const struct matchers *m, struct labels l);

void snapshot_record_add(struct buf *b, const struct snapshot_record *r);
/* Returns -E2BIG if the part is too large, and -EINVAL if it is invalid. */
MUST_CHECK int snapshot_part_decode(struct str text, struct arena *a, struct snapshot_part *ret,
                                    struct err *err);
