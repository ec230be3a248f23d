/* Finds the runbook and the graph of an alert. Senders choose these URLs, so no node fetches them.
 *
 * Each function returns a complete http or https URL without credentials, or "". Characters that
 * could end a link in some markup are percent-encoded, so only "&" may need escaping. */
#pragma once

#include "common/core/model/notice.h"

#define ALERT_URL_BYTES_MAX 4000 /* A longer runbook or graph URL does not become a link. */

struct str alert_link_url(struct arena *a, struct str text);
/* Reads the annotation `runbook_url`, or else `runbook`. */
struct str alert_runbook_url(struct arena *a, struct labels annotations);
struct str alert_graph_url(struct arena *a, struct str generator_url);

/* These functions return the URL of the first alert that has one. They skip alerts whose name
 * differs from that of the first alert, because their links are about another problem. */
struct str alerts_runbook_url(struct arena *a, const struct notice_alert *alerts, size_t n);
struct str alerts_graph_url(struct arena *a, const struct notice_alert *alerts, size_t n);
