/* Runs a recording through one configuration on a dry run of the engine, and counts its pages. */
#pragma once

#include "common/cli/plan/progress.h"
#include "common/cli/plan/recording.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/oncall/comparison/comparison.h"
#include "global/core/views/report/wake_ups.h"

struct replay {
    const struct comparison *comparison;
    const struct recording *recording;
    int64_t from_wall_ms, until_wall_ms;
    bool list_pages;
};

struct page_count {
    uint64_t pages, wake_ups;
};

struct replayed_incident {
    char id[INCIDENT_ID_N + 1];
    const struct team *team;
    struct {
        uint32_t *v; /* The recipients that were paged, without duplicates. */
        size_t n, cap;
    } recipients;
    const struct event *last_action;
};

struct replayed_page {
    int64_t wall_ms;
    struct str title, reason;
    const struct team *team;
    const struct person *user; /* NULL for a shared receiver. */
    const struct receiver *receiver;
    unsigned step;
};

/* A recipient is the index of a user, or the number of users plus an index in
 * receivers.by_name. */
struct replay_result {
    struct page_count *by_recipient, *by_team;
    struct {
        struct replayed_incident *v;
        size_t n, cap;
    } incidents;
    /* For each event that made an alert fire, the index of its incident plus one. Otherwise 0. */
    uint32_t *incident_of_event;
    struct {
        struct replayed_page *v; /* Empty unless replay.list_pages is set. */
        size_t n, cap;
    } pages;
    struct arena *arena;
    size_t ended_without_start; /* Alerts that resolved although the recording never fired them. */
};

/* Both sides can run at the same time if each has its own `zones` and progress. */
struct replay_result replay_run(const struct replay *replay, enum side side,
                                struct template_zones zones, struct progress *p);
void replay_result_clear(struct replay_result *r);
struct str replay_recipient_name(const struct global_config *c, uint32_t recipient);
