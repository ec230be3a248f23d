#include "common/core/integrations/services/sms_length.h"

#include "common/base/buf.h"
#include "common/base/utf8.h"

#include <unictype.h>

#define ELLIPSIS ".."
#define NOT_ENCODABLE SIZE_MAX

static size_t septets(struct str character, uint32_t rune)
{
    if (rune >= 0x80 && character.n == 1) /* Invalid UTF-8. */
        return NOT_ENCODABLE;
    if (str_contains(STR("^{}\\[~]|€"), character))
        return 2;
    if (rune >= ' ' && rune <= 'z' && rune != '`')
        return 1;
    return str_contains(STR("\n\r£¥èéùìòÇØøÅåΔΦΓΛΩΠΨΣΘΞÆæßÉ¤¡ÄÖÑÜ§¿äöñüà"), character)
               ? 1
               : NOT_ENCODABLE;
}

static size_t code_units(struct str character UNUSED, uint32_t rune)
{
    return rune > 0xffff ? 2 : 1;
}

/* Returns how many bytes of the text fit. */
static size_t fitting_length(struct str text, size_t room, size_t (*cost_of)(struct str, uint32_t))
{
    size_t at = 0;

    while (at < text.n) {
        uint32_t rune;
        size_t length = utf8_decode(str_sub(text, at, text.n), &rune);
        size_t cost = cost_of(str_sub(text, at, at + length), rune);

        if (cost > room)
            break;
        room -= cost;
        at += length;
    }
    return at;
}

struct sms_text sms_fit(struct str text, struct arena *a)
{
    size_t gsm, unicode;

    if (fitting_length(text, SMS_SEPTETS_MAX, septets) == text.n)
        return (struct sms_text){text, false};
    if (fitting_length(text, SMS_UNITS_MAX, code_units) == text.n)
        return (struct sms_text){text, true};
    gsm = fitting_length(text, SMS_SEPTETS_MAX - strlen(ELLIPSIS), septets);
    unicode = fitting_length(text, SMS_UNITS_MAX - strlen(ELLIPSIS), code_units);
    text = str_sub(text, 0, unicode > gsm ? unicode : gsm);
    return (struct sms_text){arena_fmt(a, STR_FMT ELLIPSIS, STR_ARG(text)), unicode > gsm};
}

static struct str plain_character(struct str character, uint32_t rune)
{
    static const struct {
        const char *characters, *plain;
    } table[] = {
        {"`‘’‚", "'"},  {"“”„«»", "\""}, {"‐‑–—−•·", "-"}, {"…", "..."}, {"→", "->"},
        {"≥", ">="},    {"≤", "<="},     {"×", "x"},       {"µ", "u"},   {"\t\u00a0\u202f", " "},
        {"°\ufe0f", ""}};

    if (rune >= 0x80 && character.n == 1) /* Invalid UTF-8. */
        return STR("?");
    for (size_t n = 0; n < ARRAY_SIZE(table); n++) {
        if (str_contains(str_from(table[n].characters), character))
            return str_from(table[n].plain);
    }
    return uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_So) ? STR("*") : character;
}

struct str sms_simplify(struct str text, struct arena *a)
{
    struct buf plain = BUF_EMPTY;

    if (fitting_length(text, SMS_UNITS_MAX, code_units) == text.n)
        return text;
    for (size_t at = 0, length; at < text.n; at += length) {
        uint32_t rune;

        length = utf8_decode(str_sub(text, at, text.n), &rune);
        buf_add_str(&plain, plain_character(str_sub(text, at, at + length), rune));
    }
    return buf_take(&plain, a);
}
