/* Locale-independent ASCII helpers: character classes, and hexadecimal, base64, base62 and URL
 * encoding. Non-ASCII bytes belong to no character class. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"

static inline bool ascii_is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static inline bool ascii_is_letter(char c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

static inline bool ascii_is_alnum(char c)
{
    return ascii_is_digit(c) || ascii_is_letter(c);
}

/* Matches whitespace as HTML, CSS and RE2 define it, which excludes the vertical tab. */
static inline bool ascii_is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\f' || c == '\r';
}

static inline char ascii_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c | 0x20 : c);
}

/* Returns a NUL-terminated lowercase copy of s. */
struct str ascii_lower_copy(struct str s, struct arena *a);
/* Returns true if s is an HTTP token (RFC 9110 §5.6.2), such as a method or a header name. */
bool ascii_is_token(struct str s);

/* ---- Hexadecimal (output is lowercase, input may use either case) ---- */

/* Returns the digit's value, or -1 if c is not a hex digit. */
MUST_CHECK static inline int hex_digit(char c)
{
    return ascii_is_digit(c)                        ? c - '0'
           : (c | 0x20) >= 'a' && (c | 0x20) <= 'f' ? (c | 0x20) - 'a' + 10
                                                    : -1;
}

void hex_text(const void *p, size_t n, char *ret); /* Writes 2 * n hex digits and a NUL to ret. */
void hex_add(struct buf *b, struct str bytes);
/* Decodes a hex string into the arena. Returns -EINVAL if the input has an odd length or contains a
 * character that is not a hex digit. */
MUST_CHECK int hex_read(struct str hex, struct arena *a, struct str *ret, struct err *err);

/* ---- Base64 with padding (for_url uses - and _ instead of + and /) ---- */

void base64_add(struct buf *b, struct str bytes, bool for_url);
/* Decodes base64 as Go does: line breaks are skipped, padding is required, and unused trailing bits
 * are ignored. Returns false on invalid input, and sets *ret_error_at (which is optional) to the
 * offset of the first invalid byte. */
MUST_CHECK bool base64_read(struct buf *b, struct str text, bool for_url, size_t *ret_error_at);

/* ---- Base62 (only letters and digits, so no part can be mistaken for markup) ---- */

/* Appends the bytes in base62, which is a third shorter than hexadecimal. Encoding takes quadratic
 * time, so use it only for short values such as keys. */
void base62_add(struct buf *b, struct str bytes);
/* Decodes base62 into the arena. Returns -EINVAL if the input is not a valid encoding. */
MUST_CHECK int base62_read(struct str text, struct arena *a, struct str *ret, struct err *err);

/* ---- URL encoding ---- */

/* Percent-encodes every byte except letters, digits, -_.~ and the characters in `also`. If `also`
 * contains a space, spaces are written as +, as in queries and forms. */
void url_escape(struct buf *b, struct str s, const char *also);
/* Decodes a percent-encoded string. Returns false if a % is not followed by two hex digits, and
 * sets *ret_error_at (which is optional) to the offset of that %. */
MUST_CHECK bool url_unescape(struct buf *b, struct str s, bool plus_is_space, size_t *ret_error_at);
