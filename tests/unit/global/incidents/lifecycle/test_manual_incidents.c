/* Tests manual incidents, on one node and on two clustered nodes. */
#include "global/core/incidents/lifecycle/manual_incidents.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/unit/global/cluster_pair.h"

#define PEOPLE \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/', send_resolved: false}]}\n" \
    "users:\n" \
    "- {name: bob, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n" \
    "schedules:\n" \
    "- {name: dba, time_zone: UTC, layers: [{users: [bob]}]}\n" \
    "- {name: later, time_zone: UTC, layers: [{users: [bob], start: 2030-01-01}]}\n"
#define CONFIG RECEIVERS PEOPLE TEAMS POLICIES
#define PAIR_CONFIG \
    CONFIG "cluster: {secret_file: key}\n" \
           "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

#define THREE_NODES \
    CONFIG "cluster: {secret_file: key}\n" \
           "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'},\n" \
           "  {name: g3, url: 'https://g3:9193'}]\n"

#define BODY(more) "{\"title\":\"Water leak\",\"idempotency_key\":\"k\"," more "}"
#define TO_TEAM BODY("\"team\":\"plat\"")
#define TO_USER BODY("\"user\":\"bob\",\"labels\":{\"team\":\"plat\"}")
#define TO_SCHEDULE BODY("\"schedule\":\"dba\",\"labels\":{\"team\":\"plat\"}")

#define PAGER "http://pager/"
#define LEAD "http://lead/"
#define SRE "http://sre/"
#define PUSH "http://push/"
#define CALL "http://call/"

static uint64_t create(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/incidents", "", body);
}

/* Starts a single node with one edge. */
static void begin(struct world *w)
{
    world_init_config(w, "g1", CONFIG "silent_after: 1h\n");
    (void)world_heartbeat(w, fra_e1, UUID_A, 0, "");
}

/* Advances the time, and accepts every notification within a second. */
static void run(struct world *w, int64_t ms)
{
    for (deliver_all(w); ms > 0; ms -= MS_PER_S) {
        advance(w, MS_PER_S);
        deliver_all(w);
    }
}

static struct incident *manual(struct world *w)
{
    struct incident *i = newest(w);

    while (i != NULL && !system_alert_is_manual(i->system))
        i = incident_prev(i);
    assert_non_null(i);
    return i;
}

static size_t occurrences(const char *text, const char *part)
{
    size_t n = 0;

    for (; (text = strstr(text, part)) != NULL; text++)
        n++;
    return n;
}

static const char *shown(struct world *w)
{
    return world_answer(w, incident_request(w, manual(w), "", ""))->body;
}

/* ---- one node ---- */

static void a_team_is_paged_by_its_policy_until_a_resolve(void **state UNUSED)
{
    struct world w;

    begin(&w);
    assert_answer(&w,
                  create(&w, BODY("\"team\":\"plat\",\"description\":\"Rack 4 {{ .Status }}\","
                                  "\"severity\":\"warning\",\"labels\":{\"node\":\"db1\"}")),
                  200, "\"created\":true,\"replicated\":true");
    assert_true(system_alert_is_manual(manual(&w)->system));
    assert_false(system_alert_local(manual(&w)->system));
    assert_non_null(strstr(last_to(&w, PAGER), "Created by alice: Rack 4 {{ .Status }}"));
    assert_non_null(strstr(last_to(&w, PAGER), "\"severity\":\"warning\""));
    assert_non_null(strstr(shown(&w), "\"description\":\"Rack 4 {{ .Status }}\""));
    assert_non_null(strstr(shown(&w), "\"what\":\"opened\",\"who\":\"alice\""));
    assert_int_equal(world_metric(&w, "tocsin_global_manual_incidents_open"), 1);
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, LEAD), 1);
    assert_answer(&w, incident_request(&w, manual(&w), "resolve", ""), 200, "true");
    assert_int_equal(world_metric(&w, "tocsin_global_manual_incidents_open"), 0);
    world_restart(&w);
    run(&w, 10 * MS_PER_MIN);
    assert_true(manual(&w)->facts.resolved);
    assert_int_equal(pages_to(&w, PAGER), 1);
    world_clear(&w);
}

static void a_person_is_paged_before_the_policy_of_the_owning_team(void **state UNUSED)
{
    static const char *const bodies[] = {TO_USER, TO_SCHEDULE};

    for (size_t n = 0; n < ARRAY_SIZE(bodies); n++) {
        struct world w;

        begin(&w);
        assert_answer(&w, create(&w, bodies[n]), 200, "\"team\":\"plat\"");
        assert_int_equal(w.sent.n, 1);
        assert_non_null(strstr(last_to(&w, PUSH), "Created by alice."));
        assert_null(strstr(shown(&w), "reassigned"));
        run(&w, 30 * MS_PER_S);
        world_restart(&w);
        run(&w, 89 * MS_PER_S);
        assert_int_equal(pages_to(&w, CALL), 1);
        assert_int_equal(w.sent.n, 2);
        run(&w, MS_PER_S);
        assert_int_equal(pages_to(&w, PAGER), 1);
        run(&w, 2 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, LEAD), 1);
        assert_int_equal(pages_to(&w, PUSH), 1);
        world_clear(&w);
    }
}

static void the_root_team_follows_early_if_the_person_cannot_be_reached(void **state UNUSED)
{
    struct world w;

    begin(&w);
    assert_answer(&w, create(&w, BODY("\"user\":\"bob\"")), 200, "\"team\":\"root\"");
    deliver(&w, 0, SEND_ANSWERED, 400);
    assert_int_equal(pages_to(&w, CALL), 1);
    deliver(&w, 1, SEND_ANSWERED, 400);
    run(&w, FAILED_STEP_DELAY_MS);
    assert_int_equal(pages_to(&w, SRE), 1);
    world_clear(&w);
}

static void the_usual_actions_apply_while_a_person_is_paged(void **state UNUSED)
{
    static const struct {
        const char *verb, *body, *url;
        int64_t after_ms;
        size_t calls;
    } cases[] = {
        {"ack", "", PAGER, 22 * MS_PER_MIN, 1},
        {"snooze", "{\"duration\":\"5m\"}", PAGER, 7 * MS_PER_MIN, 1},
        {"escalate", "", PAGER, 0, 1},
        {"reassign", "{\"team\":\"root\"}", SRE, 0, 0},
        {"note", "{\"comment\":\"on my way\"}", PAGER, 2 * MS_PER_MIN, 1},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        begin(&w);
        (void)create(&w, TO_USER);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, manual(&w), cases[n].verb, cases[n].body), 200, "");
        run(&w, cases[n].after_ms - MS_PER_S);
        assert_int_equal(pages_to(&w, cases[n].url), cases[n].after_ms == 0);
        run(&w, MS_PER_MIN);
        assert_int_equal(pages_to(&w, cases[n].url), 1);
        assert_int_equal(pages_to(&w, CALL), cases[n].calls);
        world_clear(&w);
    }
}

static void a_reload_does_not_move_an_incident_that_was_created_for_a_team(void **state UNUSED)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct world w;

    begin(&w);
    (void)create(&w, BODY("\"team\":\"plat\",\"labels\":{\"team\":\"new\"}"));
    w.config_text = RECEIVERS PEOPLE TEAMS "- {name: new, owns: ['team=\"new\"']}\n" POLICIES;
    in.global_config = world_config(&w);
    world_step(&w, &in);
    run(&w, 2 * MS_PER_MIN);
    assert_string_equal(manual(&w)->facts.shared.team_name, "plat");
    assert_int_equal(pages_to(&w, LEAD), 1);
    world_clear(&w);
}

static void a_new_incident_outranks_a_silence(void **state UNUSED)
{
    struct world w;

    begin(&w);
    (void)web(&w, "POST", "/api/v2/silences", "",
              "{\"matchers\":[{\"name\":\"team\",\"value\":\"plat\",\"isRegex\":false}],"
              "\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":\"2023-11-14T22:13:50Z\","
              "\"createdBy\":\"alice\",\"comment\":\"c\"}");
    assert_answer(&w, create(&w, TO_USER), 200, "triggered");
    assert_int_equal(pages_to(&w, PUSH), 1);
    world_clear(&w);
}

static void a_silence_covers_only_the_teams_of_its_author(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1",
                      RECEIVERS PEOPLE TEAMS
                      "- {name: own, owns: ['team=\"own\"'], members: [alice]}\n" POLICIES);
    (void)web(&w, "POST", "/api/v2/silences", "",
              "{\"matchers\":[{\"name\":\"created_by\",\"value\":\"alice\",\"isRegex\":false}],"
              "\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":\"2023-11-14T23:13:20Z\","
              "\"createdBy\":\"alice\",\"comment\":\"c\"}");
    (void)create(&w, BODY("\"team\":\"own\""));
    assert_false(incident_suppressed(global_of_world(&w), manual(&w)));
    (void)incident_request(&w, manual(&w), "ack", "");
    assert_true(incident_suppressed(global_of_world(&w), manual(&w)));
    (void)create(&w, BODY("\"team\":\"plat\",\"labels\":{\"team\":\"own\"}"));
    assert_int_equal(pages_to(&w, PAGER), 1);
    world_clear(&w);
}

static void only_an_identical_request_with_a_key_is_a_repeat(void **state UNUSED)
{
    struct world w;

    begin(&w);
    (void)create(&w, TO_TEAM);
    assert_answer(&w, create(&w, TO_TEAM), 200, "\"created\":false");
    (void)incident_request(&w, manual(&w), "resolve", "");
    assert_answer(&w, create(&w, TO_TEAM), 200, "\"state\":\"resolved\"");
    assert_int_equal(count(&w), 1);
    (void)create(&w, BODY("\"team\":\"plat\",\"description\":\"Another rack\""));
    (void)create(&w, "{\"title\":\"No key\",\"team\":\"plat\"}");
    (void)create(&w, "{\"title\":\"No key\",\"team\":\"plat\"}");
    assert_int_equal(count(&w), 4);
    world_clear(&w);
}

static void invalid_requests_are_rejected(void **state UNUSED)
{
    static const struct {
        const char *body;
        int status;
        const char *error;
    } cases[] = {
        {"", 400, "invalid request body"},
        {"{\"title\":\" \",\"team\":\"plat\"}", 400, "the title must not be empty"},
        {"{\"title\":\"a\\nb\",\"team\":\"plat\"}", 400, "must not contain line breaks"},
        {"{\"title\":\"a\"}", 400, "exactly one of"},
        {BODY("\"team\":\"plat\",\"user\":\"bob\""), 400, "exactly one of"},
        {BODY("\"team\":\"x\""), 400, "team \\\"x\\\" is not defined"},
        {BODY("\"user\":\"dba\""), 400, "user \\\"dba\\\" is not defined"},
        {BODY("\"schedule\":\"bob\""), 400, "schedule \\\"bob\\\" is not defined"},
        {BODY("\"schedule\":\"later\""), 409, "no one is on call for schedule later"},
        {BODY("\"team\":\"plat\",\"severity\":\"p1\""), 400, "the severity must be"},
        {BODY("\"team\":\"plat\",\"description\":\"\\u001b\""), 400, "control characters"},
        {BODY("\"team\":\"plat\",\"details\":\"x\""), 400, "unknown field"},
        {BODY("\"team\":\"plat\",\"labels\":{\"created_by\":\"bob\"}"), 400, "is reserved"},
        {BODY("\"team\":\"plat\",\"labels\":{\"a b\":\"c\"}"), 400, "invalid label name"},
        {BODY("\"team\":\"plat\",\"labels\":{\"a\":\"\"}"), 400, "must not be empty"},
        {BODY("\"team\":\"plat\",\"labels\":{\"a\":1}"), 400, "must be a string"},
    };
    char body[1200];
    struct world w;

    begin(&w);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(&w, create(&w, cases[n].body), cases[n].status, cases[n].error);
    (void)snprintf(body, sizeof(body), "{\"team\":\"plat\",\"title\":\"%0201d\"}", 0);
    assert_answer(&w, create(&w, body), 400, "the title is too long (maximum 200 bytes)");
    (void)snprintf(body, sizeof(body), BODY("\"team\":\"plat\",\"description\":\"%01001d\""), 0);
    assert_answer(&w, create(&w, body), 400, "the description is too long");
    assert_int_equal(count(&w), 0);
    world_clear(&w);
}

static void open_incidents_are_limited(void **state UNUSED)
{
    struct world w;

    begin(&w);
    (void)create(&w, TO_TEAM);
    w.manual_commit = true;
    for (size_t n = 1; n < MANUAL_OPEN_MAX; n++)
        (void)create(&w, "{\"title\":\"a\",\"team\":\"plat\"}");
    assert_answer(&w, create(&w, TO_USER), 429, "too many manual incidents are open");
    assert_int_equal(world_status(&w, create(&w, TO_TEAM)), 0); /* A repeat is not rejected. */
    (void)incident_request(&w, manual(&w), "resolve", "");
    (void)create(&w, TO_USER);
    assert_int_equal(count(&w), MANUAL_OPEN_MAX + 1);
    world_clear(&w);
}

static void the_response_follows_the_commit_and_reports_replication(void **state UNUSED)
{
    struct world w;
    uint64_t first, second;

    world_init_config(&w, "g1", CONFIG);
    w.manual_commit = true;
    first = create(&w, TO_TEAM);
    second = create(&w, TO_TEAM);
    assert_int_equal(world_status(&w, first), 0);
    world_fail(&w, STORE_FULL);
    assert_answer(&w, first, 503, "not_stored");
    assert_answer(&w, second, 503, "not_stored");
    w.manual_commit = false;
    world_commit(&w);
    first = create(&w, TO_TEAM);
    run(&w, ACK_WAIT_MS);
    assert_answer(&w, first, 202, "\"created\":false,\"replicated\":false");
    assert_int_equal(pages_to(&w, PAGER), 1);
    world_clear(&w);
}

static void a_resolved_incident_is_deleted_after_the_retention(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", CONFIG "retention: 24h\n");
    (void)create(&w, TO_TEAM);
    deliver_all(&w);
    (void)incident_request(&w, manual(&w), "resolve", "");
    advance(&w, 25 * MS_PER_H);
    assert_int_equal(count(&w), 0);
    world_clear(&w);
}

/* ---- database loss ---- */

static char *own_body(struct world *w)
{
    return xstrdup(
        mirror_body(mirror_find(global_of_world(w), STR("g1"), incident_id(manual(w))), w->arena)
            .p);
}

static void lose_database(struct world *w)
{
    rows_drop(&w->disk);
    w->now.wall_ms += MS_PER_S;
    w->now.mono_ms += MS_PER_S;
    world_restart(w);
}

static void an_edge_returns_the_incident_after_a_database_loss(void **state UNUSED)
{
    char id[INCIDENT_ID_N + 1], *body;
    struct world w;

    begin(&w);
    (void)create(&w, TO_USER);
    deliver_all(&w);
    memcpy(id, manual(&w)->id, sizeof(id));
    body = own_body(&w);
    lose_database(&w);
    relay_mirror_body(&w, "g1", 9, id, body);
    assert_string_equal(manual(&w)->title, "Water leak");
    assert_int_equal(occurrences(shown(&w), "\"what\":\"opened\""), 1);
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, PUSH), 1);
    assert_int_equal(pages_to(&w, CALL), 1);
    assert_int_equal(pages_to(&w, PAGER), 1);
    free(body);
    world_clear(&w);
}

static void an_outdated_mirror_does_not_reopen_the_incident(void **state UNUSED)
{
    char id[INCIDENT_ID_N + 1], *open, *resolved;
    struct world w;

    begin(&w);
    (void)create(&w, TO_TEAM);
    deliver_all(&w);
    memcpy(id, manual(&w)->id, sizeof(id));
    open = own_body(&w);
    (void)incident_request(&w, manual(&w), "resolve", "");
    resolved = own_body(&w);
    lose_database(&w);
    relay_mirror_body(&w, "g1", 9, id, resolved);
    relay_mirror_body(&w, "g2", 1, id, open);
    assert_answer(&w, create(&w, TO_TEAM), 200, "\"state\":\"resolved\"");
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    free(open);
    free(resolved);
    world_clear(&w);
}

/* ---- two nodes ---- */

static void run_pair(struct cluster_pair *p, int64_t ms)
{
    for (; ms > 0; ms -= 500) {
        pair_run(p, 500);
        for (int n = 0; n < 2; n++) {
            if (p->v[n].engine != NULL)
                deliver_all(&p->v[n]);
        }
    }
}

/* Counts the pages about the manual incident, which excludes follow-ups and tocsin's own alarms. */
static size_t pair_pages(const struct cluster_pair *p, const char *url)
{
    size_t pages = 0;

    for (int n = 0; n < 2; n++) {
        VEC_EACH (&p->v[n].sent, const struct page_sent, s)
            pages += strcmp(s->url, url) == 0 && strstr(s->body, "Water leak") != NULL &&
                     strstr(s->body, "\"status\":\"firing\"") != NULL;
    }
    return pages;
}

static void one_node_pages_and_either_node_resolves(void **state UNUSED)
{
    /* Bit 0 selects the recipient, bit 1 the first node, and bit 2 a repeat at the other node. */
    for (int n = 0; n < 8; n++) {
        struct cluster_pair *p = pair_new(PAIR_CONFIG, NULL);
        struct world *first = &p->v[n >> 1 & 1], *other = &p->v[1 - (n >> 1 & 1)];
        const char *body = n & 1 ? TO_USER : TO_TEAM;
        uint64_t request = create(first, body);

        if (n & 4)
            (void)create(other, body);
        run_pair(p, MS_PER_S);
        assert_answer(first, request, 200, "\"replicated\":true");
        assert_int_equal(pair_pages(p, n & 1 ? PUSH : PAGER), 1);
        run_pair(p, 130 * MS_PER_S);
        assert_int_equal(pair_pages(p, PUSH), n & 1);
        assert_int_equal(pair_pages(p, CALL), n & 1);
        assert_int_equal(pair_pages(p, PAGER), 1);
        assert_int_equal(count(other), 1);
        assert_int_equal(occurrences(shown(other), "\"what\":\"opened\""), 1);
        assert_null(strstr(shown(other), "possible duplicate"));
        assert_answer(other, incident_request(other, manual(other), "resolve", ""), 200, "true");
        run_pair(p, 10 * MS_PER_MIN);
        assert_true(manual(first)->facts.resolved);
        assert_int_equal(pair_pages(p, PAGER), 1);
        pair_free(p);
    }
}

static void the_other_node_continues_when_the_creator_dies(void **state UNUSED)
{
    /* Bit 0 selects the creator, bit 1 whether its page was accepted before it died, and bit 2
     * whether it loses its database. */
    for (int n = 0; n < 8; n++) {
        struct cluster_pair *p = pair_new(PAIR_CONFIG, NULL);
        struct world *creator = &p->v[n & 1], *other = &p->v[1 - (n & 1)];
        uint64_t request = create(creator, TO_USER);

        pair_run(p, 500);
        if (n & 2)
            run_pair(p, MS_PER_S);
        assert_int_equal(world_status(creator, request), 200);
        engine_free(creator->engine);
        creator->engine = NULL;
        run_pair(p, 130 * MS_PER_S);
        /* Without a response from the receiver, the other node must send the page again. */
        assert_int_equal(pages_to(other, PUSH), n & 2 ? 1 - pages_to(creator, PUSH) : 1);
        assert_int_equal(pages_to(other, CALL), 1);
        assert_int_equal(pair_pages(p, PAGER), 1);

        assert_answer(other, incident_request(other, manual(other), "resolve", ""), 200, "true");
        if (n & 4)
            rows_drop(&creator->disk);
        pair_start(p, n & 1, "b007b007b007b00a", false);
        run_pair(p, 5 * MS_PER_MIN);
        assert_true(manual(creator)->facts.resolved);
        assert_int_equal(pair_pages(p, PAGER) + pair_pages(p, LEAD), 1);
        pair_free(p);
    }
}

static void the_other_node_returns_the_incident_after_a_database_loss(void **state UNUSED)
{
    for (int n = 0; n < 2; n++) {
        struct cluster_pair *p = pair_new(PAIR_CONFIG, NULL);

        (void)create(&p->v[n], TO_USER);
        run_pair(p, 5 * MS_PER_S);
        engine_free(p->v[n].engine);
        rows_drop(&p->v[n].disk);
        pair_start(p, n, "b007b007b007b00a", false);
        run_pair(p, 125 * MS_PER_S);
        assert_false(manual(&p->v[n])->facts.resolved);
        assert_int_equal(pair_pages(p, PUSH), 1);
        assert_int_equal(pair_pages(p, CALL), 1);
        assert_int_equal(pair_pages(p, PAGER), 1);
        pair_free(p);
    }
}

static void an_ack_is_confirmed_without_paging_duty(void **state UNUSED)
{
    for (int n = 0; n < 2; n++) {
        struct cluster_pair *p = pair_new(PAIR_CONFIG, NULL);
        uint64_t request;

        (void)create(&p->v[0], TO_USER);
        run_pair(p, MS_PER_S);
        request = incident_request(&p->v[n], manual(&p->v[n]), "ack", "");
        for (int k = 0; k < 3; k++) {
            pair_run(p, 300);
            pair_confirm_mirrors(p);
        }
        assert_answer(&p->v[n], request, 200, "\"effective\":true");
        pair_free(p);
    }
}

/* g3 never runs, but an edge can report that it has responded. */
static struct cluster_pair *two_of_three_nodes(void)
{
    struct cluster_pair *p = pair_new(THREE_NODES, NULL);

    for (int n = 0; n < 2; n++)
        relay_mirror_body(&p->v[n], "g3", 1, "node", "{\"duty\":[]," PROTOCOL_MEMBER "}");
    return p;
}

static void an_ack_does_not_wait_for_an_unreachable_node(void **state UNUSED)
{
    struct cluster_pair *p = two_of_three_nodes();

    run_pair(p, MS_PER_MIN);
    (void)create(&p->v[0], TO_USER);
    run_pair(p, MS_PER_S);
    for (struct world *w = p->v; w < p->v + 2; w++)
        assert_answer(w, incident_request(w, manual(w), "ack", ""), 202,
                      "\"unreachable_node\":\"g3\"");
    pair_free(p);
}

static void one_of_two_remaining_nodes_takes_over(void **state UNUSED)
{
    size_t takeovers = 0;

    /* The key determines the incident's ID, and therefore the preferred node. */
    for (int key = 0; key < 8; key++) {
        struct cluster_pair *p = two_of_three_nodes();
        char body[128];

        (void)snprintf(body, sizeof(body),
                       "{\"title\":\"Water leak\",\"team\":\"plat\",\"idempotency_key\":\"%d\"}",
                       key);
        for (int s = 0; s < 30; s++) {
            for (int n = 0; n < 2; n++)
                (void)world_heartbeat(&p->v[n], fra_e1, UUID_A, 0,
                                      ",\"globals\":[{\"name\":\"g3\",\"heard_ms\":0}]");
            for (int n = 0; s == 0 && n < 2; n++) /* Both nodes start their timers together. */
                (void)create(&p->v[n], body);
            run_pair(p, MS_PER_S);
        }
        assert_int_equal(pair_pages(p, PAGER), 1);
        takeovers += strstr(shown(&p->v[0]), "takeover") != NULL;
        pair_free(p);
    }
    assert_true(takeovers > 0);
}

static void creation_works_if_a_configured_node_has_never_started(void **state UNUSED)
{
    struct world w;
    uint64_t request;

    world_init_config(&w, "g1", PAIR_CONFIG);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    request = create(&w, TO_TEAM);
    run(&w, 10 * MS_PER_S);
    assert_in_range(world_status(&w, request), 200, 202);
    assert_int_equal(pages_to(&w, PAGER), 1);
    world_clear(&w);
}

static void the_response_names_the_receiver_that_is_paged(void **state UNUSED)
{
    struct world w;

    begin(&w);
    assert_answer(&w, create(&w, TO_TEAM), 200, "\"paging\":\"pager\"");
    world_clear(&w);
}

static void paging_resumes_when_a_silence_expires(void **state UNUSED)
{
    struct world w;

    begin(&w);
    (void)create(&w, TO_TEAM);
    deliver_all(&w);
    (void)incident_request(&w, manual(&w), "ack", "");
    (void)web(&w, "POST", "/api/v2/silences", "",
              "{\"matchers\":[{\"name\":\"created_by\",\"value\":\"alice\",\"isRegex\":false}],"
              "\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":\"2023-11-14T22:43:20Z\","
              "\"createdBy\":\"alice\",\"comment\":\"c\"}");
    run(&w, 29 * MS_PER_MIN); /* The acknowledgement times out after 20 minutes. */
    assert_int_equal(pages_to(&w, PAGER), 1);
    run(&w, 70 * MS_PER_S);
    assert_int_equal(pages_to(&w, PAGER), 2);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_team_is_paged_by_its_policy_until_a_resolve),
        cmocka_unit_test(a_person_is_paged_before_the_policy_of_the_owning_team),
        cmocka_unit_test(the_root_team_follows_early_if_the_person_cannot_be_reached),
        cmocka_unit_test(the_usual_actions_apply_while_a_person_is_paged),
        cmocka_unit_test(a_reload_does_not_move_an_incident_that_was_created_for_a_team),
        cmocka_unit_test(a_new_incident_outranks_a_silence),
        cmocka_unit_test(a_silence_covers_only_the_teams_of_its_author),
        cmocka_unit_test(only_an_identical_request_with_a_key_is_a_repeat),
        cmocka_unit_test(invalid_requests_are_rejected),
        cmocka_unit_test(open_incidents_are_limited),
        cmocka_unit_test(the_response_follows_the_commit_and_reports_replication),
        cmocka_unit_test(a_resolved_incident_is_deleted_after_the_retention),
        cmocka_unit_test(an_edge_returns_the_incident_after_a_database_loss),
        cmocka_unit_test(an_outdated_mirror_does_not_reopen_the_incident),
        cmocka_unit_test(one_node_pages_and_either_node_resolves),
        cmocka_unit_test(the_other_node_continues_when_the_creator_dies),
        cmocka_unit_test(the_other_node_returns_the_incident_after_a_database_loss),
        cmocka_unit_test(an_ack_is_confirmed_without_paging_duty),
        cmocka_unit_test(an_ack_does_not_wait_for_an_unreachable_node),
        cmocka_unit_test(one_of_two_remaining_nodes_takes_over),
        cmocka_unit_test(creation_works_if_a_configured_node_has_never_started),
        cmocka_unit_test(the_response_names_the_receiver_that_is_paged),
        cmocka_unit_test(paging_resumes_when_a_silence_expires),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
