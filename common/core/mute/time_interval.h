/* Time intervals, which define when a route is muted or active. The syntax, semantics and error
 * messages are Alertmanager's. In tocsin's own file formats, a time range may also end on a later
 * day. The other fields then select the day on which the range begins.
 *
 * This module does no I/O. The caller provides a callback that returns a time zone's UTC offset at
 * a given instant. Everything else is calendar arithmetic on the local date and time, in which all
 * days are equally long, so daylight saving time does not affect the length of a month. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/now.h"
#include "common/core/schema/schema.h"

/* Limit for named intervals, for entries per named interval, and for ranges per field. */
#define INTERVALS_MAX 10000
#define MINUTES_PER_DAY (MS_PER_DAY / MS_PER_MIN)
#define INTERVAL_LOCATION_MAX 255 /* Maximum length of a time zone name in bytes. */

enum interval_field_id {
    INTERVAL_TIMES,         /* Minutes since midnight. The end of a range is exclusive. */
    INTERVAL_WEEKDAYS,      /* 0 is Sunday. Ranges are inclusive for all fields except times. */
    INTERVAL_DAYS_OF_MONTH, /* 1 to 31, or -1 (the last day of the month) to -31. */
    INTERVAL_MONTHS,        /* 1 is January. Numbers outside 1 to 12 are accepted. */
    INTERVAL_YEARS,
    INTERVAL_FIELDS
};

struct interval_range {
    int64_t begin, end; /* A time range that passes midnight ends after minute 1440. */
    unsigned weekdays;  /* For a time range, a bit for each weekday on which it may begin, or 0 for
                           any. */
};

struct interval_field {
    /* True if the field is configured. A configured field with no ranges never matches. */
    bool present;
    struct interval_range *v;
    size_t n;
};

struct interval {
    struct interval_field fields[INTERVAL_FIELDS]; /* All configured fields must match. */
    /* Name in the tz database. "" and "UTC" mean UTC, and "Local" means the host's time zone. */
    struct str location;
    int line;
};

struct named_interval {
    struct str name;
    struct interval *v; /* At least one entry must match. */
    size_t n;
    bool deprecated; /* True if defined under mute_time_intervals. */
    int line;
};

struct named_intervals {
    struct named_interval *v;
    size_t n;
};

/* ---- loading ---- */

/* Appends the intervals under time_intervals, or under mute_time_intervals if `deprecated` is set,
 * to *ret, which must start out zeroed. The two lists share a namespace. Load the deprecated list
 * first. */
void intervals_load(struct config_loader *l, const struct yaml_node *node, bool deprecated,
                    struct named_intervals *ret);
/* Loads one entry of a named interval. */
void interval_load(struct config_loader *l, const struct yaml_node *node, struct interval *ret);
/* Loads a list of interval entries. This is a custom field parser, and `ret` points to a struct
 * named_interval. */
void interval_entries_load(struct config_loader *l, const struct yaml_node *node, void *ret);
extern const struct config_section interval_section; /* Schema of struct interval. */
/* Reports an error for each unknown time zone. `known` is never called for "", "UTC", "Local" or a
 * malformed name, so it can safely use the name in a file path. */
void intervals_check_locations(struct config_loader *l, const struct named_intervals *intervals,
                               bool (*known)(struct str location, void *arg), void *arg);

/* Returns the interval with this name, or NULL if there is none. */
const struct named_interval *intervals_find(const struct named_intervals *intervals,
                                            struct str name);

/* ---- evaluation ---- */

/* Callback into the tz database. offset_s returns the offset in seconds east of UTC for a location
 * that intervals_check_locations has accepted. */
struct interval_zones {
    int (*offset_s)(struct str location, int64_t wall_ms, void *arg);
    void *arg;
};

int64_t interval_offset_ms(struct str location, int64_t wall_ms, struct interval_zones zones);
bool interval_contains(const struct interval *i, int64_t wall_ms, struct interval_zones zones);
bool named_interval_contains(const struct named_interval *i, int64_t wall_ms,
                             struct interval_zones zones);
/* Returns a time before which the result of named_interval_contains stays the same as at wall_ms.
 * The result does not necessarily change at that time. */
int64_t named_interval_until(const struct named_interval *i, int64_t wall_ms,
                             struct interval_zones zones);

/* The intervals that a route refers to, looked up by name when the route is loaded. */
struct interval_use {
    const struct named_interval *const *mute, *const *active;
    size_t mute_n, active_n;
};

/* Returns whether a route is muted at wall_ms. That is the case inside any of its mute intervals,
 * or outside all of its active intervals if it has any.
 *
 * If the route is muted and ret_names is not NULL, sets it to the names of the matching mute
 * intervals, or else to the names of all active intervals. The list is allocated in the arena. */
bool interval_mutes(const struct interval_use *use, int64_t wall_ms, struct interval_zones zones,
                    struct arena *a, struct str_list *ret_names);

/* Returns false if the interval can never match, which deserves a warning. Returns true if in
 * doubt. */
bool interval_possible(const struct interval *i);
/* Returns whether every entry is limited to years that have already ended in all time zones. */
bool named_interval_has_ended(const struct named_interval *i, int64_t wall_ms);

/* ---- formatting, for entries in Alertmanager's syntax ---- */

/* Appends the entry as a YAML list item with the dash at `indent`. */
void interval_add_yaml(struct buf *b, const struct interval *i, unsigned indent);
