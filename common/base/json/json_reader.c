#include "common/base/json/json_reader.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/utf8.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#define QUOTED_CHUNK_BYTES 900

const char json_too_deep[] = "nested too deeply";

void json_reader_init(struct json_reader *r, struct str text, bool allow_lone_surrogates)
{
    *r = (struct json_reader){.at = text.p,
                              .end = text.n > 0 ? text.p + text.n : text.p,
                              .allow_lone_surrogates = allow_lone_surrogates};
    buf_init(&r->text, text.n + 1);
    /* Skip the byte order mark that Windows editors add. */
    if (str_starts(text, STR("\xef\xbb\xbf")))
        r->at += 3;
    /* A UTF-16 byte order mark turns into two U+FFFD when invalid UTF-8 is repaired. */
    else if (str_starts(text, STR("\xef\xbf\xbd\xef\xbf\xbd")))
        json_reader_fail(r, "the input appears to be UTF-16, but JSON must be UTF-8");
}

void json_reader_clear(struct json_reader *r)
{
    buf_clear(&r->text);
}

void json_reader_fail(struct json_reader *r, const char *fault)
{
    if (r->fault == NULL)
        r->fault = fault;
}

static inline void skip_space(struct json_reader *r)
{
    while (r->at < r->end && (uint8_t)*r->at <= ' ' &&
           (*r->at == ' ' || *r->at == '\n' || *r->at == '\t' || *r->at == '\r'))
        r->at++;
}

/* Skips whitespace, then consumes the next byte if it equals `want`. */
static inline bool consume(struct json_reader *r, char want)
{
    skip_space(r);
    if (r->at == r->end || *r->at != want)
        return false;
    r->at++;
    return true;
}

static size_t count_digits(const char *p, const char *end)
{
    size_t n = 0;

    while (p + n < end && ascii_is_digit(p[n]))
        n++;
    return n;
}

/* Returns the end of the number at p (RFC 8259 §6), or NULL if the number is malformed. */
static const char *number_end(const char *p, const char *end, bool *ret_is_integer)
{
    size_t n;

    *ret_is_integer = true;
    if (p < end && *p == '-')
        p++;
    n = count_digits(p, end);
    if (n == 0 || (n > 1 && *p == '0'))
        return NULL;
    p += n;
    if (p < end && *p == '.') {
        *ret_is_integer = false;
        n = count_digits(p + 1, end);
        if (n == 0)
            return NULL;
        p += 1 + n;
    }
    if (p < end && (*p == 'e' || *p == 'E')) {
        *ret_is_integer = false;
        p++;
        if (p < end && (*p == '+' || *p == '-'))
            p++;
        n = count_digits(p, end);
        if (n == 0)
            return NULL;
        p += n;
    }
    return p;
}

/* Returns the value of the \uXXXX escape at p, or UINT32_MAX if it is malformed. */
static uint32_t unicode_escape(const char *p, const char *end)
{
    uint32_t v = 0;

    if (end - p < 6 || p[0] != '\\' || p[1] != 'u')
        return UINT32_MAX;
    for (size_t i = 2; i < 6; i++) {
        int digit = hex_digit(p[i]);

        if (digit < 0)
            return UINT32_MAX;
        v = v << 4 | (uint32_t)digit;
    }
    return v;
}

static void read_unicode_escape(struct json_reader *r)
{
    uint32_t rune = unicode_escape(r->at, r->end), low;

    if (rune == UINT32_MAX) {
        json_reader_fail(r, "invalid \\u escape sequence");
        return;
    }
    r->at += 6;
    if ((rune & 0xF800) == 0xD800) {
        low = unicode_escape(r->at, r->end);
        if (rune < 0xDC00 && low != UINT32_MAX && (low & 0xFC00) == 0xDC00) {
            rune = 0x10000 + ((rune & 0x3FF) << 10 | (low & 0x3FF));
            r->at += 6;
        } else if (!r->allow_lone_surrogates) {
            json_reader_fail(r, "unpaired UTF-16 surrogate in a string");
        }
    }
    utf8_encode(&r->text, rune);
}

/* Maps the second byte of a two-byte escape to the character that it stands for, or to 0. */
static const char unescaped[UINT8_MAX + 1] = {
    ['"'] = '"',  ['\\'] = '\\', ['/'] = '/',  ['b'] = '\b',
    ['f'] = '\f', ['n'] = '\n',  ['r'] = '\r', ['t'] = '\t'};

static void read_escape(struct json_reader *r)
{
    uint8_t c = r->end - r->at >= 2 ? (uint8_t)r->at[1] : 0;

    if (c == 'u') {
        read_unicode_escape(r);
    } else if (unescaped[c] != 0) {
        buf_add_char(&r->text, unescaped[c]);
        r->at += 2;
    } else {
        json_reader_fail(r, "invalid escape sequence");
    }
}

/* Returns the first quote, backslash or control character at or after p, or `end` if there is
 * none. */
static inline const char *plain_end(const char *p, const char *end)
{
#ifdef __SSE2__
    for (; end - p >= 16; p += 16) {
        __m128i v = _mm_loadu_si128((const __m128i *)(const void *)p);
        __m128i stop = _mm_cmpeq_epi8(_mm_max_epu8(v, _mm_set1_epi8(0x1f)), _mm_set1_epi8(0x1f));
        int mask;

        stop = _mm_or_si128(stop, _mm_cmpeq_epi8(v, _mm_set1_epi8('"')));
        stop = _mm_or_si128(stop, _mm_cmpeq_epi8(v, _mm_set1_epi8('\\')));
        mask = _mm_movemask_epi8(stop);
        if (mask != 0)
            return p + __builtin_ctz((unsigned)mask);
    }
#endif
    while (p < end && *p != '"' && *p != '\\' && (uint8_t)*p >= 0x20)
        p++;
    return p;
}

/* Copies string contents to b and decodes two-byte escapes. This is a fast path for embedded JSON
 * and stack traces, which have an escape every few bytes. Stops at any other special character or
 * at the end of the chunk, and returns the position reached. */
static const char *copy_quoted(struct buf *b, const char *p, const char *end)
{
    const char *last = end - p > QUOTED_CHUNK_BYTES + 32 ? p + QUOTED_CHUNK_BYTES : end - 32;
    char *to = buf_room(b, (size_t)(last - p) + 32);

    while (p < last) {
        size_t plain = (size_t)(plain_end(p, p + 16) - p);

        memcpy(to, p, 16);
        to += plain;
        p += plain;
        if (plain == 16)
            continue;
        if (p[0] != '\\' || unescaped[(uint8_t)p[1]] == 0)
            break;
        *to++ = unescaped[(uint8_t)p[1]];
        p += 2;
    }
    buf_filled(b, to);
    return p;
}

/* Decodes the string that starts at `from` into r->text. r->at must point to its first escape or
 * syntax error. */
static struct str read_escaped(struct json_reader *r, const char *from)
{
    buf_reset(&r->text);
    while (r->fault == NULL) {
        buf_add(&r->text, from, (size_t)(r->at - from));
        if (r->at == r->end) {
            json_reader_fail(r, "unterminated string");
        } else if (*r->at == '"') {
            r->at++;
            break;
        } else if (*r->at == '\\' && r->end - r->at > 32 && unescaped[(uint8_t)r->at[1]] != 0) {
            r->at = copy_quoted(&r->text, r->at, r->end);
        } else if (*r->at == '\\') {
            read_escape(r);
        } else {
            json_reader_fail(r, "unescaped control character in a string");
        }
        from = r->at;
        r->at = plain_end(from, r->end);
    }
    return buf_str(&r->text);
}

/* Reads the string whose opening quote is at r->at. The result points into the input, or into
 * r->text if the string contains escapes. */
static inline struct str read_string(struct json_reader *r)
{
    const char *from = r->at + 1, *stop = plain_end(from, r->end);

    r->at = stop;
    if (stop == r->end || *stop != '"')
        return read_escaped(r, from);
    r->at++;
    return (struct str){.p = from, .n = (size_t)(stop - from)};
}

struct str json_reader_str(struct json_reader *r, struct arena *a)
{
    struct str s;

    if (r->fault != NULL)
        return STR_EMPTY;
    s = read_string(r);
    if (r->fault != NULL)
        return STR_EMPTY;
    return a != NULL && s.p == r->text.p ? arena_str(a, s) : s;
}

struct str json_reader_number(struct json_reader *r, bool *ret_is_integer)
{
    const char *from = r->at, *end;

    *ret_is_integer = false;
    if (r->fault != NULL)
        return STR_EMPTY;
    end = number_end(r->at, r->end, ret_is_integer);
    if (end == NULL) {
        json_reader_fail(r, "malformed number");
        return STR_EMPTY;
    }
    r->at = end;
    return (struct str){.p = from, .n = (size_t)(end - from)};
}

static bool consume_literal(struct json_reader *r, struct str literal)
{
    if (r->fault != NULL ||
        !str_starts((struct str){.p = r->at, .n = (size_t)(r->end - r->at)}, literal))
        return false;
    r->at += literal.n;
    return true;
}

bool json_reader_bool(struct json_reader *r)
{
    if (consume_literal(r, STR("true")))
        return true;
    if (!consume_literal(r, STR("false")))
        json_reader_fail(r, "unexpected character");
    return false;
}

enum json_kind json_reader_kind(struct json_reader *r)
{
    if (r->fault != NULL)
        return JSON_END;
    skip_space(r);
    if (r->at == r->end) {
        json_reader_fail(r, "unexpected end of input");
        return JSON_END;
    }
    switch (*r->at) {
    case '"':
        return JSON_STRING;
    case '{':
        return JSON_OBJECT;
    case '[':
        return JSON_ARRAY;
    case 't':
    case 'f':
        return JSON_BOOL;
    case 'n':
        return JSON_NULL;
    default:
        if (*r->at == '-' || ascii_is_digit(*r->at))
            return JSON_NUMBER;
        json_reader_fail(r, "unexpected character");
        return JSON_END;
    }
}

bool json_reader_has_more(struct json_reader *r)
{
    skip_space(r);
    return r->at != r->end;
}

void json_reader_open(struct json_reader *r)
{
    if (r->depth == JSON_DEPTH_MAX)
        json_reader_fail(r, json_too_deep);
    if (r->fault != NULL)
        return;
    r->depth++;
    r->at++;
    r->just_opened = true;
}

/* Returns true if another element follows in the array or object that ends with `close`. */
static inline bool next_element(struct json_reader *r, char close, const char *fault)
{
    bool just_opened = r->just_opened;

    r->just_opened = false;
    if (r->fault != NULL)
        return false;
    if (!just_opened && consume(r, ','))
        return true;
    if (consume(r, close)) {
        r->depth--;
        return false;
    }
    if (!just_opened)
        json_reader_fail(r, fault);
    return just_opened;
}

bool json_reader_more(struct json_reader *r)
{
    return next_element(r, ']', "expected ',' or ']' after an array element");
}

bool json_reader_key(struct json_reader *r, struct str *ret)
{
    struct str key;

    if (!next_element(r, '}', "expected ',' or '}' after an object member"))
        return false;
    skip_space(r);
    if (r->at == r->end || *r->at != '"') {
        json_reader_fail(r, "expected an object key in double quotes");
        return false;
    }
    key = read_string(r);
    if (r->fault == NULL && key.n != 0 && key.p == r->text.p && memchr(key.p, '\0', key.n) != NULL)
        json_reader_fail(
            r, "object keys must not contain \\u0000"); /* json-c's keys are NUL-terminated. */
    if (r->fault == NULL && !consume(r, ':'))
        json_reader_fail(r, "expected ':' after an object key");
    *ret = key;
    return r->fault == NULL;
}

/* Parses the string at p and returns the position after it. Returns NULL if p is not at a string or
 * the string contains an escape. */
static inline const char *parse_plain_string(const char *p, const char *end, struct str *ret)
{
    const char *quote;

    if (p == end || *p != '"')
        return NULL;
    quote = plain_end(p + 1, end);
    if (quote == end || *quote != '"')
        return NULL;
    *ret = (struct str){.p = p + 1, .n = (size_t)(quote - p - 1)};
    return quote + 1;
}

size_t json_reader_plain_pairs(struct json_reader *r, struct str *ret, size_t max_pairs)
{
    const char *at = r->at, *end = r->end;
    size_t n = 0;

    for (bool just_opened = r->just_opened; n < max_pairs && r->fault == NULL;
         n++, just_opened = false) {
        const char *p = at;

        if (!just_opened && (p == end || *p++ != ','))
            break;
        p = parse_plain_string(p, end, &ret[2 * n]);
        if (p == NULL || p == end || *p != ':')
            break;
        p = parse_plain_string(p + 1, end, &ret[2 * n + 1]);
        if (p == NULL)
            break;
        at = p;
    }
    r->at = at;
    r->just_opened = r->just_opened && n == 0;
    return n;
}

void json_reader_skip(struct json_reader *r)
{
    struct str key;
    bool is_integer;

    switch (json_reader_kind(r)) {
    case JSON_END:
        break;
    case JSON_NULL:
        if (!consume_literal(r, STR("null")))
            json_reader_fail(r, "unexpected character");
        break;
    case JSON_BOOL:
        (void)json_reader_bool(r);
        break;
    case JSON_NUMBER:
        (void)json_reader_number(r, &is_integer);
        break;
    case JSON_STRING:
        (void)json_reader_str(r, NULL);
        break;
    case JSON_ARRAY:
        for (json_reader_open(r); json_reader_more(r);)
            json_reader_skip(r);
        break;
    case JSON_OBJECT:
        for (json_reader_open(r); json_reader_key(r, &key);)
            json_reader_skip(r);
        break;
    }
}

bool json_reader_get_str(struct json_reader *r, struct arena *a, struct str *ret)
{
    if (json_reader_kind(r) != JSON_STRING)
        return false;
    *ret = json_reader_str(r, a);
    return r->fault == NULL;
}

bool json_reader_get_i64(struct json_reader *r, int64_t *ret)
{
    bool is_integer;

    return json_reader_kind(r) == JSON_NUMBER &&
           str_to_i64(json_reader_number(r, &is_integer), ret);
}

bool json_reader_get_u64(struct json_reader *r, uint64_t *ret)
{
    bool is_integer;

    return json_reader_kind(r) == JSON_NUMBER &&
           str_to_u64(json_reader_number(r, &is_integer), ret);
}

bool json_reader_get_bool(struct json_reader *r, bool *ret)
{
    if (json_reader_kind(r) != JSON_BOOL)
        return false;
    *ret = json_reader_bool(r);
    return r->fault == NULL;
}
