/* Implements the `snitch` setting, a dead man's switch. While this node is healthy, it regularly
 * pings an external service. If the node is unhealthy or down, the pings stop, and the service
 * alerts people through channels that do not depend on tocsin. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/schema/schema.h"

struct http_config;
struct metrics;

struct snitch_config {
    struct str url; /* "" if no snitch is configured */
    int64_t every_ms;
};
extern const struct config_section snitch_section;

struct snitch {            /* Initialize it with zeros. */
    uint64_t send_id;      /* the request in flight, or 0 */
    int64_t last_mono_ms;  /* when the last ping was due; 0 if never */
    int64_t again_mono_ms; /* time of the early retry after a failed ping, or 0 */
    const char *why;       /* why pings are withheld (a string constant); NULL if they are not */
    bool failing;          /* the last ping was not accepted */
    uint64_t accepted, failed, withheld;
};

/* Returns the monotonic time at which the next ping is due. */
int64_t snitch_next_ms(const struct snitch *s, const struct snitch_config *c);
/* Sends a ping, unless the node is unhealthy. Call it when a ping is due. `why` is a string
 * constant that describes the problem, or NULL if the node is healthy. `http` is borrowed for the
 * lifetime of the configuration. Returns when to call it again. */
int64_t snitch_run(struct snitch *s, const struct snitch_config *c, const struct http_config *http,
                   const char *why, struct now now, struct out *out);
/* Handles the result of a request. Returns false if the request was not a snitch ping. */
bool snitch_delivered(struct snitch *s, const struct snitch_config *c,
                      const struct engine_delivery *d, struct now now, struct out *out);
void snitch_metrics(const struct snitch *s, const struct snitch_config *c, struct metrics *m);
