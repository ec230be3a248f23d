/* Tests the notice to a user whose request for help has not been answered (M4). */
#include "tests/unit/global/cluster_pair.h"

#define AUTHOR "http://author/"
#define CONFIG(author_rules) \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers:\n" \
    "- {name: author, webhook_configs: [{url: '" AUTHOR "'}]}\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/'}]}\n" \
    "- {name: service, pagerduty_configs: [{routing_key: k, url: 'http://service/'}]}\n" \
    "users:\n" \
    "- {name: alice, notify: [" author_rules "]}\n" \
    "- {name: ann, notify: [{receiver: push}, {receiver: call, after: 2m}]}\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{receiver: push}], delay: 3m}]}\n" \
    "- {name: q, steps: [{notify: [{user: ann}], delay: 1h}]}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p}\n" \
    "- {name: storage, owns: ['team=\"storage\"'], escalation_policy: q}\n"
#define REACHABLE CONFIG("{receiver: author}, {receiver: push, urgency: low}")
#define DUE_S (7 * 60)

static int holder;        /* The node with paging duty. */
static int author_status; /* The response of the author's provider. */
static int notices;       /* The number of notices that it has accepted. */

static void respond(struct world *w)
{
    for (size_t n = 0; n < w->sent.n; n++) {
        bool to_author = strcmp(w->sent.v[n].url, AUTHOR) == 0;

        if (w->sent.v[n].done || w->sent.v[n].cancelled)
            continue;
        notices += to_author && author_status == 200;
        deliver(w, n, SEND_ANSWERED, to_author ? author_status : 200);
    }
}

static void run(struct cluster_pair *p, int seconds)
{
    for (int n = 0; n < seconds; n += 2) {
        grant(&p->v[holder], fra_e1, UUID_A);
        if (p->v[!holder].engine != NULL)
            heartbeat_with_holder(&p->v[!holder], fra_e1, UUID_A, p->v[holder].options.node, "");
        pair_run(p, 2 * MS_PER_S);
        respond(&p->v[0]);
        respond(&p->v[1]);
    }
}

static struct cluster_pair *ask_for_help(const char *config, bool acknowledged)
{
    struct cluster_pair *p = pair_new(config, NULL);

    holder = notices = 0;
    author_status = 200;
    PAIR_SEND_ALERT(p, .seq = 1);
    run(p, 4);
    if (acknowledged)
        (void)incident_action_as(&p->v[0], "alice", "ack");
    run(p, 2);
    (void)incident_request(&p->v[1], newest(&p->v[1]), "responders", "{\"team\":\"storage\"}");
    return p;
}

static void assert_timeline(struct world *w, const char *what)
{
    char entry[128];

    (void)snprintf(entry, sizeof(entry),
                   "\"what\":\"%s\",\"who\":\"alice\",\"text\":\"team storage has not answered\"",
                   what);
    assert_answer(w, incident_request(w, incident_first(global_of_world(w)), "", ""), 200, entry);
}

static void the_author_is_notified_five_minutes_after_the_last_rule(void **state UNUSED)
{
    for (int acknowledged = 0; acknowledged < 2; acknowledged++) {
        struct cluster_pair *p = ask_for_help(REACHABLE, acknowledged);

        run(p, DUE_S - 2);
        assert_int_equal(notices, 0);
        run(p, 4);
        assert_contains(last_to(&p->v[0], AUTHOR), "No answer from team storage: A");
        run(p, 600);
        assert_int_equal(notices, 1);
        assert_timeline(&p->v[0], "told");
        assert_timeline(&p->v[1], "told");
        pair_free(p);
    }
}

static void an_answer_or_a_resolve_cancels_the_notice(void **state UNUSED)
{
    for (int n = 0; n < 4; n++) {
        struct cluster_pair *p = ask_for_help(REACHABLE, true);

        author_status = 503;
        run(p, n < 2 ? DUE_S - 10 : DUE_S + 10);
        if (n % 2 == 0)
            (void)incident_action_as(&p->v[1], "ann", "ack");
        else
            PAIR_SEND_ALERT(p, .seq = 2, .state = "resolved");
        run(p, 2);
        author_status = 200;
        run(p, 300);
        assert_int_equal(notices, 0);
        pair_free(p);
    }
}

static void a_restart_or_a_failover_neither_loses_nor_repeats_the_notice(void **state UNUSED)
{
    static const struct {
        int after_s, status;
    } cases[] = {{60, 200}, {DUE_S - 4, 200}, {DUE_S + 10, 503}, {DUE_S + 10, 200}};

    for (size_t n = 0; n < 2 * ARRAY_SIZE(cases); n++) {
        struct cluster_pair *p = ask_for_help(REACHABLE, true);

        author_status = cases[n / 2].status;
        run(p, cases[n / 2].after_s);
        engine_free(p->v[0].engine);
        p->v[0].engine = NULL;
        holder = (int)(n % 2);
        if (holder == 0)
            pair_start(p, 0, "b007b007b007b00a", false);
        author_status = 200;
        run(p, DUE_S + 60 - cases[n / 2].after_s);
        assert_int_equal(notices, 1);
        run(p, 300);
        assert_int_equal(notices, 1);
        assert_timeline(&p->v[holder], "told");
        pair_free(p);
    }
}

static void the_timeline_shows_a_notice_that_could_not_be_sent(void **state UNUSED)
{
    for (int n = 0; n < 2; n++) {
        struct cluster_pair *p =
            ask_for_help(n == 0 ? REACHABLE : CONFIG("{receiver: service}"), true);

        author_status = 400;
        run(p, DUE_S + 60);
        assert_timeline(&p->v[1], "not told");
        pair_free(p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_author_is_notified_five_minutes_after_the_last_rule),
        cmocka_unit_test(an_answer_or_a_resolve_cancels_the_notice),
        cmocka_unit_test(a_restart_or_a_failover_neither_loses_nor_repeats_the_notice),
        cmocka_unit_test(the_timeline_shows_a_notice_that_could_not_be_sent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
