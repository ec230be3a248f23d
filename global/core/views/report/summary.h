/* An incident summary holds everything that a report needs to know about one incident. Every global
 * node writes the summaries of all incidents to its own history. See docs/decisions/reports.md for
 * the reasons, and docs/formats/history.md for the format. */
#pragma once

#include "common/base/json/json.h"

enum summary_page_flag {
    SUMMARY_PAGE_LOW_URGENCY = 1,
    SUMMARY_PAGE_CONTINUES = 2, /* The receiving service was still escalating an earlier page. */
    SUMMARY_PAGE_STANDBY = 4,   /* An edge sent the page, through one of its own receivers. */
};

struct summary_page {
    int64_t wall_ms;
    struct str target; /* RECEIVER or USER/RECEIVER. On standby it has the second form, but USER may
                          be empty. */
    unsigned flags;
    uint64_t digest_id; /* 0 if the page was a message of its own. */
};

struct incident_summary {
    struct str id, team, title;
    struct str acknowledged_by; /* The user who acknowledged the incident first. */
    int64_t opened_wall_ms;
    int64_t acknowledged_wall_ms, resolved_wall_ms; /* 0 if that has not happened. */
    bool low_urgency, escalated;
    bool attached;              /* The incident has been attached to a cause. */
    bool truncated;             /* The timeline has lost entries, so pages may be missing. */
    struct summary_page *pages; /* Sorted by time. */
    size_t pages_n;
    int64_t *reopened_wall_ms; /* The time of each flap. */
    size_t reopened_n;
};

/* Appends the summary as a JSON object. Equal summaries give equal text. */
void incident_summary_write(struct buf *b, const struct incident_summary *s);
/* Parses a summary into the arena. Returns false if it is invalid. */
MUST_CHECK bool incident_summary_read(struct str json, struct arena *a,
                                      struct incident_summary *ret);

/* These functions read parts of a history entry without parsing all of it, and return "" if the
 * part is missing. */
struct str entry_type(struct str line);
struct str entry_summary(struct str line); /* The JSON object for incident_summary_read. */
struct str entry_summary_id(struct str line);
/* Returns the value of the first field with this name, if it is a number or a string without
 * escapes. `marker` is the text before the value, including any opening quote. */
struct str entry_field(struct str line, struct str marker);
