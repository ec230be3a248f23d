#include "global/core/webhooks/sms_reply.h"

#include "common/base/ascii_and_encodings.h"

#define ID_DIGITS_MIN 6 /* The shortest ID prefix that incident_find accepts. */

static bool is_separator(char c)
{
    return ascii_is_space(c) || c == ',' || c == '!' || c == ';' || c == '"';
}

/* Removes the next word from *rest and returns it. A period or colon is stripped only at the end of
 * a word, so "1.5" and "1:30" are not read as "1". */
static struct str next_word(struct str *rest)
{
    size_t from = 0, to;
    struct str word;

    while (from < rest->n && is_separator(rest->p[from]))
        from++;
    for (to = from; to < rest->n && !is_separator(rest->p[to]); to++)
        continue;
    word = str_sub(*rest, from, to);
    *rest = str_sub(*rest, to, rest->n);
    while (str_ends(word, STR(".")) || str_ends(word, STR(":")))
        word.n--;
    return word;
}

static bool is_one_of(struct str word, const char *const *list)
{
    while (*list != NULL && !str_eq_nocase(word, str_from(*list)))
        list++;
    return *list != NULL;
}

static bool is_id(struct str word)
{
    for (size_t i = 0; i < word.n; i++) {
        if (hex_digit(word.p[i]) < 0)
            return false;
    }
    return word.n >= ID_DIGITS_MIN;
}

/* Returns whether the word is alphanumeric and contains a digit. Such a word may be a mistyped or
 * truncated ID, and ignoring it could acknowledge the wrong incident. */
static bool may_be_mistyped_id(struct str word)
{
    bool has_digit = false;

    for (size_t i = 0; i < word.n; i++) {
        if (!ascii_is_alnum(word.p[i]))
            return false;
        has_digit = has_digit || ascii_is_digit(word.p[i]);
    }
    return has_digit;
}

/* Allows other text after a command such as "1" or "ack", unless its first word may be a mistyped
 * ID. After "ok" or "yes", only a few filler words are allowed, because a reply such as "ok but I
 * can't" must not acknowledge the incident and stop its pages. */
bool sms_reply_is_ack(struct str text, struct arena *a, struct str *ret_id)
{
    static const char *const commands[] = {"1",           "ack",          "acked",
                                           "acknowledge", "acknowledged", NULL};
    static const char *const agreement[] = {"ok", "okay", "yes", NULL};
    static const char *const fillers[] = {"on", "got", "it", "thanks", "thx", NULL};
    struct str all = str_trim(text), rest = str_sub(all, 0, str_find_char(all, '\n'));
    bool agrees = false, commanded = false;

    *ret_id = STR_EMPTY;
    while (rest.n > 0) {
        struct str word = next_word(&rest);

        if (is_one_of(word, commands))
            commanded = true;
        else if (is_one_of(word, agreement))
            agrees = true;
        else if (is_id(word) && ret_id->n == 0)
            *ret_id = ascii_lower_copy(word, a);
        else if (word.n > 0 && !(agrees && is_one_of(word, fillers)))
            return commanded && !may_be_mistyped_id(word);
    }
    return agrees || commanded || ret_id->n > 0;
}
