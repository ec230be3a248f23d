/* Collects the latest summary of each incident from the entries of a node's history, and finds the
 * gaps in that history. The caller passes the entries from newest to oldest. */
#pragma once

#include "common/base/id_map.h"
#include "global/core/views/report/request.h"
#include "global/core/views/report/summary.h"

/* Entries from this long before the period are needed too. That covers the night in which the
 * period starts, because an earlier page may have woken someone already, and inexact clocks. */
#define REPORT_LOOKBACK_MS MS_PER_DAY
#define REPORT_INCIDENTS_MAX 1000000

struct report_records {
    struct report_request *request; /* Receives the gaps. */
    struct {
        struct incident_summary *v;
        size_t n, cap;
    } incidents;
    bool too_many;

    /* The remaining members are private. */
    struct arena *arena, *scratch;
    struct id_map by_id;        /* The index plus one of the oldest incident with each ID. */
    struct id_map unsummarized; /* The IDs that were paged before any summary of them was seen. */
    size_t unreadable;
    int64_t oldest_wall_ms;
    int64_t started_wall_ms;    /* A start of the node whose preceding entry is still to come. */
    int64_t configured_wall_ms; /* The oldest time at which a configuration was loaded. */
    int64_t changed_wall_ms;    /* When the current configuration replaced another one, or 0. */
};

void report_records_init(struct report_records *r, struct report_request *request);
void report_records_clear(struct report_records *r);
/* Adds a block of entries, each of which ends with a newline, from its last entry to its first. */
void report_records_add(struct report_records *r, struct str block, int64_t from_wall_ms);
/* Returns whether blocks from before the lookback are needed to find the gaps. */
bool report_records_need_older(const struct report_records *r);
/* Adds the remaining gaps to the request. */
void report_records_finish(struct report_records *r);
