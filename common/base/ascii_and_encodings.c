#include "common/base/ascii_and_encodings.h"

#include <errno.h>
#include <openssl/evp.h>

struct str ascii_lower_copy(struct str s, struct arena *a)
{
    char *p = arena_alloc(a, s.n + 1);

    for (size_t i = 0; i < s.n; i++)
        p[i] = ascii_lower(s.p[i]);
    return (struct str){.p = p, .n = s.n};
}

bool ascii_is_token(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!ascii_is_alnum(s.p[i]) &&
            (s.p[i] == '\0' || strchr("!#$%&'*+-.^_`|~", s.p[i]) == NULL))
            return false;
    }
    return s.n > 0;
}

/* ---- Hexadecimal ---- */

void hex_text(const void *p, size_t n, char *ret)
{
    static const char digits[] = "0123456789abcdef";
    const uint8_t *bytes = p;

    for (size_t i = 0; i < n; i++) {
        ret[2 * i] = digits[bytes[i] >> 4];
        ret[2 * i + 1] = digits[bytes[i] & 15];
    }
    ret[2 * n] = '\0';
}

void hex_add(struct buf *b, struct str bytes)
{
    char text[3];

    for (size_t i = 0; i < bytes.n; i++) {
        hex_text(bytes.p + i, 1, text);
        buf_add(b, text, 2);
    }
}

int hex_read(struct str hex, struct arena *a, struct str *ret, struct err *err)
{
    char *p = arena_alloc(a, hex.n / 2);

    for (size_t i = 0; i + 1 < hex.n; i += 2) {
        int high = hex_digit(hex.p[i]), low = hex_digit(hex.p[i + 1]);

        if (high < 0 || low < 0)
            return err_set(err, -EINVAL, "invalid hexadecimal digit");
        p[i / 2] = (char)(high << 4 | low);
    }
    if (hex.n % 2 != 0)
        return err_set(err, -EINVAL, "odd number of hexadecimal digits");
    *ret = (struct str){.p = p, .n = hex.n / 2};
    return 0;
}

/* ---- Base62 ---- */

static const char digits62[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/* Encodes the bytes as one big-endian number. A 1 byte is prepended to preserve leading zeros. */
void base62_add(struct buf *b, struct str bytes)
{
    struct arena *a = arena_new(0);
    size_t n = bytes.n + 1, digits_n = 0;
    uint8_t *v = ARENA_ARRAY(a, uint8_t, n);
    char *digits = ARENA_ARRAY(a, char, 2 * n); /* Least significant digit first. */

    v[0] = 1;
    if (bytes.n > 0)
        memcpy(v + 1, bytes.p, bytes.n);
    for (size_t first = 0; first < n;) {
        unsigned rest = 0;

        for (size_t i = first; i < n; i++) {
            rest = rest << 8 | v[i];
            v[i] = (uint8_t)(rest / 62);
            rest %= 62;
        }
        digits[digits_n++] = digits62[rest];
        while (first < n && v[first] == 0)
            first++;
    }
    while (digits_n > 0)
        buf_add_char(b, digits[--digits_n]);
    arena_free(a);
}

int base62_read(struct str text, struct arena *a, struct str *ret, struct err *err)
{
    uint8_t *v = ARENA_ARRAY(a, uint8_t, text.n + 1); /* Least significant byte first. */
    size_t n = 0;

    for (size_t i = 0; i < text.n; i++) {
        const char *digit = memchr(digits62, text.p[i], sizeof(digits62) - 1);
        unsigned rest = digit != NULL ? (unsigned)(digit - digits62) : 0;

        if (digit == NULL)
            return err_set(err, -EINVAL,
                           "invalid base62 text: only letters and digits are allowed");
        for (size_t k = 0; k < n || rest > 0; k++) {
            rest += k < n ? v[k] * 62U : 0;
            v[k] = (uint8_t)rest;
            rest >>= 8;
            n += k == n;
        }
    }
    if (n == 0 || v[n - 1] != 1)
        return err_set(err, -EINVAL, "invalid base62 text: the value is incomplete");
    n--;
    for (size_t i = 0; i < n / 2; i++) {
        uint8_t last = v[n - 1 - i];

        v[n - 1 - i] = v[i];
        v[i] = last;
    }
    *ret = (struct str){.p = (const char *)v, .n = n};
    return 0;
}

/* ---- Base64 ---- */

/* The amount that is passed to OpenSSL in one call. Only the last chunk can have padding. */
#define CHUNK_BYTES 96
#define CHUNK_CHARACTERS 128

/* Translates a character between the standard alphabet, which OpenSSL uses, and the URL alphabet.
 * It works in both directions. */
static char swap_alphabet(char c)
{
    return (char)(c == '+' ? '-' : c == '-' ? '+' : c == '/' ? '_' : c == '_' ? '/' : c);
}

void base64_add(struct buf *b, struct str bytes, bool for_url)
{
    char text[CHUNK_CHARACTERS + 1];

    for (size_t i = 0; i < bytes.n; i += CHUNK_BYTES) {
        struct str chunk = str_sub(bytes, i, i + CHUNK_BYTES);
        int n = EVP_EncodeBlock((uint8_t *)text, (const uint8_t *)chunk.p, (int)chunk.n);

        for (int k = 0; for_url && k < n; k++)
            text[k] = swap_alphabet(text[k]);
        buf_add(b, text, (size_t)n);
    }
}

static void decode_chunk(struct buf *b, const uint8_t *chunk, size_t n, size_t pads)
{
    uint8_t bytes[CHUNK_BYTES];

    (void)EVP_DecodeBlock(bytes, chunk, (int)n);
    buf_add(b, bytes, n / 4 * 3 - pads);
}

/* The loop validates the text, because OpenSSL accepts misplaced padding and reports no offset. */
bool base64_read(struct buf *b, struct str text, bool for_url, size_t *ret_error_at)
{
    uint8_t chunk[CHUNK_CHARACTERS];
    size_t n = 0, pads = 0, i;

    for (i = 0; i < text.n; i++) {
        char c = (char)(for_url ? swap_alphabet(text.p[i]) : text.p[i]);

        if (c == '\n' || c == '\r')
            continue;
        if (c == '=' && n % 4 >= 2)
            pads++;
        else if (pads > 0 || !(ascii_is_alnum(c) || c == '+' || c == '/'))
            break;
        chunk[n++] = (uint8_t)c;
        if (n == sizeof(chunk)) {
            decode_chunk(b, chunk, n, pads);
            n = 0;
        }
    }
    if (ret_error_at != NULL)
        *ret_error_at = i;
    if (i < text.n || n % 4 != 0)
        return false;
    if (n > 0)
        decode_chunk(b, chunk, n, pads);
    return true;
}

/* ---- URL encoding ---- */

void url_escape(struct buf *b, struct str s, const char *also)
{
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];

        if (ascii_is_alnum(c) || (c != '\0' && strchr("-_.~", c) != NULL))
            buf_add_char(b, c);
        else if (c != '\0' && strchr(also, c) != NULL)
            buf_add_char(b, (char)(c == ' ' ? '+' : c));
        else
            buf_add_fmt(b, "%%%02X", (uint8_t)c);
    }
}

bool url_unescape(struct buf *b, struct str s, bool plus_is_space, size_t *ret_error_at)
{
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];

        if (c == '%') {
            int high = i + 2 < s.n ? hex_digit(s.p[i + 1]) : -1;
            int low = i + 2 < s.n ? hex_digit(s.p[i + 2]) : -1;

            if (high < 0 || low < 0) {
                if (ret_error_at != NULL)
                    *ret_error_at = i;
                return false;
            }
            c = (char)(high << 4 | low);
            i += 2;
        } else if (c == '+' && plus_is_space) {
            c = ' ';
        }
        buf_add_char(b, c);
    }
    return true;
}
