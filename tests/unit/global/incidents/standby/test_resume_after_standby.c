/* Tests how a global node takes over the pages, acks and notes from a site's edges after they were
 * on standby. */
#include "global/core/incidents/record/system_alert.h"
#include "tests/unit/global/cluster_pair.h"

#include "common/base/text/time_text.h"
#include "common/core/escalation/standby_id.h"
#include "global/core/views/report/summarize.h"

static const char *id_of(const char *site, const char *alertname)
{
    static char id[STANDBY_ID_N + 1];

    standby_make_id(id, str_from(site), str_from(alertname), STR_EMPTY);
    return id;
}

/* Posts a journal in which edge `peer` reports that it ran a standby step for alert A of `site`
 * `ago_ms` ago, with the next step due 4 minutes after that. `more` holds extra JSON fields.
 * Returns the HTTP status. */
static int post_standby_record(struct world *w, struct peer peer, const char *site, int64_t ago_ms,
                               const char *more)
{
    char body[600];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"mirrors\":[],\"standby\":[{\"incident\":\"%s\","
                   "\"steps\":1,\"step_at_ms\":%ld,\"next_ms\":240000,\"by\":\"e1\"%s}]}",
                   strcmp(peer.site, "fra1") == 0 ? UUID_A : UUID_B, id_of(site, "A"),
                   w->now.wall_ms - ago_ms, more);
    return world_status(w, world_post(w, peer, "journal", body));
}

#define PAGED ",\"paged\":true"

/* Sends the team its first page and then partitions the site for 70 seconds. */
static void page_and_partition(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    advance(w, 70000);
}

static void assert_second_step_after(struct world *w, int64_t ms)
{
    advance_with_duty(w, fra_e1, UUID_A, ms - 10000);
    assert_int_equal(pages_to(w, "http://lead/"), 0);
    advance_with_duty(w, fra_e1, UUID_A, 20000);
    assert_int_equal(pages_to(w, "http://lead/"), 1);
}

/* The standby step is later than the team's step, simultaneous with it, or earlier. */
static void a_standby_step_does_not_move_the_next_step(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;
    struct str due;

    for (int64_t ago_ms = 61000; ago_ms <= 81000; ago_ms += 10000) {
        page_and_partition(&w);
        assert_int_equal(post_standby_record(&w, fra_e1, "fra1", ago_ms, PAGED), 200);
        grant(&w, fra_e1, UUID_A);
        due = arena_fmt(a, "\"next_step_at\":\"" STR_FMT "\"",
                        STR_ARG(time_rfc3339_ms(a, w.now.wall_ms + 50000)));
        assert_answer(&w, web(&w, "GET", "/api/v1/incidents", "", ""), 200, due.p);
        assert_second_step_after(&w, 50000);
        world_clear(&w);
    }
}

static void a_team_that_was_not_paged_yet_is_paged_at_the_reconnect(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000, PAGED), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    deliver_all(&w);
    assert_second_step_after(&w, 120000);
    world_clear(&w);
}

static void a_requested_step_does_not_wait_for_the_standby_delay(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000, PAGED), 200);
    grant(&w, fra_e1, UUID_A);
    assert_answer(&w, incident_request(&w, newest(&w), "escalate", ""), 200, "true");
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    world_clear(&w);
}

static void an_ack_that_timed_out_on_standby_stays_ended(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000,
                                         PAGED
                                         ",\"ack\":\"a1\",\"ack_by\":\"mia\",\"ack_ago_ms\":30000,"
                                         "\"ack_timeout_ms\":20000"),
                     200);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(newest(&w)->facts.shared.acks.n, 1);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_contains(last_to(&w, "http://pager/"), "ack_ended");
    world_clear(&w);
}

static void an_unaccepted_standby_page_does_not_delay_the_first_step(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ""), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    /* The edge's page may have arrived. */
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"takeover\""));
    world_clear(&w);
}

/* One edge was down for a while, so the two edges report different generations. */
static void the_most_recent_step_of_two_edges_wins(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 200000, PAGED ",\"generation\":7"),
                     200);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 60000, ",\"generation\":2"), 200);
    assert_second_step_after(&w, 50000);
    assert_contains(last_to(&w, "http://lead/"), "\"possible_duplicate\":\"takeover\"");
    world_clear(&w);
}

/* The age of the step is used because the clock of the reporting edge, or of the edge that ran the
 * step, may be hours off. */
static void a_steps_age_takes_precedence_over_its_timestamp(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(
        post_standby_record(&w, fra_e1, "fra1", 5 * MS_PER_H, ",\"step_ago_ms\":60000"), 200);
    assert_second_step_after(&w, 50000);
    assert_contains(last_to(&w, "http://lead/"), "\"possible_duplicate\":\"takeover\"");
    world_clear(&w);
}

static void a_standby_page_does_not_cover_later_alerts(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000, PAGED), 200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .first_seen_ms = w.now.wall_ms);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
    assert_second_step_after(&w, 40000);
    world_clear(&w);
}

/* The connection breaks after the journal is sent but before the related rows are sent. */
static void rows_that_arrive_late_do_not_move_the_next_step(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000, PAGED), 200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2,
               .first_seen_ms = w.now.wall_ms - MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
    assert_second_step_after(&w, 40000);
    world_clear(&w);
}

static void a_gap_after_standby_does_not_move_the_next_step(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000, PAGED), 200);
    advance_with_duty(&w, fra_e1, UUID_A, 30000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 1, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    advance_with_duty(&w, fra_e1, UUID_A, 20000);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    world_clear(&w);
}

static void an_ack_at_the_edge_applies_on_the_global_node(void **state)
{
#define ACK(seq) \
    PAGED ",\"ack\":\"0123456789abcdef0123456789abcdef\",\"ack_by\":\"bob\",\"ack_at_ms\":" \
          "1700000000000," \
          "\"ack_stream\":\"" UUID_A "\",\"ack_epoch\":1,\"ack_seq\":" seq
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 300000, ACK("1")), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 600000);
    assert_int_equal(w.sent.n, 0);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].user, "bob");
    /* The edge did not know this alert at the time of the ack. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 2, .fp = 2);
    advance_with_duty(&w, fra_e1, UUID_A, 40000);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

/* The alert started and was acknowledged during the partition, so the incident's opening time must
 * precede the ack. */
static void an_incident_that_began_on_standby_opens_before_its_ack(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    advance(&w, MS_PER_MIN);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 70000, ACK("1")), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .first_seen_ms = 1699999980000);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"opened_at\":\"2023-11-14T22:13:00.000Z\"");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"timeline\":[{\"at\":\"2023-11-14T22:13:00.000Z\",\"what\":\"opened\"");
    world_clear(&w);
}

static void an_ack_at_the_edge_covers_a_refire_that_the_edge_knew(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    deliver_all(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("3")), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    advance_with_duty(&w, fra_e1, UUID_A, 15 * MS_PER_MIN);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

/* The edge that accepted the ack died before it sent its rows. Another edge reports the same
 * alert. */
static void an_ack_applies_even_if_its_edge_has_died(void **state)
{
    char more[600];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    (void)snprintf(more, sizeof(more), ACK("1") ",\"covered\":[\"%016lx\"]",
                   standby_firing_id(1, 1));
    assert_int_equal(post_standby_record(&w, fra_e2, "fra1", 300000, more), 200);
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 1);
    advance_with_duty(&w, fra_e2, UUID_C, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 0);
    /* The edge did not know this alert at the time of the ack. */
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 2, .episode = 2, .fp = 2);
    advance_with_duty(&w, fra_e2, UUID_C, 40000);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

/* The first step is due while the second acknowledged alert is still in the backlog. */
static void the_teams_of_an_ack_are_counted_after_the_backlog(void **state UNUSED)
{
    for (int spans_teams = 0; spans_teams < 2; spans_teams++) {
        char more[600];
        struct world w;

        world_init_config(&w, "g1", ONE_NODE_CONFIG);
        (void)snprintf(more, sizeof(more), ACK("0") ",\"covered\":[\"%016lx\",\"%016lx\"]",
                       standby_firing_id(1, 1), standby_firing_id(2, 1));
        assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 300000, more), 200);
        grant(&w, fra_e1, UUID_A);
        (void)world_heartbeat(&w, fra_e1, UUID_A, 2, "");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        advance(&w, 3 * MS_PER_S);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 2, .fp = 2,
                   .team = spans_teams ? "quiet" : "plat");
        advance(&w, MS_PER_S);
        assert_int_equal(incident_acked(world_report(&w, UUID_A, 1)->incident), !spans_teams);
        assert_int_equal(pages_to(&w, "http://pager/"), spans_teams);
        world_clear(&w);
    }
}

/* Edge e1 has not yet reported that the alert resolved and fired again. */
static void an_ack_does_not_cover_a_later_firing(void **state)
{
    char more[600];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 1, .starts_ms = MS_PER_H);
    (void)snprintf(more, sizeof(more), ACK("1") ",\"covered\":[\"%016lx\"]",
                   standby_firing_id(1, 1));
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 300000, more), 200);
    advance_with_duty(&w, fra_e2, UUID_C, 5 * MS_PER_S);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void an_ack_for_an_open_incident_applies_immediately(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1")), 200);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1")), 200);
    assert_int_equal(newest(&w)->facts.shared.acks.n, 1);
    world_clear(&w);
}

#define NOTE \
    ",\"notes\":[{\"id\":\"0123456789abcdef\",\"by\":\"bob\",\"at_ms\":1700000000000," \
    "\"text\":\"row 4\"},7,{\"id\":\"short\",\"text\":\"no\"}]"

static void a_note_is_added_to_the_timeline_once(void **state)
{
    const struct incident *i;
    struct world w;
    size_t notes = 0;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    /* The note arrives before its alert. */
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 300000, PAGED NOTE), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 300000, PAGED NOTE), 200);
    i = newest(&w);
    VEC_EACH (&i->timeline, const struct timeline_entry, e) {
        struct timeline_event recorded = timeline_read_entry(e);

        if (!str_eq_c(recorded.what, "note"))
            continue;
        notes++;
        assert_int_equal(recorded.at_wall_ms, 1700000000000);
        assert_true(str_eq_c(recorded.who, "bob") && str_eq_c(recorded.text, "row 4"));
    }
    assert_int_equal(notes, 1);
    assert_string_equal(incident_state(i), "triggered");
    world_clear(&w);
}

#define PAGE(id, as) \
    ",\"pages\":[{\"id\":\"" id "\",\"to\":\"sms\",\"as\":\"" as \
    "\",\"at_ms\":1700000000000,\"step\":2},7,{\"id\":\"short\"}]"
#define OTHER_ID "ffffffffffffffffffffffff"

static size_t count_pages(const struct incident *i)
{
    size_t n = 0;

    VEC_EACH (&i->timeline, const struct timeline_entry, e) {
        struct timeline_event recorded = timeline_read_entry(e);

        n += str_eq_c(recorded.what, "paged") && str_eq_c(recorded.who, "sms") &&
             str_eq_c(recorded.text, "standby, step 2, by e1");
    }
    return n;
}

/* The incident can also be looked up by the ID in the edge's page, even after a restart. */
static void standby_pages_are_added_to_the_timeline_once(void **state)
{
    static const char *const pages[] = {PAGED PAGE("0123456789abcdef", OTHER_ID),
                                        PAGED PAGE("fedcba9876543210", OTHER_ID)};
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 60000, pages[0]), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(count_pages(newest(&w)), 1);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 60000, pages[0]), 200);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 60000, pages[1]), 200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(count_pages(newest(&w)), 2);
    world_restart(&w);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 60000, pages[0]), 200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(count_pages(newest(&w)), 2);
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents/" OTHER_ID, "", ""), 200, newest(&w)->id);
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents/ffffff", "", ""), 200,
                  "\"known_as\":[\"" OTHER_ID "\"]");
    assert_int_equal(count(&w), 1);
    world_clear(&w);
}

/* An edge can page all recipients of a step in the same millisecond. */
static void simultaneous_standby_pages_are_all_shown(void **state UNUSED)
{
    struct world w;
    uint64_t shown;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(
        post_standby_record(&w, fra_e1, "fra1", 60000, PAGED PAGE("0123456789abcdef", OTHER_ID)),
        200);
    assert_int_equal(
        post_standby_record(&w, fra_e1, "fra1", 60000, PAGED PAGE("fedcba9876543210", OTHER_ID)),
        200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    shown = web(&w, "GET", "/api/v1/incidents/" OTHER_ID, "", "");
    assert_answer(&w, shown, 200, "\"id\":\"0123456789abcdef\"");
    assert_answer(&w, shown, 200, "\"id\":\"fedcba9876543210\"");
    world_clear(&w);
}

/* The alert fired and resolved while the site was partitioned. */
static void an_incident_resolved_on_standby_is_recorded(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .state = "resolved");
    assert_int_equal(count(&w), 0);
    assert_int_equal(
        post_standby_record(&w, fra_e1, "fra1", 60000, PAGED PAGE("0123456789abcdef", OTHER_ID)),
        200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(count(&w), 1);
    assert_int_equal(count_pages(newest(&w)), 1);
    assert_string_equal(incident_state(newest(&w)), "resolved");
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents/" OTHER_ID, "", ""), 200, newest(&w)->id);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 2); /* A new firing is paged as usual. */
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

/* Notes and acks for an incident that resolved during the partition are added to the timeline once,
 * with their original times. */
static void notes_and_acks_of_a_resolved_incident_are_recorded(void **state)
{
    static const char *const recorded[] = {
        "\"at\":\"2023-11-14T22:13:20.000Z\",\"what\":\"note\",\"who\":\"bob\",\"text\":\"row 4\"",
        "\"at\":\"2023-11-14T22:13:20.000Z\",\"what\":\"acknowledged\",\"who\":\"bob\""};
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .state = "resolved");
    for (int n = 0; n < 2; n++) {
        assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 60000,
                                             ACK("1") NOTE PAGE("0123456789abcdee", OTHER_ID)),
                         200);
        advance_with_duty(&w, fra_e1, UUID_A, 10000);
    }
    for (size_t n = 0; n < ARRAY_SIZE(recorded); n++)
        assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, recorded[n]);
    assert_int_equal(newest(&w)->timeline.n, 6);
    assert_string_equal(incident_state(newest(&w)), "resolved");
    world_clear(&w);
}

/* If the generation were reused, a response to the edge's page would acknowledge the newer
 * incident. */
static void a_generation_paged_on_standby_is_not_reused(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .state = "resolved");
    assert_int_equal(
        post_standby_record(&w, fra_e1, "fra1", 60000, PAGED PAGE("0123456789abcdef", OTHER_ID)),
        200);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 2);
    assert_int_equal(world_report(&w, UUID_A, 1)->incident->generation, 2);
    world_clear(&w);
}

static void extreme_timestamps_are_harmless(void **state)
{
    static const char *const times[] = {"-9223372036854775808", "9223372036854775807"};
    struct world w;

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(times); n++) {
        char more[600];

        world_init_config(&w, "g1", ONE_NODE_CONFIG);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        grant(&w, fra_e1, UUID_A);
        (void)snprintf(more, sizeof(more),
                       PAGED ",\"step_at_ms\":%s,\"ack\":\"a1\",\"ack_at_ms\":%s,"
                             "\"notes\":[{\"id\":\"0123456789abcdef\",\"at_ms\":%s}]",
                       times[n], times[n], times[n]);
        (void)post_standby_record(&w, fra_e1, "fra1", 0, more);
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
        world_clear(&w);
    }
}

/* The node crashes right after it has confirmed the journal, and no edge sends the journal
 * again. */
static void a_standby_ack_survives_a_restart_of_the_node(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1")), 200);
    world_restart(&w);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://lead/"), 0);
    world_clear(&w);
}

static void an_old_ack_does_not_cover_another_nodes_new_generation(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct world *g1 = &p->v[0], *g2 = &p->v[1];

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    assert_int_equal(post_standby_record(g2, fra_e1, "fra1", 0, ACK("1")), 200);
    pair_run(p, 10 * MS_PER_MIN);
    /* Only g1 learns that the alert resolved and fired again during the partition. */
    SEND_ALERT(g1, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    pair_run(p, 10 * MS_PER_MIN);
    SEND_ALERT(g1, fra_e1, UUID_A, .seq = 3, .episode = 3, .first_seen_ms = g1->now.wall_ms);
    grant(g1, fra_e1, UUID_A);
    pair_run(p, MS_PER_S);
    assert_int_equal(post_standby_record(g2, fra_e1, "fra1", 0, ACK("1")), 200);
    SEND_ALERT(g2, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(g2, fra_e1, UUID_A, .seq = 3, .episode = 3,
               .first_seen_ms = g1->now.wall_ms - MS_PER_S);
    pair_run(p, MS_PER_S);
    assert_int_equal(world_report(g1, UUID_A, 1)->incident->generation, 2);
    assert_int_equal(world_report(g1, UUID_A, 1)->incident->facts.shared.acks.n, 0);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->facts.shared.acks.n, 0);
    pair_free(p);
}

/* Node g2 had received all rows of the edge before the edge became silent. It learns of the new
 * generation and of the old ack from the site's other edge. */
static void an_old_ack_does_not_cover_a_new_generation_through_a_silent_edge(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct world *g1 = &p->v[0], *g2 = &p->v[1];
    struct relay through_e2 = {0};

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    p->partitioned = true;
    (void)world_heartbeat(g2, fra_e1, UUID_A, 1, "");
    assert_int_equal(post_standby_record(g2, fra_e1, "fra1", 0, ACK("1")), 200);
    SEND_ALERT(g1, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    pair_run(p, 10 * MS_PER_MIN);
    SEND_ALERT(g1, fra_e1, UUID_A, .seq = 3, .episode = 3, .starts_ms = g1->now.wall_ms,
               .first_seen_ms = g1->now.wall_ms);
    grant(g1, fra_e1, UUID_A);
    pair_run(p, 5 * MS_PER_S);
    assert_int_equal(world_report(g1, UUID_A, 1)->incident->generation, 2);
    (void)world_heartbeat(g1, fra_e2, UUID_C, 0, "");
    relay(&through_e2, g1, g2, fra_e2, UUID_C);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->generation, 2);
    assert_true(world_report(g2, UUID_A, 1)->stream->silent);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->facts.shared.acks.n, 0);
    pair_free(p);
}

/* The alert fires (row 1), resolves (row 2), fires again (row 3) and is acknowledged on standby.
 * Node g2 has only row 1, so it adds the ack to generation 1 before it learns that g1 has opened
 * generation 2. It then receives row 3 ahead of row 2 and acquires paging duty. `high` is the last
 * row that the edge has written. */
static struct cluster_pair *reconnect_with_ack_on_previous_generation(uint64_t high)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct world *g1 = &p->v[0], *g2 = &p->v[1];
    struct test_alert refire = {.seq = 3, .episode = 3, .live = true};

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, MS_PER_S);
    SEND_ALERT(g1, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    for (int tens = 0; tens < 60; tens++) { /* The edge stays connected, so g2 believes row 1. */
        heartbeat_with_holder(g2, fra_e1, UUID_A, "g1", "");
        pair_run(p, 10 * MS_PER_S);
    }
    p->partitioned = true;
    refire.starts_ms = refire.first_seen_ms = g1->now.wall_ms;
    (void)send_alert_row(g1, fra_e1, UUID_A, refire);
    grant(g1, fra_e1, UUID_A);
    pair_confirm_mirrors(p);
    pair_run(p, 5 * MS_PER_S);
    deliver_all(g1); /* Otherwise g2 would repeat the first page. */
    pair_run(p, 5 * MS_PER_S);

    (void)world_heartbeat(g2, fra_e1, UUID_A, high, "");
    assert_int_equal(post_standby_record(g2, fra_e1, "fra1", 0, ACK("3")), 200);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->generation, 1);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->facts.shared.acks.n, 1);
    relay(&p->down[0], g1, g2, fra_e1, UUID_A);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->generation, 2);
    assert_int_equal(world_report(g2, UUID_A, 1)->incident->facts.shared.acks.n, 0);

    (void)send_alert_row(g2, fra_e1, UUID_A, refire);
    /* Run for 5 minutes, because the standby page delays the next step by 4 minutes. */
    for (int n = 0; n < 30; n++) {
        grant_with_high(g2, fra_e1, UUID_A, high);
        pair_run(p, 10 * MS_PER_S);
    }
    return p;
}

static void a_missing_earlier_row_does_not_delay_an_ack(void **state)
{
    struct cluster_pair *p = reconnect_with_ack_on_previous_generation(3);
    struct world *g2 = &p->v[1];

    (void)state;
    assert_int_equal(pages_to(g2, "http://pager/") + pages_to(g2, "http://lead/"), 0);
    assert_string_equal(incident_state(world_report(g2, UUID_A, 1)->incident), "acknowledged");
    pair_free(p);
}

/* Row 4 could resolve the alert, so the ack may belong only to the previous generation. */
static void a_missing_later_row_delays_an_ack(void **state)
{
    struct cluster_pair *p = reconnect_with_ack_on_previous_generation(4);
    struct world *g2 = &p->v[1];

    (void)state;
    assert_string_equal(incident_state(world_report(g2, UUID_A, 1)->incident), "triggered");
    assert_int_equal(pages_to(g2, "http://lead/"), 1);
    pair_free(p);
}

/* The alert fired again and was acknowledged on standby. The node adds the ack to generation 1,
 * because it has only the first firing. Edge e2 then sends its rows before its first heartbeat. */
static void an_ack_applies_to_the_rows_of_a_reconnecting_edge(void **state)
{
    char more[600];
    struct world w;

    (void)state;
    page_and_partition(&w);
    (void)world_heartbeat(&w, fra_e2, UUID_C, 0, "");
    advance(&w, 100 * MS_PER_S);
    (void)snprintf(more, sizeof(more), ACK("3") ",\"covered\":[\"%016lx\"]",
                   standby_firing_id(1, MS_PER_H));
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, more), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 1, .starts_ms = MS_PER_H);
    assert_int_equal(newest(&w)->generation, 2);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    world_clear(&w);
}

static void an_old_ack_does_not_apply_to_the_next_incident(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1") ",\"ack_ago_ms\":0"), 200);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .first_seen_ms = w.now.wall_ms);
    advance_with_duty(&w, fra_e1, UUID_A, 2000);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(newest(&w)->facts.shared.acks.n, 0);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

/* The global tier merged the alerts of two sites, but Bob saw only fra1's alert when he
 * acknowledged. */
static void an_ack_at_one_site_does_not_cover_another_site(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    grant(&w, ams_e1, UUID_B);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1")), 200);
    advance_with_duty(&w, ams_e1, UUID_B, 40000);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

static void an_ack_applies_after_the_nodes_clock_was_set_back(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .first_seen_ms = w.now.wall_ms);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    w.now.wall_ms -= 5 * MS_PER_H;
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1") ",\"ack_ago_ms\":60000"),
                     200);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    world_clear(&w);
}

/* Neither record from ams1 applies to fra1's alert, because a certificate is valid only for its own
 * site. */
static void a_site_cannot_report_on_another_sites_alerts(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(post_standby_record(&w, ams_e1, "fra1", 0, PAGED), 200);
    assert_int_equal(post_standby_record(&w, ams_e1, "ams1", 0, PAGED), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void a_malformed_record_rejects_the_whole_journal(void **state)
{
    static const char *const bad[] = {",\"steps\":0", ",\"next_ms\":-1", ",\"incident\":\"\"",
                                      ",\"paged\":1"};
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, bad[i]), 400);
    world_clear(&w);
}

static void a_mirror_includes_the_standby_hint_for_the_edge(void **state)
{
    struct world w;
    char want[300];
    uint64_t id;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    /* The hint lists the alerts of other edges separately. */
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 1, .fp = 2);
    grant(&w, fra_e1, UUID_A);
    id = world_request(&w, fra_e1, "GET", "/federation/v1/directives",
                       "stream=" UUID_A "&epoch=0&since=0", "");
    (void)snprintf(want, sizeof(want),
                   "\"hint\":\"{\\\"next_ms\\\":120000,\\\"ack_timeout_ms\\\":1200000,"
                   "\\\"step_ago_ms\\\":0,\\\"standby\\\":[\\\"%s\\\"],"
                   "\\\"alerts\\\":[\\\"0000000000000001\\\"],"
                   "\\\"firings\\\":[{\\\"fp\\\":\\\"0000000000000002\\\",",
                   id_of("fra1", "A"));
    assert_answer(&w, id, 200, want);
    assert_answer(&w, id, 200, "\"site_key\":\"");
    assert_answer(&w, id, 200, "\"reopen_window_ms\":300000,");
    world_clear(&w);
}

/* The site's edges page for its open incidents. The TocsinSiteSilent page lists them so that its
 * recipient knows what may be happening there. */
static void a_silent_site_incident_lists_the_sites_open_incidents(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    deliver_all(&w);
    advance(&w, 100000);
    assert_non_null(newest(&w)->system);
    assert_non_null(
        strstr(newest(&w)->system->summary.p, ". Open incidents at the site: A (triggered)"));
    world_clear(&w);
}

static void new_alerts_from_standby_reach_the_team_at_the_reconnect(void **state)
{
    struct world w;

    (void)state;
    page_and_partition(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 1000, PAGED), 200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    advance_with_duty(&w, fra_e1, UUID_A, 40000);
    assert_contains(last_to(&w, "http://pager/"), "new_alerts:1");
    world_clear(&w);
}

/* An edge starts a new list of notes with each generation of its incident. */
static void a_newer_but_shorter_list_of_notes_reaches_the_timeline(void **state)
{
    static const char newer[] = PAGED ",\"notes\":[{\"id\":\"fedcba9876543210\",\"by\":\"bob\","
                                      "\"at_ms\":1700000060000,\"text\":\"ok\"}]";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, PAGED NOTE), 200);
    advance(&w, 70000);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, newer), 200);
    assert_true(timeline_has(newest(&w), STR("0123456789abcdef")));
    assert_true(timeline_has(newest(&w), STR("fedcba9876543210")));
    world_clear(&w);
}

static void reports_count_the_pages_that_an_edge_no_longer_lists(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct incident_summary summary;
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(
        post_standby_record(
            &w, fra_e1, "fra1", 0,
            PAGED ",\"pages\":[{\"id\":\"0123456789abcdef\",\"to\":\"sms\",\"as\":\"" OTHER_ID
                  "\",\"at_ms\":1700000000000,\"step\":2,\"earlier\":14}]"),
        200);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_true(incident_summarize(global_of_world(&w), newest(&w), a, &summary));
    assert_int_equal(summary.pages_n, 15);
    world_clear(&w);
}

/* The edges discard a revoked ack, so it cannot silence the next standby period. */
static void the_ack_of_an_unknown_user_is_revoked(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(post_standby_record(&w, fra_e1, "fra1", 0, ACK("1") ",\"ack_by_user\":true"),
                     200);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_true(
        str_contains(mirror_find(global_of_world(&w), STR("g1"), incident_id(newest(&w)))->body,
                     STR("\"revoked\":[\"0123456789abcdef")));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_standby_step_does_not_move_the_next_step),
        cmocka_unit_test(a_team_that_was_not_paged_yet_is_paged_at_the_reconnect),
        cmocka_unit_test(a_requested_step_does_not_wait_for_the_standby_delay),
        cmocka_unit_test(an_ack_that_timed_out_on_standby_stays_ended),
        cmocka_unit_test(an_unaccepted_standby_page_does_not_delay_the_first_step),
        cmocka_unit_test(the_most_recent_step_of_two_edges_wins),
        cmocka_unit_test(a_steps_age_takes_precedence_over_its_timestamp),
        cmocka_unit_test(a_standby_page_does_not_cover_later_alerts),
        cmocka_unit_test(rows_that_arrive_late_do_not_move_the_next_step),
        cmocka_unit_test(a_gap_after_standby_does_not_move_the_next_step),
        cmocka_unit_test(an_ack_at_the_edge_applies_on_the_global_node),
        cmocka_unit_test(an_incident_that_began_on_standby_opens_before_its_ack),
        cmocka_unit_test(an_ack_at_the_edge_covers_a_refire_that_the_edge_knew),
        cmocka_unit_test(an_ack_applies_even_if_its_edge_has_died),
        cmocka_unit_test(the_teams_of_an_ack_are_counted_after_the_backlog),
        cmocka_unit_test(an_ack_does_not_cover_a_later_firing),
        cmocka_unit_test(an_ack_for_an_open_incident_applies_immediately),
        cmocka_unit_test(an_ack_applies_after_the_nodes_clock_was_set_back),
        cmocka_unit_test(a_note_is_added_to_the_timeline_once),
        cmocka_unit_test(standby_pages_are_added_to_the_timeline_once),
        cmocka_unit_test(simultaneous_standby_pages_are_all_shown),
        cmocka_unit_test(an_incident_resolved_on_standby_is_recorded),
        cmocka_unit_test(notes_and_acks_of_a_resolved_incident_are_recorded),
        cmocka_unit_test(a_generation_paged_on_standby_is_not_reused),
        cmocka_unit_test(extreme_timestamps_are_harmless),
        cmocka_unit_test(a_standby_ack_survives_a_restart_of_the_node),
        cmocka_unit_test(an_old_ack_does_not_cover_another_nodes_new_generation),
        cmocka_unit_test(a_missing_earlier_row_does_not_delay_an_ack),
        cmocka_unit_test(an_old_ack_does_not_cover_a_new_generation_through_a_silent_edge),
        cmocka_unit_test(a_missing_later_row_delays_an_ack),
        cmocka_unit_test(an_ack_applies_to_the_rows_of_a_reconnecting_edge),
        cmocka_unit_test(an_old_ack_does_not_apply_to_the_next_incident),
        cmocka_unit_test(an_ack_at_one_site_does_not_cover_another_site),
        cmocka_unit_test(a_site_cannot_report_on_another_sites_alerts),
        cmocka_unit_test(a_malformed_record_rejects_the_whole_journal),
        cmocka_unit_test(a_silent_site_incident_lists_the_sites_open_incidents),
        cmocka_unit_test(a_mirror_includes_the_standby_hint_for_the_edge),
        cmocka_unit_test(new_alerts_from_standby_reach_the_team_at_the_reconnect),
        cmocka_unit_test(a_newer_but_shorter_list_of_notes_reaches_the_timeline),
        cmocka_unit_test(reports_count_the_pages_that_an_edge_no_longer_lists),
        cmocka_unit_test(the_ack_of_an_unknown_user_is_revoked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
