/* Tests that each page through an SMS gateway can be acknowledged with a code of its own. */
#include "tests/unit/global/incident_world.h"

#include "common/core/integrations/services/sms_code.h"

#define SECRET "0123456789abcdef"
#define CODE_N (1 + SMS_CODE_DIGITS)
#define CONFIG \
    "receivers: [{name: sms, digest: false, request_configs: [{url: 'http://modem/',\n" \
    "  body: '{{ .SMS.Text }}', sms: {to: '+491711', code_prefix: G,\n" \
    "  callback_secret: " SECRET "}}]}]\n" \
    "teams: [{name: root, escalation_policy: all}]\n" \
    "escalation_policies: [{name: all, steps: [{notify: [{receiver: sms}], delay: 30m}]}]\n"

static void send_pages(struct world *w, unsigned count, struct arena *a)
{
    world_init_config(w, "g1", CONFIG);
    grant(w, fra_e1, UUID_A);
    for (unsigned n = 1; n <= count; n++)
        SEND_ALERT(w, fra_e1, UUID_A, .seq = n, .fp = n, .episode = n,
                   .name = arena_fmt(a, "Down%u", n).p);
    for (int ms = 0; ms < 50; ms++) {
        deliver_all(w);
        advance(w, 1);
    }
    assert_int_equal(w->sent.n, count);
}

static void reply(struct world *w, const char *code, struct arena *a)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){
        .id = w->next_request++,
        .listener = LISTENER_WEB,
        .method = STR("POST"),
        .path = STR("/api/v1/sms"),
        .body = arena_fmt(a, "secret=" SECRET "&from=491711&text=%.*s", CODE_N, code)};
    world_step(w, &in);
    edges_confirm_mirrors(w);
    deliver_all(w);
}

static void simultaneous_pages_have_different_codes(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;

    send_pages(&w, 100, a);
    for (size_t n = 0; n < w.sent.n; n++) {
        for (size_t k = 0; k < n; k++)
            assert_memory_not_equal(w.sent.v[k].body, w.sent.v[n].body, CODE_N);
    }
    world_clear(&w);
}

/* Moves two pages within their second until they share a code, as pages from two nodes can. */
static uint32_t make_codes_collide(struct incident *x, struct incident *y)
{
    struct message_fact *first = unconst(x->facts.messages.v),
                        *second = unconst(y->facts.messages.v);
    int64_t from_ms = first->sent_wall_ms / MS_PER_S * MS_PER_S;

    for (int64_t n = 0;; n++) {
        uint32_t value;

        first->sent_wall_ms = from_ms + n / MS_PER_S;
        second->sent_wall_ms = from_ms + n % MS_PER_S;
        value = sms_code_value(incident_id(x), first->sent_wall_ms);
        if (value == sms_code_value(incident_id(y), second->sent_wall_ms))
            return value;
    }
}

static void pages_that_share_a_code_get_spare_codes(void **state UNUSED)
{
    const struct sms_code_key key = {STR("G"), STR(SECRET), STR("491711")};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct incident *x, *y;
    const char *offer;
    struct world w;

    send_pages(&w, 3, a);
    advance(&w, MS_PER_S);
    x = incident_first(global_of_world(&w));
    y = incident_next(x);
    reply(&w, sms_code_encode(&key, make_codes_collide(x, y), a).p, a);
    assert_false(incident_acked(x) || incident_acked(y));
    assert_int_equal(w.sent.n, 4);
    offer = w.sent.v[3].body;
    assert_non_null(strstr(offer, " Down1"));
    assert_non_null(strstr(offer, " Down2"));
    assert_null(strstr(offer, " Down3"));
    reply(&w, strstr(offer, " Down2") - CODE_N, a);
    assert_false(incident_acked(x));
    assert_true(incident_acked(y));
    world_clear(&w);
}

static void archive_first_incident(struct world *w, uint64_t seq)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq, .fp = 1, .episode = 1, .name = "Down1",
               .state = "resolved");
    for (int minutes = 0; minutes < 20; minutes++) {
        advance_with_duty(w, fra_e1, UUID_A, MS_PER_MIN);
        deliver_all(w);
    }
    assert_ptr_not_equal(active_first(global_of_world(w)), incident_first(global_of_world(w)));
}

static void the_code_of_an_archived_incident_is_recognized(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;

    send_pages(&w, 1, a);
    archive_first_incident(&w, 2);
    reply(&w, w.sent.v[0].body, a);
    assert_contains(last_page(&w)->body, "already resolved");
    world_clear(&w);
}

static void a_code_that_is_shared_with_an_archived_incident_has_a_spare(void **state UNUSED)
{
    const struct sms_code_key key = {STR("G"), STR(SECRET), STR("491711")};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct incident *x, *y;
    uint32_t shared;
    struct world w;

    send_pages(&w, 2, a);
    x = incident_first(global_of_world(&w));
    y = incident_next(x);
    shared = make_codes_collide(x, y);
    archive_first_incident(&w, 3);
    reply(&w, sms_code_encode(&key, shared, a).p, a);
    assert_false(incident_acked(y));
    assert_contains(last_page(&w)->body, " Down2");
    reply(&w, strstr(last_page(&w)->body, " Down2") - CODE_N, a);
    assert_true(incident_acked(y));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(simultaneous_pages_have_different_codes),
        cmocka_unit_test(pages_that_share_a_code_get_spare_codes),
        cmocka_unit_test(the_code_of_an_archived_incident_is_recognized),
        cmocka_unit_test(a_code_that_is_shared_with_an_archived_incident_has_a_spare),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
