/* Implements the streaming JSON writer declared in json.h. Strings are escaped as Go's
 * encoding/json escapes them. */
#include "common/base/bytes.h"
#include "common/base/json/json.h"
#include "common/base/text/float_text.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"

#include <assert.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

/* Initial buffer size. It is enough for most documents, and malloc caches blocks this small. */
#define INITIAL_BYTES 1000
#define BIT64(n) (UINT64_C(1) << (n))

void json_writer_init(struct json_writer *w, struct buf *out)
{
    *w = (struct json_writer){.out = out};
}

/* Updates the writer's state for a new value, and returns true if a comma must precede the
 * value. */
static inline bool begin_value(struct json_writer *w)
{
    bool comma = w->need_comma;

    assert(w->depth == 0 || w->after_key == ((w->objects >> w->depth & 1) != 0));
    w->need_comma = true;
    w->after_key = false;
    return comma;
}

static inline void before_value(struct json_writer *w)
{
    if (begin_value(w))
        buf_add_char(w->out, ',');
}

static void open_container(struct json_writer *w, char bracket, bool object)
{
    if (w->out->cap == 0)
        buf_reserve(w->out, INITIAL_BYTES);
    before_value(w);
    assert(w->depth < JSON_WRITER_DEPTH_MAX);
    w->depth++;
    w->objects = (w->objects & ~(UINT64_C(1) << w->depth)) | (uint64_t)object << w->depth;
    w->need_comma = false;
    buf_add_char(w->out, bracket);
}

static void close_container(struct json_writer *w, char bracket, bool object)
{
    assert(w->depth > 0 && !w->after_key && (w->objects >> w->depth & 1) == object);
    w->depth--;
    w->need_comma = true;
    buf_add_char(w->out, bracket);
}

void json_open_object(struct json_writer *w)
{
    open_container(w, '{', true);
}

void json_close_object(struct json_writer *w)
{
    close_container(w, '}', true);
}

void json_open_array(struct json_writer *w)
{
    open_container(w, '[', false);
}

void json_close_array(struct json_writer *w)
{
    close_container(w, ']', false);
}

/* Returns true if the byte needs no escaping. Non-ASCII bytes return false, because the whole rune
 * has to be checked. */
static inline bool is_plain(uint8_t c)
{
    static const uint64_t below_64 =
        ~(BIT64(0x20) - 1) & ~(BIT64('"') | BIT64('&') | BIT64('<') | BIT64('>'));

    return c < 64 ? (below_64 >> c & 1) != 0 : c < 0x80 && c != '\\';
}

#ifdef __SSE2__
static inline __m128i load16(const char *p)
{
    return _mm_loadu_si128((const __m128i *)(const void *)p);
}

/* Returns a bit mask of the bytes that may need escaping. In a signed comparison, both control
 * characters and non-ASCII bytes are less than a space. '<' and '>' differ in only one bit, so one
 * comparison finds both. */
static inline unsigned special_byte_mask(__m128i v)
{
    __m128i special = _mm_cmplt_epi8(v, _mm_set1_epi8(0x20));

    special = _mm_or_si128(special, _mm_cmpeq_epi8(v, _mm_set1_epi8('"')));
    special = _mm_or_si128(special, _mm_cmpeq_epi8(v, _mm_set1_epi8('\\')));
    special = _mm_or_si128(special, _mm_cmpeq_epi8(v, _mm_set1_epi8('&')));
    special = _mm_or_si128(special,
                           _mm_cmpeq_epi8(_mm_or_si128(v, _mm_set1_epi8(2)), _mm_set1_epi8('>')));
    return (unsigned)_mm_movemask_epi8(special);
}

/* Returns true if a string of 4 to 16 bytes needs no escaping. Checks a head and a tail, which may
 * overlap. */
static inline bool short_is_plain(const char *p, size_t n)
{
    if (n >= 8)
        return special_byte_mask(
                   _mm_set_epi64x((int64_t)bytes_load8(p), (int64_t)bytes_load8(p + n - 8))) == 0;
    return special_byte_mask(_mm_set1_epi64x(
               (int64_t)((uint64_t)bytes_load4(p) << 32 | bytes_load4(p + n - 4)))) == 0;
}
#endif

static inline size_t plain_run(const char *p, size_t n)
{
    size_t i = 0;

#ifdef __SSE2__
    for (; n - i >= 16; i += 16) {
        unsigned special = special_byte_mask(load16(p + i));

        if (special != 0)
            return i + (size_t)__builtin_ctz(special);
    }
    if (n >= 16 ? special_byte_mask(load16(p + n - 16)) == 0 : n >= 4 && short_is_plain(p, n))
        return n;
#endif
    while (i < n && is_plain((uint8_t)p[i]))
        i++;
    return i;
}

bool json_plain(struct str s)
{
    return plain_run(s.p, s.n) == s.n;
}

static char *put_escape(char *to, uint32_t rune)
{
    static const char named[] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f',
                                 ['\r'] = 'r', ['"'] = '"',  ['\\'] = '\\'};

    *to++ = '\\';
    if (rune < sizeof(named) && named[rune] != 0) {
        *to++ = named[rune];
        return to;
    }
    *to++ = 'u';
    for (unsigned shift = 16; shift > 0;) {
        shift -= 4;
        *to++ = "0123456789abcdef"[rune >> shift & 15];
    }
    return to;
}

/* Writes the rune at index *i, escaped if necessary, and advances *i. Called for bytes that fail
 * is_plain. */
static inline char *put_special_rune(char *to, struct str s, size_t *i)
{
    uint32_t rune;
    size_t length;

    if (s.p[*i] == '"') {
        /* Fast path for quotes, which are frequent in JSON embedded in a string. */
        ++*i;
        return bytes_put(to, STR("\\\""));
    }
    length = utf8_decode(str_sub(s, *i, s.n), &rune);
    *i += length;
    if (rune >= 0x80 && rune != 0x2028 && rune != 0x2029 && !(rune == 0xFFFD && length == 1))
        return bytes_put(to, (struct str){s.p + *i - length, length});
    return put_escape(to, rune);
}

static void add_escaped(struct buf *b, struct str s)
{
    char chunk[1024];

    for (size_t i = 0; i < s.n;) {
        char *to = chunk;

        while (i < s.n && to < chunk + sizeof(chunk) - 32) {
#ifdef __SSE2__
            if (s.n - i >= 16) {
                size_t plain = (size_t)__builtin_ctz(special_byte_mask(load16(s.p + i)) | 1U << 16);

                memcpy(to, s.p + i, 16);
                to += plain;
                i += plain;
                if (plain == 16)
                    continue;
            }
#endif
            if (is_plain((uint8_t)s.p[i]))
                *to++ = s.p[i++];
            else
                to = put_special_rune(to, s, &i);
        }
        buf_add(b, chunk, (size_t)(to - chunk));
    }
}

/* Writes a quoted string, optionally preceded by a comma and followed by a colon. */
static inline void add_string(struct buf *b, bool comma, struct str s, bool colon)
{
    bool plain = plain_run(s.p, s.n) == s.n;
    char *to;

    if (!plain || s.n + 4 >= b->cap - b->n || b->overflow) {
        buf_add_str(b, comma ? STR(",\"") : STR("\""));
        if (plain)
            buf_add(b, s.p, s.n);
        else
            add_escaped(b, s);
        buf_add_str(b, colon ? STR("\":") : STR("\""));
        return;
    }
    to = b->p + b->n;
    *to = ',';
    to[comma] = '"';
    to = bytes_put(to + comma + 1, s);
    buf_filled(b, bytes_put(to, STR("\":")) - !colon);
}

void json_key_str(struct json_writer *w, struct str key)
{
    assert(w->depth > 0 && (w->objects >> w->depth & 1) != 0 && !w->after_key);
    add_string(w->out, w->need_comma, key, true);
    w->need_comma = false;
    w->after_key = true;
}

void json_key(struct json_writer *w, const char *key)
{
    json_key_str(w, str_from(key));
}

void json_add_str(struct json_writer *w, struct str s)
{
    add_string(w->out, begin_value(w), s, false);
}

void json_add_i64(struct json_writer *w, int64_t v)
{
    before_value(w);
    buf_add_i64(w->out, v);
}

void json_add_u64(struct json_writer *w, uint64_t v)
{
    before_value(w);
    buf_add_u64(w->out, v);
}

void json_add_double(struct json_writer *w, double v)
{
    before_value(w);
    float_add_json(w->out, v);
}

void json_add_bool(struct json_writer *w, bool v)
{
    before_value(w);
    buf_add_str(w->out, v ? STR("true") : STR("false"));
}

void json_add_null(struct json_writer *w)
{
    before_value(w);
    buf_add_str(w->out, STR("null"));
}

void json_add_raw(struct json_writer *w, struct str json)
{
    before_value(w);
    buf_add_str(w->out, json);
}

void json_add_time(struct json_writer *w, int64_t wall_ms)
{
    before_value(w);
    buf_add_char(w->out, '"');
    time_add_rfc3339_ms(w->out, wall_ms);
    buf_add_char(w->out, '"');
}

void json_begin(struct json_writer *w, struct buf *b)
{
    buf_init(b, 0);
    json_writer_init(w, b);
    json_open_object(w);
}

struct str json_end(struct json_writer *w)
{
    json_close_object(w);
    assert(w->depth == 0);
    return buf_str(w->out);
}

void json_key_array(struct json_writer *w, const char *key)
{
    json_key(w, key);
    json_open_array(w);
}

void json_key_object(struct json_writer *w, const char *key)
{
    json_key(w, key);
    json_open_object(w);
}

void json_put_str(struct json_writer *w, const char *key, struct str v)
{
    json_key(w, key);
    json_add_str(w, v);
}

void json_put_i64(struct json_writer *w, const char *key, int64_t v)
{
    json_key(w, key);
    json_add_i64(w, v);
}

void json_put_u64(struct json_writer *w, const char *key, uint64_t v)
{
    json_key(w, key);
    json_add_u64(w, v);
}

void json_put_bool(struct json_writer *w, const char *key, bool v)
{
    json_key(w, key);
    json_add_bool(w, v);
}

void json_put_time(struct json_writer *w, const char *key, int64_t wall_ms)
{
    json_key(w, key);
    json_add_time(w, wall_ms);
}

void json_put_raw(struct json_writer *w, const char *key, struct str json)
{
    json_key(w, key);
    json_add_raw(w, json);
}

void json_add_hex(struct json_writer *w, uint64_t v)
{
    before_value(w);
    buf_add_char(w->out, '"');
    buf_add_hex_u64(w->out, v);
    buf_add_char(w->out, '"');
}

void json_put_all(struct json_writer *w, const struct kv *kv, size_t n)
{
    for (; n > 0; n--, kv++) {
        json_key(w, kv->key);
        switch (kv->kind) {
        case KV_STR:
            json_add_str(w, kv->s);
            break;
        case KV_I64:
            json_add_i64(w, kv->i);
            break;
        case KV_U64:
            json_add_u64(w, kv->u);
            break;
        case KV_BOOL:
            json_add_bool(w, kv->b);
            break;
        case KV_HEX:
            json_add_hex(w, kv->u);
            break;
        case KV_TIME:
            json_add_time(w, kv->i);
            break;
        }
    }
}

void json_quote(struct buf *b, struct str s)
{
    struct json_writer w = {.out = b};

    json_add_str(&w, s);
}
