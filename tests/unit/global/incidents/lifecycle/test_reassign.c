/* Tests how the owner of an open incident follows configuration changes, and which node pages if
 * each of two nodes reaches a different site. */
#include "global/core/incidents/paging/paging_node_selection.h"
#include "tests/unit/global/cluster_pair.h"

#define TEAMS_OF(rest) \
    RECEIVERS \
    "teams:\n- {name: root, escalation_policy: sre, roles: {primary: sre}}\n" rest POLICIES
#define UNOWNED \
    TEAMS_OF("- {name: plat, parent: root, owns: ['team=\"typo\"'], roles: {primary: pager}}\n")
#define FIXED \
    TEAMS_OF("- {name: plat, parent: root, owns: ['team=\"plat\"'], roles: {primary: pager}}\n")
#define RENAMED \
    TEAMS_OF("- {name: base, parent: root, owns: ['team=\"plat\"'], roles: {primary: lead}}\n")
#define GLOBALS \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void reload(struct world *w, const char *text)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = text;
    in.global_config = world_config(w);
    world_step(w, &in);
    tick(w);
}

static void the_owner_follows_the_configuration(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", UNOWNED);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    memcpy(id, newest(&w)->id, sizeof(id));
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "no more specific team owns all of the incident's alerts");
    reload(&w, FIXED);
    assert_int_equal(pages_to(&w, "http://pager/"), 1); /* The new owner is paged immediately. */
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"team_because\":\"the team owns alerts that match {team=\\\"plat\\\"}\"");
    deliver_all(&w);
    /* The alert's new key maps to the existing incident. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    assert_int_equal(count(&w), 1);
    assert_int_equal(newest(&w)->reports_n, 2);
    reload(&w, RENAMED);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_string_equal(newest(&w)->facts.shared.team_name, "base");
    assert_string_equal(newest(&w)->id, id);
    deliver_all(&w);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 4, .episode = 4);
    assert_int_equal(count(&w), 1);
    assert_string_equal(newest(&w)->facts.shared.team_name, "base");
    assert_int_equal(w.sent.n, 3);
    world_clear(&w);
}

#define TEAM_DEFAULT(name, primary, secondary) \
    TEAMS_OF("- {name: " name ", parent: root, owns: ['team=\"plat\"'],\n" \
             "   escalation_policy: default, roles: {primary: " primary ", secondary: " secondary \
             "}}\n")

static bool has_reason(const struct page_sent *p, const char *reason)
{
    char text[64];

    (void)snprintf(text, sizeof(text), "\"reason\":\"%s\"", reason);
    return strstr(p->body, text) != NULL;
}

/* The team keeps its recipients and changes only its name, so no one is paged again and the policy
 * continues from its current step. */
static void a_renamed_team_is_not_paged_again(void **state)
{
    static const int64_t after_ms[] = {0, 3 * MS_PER_MIN, 6 * MS_PER_MIN, 20 * MS_PER_MIN};
    static const size_t steps_after[] = {3, 1, 3, 1}; /* Number of pages in the next step. */

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(after_ms); n++) {
        struct position at;
        struct world w;
        size_t sent;

        world_init_config(&w, "g1", TEAM_DEFAULT("plat", "pager", "lead"));
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        for (int64_t ms = 0; ms < after_ms[n]; ms += 10000) {
            advance_with_duty(&w, fra_e1, UUID_A, 10000);
            deliver_all(&w);
        }
        sent = w.sent.n;
        at = newest(&w)->facts.shared.at;
        reload(&w, TEAM_DEFAULT("base", "pager", "lead"));
        assert_string_equal(newest(&w)->facts.shared.team_name, "base");
        assert_memory_equal(&newest(&w)->facts.shared.at, &at, sizeof(at));
        assert_int_equal(w.sent.n, sent);
        while (w.sent.n == sent)
            advance_with_duty(&w, fra_e1, UUID_A, 10000);
        assert_int_equal(w.sent.n, sent + steps_after[n]);
        assert_true(has_reason(last_page(&w), "step"));
        world_clear(&w);
    }
}

/* The team is renamed while no alert is firing. An alert that fires again within reopen_window
 * still joins the same incident. */
static void an_incident_reopens_after_its_team_is_renamed(void **state)
{
    (void)state;
    for (int restarts = 0; restarts < 2; restarts++) {
        struct world w;

        world_init_config(&w, "g1", TEAM_DEFAULT("plat", "pager", "lead"));
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        (void)incident_request(&w, newest(&w), "ack", "");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        reload(&w, TEAM_DEFAULT("base", "pager", "lead"));
        if (restarts > 0)
            world_restart(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_S);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
        assert_int_equal(count(&w), 1);
        assert_int_equal(w.sent.n, 1);
        assert_string_equal(newest(&w)->facts.shared.team_name, "base");
        world_clear(&w);
    }
}

/* The first step of the new owner's policy that has a new recipient is due immediately. Recipients
 * who were already notified are not paged again. */
static void a_new_owner_pages_only_new_recipients(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TEAM_DEFAULT("plat", "pager", "lead"));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 3 * MS_PER_MIN);
    deliver_all(&w);
    assert_int_equal(w.sent.n, 4); /* Step 1 paged pager. Step 2 paged lead, chat and sre. */
    reload(&w, TEAM_DEFAULT("base", "pager", "pair"));
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    assert_int_equal(pages_to(&w, "http://two/"), 1);
    assert_int_equal(w.sent.n, 6);
    assert_true(has_reason(last_page(&w), "owner"));
    deliver_all(&w);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    /* Revert to the first team, whose recipients were all notified. */
    reload(&w, TEAM_DEFAULT("plat", "pager", "lead"));
    assert_string_equal(newest(&w)->facts.shared.team_name, "plat");
    assert_int_equal(w.sent.n, 6);
    world_clear(&w);
}

/* A configuration error gives the incident to root for an hour. Root's rounds do not count against
 * the policy of the real owner when it gets the incident back. */
static void an_owner_that_regains_the_incident_is_paged_again(void **state)
{
    struct world w;
    size_t pages_before;

    (void)state;
    world_init_config(&w, "g1", TEAM_DEFAULT("plat", "pager", "lead"));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 3 * MS_PER_MIN);
    deliver_all(&w);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    reload(&w, UNOWNED);
    for (int min = 0; min < 60; min++) {
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    }
    deliver_all(&w);
    assert_string_equal(newest(&w)->facts.shared.team_name, "root");
    pages_before = pages_to(&w, "http://pager/");
    reload(&w, TEAM_DEFAULT("plat", "pager", "lead"));
    assert_int_equal(pages_to(&w, "http://pager/"),
                     pages_before); /* The team was already notified. */
    for (int min = 0; min < 4; min++) {
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    }
    assert_int_equal(pages_to(&w, "http://pager/"), pages_before + 1);
    assert_int_equal(newest(&w)->facts.shared.at.phase, 0);
    world_clear(&w);
}

/* The new owner's step also pages earlier recipients whose page may not have arrived. */
static void a_new_owner_pages_unconfirmed_recipients_again(void **state)
{
    static const char both[] = TEAMS_OF(
        "- {name: both, parent: root, owns: ['team=\"plat\"'], escalation_policy: both,\n"
        "   roles: {primary: pager, secondary: chat}}\n") "- {name: both, steps: [{notify: [{role: "
                                                          "primary}, {role: secondary}]}]}\n";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TEAM_DEFAULT("plat", "pager", "lead"));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver(&w, 0, SEND_AMBIGUOUS, 0);
    reload(&w, both);
    assert_int_equal(w.sent.n, 3);
    for (size_t n = 1; n < 3; n++) {
        bool again = strcmp(w.sent.v[n].url, "http://pager/") == 0;

        assert_true(has_reason(&w.sent.v[n], "owner"));
        assert_non_null(strstr(w.sent.v[n].body, again ? "\"possible_duplicate\":\"ambiguous_send\""
                                                       : "\"possible_duplicate\":\"\""));
    }
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"who\":\"pager\",\"text\":\"owner, possible duplicate: ambiguous_send\"");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"who\":\"chat\",\"text\":\"owner\"");
    world_clear(&w);
}

#define RECEIVERS_OF(receiver) \
    "receivers:\n" receiver \
    "teams:\n- {name: root, escalation_policy: sre, roles: {primary: x}}\n" \
    "escalation_policies:\n- {name: sre, steps: [{notify: [{role: primary}], delay: 1h}]}\n"
#define X_OLD RECEIVERS_OF("- {name: x, webhook_configs: [{url: 'http://old/'}]}\n")
#define X_TWO \
    RECEIVERS_OF("- {name: x, webhook_configs: [{url: 'http://new/'}, {url: 'http://two/'}]}\n")
#define X_Y \
    "receivers: [{name: y, webhook_configs: [{url: 'http://new/'}]}]\n" \
    "teams:\n- {name: root, escalation_policy: sre, roles: {primary: y}}\n" \
    "escalation_policies:\n- {name: sre, steps: [{notify: [{role: primary}], delay: 1h}]}\n"

/* An undelivered page is sent to the receiver in the fixed configuration, even if that receiver has
 * a different name or different integrations. */
static void a_pending_page_follows_a_changed_receiver(void **state)
{
    static const char *const fixed[] = {X_Y, X_TWO};

    (void)state;
    for (size_t n = 0; n < 4; n++) {
        struct world w;

        world_init_config(&w, "g1", X_OLD);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver(&w, 0, SEND_NOT_SENT, 0);
        if (n >= 2)
            world_restart(&w);
        reload(&w, fixed[n % 2]);
        advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://new/"), 1);
        assert_int_equal(pages_to(&w, "http://two/"), n % 2);
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://new/"), 1);
        world_clear(&w);
    }
}

/* The page for a higher severity also goes to the renamed receiver. */
static void a_higher_severity_finds_a_renamed_receiver(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", X_OLD);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .severity = "warning");
    deliver_all(&w);
    reload(&w, X_Y);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    assert_int_equal(pages_to(&w, "http://new/"), 1);
    assert_true(has_reason(last_page(&w), "severity"));
    world_clear(&w);
}

#define RULE_OF_ALL(name) "rules: [{name: " name ", by: [alertname], ack_covers: incident}]\n"

static void ack_coverage_survives_a_rule_rename(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", FIXED RULE_OF_ALL("all"));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    reload(&w, FIXED RULE_OF_ALL("whole"));
    world_restart(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void an_ack_survives_an_owner_change(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", UNOWNED);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    reload(&w, FIXED);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    assert_string_equal(newest(&w)->facts.shared.team_name, "plat");
    assert_int_equal(w.sent.n, 1);
    (void)incident_request(&w, newest(&w), "unack", "");
    tick(&w);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void assert_no_key_twice(const struct world *w)
{
    for (size_t a = 0; a < w->sent.n; a++) {
        for (size_t b = a + 1; b < w->sent.n; b++)
            assert_int_not_equal(strncmp(strstr(w->sent.v[a].body, "\"dedup_key\":\""),
                                         strstr(w->sent.v[b].body, "\"dedup_key\":\""), 45),
                                 0);
    }
}

/* Root is paged when the first team does not respond, and again when the second team does not
 * respond. The pages need different dedup keys, or the receiving service would treat them as one
 * page. */
static void no_two_pages_have_the_same_key(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", FIXED);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (int n = 0; n < 2; n++) {
        while (newest(&w)->facts.shared.at.phase == 0) {
            deliver_all(&w);
            advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
        }
        reload(&w, RENAMED);
        assert_int_equal(newest(&w)->facts.shared.at.phase, n);
    }
    assert_no_key_twice(&w);
    world_clear(&w);
}

/* Dedup keys also stay unique if the policies have several rounds, whether a new owner, a new alert
 * or a reopen restarts the policy. */
static void round_numbers_continue_after_roots_rounds(void **state)
{
    (void)state;
    for (int cause = 0; cause < 3; cause++) {
        struct world w;

        world_init_config(&w, "g1", TEAM_DEFAULT("plat", "pager", "lead"));
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        for (int pass = 0; pass < 2; pass++) {
            while (newest(&w)->facts.shared.at.phase == 0) {
                deliver_all(&w);
                advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
            }
            deliver_all(&w);
            if (cause == 0) {
                reload(&w, TEAM_DEFAULT("base", "pair", "lead"));
            } else if (cause == 1) {
                (void)incident_request(&w, newest(&w), "ack", "");
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
                advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
            } else if (pass == 0) {
                (void)incident_request(&w, newest(&w), "ack", "");
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
                advance(&w, MS_PER_S);
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
                advance_with_duty(&w, fra_e1, UUID_A, 6 * MS_PER_MIN);
            }
        }
        assert_int_equal(count(&w), 1);
        assert_true(w.sent.n > 10); /* The policy ran twice. */
        assert_no_key_twice(&w);
        world_clear(&w);
    }
}

/* After a reload, the alerts of one incident belong to different teams. Their nearest common
 * ancestor owns the incident, and each alert that fires again goes to its own team. */
static void an_incident_with_several_owners_goes_to_their_ancestor(void **state)
{
    static const char split[] =
        TEAMS_OF("- {name: plat, parent: root, owns: ['team=~\"x|y\"'], roles: {primary: pager}}\n"
                 "- {name: x, parent: plat, owns: ['team=\"x\"'], roles: {primary: chat}}\n"
                 "- {name: y, parent: plat, owns: ['team=\"y\"'], roles: {primary: lead}}\n");
    struct world w;

    (void)state;
    world_init_config(&w, "g1", UNOWNED);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = 1, .team = "x");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .team = "y");
    deliver_all(&w);
    assert_int_equal(count(&w), 1);
    reload(&w, split);
    assert_string_equal(newest(&w)->facts.shared.team_name, "plat");
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 1, .episode = 3, .team = "x");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 2, .episode = 4, .team = "y");
    assert_int_equal(pages_to(&w, "http://chat/"), 1);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_open"), 2);
    world_clear(&w);
}

/* ---- Multiple nodes ---- */

static void the_owner_changes_when_all_nodes_have_the_configuration(void **state)
{
    struct cluster_pair *p = pair_new(UNOWNED GLOBALS, NULL);

    (void)state;
    for (int tens = 0; tens < 4; tens++) {
        pair_grant_duty(p);
        pair_run(p, 10 * MS_PER_S);
    }
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    deliver_all(&p->v[0]);
    pair_run(p, MS_PER_S);
    reload(&p->v[0], FIXED GLOBALS);
    pair_run(p, 5 * MS_PER_S);
    assert_string_equal(newest(&p->v[0])->facts.shared.team_name, "root");
    assert_answer(&p->v[0], incident_request(&p->v[0], newest(&p->v[0]), "", ""), 200,
                  "not all global nodes");
    reload(&p->v[1], FIXED GLOBALS);
    pair_grant_duty(p);
    pair_run(p, 12 * MS_PER_S); /* Nodes publish their status at most every 10 s. */
    assert_int_equal(pages_to(&p->v[0], "http://pager/"), 1);
    deliver_all(&p->v[0]);
    pair_run(p, MS_PER_S);
    assert_string_equal(newest(&p->v[1])->facts.shared.team_name, "plat");
    assert_int_equal(newest(&p->v[1])->facts.shared.at.step, 0);
    assert_true(newest(&p->v[1])->facts.step_pages.v[0].done);
    assert_int_equal(p->v[1].sent.n, 0);
    PAIR_SEND_ALERT(p, .seq = 2, .fp = 2, .episode = 2);
    assert_int_equal(count(&p->v[0]), 1);
    assert_int_equal(count(&p->v[1]), 1);
    pair_free(p);
}

/* One node has the team's new name and the other still has the old one. The next step must still
 * page the team rather than root. */
static void a_step_during_a_rolling_rename_pages_the_team(void **state)
{
    struct cluster_pair *p = pair_new(TEAM_DEFAULT("plat", "pager", "lead") GLOBALS, NULL);
    struct world *w = &p->v[0];

    (void)state;
    for (int tens = 0; tens < 4; tens++) {
        pair_grant_duty(p);
        pair_run(p, 10 * MS_PER_S);
    }
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    assert_int_equal(pages_to(w, "http://pager/"), 1);
    reload(w, TEAM_DEFAULT("base", "pager", "lead") GLOBALS);
    for (int tens = 0; tens < 13; tens++) {
        deliver_all(w);
        pair_run(p, 10 * MS_PER_S);
        pair_grant_duty(p);
    }
    assert_string_equal(newest(w)->facts.shared.team_name, "plat");
    assert_int_equal(pages_to(w, "http://lead/"), 1);
    assert_int_equal(w->sent.n, 4);
    pair_free(p);
}

/* Each node has paging duty for one site of the incident. The node that does not page already has a
 * configuration in which the receiver is renamed. That must not cancel the other node's page. */
static void another_nodes_configuration_does_not_cancel_a_page(void **state)
{
    int checked = 0;

    (void)state;
    for (int pager = 0; pager < 2; pager++) {
        static const struct peer edges[] = {{"fra1", "e1"}, {"ams1", "e1"}};
        struct cluster_pair *p = pair_new(X_OLD GLOBALS, NULL);
        struct world *w = &p->v[pager], *other = &p->v[1 - pager];
        struct str winner;

        reload(other, X_Y GLOBALS);
        for (int tens = 0; tens < 12; tens++) {
            grant(w, edges[pager], UUID_A);
            grant(other, edges[1 - pager], UUID_B);
            if (tens == 4)
                SEND_ALERT(w, edges[pager], UUID_A, .seq = 1);
            if (tens == 5)
                SEND_ALERT(other, edges[1 - pager], UUID_B, .seq = 1);
            pair_run(p, 10 * MS_PER_S);
        }
        if (escalate_pager(global_of_world(w), newest(w), &winner) == PAGER_SELF) {
            assert_false(w->sent.v[0].cancelled);
            assert_false(newest(w)->facts.step_pages.v[0].failed);
            assert_int_equal(w->sent.n, 1);
            assert_int_equal(other->sent.n, 0);
            checked++;
        }
        pair_free(p);
    }
    assert_int_equal(checked, 1); /* Exactly one of the two nodes is the preferred node. */
}

#define POLICY_PAGES 5 /* One page for step 1, three for step 2, and one for the next round. */

/* fra1 reaches only g1, and ams1 reaches only g2. Each case gives the delay before the alert starts
 * at the second site. */
static void only_one_node_pages_when_each_reaches_a_different_site(void **state)
{
    static const int64_t apart_ms[] = {0, 50, 5000};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(apart_ms); n++) {
        struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
        size_t unflagged = 0, steps;

        for (int tens = 0; tens < 3; tens++) {
            grant(&p->v[0], fra_e1, UUID_A);
            grant(&p->v[1], ams_e1, UUID_B);
            pair_run(p, 10 * MS_PER_S);
        }
        grant(&p->v[0], fra_e1, UUID_A);
        grant(&p->v[1], ams_e1, UUID_B);
        SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1);
        pair_run(p, apart_ms[n]);
        SEND_ALERT(&p->v[1], ams_e1, UUID_B, .seq = 1);
        for (int tens = 0; tens < 31; tens++) {
            deliver_all(&p->v[0]);
            deliver_all(&p->v[1]);
            pair_run(p, 10 * MS_PER_S);
            grant(&p->v[0], fra_e1, UUID_A);
            grant(&p->v[1], ams_e1, UUID_B);
        }
        steps = newest(&p->v[0])->facts.shared.at.round * 2U +
                (unsigned)newest(&p->v[0])->facts.shared.at.step + 1;
        assert_int_equal(steps, 3);
        for (int k = 0; k < 2; k++) {
            for (size_t s = 0; s < p->v[k].sent.n; s++)
                unflagged += strstr(p->v[k].sent.v[s].body, "\"possible_duplicate\":\"\"") != NULL;
            assert_int_equal(newest(&p->v[k])->sites.n, 2);
        }
        /* M8: both nodes send the first page if the alerts arrive before the relay's update. */
        assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, POLICY_PAGES + (apart_ms[n] == 0));
        assert_int_equal(unflagged, 0);
        pair_free(p);
    }
}

/* The site is partitioned from g1, but g2 is in contact with it. */
static void a_site_that_only_one_node_cannot_reach_is_not_paged(void **state)
{
    static const char *const sites[] = {"ams1", "lon1", "nyc1", "sin1"};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(sites); n++) {
        struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
        const struct peer edge = {sites[n], "e1"};

        heartbeat_with_holder(&p->v[0], edge, UUID_B, "g2", "");
        for (int tens = 0; tens < 9; tens++) {
            assert_int_equal(p->v[0].sent.n, 0);
            grant(&p->v[1], edge, UUID_B);
            grant(&p->v[0], fra_e1, UUID_A);
            pair_run(p, 10 * MS_PER_S);
        }
        assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, 0);
        pair_free(p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_owner_follows_the_configuration),
        cmocka_unit_test(a_renamed_team_is_not_paged_again),
        cmocka_unit_test(an_incident_reopens_after_its_team_is_renamed),
        cmocka_unit_test(a_new_owner_pages_only_new_recipients),
        cmocka_unit_test(an_owner_that_regains_the_incident_is_paged_again),
        cmocka_unit_test(a_new_owner_pages_unconfirmed_recipients_again),
        cmocka_unit_test(a_pending_page_follows_a_changed_receiver),
        cmocka_unit_test(a_higher_severity_finds_a_renamed_receiver),
        cmocka_unit_test(ack_coverage_survives_a_rule_rename),
        cmocka_unit_test(an_ack_survives_an_owner_change),
        cmocka_unit_test(no_two_pages_have_the_same_key),
        cmocka_unit_test(round_numbers_continue_after_roots_rounds),
        cmocka_unit_test(an_incident_with_several_owners_goes_to_their_ancestor),
        cmocka_unit_test(the_owner_changes_when_all_nodes_have_the_configuration),
        cmocka_unit_test(a_step_during_a_rolling_rename_pages_the_team),
        cmocka_unit_test(another_nodes_configuration_does_not_cancel_a_page),
        cmocka_unit_test(only_one_node_pages_when_each_reaches_a_different_site),
        cmocka_unit_test(a_site_that_only_one_node_cannot_reach_is_not_paged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
