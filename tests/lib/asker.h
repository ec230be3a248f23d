/* A test client with its own event loop, for testing outgoing requests. It sends requests and
 * records the results. */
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
    size_t n; /* Number of results received so far. */
};

struct asker *asker_new(const struct client_options *opt /* May be NULL. */);
void asker_free(struct asker *a); /* Frees the client. Free all servers that use its loop first. */

/* Sends a request and returns its id. Assigns the id, and sets a default timeout if the request's
 * timeout is 0. */
uint64_t asker_send(struct asker *a, struct client_request r);
void asker_wait(struct asker *a, size_t n); /* Runs the loop until there are n results. */
/* Discards all earlier results, sends one request and waits for its result. The result is valid
 * until the next call. */
const struct asked *asker_ask(struct asker *a, struct client_request r);
void asker_stats(const struct asker *a, struct client_stats *ret);
