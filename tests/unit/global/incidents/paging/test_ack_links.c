/* Tests the acknowledgement links in pages: which recipients get a key, and what the key gives
 * access to. */
#include "tests/unit/global/incident_world.h"

#include "common/core/model/ack_link_key.h"

#define CONFIG(users, web_url) \
    "receivers:\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: chat, webhook_configs: [{url: 'http://chat/'}]}\n" \
    "users: [{name: bob_b, notify: [{receiver: push}]}" users "]\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{role: primary}, {receiver: chat}], delay: 1h}]}\n" \
    "teams: [{name: root, escalation_policy: p, roles: {primary: bob_b}}]\n" web_url
#define PLAIN CONFIG("", "")

static char key[512];

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
}

/* Copies to `ret` the text between the given prefix and the next double quote in the most recent
 * page to `receiver`. */
static void read_link(const struct world *w, const char *receiver, const char *prefix, char *ret,
                      size_t size)
{
    ret[0] = '\0';
    for (size_t n = 0; n < w->sent.n; n++) {
        const char *at =
            strcmp(w->sent.v[n].url, receiver) == 0 ? strstr(w->sent.v[n].body, prefix) : NULL;

        if (at != NULL)
            (void)snprintf(ret, size, "%.*s", (int)strcspn(at + strlen(prefix), "\""),
                           at + strlen(prefix));
    }
}

static uint64_t request_with_key(struct world *w, const char *method, const char *id,
                                 const char *verb, const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    char path[128], query[sizeof(key) + 8];

    (void)snprintf(query, sizeof(query), "key=%s", key);
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s%s", id, verb);
    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .query = str_from(query),
                                         .method = str_from(method),
                                         .path = str_from(path),
                                         .body = str_from(body)};
    world_step(w, &in);
    edges_confirm_mirrors(w);
    return in.request.id;
}

static void only_a_page_to_one_person_has_a_key(void **state UNUSED)
{
    char link[512], want[128];
    struct world w;

    setup(&w, PLAIN);
    (void)snprintf(want, sizeof(want), "https://g1:9193/#/incidents/%s", newest(&w)->id);
    read_link(&w, "http://chat/", "\"url\":\"", link, sizeof(link));
    assert_string_equal(link, want);
    read_link(&w, "http://push/", "\"url\":\"", link, sizeof(link));
    assert_memory_equal(link, want, strlen(want));
    assert_memory_equal(link + strlen(want), "?key=", 5);
    assert_null(strchr(link, '_')); /* An underscore would be interpreted as Markdown. */
    world_clear(&w);

    setup(&w, CONFIG("", "web_url: https://tocsin.example.org/x/\n"));
    read_link(&w, "http://chat/", "\"url\":\"", link, sizeof(link));
    (void)snprintf(want, sizeof(want), "https://tocsin.example.org/x/#/incidents/%s",
                   newest(&w)->id);
    assert_string_equal(link, want);
    world_clear(&w);
}

static void a_key_can_view_and_acknowledge_its_incident(void **state UNUSED)
{
    struct world w;
    const char *id;

    setup(&w, PLAIN);
    id = newest(&w)->id;
    read_link(&w, "http://push/", "?key=", key, sizeof(key));
    assert_answer(&w, request_with_key(&w, "GET", id, "", ""), 200,
                  "\"you\":\"bob_b\",\"by_link\":true");
    assert_true(w.answers.v[w.answers.n - 1].uncached);
    assert_int_equal(newest(&w)->facts.shared.acks.n, 0);
    assert_answer(&w, request_with_key(&w, "POST", id, "/ack", "{\"comment\":\"on it\"}"), 200,
                  "true");
    assert_answer(&w, request_with_key(&w, "GET", id, "", ""), 200, "\"acked_by\":\"bob_b\"");
    assert_answer(&w, request_with_key(&w, "GET", id, "", ""), 200, "on it (via link)");
    assert_answer(&w, request_with_key(&w, "POST", id, "/unack", ""), 401,
                  "authentication required");
    assert_answer(&w, request_with_key(&w, "POST", id, "/resolve", ""), 401,
                  "authentication required");
    world_clear(&w);
}

/* Each error message must make sense to a user who opened the link on a phone. */
static void invalid_keys_are_rejected(void **state UNUSED)
{
    char good[sizeof(key)], id[INCIDENT_ID_N + 1];
    struct world w;

    setup(&w, PLAIN);
    memcpy(id, newest(&w)->id, sizeof(id));
    read_link(&w, "http://push/", "?key=", good, sizeof(good));
    for (size_t n = 0; n < strcspn(good, "-"); n += 7) { /* Try altered and truncated keys. */
        memcpy(key, good, sizeof(key));
        key[n] = key[n] == '1' ? '2' : '1';
        assert_answer(&w, request_with_key(&w, "POST", id, "/ack", ""), 403,
                      "this link is incomplete");
        key[n] = '\0';
        if (n > 0)
            assert_answer(&w, request_with_key(&w, "POST", id, "/ack", ""), 403,
                          "this link is incomplete");
    }
    memcpy(key, good, sizeof(key));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .name = "B");
    assert_string_not_equal(newest(&w)->id, id);
    assert_answer(&w, request_with_key(&w, "GET", newest(&w)->id, "", ""), 403,
                  "belongs to another incident");

    w.now.wall_ms += ACK_LINK_LIFETIME_MS;
    assert_answer(&w, request_with_key(&w, "GET", id, "", ""), 200, id);
    w.now.wall_ms += MS_PER_H;
    assert_answer(&w, request_with_key(&w, "POST", id, "/ack", ""), 403, "expired");
    w.now.wall_ms -= ACK_LINK_LIFETIME_MS;
    w.config_text = "receivers: [{name: chat, webhook_configs: [{url: 'http://chat/'}]}]\n"
                    "escalation_policies: [{name: p, steps: [{notify: [{receiver: chat}]}]}]\n"
                    "teams: [{name: root, escalation_policy: p}]\n";
    world_restart(&w);
    assert_answer(&w, request_with_key(&w, "POST", id, "/ack", ""), 403, "user bob_b was removed");
    assert_int_equal(incident_get(global_of_world(&w), str_from(id))->facts.shared.acks.n, 0);
    world_clear(&w);
}

/* A client that guesses keys is rate limited. A valid key from the same address still works. */
static void invalid_keys_are_rate_limited(void **state UNUSED)
{
    char good[sizeof(key)];
    struct world w;
    const char *id;

    setup(&w, PLAIN);
    id = newest(&w)->id;
    read_link(&w, "http://push/", "?key=", good, sizeof(good));
    memcpy(key, good, sizeof(key));
    assert_answer(&w, request_with_key(&w, "GET", id, "", ""), 200, id);
    key[strcspn(key, "-") - 1] ^= 1;
    for (int n = 0; n < 100; n++)
        assert_int_equal(world_status(&w, request_with_key(&w, "POST", id, "/ack", "")), 403);
    assert_answer(&w, request_with_key(&w, "POST", id, "/ack", ""), 429, "in a minute");
    memcpy(key, good, sizeof(key));
    assert_answer(&w, request_with_key(&w, "GET", id, "", ""), 200, id);
    key[strcspn(key, "-") - 1] ^= 1;
    advance(&w, MS_PER_MIN);
    assert_answer(&w, request_with_key(&w, "POST", id, "/ack", ""), 403, "incomplete");
    assert_int_equal(newest(&w)->facts.shared.acks.n, 0);
    world_clear(&w);
}

static void a_key_is_valid_for_exact_paths_only(void **state UNUSED)
{
    static const struct {
        const char *path;
        bool allowed;
    } cases[] = {
        {"/api/v1/incidents/0123456789abcdef01234567", true},
        {"/api/v1/incidents/0123456789abcdef01234567/ack", true},
        {"/api/v1/incidents/0123456789abcdef01234567/note", true},
        {"/api/v1/incidents/0123456789abcdef01234567/escalate", true},
        {"/api/v1/incidents/0123456789abcdef01234567/", false},
        {"/api/v1/incidents/0123456789abcdef01234567/resolve", false},
        {"/api/v1/incidents/0123456789abcdef01234567/ack/x", false},
        {"/api/v1/incidents/0123456789abcdef012345678", false},
        {"/api/v1/incidents/0123456789abcdef0123456g", false},
        {"/api/v1/incidents/012345", false},
        {"/api/v1/incidents", false},
        {"/-/reload", false},
        {"", false},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_int_equal(ack_link_allows_path(str_from(cases[n].path)), cases[n].allowed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_page_to_one_person_has_a_key),
        cmocka_unit_test(a_key_can_view_and_acknowledge_its_incident),
        cmocka_unit_test(invalid_keys_are_rejected),
        cmocka_unit_test(invalid_keys_are_rate_limited),
        cmocka_unit_test(a_key_is_valid_for_exact_paths_only),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
