/* `snitch`: this node says to a service outside that it is well, again and again, and keeps silent
 * as soon as it is not, or nobody is there to say it. The service then tells people, by ways that
 * do not lead through here: a dead man's switch. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/schema/schema.h"

struct http_config;
struct metrics;

struct snitch_config {
    struct str url; /* "": there is none */
    int64_t every_ms;
};
extern const struct config_section snitch_section;

struct snitch {            /* zeroed at first */
    uint64_t send_id;      /* under way; 0: nothing is */
    int64_t last_mono_ms;  /* when one was due last; 0: never */
    int64_t again_mono_ms; /* earlier than its interval later: that one has failed; 0: it has not */
    const char *why;       /* constant: why it keeps silent; NULL: it does not */
    bool failing;          /* the last one was not accepted */
    uint64_t accepted, failed, withheld;
};

int64_t snitch_next_ms(const struct snitch *s, const struct snitch_config *c); /* mono */
/* When it is due. why: what is wrong here, a constant; NULL: nothing. http is lent like the
 * configuration. Returns when to come again. */
int64_t snitch_run(struct snitch *s, const struct snitch_config *c, const struct http_config *http,
                   const char *why, struct now now, struct out *out);
/* False: the send was not the snitch's. */
bool snitch_delivered(struct snitch *s, const struct snitch_config *c,
                      const struct engine_delivery *d, struct now now, struct out *out);
void snitch_metrics(const struct snitch *s, const struct snitch_config *c, struct metrics *m);
