/* Parses YAML into a tree with line numbers, using libyaml's event API. Input is UTF-8, or UTF-16
 * with a byte order mark. Only the first document is parsed, but the position of a second one is
 * recorded. Aliases are resolved by copying, within the limits on node count and depth. Duplicate
 * keys are an error, as in Go's strict decoder.
 *
 * libyaml takes quadratic time on maliciously nested input, so parsing stops at the first event
 * that is too deep. This limits the work, because libyaml looks ahead at most 1 KiB. Scanning the
 * text beforehand would not work, because a scan cannot distinguish brackets in block scalars from
 * flow collections.
 *
 * Merge keys (<<) have two modes. In files that Alertmanager or Prometheus also read, they apply in
 * file order, as in yaml.v2, so a merge after a key replaces that key's value. The replaced values
 * are kept, because Go's decoder adds to some values instead of overwriting them. In files that
 * only tocsin reads, merges follow the YAML specification, so an explicit key always wins. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define YAML_BYTES_MAX MIB(4)
#define YAML_DEPTH_MAX 64
#define YAML_NODES_MAX 1000000
/* About 10,000 alerts as JSON, which parse in under a second. */
#define YAML_LOOSE_NODES_MAX 250000

enum yaml_kind { YAML_NULL, YAML_SCALAR, YAML_LIST, YAML_MAP };

struct yaml_node {
    enum yaml_kind kind;
    int line;        /* 1-based line number. */
    struct str text; /* NUL-terminated text of a YAML_SCALAR or YAML_NULL, as written. */
    /* True if a YAML_SCALAR is quoted, in block style, or tagged !!str or !!binary, which makes it
     * a string. */
    bool quoted;
    /* Full tag of a YAML_SCALAR or YAML_NULL, such as "tag:yaml.org,2002:int". NULL if it has
     * none. */
    const char *tag;
    struct yaml_node **items; /* Elements of a YAML_LIST, or values of a YAML_MAP. */
    struct str *keys;         /* Keys of a YAML_MAP, in file order. */
    int *key_lines;
    /* For each key of a YAML_MAP, true if it is a string rather than a number, bool or null. If the
     * array is NULL, all keys are strings. */
    bool *key_is_string;
    size_t n;
    /* In the root node, the line where a second document begins, or 0 if there is none. */
    int next_line;
    /* The entries of a YAML_MAP that were overridden by a merge (<<) or by a key after a merge, as
     * a map with the oldest entry first. Keys may repeat. NULL if nothing was overridden. */
    struct yaml_node *replaced;
};

/* Parses YAML into a tree in the arena, with yaml.v2's rules for merge keys. Adds all errors to m,
 * and returns -EINVAL if there are any. An empty document gives a YAML_NULL. */
MUST_CHECK int yaml_parse(struct str text, struct arena *a, struct yaml_node **ret,
                          struct error_list *m);
/* Works like yaml_parse, but merge keys follow the YAML specification. Use it for files that only
 * tocsin reads. */
MUST_CHECK int yaml_parse_standard(struct str text, struct arena *a, struct yaml_node **ret,
                                   struct error_list *m);

/* Parses the output of a template, as Go's decoder does in non-strict mode. The last of several
 * duplicate keys wins. Entries whose key is not a string are dropped, because JSON cannot represent
 * them. Input after the first node is ignored, except for tokens that could turn that node into a
 * key. !!binary values are decoded.
 *
 * Returns -EINVAL if the input is not YAML, exceeds YAML_BYTES_MAX bytes or YAML_LOOSE_NODES_MAX
 * values, or is nested deeper than depth_max. */
MUST_CHECK int yaml_parse_loose(struct str text, size_t depth_max, struct arena *a,
                                struct yaml_node **ret);

/* Returns the value for the key, or NULL if the key is missing or `map` is not a YAML_MAP. */
const struct yaml_node *yaml_find(const struct yaml_node *map, const char *key);
/* Returns true for an unquoted true, yes, on or y, as in YAML 1.1. */
bool yaml_is_true(const struct yaml_node *n);
bool yaml_is_bool(const struct yaml_node *n);
