/* Tests that overrides and silences are rejected if a field that restricts them is misnamed. For
 * bulk actions, see test_bulk_actions.c. */
#include "tests/unit/global/incident_world.h"

#define CONFIG \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}, {name: bob, notify: [{receiver: push}]}]\n" \
    "schedules: [{name: all, time_zone: UTC, layers: [{users: [ann]}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{schedule: all}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

#define OVERRIDE(more) \
    "/api/v1/schedules/all/overrides", "{\"user\":\"bob\",\"for\":\"8h\"," more "}"
#define SILENCE(more) \
    "/api/v2/silences", \
        "{\"startsAt\":\"2023-11-15T00:00:00Z\",\"endsAt\":\"2023-11-16T00:00:00Z\"," \
        "\"createdBy\":\"ann\",\"comment\":\"c\",\"matchers\":[{\"name\":\"a\",\"value\":\"b\"," \
        "\"isRegex\":false},{\"name\":\"env\",\"value\":\"prod\",\"isRegex\":false," more "}]}"

static uint64_t post(struct world *w, const char *path, const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = STR("ann")},
                                         .method = STR("POST"),
                                         .path = str_from(path),
                                         .content_type = STR("application/json"),
                                         .body = str_from(body)};
    world_step(w, &in);
    edges_confirm_mirrors(w);
    return in.request.id;
}

static void only_misnamed_restrictions_are_rejected(void **state UNUSED)
{
    static const struct {
        const char *path, *body;
        int status;
        const char *message;
    } cases[] = {
        {OVERRIDE("\"start\":\"2023-12-24 09:00\""), 400,
         "\\\"start\\\"; did you mean \\\"from\\\""},
        {OVERRIDE("\"startsAt\":1703408400"), 400, "startsAt"},
        {OVERRIDE("\"form\":\"2023-12-24 09:00\""), 400, "form"},
        {OVERRIDE("\"insteadOf\":\"ann\""), 400, "instead_of"},
        {OVERRIDE("\"ticket\":\"OPS-1\",\"created_at\":\"2023-11-14T22:00:00Z\""), 200, "bob"},
        {OVERRIDE("\"from\":\"2023-12-24 09:00\",\"start\":\"Sunday\""), 200, "2023-12-24T09:00"},
        {SILENCE("\"is_equal\":false"), 400, "is_equal"},
        {SILENCE("\"is_equal\":true"), 200, "silenceID"},
        {SILENCE("\"isequal\":false,\"operator\":\"!=\""), 200, "silenceID"},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        world_init_config(&w, "g1", CONFIG);
        assert_answer(&w, post(&w, cases[n].path, cases[n].body), cases[n].status,
                      cases[n].message);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_misnamed_restrictions_are_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
