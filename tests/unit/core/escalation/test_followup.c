/* Tests which follow-up is due for a recipient, and when. */
#define WRITES_FACTS
#include "common/core/escalation/decide/decide.h"
#include "common/core/escalation/facts/record.h"
#include "common/core/escalation/reopen.h"
#include "tests/lib/test.h"

#define WINDOW_MS (5 * MS_PER_MIN)
#define ACKED .acknowledged = true, .acknowledged_mono_ms = 100
#define RESOLVED .resolved = true, .resolved_mono_ms = 200, .reopen_window_ms = WINDOW_MS
#define REOPENED .reopened = true, .reopened_mono_ms = 300

struct situation {
    enum notice_event last_sent;
    bool acknowledged, replaced, reassigned, reopened;
    bool resolved, forced, flapping, wants_resolved;
    int64_t acknowledged_mono_ms, resolved_mono_ms, reopened_mono_ms, reopen_window_ms;
};

static const struct {
    const char *name;
    struct situation state;
    struct followup want;
} cases[] = {
    {"no change", {0}, {NOTICE_PAGE, 0}},
    {"acknowledged", {ACKED}, {NOTICE_ACKNOWLEDGED, 100}},
    {"acknowledged only once", {.last_sent = NOTICE_ACKNOWLEDGED, ACKED}, {NOTICE_PAGE, 0}},
    {"resolved before acknowledged",
     {ACKED, RESOLVED, .wants_resolved = true},
     {NOTICE_RESOLVED, 200 + RESOLVED_DELAY_MS}},
    {"resolved after acknowledged",
     {.last_sent = NOTICE_ACKNOWLEDGED, RESOLVED, .wants_resolved = true},
     {NOTICE_RESOLVED, 200 + RESOLVED_DELAY_MS}},
    {"flapping",
     {RESOLVED, .wants_resolved = true, .flapping = true},
     {NOTICE_RESOLVED, 200 + WINDOW_MS}},
    {"resolved notification not wanted", {RESOLVED}, {NOTICE_RESOLVED, 200 + WINDOW_MS}},
    {"short reopen window",
     {.resolved = true, .wants_resolved = true, .reopen_window_ms = 7},
     {NOTICE_RESOLVED, 7}},
    {"forced", {RESOLVED, .forced = true, .flapping = true}, {NOTICE_RESOLVED, 200}},
    {"reassigned before resolved", {ACKED, RESOLVED, .reassigned = true}, {NOTICE_REASSIGNED, 0}},
    {"replaced before all others",
     {ACKED, RESOLVED, .reassigned = true, .replaced = true},
     {NOTICE_REPLACED, 0}},
    {"closed by replaced",
     {.last_sent = NOTICE_REPLACED, RESOLVED, .replaced = true},
     {NOTICE_PAGE, 0}},
    {"closed by reassigned", {.last_sent = NOTICE_REASSIGNED, RESOLVED}, {NOTICE_PAGE, 0}},
    {"closed by resolved", {.last_sent = NOTICE_RESOLVED, ACKED, RESOLVED}, {NOTICE_PAGE, 0}},
    {"reopened", {.last_sent = NOTICE_RESOLVED, ACKED, REOPENED}, {NOTICE_REOPENED, 300}},
    {"reopened under another owner",
     {.last_sent = NOTICE_RESOLVED, REOPENED, .reassigned = true},
     {NOTICE_PAGE, 0}},
    {"reopened while the page is open", {REOPENED}, {NOTICE_PAGE, 0}},
};

static bool sent_page_is(const void *of, const struct sent_page *p UNUSED,
                         enum sent_page_trait trait)
{
    const struct situation *s = of;

    return trait == SENT_PAGE_WANTS_RESOLVED && (s->wants_resolved || s->reopened);
}

static struct followup followup_in(const struct situation *s)
{
    static const struct decide_lookups lookups = {.sent_page_is = sent_page_is};
    char target[] = "ops", integration[] = "pagerduty[0]";
    struct sent_page page = {.target = target,
                             .integration = integration,
                             .key = "key",
                             .page_count = 1,
                             .maybe_resolved_n = s->reopened,
                             .last_sent = s->last_sent};
    struct sent_page later = page, *pages[] = {&page, &later};
    struct ack ack = {.at_mono_ms = s->acknowledged_mono_ms};
    const struct incident_facts facts = {.shared = {.owner.n = s->reassigned,
                                                    .acks = {.v = &ack, .n = s->acknowledged},
                                                    .forced = s->forced},
                                         .paged = {.v = pages, .n = s->replaced ? 2 : 1},
                                         .resolved = s->resolved};
    struct violations violations = {0};
    const struct decide_input in = {
        .facts = &facts,
        .firings.reopened_ms = s->reopened_mono_ms,
        .resolve = {.at_ms = s->resolved_mono_ms, .is_flapping = s->flapping},
        .reopen_window_ms = s->reopen_window_ms,
        .lookups = &lookups,
        .of = s,
        .violations = &violations};

    return decide_followup(&in, &page);
}

static void picks_the_follow_up_and_its_time(void **state UNUSED)
{
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct followup got = followup_in(&cases[i].state);

        if (got.event != cases[i].want.event || got.due_mono_ms != cases[i].want.due_mono_ms)
            fail_msg("%s: got event %d at %ld", cases[i].name, (int)got.event, got.due_mono_ms);
    }
}

static enum notice_event followup_after_reopened(bool is_answered, bool has_key)
{
    struct sent_page page = {.key = {has_key ? 'k' : '\0'}, .last_sent = NOTICE_RESOLVED};

    facts_reopening_sent(&page, "", is_answered, (struct now){0});
    return page.last_sent;
}

static void a_service_needs_the_acknowledgement_again_after_reopening(void **state UNUSED)
{
    assert_int_equal(followup_after_reopened(true, true), NOTICE_PAGE);
    assert_int_equal(followup_after_reopened(true, false), NOTICE_ACKNOWLEDGED);
    assert_int_equal(followup_after_reopened(false, true), NOTICE_PAGE);
    assert_int_equal(followup_after_reopened(false, false), NOTICE_PAGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(picks_the_follow_up_and_its_time),
        cmocka_unit_test(a_service_needs_the_acknowledgement_again_after_reopening),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
