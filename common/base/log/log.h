/* logfmt records. Pure: builds text into an arena or buffer; who prints it is io's affair
 * (io/log_out.h). The core puts records into its output by engine_log (core/engine.h). */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/kv.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

/* A record as data. component and msg are constants. */
struct log_record {
    enum log_level level;
    const char *component;
    const char *msg;
    const struct kv *kv;
    size_t kv_n;
};

const char *log_level_name(enum log_level level);           /* debug info warn error */
bool log_level_parse(struct str text, enum log_level *ret); /* INFO, too */

/* ts=… level=… component=… msg=… k=v…\n; control characters and quotes escaped Go-style. */
void log_format_logfmt(struct buf *b, int64_t wall_ms, const struct log_record *r);
void log_format_json(struct buf *b, int64_t wall_ms, const struct log_record *r);
