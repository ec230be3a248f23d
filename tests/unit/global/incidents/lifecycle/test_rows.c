/* Tests that the rows and mirrors of a global node survive a read and a write byte for byte. */
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/lifecycle/incident_rows.h"
#include "tests/unit/global/incident_world.h"

#define SECRET "0123456789abcdef0123456789abcdef"
#define SITE_ROW "{\"heard_ms\":1699999990000}"
#define STREAM_ROW \
    "{\"site\":\"fra1\",\"group\":\"main\",\"node\":\"e1\",\"epoch\":2,\"cursor\":40," \
    "\"live\":[50,60],\"silent\":true,\"silence_order\":3," PROTOCOL_MEMBER "}"
#define REPORT_HEAD \
    "{\"epoch\":2,\"seq\":39,\"episode\":7,\"state\":\"firing\",\"reason\":\"open\"," \
    "\"suppressed\":\"silence:1\",\"labels\":{\"alertname\":\"Disk \\u003cfull\\u003e\"," \
    "\"site\":\"fra1\"},\"annotations\":{\"summary\":\"90 %\"},\"generator_url\":\"http://p/\"," \
    "\"starts_at_ms\":-5,\"ends_at_ms\":6,\"first_seen_ms\":7,\"transitions\":8," \
    "\"doubted\":true,\"released\":true,\"order\":9,\"changed_ms\":10,\"incident\":\"\""
#define ACKS_KNOWN "{\"" UUID_A "\":[2,30,35,36]}"

static const char full[] =
    "{\"v\":1,\"dedup_key\":\"" SECRET
    "\",\"generation\":2,\"gaps\":1,\"run_gaps\":1,\"team\":\"plat\",\"owner\":3,"
    "\"owner_by\":\"g2\",\"owners\":\"00ff00ff00ff00ff\",\"linked\":true,\"rule\":\"wide\","
    "\"title\":\"Disk \\u003cfull\\u003e\",\"system\":{\"alertname\":\"TocsinSiteSilent\","
    "\"site\":\"fra1\"},\"system_summary\":\"no word\",\"system_over\":true,"
    "\"sites\":[\"ams1\",\"fra1\"],\"resolved\":true,\"forced\":true,\"forced_by\":\"bob\","
    "\"forced_comment\":\"a test\",\"opened_ms\":1699999000000,\"resolved_ms\":1699999500000,"
    "\"acks\":[{\"id\":\"a1\",\"user\":\"alice\",\"comment\":\"mine\",\"at_ms\":1699999100000,"
    "\"revoked\":false,\"outlived\":true,\"known\":" ACKS_KNOWN ",\"lap\":1},"
    "{\"id\":\"a2\",\"user\":\"bob\",\"at_ms\":1699999200000,\"revoked\":true}],"
    "\"lap\":1,\"first_round\":2,\"rounds\":5,\"phase\":1,\"round\":3,\"step\":1,"
    "\"step_at_ms\":1699999300000,\"claimed_here\":true,"
    "\"pages\":[{\"target\":\"pager\",\"reason\":\"step\",\"done\":true,\"failed\":false},"
    "{\"target\":\"lead\",\"reason\":\"new_alerts:2\",\"done\":false,\"failed\":true},"
    "{\"target\":\"sre\",\"reason\":\"severity\",\"done\":false,\"failed\":false}],"
    "\"told_to\":{\"chat\":true,\"pager\":true,\"lead\":false,\"sre\":false},"
    "\"told_known\":{\"" UUID_A "\":[2,20]},\"news\":2,\"news_at_ms\":1699999250000,"
    "\"severity_paged\":4,\"sites_paged\":2,\"told\":true,\"terminal\":\"the policy is to stop\"}";

#define MINIMAL_ROW(generation) \
    "{\"v\":1,\"dedup_key\":\"" SECRET "\",\"generation\":" generation \
    ",\"team\":\"\",\"owners\":" \
    "\"0000000000000000\",\"linked\":false,\"rule\":\"\",\"title\":\"\",\"sites\":[]," \
    "\"resolved\":false,\"forced\":false,\"opened_ms\":0,\"resolved_ms\":0,\"acks\":[],\"lap\":0," \
    "\"first_round\":0,\"rounds\":0,\"phase\":0,\"round\":0,\"step\":-1,\"step_at_ms\":0," \
    "\"claimed_here\":false,\"pages\":[],\"told_known\":{},\"news\":0,\"news_at_ms\":0," \
    "\"severity_paged\":0,\"sites_paged\":0,\"told\":false}"

/* The expected mirror of the incident in `full`. */
static const char expected_mirror[] =
    "{\"dedup_key\":\"" SECRET
    "\",\"generation\":2,\"gaps\":1,\"run_gaps\":1,\"team\":\"plat\",\"owner\":3,"
    "\"owner_by\":\"g2\",\"opened_at_ms\":1699999000000,\"state\":\"resolved\","
    "\"resolved_at_ms\":1699999500000,\"sites\":[\"ams1\",\"fra1\"],\"lap\":1,\"first_round\":2,"
    "\"news\":2,\"news_at_ms\":1699999250000,\"rounds\":5,\"phase\":1,\"round\":3,\"step\":1,"
    "\"step_at_ms\":1699999300000,"
    "\"pages\":[{\"target\":\"pager\",\"reason\":\"step\",\"done\":true},"
    "{\"target\":\"lead\",\"reason\":\"new_alerts:2\",\"done\":true,\"refused\":true},"
    "{\"target\":\"sre\",\"reason\":\"severity\",\"done\":false,\"unsure\":true}],"
    "\"severity\":4,\"sites_paged\":2,"
    "\"told_to\":{\"chat\":true,\"pager\":true,\"lead\":false,\"sre\":false},"
    "\"known\":{\"" UUID_A "\":[2,20]},"
    "\"acks\":[{\"id\":\"a1\",\"user\":\"alice\",\"at_ms\":1699999100000,\"comment\":\"mine\","
    "\"known\":" ACKS_KNOWN ",\"lap\":1},{\"id\":\"a2\",\"user\":\"bob\",\"at_ms\":1699999200000}],"
    "\"revoked\":[\"a2\"],\"forced\":true,\"forced_by\":\"bob\",\"forced_comment\":\"a test\","
    "\"told\":true}";

static const char merged_row[] =
    "{\"v\":1,\"dedup_key\":\"" SECRET
    "\",\"generation\":2,\"gaps\":1,\"run_gaps\":1,\"team\":\"plat\",\"owner\":3,"
    "\"owner_by\":\"g2\",\"owners\":\"0000000000000000\",\"linked\":false,\"rule\":\"\","
    "\"title\":\"\",\"sites\":[\"ams1\",\"fra1\"],\"resolved\":true,\"forced\":true,"
    "\"forced_by\":\"bob\",\"forced_comment\":\"a test\",\"opened_ms\":0,"
    "\"resolved_ms\":1700000000000,"
    "\"acks\":[{\"id\":\"a1\",\"user\":\"alice\",\"comment\":\"mine\",\"at_ms\":1699999100000,"
    "\"revoked\":false,\"outlived\":true,\"known\":" ACKS_KNOWN ",\"lap\":1},"
    "{\"id\":\"a2\",\"user\":\"bob\",\"at_ms\":1699999200000,\"revoked\":true}],"
    "\"lap\":1,\"first_round\":2,\"rounds\":5,\"phase\":1,\"round\":3,\"step\":1,"
    "\"step_at_ms\":1699999300000,\"claimed_here\":false,"
    "\"pages\":[{\"target\":\"pager\",\"reason\":\"step\",\"done\":true,\"failed\":false},"
    "{\"target\":\"lead\",\"reason\":\"new_alerts:2\",\"done\":false,\"failed\":true},"
    "{\"target\":\"sre\",\"reason\":\"severity\",\"done\":false,\"failed\":false}],"
    "\"told_to\":{\"chat\":true,\"pager\":true,\"lead\":false,\"sre\":false},"
    "\"told_known\":{\"" UUID_A "\":[2,20]},\"news\":2,\"news_at_ms\":1699999250000,"
    "\"severity_paged\":4,\"sites_paged\":2,\"told\":true}";

/* A fake engine that writes out all rows and mirrors of the world's node again. */
struct writer {
    struct engine engine;
    struct world *w;
};

static int64_t write_all(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct world *w = ((struct writer *)e)->w;
    struct global *g = global_of_world(w);

    (void)in;
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
        stream_put(s, out);
    for (struct report *report = report_first(g); report != NULL; report = report_next(report))
        report_put(g, report, out);
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        i->row_hash = 0;
        incident_put(g, i, out);
    }
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i))
        incident_send_mirror(g, i, out);
    return TIME_NEVER;
}

static struct engine_output rewrite_rows(struct world *w)
{
    static const struct engine_ops ops = {.step = write_all};
    struct writer writer = {.engine = {.ops = &ops, .next_txn = 1}, .w = w};
    const struct engine_input in = {.kind = ENGINE_TICK};

    return engine_step(&writer.engine, &in, w->arena);
}

static void restore(struct world *w, uint32_t kind, const char *key, const char *value)
{
    struct engine_input in = {
        .kind = ENGINE_RESTORE,
        .row = {.kind = kind, .key = str_from(key), .value = str_from(value)}};

    world_step(w, &in);
    assert_int_equal(node_context(global_of_world(w))->rows_damaged, 0);
}

/* The order of the keys does not matter. */
static void assert_same_object(struct str got, const char *want)
{
    struct json_object *a = NULL, *b = NULL;

    assert_int_equal(json_parse_object(got, &a, NULL), 0);
    assert_int_equal(json_parse_object(str_from(want), &b, NULL), 0);
    if (!json_object_equal(a, b))
        assert_str_eq(got, want);
    json_object_put(a);
    json_object_put(b);
}

static void assert_written(const struct engine_output *o, uint32_t kind, const char *key,
                           const char *value)
{
    for (size_t i = 0; i < o->rows_n; i++) {
        if (o->rows[i].kind == kind && str_eq_c(o->rows[i].key, key)) {
            assert_same_object(o->rows[i].value, value);
            return;
        }
    }
    fail_msg("no row of kind %u with the key %s", kind, key);
}

static const char *id_of(uint64_t generation, char id[INCIDENT_ID_N + 1])
{
    incident_make_id(id, STR(SECRET), generation);
    return id;
}

static void rows_are_written_as_they_were_read(void **state)
{
    static const char *const reports[] = {REPORT_HEAD "}",
                                          REPORT_HEAD ",\"joined_epoch\":1,\"joined_episode\":4}"};
    char one[INCIDENT_ID_N + 1], two[INCIDENT_ID_N + 1], key[64];
    struct engine_output o;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    restore(&w, GLOBAL_ROW_SITE, "fra1", SITE_ROW);
    restore(&w, GLOBAL_ROW_STREAM, UUID_A, STREAM_ROW);
    for (size_t n = 0; n < ARRAY_SIZE(reports); n++) {
        (void)snprintf(key, sizeof(key), UUID_A " %016zx", n);
        restore(&w, GLOBAL_ROW_REPORT, key, reports[n]);
    }
    restore(&w, GLOBAL_ROW_INCIDENT, id_of(1, one), MINIMAL_ROW("1"));
    restore(&w, GLOBAL_ROW_INCIDENT, id_of(2, two), full);
    facts_page_in_doubt(
        &newest(&w)->facts.step_pages.v[2]); /* This flag is replicated but not stored. */
    o = rewrite_rows(&w);
    assert_written(&o, GLOBAL_ROW_STREAM, UUID_A, STREAM_ROW);
    for (size_t n = 0; n < ARRAY_SIZE(reports); n++) {
        (void)snprintf(key, sizeof(key), UUID_A " %016zx", n);
        assert_written(&o, GLOBAL_ROW_REPORT, key, reports[n]);
    }
    assert_written(&o, GLOBAL_ROW_INCIDENT, one, MINIMAL_ROW("1"));
    assert_written(&o, GLOBAL_ROW_INCIDENT, two, full);
    /* This incident has no state to replicate yet. */
    assert_null(mirror_find(global_of_world(&w), STR("g1"), str_from(one)));
    assert_same_object(
        mirror_body(mirror_find(global_of_world(&w), STR("g1"), str_from(two)), w.arena),
        expected_mirror);
    world_clear(&w);
}

/* Checks the row that g2 stores after it has merged g1's mirror. */
static void a_mirror_is_merged_into_the_incident_row(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct engine_output o;
    struct world w;

    (void)state;
    world_init_config(&w, "g2", TWO_NODE_CONFIG);
    restore(&w, GLOBAL_ROW_INCIDENT, id_of(2, id), MINIMAL_ROW("2"));
    relay_mirror_body(&w, "g1", 1, id, expected_mirror);
    o = rewrite_rows(&w);
    assert_written(&o, GLOBAL_ROW_INCIDENT, id, merged_row);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_are_written_as_they_were_read),
        cmocka_unit_test(a_mirror_is_merged_into_the_incident_row),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
