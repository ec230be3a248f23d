#include "common/base/ascii_and_encodings.h"

#include <errno.h>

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

void base64_add(struct buf *b, struct str bytes, bool for_url)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_";

    for (size_t i = 0; i < bytes.n; i += 3) {
        char quad[4];
        uint32_t v = 0;

        for (size_t j = 0; j < 3; j++)
            v = v << 8 | (i + j < bytes.n ? (uint8_t)bytes.p[i + j] : 0);
        for (size_t j = 0; j < 4; j++) {
            uint32_t digit = v >> (18 - 6 * j) & 63;

            quad[j] =
                (char)(i + j > bytes.n ? '=' : letters[digit + (for_url && digit > 61 ? 2 : 0)]);
        }
        buf_add(b, quad, sizeof(quad));
    }
}

static int base64_digit(char c, bool for_url)
{
    if (ascii_is_letter(c))
        return c >= 'a' ? c - 'a' + 26 : c - 'A';
    if (ascii_is_digit(c))
        return c - '0' + 52;
    return c == (for_url ? '-' : '+') ? 62 : c == (for_url ? '_' : '/') ? 63 : -1;
}

bool base64_read(struct buf *b, struct str text, bool for_url, size_t *ret_error_at)
{
    size_t digits = 0, pads = 0, i;
    uint32_t bits = 0;

    for (i = 0; i < text.n; i++) {
        int v = base64_digit(text.p[i], for_url);

        if (text.p[i] == '\n' || text.p[i] == '\r')
            continue;
        if (text.p[i] == '=' && digits % 4 >= 2 && digits % 4 + pads < 4) {
            pads++;
            continue;
        }
        if (v < 0 || pads > 0)
            break;
        bits = bits << 6 | (uint32_t)v;
        if (++digits % 4 != 1)
            buf_add_char(b, (char)(bits >> (4 - digits % 4) % 4 * 2));
    }
    if (ret_error_at != NULL)
        *ret_error_at = i;
    return i == text.n && (digits + pads) % 4 == 0;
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
