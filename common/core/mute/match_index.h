/* Finds the matcher lists that match a label set, in time that depends on the number of labels
 * instead of the number of lists. It is used for silences and inhibition rules.
 *
 * Each list is indexed under the matcher whose buckets are least full when the list is added. The
 * key is the label name plus an equality value, the values of an alternation of literals, or the
 * literal prefixes of a regex (see model/regex_prefixes.h). A search looks up each label once for
 * its exact value and once for each prefix length in use for that name. Lists that have only
 * negations, empty values or regexes without a literal prefix are checked in every search.
 *
 * All matchers of each candidate are then evaluated, so the index affects only speed, never the
 * result. */
#pragma once

#include "common/core/model/matcher.h"

struct match_key {
    uint32_t hash; /* Hash of the label name, text and kind. Collisions only add candidates. */
    uint32_t prefix_bytes; /* Length of the prefix, or 0 for an exact value. */
};

/* Index entry for one matcher list, embedded in the struct that owns the list. The private members
 * must be zero when the entry is added. */
struct match_entry {
    /* Borrowed until the entry is removed. An empty list matches everything. */
    const struct matchers *matchers;
    void *owner;
    uint64_t order; /* Sort key for search results. */
    /* The remaining members are private to the index. */
    /* Label name that the entry is indexed under, or NULL if it is checked in every search. */
    struct match_name *name;
    union {
        struct match_key key;   /* Used if keys_n is 1. */
        struct match_key *keys; /* Owned array, used if keys_n is greater than 1. */
    };
    size_t keys_n;
};

struct match_hits { /* Search results. Must be zero-initialized, and freed with VEC_CLEAR. */
    struct match_entry **v;
    size_t n, cap;
};

struct match_index;

struct match_index *match_index_new(void);
/* Frees the index. All entries must have been removed. */
void match_index_free(struct match_index *ix);

void match_index_add(struct match_index *ix, struct match_entry *e);
/* Removes an entry, which must be in the index. */
void match_index_remove(struct match_index *ix, struct match_entry *e);

/* Returns whether a search should consider the entry. It is called before the entry's matchers are
 * evaluated. */
typedef bool (*match_wanted)(const struct match_entry *e, void *arg);

/* Replaces the contents of *ret with all entries that match `l`, sorted by `order` and without
 * duplicates. `wanted` may be NULL. */
void match_index_find(const struct match_index *ix, struct labels l, match_wanted wanted, void *arg,
                      struct match_hits *ret);

struct match_index_stats {
    size_t entries;
    size_t unkeyed; /* Entries without a key, which are checked in every search. */
};
struct match_index_stats match_index_stats(const struct match_index *ix);
