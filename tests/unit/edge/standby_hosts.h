/* Fixture for a standby incident in which several hosts fire DiskFull at a site with two edges. */
#pragma once

#include "tests/unit/edge/standby_world.h"

#include "common/base/text/time_text.h"

#define HOST(name) "DiskFull\",\"instance\":\"" name
#define KEY_MAX 256
#define QUIET_MS (20 * MS_PER_MIN)

static UNUSED const char *incident(void)
{
    static char id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    return id;
}

static UNUSED void start_standby(struct world *w, const char *federation)
{
    setup(w, 2, federation);
    set_partitioned(w, true);
    run(w, LAPSE_MS + 5 * MS_PER_S);
}

static UNUSED void await_link(struct world *w, int64_t within_ms, char ret[KEY_MAX])
{
    const char *at;

    assert_paged(w, within_ms, "sms@0 ");
    at = strstr(w->last_body, "?key=");
    assert_non_null(at);
    (void)snprintf(ret, KEY_MAX, "%.*s", (int)strcspn(at + 5, "\""), at + 5);
}

static UNUSED void page_first_host(struct world *w, char ret[KEY_MAX])
{
    start_standby(w, FEDERATION LINKED);
    fire(w, HOST("a"), true);
    await_link(w, 300, ret);
}

static UNUSED int answer(struct world *w, size_t edge, const char *key)
{
    return request_with_key(w, edge, key, "POST", incident(), "/ack")->status;
}

static UNUSED void act(struct world *w, const char *verb, const char *body)
{
    char path[80];

    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/%s", incident(), verb);
    assert_int_equal(request_as(w, 1, "bob", "POST", path, body)->status, 200);
}

static UNUSED void flap(struct world *w, const char *alert, int64_t gap_ms)
{
    fire(w, alert, false);
    run(w, gap_ms);
    fire(w, alert, true);
}

static UNUSED void restart_all(struct world *w)
{
    for (size_t n = 0; n < w->n; n++)
        cluster_net_kill(w->net, n);
    for (size_t n = 0; n < w->n; n++)
        cluster_net_start(w->net, n);
    run(w, MS_PER_MIN);
}

/* Silences the hosts that match the regular expression, and waits for both edges to apply that. */
static UNUSED void silence(struct world *w, const char *hosts, int64_t for_ms)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    int64_t now_ms = cluster_net_node(w->net, 0)->now.wall_ms;
    struct str body = arena_fmt(
        a,
        "{\"matchers\":[{\"name\":\"instance\",\"value\":\"%s\",\"isRegex\":true}],"
        "\"startsAt\":\"%s\",\"endsAt\":\"%s\",\"createdBy\":\"bob\",\"comment\":\"repair\"}",
        hosts, time_rfc3339_ms(a, now_ms).p, time_rfc3339_ms(a, now_ms + for_ms).p);

    assert_int_equal(request_as(w, 0, "bob", "POST", "/api/v2/silences", body.p)->status, 200);
    run(w, 3 * MS_PER_S);
}

static UNUSED void assert_followups(struct world *w, int64_t within_ms, const char *want)
{
    assert_paged(w, within_ms, "");
    assert_string_equal(w->followups, want);
    w->followups[0] = '\0';
}

static UNUSED int64_t wall_ms(const struct world *w)
{
    return cluster_net_node(w->net, 0)->now.wall_ms;
}

static UNUSED void assert_first_page_at(struct world *w, int64_t at_ms)
{
    assert_paged(w, at_ms - wall_ms(w) - MS_PER_S, "");
    assert_paged(w, 20 * MS_PER_S, "sms@0 ");
}
