/* Runs a second instance of the global engine in virtual time, to find out who would be
 * paged. Like the engine itself, it performs no I/O, so it never sends anything.
 *
 * The instance is the only global node. Each site has one edge, which is always connected and has
 * assigned paging duty to it. Every commit succeeds and every receiver accepts every message, both
 * without delay. Requests to receivers are not built, so no secret or template file is needed.
 * Heartbeat monitors, shift notices and incidents about tocsin itself are disabled.
 *
 * Inputs apply at the current virtual time, which only dry_run_step and dry_run_advance change. The
 * callbacks must not call any function of this module. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"
#include "common/core/template/template.h"
#include "global/core/oncall/overrides.h"

struct dry_run;
struct global_options;
struct incident;
struct person;
struct policy;
struct position;
struct receiver;
struct receiver_integration;
struct report;
struct silence;
struct team;

/* A step of an escalation policy. The numbers start at 1. */
struct dry_run_position {
    const struct team *team; /* The owning team, or root once the owner's policy has ended. */
    const struct policy *policy;
    unsigned round, step;
};

/* The pointers into the configuration are valid as long as it is, and everything else only during
 * the callback. */
struct dry_run_page {
    int64_t wall_ms;
    const struct global *node;
    const struct incident *incident;
    struct str incident_id; /* Can be used again more than a day after the incident has resolved. */
    const struct team *team; /* The team that owns the incident. */
    struct dry_run_position at;
    const struct position *position; /* The same step in the form that the engine orders. */
    const struct person *user;       /* NULL if the page goes to a shared receiver. */
    const struct receiver *receiver;
    const struct receiver_integration *integration;
    const char *method; /* "call", "sms", or else the integration's name, such as "email". */
    struct str reason;  /* As in the history, for example "step" or "reopened". */
    bool low_urgency;
    /* The receiving service is still escalating an earlier page, so no one is notified again. */
    bool continues_open_page;
    uint64_t digest; /* The ID that all pages of one digest share, or 0 if the page went alone. */
};

struct dry_run_options {
    /* Always global_new. It is a parameter because this directory may not call global.c. */
    struct engine *(*new_engine)(const struct global_options *options);
    struct global_config *config; /* The dry run holds its own reference. */
    struct template_zones zones;
    int64_t start_wall_ms;
    bool skips_group_wait;
    /* Copied by dry_run_new. The overrides must be in the order in which they apply. */
    struct override_list overrides;
    const struct silence *const *silences;
    size_t silences_n;

    /* The callbacks are optional. */
    void (*on_page)(const struct dry_run_page *page, void *arg);
    /* Receives every decision of the engine. A LEDGER_PAGE_SENT row precedes each on_page call. */
    void (*on_decision)(const struct global *g, const struct ledger_row *row, void *arg);
    void *arg;
};

/* The state of an alert at a site. The strings are copied. */
struct dry_run_alert {
    struct str site;      /* Must satisfy identity_name_valid. It replaces any `site` label. */
    struct labels labels; /* Must be within the limits of sites/reported_alerts.h. */
    uint64_t fp; /* Identifies the alert at its site. If 0, the labels' fingerprint does. */
    bool resolved;
    struct str suppressed; /* Why the edge suppresses the alert, such as "silence:ID", or "". */
};

struct dry_run *dry_run_new(const struct dry_run_options *options);
void dry_run_free(struct dry_run *d); /* Accepts NULL. */

/* Runs the engine's next timer and returns true, if that timer is due by `until_wall_ms`. Otherwise
 * sets the clock to that time, unless it is in the past, and returns false. */
bool dry_run_step(struct dry_run *d, int64_t until_wall_ms);
/* Calls dry_run_step until it returns false. */
void dry_run_advance(struct dry_run *d, int64_t until_wall_ms);
int64_t dry_run_now(const struct dry_run *d);

/* Reports that an alert has fired, changed or resolved. Returns its incident, which is valid until
 * the next call that advances the time or applies an input. Returns NULL if the alert has no
 * incident, or if there are more than GLOBAL_STREAMS_MAX sites. */
const struct incident *dry_run_alert(struct dry_run *d, const struct dry_run_alert *alert);
/* Applies a batch from an edge's dry run (edge/core/dry_run.h). Do not also call dry_run_alert for
 * the same site. */
MUST_CHECK int dry_run_batch(struct dry_run *d, struct str site, struct str batch, struct err *err);
/* Returns the node's record of the alert, or NULL. It is valid for as long as an incident is. */
const struct report *dry_run_report(const struct dry_run *d, struct str site, uint64_t fp);

/* Acknowledges the message that was sent at `sent_wall_ms`, as its link does. Unlike
 * dry_run_acknowledge, this covers only the firings that the message named. */
void dry_run_answer(struct dry_run *d, struct str incident_id, struct str user,
                    int64_t sent_wall_ms);
/* These functions return false if the incident does not exist or is already resolved. */
bool dry_run_acknowledge(struct dry_run *d, struct str incident_id, struct str user);
bool dry_run_unacknowledge(struct dry_run *d, struct str incident_id, struct str user);
bool dry_run_resolve(struct dry_run *d, struct str incident_id, struct str user);

/* Returns the simulated node, for queries such as incident_get. */
const struct global *dry_run_node(const struct dry_run *d);
/* Returns the step that the incident has taken last. It must have taken one. */
struct dry_run_position dry_run_position_of(const struct global *g, const struct incident *i);
