/* Tests authenticated encryption of short secrets. */
#include "tests/lib/test.h"

#include "common/base/aead.h"

#define SECRET STR("a secret of the cluster")
#define PURPOSE STR("test")

static void decryption_requires_the_same_secret_and_purpose(void **state)
{
    struct buf sealed CLEARED = BUF_EMPTY, text CLEARED = BUF_EMPTY;

    (void)state;
    assert_true(aead_encrypt(&sealed, SECRET, PURPOSE, STR("routing key")));
    assert_false(aead_decrypt(&text, STR("another secret"), PURPOSE, buf_str(&sealed)));
    assert_false(aead_decrypt(&text, SECRET, STR("other"), buf_str(&sealed)));
    assert_true(aead_decrypt(&text, SECRET, PURPOSE, buf_str(&sealed)));
    assert_string_equal(text.p, "routing key");
}

static void damaged_input_is_rejected(void **state)
{
    struct buf sealed CLEARED = BUF_EMPTY, text CLEARED = BUF_EMPTY;

    (void)state;
    assert_true(aead_encrypt(&sealed, SECRET, PURPOSE, STR("routing key")));
    for (size_t n = 0; n < sealed.n; n++) {
        char original = sealed.p[n];

        assert_false(aead_decrypt(&text, SECRET, PURPOSE, str_sub(buf_str(&sealed), 0, n)));
        sealed.p[n] = original == 'A' ? 'B' : 'A';
        assert_false(aead_decrypt(&text, SECRET, PURPOSE, buf_str(&sealed)));
        sealed.p[n] = original;
    }
    assert_int_equal(text.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decryption_requires_the_same_secret_and_purpose),
        cmocka_unit_test(damaged_input_is_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
