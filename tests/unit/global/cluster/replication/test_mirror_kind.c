/* The rules that apply to every kind of mirror. */
#include "global/core/api/access/sessions.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/incidents/handover/daily_receipts.h"
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/paging/phone_events_mirror.h"
#include "global/core/incidents/paging/phone_opt_outs.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/oncall/overrides.h"
#include "tests/lib/memory_files.h"
#include "tests/unit/global/phone_world.h"

#define CONFIG \
    PHONES "schedules: [{name: all, time_zone: UTC, layers: [{users: [ann]}]}]\n" \
           "cluster: {secret_file: key}\n" \
           "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void add_override(struct world *w)
{
    (void)web(w, "POST", "/api/v1/schedules/all/overrides", "",
              "{\"user\":\"bob\",\"until\":\"23:00\"}");
}

static bool has_override(struct world *w)
{
    return overrides_all(global_of_world(w)).n == 1;
}

static void add_absence(struct world *w)
{
    (void)web(w, "POST", "/api/v1/overrides", "",
              "{\"absence\":{\"user\":\"bob\",\"from\":\"23:00\",\"until\":\"2023-11-20\"}}");
}

static void add_silence(struct world *w)
{
    (void)web(w, "POST", "/api/v2/silences", "",
              "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"B\",\"isRegex\":false}],"
              "\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":\"2023-11-14T23:13:20Z\","
              "\"createdBy\":\"bob\",\"comment\":\"new disks\"}");
}

static bool has_silence(struct world *w)
{
    return silence_set_stats(global_silences_set(global_of_world(w)), w->now)
               .by_state[SILENCE_ACTIVE] == 1;
}

static void add_opt_out(struct world *w)
{
    (void)TEXT(w, ANN, SM("1"), "STOP");
}

static bool has_opt_out(struct world *w)
{
    return opt_out_applies(global_of_world(w), STR("ann"), STR(ANN));
}

static void add_duty(struct world *w)
{
    grant(w, ams_e1, UUID_B);
    advance(w, NODE_STATUS_INTERVAL_MS);
}

static bool has_duty(struct world *w)
{
    const struct mirror *m =
        mirror_find_own(global_of_world(w), &node_status_mirror_kind, STR_EMPTY);

    return m != NULL && str_contains(m->body, STR("ams1"));
}

static struct memory_files files;

static void add_user_file(struct world *w)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;

    memory_files_set(&files, STR("global.yml"), STR(CONFIG "user_files: [cy.yml]\n"));
    memory_files_set(&files, STR("cy.yml"), STR("users: [{name: cy, notify: [{receiver: sms}]}]"));
    config_report_init(&report, STR("global.yml"));
    in.global_config = memory_files_load(&files, &report);
    config_report_clear(&report);
    buf_clear(&files.last_good);
    assert_int_equal(global_config_set_secret(in.global_config, str_from(w->secret), NULL), 0);
    world_step(w, &in);
}

static bool has_file_hash(struct world *w)
{
    const struct mirror *m =
        mirror_find_own(global_of_world(w), &file_hashes_mirror_kind, STR_EMPTY);

    return m != NULL && !str_contains(m->body, STR("\"\""));
}

static void add_note(struct world *w)
{
    (void)incident_request(w, newest(w), "note", "{\"comment\":\"first\"}");
}

static bool has_note(struct world *w)
{
    return newest(w)->facts.actions.n == 1;
}

/* Only a long timeline has a mirror of its own. */
static void add_long_timeline(struct world *w)
{
    char body[64];

    for (int n = 0; n < 40; n++) {
        (void)snprintf(body, sizeof(body), "{\"comment\":\"note %d\"}", n);
        (void)incident_request(w, newest(w), "note", body);
    }
}

static bool has_long_timeline(struct world *w)
{
    return newest(w)->timeline.n > 32;
}

static void add_ack(struct world *w)
{
    (void)incident_request(w, newest(w), "ack", "");
}

static bool has_ack(struct world *w)
{
    return incident_acked(newest(w));
}

static void add_logout(struct world *w)
{
    (void)web(w, "DELETE", "/api/tocsin/v1/session", "all=true", "");
}

static bool has_logout(struct world *w)
{
    const struct logouts *logouts = mirror_kind_state(global_of_world(w), &logouts_mirror_kind);

    return logouts->by_user != NULL;
}

static void add_daily_receipt(struct world *w)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = CONFIG "shift_notices: {daily: '22:14'}\n";
    in.global_config = world_config(w);
    world_step(w, &in);
    advance_with_duty(w, fra_e1, UUID_A, 5 * MS_PER_MIN);
}

static bool has_daily_receipt(struct world *w)
{
    return daily_receipts_done_ms(global_of_world(w)) != 0;
}

static const struct kind_case {
    const struct mirror_kind *kind;
    void (*add)(struct world *w);
    bool (*has)(struct world *w);
    bool derived; /* The node rebuilds the state from its edges or files, not from the mirror. */
} cases[] = {
    {&file_hashes_mirror_kind, add_user_file, has_file_hash, .derived = true},
    {&override_mirror_kind, add_override, has_override},
    {&absence_mirror_kind, add_absence, has_override},
    {&silence_mirror_kind, add_silence, has_silence},
    {&phone_mirror_kind, add_opt_out, has_opt_out},
    {&node_status_mirror_kind, add_duty, has_duty, .derived = true},
    {&action_mirror_kind, add_note, has_note},
    {&timeline_mirror_kind, add_long_timeline, has_long_timeline},
    {&logouts_mirror_kind, add_logout, has_logout},
    {&daily_receipts_mirror_kind, add_daily_receipt, has_daily_receipt},
    {&incident_mirror_kind, add_ack, has_ack},
};

static const struct kind_case *case_of(const struct mirror_kind *kind)
{
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        if (cases[n].kind == kind)
            return &cases[n];
    }
    fail_msg("add a case for the kind \"%s\"", kind->prefix);
    return NULL;
}

/* Starts g1 with an empty database, paging duty and one firing alert. */
static void begin(struct world *w)
{
    world_init_config(w, "g1", CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
}

/* Returns this node's newest mirror of the kind, which must exist. */
static const struct mirror *own_mirror(struct world *w, const struct mirror_kind *kind)
{
    const struct mirror *m = mirror_own_last(global_of_world(w));

    while (m != NULL && m->kind != kind)
        m = TAILQ_PREV(m, mirror_list, link);
    if (m == NULL)
        fail_msg("the node has no mirror of the kind \"%s\"", kind->prefix);
    return m;
}

static void expect(const struct kind_case *c, struct world *w, bool want, const char *when)
{
    if (c->has(w) != want)
        fail_msg("the state of \"%s\" is %s %s", c->kind->prefix, want ? "missing" : "present",
                 when);
}

static void own_state_survives_a_database_loss(void **state UNUSED)
{
    for (size_t n = 0; mirror_kinds[n] != NULL; n++) {
        const struct kind_case *c = case_of(mirror_kinds[n]);
        struct world before, after;
        const struct mirror *lost;

        begin(&before);
        c->add(&before);
        expect(c, &before, true, "before the loss");
        lost = own_mirror(&before, c->kind);

        begin(&after);
        expect(c, &after, false, "in an empty database");
        relay_mirror(&after, lost);
        if (c->derived)
            c->add(&after);
        expect(c, &after, true, "after the mirror has come back");
        assert_str_eq(own_mirror(&after, c->kind)->incident, lost->incident.p);

        world_restart(&after);
        if (c->derived)
            c->add(&after);
        expect(c, &after, true, "after a restart");
        world_clear(&before);
        world_clear(&after);
    }
}

static void the_kind_depends_on_the_prefix_and_not_on_the_length(void **state UNUSED)
{
    static const struct {
        const char *name;
        const struct mirror_kind *kind;
    } names[] = {
        {"0123456789abcdef0123456789abcdef", &incident_mirror_kind},
        {"silence/0123456789abcdef01234567", &silence_mirror_kind},
        {"node", &node_status_mirror_kind},
        {"nodes/1", &incident_mirror_kind}, /* An unknown kind is counted as a bad body there. */
    };
    struct world w;

    begin(&w);
    for (size_t n = 0; n < ARRAY_SIZE(names); n++)
        assert_ptr_equal(mirror_kind_of(global_of_world(&w), str_from(names[n].name)),
                         names[n].kind);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(own_state_survives_a_database_loss),
        cmocka_unit_test(the_kind_depends_on_the_prefix_and_not_on_the_length),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
