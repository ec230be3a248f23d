/* Tests that with correct clocks an alert fires exactly when it would in Alertmanager. The only
 * difference is that the edge ignores a resolve dated before the current firing.
 *
 * The senders are generated from random seeds and run in virtual time. Set SEED=N to trace one run,
 * or RUNS=N to change the number of runs. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#include "common/base/buf.h"
#include "common/base/rand.h"
#include "common/base/text/time_text.h"

#include <stdlib.h>

#define CONFIG "route: {receiver: none}\nreceivers: [{name: none}]\n"
#define STEP_MS (5 * MS_PER_S)
#define RUN_MS (3 * MS_PER_H)
#define RUNS 40
/* how long a rule evaluator resends a resolved alert */
#define RESOLVED_RESEND_MS (15 * MS_PER_MIN)

struct alert_times {
    int64_t starts, ends; /* WALL_ABSENT if the post omits the timestamp */
};

/* ---- Model of Alertmanager's merge rule ---- */

struct rule {
    bool known, timeout;
    int64_t starts, ends;
};

static void rule_put(struct rule *old, struct alert_times s, int64_t now)
{
    struct rule new = {.known = true,
                       .timeout = s.ends == WALL_ABSENT,
                       .starts = s.starts,
                       .ends = s.ends == WALL_ABSENT ? now + 5 * MS_PER_MIN : s.ends};

    if (s.starts == WALL_ABSENT)
        new.starts = new.timeout ? now : new.ends;
    if (old->ends > now && old->starts <= now && new.starts < new.ends &&new.ends <= old->starts)
        return;
    if (old->known && ((new.ends > old->starts &&new.ends < old->ends) ||
                       (new.starts > old->starts &&new.starts < old->ends))) {
        new.starts = min_i64(new.starts, old->starts);
        if (old->ends > new.ends && (new.ends <= now ? old->ends <= now : !old->timeout))
            new.ends = old->ends;
    }
    *old = new;
}

/* ---- Simulated senders ---- */

struct sender {
    bool is_ruler; /* True for a rule evaluator such as Prometheus, false for a script. */
    const char *url, *from;
    /* Lag of the sender's timestamps behind the edge's clock. It is negative if the sender's clock
     * is slightly ahead. */
    int64_t lag_ms;
    int64_t every_ms, next_ms;
    int64_t begun_ms; /* Start of the alert, or 0 if there is no alert to send. */
    int64_t resend_ms, sent_ms, ended_ms; /* Used only by rule evaluators. */
    /* Whether a script sends startsAt, and whether it picks a new valid_ms for each post. */
    bool sends_start, varies_validity;
    int64_t valid_ms; /* Time from a script's post to its endsAt, or 0 if it omits endsAt. */
};

struct world {
    struct driver d;
    struct rand rand;
    struct rule rule;
    struct sender v[3];
    size_t n;
    bool condition_met; /* True while the alert's condition is met. */
    int64_t begin_ms, next_toggle_ms;
    /* Chance in 10,000 that a script run also posts an alert that starts in the future. */
    unsigned future_chance;
    bool trace;
};

#define PICK(r, ...) \
    pick(r, (const int64_t[]){__VA_ARGS__}, sizeof((int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

static int64_t pick(struct rand *r, const int64_t *v, size_t n)
{
    return v[rand_below(r, n)];
}

static void add_time(struct buf *b, const char *name, int64_t wall_ms)
{
    if (wall_ms == WALL_ABSENT)
        return;
    buf_add_fmt(b, ",\"%s\":\"", name);
    time_add_rfc3339_ms(b, wall_ms);
    buf_add_char(b, '"');
}

static void post(struct world *w, const struct sender *s, const char *name, struct alert_times st)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct buf b;

    buf_init(&b, 0);
    buf_add_fmt(&b, "[{\"labels\":{\"alertname\":\"%s\"},\"generatorURL\":\"%s\"", name, s->url);
    add_time(&b, "startsAt", st.starts);
    add_time(&b, "endsAt", st.ends);
    buf_add_str(&b, STR("}]"));
    in.request = (struct engine_request){.id = w->d.next_request++,
                                         .method = STR("POST"),
                                         .path = STR("/api/v2/alerts"),
                                         .content_type = STR("application/json"),
                                         .from = str_from(s->from),
                                         .user_agent = s->is_ruler ? STR("Prometheus/3.5.0")
                                                                   : STR("curl/8.5.0"),
                                         .body = buf_str(&b)};
    if (w->trace)
        print_message("%6ld s %s: %s\n", (long)(w->d.now.wall_ms - w->begin_ms) / 1000, s->from,
                      b.p);
    driver_step(&w->d, &in);
    assert_int_equal(driver_reply(&w->d, in.request.id)->status, 200);
    buf_clear(&b);
}

static void post_to_edge_and_model(struct world *w, const struct sender *s, struct alert_times st)
{
    post(w, s, "Job", st);
    rule_put(&w->rule, st, w->d.now.wall_ms);
}

static void run_ruler(struct world *w, struct sender *s, int64_t ts)
{
    bool fires = s->begun_ms != 0 && s->ended_ms == 0;

    if (w->condition_met && !fires) {
        s->begun_ms = ts;
        s->ended_ms = s->sent_ms = 0;
    } else if (!w->condition_met && fires) {
        s->ended_ms = ts;
        s->sent_ms = 0;
    }
    if (s->begun_ms == 0 || s->sent_ms + s->resend_ms > ts ||
        (s->ended_ms != 0 && ts - s->ended_ms > RESOLVED_RESEND_MS))
        return;
    s->sent_ms = ts;
    if (!rand_chance(&w->rand, 100)) /* Lose 1% of the posts. */
        post_to_edge_and_model(
            w, s,
            (struct alert_times){.starts = s->begun_ms,
                                 .ends = s->ended_ms != 0
                                             ? s->ended_ms
                                             : ts + 4 * max_i64(s->every_ms, s->resend_ms)});
}

static void post_future_alert(struct world *w, const struct sender *s)
{
    int64_t starts =
        w->d.now.wall_ms + PICK(&w->rand, 90000, 300000, 600000, MS_PER_H, 20 * MS_PER_H);
    struct sender planner = {.url = rand_chance(&w->rand, 5000) ? "" : "http://plan/",
                             .from = s->from};

    post(w, &planner, "Plan", (struct alert_times){.starts = starts, .ends = starts + MS_PER_H});
}

static void run_script(struct world *w, struct sender *s, int64_t ts)
{
    struct alert_times st = {.starts = WALL_ABSENT, .ends = WALL_ABSENT};

    if (rand_chance(&w->rand, 2000)) /* Sometimes the script runs late or is run manually. */
        s->next_ms += rand_between(&w->rand, 0, 30 * MS_PER_MIN);
    if (rand_chance(&w->rand, w->future_chance))
        post_future_alert(w, s);
    if (!w->condition_met && s->begun_ms == 0)
        return;
    if (s->varies_validity)
        s->valid_ms = PICK(&w->rand, 0, 60000, 240000, 320000, MS_PER_H, MS_PER_DAY);
    if (s->begun_ms == 0)
        s->begun_ms = ts;
    if (s->sends_start)
        st.starts = s->begun_ms;
    if (!w->condition_met)
        st.ends = ts;
    else if (s->valid_ms != 0)
        st.ends = ts + s->valid_ms;
    if (!w->condition_met)
        s->begun_ms = 0;
    post_to_edge_and_model(w, s, st);
}

static void make_sender(struct world *w, size_t i)
{
    static const char *const from[] = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
    struct rand *r = &w->rand;
    struct sender *s = &w->v[i];

    if (i > 0) /* Additional senders are replicas of the first. */
        *s = w->v[0];
    else if (rand_chance(r, 5000))
        *s = (struct sender){.is_ruler = true,
                             .url = "http://prom:9090/graph",
                             .every_ms = PICK(r, 5000, 15000, 30000, 60000, 300000),
                             .resend_ms = PICK(r, 0, 30000, 60000)};
    else
        *s = (struct sender){.url = rand_chance(r, 5000) ? "" : "http://job/", .sends_start = true};
    if (!s->is_ruler) {
        s->sends_start = rand_chance(r, 5000);
        s->varies_validity = rand_chance(r, 2500);
        s->every_ms = PICK(r, 10000, 60000, 300000, MS_PER_H);
        s->valid_ms = PICK(r, 0, 30000, 60000, 240000, 320000, MS_PER_H, MS_PER_DAY);
    }
    s->from = from[i];
    s->lag_ms = PICK(r, -300, 0, 20, 700, 3000);
    s->next_ms = w->begin_ms + rand_between(r, 0, MS_PER_MIN);
}

/* ---- Test runs ---- */

/* Returns true if the edge and the Alertmanager model agree on whether the alert is firing. */
static bool matches_model(struct world *w)
{
    const char *list = edge_call_api(&w->d, "GET", "/api/v2/alerts", "", "")->body.p;
    bool fires = strstr(list, "\"Job\"") != NULL, rule = w->rule.ends > w->d.now.wall_ms;

    return fires == rule;
}

static bool clock_is_corrected(struct world *w)
{
    return strstr(edge_call_api(&w->d, "GET", "/metrics", "", "")->body.p,
                  "\ntocsin_clock_corrected_seconds 0\n") == NULL;
}

static int64_t run_due_senders(struct world *w)
{
    int64_t now = w->d.now.wall_ms, next = now + STEP_MS;

    for (size_t i = 0; i < w->n; i++) {
        struct sender *s = &w->v[i];

        if (s->next_ms <= now) {
            s->next_ms += s->every_ms;
            (s->is_ruler ? run_ruler : run_script)(w, s, now - s->lag_ms);
        }
        next = min_i64(next, s->next_ms);
    }
    return next;
}

static void run(uint64_t seed, bool trace)
{
    struct world w = {.trace = trace};

    rand_seed(&w.rand, seed);
    edge_setup(&w.d, CONFIG, NULL);
    w.begin_ms = w.next_toggle_ms = w.d.now.wall_ms;
    w.future_chance = rand_chance(&w.rand, 3000) ? 500 : 0;
    w.n = 1 + rand_below(&w.rand, ARRAY_SIZE(w.v));
    for (size_t i = 0; i < w.n; i++)
        make_sender(&w, i);
    while (w.d.now.wall_ms < w.begin_ms + RUN_MS) {
        int64_t next;

        if (w.d.now.wall_ms >= w.next_toggle_ms) {
            w.condition_met = !w.condition_met;
            w.next_toggle_ms +=
                rand_between(&w.rand, MS_PER_MIN / 2, PICK(&w.rand, 300000, MS_PER_H));
        }
        next = run_due_senders(&w);
        if (!matches_model(&w))
            fail_msg("seed %lu, after %ld s: the alert %s", (unsigned long)seed,
                     (long)(w.d.now.wall_ms - w.begin_ms) / 1000,
                     w.rule.ends > w.d.now.wall_ms ? "does not fire" : "has not ended");
        driver_advance(&w.d, max_i64(next - w.d.now.wall_ms, 1));
    }
    if (clock_is_corrected(&w))
        fail_msg("seed %lu: the edge takes its clock for wrong", (unsigned long)seed);
    edge_teardown(&w.d);
}

static void alert_fires_exactly_as_in_alertmanager(void **state)
{
    const char *seed = getenv("SEED"), *runs = getenv("RUNS");
    uint64_t n = runs != NULL ? strtoull(runs, NULL, 10) : RUNS;

    (void)state;
    if (seed != NULL)
        run(strtoull(seed, NULL, 10), true);
    for (uint64_t i = 1; i <= n && seed == NULL; i++)
        run(i, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alert_fires_exactly_as_in_alertmanager),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
