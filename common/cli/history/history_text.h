/* Formats history lines as sentences. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/core/model/labels.h"

#define HISTORY_SILENCE_COPY "the edge's copy of a global silence"

struct json_object;

struct local_time {
    char p[32];
};

/* Returns the local time, such as "2026-01-02 03:04:05". */
struct local_time history_local_time(int64_t wall_ms);
/* Returns the local time at which the line was recorded. */
struct local_time history_line_time(struct json_object *line);
/* Appends the labels in the form DiskFull{instance="db1"}. Very long values are truncated. */
void history_add_labels(struct buf *b, struct labels l);
/* Appends the labels of the alert with fingerprint `fp`, or just the fingerprint if it is not in
 * `alerts`. */
void history_add_alert(struct buf *b, struct str fp, struct json_object *alerts, struct arena *a);
/* Appends "silence ID", with a note if the silence is a copy of a global silence. */
void history_add_silence(struct buf *b, struct str id);
/* Appends the sentence for a line, such as 'DiskFull{instance="db1"} started firing'. `alerts` maps
 * fingerprints to labels. */
void history_add_text(struct buf *b, struct json_object *line, struct json_object *alerts,
                      struct arena *a);
/* Returns a clause that says why a notification may be a duplicate. It can follow "because". */
const char *history_duplicate_reason(struct str cause);
/* Appends the reason for a failed notification, followed by its code as it appears in metrics. */
void history_add_failure_reason(struct buf *b, struct str cause);
