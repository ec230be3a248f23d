/* Counts the firing alerts of each alertname and limits their number, like Alertmanager's
 * --alerts.per-alertname-limit. An alert without that label is counted under "". */
#pragma once

#include "common/base/str.h"

struct alert_limit;
struct metrics;

/* Creates the limit. If max ≤ 0, there is no limit and NULL is returned, which every function
 * except alert_limit_reject accepts. If by_name is set, the metric of rejected alerts has an
 * alertname label. */
struct alert_limit *alert_limit_new(int64_t max, bool by_name);
void alert_limit_free(struct alert_limit *l);

/* Increments the alertname's firing count if `fires` is true, and decrements it otherwise. */
void alert_limit_count(struct alert_limit *l, struct str alertname, bool fires);
bool alert_limit_admits(const struct alert_limit *l, struct str alertname);
/* Counts a rejected alert. Returns the number of rejections for this alertname, including this one.
 * If too many alertnames are tracked already, returns the total for all alertnames instead. */
uint64_t alert_limit_reject(struct alert_limit *l, struct str alertname);
void alert_limit_metrics(const struct alert_limit *l, struct metrics *m);
