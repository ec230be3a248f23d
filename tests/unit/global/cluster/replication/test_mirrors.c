/* Tests how a global node publishes its mirrors to edges and accepts mirrors from their
 * journals. */
#include "global/core/api/federation/mirror_exchange.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/mirrors.h"
#include "tests/unit/global/fixture.h"

/* The mirror operation that the next engine step performs in place of the incident code. */
static struct {
    const char *incident, *site, *body;
    bool forget;
} pending_op;

static void run_pending_op(struct global *g, struct out *out)
{
    struct site *site = pending_op.site != NULL ? site_find(g, str_from(pending_op.site)) : NULL;

    if (pending_op.forget)
        mirror_forget(g, str_from(pending_op.incident), out);
    else
        mirror_publish_to_sites(g, str_from(pending_op.incident), &site, site != NULL,
                                str_from(pending_op.body), out);
}

static void touch(struct world *w, const char *incident, const char *site, const char *body)
{
    struct engine_input tick = {.kind = ENGINE_TICK};

    pending_op.incident = incident;
    pending_op.site = site;
    pending_op.body = body;
    pending_op.forget = false;
    inside_step = run_pending_op;
    world_step(w, &tick);
}

static void forget(struct world *w, const char *incident)
{
    struct engine_input tick = {.kind = ENGINE_TICK};

    pending_op.incident = incident;
    pending_op.forget = true;
    inside_step = run_pending_op;
    world_step(w, &tick);
}

static size_t count_others(struct world *w)
{
    size_t n = 0;

    for (struct mirror *m = mirror_other_first(world_global(w)); m != NULL;
         m = mirror_other_next(m))
        n++;
    return n;
}

static uint64_t poll(struct world *w, struct peer peer, const char *uuid, uint64_t epoch,
                     uint64_t since)
{
    char query[128];

    (void)snprintf(query, sizeof(query), "stream=%s&epoch=%lu&since=%lu", uuid, epoch, since);
    return world_request(w, peer, "GET", "/federation/v1/directives", query, "");
}

static void grant(struct world *w, struct peer peer, const char *uuid)
{
    char more[128];

    (void)snprintf(more, sizeof(more),
                   ",\"echo\":{\"node\":\"g1\",\"boot\":\"" BOOT "\",\"mono_ms\":%ld}",
                   w->now.mono_ms);
    (void)world_heartbeat(w, peer, uuid, 0, more);
}

static void test_poll_waits_for_a_committed_change(void **state)
{
    struct world w;
    uint64_t first, held, other;

    (void)state;
    world_init(&w);
    first = poll(&w, fra_e1, UUID_A, 0, 0);
    assert_answer(&w, first, 200, "\"epoch\":1,\"mirrors\":[],\"upto\":0}");
    held = poll(&w, fra_e1, UUID_A, 1, 0);
    other = poll(&w, ams_e1, UUID_B, 1, 0);
    assert_int_equal(world_status(&w, held), 0);
    w.manual_commit = true;
    touch(&w, "i1", "fra1", "{\"a\":1}");
    assert_int_equal(world_status(&w, held), 0);
    world_commit(&w);
    assert_answer(&w, held, 200, "\"incident\":\"i1\",\"origin\":\"g1\",\"epoch\":1,\"ver\":1,");
    assert_answer(&w, held, 200, "\"upto\":1}");
    assert_int_equal(world_status(&w, other), 0); /* The incident does not involve ams1. */
    /* A mirror without sites is sent to every edge. */
    touch(&w, "i2", NULL, "{}");
    world_commit(&w);
    assert_answer(&w, other, 200, "\"incident\":\"i2\"");
    assert_null(strstr(world_answer(&w, other)->body, "\"i1\""));
    world_clear(&w);
}

static void test_poll_times_out_after_25_seconds(void **state)
{
    struct world w;
    int64_t t;
    uint64_t id;

    (void)state;
    world_init(&w);
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    t = w.now.mono_ms;
    id = poll(&w, fra_e1, UUID_A, 1, 0);
    world_run_to(&w, t + 24999);
    assert_int_equal(world_status(&w, id), 0);
    world_run_to(&w, t + 25000);
    assert_answer(&w, id, 200, "\"mirrors\":[],\"upto\":0");
    /* A second poll replaces the pending one. The poll of a disconnected client is dropped. */
    id = poll(&w, fra_e1, UUID_A, 1, 0);
    assert_int_equal(world_status(&w, id), 0);
    assert_int_equal(world_status(&w, poll(&w, fra_e1, UUID_A, 1, 0)), 0);
    assert_int_equal(world_status(&w, id), 200);
    world_step(
        &w, &(struct engine_input){.kind = ENGINE_CLIENT_GONE, .request_id = w.next_request - 1});
    world_run_to(&w, t + 60000);
    assert_int_equal(world_status(&w, w.next_request - 1), 0);
    id = poll(&w, fra_e1, UUID_A, 1, 0);
    world_step(&w, &(struct engine_input){.kind = ENGINE_STOP});
    assert_int_equal(world_status(&w, id), 200);
    world_clear(&w);
}

static void test_only_the_newest_version_is_sent(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init(&w);
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    touch(&w, "i1", "fra1", "{\"a\":1}");
    touch(&w, "i2", "fra1", "{\"a\":1}");
    touch(&w, "i1", "fra1", "{\"a\":2}");
    touch(&w, "i1", "fra1", "{\"a\":2}"); /* An unchanged body does not create a new version. */
    id = poll(&w, fra_e1, UUID_A, 1, 0);
    assert_answer(&w, id, 200, "\"upto\":3}");
    assert_answer(&w, id, 200, "\"ver\":2,");
    assert_answer(&w, id, 200, "{\\\"a\\\":2}");
    assert_null(strstr(world_answer(&w, id)->body, "\"ver\":1,"));
    /* Versions continue in the same epoch, and the latest mirror is published again. */
    world_restart(&w);
    touch(&w, "i3", "fra1", "{}");
    id = poll(&w, fra_e1, UUID_A, 1, 3);
    assert_answer(&w, id, 200, "\"incident\":\"i3\",\"origin\":\"g1\",\"epoch\":1,\"ver\":5");
    assert_null(strstr(world_answer(&w, id)->body, "\"i2\""));
    forget(&w, "i3");
    assert_null(mirror_find(world_global(&w), STR("g1"), STR("i3")));
    world_restart(&w);
    assert_int_equal(mirror_count(world_global(&w)), 2);
    assert_int_equal(mirrors_sent_ver(world_global(&w)), 5);
    world_clear(&w);
}

static void test_acks_are_sent_to_edges(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    touch(&w, "i1", "fra1", "{\"acks\":[]}");
    touch(&w, "i1", "fra1", "{\"acks\":[{\"id\":\"a\"}]}");
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    assert_answer(&w, w.next_request - 1, 200, "\\\"acks\\\":[{");
    world_clear(&w);
}

static void test_granting_edge_confirms_a_mirror_by_polling(void **state)
{
    struct world w;
    struct global *g;

    (void)state;
    world_init(&w);
    g = world_global(&w);
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    (void)poll(&w, ams_e1, UUID_B, 0, 0);
    assert_false(mirror_confirmed(g, STR("i1")));
    touch(&w, "i1", "fra1", "{}");
    assert_true(mirror_confirmed(g, STR("i1"))); /* No edge grants paging duty to this node. */
    grant(&w, fra_e1, UUID_A);
    grant(&w, ams_e1, UUID_B); /* This site is not part of the incident. */
    assert_false(mirror_confirmed(g, STR("i1")));
    (void)poll(&w, fra_e1, UUID_A, 1, 0);
    assert_false(mirror_confirmed(g, STR("i1")));
    (void)poll(&w, fra_e1, UUID_A, 1, 1);
    assert_true(mirror_confirmed(g, STR("i1")));
    touch(&w, "i1", "fra1", "{\"b\":1}");
    assert_false(mirror_confirmed(g, STR("i1")));
    (void)poll(&w, fra_e1, UUID_A, 7, 2); /* A poll with a different epoch confirms nothing. */
    assert_false(mirror_confirmed(g, STR("i1")));
    world_clear(&w);
}

/* An edge that does not grant paging duty takes over if the granting edge dies, so it must have the
 * mirror too. */
static void test_all_live_edges_of_a_site_must_confirm(void **state)
{
    struct world w;
    struct global *g;

    (void)state;
    world_init(&w);
    g = world_global(&w);
    touch(&w, "i1", "fra1", "{}");
    grant(&w, fra_e1, UUID_A);
    (void)poll(&w, fra_e1, UUID_A, 1, 1);
    assert_true(mirror_confirmed(g, STR("i1")));
    (void)world_post(&w, fra_e2, "heartbeats",
                     "{\"v\":1,\"stream\":\"" UUID_B
                     "\",\"epoch\":1,\"holder\":\"g1\",\"granter\":\"e1\"," PROTOCOL_MEMBER "}");
    assert_false(mirror_confirmed(g, STR("i1")));
    (void)poll(&w, fra_e2, UUID_B, 1, 1);
    assert_true(mirror_confirmed(g, STR("i1")));
    touch(&w, "i1", "fra1", "{\"b\":1}");
    grant(&w, fra_e1, UUID_A);
    (void)poll(&w, fra_e1, UUID_A, 1, 2);
    assert_false(mirror_confirmed(g, STR("i1")));
    /* A dead edge delays the confirmation for only 30 s. */
    world_run_to(&w, w.now.mono_ms + 29999);
    assert_false(mirror_confirmed(g, STR("i1")));
    world_run_to(&w, w.now.mono_ms + 1);
    assert_true(mirror_confirmed(g, STR("i1")));
    world_clear(&w);
}

/* An edge cannot confirm a version that the node has not published. */
static void test_unpublished_version_cannot_be_confirmed(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    grant(&w, fra_e1, UUID_A);
    /* The edge has a version of the current epoch that this node never published, so the node must
     * have lost its database. */
    assert_answer(&w, poll(&w, fra_e1, UUID_A, 1, 1000), 200, "\"epoch\":2,");
    touch(&w, "i1", "fra1", "{}");
    assert_false(mirror_confirmed(world_global(&w), STR("i1")));
    assert_int_equal(mirror_find(world_global(&w), STR("g1"), STR("i1"))->epoch, 2);
    world_clear(&w);
}

/* An edge reports a higher epoch for this node than the node has stored, so the node's database is
 * a restored backup or is new. */
static void test_database_loss_raises_the_epoch(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init(&w);
    touch(&w, "i1", "fra1", "{}");
    touch(&w, "i2", NULL, "{}");
    id = poll(&w, fra_e1, UUID_A, 5, 77);
    /* The mirrors of the new epoch are not committed yet. */
    assert_answer(&w, id, 200, "\"epoch\":6,\"mirrors\":[]");
    id = poll(&w, fra_e1, UUID_A, 6, 0);
    assert_answer(&w, id, 200, "\"origin\":\"g1\",\"epoch\":6,\"ver\":");
    world_restart(&w);
    assert_int_equal(mirrors_epoch(world_global(&w)), 6);
    assert_answer(&w, poll(&w, fra_e1, UUID_A, UINT64_MAX, 0), 400, "bad_request");
    assert_answer(&w, poll(&w, fra_e1, UUID_A, 6 + 1000001, 0), 400, "bad_request");
    /* If the database itself reports a loss at startup, the node also raises its epoch. */
    rows_drop(&w.queued);
    engine_free(w.engine);
    world_start(&w, BOOT, true);
    assert_true(mirrors_epoch(world_global(&w)) > 6);
    assert_int_equal(mirror_find(world_global(&w), STR("g1"), STR("i1"))->epoch,
                     mirrors_epoch(world_global(&w)));
    world_clear(&w);
}

/* Commits all queued rows except those of the last engine step. */
static void commit_but_the_last(struct world *w)
{
    struct engine_input in = {.kind = ENGINE_STORED,
                              .stored = {.txn = w->newest_txn - 1, .result = STORE_OK}};

    for (size_t i = 0; i < w->queued.n; i++) {
        if (w->queued.v[i].txn < w->newest_txn)
            rows_apply(&w->disk, &w->queued.v[i]);
    }
    world_step(w, &in);
}

/* i1 changes again before its first version is published, and a crash loses the second change. */
static void test_unpublished_mirror_is_sent_after_a_crash(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init(&w);
    id = poll(&w, fra_e1, UUID_A, 1, 0);
    w.manual_commit = true;
    touch(&w, "i1", "fra1", "{\"acks\":[1]}");
    touch(&w, "i2", "fra1", "{}");
    touch(&w, "i1", "fra1", "{\"acks\":[1,2]}");
    commit_but_the_last(&w);
    assert_answer(&w, id, 200, "\"incident\":\"i2\"");
    assert_answer(&w, id, 200, "\"upto\":2}");
    w.manual_commit = false;
    world_restart(&w);
    id = poll(&w, fra_e1, UUID_A, 1, 2);
    assert_answer(&w, id, 200, "{\\\"acks\\\":[1]}");
    world_clear(&w);
}

static void test_response_size_is_limited(void **state)
{
    struct world w;
    struct buf body;
    uint64_t id, since = 0, polls = 0;

    (void)state;
    world_init(&w);
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    buf_init(&body, 0);
    buf_add_fmt(&body, "{\"x\":\"%060000d\"}", 1);
    for (int i = 0; i < 40; i++) {
        char incident[16];

        (void)snprintf(incident, sizeof(incident), "i%d", i);
        touch(&w, incident, i % 2 != 0 ? "fra1" : "ams1", body.p);
    }
    while (since < 40) {
        const char *upto;

        id = poll(&w, fra_e1, UUID_A, 1, since);
        assert_int_equal(world_status(&w, id), 200);
        upto = strstr(world_answer(&w, id)->body, "\"upto\":");
        since = strtoul(upto + 7, NULL, 10);
        polls++;
        assert_true(world_answer(&w, id)->body[0] == '{' && polls < 10);
    }
    buf_clear(&body);
    world_clear(&w);
}

/* ---- Journal ---- */

/* Returns the JSON array of mirrors that an edge of fra1 would relay after `node` has updated
 * `incident` `touches` times. The caller frees the string. */
static char *mirrors_from(const char *node, const char *incident, const char *body, int touches)
{
    struct world w;
    const char *from, *to;
    char *text;
    uint64_t id;

    world_init_as(&w, node);
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    for (int i = 0; i < touches; i++) {
        char b[64];

        (void)snprintf(b, sizeof(b), "{\"n\":%d}", i);
        touch(&w, incident, "fra1", i == touches - 1 ? body : b);
    }
    id = poll(&w, fra_e1, UUID_A, 1, 0);
    from = strstr(world_answer(&w, id)->body, "\"mirrors\":") + 10;
    to = strstr(from, ",\"upto\"");
    text = xstrndup(from, (size_t)(to - from));
    world_clear(&w);
    return text;
}

static uint64_t post_journal(struct world *w, const char *mirrors)
{
    struct buf b;
    uint64_t id;

    buf_init(&b, 0);
    buf_add_fmt(&b, "{\"v\":1,\"stream\":\"" UUID_A "\",\"mirrors\":%s}", mirrors);
    id = world_post(w, fra_e1, "journal", b.p);
    buf_clear(&b);
    return id;
}

static void test_journal_stores_the_newest_mirror_of_another_node(void **state)
{
    char *old = mirrors_from("g2", "i1", "{\"state\":\"triggered\"}", 1);
    char *new = mirrors_from("g2", "i1", "{\"state\":\"acknowledged\"}", 2);
    struct world w;
    struct mirror *m;
    uint64_t id;

    (void)state;
    world_init(&w);
    w.manual_commit = true;
    id = post_journal(&w, new);
    assert_int_equal(world_status(&w, id), 0);
    assert_int_equal(heard.mirrors, 1);
    assert_string_equal(heard.last_mirror, "i1");
    world_commit(&w);
    assert_answer(&w, id, 200, "{\"v\":1,\"receipt\":true,\"wanted\":[],\"offer\":false}");
    w.manual_commit = false;
    /* A late or replayed mirror has no effect, but still gets a receipt. */
    assert_answer(&w, post_journal(&w, old), 200, "receipt");
    assert_answer(&w, post_journal(&w, new), 200, "receipt");
    assert_int_equal(heard.mirrors, 1);
    world_restart(&w);
    m = mirror_other_first(world_global(&w));
    assert_non_null(m);
    assert_str_eq(m->body, "{\"state\":\"acknowledged\"}");
    assert_null(mirror_other_next(m));
    /* Another node's mirror is not sent to edges as one of this node's directives. */
    (void)poll(&w, fra_e1, UUID_A, 0, 0);
    assert_int_equal(world_status(&w, poll(&w, fra_e1, UUID_A, 1, 0)), 0);
    forget(&w, "i1");
    assert_int_equal(mirror_count(world_global(&w)), 0);
    free(old);
    free(new);
    world_clear(&w);
}

static void test_node_wants_the_offered_mirrors_that_it_lacks(void **state)
{
    char *known = mirrors_from("g2", "i1", "{\"state\":\"triggered\"}", 2);
    const struct mirror *m;
    struct world w;
    struct buf b CLEARED = BUF_EMPTY;

    (void)state;
    world_init(&w);
    assert_answer(&w, post_journal(&w, known), 200, "receipt");
    m = mirror_other_first(world_global(&w));
    buf_add_fmt(&b,
                "[],\"offers\":[[\"g2\",\"i1\",%lu,%lu],[\"g2\",\"i1\",%lu,%lu],7,[\"g2\"],"
                "[\"g3\",\"i1\",1,1],[\"g2\",\"i2\",1,1],[\"g2\",\"i1\",%lu,%lu]]",
                m->epoch, m->ver, m->epoch, m->ver - 1, m->epoch, m->ver + 1);
    assert_answer(&w, post_journal(&w, b.p), 200,
                  "\"wanted\":[\"g3\\ni1\",\"g2\\ni2\",\"g2\\ni1\"]");
    free(known);
    world_clear(&w);
}

static void test_forged_mirrors_are_ignored(void **state)
{
    char *good = mirrors_from("g2", "i1", "{\"acks\":[]}", 1), *bad = xstrdup(good);
    struct world w;
    struct buf both;

    (void)state;
    world_init(&w);
    /* NOLINTNEXTLINE(bugprone-not-null-terminated-result): overwrites part of a string */
    memcpy(strstr(bad, "acks"), "ackz", 4);
    assert_answer(&w, post_journal(&w, bad), 200, "receipt");
    assert_int_equal(heard.mirrors, 0);
    assert_int_equal(rejection_count(world_global(&w), REJECTED_MAC), 1);
    /* The valid mirror in the same request is accepted. */
    buf_init(&both, 0);
    buf_add_fmt(&both, "[%.*s,%s", (int)strlen(bad) - 2, bad + 1, good + 1);
    assert_answer(&w, post_journal(&w, both.p), 200, "receipt");
    assert_int_equal(heard.mirrors, 1);
    buf_clear(&both);
    world_clear(&w);
    /* Without a cluster secret, no mirror is accepted. */
    world_init(&w);
    node_config(world_global(&w))->secret = STR_EMPTY;
    (void)post_journal(&w, good);
    assert_int_equal(heard.mirrors, 0);
    free(good);
    free(bad);
    world_clear(&w);
}

/* An edge returns a mirror that this node published before it lost its database. */
static void test_returned_own_mirror_raises_the_epoch(void **state)
{
    char *own = mirrors_from("g1", "i1", "{\"a\":1}", 3);
    struct world w;

    (void)state;
    world_init(&w);
    assert_answer(&w, post_journal(&w, own), 200, "receipt");
    assert_int_equal(heard.mirrors, 1);
    /* The node will republish it instead of storing it. */
    assert_int_equal(mirror_count(world_global(&w)), 0);
    /* Edges will treat the republished mirror as newer. */
    assert_int_equal(mirrors_epoch(world_global(&w)), 2);
    free(own);
    world_clear(&w);
}

/* After a database loss, one old mirror has come back and an alert has recreated a second incident.
 * The old mirror of the second incident must still be merged, because it may contain an ack. */
static void test_own_mirror_is_merged_even_if_it_returns_late(void **state)
{
    char *first = mirrors_from("g1", "i1", "{\"a\":1}", 3),
         *late = mirrors_from("g1", "i2", "{\"a\":2}", 3);
    struct world w;

    (void)state;
    world_init(&w);
    assert_answer(&w, post_journal(&w, first), 200, "receipt");
    touch(&w, "i2", "fra1", "{}");
    assert_answer(&w, post_journal(&w, late), 200, "receipt");
    assert_int_equal(heard.mirrors, 2);
    assert_int_equal(mirrors_epoch(world_global(&w)), 2);
    free(first);
    free(late);
    world_clear(&w);
}

static void test_malformed_journals_are_rejected(void **state)
{
    static const char *const mirrors[] = {
        "7",
        "[7]",
        "[{}]",
        "[{\"incident\":\"i\",\"origin\":\"G "
        "2\",\"epoch\":1,\"ver\":1,\"body\":\"{}\",\"mac\":\"\"}]",
        "[{\"incident\":\"i\",\"origin\":\"g2\",\"epoch\":1,\"ver\":1,\"body\":\"[]\",\"mac\":"
        "\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}]",
        "[{\"incident\":\"i\\u0000\",\"origin\":\"g2\",\"epoch\":1,\"ver\":1,\"body\":\"{}\","
        "\"mac\":"
        "\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}]",
    };
    struct world w;

    (void)state;
    world_init(&w);
    for (size_t i = 0; i < ARRAY_SIZE(mirrors); i++)
        assert_answer(&w, post_journal(&w, mirrors[i]), 400, "bad_request");
    world_clear(&w);
}

static void test_number_of_mirrors_is_limited(void **state)
{
    char *one = mirrors_from("g2", "i1", "{}", 1), *two = mirrors_from("g2", "i2", "{}", 1);
    struct world w;

    (void)state;
    world_init(&w);
    world_global(&w)->context.limits.mirrors_max = 1;
    assert_answer(&w, post_journal(&w, one), 200, "receipt");
    assert_answer(&w, post_journal(&w, two), 503, "too_many_mirrors");
    free(one);
    free(two);
    world_clear(&w);
}

/* At the limit, mirrors of resolved incidents are evicted first, followed by those of incidents
 * that this node also publishes. The only mirror of an open incident is never evicted. */
static void test_resolved_mirrors_are_evicted_first(void **state)
{
    char *resolved = mirrors_from("g2", "i1", "{\"n\":1}", 1),
         *open = mirrors_from("g2", "i2", "{}", 1);
    char *more = mirrors_from("g2", "i3", "{}", 1), *last = mirrors_from("g2", "i4", "{}", 1);
    struct world w;
    struct global *g;

    (void)state;
    world_init(&w);
    g = world_global(&w);
    g->context.limits.mirrors_max = 2;
    /* The node's own mirrors count against the incident limit instead. */
    for (int i = 0; i < 5; i++)
        touch(&w, (const char *[]){"o1", "o2", "o3", "o4", "o5"}[i], "fra1", "{}");
    assert_answer(&w, post_journal(&w, open), 200, "receipt");
    assert_answer(&w, post_journal(&w, resolved), 200, "receipt");
    mirror_find(g, STR("g2"), STR("i1"))->ended_wall_ms = 1;
    assert_answer(&w, post_journal(&w, more), 200, "receipt");
    assert_null(mirror_find(g, STR("g2"), STR("i1")));
    assert_non_null(mirror_find(g, STR("g2"), STR("i2")));
    assert_answer(&w, post_journal(&w, last), 503, "too_many_mirrors");
    touch(&w, "i3", "fra1", "{\"merged\":1}");
    world_run_to(&w, w.now.mono_ms + 1000);
    assert_answer(&w, post_journal(&w, last), 200, "receipt");
    assert_null(mirror_find(g, STR("g2"), STR("i3")));
    assert_non_null(mirror_find(g, STR("g2"), STR("i2")));
    assert_int_equal(world_metric(&w, "tocsin_global_mirrors_dropped_total"), 2);
    world_restart(&w);
    assert_int_equal(count_others(&w), 2);
    free(resolved);
    free(open);
    free(more);
    free(last);
    world_clear(&w);
}

static size_t count_responses(const struct world *w, const uint64_t *ids, size_t n)
{
    size_t count = 0;

    for (size_t i = 0; i < n; i++)
        count += world_status(w, ids[i]) == 200;
    return count;
}

static void test_large_fan_out_is_spread_over_several_steps(void **state)
{
    static char body[KIB(60)];
    uint64_t ids[2 * POLL_STEP_BYTES / sizeof(body)];
    struct world w;

    (void)state;
    world_init(&w);
    for (size_t i = 0; i < ARRAY_SIZE(ids); i++) {
        char site[16], uuid[STREAM_UUID_MAX + 1];

        (void)snprintf(site, sizeof(site), "site%zu", i);
        (void)snprintf(uuid, sizeof(uuid), "%08zx-1111-4111-8111-111111111111", i);
        ids[i] = poll(&w, (struct peer){site, "e1"}, uuid, 1, 0);
    }
    (void)snprintf(body, sizeof(body), "{%*s}", (int)sizeof(body) - 3, "");
    w.manual_commit = true;
    touch(&w, "i1", NULL, body);
    world_commit(&w);
    assert_in_range(count_responses(&w, ids, ARRAY_SIZE(ids)), 1, ARRAY_SIZE(ids) - 1);
    world_run_to(&w, w.now.mono_ms + 1);
    for (size_t i = 0; i < ARRAY_SIZE(ids); i++)
        assert_answer(&w, ids[i], 200, "\"incident\":\"i1\"");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_poll_waits_for_a_committed_change),
        cmocka_unit_test(test_poll_times_out_after_25_seconds),
        cmocka_unit_test(test_only_the_newest_version_is_sent),
        cmocka_unit_test(test_acks_are_sent_to_edges),
        cmocka_unit_test(test_granting_edge_confirms_a_mirror_by_polling),
        cmocka_unit_test(test_all_live_edges_of_a_site_must_confirm),
        cmocka_unit_test(test_unpublished_version_cannot_be_confirmed),
        cmocka_unit_test(test_database_loss_raises_the_epoch),
        cmocka_unit_test(test_unpublished_mirror_is_sent_after_a_crash),
        cmocka_unit_test(test_response_size_is_limited),
        cmocka_unit_test(test_journal_stores_the_newest_mirror_of_another_node),
        cmocka_unit_test(test_node_wants_the_offered_mirrors_that_it_lacks),
        cmocka_unit_test(test_forged_mirrors_are_ignored),
        cmocka_unit_test(test_returned_own_mirror_raises_the_epoch),
        cmocka_unit_test(test_own_mirror_is_merged_even_if_it_returns_late),
        cmocka_unit_test(test_malformed_journals_are_rejected),
        cmocka_unit_test(test_number_of_mirrors_is_limited),
        cmocka_unit_test(test_resolved_mirrors_are_evicted_first),
        cmocka_unit_test(test_large_fan_out_is_spread_over_several_steps),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
