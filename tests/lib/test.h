/* Includes cmocka and the headers that it requires. Adds string assertions that print both values
 * on failure. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/str.h"

#define assert_str_eq(got, want) test_assert_str((got), str_from(want), __FILE__, __LINE__)
/* Asserts that a C string contains, or does not contain, a substring. */
#define assert_contains(text, part) test_assert_part((text), (part), true, __FILE__, __LINE__)
#define assert_lacks(text, part) test_assert_part((text), (part), false, __FILE__, __LINE__)

void test_assert_str(struct str got, struct str want, const char *file, int line);
void test_assert_part(const char *text, const char *part, bool want, const char *file, int line);
