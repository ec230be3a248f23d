#include "tests/lib/test_client.h"

#include "tests/lib/test.h"

#include <stdlib.h>

static void copy(char *to, size_t size, struct str s)
{
    snprintf(to, size, STR_FMT, STR_ARG(s));
}

static void on_done(const struct client_result *r, void *arg)
{
    struct test_client *a = arg;
    struct test_client_result *to = &a->results[a->n++];

    assert_true(a->n <= TEST_CLIENT_RESULTS_MAX);
    to->id = r->id;
    to->outcome = r->outcome;
    to->timed_out = r->timed_out;
    to->elsewhere = r->other_resource;
    to->status = r->status;
    copy(to->body, sizeof(to->body), r->body);
    copy(to->error, sizeof(to->error), str_from(r->error));
}

struct test_client *test_client_new(const struct client_options *opt)
{
    struct test_client *a = xcalloc(1, sizeof(*a));
    struct err err;

    assert_int_equal(loop_new(&a->loop), 0);
    loop_enter(a->loop);
    if (client_new(a->loop, opt, &a->client, &err, on_done, a) < 0)
        fail_msg("%s", err.text);
    return a;
}

void test_client_free(struct test_client *a)
{
    client_free(a->client);
    loop_free(a->loop);
    free(a);
}

uint64_t test_client_send(struct test_client *a, struct client_request r)
{
    struct err err;

    r.id = ++a->next_id;
    if (r.timeout_ms == 0)
        r.timeout_ms = TEST_CLIENT_TIMEOUT_MS;
    loop_enter(a->loop);
    if (client_send(a->client, &r, &err) < 0)
        fail_msg("%s", err.text);
    return r.id;
}

void test_client_wait(struct test_client *a, size_t n)
{
    int64_t start = loop_enter(a->loop).mono_ms;

    while (a->n < n) {
        loop_step(a->loop);
        assert_true(loop_enter(a->loop).mono_ms - start < TEST_CLIENT_TIMEOUT_MS);
    }
}

const struct test_client_result *test_client_request(struct test_client *a, struct client_request r)
{
    a->n = 0;
    test_client_send(a, r);
    test_client_wait(a, 1);
    return &a->results[0];
}

void test_client_stats(const struct test_client *a, struct client_stats *ret)
{
    client_stats_get(a->client, ret);
}
