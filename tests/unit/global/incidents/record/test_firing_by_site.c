/* Tests the index of the alerts that keep an incident open by comparing it with a scan of all
 * reports. */
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/incident.h"
#include "tests/lib/test.h"

#include "common/base/rand.h"
#include "global/core/incidents/record/firing_by_site.h"

#define SITES 5
#define REPORTS 40

static void check_site(const struct incident *i, const struct site *site,
                       const struct report *reports)
{
    size_t expected = 0, found = 0;

    for (size_t k = 0; k < REPORTS; k++)
        expected += reports[k].held && reports[k].stream->site == site;
    for (const struct report *report = firing_index_first(i, site); report != NULL;
         report = firing_index_next(report), found++)
        assert_true(report->held && report->stream->site == site);
    assert_int_equal(found, expected);
}

static void the_index_lists_the_firing_reports_of_each_site(void **state)
{
    static struct site sites[SITES];
    static struct stream streams[2 * SITES];
    static struct report reports[REPORTS];
    static struct incident incident;
    struct rand r;

    (void)state;
    rand_seed(&r, 1);
    TAILQ_INIT(&incident.holding);
    for (size_t k = 0; k < SITES; k++)
        (void)snprintf(sites[k].name, sizeof(sites[k].name), "site%zu", k * 3 % SITES);
    for (size_t k = 0; k < ARRAY_SIZE(streams); k++)
        streams[k].site = &sites[k % SITES];
    for (size_t k = 0; k < REPORTS; k++)
        reports[k].stream = &streams[k % ARRAY_SIZE(streams)];
    for (int step = 0; step < 20000; step++) {
        /* Alternate between filling and emptying the sites. */
        bool held = rand_between(&r, 0, 9) < (step / 500 % 2 == 0 ? 7 : 1);

        firing_index_set(&incident, &reports[rand_between(&r, 0, REPORTS - 1)], held);
        for (size_t k = 0; k < SITES; k++)
            check_site(&incident, &sites[k], reports);
        for (size_t k = 1; k < incident.firing_sites.n; k++)
            assert_true(strcmp(incident.firing_sites.v[k - 1].site->name,
                               incident.firing_sites.v[k].site->name) < 0);
    }
    free(incident.firing_sites.v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_index_lists_the_firing_reports_of_each_site),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
