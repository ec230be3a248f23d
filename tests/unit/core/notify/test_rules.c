/* Tests the notification log and its decision to notify, the retry backoff, the classification of
 * HTTP responses, and query parameter parsing. */
#include "common/base/heap.h"
#include "common/core/api/http_params.h"
#include "common/core/integrations/message_helpers.h"
#include "common/core/notify/backoff.h"
#include "common/core/notify/nflog.h"
#include "tests/lib/test.h"

static void a_notification_needs_a_reason(void **state)
{
    static const struct {
        /* The alerts in the log entry, one letter per alert. entry_firing is "-" if there is no
         * entry. */
        const char *entry_firing, *entry_resolved;
        int64_t age_ms;
        const char *firing, *resolved;
        bool send_resolved;
        enum notify_reason want;
    } cases[] = {
        {"-", "", 0, "a", "", true, NOTIFY_FIRST},
        {"-", "", 0, "", "a", true, NOTIFY_NONE},
        {"-", "", 0, "", "", true, NOTIFY_NONE},
        {"a", "", 0, "ab", "", true, NOTIFY_NEW_ALERTS},
        {"", "a", 0, "a", "", true, NOTIFY_FIRST},
        /* Fewer firing alerts are not a reason to notify. */
        {"ab", "", 0, "a", "", true, NOTIFY_NONE},
        {"a", "", 0, "", "a", true, NOTIFY_ALL_RESOLVED},
        {"a", "", 0, "", "a", false, NOTIFY_ALL_RESOLVED},
        /* Alert b fired and resolved between two flushes. */
        {"", "a", 0, "", "b", true, NOTIFY_NONE},
        {"ab", "", 0, "a", "b", true, NOTIFY_SOME_RESOLVED},
        {"ab", "", 0, "a", "b", false, NOTIFY_NONE},
        {"ab", "b", 0, "a", "b", true, NOTIFY_NONE},
        /* The age must exceed repeat_interval, not just equal it. */
        {"a", "", 1000, "a", "", true, NOTIFY_NONE},
        {"a", "", 1001, "a", "", true, NOTIFY_REPEAT},
        {"", "", 5000, "", "", true, NOTIFY_NONE},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *texts[] = {cases[i].entry_firing, cases[i].entry_resolved, cases[i].firing,
                               cases[i].resolved};
        uint64_t v[4][8];
        size_t n[4];
        /* The expiry time stays 0, so the entry has also expired. */
        struct nflog_entry e = {.at_mono_ms = 10000 - cases[i].age_ms};
        enum notify_reason got;

        for (int k = 0; k < 4; k++) {
            n[k] = strlen(texts[k]);
            for (size_t j = 0; j < n[k]; j++)
                v[k][j] = (uint64_t)texts[k][j];
        }
        e.firing = v[0];
        e.firing_n = n[0];
        e.resolved = v[1];
        e.resolved_n = n[1];
        got = nflog_decide(cases[i].entry_firing[0] == '-' ? NULL : &e, v[2], n[2], v[3], n[3],
                           cases[i].send_resolved, 1000, (struct now){.mono_ms = 10000});
        if (got != cases[i].want)
            fail_msg("case %zu: %s", i, notify_reason_text(got));
    }
}

/* A resolved notification may have been delivered even though the attempt failed. If the alert
 * fires again, the receiver must therefore be notified again. */
static void refiring_is_notified_after_an_unconfirmed_resolve(void **state)
{
    static const uint64_t ab[] = {'a', 'b'}, a[] = {'a'}, b[] = {'b'};
    struct nflog_sent sent = {.firing = ab, .firing_n = 2};
    struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
    struct now now = {.mono_ms = 10000};
    const struct nflog_entry *e;

    (void)state;
    nflog_postpone(l, true); /* Do not write database rows. */
    nflog_mark_uncertain(l, STR("k"), a,
                         1); /* This has no effect, because there is no entry yet. */
    nflog_set(l, STR("k"), &sent, MS_PER_H, now, NULL);
    e = nflog_find(l, STR("k"));
    assert_int_equal(nflog_decide(e, ab, 2, NULL, 0, true, MS_PER_H, now), NOTIFY_NONE);
    nflog_mark_uncertain(l, STR("k"), a, 1);
    assert_int_equal(nflog_decide(e, ab, 2, NULL, 0, true, MS_PER_H, now), NOTIFY_NEW_ALERTS);
    assert_int_equal(nflog_decide(e, b, 1, NULL, 0, true, MS_PER_H, now), NOTIFY_NONE);
    assert_int_equal(nflog_decide(e, b, 1, a, 1, true, MS_PER_H, now), NOTIFY_SOME_RESOLVED);
    nflog_mark_uncertain(l, STR("k"), b, 1); /* Both alerts are now in doubt. */
    assert_int_equal(nflog_decide(e, a, 1, NULL, 0, true, MS_PER_H, now), NOTIFY_NEW_ALERTS);
    assert_int_equal(nflog_decide(e, b, 1, NULL, 0, true, MS_PER_H, now), NOTIFY_NEW_ALERTS);
    nflog_set(l, STR("k"), &sent, MS_PER_H, now, NULL);
    e = nflog_find(l, STR("k"));
    assert_int_equal(nflog_decide(e, ab, 2, NULL, 0, true, MS_PER_H, now), NOTIFY_NONE);
    nflog_free(l);
}

/* A firing notification for alert "a" got no response. It may have been delivered, so the alert
 * needs a resolved notification. */
static void unconfirmed_firing_gets_a_resolved_notification(void **state)
{
    static const uint64_t a[] = {'a'}, b[] = {'b'};
    struct nflog_sent from_peer = {
        .firing = a, .firing_n = 1, .at_wall_ms = 1, .expires_wall_ms = MS_PER_DAY};
    struct nflog_sent sent = {.firing = b, .firing_n = 1, .resolved = a, .resolved_n = 1};
    struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
    struct now now = {.mono_ms = 10000, .wall_ms = 1000};
    const struct nflog_entry *e;

    (void)state;
    nflog_postpone(l, true); /* Do not write database rows. */
    nflog_record_unconfirmed(l, STR("k"), a, 1, now);
    e = nflog_find(l, STR("k"));
    assert_int_equal(nflog_decide(e, a, 1, NULL, 0, true, MS_PER_H, now), NOTIFY_FIRST);
    assert_int_equal(nflog_decide(e, NULL, 0, a, 1, true, MS_PER_H, now), NOTIFY_ALL_RESOLVED);
    assert_int_equal(nflog_decide(e, NULL, 0, b, 1, true, MS_PER_H, now), NOTIFY_NONE);
    /* A peer's entry replaces the unconfirmed one, regardless of its age. */
    assert_int_equal(nflog_merge(l, STR("k"), &from_peer, now, NULL), NFLOG_MERGED);
    assert_int_equal(nflog_decide(e, a, 1, NULL, 0, true, MS_PER_H, now), NOTIFY_NONE);
    nflog_set(l, STR("k"), &sent, MS_PER_H, now, NULL);
    assert_int_equal(nflog_decide(e, b, 1, a, 1, true, MS_PER_H, now), NOTIFY_NONE);
    /* Alert "a" fires again, and the notification again gets no response. */
    nflog_record_unconfirmed(l, STR("k"), a, 1, now);
    assert_int_equal(nflog_decide(e, b, 1, a, 1, true, MS_PER_H, now), NOTIFY_SOME_RESOLVED);
    nflog_free(l);
}

/* A peer that does not know alert "a" records that all alerts have resolved. Alert "a" still needs
 * a resolved notification. */
static void resolution_omitted_by_a_peer_is_notified(void **state)
{
    static const uint64_t a[] = {'a'}, ab[] = {'a', 'b'}, b[] = {'b'}, c[] = {'c'};
    struct nflog_sent local = {.firing = ab, .firing_n = 2};
    struct nflog_sent from_peer = {
        .resolved = b, .resolved_n = 1, .at_wall_ms = 2000, .expires_wall_ms = MS_PER_DAY};
    struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
    struct now now = {.mono_ms = 10000, .wall_ms = 1000};
    const struct nflog_entry *e;

    (void)state;
    nflog_postpone(l, true); /* Do not write database rows. */
    nflog_set(l, STR("k"), &local, MS_PER_H, now, NULL);
    assert_int_equal(nflog_merge(l, STR("k"), &from_peer, now, NULL), NFLOG_MERGED);
    e = nflog_find(l, STR("k"));
    assert_int_equal(nflog_decide(e, NULL, 0, ab, 2, true, MS_PER_H, now), NOTIFY_ALL_RESOLVED);
    assert_int_equal(nflog_decide(e, NULL, 0, b, 1, true, MS_PER_H, now), NOTIFY_NONE);
    assert_int_equal(nflog_decide(e, NULL, 0, c, 1, true, MS_PER_H, now), NOTIFY_NONE);
    assert_int_equal(nflog_decide(e, a, 1, b, 1, true, MS_PER_H, now), NOTIFY_FIRST);
    assert_true(nflog_sent_firing(e, 'a') && !nflog_sent_firing(e, 'b'));
    /* After another entry that omits "a", the alert still needs a resolved notification. */
    from_peer.at_wall_ms++;
    from_peer.resolved = c;
    assert_int_equal(nflog_merge(l, STR("k"), &from_peer, now, NULL), NFLOG_MERGED);
    assert_int_equal(nflog_decide(e, NULL, 0, a, 1, true, MS_PER_H, now), NOTIFY_ALL_RESOLVED);
    from_peer.at_wall_ms++;
    from_peer.resolved = a;
    assert_int_equal(nflog_merge(l, STR("k"), &from_peer, now, NULL), NFLOG_MERGED);
    assert_int_equal(nflog_decide(e, NULL, 0, a, 1, true, MS_PER_H, now), NOTIFY_NONE);
    nflog_free(l);
}

static void alert_resolved_while_muted_is_notified_when_it_refires(void **state)
{
    static const uint64_t ab[] = {'a', 'b'}, a[] = {'a'}, b[] = {'b'};
    struct nflog_sent sent = {.firing = ab, .firing_n = 2}, end = {.resolved = b, .resolved_n = 1};
    struct now now = {.mono_ms = 10000, .wall_ms = 1000};

    (void)state;
    for (int again = 0; again < 2; again++) {
        struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
        const struct nflog_entry *e;

        nflog_postpone(l, true); /* Do not write database rows. */
        nflog_set(l, STR("k"), &sent, MS_PER_H, now, NULL);
        e = nflog_find(l, STR("k"));
        nflog_waive(l, STR("k"), a, 1);
        assert_false(nflog_sent_firing(e, 'a'));
        assert_true(nflog_sent_firing(e, 'b'));
        assert_int_equal(nflog_decide(e, b, 1, NULL, 0, true, MS_PER_H, now), NOTIFY_NONE);
        if (again == 1) /* A new firing notification may or may not have been delivered. */
            nflog_record_unconfirmed(l, STR("k"), a, 1, now);
        assert_int_equal(nflog_decide(e, ab, 2, NULL, 0, true, MS_PER_H, now), NOTIFY_NEW_ALERTS);
        assert_int_equal(nflog_sent_firing(e, 'a'), again);
        nflog_set(l, STR("k"), &end, MS_PER_H, now, NULL);
        assert_int_equal(e->left_out_n, again);
        nflog_waive(l, STR("k"), a, 1);
        assert_int_equal(e->left_out_n, 0);
        nflog_free(l);
    }
}

/* An expired entry is kept for the resolved notification, but it loses the integration's saved
 * state. Such a late repeat is therefore posted as a new message instead of updating the old
 * one. */
static void expired_entry_is_kept_for_its_resolved_notification(void **state)
{
    static const uint64_t a[] = {'a'};
    struct label kept = {STR("threadTs"), STR("17.5")};
    struct nflog_sent sent = {.firing = a, .firing_n = 1, .kept = {.v = &kept, .n = 1}};
    struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
    struct now now = {.mono_ms = 10000};
    const struct nflog_entry *e;

    (void)state;
    nflog_postpone(l, true); /* Do not write database rows. */
    nflog_set(l, STR("k"), &sent, MS_PER_H, now, NULL);
    e = nflog_find(l, STR("k"));
    now.mono_ms += MS_PER_H - 1;
    nflog_sweep(l, now, NULL);
    assert_int_equal(e->kept.n, 1);
    now.mono_ms++;
    nflog_sweep(l, now, NULL);
    assert_ptr_equal(nflog_find(l, STR("k")), e);
    assert_true(nflog_sent_firing(e, 'a'));
    assert_int_equal(e->kept.n, 0);
    nflog_free(l);
}

static void just_sent_entry_is_fresh_regardless_of_its_timestamp(void **state)
{
    static const uint64_t a[] = {'a'};
    struct nflog_sent sent = {
        .firing = a, .firing_n = 1, .at_wall_ms = 1000, .expires_wall_ms = 1000 + MS_PER_H};
    struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
    struct now now = {.mono_ms = 10000, .wall_ms = 1000 + 2 * MS_PER_H};
    const struct nflog_entry *e;

    (void)state;
    nflog_postpone(l, true); /* Do not write database rows. */
    assert_int_equal(nflog_merge(l, STR("k"), &sent, now, NULL), NFLOG_EXPIRED);
    sent.just_now = true;
    assert_int_equal(nflog_merge(l, STR("k"), &sent, now, NULL), NFLOG_MERGED);
    e = nflog_find(l, STR("k"));
    assert_int_equal(e->at_mono_ms, now.mono_ms);
    assert_int_equal(e->expires_mono_ms, now.mono_ms + MS_PER_H);
    /* The timestamp is kept, because peers identify the version by it. */
    assert_int_equal(e->at_wall_ms, 1000);
    nflog_free(l);
}

/* The size limit applies to entries from any peer. Local entries are stored even if the log is
 * full. */
static void entries_from_peers_are_limited_in_size(void **state)
{
    uint64_t v[100] = {0};
    struct nflog_sent sent = {
        .firing = v, .firing_n = 1, .at_wall_ms = 1000, .expires_wall_ms = MS_PER_H};
    struct nflog *l = nflog_new(1, MS_PER_DAY, KIB(100));
    struct now now = {.mono_ms = 10000, .wall_ms = 1000};
    struct str key = {.p = (const char *)v, .n = sizeof(v[0])};
    size_t n;

    (void)state;
    nflog_postpone(l, true); /* Do not write database rows. */
    while (nflog_merge(l, key, &sent, now, NULL) == NFLOG_MERGED)
        v[0]++;
    n = nflog_count(l);
    assert_in_range(n, 100, 1000);
    v[0] = 0;
    sent.at_wall_ms++; /* An existing entry can be updated, but it cannot grow. */
    assert_int_equal(nflog_merge(l, key, &sent, now, NULL), NFLOG_MERGED);
    sent.at_wall_ms++;
    sent.firing_n = ARRAY_SIZE(v);
    assert_int_equal(nflog_merge(l, key, &sent, now, NULL), NFLOG_FULL);
    nflog_set(l, STR("ours"), &sent, MS_PER_H, now, NULL);
    assert_int_equal(nflog_count(l), n + 1);
    nflog_free(l);
}

static void list_of_omitted_alerts_is_limited(void **state)
{
    uint64_t v[1500];
    struct nflog_sent sent = {.firing = v, .firing_n = ARRAY_SIZE(v)}, nothing = {0};
    struct nflog *l = nflog_new(1, MS_PER_DAY, 0);
    struct now now = {.mono_ms = 10000};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(v); i++)
        v[i] = i;
    nflog_postpone(l, true);
    nflog_set(l, STR("k"), &sent, MS_PER_H, now, NULL);
    nflog_set(l, STR("k"), &nothing, MS_PER_H, now, NULL);
    assert_int_equal(nflog_find(l, STR("k"))->left_out_n, 1000);
    assert_int_equal(nflog_left_out_dropped(l), 500);
    nflog_free(l);
}

static void the_backoff_grows_by_half_up_to_a_minute(void **state)
{
    static const struct {
        unsigned attempts;
        int64_t base_ms;
    } cases[] = {{1, 500}, {2, 750}, {3, 1125}, {4, 1687}, {12, 43194}, {13, 60000}, {99, 60000}};
    struct rand r;

    (void)state;
    rand_seed(&r, 1);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        for (int k = 0; k < 100; k++) {
            int64_t base = cases[i].base_ms;

            assert_in_range(retry_delay_ms(&r, cases[i].attempts), base / 2 - base / 100,
                            base + base / 2 + base / 100);
        }
    }
    /* A slow attempt is retried immediately. */
    assert_true(retry_at_ms(&r, 1, 0, 5000, 0) == 5000);
    assert_true(retry_at_ms(&r, 1, 5000, 5000, 30000) == 35000);
    /* A requested delay of one hour is capped at 90 s, which is one minute plus room for jitter. */
    assert_true(retry_at_ms(&r, 1, 5000, 5000, MS_PER_H) == 95000);
}

static void responses_are_classified_by_status(void **state)
{
    static const struct {
        int status;
        enum verdict verdict;
        const char *reason;
    } cases[] = {{200, VERDICT_SENT, NULL},           {204, VERDICT_SENT, NULL},
                 {302, VERDICT_GIVE_UP, "other"},     {400, VERDICT_GIVE_UP, "clientError"},
                 {401, VERDICT_GIVE_UP, "authError"}, {403, VERDICT_GIVE_UP, "authError"},
                 {429, VERDICT_RETRY, "rateLimited"}, {500, VERDICT_RETRY, "serverError"},
                 {503, VERDICT_RETRY, "serverError"}};

    static const int retry[] = {429, 0};
    struct integration_call c = {.arena = arena_new(0)};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct engine_delivery d = {.status = cases[i].status, .retry_after_ms = 7000};
        struct integration_result j = message_classify_response(&c, &d, retry, STR("sorry"));

        assert_int_equal(j.verdict, cases[i].verdict);
        if (cases[i].reason != NULL) {
            assert_string_equal(j.reason, cases[i].reason);
            assert_string_equal(
                j.error.p,
                arena_fmt(c.arena, "unexpected status code %d: sorry", cases[i].status).p);
        }
        assert_int_equal(j.delay_ms, j.verdict == VERDICT_RETRY ? 7000 : 0);
    }
    arena_free(c.arena);
}

static void query_parameters_are_parsed(void **state)
{
    struct arena *a = arena_new(0);
    struct http_params q =
        http_query_parse(STR("a=1&b=%41+%2b&a=2&bad=%4&c&=d&t=YES&f=maybe&e="), a);

    (void)state;
    assert_str_eq(http_param_get(&q, "a"), "2"); /* The last value wins. */
    assert_str_eq(http_param_get(&q, "b"), "A +");
    assert_null(http_param_get(&q, "bad").p);
    assert_non_null(http_param_get(&q, "c").p);
    assert_true(http_param_bool(&q, "t", false));
    assert_false(http_param_bool(&q, "f", true));
    assert_true(http_param_bool(&q, "e", true));
    assert_true(http_param_bool(&q, "absent", true));
    q = http_query_parse(STR_EMPTY, a);
    assert_int_equal(q.n, 0);
    arena_free(a);
}

/* ---- database rows of the notification log ---- */

struct log_engine {
    struct engine engine;
    struct nflog *log;
};

static int64_t set_entry_step(struct engine *e, const struct engine_input *in, struct out *out)
{
    static const uint64_t firing[] = {7, 3}, before[] = {3, 9};
    struct label kept[] = {{STR("channelId"), STR("C1")}, {STR("threadTs"), STR("17.5")}};
    struct nflog_sent sent = {.firing = before, .firing_n = 2};
    struct nflog *l = CONTAINER_OF(e, struct log_engine, engine)->log;

    nflog_postpone(l, true);
    nflog_set(l, STR("group:team/slack/0"), &sent, MS_PER_H, in->now, out);
    nflog_postpone(l, false);
    sent = (struct nflog_sent){.firing = firing, .firing_n = 2, .kept = {.v = kept, .n = 2}};
    nflog_set(l, STR("group:team/slack/0"), &sent, MS_PER_H, in->now, out);
    return TIME_NEVER;
}

static void free_nothing(struct engine *e)
{
    (void)e;
}

static void key_splits_into_its_parts(void **state)
{
    static const struct {
        const char *group_key, *receiver;
    } cases[] = {
        {"{}:{}", "r"},
        {"{}/{a=\"b\"}:{alertname=\"X\", q=\"say \\\"hi}:{\\\" :/\"}", "team/a:b"},
        {"{}/{x=~\"}:\"}:{}", "a}:b/1"},
    };
    struct nflog_key k;
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        buf_reset(&b);
        nflog_add_key(&b, str_from(cases[i].group_key), str_from(cases[i].receiver), "slack", 12);
        assert_true(nflog_key_split(buf_str(&b), &k));
        assert_str_eq(k.group_key, cases[i].group_key);
        assert_str_eq(k.receiver, cases[i].receiver);
        assert_str_eq(k.integration, "slack");
        assert_int_equal(k.index, 12);
    }
    assert_false(nflog_key_split(STR("group:team/slack/0"), &k));
    assert_false(nflog_key_split(STR("{}:{}:team/slack/"), &k));
    assert_false(nflog_key_split(STR("{}:{}:slack/0"), &k));
    assert_false(nflog_key_split(STR(""), &k));
    buf_clear(&b);
}

static void saved_state_and_omitted_alerts_survive_a_restart(void **state)
{
    struct engine_ops ops = {.step = set_entry_step, .free = free_nothing};
    struct log_engine k = {.engine = {.ops = &ops, .next_txn = 1},
                           .log = nflog_new(1, MS_PER_DAY, 0)};
    struct nflog *again = nflog_new(1, MS_PER_DAY, 0);
    struct arena *a = arena_new(0);
    struct engine_input in = {.kind = ENGINE_TICK, .now = {.mono_ms = 1000, .wall_ms = 5000}};
    struct engine_output o = engine_step(&k.engine, &in, a);
    const struct nflog_entry *entry;
    struct err err;

    (void)state;
    assert_int_equal(o.rows_n, 1);
    assert_int_equal(nflog_restore(again, o.rows[0].value, in.now, &err), 0);
    entry = nflog_find(again, STR("group:team/slack/0"));
    assert_non_null(entry);
    assert_int_equal(entry->firing_n, 2);
    assert_int_equal(entry->firing[0], 3);
    assert_int_equal(entry->left_out_n, 1);
    assert_int_equal(entry->left_out[0], 9);
    assert_true(nflog_digest(again) == nflog_digest(k.log));
    assert_int_equal(entry->kept.n, 2);
    assert_true(str_eq_c(labels_get(entry->kept, STR("channelId")), "C1"));
    assert_true(str_eq_c(labels_get(entry->kept, STR("threadTs")), "17.5"));
    assert_true(nflog_restore(again, STR("{\"key\":\"k\",\"at_ms\":1,\"kept\":{\"a\":1}}"), in.now,
                              &err) < 0);
    assert_string_equal(err.text, "\"kept\" contains a value that is not a string");
    nflog_free(again);
    nflog_free(k.log);
    arena_free(a);
}

#define TOO_MANY 900000

static int64_t set_oversized_entry_step(struct engine *e, const struct engine_input *in,
                                        struct out *out)
{
    uint64_t *firing = xcalloc(TOO_MANY, sizeof(*firing));
    struct nflog_sent sent = {.firing = firing, .firing_n = TOO_MANY};

    nflog_set(CONTAINER_OF(e, struct log_engine, engine)->log, STR("k"), &sent, MS_PER_H, in->now,
              out);
    free(firing);
    return TIME_NEVER;
}

/* An oversized row is not written, because the database would reject the whole transaction. */
static void row_over_the_database_limit_is_not_written(void **state)
{
    struct engine_ops ops = {.step = set_oversized_entry_step, .free = free_nothing};
    struct log_engine k = {.engine = {.ops = &ops, .next_txn = 1},
                           .log = nflog_new(1, MS_PER_DAY, 0)};
    struct arena *a = arena_new(0);
    struct engine_input in = {.kind = ENGINE_TICK};
    struct engine_output o = engine_step(&k.engine, &in, a);

    (void)state;
    assert_int_equal(o.rows_n, 0);
    assert_int_equal(o.logs_n, 1);
    assert_int_equal(nflog_too_large(k.log), 1);
    assert_int_equal(nflog_find(k.log, STR("k"))->firing_n, TOO_MANY);
    nflog_free(k.log);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key_splits_into_its_parts),
        cmocka_unit_test(saved_state_and_omitted_alerts_survive_a_restart),
        cmocka_unit_test(row_over_the_database_limit_is_not_written),
        cmocka_unit_test(a_notification_needs_a_reason),
        cmocka_unit_test(refiring_is_notified_after_an_unconfirmed_resolve),
        cmocka_unit_test(unconfirmed_firing_gets_a_resolved_notification),
        cmocka_unit_test(resolution_omitted_by_a_peer_is_notified),
        cmocka_unit_test(alert_resolved_while_muted_is_notified_when_it_refires),
        cmocka_unit_test(expired_entry_is_kept_for_its_resolved_notification),
        cmocka_unit_test(just_sent_entry_is_fresh_regardless_of_its_timestamp),
        cmocka_unit_test(entries_from_peers_are_limited_in_size),
        cmocka_unit_test(list_of_omitted_alerts_is_limited),
        cmocka_unit_test(the_backoff_grows_by_half_up_to_a_minute),
        cmocka_unit_test(responses_are_classified_by_status),
        cmocka_unit_test(query_parameters_are_parsed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
