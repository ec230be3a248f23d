/* Finds the alerts of several teams that began together at a site. */
#pragma once

#include "global/core/incidents/record/incident.h"

#define OUTAGE_WINDOW_MS (5 * MS_PER_MIN)

/* When an alert began at a site. It also stands for the incident's next alerts within a second. */
struct onset {
    struct str site; /* Borrowed from a report or an incident. */
    int64_t wall_ms;
    int64_t paged_wall_ms; /* The first page that named the alert. */
    struct incident *incident;
    struct str reporting_site; /* Set only for a paged alert. */
};

struct onsets {
    struct onset *v;
    size_t n, cap;
};

/* Returns when the firing arrived, so that senders' clocks do not matter. An alert that was already
 * old by then, as at a cutover, counts from its startsAt. */
int64_t report_began_wall_ms(const struct global *g, const struct report *report);
/* Sorts by site, and then by time. */
void onsets_sort(struct onsets *onsets);
/* Returns whether the last onset already stands for this one. */
bool onsets_end_with(const struct onsets *onsets, const struct onset *next);

/* Returns the sorted onsets of the urgent, paged and firing alerts in all windows that have enough
 * teams. Alerts that first paged before `oldest_wall_ms` are left out, and a window counts only if
 * one of its alerts first paged at or after `recent_wall_ms`. */
struct onsets onsets_coinciding(const struct global *g, int64_t oldest_wall_ms,
                                int64_t recent_wall_ms, struct arena *a);
