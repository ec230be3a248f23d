/* Tests reply codes, the parsing of coded replies, and the length of a text. */
#include "tests/lib/test.h"

#include "common/base/buf.h"
#include "common/base/vec.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/integrations/services/sms_length.h"
#include "common/core/sms/callback.h"
#include "common/core/sms/limits.h"
#include "common/core/sms/reply.h"

#define PAGE "G69036675 7 incidents at fra1." SMS_INSTRUCTION
#define START_MS 1800000000000

static void no_code_is_reused_within_48_hours(void **state UNUSED)
{
    uint8_t *seen = xcalloc(100000000 / 8, 1);

    for (int64_t ms = 0; ms <= SMS_CODE_LIFETIME_MS; ms += MS_PER_S) {
        uint32_t value = sms_code_value(STR("incident"), START_MS + ms);

        assert_false(seen[value / 8] & 1U << value % 8);
        seen[value / 8] |= (uint8_t)(1U << value % 8);
    }
    free(seen);
}

static void a_code_depends_on_its_issuer_secret_and_recipient(void **state UNUSED)
{
    const struct sms_code_key keys[] = {{STR("G"), STR("a"), STR("491")},
                                        {STR("F"), STR("a"), STR("491")},
                                        {STR("G"), STR("b"), STR("491")},
                                        {STR("G"), STR("a"), STR("492")}};
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (uint32_t value = 0; value < 100000000; value += 999983) {
        struct str code = sms_code_encode(&keys[0], value, a);

        for (size_t n = 0; n < ARRAY_SIZE(keys); n++) {
            uint32_t decoded = 0;

            assert_true(sms_code_decode(&keys[n], str_sub(code, 1, code.n), &decoded));
            assert_int_equal(decoded == value, n == 0);
        }
    }
}

static void only_a_clear_reply_counts(void **state UNUSED)
{
    static const struct {
        const char *text, *digits;
        int verb;
    } cases[] = {{"FRA12345678", "12345678", SMS_VERB_ACK},
                 {" Ack fra12345678.\nAnn", "12345678", SMS_VERB_ACK},
                 {"FRA12345678 👍", "12345678", SMS_VERB_ACK},
                 {"FRA12345678👍🏽", "12345678", SMS_VERB_ACK},
                 {"FRA12345678 👎🏽", "12345678", SMS_VERB_UNCLEAR},
                 {"FRA12345678 👍 but I can't", "12345678", SMS_VERB_UNCLEAR},
                 {"👍", "", SMS_VERB_UNCLEAR},
                 {"FRA12345678 snooze 2h", "12345678", SMS_VERB_SNOOZE},
                 {"snooze FRA12345678 30 min", "12345678", SMS_VERB_SNOOZE},
                 {"FRA12345678 snooze", "12345678", SMS_VERB_UNCLEAR},
                 {"FRA12345678 I can't", "12345678", SMS_VERB_UNCLEAR},
                 {"FRA12345678 FRA87654321", "12345678", SMS_VERB_UNCLEAR},
                 {"I am driving\nFRA12345678", "", SMS_VERB_UNCLEAR},
                 {"1", "", SMS_VERB_ACK}};
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct sms_coded_reply reply = sms_reply_parse_coded(str_from(cases[n].text), a);

        assert_true(str_eq_c(reply.digits, cases[n].digits));
        assert_int_equal(reply.verb, cases[n].verb);
    }
}

static void a_code_may_be_grouped_or_quoted_but_a_copied_page_is_no_answer(void **state UNUSED)
{
    static const struct {
        const char *text, *digits;
        int verb;
    } cases[] = {{"G+69036675", "69036675", SMS_VERB_ACK},
                 {"ack+g++69036675", "69036675", SMS_VERB_ACK},
                 {"G+69036675+snooze+2+h", "69036675", SMS_VERB_SNOOZE},
                 {"G+69036675+not+mine", "69036675", SMS_VERB_UNCLEAR},
                 {"G6903+6675", "69036675", SMS_VERB_ACK},
                 {"g-69-03-66-75.", "69036675", SMS_VERB_ACK},
                 {"G\u00a06903–6675+1", "69036675", SMS_VERB_ACK},
                 {"“G+69036675”", "69036675", SMS_VERB_ACK},
                 {"‘G69036675’", "69036675", SMS_VERB_ACK},
                 {PAGE, "69036675", SMS_VERB_UNCLEAR},
                 {PAGE "&id=4711", "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 Сбой д(..)", "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 Down. Reply with the code.", "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 1 disk has failed", "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 ACK needed: DiskFull", "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 ack, on it", "69036675", SMS_VERB_ACK},
                 {"ack G69036675 looking now", "69036675", SMS_VERB_ACK},
                 {"G69036675\n" PAGE, "69036675", SMS_VERB_ACK},
                 {PAGE " not mine", "69036675", SMS_VERB_UNCLEAR},
                 {PAGE "\nI can’t", "69036675", SMS_VERB_UNCLEAR},
                 {"Disliked “" PAGE "”", "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 not mine\n" PAGE, "69036675", SMS_VERB_UNCLEAR},
                 {"G69036675 I am away..", "69036675", SMS_VERB_UNCLEAR},
                 {PAGE "&status=queued", "69036675", SMS_VERB_UNCLEAR},
                 {PAGE "&id=G69036675-491", "69036675", SMS_VERB_UNCLEAR},
                 {"G+12+34", "1234", SMS_VERB_ACK},
                 {"ring+69036675", "", SMS_VERB_UNCLEAR},
                 {"G+", "", SMS_VERB_UNCLEAR}};
    const struct sms_gateway gw = {
        .code_prefix = STR("G"),
        .fields = {
            .from = STR("from"), .text = STR("text"), .id = STR("id"), .status = STR("status")}};
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        const struct sms_fields fields = {
            .query = http_query_parse(arena_fmt(a, "from=491&text=%s", cases[n].text), a)};
        struct sms_coded_reply reply = sms_callback_read(&fields, &gw, a).reply;

        assert_str_eq(reply.digits, cases[n].digits);
        assert_int_equal(reply.verb, cases[n].verb);
    }
}

static void a_text_fits_one_sms(void **state UNUSED)
{
    static const struct {
        const char *character;
        size_t capacity;
        bool is_unicode;
    } cases[] = {{"a", 160}, {"ü", 160}, {"[", 80}, {"€", 80}, {"盘", 70, true}, {"𠮷", 35, true}};
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct buf b CLEARED = BUF_EMPTY;
        struct sms_text shortened;

        for (size_t k = 0; k < cases[n].capacity; k++)
            buf_add_str(&b, str_from(cases[n].character));
        assert_true(str_eq(sms_fit(buf_str(&b), a).text, buf_str(&b)));
        buf_add_str(&b, STR("a"));
        shortened = sms_fit(buf_str(&b), a);
        assert_true(str_ends(shortened.text, STR("(..)")));
        assert_true(str_eq(sms_fit(shortened.text, a).text, shortened.text));
        assert_int_equal(shortened.is_unicode, cases[n].is_unicode);
    }
}

static void numbers_match_however_they_are_written(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    assert_true(phone_numbers_match(STR("+49 171 555"), STR("0049171555"), a));
    assert_true(phone_numbers_match(STR("+49171555"), STR(" 49171555"), a));
    assert_false(phone_numbers_match(STR("+49171555"), STR("171555"), a));
    assert_false(phone_numbers_match(STR_EMPTY, STR_EMPTY, a));
}

static void the_limit_ignores_repeats_and_expires(void **state UNUSED)
{
    struct sms_limits all = {0};
    struct sms_limit *limit = sms_limit_of(&all, STR("491"), (struct now){0});

    for (size_t n = 1; n <= SMS_GUESSES_MAX; n++) {
        assert_false(sms_limit_is_reached(limit));
        sms_limit_add_guess(limit, str_sub(STR("12345678"), 0, n));
        sms_limit_add_guess(limit, str_sub(STR("12345678"), 0, n));
    }
    assert_false(sms_limit_is_reached(sms_limit_of(&all, STR("492"), (struct now){0})));
    assert_true(sms_limit_is_reached(sms_limit_of(&all, STR("491"), (struct now){0})));
    limit = sms_limit_of(&all, STR("491"), (struct now){.mono_ms = SMS_LIMIT_WINDOW_MS});
    assert_false(sms_limit_is_reached(limit));
    VEC_CLEAR(&all);
}

static void accents_and_fixed_words_give_way_first(void **state UNUSED)
{
#define TEN "0123456789"
#define SIXTY TEN TEN TEN TEN TEN TEN
    static const struct {
        const char *text, *fitted;
        bool is_unicode;
    } cases[] = {{"Córdoba", "Córdoba", true},
                 {"Córdoba Łódź Huế Brașov Co\u0301rdoba Köln " SIXTY,
                  "Cordoba Lodz Hue Brasov Cordoba Köln " SIXTY},
                 {SIXTY SIXTY SMS_INSTRUCTION, SIXTY SIXTY SMS_INSTRUCTION},
                 {SIXTY SIXTY TEN SMS_INSTRUCTION, SIXTY SIXTY TEN " Reply with the code."},
                 {SIXTY SIXTY TEN TEN SMS_INSTRUCTION, SIXTY SIXTY TEN TEN "(..)"},
                 {SIXTY "Сбой диска" SMS_INSTRUCTION, SIXTY "Сбой диска", true},
                 {SIXTY "Сбой диска db1" SMS_INSTRUCTION, SIXTY "Sboy diska db1" SMS_INSTRUCTION},
                 {"Сбой: " SIXTY TEN, "Сбой: " SIXTY "(..)", true},
                 {SIXTY TEN " Щит ещё горячий", SIXTY TEN " Shchit eshchyo goryachiy"},
                 {"λ " SIXTY TEN SMS_INSTRUCTION, "? " SIXTY TEN SMS_INSTRUCTION},
                 {SIXTY TEN " 磁盘 故障 db1", SIXTY TEN " ? db1"}};
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct sms_text fitted = sms_fit(str_from(cases[n].text), a);

        assert_str_eq(fitted.text, cases[n].fitted);
        assert_int_equal(fitted.is_unicode, cases[n].is_unicode);
    }
}

static void reserved_codes_differ_and_the_next_second_has_new_ones(void **state UNUSED)
{
    struct sms_used_codes used = {0};
    struct arena *a CLEARED_ARENA = arena_new(0);
    uint32_t values[SMS_CODES_PER_SECOND + 1];

    for (int64_t n = 0, ms = START_MS; n <= SMS_CODES_PER_SECOND; n++) {
        struct str subject = arena_fmt(a, "incident %ld", n);

        while (!sms_code_reserve(&used, subject, ms))
            assert_true(++ms < START_MS + 2 * MS_PER_S);
        values[n] = sms_code_value(subject, ms);
        for (int64_t k = 0; k < n; k++)
            assert_int_not_equal(values[k], values[n]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_code_is_reused_within_48_hours),
        cmocka_unit_test(a_code_depends_on_its_issuer_secret_and_recipient),
        cmocka_unit_test(only_a_clear_reply_counts),
        cmocka_unit_test(a_code_may_be_grouped_or_quoted_but_a_copied_page_is_no_answer),
        cmocka_unit_test(a_text_fits_one_sms),
        cmocka_unit_test(numbers_match_however_they_are_written),
        cmocka_unit_test(the_limit_ignores_repeats_and_expires),
        cmocka_unit_test(accents_and_fixed_words_give_way_first),
        cmocka_unit_test(reserved_codes_differ_and_the_next_second_has_new_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
