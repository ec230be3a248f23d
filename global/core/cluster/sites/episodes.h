/* Joins the episodes that an edge reports into firings (rule M1), and matches the reports of the
 * edges of one group.
 *
 * An edge reports the ages of an episode, which it measures on its monotonic clock. This module
 * places them on the node's monotonic clock, so a backlog changes the length of no gap. Wall times
 * match reports with each other, and correct or replace an age in a few cases, for example if an
 * update has none. If it is unclear whether a firing is new, it is new. */
#pragma once

#include "common/core/escalation/firing_set.h"

/* A monotonic time before any real one, for an event that is not known. */
#define LONG_AGO_MS (INT64_MIN / 4)

struct global;
struct report;
struct report_state;

struct time_span {
    int64_t from_mono_ms, to_mono_ms;
};

/* The current firing of a report. */
struct report_firing {
    struct episode_id first, last;
    int64_t first_starts_wall_ms;
    int64_t began_mono_ms;
    /* The episode since which the firing has had only gaps in doubt, and when it began. */
    struct episode_id steady;
    int64_t steady_mono_ms;
    /* The last episode, whose end is valid once it has resolved, and the episode before it. A gap
     * that was in doubt counts as part of the previous episode. */
    struct time_span episode, previous;
    /* The last episode has overtaken the resolve of the previous one, whose end is not known. */
    bool overtook_resolve;
    /* The firing has just begun, and incidents/record/standing.c has not seen it yet. It is not
     * stored. */
    bool needs_standing;
    /* The last startsAt of the alert's previous firing or 0, and when that firing ended. */
    int64_t earlier_starts_wall_ms, earlier_ended_mono_ms;
    /* Since when the firing has waited for a page after an answer, or for its first page, or 0. A
     * gap does not interrupt these waits. */
    int64_t uncovered_mono_ms, unnamed_mono_ms;
};

/* Updates the report's firing for a row, before the row replaces its state. `known` is false for a
 * new report. `opens` is true if the row reports that the alert has begun to fire. */
void episodes_apply(const struct global *g, struct report *report, const struct report_state *row,
                    bool known, bool opens);
/* M1: returns whether the row moves the report's start to a time when no edge of the site had been
 * heard from for reopen_window. The edges may have missed a resolve, so the firing is new. */
bool row_follows_unobserved_gap(const struct global *g, const struct report *report,
                                const struct report_state *row);
/* Makes the report's last episode the first of a new firing. */
void episodes_begin_firing(struct report *report);
/* M1: the resolved notification was due in gap number `gap` of the incident. If any edge of the
 * group saw the alert resolve before that gap, the report's last episode begins a new firing. */
void episodes_follow_end(const struct global *g, struct report *report, unsigned gap);
/* Returns when the episode of a resolved row of the report's alert began and ended. */
struct time_span episode_of_row(const struct global *g, const struct report *report,
                                const struct report_state *row);
/* Returns the last episode of a report that is resolved or released. */
struct time_span report_ended_episode(const struct global *g, const struct report *report);

/* Iterates over the reports of the same alert from the other streams of its edge group. Pass NULL
 * as `after` to start. */
struct report *report_next_peer(const struct report *report, const struct report *after);
/* Returns whether another edge has seen the end of the episode that is firing in `report`. */
bool report_is_contradicted(const struct report *report);
/* Returns whether the firing of `report` continues that of `peer`, which is from another edge. */
bool report_continues_peer(const struct global *g, const struct report *report,
                           const struct report *peer);
/* Returns until when the report's resolve is in doubt, or LONG_AGO_MS if it is certain. */
int64_t report_doubt_until_mono(const struct global *g, const struct report *report);
/* Returns the length of the gap from the resolve at `ends_wall_ms` to the report's last episode.
 * Each node measures a slightly different length, so the sender's times count if they confirm
 * `measured_ms`. All nodes then judge a gap of exactly one evaluation interval alike (M7). */
int64_t report_gap_ms(const struct report *report, int64_t ends_wall_ms, int64_t measured_ms);
/* Returns how long the report's last episode took to reach this node. */
int64_t report_backlog_ms(const struct report *report);

struct firing report_firing(const struct report *report);
/* Returns whether the set has the report's firing, as any edge of its group reports it. */
bool report_is_in_set(const struct global *g, const struct report *report,
                      const struct firing_set *s);
/* Returns whether the set has the report's last episode. */
bool report_episode_is_in_set(const struct report *report, const struct firing_set *s);

/* Converts a stored or replicated time of a past event to the monotonic clock. */
int64_t past_wall_to_mono(const struct global *g, int64_t wall_ms);
/* Write and read the firing as fields of the report's database row. */
void report_firing_write(struct json_writer *w, const struct global *g,
                         const struct report *report);
void report_firing_restore(const struct global *g, struct report *report,
                           const struct json_view *o);
