/* Searches for a string in another string, in a list of words or in a constant table. */
#pragma once

#include "common/base/str.h"

/* Returns the index of the first occurrence of `needle`, or s.n if there is none. */
size_t str_find(struct str s, struct str needle);

/* These functions ignore the case of ASCII letters only. */
bool str_starts_nocase(struct str s, struct str prefix);
bool str_ends_nocase(struct str s, struct str suffix);

/* Compares s with a list of C strings, for example STR_IS_ONE_OF(method, "GET", "HEAD"). */
#define STR_IS_ONE_OF(s, ...) str_is_listed((s), (const char *const[]){__VA_ARGS__, NULL}, str_eq)
#define STR_IS_ONE_OF_NOCASE(s, ...) \
    str_is_listed((s), (const char *const[]){__VA_ARGS__, NULL}, str_eq_nocase)
bool str_is_listed(struct str s, const char *const *words, bool (*eq)(struct str, struct str));

/* Returns the first row of the array `table` whose `member` equals s, or NULL if there is none.
 * The member is a C string. */
#define TABLE_FIND(table, member, s) \
    ((__typeof__(&(table)[0]))table_find_row((table), ARRAY_SIZE(table), sizeof((table)[0]), \
                                             offsetof(__typeof__((table)[0]), member), (s)))
const void *table_find_row(const void *table, size_t n, size_t size, size_t offset, struct str s);
