/* Sends standby pages and retries them. */
#pragma once

#include "common/core/notify/outbox.h"

struct edge;
struct out;
struct standby;
struct standby_incident;

extern const struct outbox_kind standby_page_kind;

/* Pages the incident's current step again, because it reopened after the resolved notification. */
void standby_page_again(struct edge *e, struct standby *s, struct standby_incident *i,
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
/* A page is on its way, and the global nodes are to be told whether it has arrived. */
bool standby_is_sending(const struct standby *s, struct now now);
