#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/global.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/views/simulation/dry_run.h"
#include "tests/lib/test.h"

#define START_MS 1767603600000 /* 2026-01-05T09:00:00Z */

static const char config_text[] =
    "globals: [{name: g1, url: 'https://g1'}, {name: g2, url: 'https://g2'}]\n"
    "cluster: {secret_file: missing}\n"
    "receivers:\n"
    "  - {name: hook, webhook_configs: [{url_file: missing}]}\n"
    "  - {name: batch, pushover_configs: [{user_key_file: missing, token_file: missing}]}\n"
    "users:\n"
    "  - {name: alice, notify: [{receiver: batch}]}\n"
    "  - {name: bob, notify: [{receiver: hook}, {receiver: batch, after: 2m}]}\n"
    "schedules: [{name: sre, time_zone: UTC, layers: [{users: [alice]}]}]\n"
    "escalation_policies:\n"
    "  - name: default\n"
    "    on_exhausted: stop\n"
    "    steps: [{notify: [{schedule: sre}], delay: 5m}, {notify: [{user: bob}]}]\n"
    "teams: [{name: root, escalation_policy: default}]\n";

struct run {
    struct dry_run *d;
    struct buf pages;
};

static void on_page(const struct dry_run_page *p, void *arg)
{
    buf_add_fmt(arg, "%lds " STR_FMT "/" STR_FMT " step %u%s; ", (p->wall_ms - START_MS) / MS_PER_S,
                STR_ARG(p->user->user.name), STR_ARG(p->receiver->name), p->at.step,
                p->digest != 0 ? " digest" : "");
}

static void start(struct run *r, struct override_list overrides)
{
    struct global_config *c = NULL;
    struct config_report report;

    r->pages = (struct buf)BUF_EMPTY;
    config_report_init(&report, STR("global.yml"));
    (void)!global_config_parse(str_from(config_text), MATCHER_FALLBACK, &c, &report);
    config_report_add_errors(&r->pages, &report);
    assert_str_eq(buf_str(&r->pages), "");
    config_report_clear(&report);
    r->d = dry_run_new(&(struct dry_run_options){.new_engine = global_new,
                                                 .config = c,
                                                 .skips_group_wait = true,
                                                 .start_wall_ms = START_MS,
                                                 .overrides = overrides,
                                                 .on_page = on_page,
                                                 .arg = &r->pages});
    global_config_unref(c);
}

static const struct incident *report(struct run *r, const char *name, struct dry_run_alert a)
{
    a.site = STR("fra1");
    a.labels = (struct labels){&(struct label){STR("alertname"), str_from(name)}, 1};
    return dry_run_alert(r->d, &a);
}

static const struct incident *fire(struct run *r, const char *name)
{
    return report(r, name, (struct dry_run_alert){0});
}

static void finish(struct run *r, const char *expected)
{
    dry_run_advance(r->d, dry_run_now(r->d) + MS_PER_DAY);
    assert_str_eq(buf_str(&r->pages), expected);
    dry_run_free(r->d);
    buf_clear(&r->pages);
}

static void escalates_without_secret_files(void **state UNUSED)
{
    struct run r;

    start(&r, (struct override_list){0});
    fire(&r, "A");
    finish(&r, "0s alice/batch step 1; 300s bob/hook step 2; 420s bob/batch step 2; ");
}

static void an_idle_week_takes_few_steps_and_keeps_paging_duty(void **state UNUSED)
{
    struct run r;
    size_t steps = 0;

    start(&r, (struct override_list){0});
    assert_true(dry_run_acknowledge(r.d, incident_id(fire(&r, "A")), STR("alice")));
    while (dry_run_step(r.d, START_MS + 7 * MS_PER_DAY))
        steps++;
    assert_true(steps < 2000);
    assert_true(dry_run_resolve(r.d, incident_id(fire(&r, "B")), STR("alice")));
    finish(&r, "0s alice/batch step 1; 604800s alice/batch step 1; ");
}

static void suppressed_and_resolved_alerts_do_not_page(void **state UNUSED)
{
    struct run r;

    start(&r, (struct override_list){0});
    assert_null(report(&r, "A", (struct dry_run_alert){.resolved = true}));
    report(&r, "A", (struct dry_run_alert){.suppressed = STR("inhibited")});
    dry_run_advance(r.d, START_MS + MS_PER_H);
    fire(&r, "A");
    assert_true(report(&r, "A", (struct dry_run_alert){.resolved = true})->facts.resolved);
    finish(&r, "3600s alice/batch step 1; ");
}

static void pages_within_a_minute_form_a_digest(void **state UNUSED)
{
    struct run r;

    start(&r, (struct override_list){0});
    fire(&r, "A");
    fire(&r, "B");
    fire(&r, "C");
    dry_run_advance(r.d, START_MS + 2 * MS_PER_MIN);
    for (const struct incident *i = incident_first(dry_run_node(r.d)); i != NULL;
         i = incident_next(i))
        assert_true(dry_run_acknowledge(r.d, incident_id(i), STR("alice")));
    finish(&r,
           "0s alice/batch step 1; 60s alice/batch step 1 digest; 60s alice/batch step 1 digest; ");
}

static void overrides_apply(void **state UNUSED)
{
    const struct override o = {.schedule = "sre",
                               .user = "bob",
                               .starts_wall_ms = START_MS,
                               .ends_wall_ms = START_MS + MS_PER_H};
    struct run r;

    start(&r, (struct override_list){&o, 1});
    assert_true(dry_run_acknowledge(r.d, incident_id(fire(&r, "A")), STR("bob")));
    finish(&r, "0s bob/hook step 1; ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(escalates_without_secret_files),
        cmocka_unit_test(an_idle_week_takes_few_steps_and_keeps_paging_duty),
        cmocka_unit_test(suppressed_and_resolved_alerts_do_not_page),
        cmocka_unit_test(pages_within_a_minute_form_a_digest),
        cmocka_unit_test(overrides_apply),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
