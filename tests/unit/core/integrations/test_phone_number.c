/* Tests normalizing and validating phone numbers. */
#include "common/core/integrations/phone_number.h"
#include "tests/lib/test.h"

static void numbers_are_normalized(void **state)
{
    static const struct {
        const char *written, *want;
    } cases[] = {
        {"+491715550100", "+491715550100"},
        {" +49 (0)171 555-01.00 ", "+491715550100"},
        {"0049 171/5550100", "+491715550100"},
        {"+1 (415) 555-0100", "+14155550100"},
        {"+44\xc2\xa0 20 7946 0958", "+442079460958"},
        {"(0171) 5550100", "01715550100"},
        {"tocsin", "tocsin"},
        {"whatsapp:+49 171", "whatsapp:+49 171"},
        {"+49 171 ext. 5", "+49 171 ext. 5"},
        {"\xe2\x80\xaa+49 171 5550100\xe2\x80\xac", "+491715550100"},
        {"+1 415\xe2\x80\x91"
         "555\xe2\x80\x93"
         "0100",
         "+14155550100"},
        {"\xef\xbc\x8b"
         "33\xe2\x80\xaf"
         "612345678",
         "+33612345678"},
        {"tel:+1-415-555-0100", "+14155550100"},
        {"+49 171 / 5550100", "+491715550100"},
        {"+49 171 5550100 / 101", "+49 171 5550100 / 101"},
        {"", ""},
        {" ", ""},
    };
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_str_eq(phone_number(str_from(cases[i].written), a), cases[i].want);
    arena_free(a);
}

static void numbers_that_cannot_be_dialed_are_reported(void **state)
{
    static const struct {
        const char *written, *error;
    } cases[] = {
        {"+49 (0)171 5550100", NULL},
        {"TEL:+49-171-5550100", NULL},
        {"+39 06 5550100", NULL},
        {"+353 85 5550100", NULL},
        {"+420 601 555010", NULL},
        {"whatsapp:+491715550100", NULL},
        {"+49 0171 5550100", "a 0 after the country code"},
        {"00353085555010", "a 0 after the country code"},
        {"0171 5550100", "no country"},
        {"+49 171 5550100 / 030 5550101",
         "not a valid phone number, or contains more than one number"},
        {"+49 171 5550100, +49 30 5550101",
         "not a valid phone number, or contains more than one number"},
        {"tel:+49305550100;ext=5", "not a valid phone number, or contains more than one number"},
        {"+", "not a valid phone number, or contains more than one number"},
        {"+49 171 5550100 030 5550101", "more than 15 digits"},
    };
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *error = phone_number_error(str_from(cases[i].written), a);

        if (cases[i].error == NULL ? error != NULL
                                   : error == NULL || strstr(error, cases[i].error) == NULL)
            fail_msg("%s: %s", cases[i].written, error != NULL ? error : "no error");
    }
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_are_normalized),
        cmocka_unit_test(numbers_that_cannot_be_dialed_are_reported),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
