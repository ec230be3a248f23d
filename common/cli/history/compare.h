/* The stages of "tocsinctl compare-paging". compare_firings.c follows each alert through the
 * histories, compare_pages.c finds how the two systems treated the alerts that both received, and
 * compare_paging.c prints the result. */
#pragma once

#include "common/base/map.h"
#include "common/cli/history/history_merge.h"
#include "common/core/model/matcher.h"

struct receiver;
struct route;

struct compared_incident {
    struct str id, team;
    const struct compared_firing *first_grouped; /* Set by compare_pages. */
    struct compared_firing **v; /* The firings that have joined since the last page. */
    size_t n, cap;
    UT_hash_handle hh;
};

enum compared_outcome {
    COMPARED_NEITHER,
    COMPARED_BOTH,
    COMPARED_ONLY_OLD,
    COMPARED_ONLY_FORWARDED,
    COMPARED_BEFORE_PERIOD,
    COMPARED_BEFORE_TAKEOVER, /* Alertmanager may have sent the alert to the old pager. */
    COMPARED_OUTCOMES
};

struct compared_firing {
    uint64_t fp;
    struct labels labels;
    int64_t starts_ms;          /* The sender's startsAt. */
    int64_t began_ms, ended_ms; /* Each is 0 if it is outside the period. */
    enum compared_outcome outcome;
    /* The first two integrations of the old pager that were notified. */
    struct str receiver, second_receiver;
    const struct route *route; /* The route to the old pager in today's configuration, or NULL. */
    const struct compared_firing *companion; /* Another alert in the same notification, or NULL. */
    struct compared_incident *incident;      /* NULL if no global node has recorded the alert. */
    bool forwarded;  /* A global node received the alert while it was not suppressed. */
    bool suppressed; /* A global node received the alert while it was suppressed. */
    bool failed;     /* A notification to the old pager failed. */
    bool paged;
    bool window_closed;   /* A time interval began to mute the alert after it was notified. */
    bool window_reopened; /* The old pager was then notified again. */
    struct compared_firing *previous;
    UT_hash_handle hh;
};

enum difference_kind {
    DIFFERENCE_NOT_PAGED,
    DIFFERENCE_LESS_URGENT,
    DIFFERENCE_MORE_URGENT,
    DIFFERENCE_SEVERAL_PAGERS,
    DIFFERENCE_RECURRING,
    DIFFERENCE_MERGED,
    DIFFERENCE_SPLIT,
    DIFFERENCE_KINDS
};

/* Stands for all firings of a route, or of one alert name on a route, that differ in one way. */
struct difference {
    enum difference_kind kind;
    const struct compared_firing *example;
    size_t count;
};

struct comparison {
    const struct history_events *events;
    struct matchers matchers;
    int64_t since_ms;
    const char **receivers;
    size_t receivers_n;
    struct str site; /* Empty if the edge does not report it. */
    /* When an edge started, if the edges have no earlier entry in the period. Otherwise 0. */
    int64_t takeover_ms;
    struct compared_firing *latest; /* The latest firing of each alert. */
    struct compared_firing **v;     /* Oldest first. */
    size_t n, cap;
    struct compared_incident *incidents;
    size_t counts[COMPARED_OUTCOMES];
    size_t repeats; /* The notifications that repeat_interval has caused. */
    struct {
        struct difference *v;
        size_t n, cap;
    } differences;
    /* The numbers of firings in both systems for which something could not be compared. */
    size_t unknown_pages, unknown_routes, unknown_urgencies;
};

void compare_firings(struct comparison *c);
void compare_pages(struct comparison *c);
void comparison_clear(struct comparison *c);

/* Returns the name of the receiver's integration in the history, such as "db/pagerduty[0]". */
struct str compared_integration_name(const struct receiver *r, size_t i, struct arena *a);
