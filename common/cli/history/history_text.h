/* Lines of the history as sentences. Pure. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/core/model/labels.h"

struct json_object;

void history_add_clock(struct buf *b, int64_t wall_ms);         /* "2026-01-02 03:04:05", local */
void history_add_time(struct buf *b, struct json_object *line); /* the same of a line, two blanks */
/* "DiskFull{instance="db1"}"; of very long values the beginning. */
void history_add_labels(struct buf *b, struct labels l);
/* The same by fingerprint. */
void history_add_alert(struct buf *b, struct str fp, struct json_object *alerts, struct arena *a);
/* "DiskFull{instance="db1"} fires". alerts: labels by fingerprint. */
void history_add_text(struct buf *b, struct json_object *line, struct json_object *alerts,
                      struct arena *a);
/* Why a notification may be a second one, in words. */
const char *history_twice_text(struct str cause);
