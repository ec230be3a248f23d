/* Encodes and decodes the database row of a forwarded alert (see docs/formats/edge-store.md). The
 * JSON is written and parsed without building a tree, because every forwarded alert has such a row
 * and all of them are read at startup. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/alerts/replica_reports.h"

#define ROW_DURATION_MAX_MS (365 * MS_PER_DAY)

/* These numbers are stored. */
enum doubt_state { DOUBT_NONE, DOUBT_OPEN, DOUBT_KEPT_FIRING };

/* Alertmanager's rules ignore a resolve that arrives before its endsAt, and merge a recurrence with
 * the earlier firing. Paging uses these times instead, unless they are 0. */
struct paging_times {
    int64_t starts_wall_ms; /* The startsAt of the recurrence. */
    int64_t ends_wall_ms;   /* The endsAt of the resolve, while `resolved_early` is set. */
};

/* The state of doubt.h for one alert. All monotonic times count from the writing of the row. */
struct row_reports {
    int64_t at_wall_ms;
    enum doubt_state state;
    int64_t left_ms; /* See doubt_ends_mono. */
    struct paging_times times;
    struct replica_reports reports;
};

struct alert_row {
    struct alert_input in; /* its strings point into the row's value or into the arena */
    int64_t left_ms;
    bool firing, forwarded, repeated, extended;
    struct row_reports *reports; /* NULL if the row has none. */
};

struct str alert_row_key(uint64_t fp, char ret[17]);
/* `reports` may be NULL. */
void alert_row_add(struct buf *b, const struct alert *a, const struct row_reports *reports,
                   struct now now, struct arena *scratch);
MUST_CHECK int alert_row_read(struct str value, struct arena *a, struct alert_row *ret,
                              struct err *err);
