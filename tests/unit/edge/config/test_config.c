/* Tests parsing and validation of the edge's configuration, mainly the federation file. */
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "edge/core/config/config.h"

static struct arena *arena;

#define AM "receivers: [{name: a}, {name: sms}]\nroute: {receiver: a}\n"
#define HEAD "version: 1\nsite: fra1\n"
#define UPLINK \
    "uplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem, crl_file: ca.crl}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195/'}, {name: g2, url: 'https://g2:9195'}]\n"

static struct config_report am_report, fed_report;

static int parse(const char *am, const char *fed, struct edge_config **ret)
{
    struct str text = str_from(fed);

    config_report_clear(&am_report);
    config_report_clear(&fed_report);
    config_report_init(&am_report, STR("am.yml"));
    config_report_init(&fed_report, STR("fed.yml"));
    return edge_config_parse(str_from(am), fed != NULL ? &text : NULL, MATCHER_FALLBACK, ret,
                             &am_report, &fed_report);
}

static const char *parse_errors(const char *fed)
{
    struct edge_config *c = NULL;

    if (parse(AM, fed, &c) == 0)
        edge_config_unref(c);
    return config_errors_text(arena, &fed_report.errors);
}

static void federation_file_is_optional(void **state)
{
    (void)state;
    struct edge_config *c;

    assert_int_equal(parse(AM, NULL, &c), 0);
    assert_null(c->federation);
    assert_str_eq(c->am->root->receiver->name, "a");
    edge_config_unref(c);
}

static void omitted_settings_get_defaults(void **state)
{
    (void)state;
    struct edge_config *c;

    assert_string_equal(parse_errors(HEAD UPLINK), "");
    assert_int_equal(parse(AM, HEAD UPLINK, &c), 0);

    const struct federation_config *f = c->federation;

    assert_str_eq(f->site, "fra1");
    assert_str_eq(f->uplink.crl_file, "ca.crl");
    assert_int_equal(f->uplink.globals_n, 2);
    assert_str_eq(f->uplink.globals[0].url, "https://g1:9195");
    assert_int_equal(f->uplink.custody, 1);
    assert_int_equal(f->spool_bytes_max, MIB(1024));
    assert_int_equal(f->lease_ms, 30000);
    assert_int_equal(f->heartbeat_ms, 10000);
    assert_int_equal(f->forward.n, 1);
    assert_str_eq(f->forward.v[0].name, "severity");
    assert_str_eq(f->forward.v[0].value, "critical");

    struct edge_config *again = edge_config_ref(c);

    edge_config_unref(c);
    assert_str_eq(again->federation->site, "fra1");
    edge_config_unref(again);
}

static void empty_settings_get_defaults(void **state)
{
    (void)state;
    struct edge_config *c;

    assert_int_equal(parse(AM,
                           HEAD UPLINK "  custody:\nspool: {max_bytes: }\n"
                                       "duty: {lease: , heartbeat: }\n",
                           &c),
                     0);
    assert_int_equal(c->federation->uplink.custody, 1);
    assert_int_equal(c->federation->spool_bytes_max, MIB(1024));
    assert_int_equal(c->federation->lease_ms, 30000);
    assert_int_equal(c->federation->heartbeat_ms, 10000);
    edge_config_unref(c);
}

static void all_settings_are_parsed(void **state)
{
    (void)state;
    struct edge_config *c;

    assert_int_equal(parse(AM,
                           HEAD UPLINK
                           "  custody: 2\nforward: {matchers: ['severity=~\"critical|page\"']}\n"
                           "spool: {max_bytes: 64MiB}\nduty: {lease: 20s, heartbeat: 5s}\n"
                           "standby: {steps: [{notify: [{receiver: sms}], delay: 5m}]}\n"
                           "fallback: {a: sms, sms: {receiver: a, after: 90s}}\n"
                           "peers: {expected: 2}\n"
                           "heartbeats: [{name: w, matchers: ['a=~\"b|c\"'], every: 2m59s}]\n",
                           &c),
                     0);
    assert_int_equal(c->federation->uplink.custody, 2);
    assert_int_equal(c->federation->spool_bytes_max, MIB(64));
    assert_int_equal(c->federation->lease_ms, 20000);
    assert_int_equal(c->federation->forward.v[0].op, MATCH_RE);
    assert_int_equal(c->federation->fallbacks_n, 2);
    assert_str_eq(c->federation->fallbacks[0].to->name, "sms");
    assert_int_equal(c->federation->fallbacks[0].after_ms, 300000);
    assert_str_eq(c->federation->fallbacks[1].from->name, "sms");
    assert_int_equal(c->federation->fallbacks[1].after_ms, 90000);
    assert_int_equal(c->federation->standby.steps_n, 1);
    assert_int_equal(c->federation->standby.steps[0].notify_n, 1);
    assert_str_eq(c->federation->standby.steps[0].notify[0]->name, "sms");
    assert_int_equal(c->federation->standby.delays_ms[0], 300000);
    assert_int_equal(c->federation->peers.expected, 2);
    assert_int_equal(c->federation->peers.line, 13);
    assert_string_equal(
        config_errors_text(arena, &fed_report.warnings),
        "11: receiver \"sms\" has no integrations, so it cannot page anyone\n"
        "14: heartbeat monitor \"w\": set \"every\" to at least 3m to avoid false alarms, because "
        "Prometheus resends alerts only every one to two minutes\n");
    assert_int_equal(c->watch.heartbeats.n, 1);
    assert_str_eq(c->watch.heartbeats.v[0].severity, "critical");
    edge_config_unref(c);
}

static void errors_include_line_numbers(void **state)
{
    (void)state;
    static const struct {
        const char *fed, *want;
    } cases[] = {
        {"", "1: missing version in the federation file\n1: missing site in the federation file\n"
             "1: missing uplink in the federation file\n"},
        {"version: 2\nsite: Fra\n" UPLINK,
         "1: version must be 1\n"
         "2: invalid site name \"Fra\"; use 1 to 63 lowercase letters, digits or hyphens\n"},
        {HEAD UPLINK "  custody: 3\n",
         "4: uplink.custody (3) must not exceed the number of global nodes (2)\n"},
        {HEAD UPLINK "  custody: 0\n", "7: custody must be in the range 1 to 16\n"},
        {HEAD UPLINK "duty: {lease: 29s}\n",
         "7: duty.lease must be at least 3 times duty.heartbeat\n"},
        {HEAD UPLINK "duty: {heartbeat: 100ms}\n", "7: heartbeat must be in the range 1s to 10s\n"},
        {HEAD UPLINK "duty: {heartbeat: 11s, lease: 90s}\n",
         "7: heartbeat must be in the range 1s to 10s\n"},
        {HEAD UPLINK "spool: {max_bytes: 1}\n",
         "7: max_bytes must be in the range 1048576 to 1099511627776\n"},
        {HEAD UPLINK "forward: {matchers: []}\n",
         "7: forward.matchers must not be empty, because every alert would be forwarded to the "
         "global tier\n"},
        {HEAD UPLINK "forward: {matchers: ['severity=\"critical\"', 'severity=\"page\"']}\n",
         "7: forward.matchers can never match, because the matchers for the label \"severity\" "
         "contradict each other; to match any of several values, use =~\"a|b\"\n"},
        {HEAD UPLINK "forward: {matchers: ['x!~\"a|b\", y=c, x=a']}\n",
         "7: forward.matchers can never match, because the matchers for the label \"x\" contradict "
         "each other; to match any of several values, use =~\"a|b\"\n"},
        {HEAD UPLINK "forward: {receivers: []}\n",
         "7: forward.receivers must be a list of at least one receiver\n"},
        {HEAD UPLINK "forward: {receivers: }\n",
         "7: forward.receivers must be a list of at least one receiver\n"},
        {HEAD UPLINK "forward: {receivers: [[a]]}\n",
         "7: each entry of forward.receivers must be a receiver name\n"},
        {HEAD UPLINK "forward: {receivers: [a, pager]}\n", "7: undefined receiver \"pager\"\n"},
        {HEAD UPLINK "forward: {receivers: [sms]}\n",
         "7: no route uses the receiver \"sms\" of forward.receivers, so its alerts do not page; "
         "keep its routes, and remove only its integrations\n"},
        {HEAD UPLINK "forward: {receivers: [a, sms]}\n", ""},
        {HEAD UPLINK "forward: {matchers: [x=a, 'x=~\"a|b\"', y=b, x!=b]}\n", ""},
        {HEAD UPLINK "forward: {matchers: ['x']}\nspooool: {}\n",
         "7: matchers: bad matcher format: x\n8: field spooool not found in the federation file; "
         "valid fields: version, site, reports_for, web_url, uplink, forward, share, spool, duty, "
         "receivers, "
         "standby, "
         "fallback, peers, heartbeats, snitch, senders\n"},
        {HEAD UPLINK "receivers: [{name: a}, {name: p, twilio_configs: [{}]}]\n"
                     "standby: {steps: [{notify: [{receiver: p}, {receiver: q}]}]}\n"
                     "fallback: {a: p}\n",
         "7: missing account_sid in twilio_configs\n7: missing to in twilio_configs\n"
         "7: missing from in twilio_configs\n7: receiver \"a\" is already defined in the "
         "Alertmanager configuration file\n"
         "8: undefined receiver \"q\"\n9: undefined receiver \"p\"\n"},
        {HEAD UPLINK "receivers:\n- name: p\n  twilio_configs:\n"
                     "  - {account_sid: a, api_key: k, secret: s, to: x, from: y, answer_url: "
                     "'https://t/'}\n"
                     "  request_configs:\n  - {url: 'http://g/', form: {a: b}, body: c}\n"
                     "  - {url: 'http://g/', secret: s}\n"
                     "  - {url: 'http://g/', headers: {'a b': c}}\n"
                     "  - {url: 'http://g/', headers: {Content-Type: c}}\n",
         "10: twilio: answer_url requires auth_token or auth_token_file when api_key is set, "
         "because Twilio signs its requests with the account's auth token\n"
         "12: request: only one of form, json and body can be set\n"
         "13: request: secret is sent as a form field, so it requires secret_field and cannot be "
         "combined with json or body\n"
         "14: request: invalid header name \"a b\"\n"
         "15: request: setting header \"content-type\" is not allowed\n"},
        {HEAD UPLINK "fallback: {a: a}\n", "7: a receiver cannot be its own fallback\n"},
        {HEAD UPLINK "standby: {steps: [{notify: [{receiver: sms, user: a/b}]}]}\n",
         "7: invalid user name \"a/b\"; use 1 to 63 letters, digits, periods, underscores or "
         "hyphens\n"},
        {HEAD UPLINK "standby: {steps: [{notify: [{receiver: sms, user: \"a\\0b\"}]}]}\n",
         "7: invalid user name \"a\"; use 1 to 63 letters, digits, periods, underscores or "
         "hyphens\n"},
        {HEAD UPLINK "fallback: {x: {after: 1ms}}\n",
         "7: missing receiver in fallback\n7: after must be in the range 1s to 1w\n7: undefined "
         "receiver "
         "\"x\"\n7: undefined receiver \"\"\n"},
        {HEAD UPLINK "fallback: {a: nobody}\npeers: {}\nstandby: {steps: []}\n",
         "7: undefined receiver \"nobody\"\n8: missing expected in peers\n"
         "9: steps must not be empty\n"},
        {HEAD UPLINK "peers: {expected: 0}\n", "7: expected must be in the range 1 to 1024\n"},
        {HEAD UPLINK "heartbeats: {name: a}\n", "7: heartbeats must be a list, not a map\n"},
        {HEAD UPLINK "heartbeats: [{every: 1h}]\n",
         "7: missing name in heartbeat\n7: missing matchers in heartbeat\n"},
        {HEAD UPLINK "heartbeats:\n- {name: a, matchers: [x=~y]}\n- {name: a, matchers: []}\n"
                     "- {name: ../b, matchers: [x=y], every: 10ms, labels: {site: x, 'ü': y}}\n",
         "9: a heartbeat monitor needs at least one matcher; otherwise every alert would count as "
         "a heartbeat\n"
         "9: heartbeat monitor \"a\" is defined more than once\n"
         "10: every must be in the range 1s to 400d\n"
         "10: invalid heartbeat monitor name \"../b\"; use 1 to 63 letters, digits, periods, "
         "underscores or hyphens, starting with a letter or digit\n"
         "10: a heartbeat monitor cannot set the label \"site\", because it is reserved for the "
         "TocsinHeartbeatMissing alert\n"},
        {HEAD UPLINK "peers:\n  expected: 1025\n", "8: expected must be in the range 1 to 1024\n"},
        {HEAD UPLINK "peers: {expected: two}\n",
         "7: expected: must be a whole number, not \"two\"\n"},
        {HEAD UPLINK "peers: {expected: 2, of: 3}\n",
         "7: field of not found in peers; valid fields: expected\n"},
        {HEAD "uplink: {trust_domain: 'a b', tls: {cert_file: c},\n"
              "  globals: [{name: G, url: 'http://g'}, {name: b, url: 'https://b/x'},\n"
              "    {name: b, url: 'https://c'}, {name: d, url: 'https://c/'}]}\n",
         "3: missing key_file in tls\n3: missing ca_file in tls\n"
         "3: invalid trust_domain; use 1 to 255 lowercase letters, digits, periods, underscores or "
         "hyphens\n"
         "4: invalid node name \"G\"; use 1 to 63 lowercase letters, digits or hyphens\n"
         "4: url must start with https://\n"
         "4: url must have the form https://host:port, without a path, query string or "
         "credentials\n"
         "5: node \"b\" is listed more than once\n"
         "5: url \"https://c\" is used by more than one node\n"},
        {HEAD
         "uplink: {trust_domain: a, tls: {cert_file: c, key_file: k, ca_file: a}, globals: []}",
         "3: uplink.globals must list at least one global node\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_string_equal(parse_errors(cases[i].fed), cases[i].want);
}

static void federation_receivers_can_be_used_for_standby(void **state)
{
    static const char fed[] =
        HEAD UPLINK "receivers: [{name: phone, twilio_configs: [{account_sid: a, secret: s, to: "
                    "'1', from: '2'}]}]\n"
                    "standby: {steps: [{notify: [{receiver: phone}, {receiver: a}]}]}\n";
    struct edge_config *c;
    bool used[2] = {false};

    (void)state;
    assert_string_equal(parse_errors(fed), "");
    assert_int_equal(parse(AM, fed, &c), 0);
    assert_ptr_equal(c->federation->standby.steps[0].notify[0],
                     edge_config_find_receiver(c, STR("phone")));
    assert_ptr_equal(c->federation->standby.steps[0].notify[1],
                     edge_config_find_receiver(c, STR("a")));
    assert_null(edge_config_find_receiver(c, STR("b")));
    assert_int_equal(c->am->receivers.n, 2);
    assert_int_equal(c->all.n, 3);
    edge_config_mark_receivers(c, used);
    assert_true(used[0]);
    assert_false(used[1]);
    edge_config_unref(c);
}

static void errors_in_both_files_are_reported(void **state)
{
    (void)state;
    struct edge_config *c = NULL;

    assert_true(parse("route: {}", "version: 1", &c) < 0);
    assert_true(am_report.errors.n > 0);
    assert_true(fed_report.errors.n > 0);
    assert_null(c);
}

static void hash_changes_with_the_file_contents(void **state)
{
    (void)state;
    static const char *const feds[] = {NULL, HEAD UPLINK, HEAD UPLINK "#\n"};
    uint64_t hashes[4];

    for (size_t i = 0; i < 4; i++) {
        struct edge_config *c;

        assert_int_equal(parse(AM, feds[i % 3], &c), 0);
        hashes[i] = c->hash;
        edge_config_unref(c);
    }
    assert_true(hashes[0] == hashes[3]);
    assert_true(hashes[0] != hashes[1] && hashes[1] != hashes[2]);
}

static int setup(void **state)
{
    (void)state;
    arena = arena_new(0);
    config_report_init(&am_report, STR("am.yml"));
    config_report_init(&fed_report, STR("fed.yml"));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    config_report_clear(&am_report);
    config_report_clear(&fed_report);
    arena_free(arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(federation_file_is_optional),
        cmocka_unit_test(omitted_settings_get_defaults),
        cmocka_unit_test(empty_settings_get_defaults),
        cmocka_unit_test(all_settings_are_parsed),
        cmocka_unit_test(errors_include_line_numbers),
        cmocka_unit_test(federation_receivers_can_be_used_for_standby),
        cmocka_unit_test(errors_in_both_files_are_reported),
        cmocka_unit_test(hash_changes_with_the_file_contents),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
