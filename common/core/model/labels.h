/* Label sets. The labels in a set are sorted by name in byte order, names are unique, and no value
 * is empty. struct labels is a value type that borrows its array and strings. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"

struct json_writer;

struct label {
    struct str name, value;
};

struct labels {
    const struct label *v;
    size_t n;
};

#define LABELS_EACH(labels, it) \
    for (const struct label *it = (labels)->v; it != NULL && it < (labels)->v + (labels)->n; it++)

/* Returns the label's value, or "" if the label is absent. This is unambiguous because a set never
 * contains an empty value. */
struct str labels_get(struct labels l, struct str name);
bool labels_eq(struct labels a, struct labels b);

/* These functions implement Alertmanager's sort orders. labels_cmp orders label sets by number of
 * labels, then by name and value. labels_cmp_alert orders the alerts in a group by `job`, then by
 * `instance`, then by labels_cmp. An alert that has the label sorts before one that lacks it. */
int labels_cmp(struct labels a, struct labels b);
int labels_cmp_alert(struct labels a, struct labels b);
/* Compares two `job` or two `instance` values as labels_cmp_alert does. "" sorts last. */
int labels_cmp_empty_last(struct str a, struct str b);

/* Sorts the labels in place, removes those with empty values and returns the new count. If a name
 * occurs more than once, the last occurrence wins. */
size_t labels_sort(struct label *v, size_t n);
size_t labels_sort_all(struct label *v, size_t n); /* Like labels_sort, but keeps empty values. */

/* Returns the Prometheus fingerprint, which is FNV-1a over each name and value, each followed by
 * the byte 0xFF. */
uint64_t labels_fingerprint(struct labels l);
/* labels_fingerprints hashes this many label sets in one call, about twice as fast as calling
 * labels_fingerprint on each. */
#define LABELS_BATCH_SIZE 4
void labels_fingerprints(const struct labels l[LABELS_BATCH_SIZE], uint64_t ret[LABELS_BATCH_SIZE]);
/* Returns the alert hash used in the notification log, which is xxHash64 over the same bytes as
 * labels_fingerprint. */
uint64_t labels_xxh64(struct labels l);

/* Copies the array and the strings into the arena. Each copied string is NUL-terminated. */
struct labels labels_copy(struct arena *a, struct labels l);
/* Like labels_copy, but copies into the given buffer, which must be pointer-aligned and hold
 * labels_copy_bytes(l) bytes. */
struct labels labels_copy_to(void *buffer, struct labels l);
size_t labels_copy_bytes(struct labels l);
/* Returns a copy of `l` with the label added or replaced, or removed if `value` is "". Only the
 * array is allocated. The strings are borrowed. */
struct labels labels_with(struct arena *a, struct labels l, struct str name, struct str value);

/* Appends the set as {n1="v1", n2="v2"} with Go-style quoting, or {} if it is empty. */
void labels_add_text(struct buf *b, struct labels l);
/* These functions write the set as {"n1":"v1","n2":"v2"}. labels_add_json writes a JSON value, and
 * labels_put_json writes an object member named `key`. */
void labels_add_json(struct json_writer *w, struct labels l);
void labels_put_json(struct json_writer *w, const char *key, struct labels l);

bool label_name_valid_classic(struct str name); /* Must match [a-zA-Z_][a-zA-Z0-9_]*. */
bool label_name_valid_utf8(struct str name);
