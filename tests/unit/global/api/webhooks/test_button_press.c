/* Tests the path that all button presses share, and the messages that carry the buttons. */
#include "tests/lib/memory_files.h"
#include "tests/unit/global/api/webhooks/button_world.h"

#define TELEGRAM \
    PAGED_BY("telegram_configs: [{api_url: 'http://tg', bot_token: t, chat_id: 1, buttons: " \
             "true}]")
#define NTFY PAGED_BY("ntfy_configs: [{url: 'http://ntfy', topic: t}]")
#define CONFIG TELEGRAM BUTTONS
#define TELEGRAM_URL "http://tg/bott/sendMessage"
#define assert_has(text, part) assert_non_null(strstr((text), (part)))

enum { ANN = 1, BOB, VIEWER, TWIN, STRANGER };

struct token {
    char text[BUTTON_DATA_MAX];
};

static struct token token_after(const char *body, const char *marker)
{
    const char *at = strstr(body, marker);
    struct token ret;

    assert_non_null(at);
    at += strlen(marker);
    (void)snprintf(ret.text, sizeof(ret.text), "%.*s", (int)strcspn(at, "\"\\"), at);
    return ret;
}

static struct token latest_token(const struct world *w)
{
    return token_after(last_to(w, TELEGRAM_URL), "\"callback_data\":\"s:");
}

static uint64_t post(struct world *w, const char *path, const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .method = STR("POST"),
                                         .path = str_from(path),
                                         .telegram_secret = STR(WEBHOOK_SECRET),
                                         .body = str_from(body)};
    world_step(w, &in);
    return in.request.id;
}

static uint64_t begin_press(struct world *w, int user, char action, struct token t)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "{\"callback_query\":{\"id\":\"7\",\"from\":{\"id\":%d},\"data\":\"%c:%s\"}}",
                   user, action, t.text);
    return post(w, "/api/v1/telegram", body);
}

static uint64_t press(struct world *w, int user, char action, struct token t)
{
    uint64_t id = begin_press(w, user, action, t);
    struct relay edge = {0};

    relay(&edge, w, NULL, fra_e1, UUID_A);
    return id;
}

static uint64_t press_ntfy(struct world *w, struct token t)
{
    char body[256];

    (void)snprintf(body, sizeof(body), "{\"user\":\"ann\",\"token\":\"%s\"}", t.text);
    return post(w, "/api/v1/ntfy", body);
}

static void a_replay_changes_nothing_after_a_restart_or_a_timeout(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    t = latest_token(&w);
    assert_answer(&w, press(&w, ANN, 'a', t), 200, "\"Acknowledged by ann.\"");
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    assert_answer(&w, press(&w, ANN, 'a', t), 200, "already acknowledged");
    assert_int_equal(newest(&w)->facts.shared.acks.n, 1);
    run(&w, 11 * MS_PER_MIN);
    world_restart(&w);
    for (const char *action = "ase"; *action != '\0'; action++)
        assert_answer(&w, press(&w, BOB, *action, t), 200, "outdated");
    assert_states(&w, "t");
    (void)press(&w, ANN, 'a', latest_token(&w));
    assert_states(&w, "a");
    world_clear(&w);
}

static void a_replay_at_a_partitioned_node_does_not_undo_an_unacknowledge(void **state UNUSED)
{
    struct cluster_pair *p = start_paged_pair(CONFIG CLUSTER);
    struct token t = latest_token(&p->v[0]);
    struct relay forth = {0}, back = {0};

    p->partitioned = true;
    (void)begin_press(&p->v[0], ANN, 'a', t);
    assert_answer(&p->v[0], incident_action_as(&p->v[0], "bob", "unack"), 200, "true");
    (void)begin_press(&p->v[1], ANN, 'a', t);
    relay(&back, &p->v[1], &p->v[0], fra_e1, UUID_A);
    relay(&forth, &p->v[0], &p->v[1], fra_e1, UUID_A);
    assert_states(&p->v[0], "t");
    assert_states(&p->v[1], "t");
    pair_free(p);
}

static void a_node_that_missed_an_unacknowledge_accepts_the_new_button(void **state UNUSED)
{
    struct cluster_pair *p = start_paged_pair(CONFIG CLUSTER);
    struct relay back = {0};

    (void)begin_press(&p->v[0], ANN, 'a', latest_token(&p->v[0]));
    pair_run(p, MS_PER_S);
    p->partitioned = true;
    (void)incident_action_as(&p->v[0], "bob", "unack");
    pair_run(p, MS_PER_S);
    assert_states(&p->v[0], "t");
    assert_states(&p->v[1], "a");
    (void)begin_press(&p->v[1], ANN, 'a', latest_token(&p->v[0]));
    relay(&back, &p->v[1], &p->v[0], fra_e1, UUID_A);
    assert_states(&p->v[0], "a");
    pair_free(p);
}

static void a_changed_or_expired_token_is_rejected(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    t = latest_token(&w);
    for (size_t n = 0; t.text[n] != '\0'; n++) {
        struct token forged = t;

        forged.text[n] = t.text[n] == '1' ? '2' : '1';
        assert_answer(&w, begin_press(&w, ANN, 'a', forged), 200, "not valid");
        forged.text[n] = '\0';
        assert_answer(&w, begin_press(&w, ANN, 'a', forged), 200, "not valid");
    }
    assert_answer(&w, press_ntfy(&w, t), 401, "not valid");
    w.now.wall_ms += BUTTON_LIFETIME_MS;
    assert_answer(&w, begin_press(&w, ANN, 'a', t), 200, "outdated");
    assert_states(&w, "t");
    world_clear(&w);
}

static void only_responders_and_paged_users_may_press(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG "access: {grants: [{role: admin, team: root, users: [twin1]}]}\n");
    t = latest_token(&w);
    assert_answer(&w, press(&w, VIEWER, 'a', t), 200, "responder role");
    assert_answer(&w, press(&w, TWIN, 'a', t), 200, "several tocsin users");
    assert_answer(&w, press(&w, STRANGER, 'a', t), 200, "add telegram: \\\"5\\\"");
    assert_states(&w, "t");
    assert_answer(&w, press(&w, BOB, 'e', t), 200, "Escalated by bob");
    assert_answer(&w, press(&w, ANN, 'a', t), 200, "Acknowledged by ann");
    world_clear(&w);
}

static void a_message_escalates_once(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    t = latest_token(&w);
    (void)press(&w, ANN, 'e', t);
    run(&w, MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    (void)press(&w, BOB, 'a', t);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    assert_answer(&w, press(&w, ANN, 'e', t), 200, "already escalated");
    assert_states(&w, "a");
    world_clear(&w);
}

static void a_replay_does_not_extend_a_snooze(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    t = latest_token(&w);
    assert_answer(&w, press(&w, ANN, 's', t), 200,
                  "Snoozed by ann for 1h. The snooze ends if the incident resolves.");
    run(&w, 59 * MS_PER_MIN);
    assert_answer(&w, press(&w, ANN, 's', t), 200, "already snoozed");
    run(&w, 2 * MS_PER_MIN);
    assert_states(&w, "t");
    world_clear(&w);
}

static void a_digest_button_acts_on_exactly_its_incidents(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    fire(&w, 2, 4);
    run(&w, 61 * MS_PER_S);
    assert_has(last_to(&w, TELEGRAM_URL), "Acknowledge all");
    t = latest_token(&w);
    (void)incident_action_as(&w, "bob", "ack");
    (void)incident_action_as(&w, "bob", "unack");
    fire(&w, 5, 5);
    assert_answer(&w, press(&w, ANN, 'e', t), 200, "cannot be escalated");
    assert_answer(&w, press(&w, ANN, 'a', t), 200, "3 of 4 incidents, 1 outdated.");
    assert_states(&w, "aaatt");
    run(&w, 61 * MS_PER_S);
    world_restart(&w);
    (void)press(&w, ANN, 'a', latest_token(&w));
    assert_states(&w, "aaaaa");
    world_clear(&w);
}

static void a_digest_button_counts_the_alerts_that_joined_later(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    fire(&w, 2, 4);
    run(&w, 61 * MS_PER_S);
    t = latest_token(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .fp = 5, .episode = 5, .name = "A2");
    assert_answer(&w, press(&w, ANN, 'a', t), 200, "4 incidents. 1 alert is still unacknowledged.");
    world_clear(&w);
}

static void a_press_is_answered_without_the_disk_or_the_site(void **state UNUSED)
{
    for (int node = 0; node < 2; node++) {
        for (int hangs = 0; hangs < 2; hangs++) {
            struct cluster_pair *p = start_paged_pair(CONFIG CLUSTER);
            struct world *w = &p->v[node];
            uint64_t id;

            w->manual_commit = hangs;
            id = begin_press(w, ANN, 'a', latest_token(&p->v[0]));
            pair_run(p, BUTTON_ANSWER_MS);
            assert_answer(w, id, 200, hangs ? "Not saved yet" : "Not confirmed");
            pair_free(p);
        }
    }
}

static void a_failed_commit_is_reported_and_waiting_presses_are_limited(void **state UNUSED)
{
    struct world w;
    uint64_t id = 0;

    start_paged(&w, CONFIG);
    w.manual_commit = true;
    for (size_t n = 0; n < BUTTON_PRESSES_MAX; n++)
        id = begin_press(&w, ANN, 'a', latest_token(&w));
    assert_answer(&w, begin_press(&w, ANN, 'a', latest_token(&w)), 200, "busy");
    world_fail(&w, STORE_FULL);
    assert_answer(&w, id, 200, "could not be saved");
    assert_states(&w, "t");
    world_clear(&w);
}

static void no_buttons_are_sent_if_presses_are_not_accepted(void **state UNUSED)
{
    struct world w;

    start_paged(&w, TELEGRAM);
    assert_null(strstr(last_to(&w, TELEGRAM_URL), "reply_markup"));
    assert_answer(&w, post(&w, "/api/v1/telegram", "{}"), 404, "buttons.telegram");
    world_clear(&w);
}

static void ntfy_sends_digests_with_a_button(void **state UNUSED)
{
    struct world w;

    start_paged(&w, NTFY);
    fire(&w, 2, 3);
    run(&w, 61 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    assert_has(last_page(&w)->body, "\"priority\":5");
    (void)press_ntfy(&w, token_after(last_page(&w)->body, "token\\\":\\\""));
    assert_states(&w, "aaa");
    run(&w, 61 * MS_PER_S);
    assert_int_equal(w.sent.n, 3); /* The button of the first page is removed. */
    world_clear(&w);
}

static void slack_updates_the_latest_message_or_else_posts_a_new_one(void **state UNUSED)
{
    struct world w;

    start_paged(&w, PAGED_BY("slack_configs: [{app_url: 'http://s/chat.postMessage', app_token: t, "
                             "channel: U1, buttons: true}]"));
    world_restart(&w);
    (void)incident_action_as(&w, "ann", "ack");
    run(&w, MS_PER_S);
    assert_has(last_to(&w, "http://s/chat.update"), "\"channel\":\"D1\",\"ts\":\"1.0\"");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .name = "A1", .state = "resolved");
    run(&w, MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .name = "A1", .episode = 2);
    run(&w, MS_PER_MIN);
    assert_has(last_to(&w, "http://s/chat.postMessage"), "reopened");
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    assert_has(last_to(&w, "http://s/chat.update"), "\"ts\":\"1.3\"");
    respond(&w, w.sent.n - 1, 200, "{\"ok\":false,\"error\":\"message_not_found\"}");
    assert_has(last_to(&w, "http://s/chat.postMessage"), "Resolved");
    world_clear(&w);
}

static void slack_followups_never_overwrite_a_digest(void **state UNUSED)
{
    struct world w;

    start_paged(&w, PAGED_BY("digest: true, slack_configs: [{app_url: 'http://s/chat.postMessage', "
                             "app_token: t, channel: U1}]"));
    fire(&w, 2, 3);
    run(&w, 61 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    run(&w, 61 * MS_PER_S);
    assert_int_equal(w.sent.n, 3);
    assert_has(last_to(&w, "http://s/chat.postMessage"), "Resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .name = "A1", .state = "resolved");
    run(&w, MS_PER_MIN);
    assert_has(last_to(&w, "http://s/chat.update"), "\"ts\":\"1.0\"");
    world_clear(&w);
}

static void an_evicted_escalation_cannot_be_replayed(void **state UNUSED)
{
    struct world w;
    struct token t;

    start_paged(&w, CONFIG);
    t = latest_token(&w);
    (void)press(&w, ANN, 'e', t);
    for (int n = 0; n < INCIDENT_ACTIONS_MAX; n++) {
        char body[32];

        (void)snprintf(body, sizeof(body), "{\"comment\":\"%d\"}", n);
        (void)incident_request(&w, newest(&w), "note", body);
    }
    run(&w, 6 * MS_PER_MIN);
    assert_answer(&w, press(&w, BOB, 'a', t), 200, "Acknowledged by bob");
    assert_answer(&w, press(&w, ANN, 'e', t), 200, "outdated");
    assert_states(&w, "a");
    assert_answer(&w, press(&w, ANN, 'e', latest_token(&w)), 200, "Escalated by ann");
    world_clear(&w);
}

static void buttons_become_outdated_even_if_acks_are_evicted(void **state UNUSED)
{
    struct world w;
    struct token old;

    start_paged(&w, CONFIG);
    for (int n = 0; n <= INCIDENT_ACKS_MAX; n++) {
        old = latest_token(&w);
        assert_answer(&w, press(&w, ANN, 'a', old), 200, "Acknowledged by ann");
        (void)incident_request(&w, newest(&w), "unack", "{}");
        run(&w, 5 * MS_PER_MIN - MS_PER_S);
    }
    assert_answer(&w, press(&w, ANN, 'a', latest_token(&w)), 200, "Acknowledged by ann");
    assert_answer(&w, press(&w, BOB, 'a', old), 200, "outdated");
    old = latest_token(&w);
    assert_answer(&w, press(&w, ANN, 'e', old), 200, "Escalated by ann");
    assert_answer(&w, press(&w, BOB, 'a', old), 200, "outdated");
    assert_states(&w, "t");
    world_clear(&w);
}

static void only_a_new_button_acknowledges_a_reopened_incident_again(void **state UNUSED)
{
    struct world w;
    struct token old, renewal;

    start_paged(&w, CONFIG);
    old = latest_token(&w);
    (void)press(&w, ANN, 'a', old);
    assert_answer(&w, press(&w, BOB, 'a', old), 200, "already acknowledged");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .name = "A1", .state = "resolved");
    run(&w, 2 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .name = "A1", .episode = 2);
    run(&w, MS_PER_MIN);
    assert_has(last_to(&w, TELEGRAM_URL), "reopened");
    renewal = token_after(last_to(&w, TELEGRAM_URL), "\"callback_data\":\"a:");
    for (int user = ANN; user <= BOB; user++)
        assert_answer(&w, press(&w, user, 'a', old), 200, "outdated");
    assert_answer(&w, press(&w, ANN, 'a', renewal), 200, "Acknowledged by ann");
    assert_answer(&w, press(&w, ANN, 'a', renewal), 200, "already acknowledged");
    run(&w, 6 * MS_PER_MIN);
    assert_states(&w, "a");
    world_clear(&w);
}

static void an_id_repeated_in_a_team_file_affects_only_that_team(void **state UNUSED)
{
    static struct memory_files disk;
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;
    struct world w;

    start_paged(&w, CONFIG);
    memory_files_set(&disk, STR("global.yml"),
                     STR(TELEGRAM "- {name: db, owns: [alertname=A2], delegate: db/team.yml}\n"
                                  "group_wait: 0s\n" BUTTONS));
    memory_files_set(
        &disk, STR("db/team.yml"),
        STR("team: db\nescalation_policy: own\n"
            "escalation_policies: [{name: own, steps: [{notify: [{user: al}], delay: 1h}]}]\n"
            "users:\n"
            "- {name: al, contacts: {telegram: '1'}, notify: [{receiver: phone}]}\n"
            "- {name: bo, contacts: {telegram: '2'}, notify: [{receiver: phone}]}\n"));
    config_report_init(&report, STR("global.yml"));
    in.global_config = memory_files_load(&disk, &report);
    config_report_clear(&report);
    assert_int_equal(global_config_set_secret(in.global_config, str_from(w.secret), NULL), 0);
    world_step(&w, &in);
    assert_answer(&w, press(&w, BOB, 'e', latest_token(&w)), 200, "Escalated by bob.");
    assert_answer(&w, press(&w, ANN, 'a', latest_token(&w)), 200, "Acknowledged by ann.");
    run(&w, 2 * MS_PER_MIN);
    fire(&w, 2, 2);
    assert_answer(&w, press(&w, BOB, 'a', latest_token(&w)), 200, "several tocsin users");
    assert_answer(&w, press(&w, ANN, 'a', latest_token(&w)), 200, "Acknowledged by al.");
    world_clear(&w);
    buf_clear(&disk.last_good);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replay_changes_nothing_after_a_restart_or_a_timeout),
        cmocka_unit_test(a_replay_at_a_partitioned_node_does_not_undo_an_unacknowledge),
        cmocka_unit_test(a_node_that_missed_an_unacknowledge_accepts_the_new_button),
        cmocka_unit_test(a_changed_or_expired_token_is_rejected),
        cmocka_unit_test(only_responders_and_paged_users_may_press),
        cmocka_unit_test(a_message_escalates_once),
        cmocka_unit_test(a_replay_does_not_extend_a_snooze),
        cmocka_unit_test(a_digest_button_acts_on_exactly_its_incidents),
        cmocka_unit_test(a_digest_button_counts_the_alerts_that_joined_later),
        cmocka_unit_test(a_press_is_answered_without_the_disk_or_the_site),
        cmocka_unit_test(a_failed_commit_is_reported_and_waiting_presses_are_limited),
        cmocka_unit_test(no_buttons_are_sent_if_presses_are_not_accepted),
        cmocka_unit_test(ntfy_sends_digests_with_a_button),
        cmocka_unit_test(slack_updates_the_latest_message_or_else_posts_a_new_one),
        cmocka_unit_test(slack_followups_never_overwrite_a_digest),
        cmocka_unit_test(an_evicted_escalation_cannot_be_replayed),
        cmocka_unit_test(buttons_become_outdated_even_if_acks_are_evicted),
        cmocka_unit_test(only_a_new_button_acknowledges_a_reopened_incident_again),
        cmocka_unit_test(an_id_repeated_in_a_team_file_affects_only_that_team),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
