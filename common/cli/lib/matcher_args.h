/* Parses the matchers, labels and time ranges that amtool-compatible commands take as arguments. */
#pragma once

#include "common/core/model/matcher.h"
#include "common/core/template/gotime.h"

/* Returns `first` if it parses as a matcher. Otherwise treats it as an alert name and returns
 * alertname="…" as a NUL-terminated string in the arena. */
const char *args_shorthand(const char *first, enum matcher_mode mode, struct arena *a);

/* Splits arguments that contain several matchers into one string per matcher, and updates the count
 * *n. For example, '{a="b",c=d}', as copied from Prometheus or a log, yields two strings. Each
 * string is borrowed from `args` or allocated in the arena. */
const char **args_split_matchers(const char *const *args, size_t *n, enum matcher_mode mode,
                                 struct arena *a);
/* Splits the arguments like args_split_matchers, then expands a bare alert name in the first one
 * with args_shorthand. */
const char *const *args_expand_matchers(const char *const *args, size_t *n, enum matcher_mode mode,
                                        struct arena *a);

#define CLEARED_MATCHERS __attribute__((cleanup(matchers_clear)))

/* Parses all arguments as matchers. The first argument may be a bare alert name. */
MUST_CHECK int args_matchers(const char *const *args, size_t n, enum matcher_mode mode,
                             struct arena *a, struct matchers *ret, struct err *err);

/* Parses name=value pairs and rejects other matcher operators. `what` names the pairs in the error
 * message, for example "labels". The result is sorted and keeps empty values. If a name is
 * repeated, the last value wins. */
MUST_CHECK int args_labels(const char *const *args, size_t n, const char *what,
                           enum matcher_mode mode, struct arena *a, struct labels *ret,
                           struct err *err);

/* Values of --start, --end and --duration. Each is NULL if the option is absent. */
struct args_span {
    const char *start, *end, *duration;
    const char *zone; /* Time zone for times that specify none. NULL means the local time zone. */
};

/* Computes a time range. The start is --start, or `from` by default. The end is --end, or else the
 * start plus --duration. If neither is given, *ret_end keeps its value. */
MUST_CHECK int args_span(const struct args_span *s, struct go_time from, struct go_time *ret_start,
                         struct go_time *ret_end, struct err *err);
/* Formats the time for a request body, as RFC 3339 with milliseconds in the time's own zone. */
struct str args_time_text(struct arena *a, struct go_time t);
