/* Tests alerts that resolve close to a flush in a cluster, for example if one edge receives the
 * resolve before the flush and the other after it. The receiver must get each state change once and
 * in the right order. */
#include "tests/unit/edge/cluster_edges.h"

#include "common/base/text/time_text.h"
#include "common/core/notify/peer_turns.h"

#define STEP_MS 20
#define WAIT_MS MS_PER_S /* the group_wait in CONFIG */
#define INTERVAL_MS (30 * MS_PER_S)
#define SILENCE_A \
    "{\"matchers\":[{\"name\":\"instance\",\"value\":\"a\",\"isRegex\":false}],\"startsAt\":" \
    "\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:04:00Z\",\"createdBy\":\"me\"," \
    "\"comment\":\"why\"}"
#define ENDED(name) \
    "[{\"labels\":{\"alertname\":\"" name "\"},\"startsAt\":\"2026-01-01T00:00:00Z\"," \
    "\"endsAt\":\"2026-01-01T00:00:01Z\"}]"

struct scenario {
    bool first;   /* True if the alert resolves near the first flush, false if near the second. */
    size_t owner; /* Index of the edge that owns the group. */
    /* How much later than e0 the edge e1 receives the alert. Its flushes are later by the same
     * amount. */
    int64_t later_ms;
    int64_t ends_ms[2];  /* When each edge receives the resolve, relative to its flush. */
    int64_t response_ms; /* Response time of the receiver. */
    /* Instance label of another alert that keeps firing in the group, or NULL. */
    const char *other_instance;
};

struct receiver_log {
    /* One letter per accepted notification of the alert, F for firing and R for resolved. */
    char sent[64];
    size_t n;
    /* True if an edge sent a firing notification after it had received the resolve. */
    bool stale_firing;
};

/* Returns a number N such that the edge `owner` owns the group of the alert DownN. */
static unsigned group_owned_by(size_t owner)
{
    char key[64], names[2][4] = {"e0", "e1"};
    uint64_t group;
    unsigned i = 0;

    do {
        (void)snprintf(key, sizeof(key), "{}:{alertname=\"Down%u\"}", ++i);
        group = turns_group(str_from(key), STR("team"));
    } while (turns_weight(str_from(names[owner]), group) <
             turns_weight(str_from(names[1 - owner]), group));
    return i;
}

/* Posts an alert to edge i. The alert is firing if ends_wall_ms is 0. */
static void post(struct cluster_net *net, size_t i, unsigned group, const char *instance,
                 int64_t starts_wall_ms, int64_t ends_wall_ms)
{
    struct buf body;

    buf_init(&body, 0);
    buf_add_fmt(&body, "[{\"labels\":{\"alertname\":\"Down%u\",\"instance\":\"%s\"}", group,
                instance);
    buf_add_str(&body, STR(",\"startsAt\":\""));
    time_add_rfc3339_ms(&body, starts_wall_ms);
    buf_add_str(&body, STR("\",\"endsAt\":\""));
    time_add_rfc3339_ms(&body, ends_wall_ms > 0 ? ends_wall_ms : starts_wall_ms + MS_PER_DAY);
    buf_add_str(&body, STR("\"}]"));
    assert_int_equal(edge_post(cluster_net_node(net, i), body.p), 200);
    buf_clear(&body);
}

/* Returns the status of instance "a" in a notification: 'F' for firing, 'R' for resolved, or 0 if
 * it is not included. */
static char status_in(const struct driver_send *s)
{
    const char *at = strstr(s->body.p, "\"instance\":\"a\"");

    while (at != NULL && at > s->body.p && strncmp(at, "{\"status\":\"", 11) != 0)
        at--;
    if (at == NULL || at == s->body.p)
        return 0;
    return strncmp(at, "{\"status\":\"firing\"", 18) == 0 ? 'F' : 'R';
}

static void answer(struct cluster_net *net, const struct scenario *c, const int64_t ended_at[2],
                   struct receiver_log *log)
{
    for (size_t i = 0; i < 2; i++) {
        struct driver *d = cluster_net_node(net, i);

        while (driver_open_sends(d) > 0) {
            const struct driver_send *s = driver_open_send(d, 0);
            char status = status_in(s);

            if (d->now.mono_ms - s->at_mono_ms < c->response_ms)
                break;
            log->stale_firing |= status == 'F' && ended_at[i] > 0 && ended_at[i] < s->at_mono_ms;
            if (status != 0 && log->n + 1 < sizeof(log->sent))
                log->sent[log->n++] = status;
            driver_deliver(d, s->id, 200);
        }
    }
}

static struct receiver_log run(const struct scenario *c)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("30s"));
    struct receiver_log log = {0};
    int64_t due = WAIT_MS + (c->first ? 0 : INTERVAL_MS), ended_at[2] = {0}, starts;
    unsigned group = group_owned_by(c->owner);

    cluster_net_start_all(net);
    starts = cluster_net_node(net, 0)->now.wall_ms;
    for (int64_t t = 0; t < due + 2 * INTERVAL_MS; t += STEP_MS) {
        for (size_t i = 0; i < 2; i++) {
            struct now now = cluster_net_node(net, i)->now;

            if (t == (i == 0 ? 0 : c->later_ms)) {
                post(net, i, group, "a", starts, 0);
                if (c->other_instance != NULL)
                    post(net, i, group, c->other_instance, starts, 0);
            }
            if (t == due + c->ends_ms[i] + (i == 0 ? 0 : c->later_ms)) {
                post(net, i, group, "a", starts, now.wall_ms);
                ended_at[i] = now.mono_ms;
            }
        }
        answer(net, c, ended_at, &log);
        cluster_net_advance(net, STEP_MS);
    }
    cluster_net_free(net);
    return log;
}

static const char *describe(const struct scenario *c)
{
    static char text[200];

    (void)snprintf(text, sizeof(text),
                   "%s flush, e%zu owns it, ends at %lld and %lld ms, e1 later by %lld ms, answers "
                   "after %lld ms, %s",
                   c->first ? "first" : "second", c->owner, (long long)c->ends_ms[0],
                   (long long)c->ends_ms[1], (long long)c->later_ms, (long long)c->response_ms,
                   c->other_instance != NULL ? "with another" : "alone");
    return text;
}

static void resolve_near_a_flush_is_sent_once_and_last(void **state)
{
    static const int64_t ends_ms[] = {-300, 300}, later_ms[] = {0, 100, 500},
                         response_ms[] = {0, 100, 1000};
    unsigned bad = 0;

    (void)state;
    for (unsigned i = 0; i < 2 * 2 * 2 * 2 * 2 * 3 * 3; i++) {
        unsigned k = i / 8;
        struct scenario c = {.first = i % 2 == 1,
                             .owner = i / 2 % 2,
                             .other_instance = i / 4 % 2 == 1 ? "b" : NULL,
                             .ends_ms = {ends_ms[k % 2], ends_ms[k / 2 % 2]},
                             .later_ms = later_ms[k / 4 % 3],
                             .response_ms = response_ms[k / 12]};
        struct receiver_log log = run(&c);
        bool correct = strcmp(log.sent, "FR") == 0 ||
                       (c.first && strcmp(log.sent, c.other_instance != NULL ? "R" : "") == 0);

        if (correct && !log.stale_firing)
            continue;
        bad++;
        print_error("\"%s\"%s: %s\n", log.sent,
                    log.stale_firing ? ", by one that knew the end" : "", describe(&c));
    }
    assert_int_equal(bad, 0);
}

/* Runs the cluster for `ms`, accepts every notification immediately, and returns the statuses that
 * were sent as a string of F and R. */
static const char *run_and_record(struct cluster_net *net, int64_t ms)
{
    static const struct scenario no_delay;
    struct receiver_log log = {0};
    static char sent[sizeof(log.sent)];

    for (int64_t t = 0; t < ms; t += 100) {
        cluster_net_advance(net, 100);
        answer(net, &no_delay, (int64_t[2]){0}, &log);
    }
    memcpy(sent, log.sent, sizeof(sent));
    return sent;
}

/* The alert fires and resolves a second time, and the group's owner dies before it notifies. The
 * resolve in the notification log belongs to the first firing, so e1 must send both
 * notifications. */
static void short_second_firing_is_notified_after_the_owner_dies(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("30s"));
    unsigned group = group_owned_by(0);
    int64_t starts;

    (void)state;
    cluster_net_start_all(net);
    for (int i = 0; i < 2; i++) {
        starts = cluster_net_node(net, 1)->now.wall_ms;
        post(net, 0, group, "a", starts, 0);
        post(net, 1, group, "a", starts, 0);
        if (i == 1)
            cluster_net_kill(net, 0);
        assert_string_equal(run_and_record(net, 2 * MS_PER_S), i == 0 ? "F" : "");
        if (i == 0)
            post(net, 0, group, "a", starts, cluster_net_node(net, 0)->now.wall_ms);
        post(net, 1, group, "a", starts, cluster_net_node(net, 1)->now.wall_ms);
        assert_string_equal(run_and_record(net, MS_PER_MIN), i == 0 ? "R" : "FR");
    }
    cluster_net_free(net);
}

/* A repeat notification is due, but the alert resolves while e1 is waiting for the group's
 * owner. */
static void resolved_alert_gets_no_repeat_notification(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("30s"));
    unsigned group = group_owned_by(0);
    int64_t starts;

    (void)state;
    cluster_net_start_all(net);
    starts = cluster_net_node(net, 1)->now.wall_ms;
    post(net, 0, group, "a", starts, 0);
    post(net, 1, group, "a", starts, 0);
    assert_string_equal(run_and_record(net, 4 * MS_PER_H + 30 * MS_PER_S), "F");
    cluster_net_kill(net, 0);
    assert_string_equal(run_and_record(net, 1500), "");
    assert_contains(get_body(net, 1, "/metrics"), "\ntocsin_notifications_waiting 1\n");
    post(net, 1, group, "a", starts, cluster_net_node(net, 1)->now.wall_ms);
    assert_string_equal(run_and_record(net, 2 * MS_PER_MIN), "R");
    cluster_net_free(net);
}

/* When e1 receives the resolve, a later notification has replaced the log entry that listed it. */
static void late_resolve_is_not_followed_by_firing(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("30s"));
    const struct now *now = &cluster_net_node(net, 0)->now;
    unsigned group = group_owned_by(0);
    int64_t starts;

    (void)state;
    cluster_net_start_all(net);
    starts = now->wall_ms;
    post(net, 0, group, "a", starts, 0);
    assert_string_equal(run_and_record(net, 10 * MS_PER_S), "F");
    post(net, 1, group, "a", now->wall_ms, 0);
    post(net, 0, group, "a", starts, now->wall_ms);
    assert_string_equal(run_and_record(net, 23 * MS_PER_S), "R");
    post(net, 0, group, "b", now->wall_ms, 0);
    post(net, 1, group, "b", now->wall_ms, 0);
    assert_string_equal(run_and_record(net, 9 * MS_PER_S), "");
    assert_contains(get_body(net, 1, "/metrics"), "\ntocsin_notifications_waiting 1\n");
    post(net, 1, group, "a", starts, now->wall_ms);
    assert_null(strchr(run_and_record(net, 2 * MS_PER_MIN), 'F'));
    cluster_net_free(net);
}

/* A failed repeat notification is not retried after the alert resolves. A failed first notification
 * is still retried as firing. */
static void failed_repeat_is_not_retried_after_the_resolve(void **state)
{
    (void)state;
    for (int repeated = 0; repeated < 2; repeated++) {
        struct cluster_net *net = cluster_net_new(1, CONFIG_WITH("30s"));
        struct driver *d = cluster_net_node(net, 0);
        struct receiver_log log = {0};

        cluster_net_start_all(net);
        assert_int_equal(edge_post(d, ALERT("Down")), 200);
        if (repeated == 1) {
            driver_deliver(d, driver_open_send(d, 0)->id, 200);
            cluster_net_advance(net, 4 * MS_PER_H + 30 * MS_PER_S);
        }
        assert_int_equal(driver_open_sends(d), 1);
        driver_deliver(d, driver_open_send(d, 0)->id, 500);
        assert_int_equal(edge_post(d, ENDED("Down")), 200);
        for (int t = 0; t < 120; t++) {
            cluster_net_advance(net, MS_PER_S);
            while (driver_open_sends(d) > 0) {
                bool fires =
                    strstr(driver_open_send(d, 0)->body.p, "\"status\":\"firing\"") != NULL;

                log.sent[log.n++] = fires ? 'F' : 'R';
                driver_deliver(d, driver_open_send(d, 0)->id, 200);
            }
        }
        assert_string_equal(log.sent, repeated == 1 ? "R" : "FR");
        cluster_net_free(net);
    }
}

/* An Alertmanager that is ahead of the edge receives and notifies the resolve before the edge's
 * flush is due. */
static void resolve_sent_by_an_alertmanager_is_not_followed_by_firing(void **state)
{
    struct cluster_net *net = cluster_net_new(1, CONFIG_WITH("30s"));
    struct driver *d = cluster_net_node(net, 0);

    (void)state;
    cluster_net_start_all(net);
    for (int64_t t = 0; t < 2 * MS_PER_MIN; t += 500) {
        if (t % (2 * MS_PER_S) == 0)
            cluster_net_introduce(net, 0, "a-am");
        if (t == 0)
            assert_int_equal(edge_post(d, ALERT("Down")), 200);
        if (t == MS_PER_S)
            gossip_nflog_entry(net, 0, "Down", true, d->now.wall_ms);
        if (t == 29 * MS_PER_S)
            gossip_nflog_entry(net, 0, "Down", false, d->now.wall_ms);
        if (t == 31 * MS_PER_S)
            assert_int_equal(edge_post(d, ENDED("Down")), 200);
        cluster_net_advance(net, 500);
    }
    assert_int_equal(cluster_net_sends(net), 0);
    cluster_net_free(net);
}

/* Both edges know that the alert resolved while it was muted. When it fires again, one of them
 * notifies immediately. */
static void refiring_after_a_muted_resolve_is_notified_once(void **state)
{
    (void)state;
    for (size_t owner = 0; owner < 2; owner++) {
        struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("30s"));
        struct driver *d = cluster_net_node(net, 0);
        unsigned group = group_owned_by(owner);
        int64_t starts;

        cluster_net_start_all(net);
        for (int i = 0; i < 2; i++) {
            starts = d->now.wall_ms;
            post(net, 0, group, "a", starts, 0);
            post(net, 1, group, "a", starts, 0);
            assert_string_equal(run_and_record(net, 2 * MS_PER_S), "F");
            if (i == 1)
                break;
            assert_int_equal(edge_call_api(d, "POST", "/api/v2/silences", "", SILENCE_A)->status,
                             200);
            cluster_net_advance(net, MS_PER_S);
            post(net, 0, group, "a", starts, d->now.wall_ms);
            post(net, 1, group, "a", starts, d->now.wall_ms);
            assert_string_equal(run_and_record(net, 5 * MS_PER_MIN), "");
        }
        assert_string_equal(run_and_record(net, MS_PER_MIN), "");
        assert_contains(
            get_body(net, 1, "/metrics"),
            "\ntocsin_notifications_possible_duplicates_total{cause=\"peer_silent\"} 0\n");
        cluster_net_free(net);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(resolve_near_a_flush_is_sent_once_and_last),
        cmocka_unit_test(short_second_firing_is_notified_after_the_owner_dies),
        cmocka_unit_test(resolved_alert_gets_no_repeat_notification),
        cmocka_unit_test(late_resolve_is_not_followed_by_firing),
        cmocka_unit_test(failed_repeat_is_not_retried_after_the_resolve),
        cmocka_unit_test(resolve_sent_by_an_alertmanager_is_not_followed_by_firing),
        cmocka_unit_test(refiring_after_a_muted_resolve_is_notified_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
