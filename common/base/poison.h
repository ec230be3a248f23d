/* Macros that mark reserved but unallocated memory as poisoned, so that AddressSanitizer reports
 * any access to it. They do nothing in other builds. */
#pragma once

#if __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#define POISONS 1
#define POISON(p, n) ASAN_POISON_MEMORY_REGION((p), (n))
#define UNPOISON(p, n) ASAN_UNPOISON_MEMORY_REGION((p), (n))
#else
#define POISONS 0
#define POISON(p, n) ((void)(p), (void)(n))
#define UNPOISON(p, n) ((void)(p), (void)(n))
#endif
