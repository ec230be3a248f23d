/* A test client with its own event loop, for testing outgoing requests. It sends requests and
 * records the results. */
#pragma once

#include "common/io/client/client.h"
#include "common/io/sys/loop.h"

#define TEST_CLIENT_TIMEOUT_MS 30000
#define TEST_CLIENT_RESULTS_MAX 64

struct test_client_result {
    uint64_t id;
    enum client_outcome outcome;
    bool timed_out, elsewhere;
    int status;
    char body[4096], error[256];
};

struct test_client {
    struct loop *loop;
    struct client *client;
    uint64_t next_id;
    struct test_client_result results[TEST_CLIENT_RESULTS_MAX];
    size_t n; /* Number of results received so far. */
};

struct test_client *test_client_new(const struct client_options *opt /* May be NULL. */);
void test_client_free(
    struct test_client *a); /* Frees the client. Free all servers that use its loop first. */

/* Sends a request and returns its id. Assigns the id, and sets a default timeout if the request's
 * timeout is 0. */
uint64_t test_client_send(struct test_client *a, struct client_request r);
void test_client_wait(struct test_client *a,
                      size_t n); /* Runs the loop until there are n results. */
/* Discards all earlier results, sends one request and waits for its result. The result is valid
 * until the next call. */
const struct test_client_result *test_client_request(struct test_client *a,
                                                     struct client_request r);
void test_client_stats(const struct test_client *a, struct client_stats *ret);
