#include "common/core/integrations/services/sms_length.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/utf8.h"

#include <unictype.h>
#include <uninorm.h>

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

/* ---- replacing characters ---- */

/* Returns the ASCII letter of an accented Latin letter, or 0. */
static char base_letter(uint32_t rune)
{
    ucs4_t parts[UC_DECOMPOSITION_MAX_LENGTH];

    while (uc_canonical_decomposition(rune, parts) > 0)
        rune = parts[0];
    return (char)(rune < 0x80 && ascii_is_letter((char)rune) ? rune : 0);
}

/* Returns the replacement for a character outside the GSM alphabet, or the character itself. */
static struct str plain_character(struct str character, uint32_t rune)
{
    static const struct {
        const char *characters, *plain;
    } table[] = {{"`´‘’‚", "'"},
                 {"“”„«»", "\""},
                 {"‐‑–—−•·", "-"},
                 {"…", "..."},
                 {"→", "->"},
                 {"≥", ">="},
                 {"≤", "<="},
                 {"×", "x"},
                 {"µ", "u"},
                 {"\t\u00a0\u202f", " "},
                 {"°\ufe0f\u200b\u200d", ""},
                 {"ł", "l"},
                 {"Ł", "L"},
                 {"đð", "d"},
                 {"ĐÐ", "D"},
                 {"ı", "i"},
                 {"ħ", "h"},
                 {"Ħ", "H"},
                 {"œ", "oe"},
                 {"Œ", "OE"},
                 {"þ", "th"},
                 {"Þ", "Th"},
                 {"ə", "e"},
                 {"Ə", "E"},
                 {"º", "o"},
                 {"ª", "a"}};

    if (rune >= 0x80 && character.n == 1) /* Invalid UTF-8. */
        return STR("?");
    for (size_t n = 0; n < ARRAY_SIZE(table); n++) {
        if (str_contains(str_from(table[n].characters), character))
            return str_from(table[n].plain);
    }
    return uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_So) ? STR("*") : character;
}

static bool is_combining_accent(struct str before, uint32_t rune)
{
    return before.n > 0 && ascii_is_letter(before.p[before.n - 1]) &&
           uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_Mn);
}

/* One character outside the GSM alphabet would cost more than half of the SMS. */
static struct str simplify(struct str text, struct arena *a)
{
    struct buf plain = BUF_EMPTY;

    for (size_t at = 0, length; at < text.n; at += length) {
        struct str character;
        uint32_t rune;

        length = utf8_decode(str_sub(text, at, text.n), &rune);
        character = str_sub(text, at, at + length);
        if (septets(character, rune) != NOT_ENCODABLE)
            buf_add_str(&plain, character);
        else if (base_letter(rune) != 0)
            buf_add_char(&plain, base_letter(rune));
        else if (!is_combining_accent(buf_str(&plain), rune))
            buf_add_str(&plain, plain_character(character, rune));
    }
    return buf_take(&plain, a);
}

/* Removes the text up to and including its first character outside the GSM alphabet from *rest, and
 * returns the text before that character. */
static struct str next_gsm_run(struct str *rest)
{
    struct str run = str_sub(*rest, 0, fitting_length(*rest, NOT_ENCODABLE - 1, septets));
    uint32_t rune;

    *rest = str_sub(*rest, run.n, rest->n);
    if (rest->n > 0)
        *rest = str_sub(*rest, utf8_decode(*rest, &rune), rest->n);
    return run;
}

static bool is_gsm(struct str text)
{
    return fitting_length(text, NOT_ENCODABLE - 1, septets) == text.n;
}

/* A single character is not worth the room that UTF-16 costs. */
static bool needs_unicode(struct str text)
{
    (void)next_gsm_run(&text);
    return !is_gsm(text);
}

/* Replaces each phrase in another script with one question mark. */
static struct str mask_unicode(struct str text, struct arena *a)
{
    struct buf masked = BUF_EMPTY;

    while (!is_gsm(text)) {
        struct str run = next_gsm_run(&text);

        if (masked.n == 0 || str_trim(run).n > 0)
            buf_add_fmt(&masked, STR_FMT "?", STR_ARG(run));
    }
    buf_add_str(&masked, text);
    return buf_take(&masked, a);
}

/* ---- shortening ---- */

static bool fits(struct str text)
{
    return fitting_length(text, SMS_SEPTETS_MAX, septets) == text.n ||
           fitting_length(text, SMS_UNITS_MAX, code_units) == text.n;
}

static struct str with_ending(struct str text, const char *ending, struct arena *a)
{
    return arena_fmt(a, STR_FMT "%s", STR_ARG(text), ending);
}

/* Returns the text unchanged if it does not fit even without the instruction. */
static struct str shorten_instruction(struct str text, struct arena *a)
{
    static const char *const endings[] = {SMS_INSTRUCTION, SMS_SHORT_INSTRUCTION, SMS_OMISSION, ""};

    for (size_t n = 0; n < ARRAY_SIZE(endings) && str_ends(text, STR(SMS_INSTRUCTION)); n++) {
        struct str shorter =
            with_ending(str_sub(text, 0, text.n - strlen(SMS_INSTRUCTION)), endings[n], a);

        if (fits(shorter))
            return shorter;
    }
    return text;
}

static struct str cut(struct str text, struct arena *a)
{
    size_t kept = fitting_length(text, SMS_UNITS_MAX - strlen(SMS_OMISSION), code_units);

    if (!needs_unicode(str_sub(text, 0, kept))) {
        text = shorten_instruction(mask_unicode(text, a), a);
        kept = fitting_length(text, SMS_SEPTETS_MAX - strlen(SMS_OMISSION), septets);
    }
    return fits(text) ? text : with_ending(str_sub(text, 0, kept), SMS_OMISSION, a);
}

struct sms_text sms_fit(struct str text, struct arena *a)
{
    bool is_cut;

    if (!fits(text))
        text = shorten_instruction(simplify(text, a), a);
    is_cut = !fits(text);
    if (is_cut)
        text = cut(text, a);
    return (struct sms_text){.text = text, .is_unicode = !is_gsm(text), .is_cut = is_cut};
}
