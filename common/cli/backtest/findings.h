/* The rows of a backtest's report. */
#pragma once

#include "common/base/id_map.h"
#include "common/cli/backtest/causes.h"

#define FINDING_EXAMPLES_MAX 3

/* A message counts once in each tally, even if it is a digest or names several alerts. */
struct page_tally {
    uint64_t pages, night_pages, wake_ups, recovered_pages;
    uint64_t last_message;
    bool last_recovered;
};

/* A row of the report. The members up to `cause` identify it, and only `name` is always set. */
struct finding {
    struct str name, severity;
    enum cause_kind kind;
    enum cause_level level;
    struct str cause;
    struct page_tally tally;
    int64_t awake_until_ms; /* Only for people and shared receivers. */
    uint64_t firings;
    struct finding_example {
        const struct trace_firing *firing;
        int64_t ms;
    } examples[FINDING_EXAMPLES_MAX]; /* The longest come first. Unused elements are zero. */
};

struct findings {
    struct finding **v;
    size_t n, cap;
    struct id_map by_key;
};

/* Returns the row that `key` identifies. A new row and its cause are allocated in the arena. */
struct finding *findings_get(struct arena *a, struct findings *list, struct finding key);
/* Afterward, findings_get must not be called. */
void findings_sort(struct findings *list);
size_t findings_count(const struct findings *list, enum cause_level level);
void findings_clear(struct findings *list);
void finding_add_firing(struct finding *to, struct finding_example example);
