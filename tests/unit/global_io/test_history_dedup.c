/* Tests that the history has only one line for a change that several edges report, and that it
 * loses no real change. */
#include "common/base/text/time_text.h"
#include "global/io/history_dedup.h"

#include "tests/lib/test.h"

static void only_identical_report_from_another_edge_is_a_repeat(void **state)
{
    static const struct {
        int64_t minute;
        const char *site, *edge, *incident, *text;
        enum history_change kind;
        bool repeat;
    } reports[] = {
        {0, "fra1", "e1", "a", "firing", HISTORY_STATE, false},
        {0, "fra1", "e1", "a", "silence:1", HISTORY_MUTE, false},
        {0, "fra1", "e2", "a", "firing", HISTORY_STATE, true},
        {0, "fra1", "e3", "a", "firing", HISTORY_STATE, true},
        {0, "fra1", "e2", "a", "silence:1", HISTORY_MUTE, true},
        {0, "ams1", "e2", "a", "firing", HISTORY_STATE, false},
        {1, "fra1", "e2", "a", "resolved", HISTORY_STATE, false},
        {1, "fra1", "e1", "a", "resolved", HISTORY_STATE, true},
        {2, "fra1", "e2", "a", "firing", HISTORY_STATE, false},
        {2, "fra1", "e2", "a", "silence:1", HISTORY_MUTE, false},
        {2, "fra1", "e2", "a", "firing", HISTORY_STATE, false},
        {2, "fra1", "e1", "b", "firing", HISTORY_STATE, false},
        {20, "fra1", "e2", "b", "firing", HISTORY_STATE, false},
    };
    struct history_repeats *t = history_repeats_new();

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(reports); i++) {
        struct ledger_row row = {.fp = 7,
                                 .site = str_from(reports[i].site),
                                 .node = str_from(reports[i].edge),
                                 .incident = str_from(reports[i].incident)};
        struct now now = {.mono_ms = reports[i].minute * MS_PER_MIN};

        if (history_is_repeat(t, &row, reports[i].kind, str_from(reports[i].text), now) !=
            reports[i].repeat)
            fail_msg("report %zu", i);
    }
    history_repeats_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_identical_report_from_another_edge_is_a_repeat),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
