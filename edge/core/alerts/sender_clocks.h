/* Detects alert senders whose clock may be wrong, and reports them in the log and in metrics. */
#pragma once

#include "common/base/now.h"

struct alert;
struct alert_input;
struct api_post;
struct edge;
struct findings;
struct edge_senders;
struct engine_request;
struct metrics;
struct out;

struct edge_senders *edge_senders_new(void);

/* Marks the alerts of a POST as coming from Prometheus if its User-Agent says so. alert_read needs
 * this to interpret their timestamps. */
void edge_senders_identify(const struct engine_request *r, struct api_post *post);
/* Counts and logs the posted alert `in` if its timestamps look wrong. Call it right after `in` has
 * been applied to `a`. */
void edge_senders_report(struct edge *e, const struct engine_request *r,
                         const struct alert_input *in, const struct alert *a, struct now now,
                         struct out *out);
void edge_senders_metrics(const struct edge *e, struct metrics *m, struct now now);
/* Adds a note for each Prometheus server whose clock is ahead. `node` names this edge. */
void edge_senders_findings(const struct edge *e, const char *node, struct now now,
                           struct findings *f);
