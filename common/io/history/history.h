/* What happened at this node, for whoever asks later. Lines are gathered in memory and written in
 * blocks by a thread of its own, so a slow, full or broken disk costs history and never a page:
 * what finds no room is counted. Answers come from another thread.
 *
 * Each line is a JSON object: {"at_ms":…,"what":"…",…}; docs/operate/history.md. */
#pragma once

#include "common/base/buf.h"
#include "common/base/json/json.h"
#include "common/core/model/matcher.h"
#include "common/io/sys/loop.h"

#define HISTORY_BLOCK_BYTES KIB(240)    /* larger ones take fewer writes for each line */
#define HISTORY_BLOCK_MS (2 * MS_PER_S) /* a line is on disk so soon */
#define HISTORY_WAITING_MAX 128         /* blocks; beyond, they are dropped */
#define HISTORY_SPARE_BYTES MIB(128)    /* of the disk are left to others */
#define HISTORY_LINES_MAX 1000          /* in one answer */
#define HISTORY_NAMES_MAX 10000         /* alerts in one line */

struct history;

struct history_options {
    const char *folder; /* copied */
    int64_t retention_ms;
    uint64_t bytes_max;
};

struct history *history_new(struct loop *loop, const struct history_options *o);
/* What waits is written, but no longer than a second or two. NULL is fine. */
void history_free(struct history *h);

/* A line that begins with its time, `what`, and is to be completed before history_end. */
struct json_writer *history_begin(struct history *h, const char *what, struct now now);
void history_end(struct history *h);

/* Where a line stands, whatever has been done to the clock: "57.12". {0, 0}: before all of them. */
struct history_place {
    int64_t block;
    uint64_t line;
};

struct history_query {
    struct arena *arena; /* owned; what follows lies in it, but for regular expressions */
    struct matchers matchers;
    struct str id; /* "", or a silence's or an incident's: only lines that name it */
    int64_t since_wall_ms, until_wall_ms;
    struct history_place after, before; /* not these lines themselves; before {0, 0}: all */
    size_t limit;
    size_t names; /* alerts that are named in a line; the rest is counted */
};

/* `answer` runs on the loop with an object: {"lines":[newest first],"alerts":{…},"newest":"57.12",
 * "more":true,"next":"40.3"}, or with what went wrong. newest: the place of the newest line, asked
 * for or not; next: that of the last one told. -EAGAIN: too many ask at once, and the query is
 * still the caller's. */
typedef void (*history_answer)(struct str json, const struct err *err, void *arg);
MUST_CHECK int history_ask(struct history *h, struct history_query *q, history_answer answer,
                           void *arg);
void history_query_free(struct history_query *q); /* the fields; q itself is the caller's */

void history_metrics(const struct history *h, struct buf *b);
