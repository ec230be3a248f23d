#include "common/core/alerts/alert_blocks.h"

#include "common/base/poison.h"
#include "common/base/vec.h"

#include <assert.h>

#define WORD_BITS ((size_t)64)
#define WORDS 3
#define BLOCK_ALERTS (WORDS * WORD_BITS)

struct alert_block {
    TAILQ_ENTRY(alert_block) link; /* in the list of blocks that are not full */
    size_t index, used;
    struct heap_node ends;
    /* The alert that expires at ends.at_ms. NULL if it is unknown, in which case the first expiry
     * may be later. */
    struct alert *first;
    uint64_t taken[WORDS]; /* bitmap of the used elements of `v` */
    struct alert v[BLOCK_ALERTS];
};

void alert_blocks_init(struct alert_blocks *b)
{
    *b = (struct alert_blocks){0};
    TAILQ_INIT(&b->not_full);
}

static void block_free(struct alert_blocks *b, struct alert_block *block)
{
    b->v[block->index] = NULL;
    heap_remove(&b->ends, &block->ends);
    UNPOISON(block->v, sizeof(block->v));
    free(block);
}

void alert_blocks_clear(struct alert_blocks *b)
{
    for (size_t i = 0; i < b->n; i++) {
        if (b->v[i] != NULL)
            block_free(b, b->v[i]);
    }
    VEC_CLEAR(b);
    heap_clear(&b->ends);
}

static void add_block(struct alert_blocks *b)
{
    struct alert_block *block = xmalloc(sizeof(*block));
    size_t i = 0;

    while (i < b->n && b->v[i] != NULL)
        i++;
    if (i == b->n)
        (void)VEC_PUSH(b);
    b->v[i] = block;
    block->index = i;
    block->used = 0;
    block->ends = (struct heap_node){.at_ms = TIME_NEVER};
    block->first = NULL;
    memset(block->taken, 0, sizeof(block->taken));
    POISON(block->v, sizeof(block->v));
    TAILQ_INSERT_HEAD(&b->not_full, block, link);
}

struct alert *alert_blocks_add(struct alert_blocks *b)
{
    struct alert_block *block;
    struct alert *a;
    size_t word = 0, bit;

    if (TAILQ_EMPTY(&b->not_full))
        add_block(b);
    block = TAILQ_FIRST(&b->not_full);
    while (block->taken[word] == UINT64_MAX)
        word++;
    bit = (size_t)__builtin_ctzll(~block->taken[word]);
    block->taken[word] |= UINT64_C(1) << bit;
    if (++block->used == BLOCK_ALERTS)
        TAILQ_REMOVE(&b->not_full, block, link);
    a = &block->v[word * WORD_BITS + bit];
    UNPOISON(a, sizeof(*a));
    *a = (struct alert){.place = (uint32_t)(block->index * BLOCK_ALERTS + word * WORD_BITS + bit),
                        .until_mono_ms = TIME_NEVER};
    return a;
}

void alert_blocks_remove(struct alert_blocks *b, struct alert *a)
{
    struct alert_block *block = b->v[a->place / BLOCK_ALERTS];
    size_t i = a->place % BLOCK_ALERTS;

    assert(a == &block->v[i] && (block->taken[i / WORD_BITS] >> i % WORD_BITS & 1) != 0);
    block->taken[i / WORD_BITS] &= ~(UINT64_C(1) << i % WORD_BITS);
    if (block->first == a)
        block->first = NULL;
    POISON(a, sizeof(*a));
    if (block->used-- == BLOCK_ALERTS)
        TAILQ_INSERT_TAIL(&b->not_full, block, link);
    if (block->used > 0 || TAILQ_FIRST(&b->not_full) == TAILQ_LAST(&b->not_full, alert_block_list))
        return; /* keep an empty block if it is the only one with room, for the next alert */
    TAILQ_REMOVE(&b->not_full, block, link);
    block_free(b, block);
}

/* *place is the number of positions left to scan plus one, so that 0 can identify the first
 * call. */
size_t alert_blocks_next(const struct alert_blocks *b, size_t *place, struct alert **ret, size_t n)
{
    size_t found = 0, left = *place > 0 ? *place - 1 : b->n * BLOCK_ALERTS;

    while (found < n && left > 0) {
        size_t last = left - 1, bit = last % WORD_BITS;
        struct alert_block *block = b->v[last / BLOCK_ALERTS];
        uint64_t taken = block != NULL ? block->taken[last % BLOCK_ALERTS / WORD_BITS] : 0;

        /* drop the higher positions, which have already been scanned */
        taken <<= WORD_BITS - 1 - bit;
        if (taken == 0) {
            left -= bit + 1;
            continue;
        }
        left -= (size_t)__builtin_clzll(taken) + 1;
        ret[found] = &block->v[left % BLOCK_ALERTS];
        __builtin_prefetch(ret[found++]);
    }
    *place = left + 1;
    return found;
}

/* ---- expiry ---- */

void alert_blocks_set_end(struct alert_blocks *b, struct alert *a, int64_t until_mono_ms)
{
    struct alert_block *block = b->v[a->place / BLOCK_ALERTS];

    a->until_mono_ms = until_mono_ms;
    if (until_mono_ms < block->ends.at_ms) {
        block->first = a;
        heap_set(&b->ends, &block->ends, until_mono_ms);
    } else if (block->first == a && until_mono_ms > block->ends.at_ms) {
        block->first = NULL;
    }
}

static void find_first_expiry(struct alert_blocks *b, struct alert_block *block)
{
    int64_t least = TIME_NEVER;

    for (size_t word = 0; word < WORDS; word++) {
        for (uint64_t taken = block->taken[word]; taken != 0; taken &= taken - 1) {
            struct alert *a = &block->v[word * WORD_BITS + (size_t)__builtin_ctzll(taken)];

            if (a->until_mono_ms < least) {
                least = a->until_mono_ms;
                block->first = a;
            }
        }
    }
    if (least == TIME_NEVER)
        heap_remove(&b->ends, &block->ends);
    else if (least != block->ends.at_ms)
        heap_set(&b->ends, &block->ends, least);
    block->ends.at_ms = least;
}

/* Only blocks whose heap key is at most by_mono_ms are rescanned. */
struct alert *alert_blocks_first_end(struct alert_blocks *b, int64_t by_mono_ms)
{
    struct heap_node *node;

    while ((node = heap_first(&b->ends)) != NULL && node->at_ms <= by_mono_ms) {
        struct alert_block *block = CONTAINER_OF(node, struct alert_block, ends);

        if (block->first != NULL)
            return block->first;
        find_first_expiry(b, block);
    }
    return NULL;
}

int64_t alert_blocks_next_end_ms(struct alert_blocks *b)
{
    const struct alert *a = alert_blocks_first_end(b, TIME_NEVER);

    return a != NULL ? a->until_mono_ms : TIME_NEVER;
}
