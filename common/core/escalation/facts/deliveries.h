/* Tracks which pages of an incident reached their recipient. A provider can accept a page and
 * report later that it was not delivered, so an accepted page counts as delivered only until such a
 * report arrives.
 *
 * The report can arrive at any node, before or after the acceptance, and even after the page's step
 * has ended. Both facts are therefore kept in one record per page, which is stored and mirrored
 * with the incident. A record's flags are never cleared, and a full list drops its oldest record,
 * so all nodes agree regardless of the order of arrival. Pages to receivers that never send
 * delivery reports need no record, because one flag per round is enough for them.
 *
 * A delivery is outdated if the resolved notification has followed it, or if its recipient has gone
 * off call. An outdated delivery does not compensate for a later page that fails. */
#pragma once

#include "common/core/escalation/facts/step_pages.h"

#define DELIVERIES_MAX 128 /* Limit per incident. The oldest record is dropped first. */

struct delivery {
    uint64_t page; /* Hash of the page's key. */
    /* Sort key. A new record sorts after all records that its node already has. */
    uint64_t order;
    FACT char *target;
    struct reason reason;
    /* Escalation position when the page was accepted. Until it is accepted, the position when the
     * provider reported on it. */
    unsigned run, phase, round;
    int step;
    /* Index of the integration in the receiver. Valid only if `accepted` is set. */
    unsigned integration;
    bool accepted;
    bool failed;           /* The provider reported that the page reached no one. */
    bool busy;             /* The page failed because the line was busy. */
    bool handled;          /* The paging node has reacted to the failure. */
    bool confirmed;        /* The provider reported that the text message was delivered. */
    bool outdated;         /* The resolved notification was sent after this page. */
    int64_t known_mono_ms; /* When this process first learned of the failure. Not stored. */
};

/* A flag that applies to one round of the policy. It expires when the next round begins. */
struct round_flag {
    bool set;
    unsigned phase, round;
};

struct deliveries {
    FACT_LIST(FACT struct delivery);
    /* A receiver that does not report deliveries has accepted a page of the policy in this
     * round. */
    FACT struct round_flag reached;
};

bool round_has_flag(const struct incident_facts *f, struct round_flag flag);
bool delivery_is_in_round(const struct incident_facts *f, const struct delivery *d);
bool delivery_is_for_step_page(const struct incident_facts *f, const struct delivery *d,
                               const struct step_page *page);
/* Returns whether the step page was rejected, or was accepted and then reported as undelivered. */
bool step_page_reached_nobody(const struct incident_facts *f, const struct step_page *page);
/* Returns whether the target was paged in this run and all those pages were reported as
 * undelivered. Outdated deliveries are ignored. */
bool deliveries_target_failed(const struct incident_facts *f, struct str target);
/* Returns whether pages were sent to this integration of the target and all of them were reported
 * as undelivered. Outdated deliveries are ignored. */
bool deliveries_integration_failed(const struct incident_facts *f, const char *target,
                                   size_t integration);
/* Returns whether the provider has reported the outcome of the latest page to this integration. */
bool deliveries_latest_has_ended(const struct incident_facts *f, const char *target,
                                 size_t integration);
/* Return whether any page of the current round or run has reached its recipient. */
bool deliveries_round_reached(const struct incident_facts *f);
bool deliveries_run_reached(const struct incident_facts *f);
bool deliveries_target_reached(const struct incident_facts *f, struct str target);
