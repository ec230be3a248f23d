#include "common/core/template/text/sms_alphabet.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/utf8.h"

#include <unicase.h>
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

size_t sms_gsm_prefix(struct str text, size_t room)
{
    return fitting_length(text, room, septets);
}

size_t sms_unicode_prefix(struct str text, size_t room)
{
    return fitting_length(text, room, code_units);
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
                 {"℃", "C"},
                 {"℉", "F"},
                 {"±", "+/-"},
                 {"²", "^2"},
                 {"³", "^3"},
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

struct str sms_simplify(struct str text, struct arena *a)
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

/* Appends the Latin spelling of a Cyrillic letter. Returns false for other characters. */
static bool add_latin(struct buf *b, uint32_t rune)
{
    /* Each word is a letter, followed by its spelling. */
    struct str table =
        STR("аa бb вv гg дd еe ёyo жzh зz иi йy кk лl мm нn оo пp рr сs тt уu фf хkh цts чch шsh "
            "щshch ъ' ыy ь' эe юyu яya єye іi їyi ґg ўu ђdj јj љlj њnj ћc џdz ѓgj ѕdz ќkj");
    uint32_t lower = uc_tolower(rune), letter;

    for (struct str word; str_split(&table, ' ', &word);) {
        size_t at = utf8_decode(word, &letter);

        if (letter != lower)
            continue;
        if (lower != rune)
            utf8_encode(b, uc_toupper((unsigned char)word.p[at++]));
        buf_add_str(b, str_sub(word, at, word.n));
        return true;
    }
    return false;
}

struct str sms_transliterate(struct str text, struct arena *a)
{
    struct buf latin = BUF_EMPTY;

    for (size_t at = 0, length; at < text.n; at += length) {
        uint32_t rune;

        length = utf8_decode(str_sub(text, at, text.n), &rune);
        if (rune < 0x80 || !add_latin(&latin, rune))
            buf_add_str(&latin, str_sub(text, at, at + length));
    }
    return buf_take(&latin, a);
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

bool sms_is_gsm(struct str text)
{
    return fitting_length(text, NOT_ENCODABLE - 1, septets) == text.n;
}

bool sms_needs_unicode(struct str text)
{
    (void)next_gsm_run(&text);
    return !sms_is_gsm(text);
}

struct str sms_mask_unicode(struct str text, struct arena *a)
{
    struct buf masked = BUF_EMPTY;

    while (!sms_is_gsm(text)) {
        struct str run = next_gsm_run(&text);

        if (masked.n == 0 || str_trim(run).n > 0)
            buf_add_fmt(&masked, STR_FMT "?", STR_ARG(run));
    }
    buf_add_str(&masked, text);
    return buf_take(&masked, a);
}
