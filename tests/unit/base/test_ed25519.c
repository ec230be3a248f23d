/* Tests Ed25519 signing and verification. */
#include "tests/lib/test.h"

#include "common/base/arena.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/ed25519.h"

static struct str bytes(struct arena *a, const char *hex)
{
    struct str ret;

    assert_int_equal(hex_read(str_from(hex), a, &ret, NULL), 0);
    return ret;
}

/* Uses test vectors 2 and 3 from RFC 8032 §7.1. */
static void signatures_match_the_rfc_8032_vectors(void **state UNUSED)
{
    static const struct {
        const char *seed, *text, *signature;
    } cases[] = {
        {"4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb", "72",
         "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da"
         "085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00"},
        {"c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7", "af82",
         "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac"
         "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a"},
    };
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const uint8_t *seed = (const uint8_t *)bytes(a, cases[i].seed).p;
        struct str text = bytes(a, cases[i].text), want = bytes(a, cases[i].signature);
        uint8_t got[SIGN_BYTES];

        assert_true(signature_create(seed, text, got));
        assert_memory_equal(got, want.p, SIGN_BYTES);
        assert_true(signature_verify(seed, text, want));
        assert_false(signature_verify(seed, STR("other"), want));
        assert_false(signature_verify(seed, text, str_sub(want, 0, SIGN_BYTES - 1)));
        got[7] ^= 1;
        assert_false(signature_verify(seed, text, (struct str){(const char *)got, SIGN_BYTES}));
    }
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(signatures_match_the_rfc_8032_vectors)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
