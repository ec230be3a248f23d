/* Tests how a global node compares an edge's digest with its own reports. */
#include "tests/unit/global/fixture.h"

struct sums {
    uint64_t v[256];
};

static uint64_t send_digest(struct world *w, const struct sums *s, uint64_t epoch, uint64_t high)
{
    struct buf b;
    uint64_t id;

    buf_init(&b, 0);
    buf_add_fmt(&b,
                "{\"v\":1,\"stream\":\"" UUID_A
                "\",\"epoch\":%lu,\"high\":%lu,\"settled\":true,\"buckets\":[",
                epoch, high);
    for (size_t i = 0; i < 256; i++)
        buf_add_fmt(&b, "%s\"%016lx\"", i > 0 ? "," : "", s->v[i]);
    buf_add_fmt(&b, "]}");
    id = world_post(w, fra_e1, "digests", b.p);
    buf_clear(&b);
    return id;
}

static void test_digest_reports_a_match_or_the_differing_buckets(void **state)
{
    struct sums s = {{0}};
    struct world w;

    (void)state;
    world_init(&w);
    assert_answer(&w, send_digest(&w, &s, 1, 0), 200, "\"match\":true"); /* Both sides are empty. */
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 0x107, "firing");
    (void)world_send_row(&w, fra_e1, UUID_A, 2, 0x207, "firing");
    (void)world_send_row(&w, fra_e1, UUID_A, 3, 0x107, "resolved");
    s.v[7] = hash_mix(0x207, 2);
    assert_answer(&w, send_digest(&w, &s, 1, 3), 200, "{\"v\":1,\"match\":true,\"totals\":true}");
    s.v[7] += hash_mix(0x107, 1);
    s.v[9] = 1;
    assert_answer(&w, send_digest(&w, &s, 1, 3), 200,
                  "\"match\":false,\"have\":{\"7\":[[\"0000000000000207\",1,2]],\"9\":[]}}");
    /* Digests are not compared while rows are still in transit. */
    assert_answer(&w, send_digest(&w, &s, 1, 4), 200, "\"match\":null");
    assert_answer(&w, send_digest(&w, &s, 2, 3), 200, "\"match\":null");
    (void)world_batch(&w, fra_e1, UUID_A, 1, "live", true, 9, 9, "", "[9,9]");
    assert_answer(&w, send_digest(&w, &s, 1, 3), 200, "\"match\":null");
    world_clear(&w);
}

/* The edge's database was wiped, so its new epoch has no rows yet. The response lists the reports
 * left from the previous epoch. */
static void test_new_empty_epoch_lists_the_old_reports(void **state)
{
    struct sums s = {{0}};
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 0x107, "firing");
    assert_answer(&w, send_digest(&w, &s, 2, 0), 200,
                  "\"have\":{\"7\":[[\"0000000000000107\",1,1]]}");
    world_clear(&w);
}

static void test_response_lists_at_most_16_buckets(void **state)
{
    struct sums s = {{0}};
    struct world w;
    uint64_t id;

    (void)state;
    world_init(&w);
    for (size_t i = 0; i < 256; i++)
        s.v[i] = 1;
    id = send_digest(&w, &s, 1, 0);
    assert_answer(&w, id, 200, "\"15\":[]}}");
    assert_null(strstr(world_answer(&w, id)->body, "\"16\""));
    world_clear(&w);
}

static void test_total_can_only_confirm_a_match(void **state UNUSED)
{
    struct world w;
    char body[200];

    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 0x107, "firing");
    (void)world_send_row(&w, fra_e1, UUID_A, 2, 0x208, "firing");
    for (uint64_t error = 0; error < 2; error++) {
        (void)snprintf(body, sizeof(body),
                       "{\"v\":1,\"stream\":\"" UUID_A
                       "\",\"epoch\":1,\"high\":2,\"total\":\"%016lx\"}",
                       hash_mix(0x107, 1) + hash_mix(0x208, 2) + error);
        assert_answer(&w, world_post(&w, fra_e1, "digests", body), 200,
                      error == 0 ? "\"match\":true" : "\"match\":null");
    }
    world_clear(&w);
}

static void test_malformed_digests_are_rejected(void **state)
{
    static const char *const bodies[] = {
        "{\"v\":1,\"stream\":\"" UUID_A "\"}",
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"buckets\":[\"0\"]}",
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"buckets\":7}",
    };
    struct world w;

    (void)state;
    world_init(&w);
    for (size_t i = 0; i < ARRAY_SIZE(bodies); i++)
        assert_answer(&w, world_post(&w, fra_e1, "digests", bodies[i]), 400, "bad_request");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_digest_reports_a_match_or_the_differing_buckets),
        cmocka_unit_test(test_new_empty_epoch_lists_the_old_reports),
        cmocka_unit_test(test_response_lists_at_most_16_buckets),
        cmocka_unit_test(test_total_can_only_confirm_a_match),
        cmocka_unit_test(test_malformed_digests_are_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
