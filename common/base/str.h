/* A borrowed string: a pointer and a length, passed by value and not necessarily NUL-terminated. It
 * is valid only as long as the memory it points to. An empty string may have p == NULL. */
#pragma once

#include "common/base/base.h"

#include <string.h>

struct str {
    const char *p;
    size_t n;
};

#define STR_FMT "%.*s"
#define STR_ARG(s) (int)(s).n, (s).p
#define STR(literal) ((struct str){.p = "" literal, .n = sizeof(literal) - 1})
#define STR_INIT(literal) \
    { \
        .p = "" literal, .n = sizeof(literal) - 1 \
    } /* For static initializers. */
#define STR_EMPTY ((struct str){.p = "", .n = 0})

/* Wraps a C string without copying it. NULL gives the empty string. */
static inline struct str str_from(const char *cstring)
{
    return (struct str){.p = cstring, .n = cstring != NULL ? strlen(cstring) : 0};
}

/* Returns the substring [from, to). Both indexes are clamped to the length of s. */
static inline struct str str_sub(struct str s, size_t from, size_t to)
{
    if (to > s.n)
        to = s.n;
    if (from > to)
        from = to;
    return (struct str){.p = from > 0 ? s.p + from : s.p,
                        .n = to - from}; /* NULL + 0 is undefined behavior. */
}

static inline bool str_eq(struct str a, struct str b)
{
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}

static inline bool str_eq_c(struct str a, const char *b)
{
    return str_eq(a, str_from(b));
}

/* Compares bytewise, like strcmp. A prefix sorts before the longer string. */
int str_cmp(struct str a, struct str b);
bool str_eq_nocase(struct str a, struct str b); /* Ignores the case of ASCII letters only. */
bool str_starts(struct str s, struct str prefix);
bool str_ends(struct str s, struct str suffix);
bool str_contains(struct str s, struct str needle);
/* Returns the index of the first c, or s.n if there is none. */
size_t str_find_char(struct str s, char c);
/* Returns the index of the first byte at or after `from` that is in `chars`, or s.n. */
size_t str_find_any(struct str s, size_t from, const char *chars);
bool str_is_among(struct str s, const struct str *v, size_t n);
/* Removes the first byte of *s and returns true if that byte is c. */
bool str_consume(struct str *s, char c);
/* Copies s to a buffer as a C string, and truncates it if necessary. */
void str_copy(char *to, size_t size, struct str s);
struct str str_trim(struct str s); /* Strips ASCII whitespace from both ends. */
/* Sets *ret_head to the part of *rest before the first `sep`, and advances *rest past the
 * separator. Returns false if there are no parts left (rest->p == NULL). */
bool str_split(struct str *rest, char sep, struct str *ret_head);

/* These functions parse the whole string as a number. They reject whitespace and overflow, and
 * str_to_u64 also rejects a sign. On failure they return false and leave *ret unchanged. */
MUST_CHECK bool str_to_u64(struct str s, uint64_t *ret);
MUST_CHECK bool str_to_i64(struct str s, int64_t *ret);
MUST_CHECK bool str_to_hex_u64(struct str s, uint64_t *ret); /* Requires exactly 16 hex digits. */
