/* Writes metrics in the Prometheus text exposition format 0.0.4. This module only formats values,
 * and each counter is stored by the module that it belongs to. */
#pragma once

#include "common/base/buf.h"

struct metrics {
    struct buf *out;
};

#define METRICS_CONTENT_TYPE "text/plain; version=0.0.4; charset=utf-8"

struct metric_label {
    const char *name;
    struct str value;
};

void metrics_init(struct metrics *m, struct buf *out);
/* Writes the # HELP and # TYPE lines that precede a family's samples. `type` is counter, gauge,
 * histogram or summary. */
void metrics_family(struct metrics *m, const char *name, const char *type, const char *help);
/* Writes one sample. `labels` may be NULL if n is 0. */
void metrics_u64(struct metrics *m, const char *name, const struct metric_label *labels, size_t n,
                 uint64_t value);
void metrics_i64(struct metrics *m, const char *name, const struct metric_label *labels, size_t n,
                 int64_t value);
/* Writes one sample that has one label. */
void metrics_labeled(struct metrics *m, const char *name, const char *label, const char *text,
                     uint64_t value);
/* Writes a value in thousandths as a decimal fraction, so 1500 becomes 1.500. Use it for seconds
 * that are stored as milliseconds. */
void metrics_milli(struct metrics *m, const char *name, const struct metric_label *labels, size_t n,
                   int64_t milli);

/* These two functions write a family that has one sample without labels. */
void metrics_counter(struct metrics *m, const char *name, const char *help, uint64_t value);
void metrics_gauge(struct metrics *m, const char *name, const char *help, int64_t value);
