/* Decides which silences are broad and long enough for the status check to report them. */
#pragma once

#include "common/core/mute/silence.h"

/* A silence of up to this length that mutes one team or site is a maintenance window. */
#define MAINTENANCE_WINDOW_MS (12 * MS_PER_H)
/* A silence of more than this length is reported unless it names the alerts that it mutes. */
#define LONG_SILENCE_MS (7 * MS_PER_DAY)
#define LONG_SILENCE_WARNING \
    "this silence stops pages for alerts of every name for more than 7 days; shorten it, or add " \
    "a matcher for alertname"

bool silence_outlasts(const struct silence *s, int64_t ms);
/* Returns the labels with an alert name that a silence matches only if it matches any name. */
struct labels labels_of_any_alert(struct labels l, struct arena *a);
bool silence_matches(const struct silence *s, struct labels l);
/* Returns whether the silence matches some alert that has these labels, and any others. */
bool silence_may_match(const struct silence *s, struct labels l);
/* Returns whether the silence matches every alert that has these labels and matches `scope`. */
bool silence_matches_scope(const struct silence *s, struct labels l, const struct matchers *scope);

/* Returns a text such as "for another 89d: {env="prod"}, created by ann". */
const char *silence_description(const struct silence *s, struct now now, struct arena *a);
