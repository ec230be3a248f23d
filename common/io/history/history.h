/* Records this node's events and answers queries about them. Lines are collected in memory, and a
 * dedicated thread writes them in blocks. A slow, full or broken disk can therefore lose history
 * but never delays a page. Lines that cannot be written are dropped and counted. Queries run on a
 * second thread.
 *
 * Each line is a JSON object such as {"at_ms":…,"what":"…",…}. See docs/formats/history-events.md.
 */
#pragma once

#include "common/base/buf.h"
#include "common/base/json/json.h"
#include "common/core/model/matcher.h"
#include "common/io/sys/loop.h"

/* Size at which a block is written. Larger blocks need fewer writes per line. */
#define HISTORY_BLOCK_BYTES KIB(240)
/* Maximum time that a line is buffered before its block is written. */
#define HISTORY_BLOCK_MS (2 * MS_PER_S)
#define HISTORY_WAITING_MAX 128 /* Maximum number of queued blocks. Further blocks are dropped. */
/* The history is not written if the disk has less free space than this. */
#define HISTORY_SPARE_BYTES MIB(128)
#define HISTORY_LINES_MAX 1000  /* Maximum number of lines in one response. */
#define HISTORY_NAMES_MAX 10000 /* Maximum number of alerts listed in one line of a response. */

struct history;

struct history_options {
    const char *directory; /* Data directory. The string is copied. */
    int64_t retention_ms;
    uint64_t bytes_max;
};

struct history *history_new(struct loop *loop, const struct history_options *o);
/* Writes the queued blocks, giving up after a second or two, and frees the history. Accepts
 * NULL. */
void history_free(struct history *h);

/* Starts a line with its time and its type `what`. The caller adds further fields to the returned
 * writer and then calls history_end. */
struct json_writer *history_begin(struct history *h, const char *what, struct now now);
void history_end(struct history *h);

/* The position of a line, written as "57.12" (block and line). Unlike a time, it is unaffected by
 * clock changes. {0, 0} comes before all lines. */
struct history_position {
    int64_t block;
    uint64_t line;
};

/* Audit entries have this type. Only a query with an audit_filter returns them. */
#define HISTORY_AUDIT "audit"

/* Reports use the entries of these types. Only an export that names the type returns them. */
#define HISTORY_SUMMARY "incident_summary"
#define HISTORY_STOPPED "stopped"

struct audit_filter { /* An empty string matches every entry. */
    struct str user, action, object, outcome;
};

struct history_query {
    /* Owned by the query. It holds the data of the other fields, except for compiled regular
     * expressions. */
    struct arena *arena;
    struct matchers matchers;
    struct str id; /* If not empty, selects only lines that mention this silence or incident ID. */
    int64_t since_wall_ms, until_wall_ms;
    /* Exclusive limits. A `before` of {0, 0} means no upper limit. */
    struct history_position after, before;
    /* If not empty, selects the lines of these comma-separated types and returns them as they are
     * stored. Only the size of the response limits their number. */
    struct str export_types;
    /* If not NULL, selects only audit entries. The result then has "entries" instead of "lines",
     * "alerts" and "newest". */
    const struct audit_filter *audit;
    size_t limit;
    size_t names; /* Maximum number of alerts listed per line. The others are only counted. */
};

/* history_submit_query runs a query in the background and calls `answer` on the event loop, with
 * either an error or a JSON object like this:
 *
 *     {"lines":[…],"alerts":{…},"newest":"57.12","more":true,"next":"40.3"}
 *
 * "lines" is sorted newest first. "newest" is the position of the newest line searched, whether
 * or not it matches. "next" is the position of the last line returned, and is present only if
 * "more" is true. history_submit_query takes ownership of the query, unless it returns -EAGAIN
 * because too many queries are pending. */
typedef void (*history_answer)(struct str json, const struct err *err, void *arg);
MUST_CHECK int history_submit_query(struct history *h, struct history_query *q,
                                    history_answer answer, void *arg);
/* Frees the fields of the query, but not `q` itself. */
void history_query_free(struct history_query *q);

/* Runs work_fn on the query thread once all earlier lines are written, and then done_fn on the
 * event loop. work_fn reads the history with history_file_each. If done_fn gets an error, work_fn
 * has not run. Returns -EAGAIN, without calling either, if too many queries are pending. */
MUST_CHECK int history_submit_task(struct history *h,
                                   void (*work_fn)(const char *directory, void *arg),
                                   void (*done_fn)(const struct err *err, void *arg), void *arg);

int64_t history_retention_ms(const struct history *h);
/* Returns the time of the first dropped line that no "dropped" line reports yet, or 0. */
int64_t history_dropping_since(const struct history *h);
void history_metrics(const struct history *h, struct buf *b);
