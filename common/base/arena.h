/* An arena allocator for one unit of work, such as an engine step, a request or a loaded
 * configuration. The arena owns everything allocated from it, and arena_reset or arena_free
 * releases all of it together. Individual allocations cannot be freed. */
#pragma once

#include "common/base/str.h"

struct arena;

/* Creates an arena. If block_bytes is 0, the block size is 16 KiB. */
struct arena *arena_new(size_t block_bytes);
void arena_free(struct arena *a);
void arena_reset(struct arena *a); /* Frees all allocations, but keeps up to one block for reuse. */
/* Returns the number of bytes allocated since the last reset, for use in limits and metrics. */
size_t arena_bytes(const struct arena *a);

/* Returns n zeroed bytes, aligned for any type. The pointer is valid even if n is 0. */
void *arena_alloc(struct arena *a, size_t n);
/* Works like arena_alloc, but leaves the memory uninitialized. */
void *arena_alloc_raw(struct arena *a, size_t n);
#define ARENA_NEW(a, type) ((type *)arena_alloc((a), sizeof(type)))
#define ARENA_ARRAY(a, type, count) ((type *)arena_alloc_array((a), (count), sizeof(type)))
/* Returns a zeroed array. Aborts if count * size overflows. */
void *arena_alloc_array(struct arena *a, size_t count, size_t size);

/* Frees the arena automatically when the variable goes out of scope:
 *     struct arena *a CLEARED_ARENA = arena_new(0); */
#define CLEARED_ARENA __attribute__((cleanup(arena_free_at)))
static inline void arena_free_at(struct arena **a)
{
    arena_free(*a);
}

struct str arena_str(struct arena *a, struct str s); /* Returns a NUL-terminated copy of s. */
/* Returns a NUL-terminated string formatted as by printf. */
struct str arena_fmt(struct arena *a, const char *fmt, ...) PRINTF_LIKE(2, 3);
