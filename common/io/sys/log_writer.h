/* Writes log records to stderr, one line each, and never blocks on a full pipe. Output that cannot
 * be written yet is kept in a buffer of LOG_OUT_BUFFER_MAX bytes. If that buffer is full, records
 * are dropped, and a later log line reports how many. The state is process-wide and can be used
 * from any thread.
 *
 *     #define LOG_COMPONENT "store"
 *     log_warn("database set aside", KV("file", path), KV("reason", reason)); */
#pragma once

#include "common/base/log/log.h"

#define LOG_OUT_BUFFER_MAX KIB(256)
#define LOG_OUT_LINE_MAX KIB(16) /* Longer records are truncated. */

enum log_out_format { LOG_OUT_LOGFMT, LOG_OUT_JSON };

/* Accepts "logfmt" and "json". */
bool log_out_format_parse(struct str text, enum log_out_format *ret);
/* Sets the minimum level and the output format. The defaults are info and logfmt. */
void log_out_setup(enum log_level level, enum log_out_format format);
void log_out_set_fd(int fd); /* Redirects the output, for tests. The default is stderr. */
bool log_out_enabled(enum log_level level);

/* Writes the record with the current time, unless its level is below the configured level. */
void log_out(const struct log_record *record);
/* Writes n records with fewer system calls than calling log_out for each. */
void log_out_all(const struct log_record *v, size_t n);
/* Tries to write buffered output. Call it on every tick and before exiting. */
void log_out_flush(void);

struct log_out_stats {
    uint64_t written, dropped; /* Numbers of log records. */
    uint64_t suppressed;       /* Number of records suppressed by log_every. */
};
void log_out_stats(struct log_out_stats *ret);

/* Rate limiter that allows one log record per interval. `suppressed` counts the records skipped
 * since the last allowed one. */
struct log_every {
    int64_t next_mono_ms;
    uint64_t suppressed;
};
/* Returns true if the caller should log the record, adding KV("suppressed", *ret_suppressed). There
 * is no locking, so each struct log_every must be used by only one thread. */
bool log_every(struct log_every *e, int64_t mono_ms, int64_t interval_ms, uint64_t *ret_suppressed);

#define LOG_OUT(lvl, text, ...) \
    do { \
        if (log_out_enabled(lvl)) { \
            const struct kv log_kvs_[] = {{0}, ##__VA_ARGS__}; \
            log_out(&(struct log_record){.level = (lvl), \
                                         .component = LOG_COMPONENT, \
                                         .msg = (text), \
                                         .kv = log_kvs_ + 1, \
                                         .kv_n = ARRAY_SIZE(log_kvs_) - 1}); \
        } \
    } while (0)
#define log_debug(text, ...) LOG_OUT(LOG_DEBUG, text, ##__VA_ARGS__)
#define log_info(text, ...) LOG_OUT(LOG_INFO, text, ##__VA_ARGS__)
#define log_warn(text, ...) LOG_OUT(LOG_WARN, text, ##__VA_ARGS__)
#define log_error(text, ...) LOG_OUT(LOG_ERROR, text, ##__VA_ARGS__)
