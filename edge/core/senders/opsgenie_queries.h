/* The read-only endpoints of Opsgenie's API. A key shows only its own alerts and heartbeats. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct edge;

/* Returns the labels that heartbeat monitors match a ping against. */
struct labels sender_ping_labels(struct str sender, struct str heartbeat, struct arena *a);

void sender_serve_opsgenie_request(struct edge *e, const struct engine_request *r, struct now now,
                                   struct out *out);
void sender_serve_opsgenie_alert(struct edge *e, const struct engine_request *r, struct now now,
                                 struct out *out);
void sender_serve_opsgenie_heartbeats(struct edge *e, const struct engine_request *r,
                                      struct now now, struct out *out);
void sender_serve_opsgenie_list(struct edge *e, const struct engine_request *r, struct now now,
                                struct out *out);
