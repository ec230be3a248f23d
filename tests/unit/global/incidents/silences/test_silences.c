/* Tests global silences. Silenced alerts are not paged, incidents show which silence applies, and
 * silences are replicated and survive a restart. */
#include "global/core/incidents/silences/silences.h"
#include "tests/unit/global/cluster_pair.h"

#define HOUR "\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":\"2023-11-14T23:13:20Z\""

static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
}

static const char *login = "alice";

static uint64_t api_request(struct world *w, const char *method, const char *path,
                            const char *query, const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = str_from(login)},
                                         .method = str_from(method),
                                         .path = str_from(path),
                                         .query = str_from(query),
                                         .content_type = STR("application/json"),
                                         .body = str_from(body)};
    world_step(w, &in);
    return in.request.id;
}

#define MATCHER(name, value) "{\"name\":\"" name "\",\"value\":\"" value "\",\"isRegex\":false}"
#define AND(name, value) "," MATCHER(name, value)
#define AND_NOT(name, value) \
    ",{\"name\":\"" name "\",\"value\":\"" value "\",\"isRegex\":false,\"isEqual\":false}"

/* Posts a silence that covers the first hour of the test to `path`. `more` holds either extra
 * matchers or extra JSON fields. */
static uint64_t post_to(struct world *w, const char *path, const char *name, const char *value,
                        const char *more)
{
    bool fields = str_starts(str_from(more), STR(",\""));
    char body[512];

    (void)snprintf(
        body, sizeof(body),
        "{\"matchers\":[" MATCHER("%s", "%s") "%s]," HOUR
                                              ",\"createdBy\":\"bob\",\"comment\":\"new disks\"%s}",
        name, value, fields ? "" : more, fields ? more : "");
    return api_request(w, "POST", path, "", body);
}

/* Creates a silence for `name`=`value`. `more` holds either extra matchers or extra JSON fields. */
static uint64_t post(struct world *w, const char *name, const char *value, const char *more)
{
    return post_to(w, "/api/v2/silences", name, value, more);
}

/* Asserts that the request succeeded and returns the silence ID. The string is valid until the next
 * call. */
static const char *id_of(struct world *w, uint64_t request)
{
    static char id[37];
    const char *at;

    assert_answer(w, request, 200, "\"silenceID\":\"");
    at = strstr(world_answer(w, request)->body, "\"silenceID\":\"") + 13;
    memcpy(id, at, 36);
    return id;
}

static uint64_t expire(struct world *w, const char *id)
{
    char path[128];

    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    return api_request(w, "DELETE", path, "", "");
}

static void a_silenced_alert_is_not_paged(void **state)
{
    struct world w;
    char id[37];

    (void)state;
    setup(&w);
    memcpy(id, id_of(&w, post(&w, "team", "plat", "")), 37);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .team = "quiet");
    advance_with_duty(&w, fra_e1, UUID_A, 30000);
    assert_int_equal(pages_to(&w, "http://pager/"), 0);
    assert_int_equal(pages_to(&w, "http://one/"), 1); /* The other team's alert is paged. */
    assert_answer(&w, api_request(&w, "GET", "/api/v1/incidents", "team=plat", ""), 200,
                  "\"suppressed\":\"silenced\",\"silenced_by\":[{\"id\":\"");
    assert_answer(&w, api_request(&w, "GET", "/api/v1/incidents", "team=plat", ""), 200,
                  "\"created_by\":\"alice\",\"comment\":\"new disks\"");
    assert_answer(&w, api_request(&w, "GET", "/api/v2/alerts", "filter=team%3D%22plat%22", ""), 200,
                  "\"state\":\"suppressed\"");
    assert_answer(&w, api_request(&w, "GET", "/api/v2/alerts", "filter=team%3D%22plat%22", ""), 200,
                  id);
    assert_answer(&w, expire(&w, id), 200, "");
    assert_int_equal(pages_to(&w, "http://pager/"), 1); /* The page is sent immediately. */
    world_clear(&w);
}

/* The clock jumps past both the end of the silence and its retention period. */
static void a_firing_alert_is_paged_when_its_silence_expires_and_is_deleted(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    (void)id_of(&w, post(&w, "team", "plat", ""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 30000);
    assert_int_equal(pages_to(&w, "http://pager/"), 0);
    w.now.wall_ms += GLOBAL_SILENCES_RETENTION_MS + MS_PER_DAY;
    tick(&w);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void a_firing_alert_is_paged_when_its_silence_expires(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    deliver_all(&w);
    (void)id_of(&w, post(&w, "alertname", "A", ""));
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H - 10000);
    assert_int_equal(pages_to(&w, "http://lead/"), 0);
    advance_with_duty(&w, fra_e1, UUID_A, 20000);
    assert_int_equal(pages_to(&w, "http://lead/"), 0);
    assert_contains(last_to(&w, "http://pager/"), "suppression_ended");
    world_clear(&w);
}

static void a_silent_site_can_be_silenced(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    (void)id_of(&w, post(&w, "site", "fra1", ""));
    advance(&w, 5 * MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_answer(&w, api_request(&w, "GET", "/api/v1/incidents", "", ""), 200,
                  "\"suppressed\":\"silenced\"");
    assert_int_equal(w.sent.n, 0);
    world_clear(&w);
}

static void a_silence_survives_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    (void)id_of(&w, post(&w, "team", "plat", ""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    world_restart(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 20000);
    assert_int_equal(w.sent.n, 0);
    assert_answer(&w, api_request(&w, "GET", "/api/v2/silences", "", ""), 200,
                  "\"state\":\"active\"");
    world_clear(&w);
}

/* A silence must be stored before it can suppress a page. */
static void a_silence_that_cannot_be_stored_has_no_effect(void **state)
{
    struct world w;
    uint64_t request;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    request = post(&w, "team", "plat", "");
    assert_int_equal(world_status(&w, request), 0);
    world_fail(&w, STORE_FULL);
    assert_int_equal(world_status(&w, request), 503);
    assert_int_equal(world_status(&w, post(&w, "team", "plat", "")), 503);
    w.manual_commit = false;
    world_commit(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void a_silence_is_replicated_to_all_nodes(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    char id[37];

    (void)state;
    pair_grant_duty(p);
    memcpy(id, id_of(&p->v[1], post(&p->v[1], "team", "plat", "")), 37);
    pair_run(p, 100);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, MS_PER_S);
    assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, 0);
    assert_answer(&p->v[0], api_request(&p->v[0], "GET", "/api/v2/silences", "", ""), 200, id);
    /* g2 created the silence, and g1 expires it. */
    assert_answer(&p->v[0], expire(&p->v[0], id), 200, "");
    pair_run(p, 100);
    assert_answer(&p->v[1], api_request(&p->v[1], "GET", "/api/v2/silences", "", ""), 200,
                  "\"state\":\"expired\"");
    pair_free(p);
}

#define TEAMS_OF(quiet) \
    RECEIVERS "teams:\n" \
              "- {name: root, escalation_policy: sre, roles: {primary: sre}, members: [alice]}\n" \
              "- {name: plat, owns: ['team=\"plat\"'], roles: {primary: pager}, members: [pat]}\n" \
              "- {name: quiet, owns: ['team=\"quiet\"'], roles: {primary: pair},\n" \
              "   members: [" quiet "]}\n" POLICIES "rules: []\n"

static void reload(struct world *w, const char *text)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = text;
    in.global_config = world_config(w);
    world_step(w, &in);
}

/* Returns the newest silence mirror as it is sent to the edges. */
static const char *last_silence_mirror(struct world *w)
{
    const struct mirror *m = mirror_own_last(global_of_world(w));

    while (!str_starts(m->incident, STR(GLOBAL_SILENCE_KEY)))
        m = TAILQ_PREV(m, mirror_list, link);
    return m->body.p;
}

static void a_user_cannot_silence_another_teams_alerts(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TEAMS_OF("quentin"));
    grant(&w, fra_e1, UUID_A);
    login = "eve";
    assert_answer(&w, post(&w, "alertname", "A", ""), 403, "is not a member of any team");
    login = "quentin";
    (void)id_of(&w, post(&w, "alertname", "A", ""));
    login = "alice";
    assert_non_null(strstr(last_silence_mirror(&w),
                           "\"whole\":true,\"at_edges\":[[[\"=\",\"alertname\",\"A\"],"
                           "[\"=\",\"team\",\"quiet\"]]]"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .team = "quiet");
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_int_equal(pages_to(&w, "http://one/"), 0);
    /* After a reload removes the author from a team, the silence stops applying to that team. */
    reload(&w, TEAMS_OF("quinn"));
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    assert_non_null(strstr(last_silence_mirror(&w), "\"at_edges\":[],\"gone\":[\""));
    world_clear(&w);
}

static void editing_a_silence_requires_the_permissions_of_its_author(void **state)
{
    struct world w;
    char more[64];

    (void)state;
    world_init_config(&w, "g1", TEAMS_OF("quentin"));
    login = "pat";
    (void)snprintf(more, sizeof(more), ",\"id\":\"%s\"", id_of(&w, post(&w, "team", "plat", "")));
    login = "quentin";
    assert_answer(&w, post(&w, "team", "plat", more), 403, "cannot edit this silence by pat");
    login = "alice";
    assert_answer(&w, post(&w, "team", "plat", more), 200, "silenceID");
    world_clear(&w);
}

static const char *const weekly = ",\"annotations\":{\"repeat_every\":\"1w\"}";

static void a_recurring_silence_repeats_until_it_is_expired(void **state)
{
    struct world w;
    char id[37];

    (void)state;
    setup(&w);
    memcpy(id, id_of(&w, post(&w, "team", "plat", weekly)), 37);
    advance(&w, 2 * MS_PER_H);
    assert_answer(&w, api_request(&w, "GET", "/api/v2/silences", "", ""), 200,
                  "\"state\":\"pending\"");
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    /* The alert fires between two occurrences. */
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance(&w, 7 * MS_PER_DAY - 2 * MS_PER_H + MS_PER_MIN);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    /* Expiring a recurring silence also cancels all future occurrences. */
    assert_answer(&w, expire(&w, id), 200, "");
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    advance(&w, 7 * MS_PER_DAY);
    assert_answer(&w, api_request(&w, "GET", "/api/v2/silences", "expired=false", ""), 200, "[]");
    world_clear(&w);
}

/* A client that does not know about recurrence may edit the current occurrence. That must not
 * cancel the future occurrences. */
static void an_edit_without_recurrence_changes_only_this_occurrence(void **state)
{
    struct world w;
    char id[37], more[64];

    (void)state;
    setup(&w);
    memcpy(id, id_of(&w, post(&w, "team", "plat", weekly)), 37);
    (void)snprintf(more, sizeof(more), ",\"id\":\"%s\"", id);
    advance(&w, MS_PER_MIN);
    assert_answer(&w, post(&w, "team", "plat", more), 200,
                  "only the current occurrence was changed");
    advance(&w, 7 * MS_PER_DAY);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance(&w, 2 * MS_PER_H);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

/* The node is down for longer than one occurrence lasts. */
static void a_recurring_silence_survives_a_long_downtime(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    (void)id_of(&w, post(&w, "team", "plat", weekly));
    w.now.wall_ms += MS_PER_DAY;
    w.now.mono_ms += MS_PER_DAY;
    world_restart(&w);
    assert_answer(&w, api_request(&w, "GET", "/api/v2/silences", "", ""), 200,
                  "\"state\":\"pending\"");
    world_clear(&w);
}

static void suspend(struct world *w, int64_t ms)
{
    w->now.wall_ms += ms;
    w->now.mono_ms += ms;
}

/* The longer absence also exceeds the retention period of expired silences. */
static void a_series_continues_after_its_only_node_missed_a_whole_occurrence(void **state UNUSED)
{
    for (int variant = 0; variant < 4; variant++) {
        int64_t away_ms = (variant < 2 ? 8 : 13) * MS_PER_DAY;
        struct world w;

        setup(&w);
        (void)id_of(&w, post(&w, "team", "plat", weekly));
        advance(&w, 2 * MS_PER_H);
        suspend(&w, away_ms);
        if (variant % 2 == 1)
            world_restart(&w);
        tick(&w);
        suspend(&w, 14 * MS_PER_DAY - away_ms - 2 * MS_PER_H);
        advance(&w, MS_PER_MIN);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        assert_int_equal(pages_to(&w, "http://pager/"), 0);
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
        assert_int_equal(pages_to(&w, "http://pager/"), 1);
        world_clear(&w);
    }
}

static void preview_and_list_count_the_affected_alerts(void **state)
{
    static const char *const preview_body =
        "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"A\",\"isRegex\":false}]," HOUR
        ",\"createdBy\":\"\",\"comment\":\"\"}";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TEAMS_OF("quentin"));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .team = "quiet");
    login = "quentin";
    assert_answer(&w, api_request(&w, "POST", "/api/v1/silences/preview", "", preview_body), 200,
                  "\"alerts\":1,\"of_other_teams\":1,\"at_edges\":true,\"incidents\":[{\"id\":");
    assert_answer(&w, api_request(&w, "GET", "/api/v2/silences", "", ""), 200,
                  "[]"); /* The preview created no silence. */
    assert_answer(&w, api_request(&w, "POST", "/api/v1/silences/preview", "", "5"), 400, "");
    (void)id_of(&w, post(&w, "alertname", "A", ""));
    assert_answer(&w, api_request(&w, "GET", "/api/v1/silences", "", ""), 200,
                  "\"state\":\"active\",\"matchers\":\"{alertname=\\\"A\\\"}\"");
    assert_answer(&w, api_request(&w, "GET", "/api/v1/silences", "", ""), 200, "\"alerts\":1,");
    login = "alice";
    world_clear(&w);
}

/* Number of log records about silences that have ended (`warned`) or end soon (`reminded`). */
static size_t warned, reminded;

static void on_output(struct world *w, const struct engine_cluster *cluster)
{
    const struct engine_output *o =
        (const void *)((const char *)cluster - offsetof(struct engine_output, cluster));

    (void)w;
    for (size_t i = 0; i < o->logs_n; i++) {
        reminded += strcmp(o->logs[i].msg, "silence expires within 24 hours") == 0;
        warned += strcmp(o->logs[i].msg, "silence ended") == 0 && o->logs[i].level == LOG_WARN;
    }
}

static void the_end_of_a_long_silence_is_logged(void **state)
{
    static const char *const three_days = "{\"matchers\":[" MATCHER(
        "team", "plat") "],\"startsAt\":\"2023-11-14T22:13:20Z\","
                        "\"endsAt\":\"2023-11-17T22:13:20Z\",\"createdBy\":\"\",\"comment\":\"\"}";
    struct world w;

    (void)state;
    setup(&w);
    w.on_cluster = on_output;
    reminded = warned = 0;
    (void)id_of(&w, api_request(&w, "POST", "/api/v2/silences", "", three_days));
    (void)id_of(&w, post(&w, "team", "quiet", "")); /* A one-hour silence gets no reminder. */
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_DAY - MS_PER_MIN);
    assert_int_equal(reminded, 0);
    assert_answer(&w, api_request(&w, "GET", "/api/v1/silences", "", ""), 200,
                  "\"state\":\"active\"");
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    assert_int_equal(reminded, 1);
    assert_answer(&w, api_request(&w, "GET", "/api/v1/silences", "", ""), 200,
                  "\"state\":\"ending\"");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_DAY);
    assert_int_equal(reminded, 1);
    assert_int_equal(warned, 1); /* The warning is logged because the alert is still firing. */
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_answer(&w, api_request(&w, "GET", "/api/v1/silences", "", ""), 200, "\"alerts\":1,");
    world_clear(&w);
}

/* The author is notified through their chat receiver, even though another receiver comes first in
 * their notification rules. */
static void the_author_is_notified_when_a_long_silence_ends(void **state)
{
    static const char *const config = RECEIVERS
        "- {name: talk, slack_configs: [{api_url: 'http://talk/', channel: '#a'}]}\n"
        "users: [{name: alice, notify: [{receiver: pager}, {receiver: talk}]}]\n" TEAMS POLICIES
            RULES;
    static const char *const three_days =
        "{\"matchers\":[" MATCHER("team", "plat") "],\"startsAt\":\"2023-11-14T22:13:20Z\","
                                                  "\"endsAt\":\"2023-11-17T22:13:20Z\","
                                                  "\"createdBy\":\"\",\"comment\":\"disks\"}";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", config);
    grant(&w, fra_e1, UUID_A);
    (void)id_of(&w, api_request(&w, "POST", "/api/v2/silences", "", three_days));
    (void)id_of(&w, post(&w, "team", "quiet", "")); /* A one-hour silence gets no notice. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_DAY - MS_PER_MIN);
    assert_int_equal(w.sent.n, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    assert_int_equal(pages_to(&w, "http://talk/"), 1);
    assert_contains(last_page(&w)->body, "\"Your silence expires soon\"");
    assert_contains(last_page(&w)->body, "is still firing.\\nComment: disks");
    assert_contains(last_page(&w)->body, "/#/silences\"");
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_DAY);
    assert_int_equal(pages_to(&w, "http://talk/"), 2);
    /* The alert is still firing, so it is paged. */
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_int_equal(pages_to(&w, "http://talk/"), 2);
    world_clear(&w);
}

/* The author of a silence that has no effect must find out when creating it, not from a page at
 * night. */
static void an_ineffective_silence_gets_a_warning_or_an_error(void **state)
{
    static const struct {
        const char *login, *name, *value, *more;
        int status;
        const char *text;
    } cases[] = {
        {"alice", "site", "fra1", "", 200, ""},
        {"alice", "site", "fra2", "", 200, "any known site (known sites: fra1"},
        {"alice", "alertname", "fra1", "", 200, "did you mean site=\\\"fra1\\\"?"},
        {"alice", "dc", "fra1", "", 200, "no known alert has the label dc"},
        {"alice", "site", "fra1", AND_NOT("taem", "plat"), 200,
         "taem!=\\\"plat\\\" matches every alert"},
        {"alice", "site", "fra1", AND_NOT("team", "plat"), 200, ""},
        {"alice", "alertname", "TocsinClockWrong", AND("clock", "fra1/e1"), 200, ""},
        {"alice", "team", "plat", AND("team", "quiet"), 400, "no alert can match both team="},
        {"eve", "alertname", "A", "", 403, "eve is not a member of any team"},
        {"quentin", "team", "plat", "", 403,
         "only alerts of teams that quentin is not a member of"},
    };
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TEAMS_OF("quentin"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        static const char *const paths[] = {"/api/v1/silences/preview", "/api/v2/silences"};

        login = cases[i].login;
        for (size_t k = 0; k < ARRAY_SIZE(paths); k++) {
            uint64_t request = post_to(&w, paths[k], cases[i].name, cases[i].value, cases[i].more);

            assert_answer(&w, request, cases[i].status, cases[i].text);
            if (cases[i].text[0] == '\0')
                assert_null(strstr(world_answer(&w, request)->body, "warning"));
        }
    }
    login = "alice";
    world_clear(&w);
}

static void a_new_silence_warns_about_partitioned_sites(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    assert_null(strstr(world_answer(&w, post(&w, "team", "plat", ""))->body, "warning"));
    advance_with_duty(&w, fra_e1, UUID_A, 100 * MS_PER_S);
    assert_answer(&w, post(&w, "team", "plat", ""), 200,
                  "site ams1 is unreachable, so its edges may continue to page");
    assert_null(strstr(world_answer(&w, post(&w, "site", "fra1", ""))->body, "warning"));
    world_clear(&w);
}

static void each_request_returns_the_expected_status(void **state)
{
    static const struct {
        const char *method, *path, *query, *body;
        int status;
        const char *text;
    } cases[] = {
        {"GET", "/api/v2/silences", "", "", 200, "\"createdBy\":\"alice\""},
        {"GET", "/api/v2/silences", "filter=team%3D%22plat%22", "", 200, "\"comment\":"},
        {"GET", "/api/v2/silences", "filter=team%3D%22other%22", "", 200, "[]"},
        {"GET", "/api/v2/silences", "active=false", "", 200, "[]"},
        {"GET", "/api/v2/silences", "filter=%7B", "", 400, "\""},
        {"GET", "/api/v2/silence/11111111-1111-4111-8111-111111111111", "", "", 404, ""},
        {"DELETE", "/api/v2/silence/11111111-1111-4111-8111-111111111111", "", "", 404, ""},
        {"PUT", "/api/v2/silences", "", "", 405, "not allowed"},
        {"POST", "/api/v2/silences", "", "5", 400, ""},
        {"POST", "/api/v2/silences", "", "{}", 422, "required"},
        {"POST", "/api/v2/silences", "",
         "{\"matchers\":[{\"name\":\"a\",\"value\":\"\",\"isRegex\":false}]," HOUR
         ",\"createdBy\":\"\",\"comment\":\"\"}",
         400, "empty"},
        {"POST", "/api/v2/silences", "",
         "{\"matchers\":[{\"name\":\"a\",\"value\":\"(\",\"isRegex\":true}]," HOUR
         ",\"createdBy\":\"\",\"comment\":\"\"}",
         400, ""},
        {"POST", "/api/v2/silences", "",
         "{\"matchers\":[{\"name\":\"a\",\"value\":\"b\",\"isRegex\":false}],\"startsAt\":"
         "\"2020-01-01T00:00:00Z\",\"endsAt\":\"2020-01-02T00:00:00Z\",\"createdBy\":\"\","
         "\"comment\":\"\"}",
         400, "past"},
    };
    struct world w;

    (void)state;
    setup(&w);
    (void)id_of(&w, post(&w, "team", "plat", ""));
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(
            &w, api_request(&w, cases[n].method, cases[n].path, cases[n].query, cases[n].body),
            cases[n].status, cases[n].text);
    assert_answer(&w, api_request(&w, "GET", "/metrics", "", ""), 200,
                  "tocsin_global_silences{state=\"active\"} 1");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_silence_warns_about_partitioned_sites),
        cmocka_unit_test(the_author_is_notified_when_a_long_silence_ends),
        cmocka_unit_test(a_silenced_alert_is_not_paged),
        cmocka_unit_test(a_firing_alert_is_paged_when_its_silence_expires),
        cmocka_unit_test(a_firing_alert_is_paged_when_its_silence_expires_and_is_deleted),
        cmocka_unit_test(a_silent_site_can_be_silenced),
        cmocka_unit_test(a_silence_survives_a_restart),
        cmocka_unit_test(a_silence_that_cannot_be_stored_has_no_effect),
        cmocka_unit_test(a_silence_is_replicated_to_all_nodes),
        cmocka_unit_test(a_user_cannot_silence_another_teams_alerts),
        cmocka_unit_test(editing_a_silence_requires_the_permissions_of_its_author),
        cmocka_unit_test(a_recurring_silence_repeats_until_it_is_expired),
        cmocka_unit_test(an_edit_without_recurrence_changes_only_this_occurrence),
        cmocka_unit_test(a_recurring_silence_survives_a_long_downtime),
        cmocka_unit_test(a_series_continues_after_its_only_node_missed_a_whole_occurrence),
        cmocka_unit_test(preview_and_list_count_the_affected_alerts),
        cmocka_unit_test(the_end_of_a_long_silence_is_logged),
        cmocka_unit_test(an_ineffective_silence_gets_a_warning_or_an_error),
        cmocka_unit_test(each_request_returns_the_expected_status),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
