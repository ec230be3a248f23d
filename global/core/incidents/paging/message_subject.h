/* Chooses the alerts, the sites and the title that a message about an incident shows.
 *
 * M9: a message leads with the unanswered firings, and only counts the suppressed ones. It names
 * suppressed alerts only if it has no others, as after a request (R7) or a forced resolve. */
#pragma once

#include "common/core/model/notice.h"
#include "common/core/page_text/answer_caveats.h"

#define PAGE_ALERTS_MAX 30 /* Limit per message. Further alerts are only counted. */

struct global;
struct incident;
struct report;

struct listed_reports {
    const struct report *v[PAGE_ALERTS_MAX];
    size_t n;
    size_t total; /* Includes the reports that did not fit. */
};

/* An alert that several edges of a site report appears once. The reports are borrowed. */
struct message_subject {
    struct listed_reports named, suppressed;
    size_t expired_n;
    /* The first `new_n` named alerts are new. It is 0 unless the page is about new alerts. */
    size_t new_n;
    int64_t new_since_wall_ms;
    struct unanswered_alerts unanswered; /* Set only for NOTICE_ACKNOWLEDGED. */
    struct str title;
    const struct str *sites;
    size_t sites_n;
    size_t recovered_sites_n; /* These sites are not in `sites`. */
};

/* Reads the event, reason and step of `page`. The title and the sites are allocated in the arena.
 */
struct message_subject message_subject_of(const struct global *g, const struct incident *i,
                                          const struct notice_page *page, struct arena *a);
/* Copies the alerts, because reports can change while a message is in flight. */
struct notice_alert *listed_reports_copy(const struct listed_reports *l, struct arena *a);

/* Returns the title and detail as pages show them, for other messages about the incident. */
struct str incident_shown_title(const struct incident *i, struct arena *a);
/* Returns the sentences about what the incident's answers do not cover or end, or "". */
struct str incident_unanswered_text(const struct global *g, const struct incident *i,
                                    struct arena *a);
