/* Tests which follow-up is due for a recipient, and when. */
#include "common/core/escalation/followup.h"

#include "common/core/escalation/reopen.h"
#include "tests/lib/test.h"

#define WINDOW_MS (5 * MS_PER_MIN)
#define ACKED .acknowledged = true, .acknowledged_mono_ms = 100
#define RESOLVED .resolved = true, .resolved_mono_ms = 200, .reopen_window_ms = WINDOW_MS
#define REOPENED .reopened = true, .reopened_mono_ms = 300

static const struct {
    const char *name;
    struct followup_state state;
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

static void picks_the_follow_up_and_its_time(void **state UNUSED)
{
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct followup got = followup_next(&cases[i].state);

        if (got.event != cases[i].want.event || got.due_mono_ms != cases[i].want.due_mono_ms)
            fail_msg("%s: got event %d at %ld", cases[i].name, (int)got.event, got.due_mono_ms);
    }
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
