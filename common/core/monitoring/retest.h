/* Sends a test notification to an integration whose last delivery has failed. The status check
 * reports that failure until the same node delivers to the integration, which may not happen for
 * days. The test is tried once, and the response to the request has its result. */
#pragma once

#include "common/core/notify/outbox.h"

#define RETEST_WAIT_MS (20 * MS_PER_S)
#define RETESTS_MAX 10 /* The number of tests that can be in progress at a node. */

extern const struct outbox_kind retest_kind;

struct retest {
    /* The sets in which the node records failures. The second one may be NULL. */
    struct outages *outages[2];
    void *config; /* The current configuration, which owns `receiver`. */
    struct str entry;
    const struct receiver *receiver; /* NULL if the configuration has none for the entry. */
    const struct user *user;         /* NULL for a shared receiver. */
    struct str external_url;         /* It must stay valid as long as the outbox. */
    struct str web_url;              /* If "", the message links to the external URL. */
};

/* Returns the entry that the body of the request names, or "". */
struct str retest_entry(const struct engine_request *r, struct arena *a);
/* Responds to the request, immediately or when the test ends. `o` must be of retest_kind. */
void retest_start(struct outbox *o, const struct retest *t, const struct engine_request *r,
                  struct now now, struct out *out);
