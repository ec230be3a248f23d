/* Tests which changes to a configuration file change its hash, and how hashes are encoded. */
#include "common/base/json/json.h"
#include "common/base/yaml/yaml.h"
#include "common/core/config/config_hashes.h"
#include "tests/lib/test.h"

static uint64_t hash_of(const char *text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct error_list errors = {0};
    struct yaml_node *root;

    assert_int_equal(yaml_parse(str_from(text), a, &root, &errors), 0);
    return config_content_hash(root);
}

static void formatting_and_node_settings_are_ignored(void **state UNUSED)
{
    static const char *const pairs[][2] = {
        {"{a: x, b: [y]}", "# A comment.\nb:\n- 'y'\na: \"x\""},
        {"{a: &v [x], b: *v}", "{a: [x], b: [x]}"},
        {"{a: x, snitch: {url: e1}, spool: {max_bytes: 1GiB}}", "{a: x}"},
        {"uplink: {tls: {cert_file: e1}}", "uplink: {tls: {cert_file: e2}}"},
        {"a: [{tls_config: {key_file: e1}}]", "a: [{tls_config: {key_file: e2}}]"}};

    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++)
        assert_int_equal(hash_of(pairs[i][0]), hash_of(pairs[i][1]));
}

static void other_changes_count(void **state UNUSED)
{
    static const char *const pairs[][2] = {
        {"a: [x, y]", "a: [y, x]"},
        {"{a: x, b: y}", "{a: y, b: x}"},
        {"a: [[x], y]", "a: [[x, y]]"},
        {"a: x", "{a: x, access: }"},
        {"labels: {cluster: x}", "labels: {cluster: y}"},
        {"uplink: {custody: 1}", "uplink: {custody: 2}"},
        {"tls_config: {server_name: x}", "tls_config: {server_name: y}"}};

    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++)
        assert_int_not_equal(hash_of(pairs[i][0]), hash_of(pairs[i][1]));
}

static void missing_and_malformed_parts_are_unknown(void **state UNUSED)
{
    const struct config_hashes expected = {{1, 0, 0xffffffff, 0, 0}};
    struct config_hashes parsed = config_hashes_parse(STR("00000001nonsenseffffffff123"));
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    assert_memory_equal(&parsed, &expected, sizeof(parsed));
    json_open_object(&w);
    config_hashes_put(&w, &parsed);
    json_close_object(&w);
    assert_string_equal(b.p, "{\"config\":\"0000000100000000ffffffff0000000000000000\"}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(formatting_and_node_settings_are_ignored),
        cmocka_unit_test(other_changes_count),
        cmocka_unit_test(missing_and_malformed_parts_are_unknown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
