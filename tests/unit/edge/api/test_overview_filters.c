/* Compares the filtered alert overview of the web interface with the same data computed from GET
 * /api/v2/alerts, while alerts, silences and inhibitions change randomly. Set SEED=N to run one
 * seed, or RUNS=N to change the number of seeds. */
#include "common/base/json/json.h"
#include "common/base/rand.h"
#include "common/core/api/overview/overview.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#include <stdlib.h>

#define CONFIG \
    "global: {resolve_timeout: 100h}\n" \
    "route: {receiver: team, group_by: [alertname], group_wait: 1h}\n" \
    "inhibit_rules: [{source_matchers: [alertname=Name10], target_matchers: [severity=info],\n" \
    "                 equal: [host]},\n" \
    "                {source_matchers: [severity=critical], equal: [alertname, none],\n" \
    "                 target_matchers: ['severity=~\"critical|warning\"']},\n" \
    "                {source_matchers: [severity=odd, host=4], target_matchers: [host=3]}]\n" \
    "receivers: [{name: team}]\n"
#define ALERTS 400 /* number of distinct alerts that a run can post */
#define STEPS 60   /* rounds of changes, each followed by a query */

struct listed_alert {
    char group[24], instance[24], starts[40];
    uint64_t fp;
    int rank; /* Severity rank, where 0 is the most severe and 9 means suppressed. */
};

struct listed_group { /* One alert group in the overview. */
    const struct listed_alert *v;
    size_t n, active;
    uint64_t least_fp;
};

static const struct overview_query default_query = {.groups = 50, .alerts = 20, .spread = true};
static const char *const severities[] = {"critical", "page", "error", "warning", "info", "odd", ""};

/* ---- Random changes ---- */

static void post_random_alerts(struct driver *d, struct rand *r)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t n = 1 + (size_t)rand_below(r, 40);

    for (size_t i = 0; i < n; i++) {
        size_t k = (size_t)rand_below(r, ALERTS);

        buf_add_fmt(
            &b,
            "%c{\"labels\":{\"alertname\":\"Name%zu\",\"instance\":\"10.%zu.%zu:9100\","
            "\"host\":\"%zu\",\"severity\":\"%s\"},\"startsAt\":\"2025-12-31T%02zu:00:00Z\"",
            i > 0 ? ',' : '[', 10 + k % 23, k % 7, k, k % 5, severities[k % ARRAY_SIZE(severities)],
            (size_t)rand_below(r, 4));
        buf_add_fmt(&b, rand_chance(r, 2500) ? ",\"endsAt\":\"2025-12-31T05:00:00Z\"}" : "}");
    }
    buf_add_char(&b, ']');
    assert_int_equal(edge_post(d, b.p), 200);
}

static void create_random_silence(struct driver *d, struct rand *r)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b,
                "{\"matchers\":[{\"name\":\"%s\",\"value\":\"%s%lu\",\"isRegex\":true}],"
                "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T%02lu:00:00Z\","
                "\"createdBy\":\"ann\",\"comment\":\"new disk\"}",
                rand_chance(r, 5000) ? "alertname" : "host", rand_chance(r, 5000) ? ".*" : "Name1",
                rand_below(r, 5), 1 + rand_below(r, 20));
    /* Ignore the status, because a silence whose end has passed is rejected. */
    (void)edge_call_api(d, "POST", "/api/v2/silences", "", b.p);
}

/* ---- Reference implementation ---- */

static int compare_alerts(const void *x, const void *y)
{
    const struct listed_alert *a = x, *b = y;
    int groups = strcmp(a->group, b->group), instances = strncmp(a->instance, b->instance, 8);

    if (groups != 0)
        return groups;
    if (a->rank != b->rank)
        return a->rank - b->rank;
    if (strcmp(a->starts, b->starts) != 0)
        return strcmp(b->starts, a->starts); /* Newer alerts come first. */
    return instances != 0 ? instances : a->fp < b->fp ? -1 : a->fp > b->fp;
}

static int compare_groups(const void *x, const void *y)
{
    const struct listed_group *a = x, *b = y;
    int starts = strcmp(b->v->starts, a->v->starts);

    if (a->v->rank != b->v->rank)
        return a->v->rank - b->v->rank;
    if (starts != 0)
        return starts;
    starts = strncmp(a->v->group, b->v->group, 8);
    return starts != 0 ? starts : a->least_fp < b->least_fp ? -1 : 1;
}

static void copy_member(char *to, size_t size, struct json_object *from, const char *key)
{
    struct str text = STR_EMPTY;
    struct err err;

    assert_int_equal(json_get_str(from, key, &text, &err), 0);
    (void)snprintf(to, size, STR_FMT, STR_ARG(text));
}

static size_t read_list(const char *text, struct listed_alert *v)
{
    struct json_object *list, *labels, *status;
    char severity[24], fp[24], state[24];
    struct err err;
    size_t n = 0;

    assert_int_equal(json_parse(str_from(text), (struct json_opt){0}, &list, &err), 0);
    JSON_EACH (list, it) {
        struct listed_alert *s = &v[n++];

        assert_int_equal(json_get_object(it.o, "labels", &labels, &err), 0);
        assert_int_equal(json_get_object(it.o, "status", &status, &err), 0);
        copy_member(s->group, sizeof(s->group), labels, "alertname");
        copy_member(s->instance, sizeof(s->instance), labels, "instance");
        copy_member(s->starts, sizeof(s->starts), it.o, "startsAt");
        copy_member(severity, sizeof(severity), labels, "severity");
        copy_member(fp, sizeof(fp), it.o, "fingerprint");
        copy_member(state, sizeof(state), status, "state");
        assert_true(str_to_hex_u64(str_from(fp), &s->fp));
        for (s->rank = 0; s->rank < 5 && strcmp(severity, severities[s->rank]) != 0;)
            s->rank++;
        if (strcmp(state, "active") != 0)
            s->rank = 9;
    }
    json_object_put(list);
    return n;
}

static void add_expected(struct buf *b, struct listed_alert *v, size_t n)
{
    struct listed_group groups[ALERTS];
    size_t groups_n = 0, active = 0, each;

    qsort(v, n, sizeof(*v), compare_alerts);
    for (size_t i = 0; i < n; i++) {
        struct listed_group *g;

        if (i == 0 || strcmp(v[i].group, v[i - 1].group) != 0)
            groups[groups_n++] = (struct listed_group){.v = &v[i], .least_fp = UINT64_MAX};
        g = &groups[groups_n - 1];
        g->n++;
        g->active += v[i].rank != 9;
        g->least_fp = v[i].fp < g->least_fp ? v[i].fp : g->least_fp;
        active += v[i].rank != 9;
    }
    qsort(groups, groups_n, sizeof(*groups), compare_groups);
    each = overview_alerts_per_group(&default_query, groups_n);
    buf_add_fmt(b, "%zu alerts, %zu active\n", n, active);
    for (size_t i = 0; i < groups_n; i++) {
        buf_add_fmt(b, "%s %zu %zu", groups[i].v->group, groups[i].n, groups[i].active);
        for (size_t k = 0; k < groups[i].n && k < each; k++)
            buf_add_fmt(b, " %016lx", groups[i].v[k].fp);
        buf_add_char(b, '\n');
    }
}

static void add_actual(struct buf *b, const char *text)
{
    struct json_object *o, *groups, *labels, *shown;
    uint64_t alerts = 0, active = 0;
    char name[24];
    struct err err;

    assert_int_equal(json_parse_object(str_from(text), &o, &err), 0);
    assert_int_equal(json_get_u64(o, "alerts", &alerts, &err), 0);
    assert_int_equal(json_get_u64(o, "active", &active, &err), 0);
    buf_add_fmt(b, "%lu alerts, %lu active\n", alerts, active);
    assert_int_equal(json_get_array(o, "groups", &groups, &err), 0);
    JSON_EACH (groups, g) {
        assert_int_equal(json_get_object(g.o, "labels", &labels, &err), 0);
        copy_member(name, sizeof(name), labels, "alertname");
        assert_int_equal(json_get_u64(g.o, "alerts", &alerts, &err), 0);
        assert_int_equal(json_get_u64(g.o, "active", &active, &err), 0);
        buf_add_fmt(b, "%s %lu %lu", name, alerts, active);
        assert_int_equal(json_get_array(g.o, "shown", &shown, &err), 0);
        JSON_EACH (shown, a) {
            copy_member(name, sizeof(name), a.o, "fingerprint");
            buf_add_fmt(b, " %s", name);
        }
        buf_add_char(b, '\n');
    }
    json_object_put(o);
}

/* ---- Queries ---- */

static const char *get(struct driver *d, const char *path, const char *query)
{
    uint64_t id = driver_request(d, "GET", path, query, "");

    driver_settle(d);
    assert_non_null(driver_reply(d, id));
    assert_int_equal(driver_reply(d, id)->status, 200);
    return driver_reply(d, id)->body.p;
}

static void add_query(struct buf *b, struct rand *r)
{
    static const char *const filters[] = {"severity%3D~%22w.*%22",
                                          "severity%3D%22%22",
                                          "severity!%3D%22info%22",
                                          "severity!~%22%22",
                                          "instance%3D~%22.*[02468]:9100%22",
                                          "host!~%22[12]%22",
                                          "alertname%3D~%22Name1.%22",
                                          "alertname%3D~%22Name11|Name12%22",
                                          "none!%3D%22x%22",
                                          "none%3D~%22.%2B%22",
                                          "host%3D%223%22",
                                          "severity%3D~%22|page%22"};
    static const char *const states[] = {"", "silenced=false&", "inhibited=false&",
                                         "active=false&"};

    buf_add_fmt(b, "%s", states[rand_below(r, ARRAY_SIZE(states))]);
    for (uint64_t n = rand_below(r, 3); n > 0; n--)
        buf_add_fmt(b, "filter=%s&", filters[rand_below(r, ARRAY_SIZE(filters))]);
}

static void run(uint64_t seed)
{
    struct listed_alert v[ALERTS];
    struct driver d;
    struct rand r;

    rand_seed(&r, seed);
    edge_setup(&d, CONFIG, NULL);
    for (size_t i = 0; i < STEPS; i++) {
        struct buf query CLEARED = BUF_EMPTY, expected CLEARED = BUF_EMPTY, got CLEARED = BUF_EMPTY;

        if (rand_chance(&r, 6000))
            post_random_alerts(&d, &r);
        if (rand_chance(&r, 2000))
            create_random_silence(&d, &r);
        if (rand_chance(&r, 2000))
            driver_advance(&d, rand_between(&r, 1, 2 * MS_PER_H));
        add_query(&query, &r);
        add_expected(&expected, v, read_list(get(&d, "/api/v2/alerts", query.p), v));
        buf_add_str(&query, rand_chance(&r, 5000) ? STR("by=alertname") : STR("x="));
        add_actual(&got, get(&d, "/api/tocsin/v1/alerts", query.p));
        if (!str_eq(buf_str(&got), buf_str(&expected)))
            fail_msg("seed %lu, question %zu, %s:\n%s\ninstead of\n%s", seed, i, query.p, got.p,
                     expected.p);
    }
    edge_teardown(&d);
}

static void overview_agrees_with_the_v2_alert_list(void **state)
{
    const char *seed = getenv("SEED"), *runs = getenv("RUNS");
    uint64_t first = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    uint64_t n = runs != NULL ? strtoull(runs, NULL, 10) : 3;

    (void)state;
    for (uint64_t i = 0; i < (seed != NULL ? 1 : n); i++)
        run(first + i);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(overview_agrees_with_the_v2_alert_list)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
