/* Sends standby pages and retries them. */
#pragma once

#include "common/core/integrations/integration.h"

struct attempts;
struct edge;
struct edge_config;
struct out;
struct standby;
struct standby_incident;

/* Pages the incident's current step again, because it reopened after the resolved notification. */
void standby_page_again(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct now now, struct out *out);

/* False: the send was none of ours. */
bool standby_page_delivered(struct edge *e, struct standby *s, const struct engine_delivery *d,
                            struct now now, struct out *out);

/* One for each integration of each receiver that the incident's last step names. */
void standby_page_all(struct edge *e, struct standby *s, struct standby_incident *i, struct now now,
                      struct out *out);
/* out NULL: the engine ends. */
void standby_drop_pages(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct out *out);
/* Those that have not left yet. */
void standby_drop_unsent(struct edge *e, struct standby *s, struct standby_incident *i,
                         struct out *out);
int64_t standby_run_pages(struct edge *e, struct standby *s, struct now now, struct out *out);
/* What a message of that configuration is written with. */
struct integration_env standby_env(const struct edge *e, const struct edge_config *config);
/* What receivers' answers have taught is forgotten when the configuration, *config, or a secret
 * has changed. */
void standby_note_changes(const struct edge *e, const struct edge_config **config,
                          struct attempts *a);
/* A page is on its way, and the global nodes are to be told whether it has arrived. */
bool standby_is_sending(const struct standby *s, struct now now);
