#include "edge/core/senders/protocols/body_repair.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/json/json_reader.h"
#include "common/base/text/search.h"

#define STRING_BYTES_MAX KIB(16)
#define DETAILS_BYTES_MAX KIB(48)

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
    for (int64_t depth = 0; text->n > 0 && (depth += depth_change(text->p[0])) >= 0;)
        (void)take_token(text);
}

static void add_string(struct buf *b, struct str token, size_t bytes_max)
{
    for (size_t i = 0, n; i < token.n; i += n) {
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

struct str sender_body_repair(struct str text, bool shorten, struct arena *a)
{
    struct buf b = BUF_EMPTY;
    struct str name = STR_EMPTY;
    int64_t depth = 0, details_depth = 0;
    size_t details_end = SIZE_MAX; /* where the output of the current details is truncated */

    while (text.n > 0) {
        struct str token = take_token(&text);
        int change = depth_change(token.p[0]);

        if (change > 0 && depth + 1 >= JSON_DEPTH_MAX) {
            skip_to_close(&text);
            text = str_sub(text, 1, text.n);
            buf_add_str(&b, STR("\"…\""));
            continue;
        }
        depth += change;
        if (change > 0 && shorten && details_end == SIZE_MAX && is_details_name(name)) {
            details_depth = depth;
            details_end = b.n + DETAILS_BYTES_MAX;
        } else if (depth < details_depth) {
            details_end = SIZE_MAX;
        }
        if (token.p[0] == ',' && b.n > details_end)
            skip_to_close(&text);
        else if (token.p[0] == '"')
            add_string(&b, name = token, shorten ? STRING_BYTES_MAX : SIZE_MAX);
        else if (str_eq_c(token, "NaN") || str_eq_c(token, "Infinity") ||
                 str_eq_c(token, "-Infinity"))
            buf_add_fmt(&b, "\"" STR_FMT "\"", STR_ARG(token));
        else
            buf_add_str(&b, token);
    }
    return buf_take(&b, a);
}

bool sender_body_next_value(struct str *text, const char *name, struct str *ret)
{
    struct str part;

    while (str_split(text, '"', &part)) {
        if (str_eq_nocase(part, str_from(name)) && str_split(text, '"', &part) &&
            str_eq_c(str_trim(part), ":") && str_split(text, '"', ret))
            return true;
    }
    return false;
}
