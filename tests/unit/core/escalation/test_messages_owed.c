/* Tests which pages and follow-ups `decide` owes after a series of events. */
#include "tests/unit/core/escalation/small_team.h"

enum event {
    END,
    SEND,
    REJECT,
    LOSE,
    BUSY,
    STEP,
    MINUTE,
    HOUR,
    ANN_ON_CALL,
    EVE_ON_CALL,
    NO_ONE_ON_CALL,
    ANN_ANSWERS,
    SAM_ANSWERS,
    EARLIER_ANSWER,
    ADD_SAM,
    ADD_SCHEDULE,
    ESCALATE,
    ASSIGN_SAM,
    RENAME_CALLS,
    RENAME_TEXTS,
    REMOVE_SAM,
    WORSEN,
    SPREAD,
    RESOLVE
};

static const struct {
    const char *name;
    enum event events[8];
    const char *owed; /* Within the next minute. */
} situations[] = {
    {"a first step", {STEP}, "ann/call step +60, ann/text step"},
    {"the rules of the primary continue in the next step",
     {STEP, SEND, STEP},
     "ann/call step +60, bob/call step +60, bob/text step"},
    {"only the last of the due reminders is sent",
     {STEP, MINUTE, MINUTE},
     "ann/call step, ann/text step:reminder:1"},
    {"a rejected text", {STEP, REJECT}, "ann/call step"},
    {"a rejected text has no reminder", {STEP, REJECT, SEND, MINUTE, MINUTE}, ""},
    {"an undelivered text", {STEP, LOSE}, "ann/call step"},
    {"a busy line",
     {STEP, SEND, MINUTE, BUSY},
     "ann/call step:redial +30, ann/text step:reminder:1 +60"},
    {"a busy line is called only twice", {STEP, SEND, MINUTE, BUSY, MINUTE, BUSY}, ""},
    {"a shift change",
     {STEP, SEND, EVE_ON_CALL},
     "eve/call shift_change +60, eve/text shift_change"},
    {"a shift change before the first attempt",
     {STEP, EVE_ON_CALL},
     "eve/call shift_change +60, eve/text shift_change"},
    {"a shift change at the next step",
     {STEP, SEND, STEP, SEND, EVE_ON_CALL},
     "bob/call step +60, eve/call shift_change +60, eve/text shift_change"},
    {"the end of the last shift", {STEP, SEND, NO_ONE_ON_CALL}, ""},
    {"a return within the step", {STEP, SEND, EVE_ON_CALL, SEND, ANN_ON_CALL}, "ann/call step +60"},
    {"a return in a later step",
     {STEP, SEND, EVE_ON_CALL, SEND, STEP, SEND, ANN_ON_CALL},
     "ann/call shift_change +60, ann/text shift_change, bob/call step +60"},
    {"a shift change after an answer", {STEP, SEND, ANN_ANSWERS, EVE_ON_CALL}, ""},
    {"a renamed first rule", {STEP, RENAME_TEXTS}, "ann/call step +60, ann/renamed step"},
    {"a renamed later rule",
     {STEP, SEND, RENAME_CALLS, MINUTE},
     "ann/renamed step, ann/text step:reminder:1 +60"},
    {"a renamed reminder",
     {STEP, SEND, RENAME_TEXTS, MINUTE, SEND, MINUTE},
     "ann/renamed step:reminder:1"},
    {"a reverted name", {STEP, SEND, RENAME_CALLS, REMOVE_SAM}, "ann/call step +60"},
    {"a renamed fallback", {STEP, RENAME_CALLS, LOSE}, "ann/renamed step"},
    {"a rejected page for a higher severity", {STEP, SEND, WORSEN, REJECT}, "ann/call step"},
    {"an answer by someone else", {STEP, SEND, SAM_ANSWERS}, "ann/text is acknowledged"},
    {"an expired answer",
     {STEP, SEND, ANN_ANSWERS, HOUR, STEP},
     "ann/call ack_ended +60, ann/text ack_ended"},
    {"the answer of a removed user", {STEP, SEND, SAM_ANSWERS, REMOVE_SAM}, "ann/call step +60"},
    {"a responder outlasts an answer",
     {STEP, SEND, ADD_SAM, ANN_ANSWERS},
     "sam/call responder:1 +60, sam/text responder:1"},
    {"a responder answers", {STEP, ADD_SAM, SEND, SAM_ANSWERS}, "ann/text is acknowledged"},
    {"a requested schedule changes",
     {STEP, SAM_ANSWERS, ADD_SCHEDULE, SEND, EVE_ON_CALL},
     "eve/call responder:1 +60, eve/text responder:1"},
    {"an escalation cancels the pages of its author",
     {STEP, SEND, ESCALATE, STEP},
     "bob/call step +60, bob/text step"},
    {"an escalation ends an earlier answer",
     {STEP, SEND, ESCALATE, EARLIER_ANSWER, STEP},
     "bob/call step +60, bob/text step"},
    {"an assignee",
     {STEP, SEND, ASSIGN_SAM, STEP},
     "ann/text is reassigned, sam/call responder:1 +60, sam/text responder:1"},
    {"a higher severity", {STEP, SEND, WORSEN}, "ann/call step +60, ann/text severity"},
    {"an even higher severity",
     {STEP, SEND, WORSEN, SEND, WORSEN},
     "ann/call step +60, ann/text severity:critical"},
    {"more sites", {STEP, SEND, SPREAD}, "ann/call step +60, ann/text threshold"},
    {"a resolve", {STEP, SEND, ADD_SAM, RESOLVE}, "ann/text is resolved"},
};

static void apply(struct small_team *t, enum event e)
{
    static const char *const names[] = {
        [ANN_ON_CALL] = "ann", [EVE_ON_CALL] = "eve",      [NO_ONE_ON_CALL] = "",
        [ANN_ANSWERS] = "ann", [SAM_ANSWERS] = "sam",      [EARLIER_ANSWER] = "sam",
        [ADD_SAM] = "sam",     [ADD_SCHEDULE] = "primary", [ESCALATE] = "",
        [ASSIGN_SAM] = "sam",  [RENAME_CALLS] = "call",    [RENAME_TEXTS] = "text",
        [REMOVE_SAM] = "sam"};

    if (e <= BUSY)
        team_send(t, (enum page_fate)(e - SEND));
    else if (e == STEP)
        team_step(t);
    else if (e <= HOUR)
        t->now_ms += e == HOUR ? MS_PER_H : MS_PER_MIN;
    else if (e <= NO_ONE_ON_CALL)
        t->primary = names[e];
    else if (e <= EARLIER_ANSWER)
        team_answer(t, names[e], t->now_ms - (e == EARLIER_ANSWER));
    else if (e <= ADD_SCHEDULE)
        team_request(t, ACTION_RESPONDER, names[e], 1);
    else if (e <= ASSIGN_SAM)
        team_request(t, e == ESCALATE ? ACTION_ESCALATED : ACTION_REASSIGNED, names[e],
                     e == ASSIGN_SAM);
    else if (e <= REMOVE_SAM)
        t->removed = names[e];
    t->severity += e == WORSEN;
    t->sites += 3 * (e == SPREAD);
    facts_set_resolved(t->facts, e == RESOLVE);
}

static void each_situation_has_its_messages(void **state UNUSED)
{
    for (size_t n = 0; n < ARRAY_SIZE(situations); n++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct small_team t = team_new();

        for (const enum event *e = situations[n].events; *e != END; e++) {
            apply(&t, *e);
            team_settle(&t, RULES_AFTER_CHANGE | RULES_AT_WAKE_UP);
        }
        if (strcmp(team_owed(&t, MS_PER_MIN, a), situations[n].owed) != 0)
            fail_msg("%s: %s", situations[n].name, team_owed(&t, MS_PER_MIN, a));
        team_clear(&t);
    }
}

static void reasons_keep_their_released_text(void **state UNUSED)
{
    const struct reason request = reason_with_number(REASON_REQUEST, 12),
                        reminder = reason_of_reminder(&request, 2),
                        redial = reason_of_redial(&reminder, 1, true),
                        unknown = reason_parse(STR("steps:7:reminder:3"));

    assert_string_equal(redial.text, "responder:12:redial:1:again:reminder:2");
    assert_true(redial.kind == REASON_REQUEST && redial.number == 12 && redial.reminder == 2 &&
                redial.is_redial);
    assert_true(reasons_share_rules(&request, &redial));
    assert_true(reason_is_later_reminder(&reminder, &request));
    assert_false(reason_is_later_reminder(&redial, &request));
    assert_string_equal(unknown.text, "steps:7:reminder:3");
    assert_true(unknown.kind == REASON_UNKNOWN && unknown.reminder == 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_situation_has_its_messages),
        cmocka_unit_test(reasons_keep_their_released_text),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
