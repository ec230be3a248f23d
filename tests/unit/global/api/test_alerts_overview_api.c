/* Tests the endpoints that the web interface polls on a global node, including their ETags. */
#include "tests/unit/global/incident_world.h"

struct response {
    int status;
    char tag[100], body[8000];
};

/* Sends a GET request and runs the engine until it responds, which may take several steps. The
 * result is valid until the next call. */
static const struct response *get_view(struct world *w, const char *path, const char *query,
                                       const char *tag)
{
    static struct response response;
    struct engine_input in = {.kind = ENGINE_REQUEST};
    uint64_t id = w->next_request++;

    response = (struct response){0};
    in.request = (struct engine_request){.id = id,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = STR("ann")},
                                         .method = STR("GET"),
                                         .path = str_from(path),
                                         .query = str_from(query),
                                         .if_none_match = str_from(tag)};
    for (size_t n = 0; n < 100 && response.status == 0; n++) {
        struct engine_output o;

        in.now = w->now;
        o = engine_step(w->engine, &in, w->arena);
        world_record_output(w, &o);
        for (size_t i = 0; i < o.replies_n; i++) {
            const struct engine_reply *r = &o.replies[i];

            if (r->request_id != id)
                continue;
            response.status = r->status;
            (void)snprintf(response.body, sizeof(response.body), STR_FMT, STR_ARG(r->body));
            for (size_t k = 0; k < ENGINE_REPLY_HEADERS_MAX && r->headers[k].name != NULL; k++) {
                if (strcmp(r->headers[k].name, "ETag") == 0)
                    (void)snprintf(response.tag, sizeof(response.tag), STR_FMT,
                                   STR_ARG(r->headers[k].value));
            }
        }
        arena_reset(w->arena);
        in = (struct engine_input){.kind = ENGINE_TICK};
    }
    return &response;
}

static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(w, ams_e1, UUID_B, .seq = 1, .suppressed = "silence:1b9c");
}

static void alerts_of_all_sites_are_counted(void **state)
{
    static const char *const path = "/api/tocsin/v1/alerts";
    struct world w;

    (void)state;
    setup(&w);
    assert_contains(get_view(&w, path, "", "")->body,
                    "{\"v\":1,\"alerts\":2,\"active\":1,\"matching_groups\":1,\"groups\":["
                    "{\"labels\":{\"alertname\":");
    assert_contains(get_view(&w, path, "", "")->body, "\"suppressed\":\"silence:1b9c\"}");
    assert_contains(get_view(&w, path, "by=site", "")->body, "\"matching_groups\":2,");
    assert_contains(get_view(&w, path, "filter=site%3D%22ams1%22", "")->body, "\"alerts\":1,");
    assert_contains(get_view(&w, path, "silenced=false", "")->body, "\"alerts\":1,\"active\":1,");
    assert_contains(get_view(&w, path, "receiver=nobody", "")->body, "\"alerts\":0,");
    assert_contains(
        get_view(&w, "/api/tocsin/v1/labels", "name=site", "")->body,
        "\"values\":[{\"text\":\"ams1\",\"alerts\":1},{\"text\":\"fra1\",\"alerts\":1}]");
    assert_int_equal(get_view(&w, path, "filter=x", "")->status, 400);
    world_clear(&w);
}

static void an_unchanged_view_returns_304(void **state)
{
    static const char *const paths[] = {"/api/tocsin/v1/alerts", "/api/v1/incidents",
                                        "/api/v1/silences", "/api/v1/teams"};
    struct world w;
    char tag[100];

    (void)state;
    setup(&w);
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        (void)snprintf(tag, sizeof(tag), "%s", get_view(&w, paths[i], "", "")->tag);
        assert_int_equal(get_view(&w, paths[i], "", tag)->status, 304);
        assert_string_equal(get_view(&w, paths[i], "", tag)->body, "");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2 + i, .suppressed = i % 2 == 0 ? "muted:night" : "");
        assert_int_equal(get_view(&w, paths[i], "", tag)->status, 200);
    }
    /* This response has no ETag because it contains relative times. */
    assert_string_equal(get_view(&w, "/api/v1/sites", "", "")->tag, "");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alerts_of_all_sites_are_counted),
        cmocka_unit_test(an_unchanged_view_returns_304),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
