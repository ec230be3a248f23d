/* Tests the option parsing and the resource estimates of `tocsinctl capacity`. */
#include "tests/lib/test.h"

#include "common/cli/admin/capacity.h"

#include <math.h>

#define WORDS_MAX 16

/* Parses a command line such as "--alerts 5 --sites 2" in the same way as `tocsinctl capacity`. */
static int parse_command_line(const char *line, struct capacity_load *ret, struct err *err)
{
    static struct cli_args a;
    char text[256], *words[WORDS_MAX], *next = text;
    int n = 0;

    (void)snprintf(text, sizeof(text), "%s", line);
    while ((words[n] = strsep(&next, " ")) != NULL)
        n += words[n][0] != '\0';
    a = (struct cli_args){.command = cli_capacity.commands};
    a.args = xcalloc((size_t)n + 1, sizeof(*a.args));
    assert_int_equal(cli_parse(&a, n, words), 0);
    n = capacity_read(&a, ret, err);
    free(a.args);
    return n;
}

static void defaults_are_derived_from_the_alert_count(void **state)
{
    struct capacity_load l;
    struct err err;

    (void)state;
    assert_int_equal(parse_command_line("--alerts 5000 --sites 3", &l, &err), 0);
    assert_true(l.groups == 500 && l.critical == 500 && l.incidents == 150 && l.begun == 5000);
    assert_true(l.edges == 2 && l.globals == 2 && l.cut_h == 6 && l.retention_h == 720);
    assert_int_equal(parse_command_line("--alerts 1", &l, &err), 0);
    assert_true(l.groups == 1 && l.critical == 1 && l.incidents == 1);
    assert_int_equal(
        parse_command_line("--alerts 10 --critical 0 --cut 90m --resend 30s", &l, &err), 0);
    assert_true(l.critical == 0 && l.incidents == 0 && l.cut_h == 1.5 && l.resend_s == 30);
}

static void invalid_options_are_rejected(void **state)
{
    static const struct {
        const char *line, *error;
    } cases[] = {
        {"--alerts 0", "invalid --alerts \"0\": expected a number from 1 to 2000000"},
        {"--alerts -1", "invalid --alerts \"-1\": expected a number"},
        {"--alerts 1e3", "invalid --alerts \"1e3\": expected a number"},
        {"--alerts 2000001", "invalid --alerts \"2000001\": expected a number from 1 to 2000000"},
        {"--alerts 99999999999999999999999", "expected a number from 1 to 2000000"},
        {"--alerts 10 --groups 11", "--groups cannot be greater than --alerts"},
        {"--alerts 10 --critical 11", "--critical cannot be greater than --alerts"},
        {"--alerts 10 --critical 5 --incidents 6",
         "--incidents must be between 1 and the number of critical alerts"},
        {"--alerts 10 --critical 5 --incidents 0", "--incidents must be between 1 and"},
        {"--incidents.max 999", "expected a number from 1000"},
        {"--alerts 20000 --incidents 1001 --incidents.max 1000", "greater than --incidents.max"},
        {"--sites 4096", "--sites multiplied by --edges cannot exceed 4096"},
        {"--sites 1000000000000",
         "invalid --sites \"1000000000000\": expected a number from 1 to 4096"},
        {"--globals 17", "expected a number from 1 to 16"},
        {"--cut 6", "invalid --cut \"6\": expected a duration such as 6h (maximum 30d)"},
        {"--cut 31d", "(maximum 30d)"},
        {"--cut 99999999999999999999y", "expected a duration"},
        {"--resend 0", "invalid --resend \"0\": expected a duration"},
        {"--group-interval 500ms", "expected a duration"},
        {"--text 0", "expected a number from 1 to 65536"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct capacity_load l;
        struct err err = {0};

        if (parse_command_line(cases[i].line, &l, &err) == 0)
            fail_msg("%s is taken", cases[i].line);
        assert_contains(err.text, cases[i].error);
    }
}

/* Fraction of new alerts that open an incident instead of joining one, if an open incident has 2.5
 * alerts on average. It equals exp(-x), where x = 2.5 (1 - exp(-x)). */
#define INCIDENTS_PER_ALERT 0.107355246

/* The base load for the estimates. The tests set one unit cost to 1 and all others to 0, so that
 * the estimate equals the number of those units. */
static const struct capacity_load load = {
    .alerts = 1000,
    .groups = 100,
    .critical = 50,
    .incidents = 20,
    .incidents_max = CAPACITY_INCIDENTS_MAX,
    .begun = 200,
    .silences = 7,
    .text_bytes = 300,
    .sites = 3,
    .edges = 2,
    .globals = 4,
    .resend_s = 60,
    .interval_s = 300,
    .cut_h = 6,
    .retention_h = 100,
};

static void assert_near(double got, double want)
{
    if (fabs(got - want) > 1e-6 * fabs(want))
        fail_msg("%f, not %f", got, want);
}

#define COUNT(field, ...) \
    (capacity_estimate(&load, &(const struct capacity_costs){__VA_ARGS__}, &n), n.field)

static void each_unit_cost_is_multiplied_by_its_count(void **state)
{
    struct capacity_needs n;

    (void)state;
    assert_near(COUNT(edge.memory, .edge_memory.node = 1), 1);
    /* An edge keeps the firing alerts and the alerts resolved in the last 20 minutes. */
    assert_near(COUNT(edge.memory, .edge_memory.alert = 1), 1000 + 200 / 3.0);
    assert_near(COUNT(edge.memory, .edge_memory.group = 1), 100);
    assert_near(COUNT(edge.memory, .edge_memory.silence = 1), 7);
    /* The spool holds the 50 firing critical alerts, plus 10 per hour during the 6-hour network
     * partition. */
    assert_near(COUNT(edge.store, .edge_store.row = 1), 50 + 60);
    assert_near(COUNT(edge.store, .edge_store.text = 1), (1000 + 200 / 3.0 + 110) * 300);
    assert_near(COUNT(edge.memory, .edge_memory.incident = 1), 20 * 4);
    assert_near(COUNT(edge.cpu, .edge_cpu.second = 1e6), 1);
    assert_near(COUNT(edge.cpu, .edge_cpu.repeat = 1e6), 1000.0 / 60);
    assert_near(COUNT(edge.cpu, .edge_cpu.flush = 1e6), 100.0 / 300);
    assert_near(COUNT(edge.cpu, .edge_cpu.look = 1e6), 1000.0 / 300);
    assert_near(COUNT(edge.cpu, .edge_cpu.change = 3600e6), 2 * 200);
    assert_near(COUNT(edge.cpu, .edge_cpu.report = 3600e6), 2 * 10);
    assert_near(COUNT(edge.cpu, .edge_cpu.incident = 3600e6), 20 * INCIDENTS_PER_ALERT * 4);
    assert_near(COUNT(edge.cpu, .edge_cpu.joined = 3600e6), 20 * INCIDENTS_PER_ALERT * 4 * 2);
    assert_near(COUNT(edge.history, .edge_history.change = 1), 100 * 2 * 200);

    /* A global node stores the firing alerts and 100 hours of resolved ones, once for each of the 6
     * edges (3 sites with 2 edges each). */
    assert_near(COUNT(global.memory, .global_memory.alert = 1), 50 * 6);
    assert_near(COUNT(global.memory, .resolved_memory.report = 1), 1000 * 6);
    assert_near(COUNT(global.memory, .resolved_memory.text = 1), 1000 * 3 * 300);
    assert_near(COUNT(global.store, .resolved_store.report_text = 1), 1000 * 6 * 300);
    assert_near(COUNT(global.memory, .global_memory.edge = 1), 6);
    assert_near(COUNT(global.store, .global_store.incident = 1), 20);
    assert_near(COUNT(global.store, .resolved_store.incident = 1), 1000 * INCIDENTS_PER_ALERT);
    assert_near(COUNT(global.store, .resolved_store.mirror = 1), 1000 * INCIDENTS_PER_ALERT * 3);
    assert_near(COUNT(global.cpu, .global_cpu.second = 1e6), 1);
    assert_near(COUNT(global.cpu, .global_cpu.edge = 1e6), 6);
    assert_near(COUNT(global.cpu, .global_cpu.report = 3600e6), 20 * 6);
    assert_near(COUNT(global.cpu, .global_cpu.incident = 3600e6), 20 * INCIDENTS_PER_ALERT);

    assert_near(COUNT(link_bytes_hour, .way.second = 1), 3600);
    assert_near(COUNT(link_bytes_hour, .way.report = 1), 20);
    assert_near(COUNT(link_bytes_hour, .way.carried = 1), 20 * INCIDENTS_PER_ALERT * 3);
    assert_near(COUNT(link_bytes_hour, .way.joined = 1), 20 * INCIDENTS_PER_ALERT * 2);
    assert_near(COUNT(link_bytes_after_cut, .way.report = 1), 0);
    /* 60 alerts started and 50 resolved during the network partition. */
    assert_near(COUNT(link_bytes_after_cut, .way.waited = 1), 60 + 50);
}

/* If the sites share no incidents, an alert that fires in all three sites opens three incidents. */
static void one_alert_can_open_an_incident_per_site(void **state)
{
    struct capacity_load unshared = load;
    struct capacity_needs n;

    (void)state;
    unshared.incidents = 150;
    capacity_estimate(&unshared, &(const struct capacity_costs){.global_cpu.incident = 3600e6}, &n);
    assert_near(n.global.cpu, 20 * 3);
    unshared.incidents = unshared.critical = 0;
    capacity_estimate(&unshared, &(const struct capacity_costs){.global_cpu.incident = 3600e6}, &n);
    assert_near(n.global.cpu, 0);
}

/* Changes within the same second share one commit and one batch of reports. */
static void simultaneous_changes_share_a_commit(void **state)
{
    struct capacity_load some = load;
    struct capacity_needs n;

    (void)state;
    some.begun = 1;
    capacity_estimate(&some, &(const struct capacity_costs){.edge_cpu.commit = 3600e6}, &n);
    /* One commit when the alert starts, and one when it resolves. */
    assert_true(n.edge.cpu > 1.999 && n.edge.cpu < 2);
    some.begun = 1e8;
    capacity_estimate(&some, &(const struct capacity_costs){.edge_cpu.commit = 3600e6}, &n);
    assert_near(n.edge.cpu, 2 * 3600);
    capacity_estimate(&some, &(const struct capacity_costs){.way.batch = 1}, &n);
    assert_near(n.link_bytes_hour, 2 * 3600);
}

static void group_is_notified_at_most_once_per_interval(void **state)
{
    struct capacity_load busy = load;
    struct capacity_needs n;

    (void)state;
    busy.begun = 1e8;
    capacity_estimate(&busy, &capacity_costs, &n);
    assert_near(n.messages_hour, 100 * 12);
    busy.begun = 0;
    capacity_estimate(&busy, &capacity_costs, &n);
    assert_near(n.messages_hour, 0);
    busy.begun = 1; /* One alert causes two changes, which fall into different group intervals. */
    capacity_estimate(&busy, &capacity_costs, &n);
    assert_true(n.messages_hour > 1.99 && n.messages_hour < 2);
}

static void estimates_are_capped_at_the_storage_limits(void **state)
{
    struct capacity_load huge = load;
    struct capacity_needs n;

    (void)state;
    huge.begun = 1e8;
    capacity_estimate(&huge, &(const struct capacity_costs){.resolved_memory.report = 1}, &n);
    assert_near(n.global.memory, CAPACITY_REPORTS_MAX * 3 / 4 - 50 * 6);
    capacity_estimate(&huge, &(const struct capacity_costs){.resolved_memory.mirror = 1}, &n);
    assert_near(n.global.memory, CAPACITY_MIRRORS_MAX - 20 * 3);
    assert_true(n.reports > CAPACITY_REPORTS_MAX);
    capacity_estimate(&huge, &(const struct capacity_costs){.edge_history.change = 1000}, &n);
    assert_near(n.edge.history, CAPACITY_HISTORY_MAX);
}

static void incident_limit_shortens_the_retention(void **state)
{
    struct capacity_load l;
    struct capacity_needs n, raised;
    struct err err;

    (void)state;
    /* Each of the three sites opens 600 incidents per hour, one for each alert. */
    assert_int_equal(parse_command_line(
                         "--alerts 100 --groups 100 --critical 100 --new 600 --sites 3", &l, &err),
                     0);
    capacity_estimate(&l, &capacity_costs, &n);
    assert_near(n.retention_h, (CAPACITY_INCIDENTS_MAX - 300) / 1800);
    l.incidents_max = n.incidents;
    capacity_estimate(&l, &capacity_costs, &raised);
    assert_near(raised.retention_h, 720);
    assert_true(raised.global.memory > n.global.memory);
    l.incidents_max = CAPACITY_INCIDENTS_MAX;
    l.retention_h = 48;
    capacity_estimate(&l, &capacity_costs, &n);
    assert_near(n.retention_h, 48);
    l.begun = 0;
    capacity_estimate(&l, &capacity_costs, &n);
    assert_near(n.retention_h, 48);
}

static void higher_load_needs_more_resources(void **state)
{
    struct capacity_load l = load;
    struct capacity_needs before, n;

    (void)state;
    capacity_estimate(&l, &capacity_costs, &before);
    assert_true(before.edge.memory > 0 && before.edge.store > 0 && before.edge.cpu > 0);
    assert_true(before.global.memory > 0 && before.global.store > 0 && before.global.cpu > 0);
    assert_true(before.link_bytes_hour > 0 && before.link_bytes_after_cut > 0);
    l.alerts *= 2;
    l.groups *= 2;
    l.critical *= 2;
    l.incidents *= 2;
    l.begun *= 2;
    capacity_estimate(&l, &capacity_costs, &n);
    assert_true(n.edge.memory > before.edge.memory && n.edge.cpu > before.edge.cpu);
    assert_true(n.global.memory > before.global.memory &&
                n.link_bytes_hour > before.link_bytes_hour);
}

static void incidents_of_other_sites_cost_an_edge_nothing(void **state)
{
    struct capacity_load few = load, many = load;
    struct capacity_needs a, b;

    (void)state;
    many.sites = 500;
    few.incidents = few.critical * few.sites;
    many.incidents = many.critical * many.sites;
    capacity_estimate(&few, &capacity_costs, &a);
    capacity_estimate(&many, &capacity_costs, &b);
    assert_near(b.link_bytes_hour, a.link_bytes_hour);
    assert_near(b.edge.cpu, a.edge.cpu);
    assert_near(b.edge.memory, a.edge.memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_are_derived_from_the_alert_count),
        cmocka_unit_test(invalid_options_are_rejected),
        cmocka_unit_test(each_unit_cost_is_multiplied_by_its_count),
        cmocka_unit_test(one_alert_can_open_an_incident_per_site),
        cmocka_unit_test(simultaneous_changes_share_a_commit),
        cmocka_unit_test(group_is_notified_at_most_once_per_interval),
        cmocka_unit_test(estimates_are_capped_at_the_storage_limits),
        cmocka_unit_test(incident_limit_shortens_the_retention),
        cmocka_unit_test(higher_load_needs_more_resources),
        cmocka_unit_test(incidents_of_other_sites_cost_an_edge_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
