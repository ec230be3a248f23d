#include "edge/core/senders/protocols/body_repair.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/json/json_reader.h"
#include "common/base/text/search.h"

#define STRING_BYTES_MAX KIB(16)
#define DETAILS_BYTES_MAX KIB(48)
#define MEMBERS_MAX 10000 /* of any object or list below the top level */

/* Returns the length of the string, word or single character at the start of the text. */
static size_t token_length(struct str text)
{
    size_t n = 1;

    if (text.p[0] == '"') {
        while (n < text.n && text.p[n] != '"')
            n += text.p[n] == '\\' ? 2 : 1;
        return n < text.n ? n + 1 : text.n;
    }
    while (n < text.n && (text.p[0] == '-' || ascii_is_alnum(text.p[0])) &&
           ascii_is_alnum(text.p[n]))
        n++;
    return n;
}

static struct str take_token(struct str *text)
{
    struct str token = str_sub(*text, 0, token_length(*text));

    *text = str_sub(*text, token.n, text->n);
    return token;
}

static int depth_change(char c)
{
    return (c == '{' || c == '[') - (c == '}' || c == ']');
}

/* Advances to the bracket that closes the current object or list. */
static void skip_to_close(struct str *text)
{
    size_t i = 0;

    for (int64_t depth = 0; i < text->n && (depth += depth_change(text->p[i])) >= 0;)
        i += text->p[i] == '"' ? token_length((struct str){text->p + i, text->n - i}) : 1;
    *text = str_sub(*text, i, text->n);
}

static void add_string(struct buf *b, struct str token, size_t bytes_max)
{
    for (size_t i = 0, n; i < token.n && !b->overflow; i += n) {
        n = token.p[i] != '\\' ? 1 : i + 1 < token.n && token.p[i + 1] == 'u' ? 6 : 2;
        if (i >= bytes_max) {
            buf_add_str(b, STR("…\""));
            return;
        }
        if ((unsigned char)token.p[i] < ' ')
            buf_add_fmt(b, "\\u%04x", (unsigned)token.p[i]);
        else
            buf_add_str(b, str_sub(token, i, i + n));
    }
}

static bool is_details_name(struct str token)
{
    return STR_IS_ONE_OF_NOCASE(token, "\"custom_details\"", "\"details\"", "\"contexts\"",
                                "\"links\"", "\"images\"", "\"tags\"", "\"annotations\"",
                                "\"values\"");
}

/* Returns whether the list or object that `bracket` opens holds details. `name` is its key. */
static bool opens_details(char bracket, struct str name, struct str events)
{
    struct str part;

    while (str_split(&events, '.', &part)) {
        if (str_eq_nocase(part, str_sub(name, 1, part.n + 1)) && name.n == part.n + 2)
            return false;
    }
    return bracket == '[' || is_details_name(name);
}

/* Returns false as soon as the output exceeds the limit of `b` or has too many values. */
static bool rewrite(struct str text, bool shorten, struct str events, struct buf *b)
{
    struct str name = STR_EMPTY;
    int64_t depth = 0, details_depth = 0;
    size_t details_end = SIZE_MAX; /* where the output of the current details is truncated */
    size_t values = 1, members[JSON_DEPTH_MAX] = {0};

    while (text.n > 0 && !b->overflow && values <= SENDER_JSON_VALUES_MAX) {
        struct str token = take_token(&text);
        int change = depth_change(token.p[0]);

        if (change > 0 && depth + 1 >= JSON_DEPTH_MAX) {
            skip_to_close(&text);
            text = str_sub(text, 1, text.n);
            buf_add_str(b, STR("\"…\""));
            continue;
        }
        depth += change;
        if (change > 0 && depth > 1)
            members[depth] = 1;
        if (change > 0 && depth > 1 && shorten && details_end == SIZE_MAX &&
            opens_details(token.p[0], name, events)) {
            /* The second half of the limits is kept for the fields of the remaining events. */
            bool has_room = values < SENDER_JSON_VALUES_MAX / 2 && b->n < b->max / 2;

            details_depth = depth;
            details_end = b->n + (has_room ? DETAILS_BYTES_MAX : 0);
        } else if (depth < details_depth) {
            details_end = SIZE_MAX;
        }
        if (token.p[0] == ',' && shorten && depth > 1 &&
            (b->n > details_end || ++members[depth] > MEMBERS_MAX)) {
            skip_to_close(&text);
            continue;
        }
        values += token.p[0] == ',' || change > 0;
        if (token.p[0] == ',' || change != 0)
            name = STR_EMPTY;
        if (token.p[0] == '"')
            add_string(b, name = token, shorten ? STRING_BYTES_MAX : SIZE_MAX);
        else if (token.n > 1 && STR_IS_ONE_OF(token, "NaN", "Infinity", "-Infinity"))
            buf_add_fmt(b, "\"" STR_FMT "\"", STR_ARG(token));
        else
            buf_add_str(b, token);
    }
    return !b->overflow && values <= SENDER_JSON_VALUES_MAX;
}

bool sender_body_repair(struct str text, size_t bytes_max, struct str events, struct arena *a,
                        struct str *ret)
{
    struct buf b CLEARED = BUF_UP_TO(bytes_max);

    if (text.n > bytes_max || !rewrite(text, false, events, &b)) {
        buf_reset(&b);
        if (!rewrite(text, true, events, &b))
            return false;
    }
    *ret = arena_str(a, buf_str(&b));
    return true;
}

bool sender_body_next_value(struct str *text, const char *name, struct str *ret)
{
    struct str key = str_from(name), part;

    /* Anyone can cause this search, so it is fast even if the text consists of quotes. */
    for (size_t i = 0; i + key.n + 1 < text->n; i++) {
        if (text->p[i] != '"' || text->p[i + key.n + 1] != '"' ||
            (text->p[i + 1] | ' ') != (key.p[0] | ' ') ||
            !str_eq_nocase(str_sub(*text, i + 1, i + 1 + key.n), key))
            continue;
        struct str rest = str_sub(*text, i + key.n + 2, text->n);

        if (str_split(&rest, '"', &part) && str_eq_c(str_trim(part), ":") &&
            str_split(&rest, '"', ret)) {
            *text = rest;
            return true;
        }
    }
    return false;
}
