#include "common/core/integrations/phone_number.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/utf8.h"

#include <unictype.h>

#define DIGITS_MAX 15 /* Limit set by E.164. */
/* A slash may follow the area code. After more than this many digits, a slash is assumed to
 * separate two phone numbers. */
#define DIGITS_BEFORE_SLASH_MAX 9
#define FULLWIDTH_PLUS 0xff0b
#define MINUS_SIGN 0x2212

/* Returns true for characters that only format a phone number. These include the invisible
 * direction marks and Unicode dashes that address books and word processors insert. */
static bool is_separator(uint32_t rune)
{
    return rune == '.' || rune == '/' || rune == '(' || rune == ')' || rune == MINUS_SIGN ||
           uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_Zs | UC_CATEGORY_MASK_Pd |
                                                      UC_CATEGORY_MASK_Cf);
}

struct str phone_number(struct str written, struct arena *a)
{
    /* Trunk prefix, dialed only within the country. */
    static const struct str trunk = STR_INIT("(0)");
    struct str s = str_trim(written);
    char *p = arena_alloc(a, s.n + 1);
    size_t n = 0;

    for (size_t i = 0, length; i < s.n; i += length) {
        struct str rest = str_sub(s, i, s.n);
        uint32_t rune;

        length = utf8_decode(rest, &rune);
        if (ascii_is_digit(s.p[i]))
            p[n++] = s.p[i];
        else if (n == 0 && (rune == '+' || rune == FULLWIDTH_PLUS))
            p[n++] = '+';
        else if (n == 0 && str_starts_nocase(rest, STR("tel:")))
            length = strlen("tel:");
        else if (n > 0 && p[0] == '+' && str_starts(rest, trunk))
            length = trunk.n;
        else if (!is_separator(rune) || (rune == '/' && n > DIGITS_BEFORE_SLASH_MAX))
            return s;
    }
    if (n > 2 && p[0] == '0' && p[1] == '0') {
        p[1] = '+';
        return (struct str){p + 1, n - 1};
    }
    return (struct str){p, n};
}

/* Returns the length of the country code at the start of `digits`. No country code is a prefix of
 * another, so the first two digits determine the length. */
static size_t country_code_length(struct str digits)
{
    static const char two_digits[] = "20 27 30 31 32 33 34 36 39 40 41 43 44 45 46 47 48 49 51 52 "
                                     "53 54 55 56 57 58 60 61 62 63 64 65 66 81 82 84 86 90 91 92 "
                                     "93 94 95 98";

    if (digits.p[0] == '1' || digits.p[0] == '7')
        return 1;
    return str_contains(str_from(two_digits), str_sub(digits, 0, 2)) ? 2 : 3;
}

/* Returns true if the country code is followed by a 0 that must not be dialed. In Italy and a few
 * other countries, a leading 0 is part of the number. */
static bool has_trunk_prefix(struct str digits)
{
    static const char *const keep_zero[] = {"39", "225", "226", "229", "241", "242", "378", "379"};
    size_t length = country_code_length(digits);

    for (size_t i = 0; i < ARRAY_SIZE(keep_zero); i++) {
        if (str_starts(digits, str_from(keep_zero[i])))
            return false;
    }
    return length < digits.n && digits.p[length] == '0';
}

/* Returns true for an address on another channel, such as "whatsapp:+49…" or "sip:…". Validating
 * such addresses is left to the provider. */
static bool has_scheme(struct str s)
{
    size_t n = 0;

    while (n < s.n && ascii_is_letter(s.p[n]))
        n++;
    return n > 0 && n < s.n && s.p[n] == ':' && !str_starts_nocase(s, STR("tel:"));
}

const char *phone_number_error(struct str written, struct arena *a)
{
    struct str number = phone_number(written, a);
    struct str digits = str_sub(number, str_starts(number, STR("+")), number.n);
    bool only_digits = digits.n > 0;

    if (has_scheme(number))
        return NULL;
    for (size_t i = 0; i < digits.n; i++)
        only_digits = only_digits && ascii_is_digit(digits.p[i]);
    if (!only_digits)
        return "is not a valid phone number, or contains more than one number";
    if (digits.n == number.n || digits.p[0] == '0')
        return "has no country code (for example, +49)";
    if (has_trunk_prefix(digits))
        return "has a 0 after the country code that must be removed";
    return digits.n > DIGITS_MAX ? "has more than 15 digits" : NULL;
}

struct str phone_number_digits(struct str written, struct arena *a)
{
    struct str number = phone_number(written, a);

    (void)str_consume(&number, '+');
    return number;
}

bool phone_numbers_match(struct str x, struct str y, struct arena *a)
{
    struct str digits = phone_number_digits(x, a);

    return digits.n > 0 && str_eq(digits, phone_number_digits(y, a));
}
