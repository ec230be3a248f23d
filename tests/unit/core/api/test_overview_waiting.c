/* Tests the limit on requests that wait for an overview. */
#include "common/core/api/overview/overview.h"
#include "tests/lib/test.h"

static struct overviews *overviews;

static uint64_t version(void *arg UNUSED)
{
    return 1;
}

/* Passes the request on but never runs a walk, so accepted requests keep waiting. */
static int64_t step(struct engine *e UNUSED, const struct engine_input *in, struct out *out)
{
    overviews_request(overviews, &in->request, false, MATCHER_FALLBACK, STR("boot"), in->now, out);
    return TIME_NEVER;
}

/* Returns the status of the response, or 0 if the request is waiting. */
static int request(uint64_t id)
{
    static const struct engine_ops ops = {.step = step};
    struct engine e = {.ops = &ops};
    struct engine_input in = {.kind = ENGINE_REQUEST, .request = {.id = id, .query = STR("")}};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct engine_output o = engine_step(&e, &in, a);

    return o.replies_n > 0 ? o.replies[0].status : 0;
}

static void the_limit_applies_to_requests_for_the_same_query(void **state UNUSED)
{
    overviews = overviews_new(&(struct overview_source){.version = version});
    for (uint64_t id = 1; id <= OVERVIEW_WAITING_MAX; id++)
        assert_int_equal(request(id), 0);
    assert_int_equal(request(OVERVIEW_WAITING_MAX + 1), 503);
    overviews_gone(overviews, 1);
    assert_int_equal(request(OVERVIEW_WAITING_MAX + 2), 0);
    overviews_free(overviews);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_limit_applies_to_requests_for_the_same_query)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
