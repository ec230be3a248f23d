/* A client on a loop of its own, for tests of what leaves: sends requests and keeps what comes
 * back.
 */
#pragma once

#include "common/io/client/client.h"
#include "common/io/sys/loop.h"

#define ASKER_PATIENCE_MS 30000
#define ASKER_RESULTS_MAX 64

struct asked {
    uint64_t id;
    enum client_outcome outcome;
    bool timed_out, elsewhere;
    int status;
    char body[4096], error[256];
};

struct asker {
    struct loop *loop;
    struct client *client;
    uint64_t next_id;
    struct asked results[ASKER_RESULTS_MAX];
    size_t n; /* results so far */
};

struct asker *asker_new(const struct client_options *opt /* may be NULL */);
void asker_free(struct asker *a); /* the servers on its loop must be gone */

/* r's id and, where it is 0, time-out are filled in. Returns the id. */
uint64_t asker_send(struct asker *a, struct client_request r);
void asker_wait(struct asker *a, size_t n); /* until there are n results */
/* One request and its result; forgets all results of before. Lent until the next call. */
const struct asked *asker_ask(struct asker *a, struct client_request r);
void asker_stats(const struct asker *a, struct client_stats *ret);
