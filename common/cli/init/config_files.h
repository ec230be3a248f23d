/* Generates the commented configuration files of "tocsinctl init". Each function appends the whole
 * content of one file. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/init/plan.h"

void init_global_yml(struct buf *b, const struct plan *p);
void init_web_yml(struct buf *b, const struct plan *p, const struct plan_node *global,
                  const char *password_hash);
void init_alertmanager_yml(struct buf *b, const struct plan *p);
void init_federation_yml(struct buf *b, const struct plan *p, const struct plan_node *edge);
/* Generates the `alerting` block for the Prometheus servers of a site. They send to the edges of
 * `edges_site`, which is the same site or its hub. */
void init_prometheus_yml(struct buf *b, const struct plan *p, const char *site,
                         const char *edges_site);
void init_watchdog_rules_yml(struct buf *b);
/* Generates the defaults of tocsinctl. `directory` is the absolute path of the setup. */
void init_tocsinctl_yml(struct buf *b, const struct plan *p, const char *directory);
