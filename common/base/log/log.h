/* Log records and their logfmt and JSON formats. This module only builds text, and
 * common/io/sys/log_writer.h prints it. The core adds records to its output with OUT_LOG
 * (common/core/engine/engine.h). */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/kv.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

/* A structured log record. `component` and `msg` must be string constants. */
struct log_record {
    enum log_level level;
    const char *component;
    const char *msg;
    const struct kv *kv;
    size_t kv_n;
};

const char *log_level_name(enum log_level level); /* Returns "debug", "info", "warn" or "error". */
MUST_CHECK bool log_level_parse(struct str text, enum log_level *ret); /* Ignores case. */

/* Appends one line of the form `ts=… level=… component=… msg=… key=value…`. Control characters and
 * quotes are escaped as in Go. */
void log_format_logfmt(struct buf *b, int64_t wall_ms, const struct log_record *r);
void log_format_json(struct buf *b, int64_t wall_ms, const struct log_record *r);
