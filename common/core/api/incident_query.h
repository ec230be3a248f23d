/* The parts of GET /api/v1/incidents that global nodes and edges on standby share: the parameters,
 * the text search and the counts by state. */
#pragma once

#include "common/base/arena.h"
#include "common/base/json/json.h"
#include "common/core/model/labels.h"

#define INCIDENT_LIMIT_MAX 10000
#define INCIDENT_SEARCH_MAX 200  /* Maximum bytes in the search text. */
#define INCIDENT_SUMMARY_MAX 300 /* Maximum bytes in a summary. */

struct incident_query {
    struct str state, team, site, urgency; /* Each is empty if it does not restrict the list. */
    struct str search;                     /* In lower case. */
    struct str folded_under;
    bool mine, subteams, by_priority, fold, with_causes, permissions;
    bool hides_suppressed;
    int64_t since_wall_ms; /* Incidents that were resolved earlier are omitted. 0 if not set. */
    uint64_t offset;
    uint64_t limit; /* 0 if the request has no limit. */
};

/* The groups of the priority order, from first to last. */
enum incident_group {
    GROUP_UNACKNOWLEDGED,
    GROUP_ACKNOWLEDGED,
    GROUP_SUPPRESSED,
    GROUP_RESOLVED,
};

struct incident_counts {
    uint64_t triggered, acknowledged, resolved;
    uint64_t unacknowledged, suppressed; /* The sizes of these groups. */
    uint64_t triggered_suppressed;
};

MUST_CHECK int incident_query_parse(struct str query, struct arena *a, struct incident_query *ret,
                                    struct err *err);
/* Returns whether the query selects incidents in this state. */
bool incident_query_has_state(const struct incident_query *q, const char *state);
bool incident_query_has_group(const struct incident_query *q, enum incident_group group);
/* Returns whether `text` contains every word of the search. Converts `text` to lower case. */
bool incident_query_finds(const struct incident_query *q, struct buf *text);
/* Returns whether the incident at this position of the list, counted from 0, is returned. */
bool incident_query_returns(const struct incident_query *q, uint64_t position);

/* Returns the beginning of an alert's summary, or of its description if it has no summary. */
struct str incident_summary_of(struct labels annotations);

void incident_counts_add(struct incident_counts *c, const char *state, enum incident_group group);
void incident_counts_put(struct json_writer *w, const struct incident_counts *c);
