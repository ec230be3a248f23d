/* Tests the Alertmanager-compatible command-line parser and the cluster options. */
#include "common/daemon/options.h"

#include "common/daemon/cluster_options.h"

#include "tests/lib/test.h"
#include <errno.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct values {
    const char *text;
    struct option_list list;
    bool flag;
    int64_t number, duration_ms, seconds_ms;
    double real;
    uint64_t size;
};

static enum options_result parse(struct values *v, int argc, const char *const *args)
{
    const struct option_row rows[] = {
        {"a.text", OPTION_TEXT, &v->text, "x", "T."},
        {"a.list", OPTION_LIST, &v->list, "first", "L."},
        {"a.flag", OPTION_BOOL, &v->flag, NULL, "F."},
        {"a.number", OPTION_NUMBER, &v->number, "-1", "N."},
        {"a.duration", OPTION_DURATION, &v->duration_ms, "1h30m", "D."},
        {"a.timeout", OPTION_SECONDS, &v->seconds_ms, "0", "O."},
        {"a.real", OPTION_FLOAT, &v->real, "0.9", "R."},
        {"a.size", OPTION_SIZE, &v->size, "1KiB", "S."},
    };
    const struct option_program p = {
        .name = "test", .summary = "S.", .rows = rows, .rows_n = ARRAY_SIZE(rows)};
    char *argv[16] = {0};
    enum options_result r;

    argv[0] = xstrdup("test");
    for (int i = 0; i < argc; i++)
        argv[i + 1] = xstrdup(args[i]);
    r = options_parse(&p, argc + 1, argv);
    v->text = NULL; /* The string points into argv, which is freed below. */
    for (int i = 0; i <= argc; i++)
        free(argv[i]);
    free(v->list.v);
    v->list.v = NULL;
    return r;
}
#define PARSE(v, ...) \
    parse((v), (int)ARRAY_SIZE(((const char *const[]){__VA_ARGS__})), \
          (const char *const[]){__VA_ARGS__})

static void values_are_accepted_in_every_syntax(void **state)
{
    struct values v = {0};

    (void)state;
    assert_int_equal(parse(&v, 0, NULL), OPTIONS_RUN);
    assert_int_equal(v.list.n, 1);
    assert_int_equal(v.number, -1);
    assert_int_equal(v.duration_ms, 90 * 60 * 1000);
    assert_true(v.real > 0.89 && v.real < 0.91);
    assert_int_equal(v.size, 1024);
    v = (struct values){0};
    assert_int_equal(PARSE(&v, "--a.list=1", "--a.list", "2", "--a.flag", "--a.number", "7",
                           "--a.duration=-5s", "--a.real=1"),
                     OPTIONS_RUN);
    assert_int_equal(v.list.n, 2); /* Explicit values replace the default list. */
    assert_true(v.flag);
    assert_int_equal(v.number, 7);
    assert_int_equal(v.duration_ms, -5000);
    v = (struct values){0};
    assert_int_equal(PARSE(&v, "--a.timeout=30", "--a.number=1e+06"), OPTIONS_RUN);
    assert_int_equal(v.number, 1'000'000);
    assert_int_equal(v.seconds_ms, 30000);
    v = (struct values){0};
    assert_int_equal(PARSE(&v, "--a.timeout=1500ms"), OPTIONS_RUN);
    assert_int_equal(v.seconds_ms, 1500);
    v = (struct values){.flag = true};
    assert_int_equal(PARSE(&v, "--no-a.flag"), OPTIONS_RUN);
    assert_false(v.flag);
}

static void durations_accept_days_and_weeks(void **state)
{
    static const struct {
        const char *text;
        int64_t hours;
    } cases[] = {{"7d", 168}, {"1.5d", 36}, {"2w1d120m", 362}, {"1h1d", 25}, {"-1d", -24}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct values v = {0};

        assert_int_equal(PARSE(&v, "--a.duration", cases[i].text, "--a.timeout", cases[i].text),
                         OPTIONS_RUN);
        assert_int_equal(v.duration_ms, cases[i].hours * 3600 * MS_PER_S);
        assert_int_equal(v.seconds_ms, v.duration_ms);
    }
}

static void invalid_arguments_are_rejected(void **state)
{
    static const char *const bad[][3] = {
        {"--b.text=1"},
        {"--a.tex=1"},
        {"a.text"},
        {"--a.text"},
        {"--no-a.text"},
        {"--a.number=1x"},
        {"--a.number=0.5"},
        {"--a.number=1e19"},
        {"--a.duration=5"},
        {"--a.duration=5y"},
        {"--a.duration=d"},
        {"--a.duration=1d5"},
        {"--a.duration="},
        {"--a.duration=20000w"},
        {"--a.timeout=5y"},
        {"--a.timeout=9223372036854775807"},
        {"--a.real=x"},
        {"--a.size=1k"},
        {"--a.text=1", "--a.text=2"},
        {"--a.flag", "--no-a.flag"},
        {"--no-a.flag=true"},
        {"--a.flag=maybe"},
        {"-x"},
        {"--"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        struct values v = {0};
        int n = bad[i][1] != NULL ? 2 : 1;

        if (parse(&v, n, bad[i]) != OPTIONS_BAD)
            fail_msg("%s is taken", bad[i][0]);
    }
}

static struct cluster_settings cluster(void)
{
    return (struct cluster_settings){.listen_address = "127.0.0.1:0",
                                     .advertise_address = "",
                                     .peer_name = "",
                                     .tls_config = "",
                                     .label = "",
                                     .gossip_interval_ms = 200,
                                     .pushpull_interval_ms = 60000,
                                     .tcp_timeout_ms = 10000,
                                     .probe_timeout_ms = 500,
                                     .probe_interval_ms = 1000,
                                     .reconnect_interval_ms = 10000,
                                     .reconnect_timeout_ms = 1000};
}

static void cluster_node_determines_its_name_and_address(void **state)
{
    struct cluster_settings c = cluster();
    struct cluster_self self, again;
    struct err err;

    (void)state;
    assert_int_equal(cluster_settings_check(&c, &err), 0);
    assert_int_equal(cluster_self_init(&c, &self, &err), 0);
    /* The prefix makes the name sort after the names of all Alertmanager nodes. */
    assert_true(str_starts(str_from(self.name), STR("edge-")));
    assert_int_equal(strlen(self.name), 5 + 26);
    assert_int_equal(strspn(self.name + 5, "0123456789ABCDEFGHJKMNPQRSTVWXYZ"), 26);
    assert_true(str_starts(str_from(self.address), STR("127.0.0.1:")));
    assert_true(self.sockets.tcp >= 0 && self.sockets.udp >= 0); /* The port is already bound. */
    assert_int_equal(self.at.port, self.sockets.port);
    assert_int_equal(cluster_self_init(&c, &again, &err), 0);
    assert_string_not_equal(self.address, again.address);
    assert_string_not_equal(self.name, again.name);
    transport_sockets_close(&again.sockets);
    c.listen_address = self.address; /* This address is already in use. */
    assert_int_equal(cluster_self_init(&c, &again, &err), -EADDRINUSE);
    assert_non_null(strstr(err.text, "--cluster.listen-address"));
    transport_sockets_close(&self.sockets);

    /* Host names are resolved, because peers need an IP address. */
    c.listen_address = "localhost:0";
    assert_int_equal(cluster_self_init(&c, &self, &err), 0);
    transport_sockets_close(&self.sockets);
    assert_true(str_starts(str_from(self.address), STR("127.0.0.1:")));
    c.advertise_address = "localhost:9099";
    assert_int_equal(cluster_self_init(&c, &self, &err), 0);
    transport_sockets_close(&self.sockets);
    assert_true(str_ends(str_from(self.address), STR(":9099")));

    c.listen_address = "[::]:0";
    c.advertise_address = "[2001:db8::7]:9099";
    c.peer_name = "fra-1";
    assert_int_equal(cluster_self_init(&c, &self, &err), 0);
    transport_sockets_close(&self.sockets);
    assert_string_equal(self.name, "fra-1");
    assert_string_equal(self.address, "[2001:db8::7]:9099");
    assert_int_equal(self.at.n, 16);
    c.advertise_address = "192.0.2.7:0"; /* Port 0 means the listening port. */
    assert_int_equal(cluster_self_init(&c, &self, &err), 0);
    transport_sockets_close(&self.sockets);
    assert_true(str_starts(str_from(self.address), STR("192.0.2.7:")));
    assert_int_equal(self.at.port, self.sockets.port);

    c.listen_address = "";
    assert_int_equal(cluster_self_init(&c, &self, &err), 0);
    assert_string_equal(self.name, "");
    assert_int_equal(self.sockets.tcp, -1);
}

/* A peer that requests a large state waits for up to the TCP timeout, so the transport must allow
 * the same time for sending the response. */
static void tcp_timeout_also_applies_to_sending_a_response(void **state)
{
    struct cluster_settings c = cluster();
    struct cluster_self self = {0};

    (void)state;
    c.tcp_timeout_ms = 30 * MS_PER_S;
    assert_int_equal(cluster_settings_options(&c, &self).timing.tcp_timeout_ms, 30 * MS_PER_S);
    assert_int_equal(cluster_transport_options(&c, &self).close_ms, 30 * MS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_accepted_in_every_syntax),
        cmocka_unit_test(durations_accept_days_and_weeks),
        cmocka_unit_test(invalid_arguments_are_rejected),
        cmocka_unit_test(cluster_node_determines_its_name_and_address),
        cmocka_unit_test(tcp_timeout_also_applies_to_sending_a_response),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
