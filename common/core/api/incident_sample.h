/* Writes the API fields that say what an incident is about, for both tiers. They come from a sample
 * of its most important alerts, so their cost does not grow with the incident. */
#pragma once

#include "common/core/api/incident_query.h"
#include "common/core/page_text/alert_subject.h"

/* The alerts borrow their labels, annotations and URLs. */
struct incident_sample {
    struct notice_alert v[ALERT_SUBJECT_COMPARED_MAX];
    size_t n;
    bool has_more; /* An alert did not fit, so the caller can stop adding. */
};

/* Ignores another edge's copy of an alert that is already in the sample. */
void incident_sample_add(struct incident_sample *s, struct notice_alert alert);

/* Writes `subject` and `display_detail`. */
void incident_sample_put_subject(struct json_writer *w, const struct incident_sample *s,
                                 struct str title, struct str detail);
/* Writes `first_alert`, `runbook_urls` and `graph_url`, which lists omit. */
void incident_sample_put_context(struct json_writer *w, const struct incident_sample *s);
/* Writes the `subject` of any alert of the incident. */
void incident_sample_put_alert_subject(struct json_writer *w, const struct incident_sample *s,
                                       struct labels labels, struct labels annotations);
/* Works like incident_query_finds, but also searches the subject. */
bool incident_sample_matches(const struct incident_sample *s, const struct incident_query *q,
                             struct buf *text);
