#include "common/core/template/text/unicode.h"

#include "common/base/utf8.h"

#include <unictype.h>
#include <uniwbrk.h>

bool unicode_letter(uint32_t rune)
{
    return uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_L);
}

bool unicode_digit(uint32_t rune)
{
    return uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_Nd);
}

bool unicode_in_word(uint32_t rune)
{
    switch (uc_wordbreak_property(rune)) {
    case WBP_ALETTER:
    case WBP_HL:
    case WBP_NUMERIC:
    case WBP_EXTENDNUMLET:
    case WBP_EXTEND:
    case WBP_FORMAT:
    case WBP_ZWJ:
    case WBP_MIDLETTER:
    case WBP_MIDNUMLET:
    case WBP_SQ:
        return true;
    default:
        return false;
    }
}

struct str unicode_trim(struct str s)
{
    size_t from = s.n, to = s.n;
    uint32_t rune;

    for (size_t i = 0, n; i < s.n; i += n) {
        n = utf8_decode(str_sub(s, i, s.n), &rune);
        if (uc_is_property_white_space(rune))
            continue;
        from = from == s.n ? i : from;
        to = i + n;
    }
    return str_sub(s, from, to);
}
