/* Tests that loading a configuration detects invalid HTTP client settings in receivers, as
 * Alertmanager does. */
#include "common/core/config/am_config.h"
#include "common/io/client/receiver_client_check.h"
#include "tests/lib/certs.h"
#include "tests/lib/config_text.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <stdlib.h>

struct fixture {
    char *dir, *name; /* Directory and path of the configuration file. */
    struct arena *arena;
};

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct test_cert ca, other;
    char *paths[3];

    f->arena = arena_new(0);
    f->dir = temp_dir_new();
    f->name = temp_dir_file(f->dir, "am.yml");
    paths[0] = temp_dir_file(f->dir, "ca.pem");
    paths[1] = temp_dir_file(f->dir, "ca.key");
    paths[2] = temp_dir_file(f->dir, "other.key");
    test_cert_make(&(struct test_cert_options){.ca = true}, NULL, &ca);
    test_cert_make(&(struct test_cert_options){.ca = true}, NULL, &other);
    test_cert_write(paths[0], &ca);
    test_key_write(paths[1], &ca);
    test_key_write(paths[2], &other);
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        free(paths[i]);
    test_cert_clear(&ca);
    test_cert_clear(&other);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    temp_dir_remove(f->dir);
    free(f->name);
    arena_free(f->arena);
    free(f);
    return 0;
}

/* Returns the errors for a configuration in which receiver `a`, on line 3, has the given
 * http_config. `used` specifies whether that receiver counts as in use. */
static const char *config_errors(const struct fixture *f, const char *http_config, bool used)
{
    struct str text = arena_fmt(f->arena,
                                "route: {receiver: b}\nreceivers: [{name: b},\n"
                                "{name: a, webhook_configs: [{url: 'http://x/'}, {url: 'http://x/',"
                                " http_config: %s}]}]\n",
                                http_config);
    const bool in_use[] = {true, used};
    struct config_report report;
    struct am_config *c = NULL;
    const char *found;
    int r;

    config_report_init(&report, str_from(f->name));
    assert_int_equal(am_config_parse(text, MATCHER_FALLBACK, &c, &report), 0);
    r = receivers_check_clients(&c->receivers, in_use, &report);
    found = config_errors_text(f->arena, &report.errors);
    assert_int_equal(r, found[0] != '\0' ? -EINVAL : 0);
    config_report_clear(&report);
    am_config_free(c);
    return found;
}

#define A "3: receiver \"a\": webhook[1]: http_config: "

static void invalid_client_settings_are_configuration_errors(void **state)
{
    static const struct {
        const char *http_config, *want;
    } cases[] = {
        {"{tls_config: {ca_file: none.pem}}", A "tls_config: ca_file: "},
        {"{tls_config: {ca_file: ca.key}}", A "tls_config: cannot load CA "},
        {"{tls_config: {ca: nonsense}}", A "tls_config: cannot load CA (inline): "},
        {"{tls_config: {cert_file: ca.pem, key_file: none.key}}", A "tls_config: key_file: "},
        {"{tls_config: {cert_file: ca.pem, key_file: other.key}}",
         A "tls_config: cannot load client key "},
        {"{tls_config: {min_version: TLS13, max_version: TLS12}}", A "tls_config: max_version "},
        {"{tls_config: {ca_ref: x}}",
         A "tls_config: ca_ref, cert_ref and key_ref are not supported"},
        {"{authorization: {credentials_ref: x}}", A "credentials_ref is not supported"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *got = config_errors(*state, cases[i].http_config, true);

        if (strncmp(got, cases[i].want, strlen(cases[i].want)) != 0)
            fail_msg("%s: %s", cases[i].http_config, got);
        assert_string_equal(config_errors(*state, cases[i].http_config, false), "");
    }
}

static void missing_files_that_are_read_per_request_are_allowed(void **state)
{
    static const char *const cases[] = {
        "{tls_config: {ca_file: ca.pem, cert_file: ca.pem, key_file: ca.key}}",
        "{basic_auth: {username: u, password_file: none}}",
        "{authorization: {credentials_file: none}}",
        "{http_headers: {X-A: {files: [none]}}}",
        ("{oauth2: {client_id: i, client_secret_file: none, token_url: 'http://x/',"
         " tls_config: {ca_file: none}}}"),
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_string_equal(config_errors(*state, cases[i], true), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_client_settings_are_configuration_errors),
        cmocka_unit_test(missing_files_that_are_read_per_request_are_allowed),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
