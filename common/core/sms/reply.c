#include "common/core/sms/reply.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/notify/digest.h"

#define ID_DIGITS_MIN 6 /* The shortest ID prefix that incident_find accepts. */

static const char *const commands[] = {"1", "ack", "acked", "acknowledge", "acknowledged", NULL};
static const char *const agreement[] = {"ok", "okay", "yes", NULL};

/* Returns the length of the separator at this position, or 0. A thumbs-up counts as punctuation, as
 * do its skin tones and its variation selector. Other emoji do not, because they may mean "no". */
static size_t separator_length(struct str text, size_t at)
{
    static const char *const marks[] = {
        ",",          "!",          ";",          "\"",         "\U0001F44D", "\U0001F3FB",
        "\U0001F3FC", "\U0001F3FD", "\U0001F3FE", "\U0001F3FF", "\uFE0F",     "'",
        "‘",          "’",          "‚",          "“",          "”",          "„",
        "«",          "»",          "\u00A0",     "\u202F"};

    for (size_t n = 0; n < ARRAY_SIZE(marks); n++) {
        struct str mark = str_from(marks[n]);

        if (str_starts(str_sub(text, at, text.n), mark))
            return mark.n;
    }
    return ascii_is_space(text.p[at]) ? 1 : 0;
}

/* Removes the next word from *rest and returns it. A period or colon is stripped only at the end of
 * a word, so "1.5" and "1:30" are not read as "1". */
static struct str next_word(struct str *rest)
{
    size_t from = 0, to;
    struct str word;

    while (from < rest->n && separator_length(*rest, from) > 0)
        from += separator_length(*rest, from);
    for (to = from; to < rest->n && separator_length(*rest, to) == 0; to++)
        continue;
    word = str_sub(*rest, from, to);
    *rest = str_sub(*rest, to, rest->n);
    while (str_ends(word, STR(".")) || str_ends(word, STR(":")))
        word.n--;
    return word;
}

static bool is_one_of(struct str word, const char *const *list)
{
    return str_is_listed(word, list, str_eq_nocase);
}

static bool is_id(struct str word)
{
    for (size_t i = 0; i < word.n; i++) {
        if (hex_digit(word.p[i]) < 0)
            return false;
    }
    return word.n >= ID_DIGITS_MIN;
}

bool sms_reply_is_code(struct str word, unsigned *ret)
{
    uint64_t code = 0;
    bool valid = word.n == DIGEST_CODE_N && ascii_is_digit(word.p[0]) && str_to_u64(word, &code);

    *ret = (unsigned)code;
    return valid;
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

/* `allows_comment` allows other text after a command such as "1" or "ack", unless its first word
 * may be a mistyped ID. After "ok" or "yes", only a few filler words are allowed, because a reply
 * such as "ok but I can't" must not acknowledge the incident and stop its pages. */
static bool is_ack(struct str text, bool allows_comment, struct arena *a, struct str *ret_id)
{
    static const char *const fillers[] = {"on", "got", "it", "thanks", "thx", NULL};
    struct str all = str_trim(text), rest = str_sub(all, 0, str_find_char(all, '\n'));
    bool agrees = false, commanded = false;
    unsigned code;

    *ret_id = STR_EMPTY;
    while (rest.n > 0) {
        struct str word = next_word(&rest);

        if (is_one_of(word, commands))
            commanded = true;
        else if (is_one_of(word, agreement))
            agrees = true;
        else if ((is_id(word) || sms_reply_is_code(word, &code)) && ret_id->n == 0)
            *ret_id = ascii_lower_copy(word, a);
        else if (word.n > 0 && !(agrees && is_one_of(word, fillers)))
            return allows_comment && commanded && !may_be_mistyped_id(word);
    }
    return agrees || commanded || ret_id->n > 0;
}

bool sms_reply_is_ack(struct str text, struct arena *a, struct str *ret_id)
{
    return is_ack(text, true, a, ret_id);
}

bool sms_reply_has_command(struct str text)
{
    struct str all = str_trim(text), rest = str_sub(all, 0, str_find_char(all, '\n'));

    while (rest.n > 0) {
        struct str word = next_word(&rest);

        if (is_one_of(word, commands) || str_eq_nocase(word, STR("snooze")))
            return true;
    }
    return false;
}

/* ---- snoozes ---- */

/* Parses a duration such as "1h30m", "30min" or "2 hours". If the unit is a separate word, removes
 * it from *rest. */
static bool read_duration(struct str word, struct str *rest, struct arena *a, int64_t *ret_ms)
{
    static const char *const units[][6] = {{"m", "min", "mins", "minute", "minutes"},
                                           {"h", "hr", "hrs", "hour", "hours"},
                                           {"d", "day", "days"}};
    size_t digits = 0;
    struct str unit;

    while (digits < word.n && ascii_is_digit(word.p[digits]))
        digits++;
    unit = digits < word.n ? str_sub(word, digits, word.n) : next_word(rest);
    for (size_t n = 0; n < ARRAY_SIZE(units); n++) {
        if (is_one_of(unit, units[n]))
            word = arena_fmt(a, STR_FMT "%s", STR_ARG(str_sub(word, 0, digits)), units[n][0]);
    }
    return duration_parse(ascii_lower_copy(word, a), ret_ms, NULL) == 0;
}

/* Parses a time on the 24-hour clock, such as "9:00" or "21:30". */
static bool read_time_of_day(struct str word, int64_t *ret_ms)
{
    size_t colon = str_find_char(word, ':');
    uint64_t hours, minutes;

    if (colon + 3 != word.n || !str_to_u64(str_sub(word, 0, colon), &hours) ||
        !str_to_u64(str_sub(word, colon + 1, word.n), &minutes) || hours > 23 || minutes > 59)
        return false;
    *ret_ms = (int64_t)hours * MS_PER_H + (int64_t)minutes * MS_PER_MIN;
    return true;
}

/* A time needs the word "until", because "snooze 1:30" may be meant as a duration. Unknown words
 * make the reply invalid, because they may change its meaning, as in "until 9:00 pm". */
static bool read_snooze_arguments(struct str rest, struct arena *a, struct sms_snooze *ret)
{
    size_t ends = 0;

    while (rest.n > 0) {
        struct str word = next_word(&rest);

        if (word.n == 0 || str_eq_nocase(word, STR("for")))
            continue;
        if (is_id(word) && ret->id.n == 0)
            ret->id = ascii_lower_copy(word, a);
        else if (str_eq_nocase(word, STR("until"))
                     ? read_time_of_day(next_word(&rest), &ret->time_of_day_ms)
                     : read_duration(word, &rest, a, &ret->duration_ms))
            ends++;
        else
            return false;
    }
    return ends == 1;
}

bool sms_reply_is_snooze(struct str text, struct arena *a, struct sms_snooze *ret)
{
    struct str all = str_trim(text), rest = str_sub(all, 0, str_find_char(all, '\n'));

    *ret = (struct sms_snooze){.duration_ms = -1, .time_of_day_ms = -1, .id = STR_EMPTY};
    while (rest.n > 0) {
        struct str word = next_word(&rest);

        if (str_eq_nocase(word, STR("snooze"))) {
            ret->valid = read_snooze_arguments(rest, a, ret);
            return true;
        }
        if (is_id(word) && ret->id.n == 0)
            ret->id = ascii_lower_copy(word, a);
        else if (!is_one_of(word, commands) && !is_one_of(word, agreement))
            break;
    }
    return false;
}

/* ---- replies through a gateway ---- */

static bool read_prefixed_code(struct str word, struct sms_coded_reply *ret)
{
    size_t letters = 0;
    uint64_t number;

    while (letters < word.n && ascii_is_letter(word.p[letters]))
        letters++;
    if (letters == 0 || word.n - letters < SMS_CODE_DIGITS_MIN)
        return false;
    if (!str_to_u64(str_sub(word, letters, word.n), &number))
        return false;
    ret->prefix = str_sub(word, 0, letters);
    ret->digits = str_sub(word, letters, word.n);
    return true;
}

struct sms_coded_reply sms_reply_parse_coded(struct str text, struct arena *a)
{
    struct str all = str_trim(text), line = str_sub(all, 0, str_find_char(all, '\n')), id;
    struct sms_coded_reply ret = {.prefix = STR_EMPTY, .digits = STR_EMPTY};
    bool allows_comment = true;

    for (struct str rest = line; rest.n > 0 && ret.digits.n == 0;) {
        struct str before = str_sub(line, 0, line.n - rest.n);

        if (!read_prefixed_code(next_word(&rest), &ret))
            continue;
        /* A page starts with its code, and may continue with "1 disk has failed". */
        allows_comment = sms_reply_has_command(before);
        /* A code counts as "ok", so "CODE thanks" acknowledges, and "CODE I can't" does not. */
        line = arena_fmt(a, "ok " STR_FMT " " STR_FMT, STR_ARG(before), STR_ARG(rest));
    }
    if (sms_reply_is_snooze(line, a, &ret.snooze))
        ret.verb = ret.snooze.valid && ret.snooze.id.n == 0 ? SMS_VERB_SNOOZE : SMS_VERB_UNCLEAR;
    else if (is_ack(line, allows_comment, a, &id) && id.n == 0)
        ret.verb = SMS_VERB_ACK;
    return ret;
}
