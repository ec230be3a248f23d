/* YAML as a tree with line numbers, over libyaml's event API. The first document only; of what
 * follows it is only known that it is there. libyaml is quadratic on hostile nesting, so the parse
 * ends at the first event that is too deep: libyaml looks ahead at most 1 KiB, so what it does
 * beyond that depth is bounded. A scan of the text beforehand could not know brackets in block
 * scalars from flow collections. Anchors and aliases are resolved by copying, within the bounds on
 * nodes and depth. Duplicate keys are a mistake, as in Go's strict decoder. Text is UTF-8, or
 * UTF-16 with a byte order mark.
 *
 * Merge keys (<<) have two rules. In files that Alertmanager and Prometheus read as well they work
 * in the order of the file, as in yaml.v2: one behind a key replaces its value; what is replaced is
 * kept, for what Go's decoder adds to. In files of our own they work as YAML says: a key that is
 * written out stands, wherever it is. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define YAML_BYTES_MAX MIB(4)
#define YAML_DEPTH_MAX 64
#define YAML_NODES_MAX 1000000
#define YAML_LOOSE_NODES_MAX \
    250000 /* some 10,000 alerts as JSON; read in a fraction of a second \
            */

enum yaml_kind { YAML_NULL, YAML_SCALAR, YAML_LIST, YAML_MAP };

struct yaml_node {
    enum yaml_kind kind;
    int line;        /* 1-based */
    struct str text; /* YAML_SCALAR and YAML_NULL: as written; NUL-terminated */
    bool quoted;     /* YAML_SCALAR: quoted, block style or !!str, hence always a string */
    const char *tag; /* YAML_SCALAR, YAML_NULL: in full, "tag:yaml.org,2002:int"; or NULL */
    struct yaml_node **items; /* YAML_LIST; YAML_MAP: the values */
    struct str *keys;         /* YAML_MAP: in file order */
    int *key_lines;
    bool
        *key_texts; /* YAML_MAP: whether the key is a text and no number, bool or null; NULL: all */
    size_t n;
    int next_line; /* of the root: where a second document begins; 0: there is none */
    /* YAML_MAP: a map of what << replaced or a key behind it did, the oldest first; keys may
     * repeat. NULL: nothing. */
    struct yaml_node *replaced;
};

/* The tree lies in the arena. All mistakes found are added to m; with any, -EINVAL. An empty
 * document is a YAML_NULL. */
MUST_CHECK int yaml_parse(struct str text, struct arena *a, struct yaml_node **ret,
                          struct mistakes *m);
/* The same for files of our own. */
MUST_CHECK int yaml_parse_own(struct str text, struct arena *a, struct yaml_node **ret,
                              struct mistakes *m);

/* The same for what a template has made of a text, read as Go's decoder reads it when it is not
 * strict: of equal keys the last counts; keys that are no texts are dropped with their values
 * (there is no JSON for them); what lies behind the first node is not looked at, but for the tokens
 * that could make it a key. !!binary is decoded. -EINVAL when it is no YAML, or has more than
 * YAML_BYTES_MAX bytes or YAML_LOOSE_NODES_MAX values, or is nested deeper than depth_max. */
MUST_CHECK int yaml_parse_loose(struct str text, size_t depth_max, struct arena *a,
                                struct yaml_node **ret);

/* NULL when absent or when `map` is no YAML_MAP. */
const struct yaml_node *yaml_find(const struct yaml_node *map, const char *key);
bool yaml_is_true(const struct yaml_node *n); /* YAML 1.1's true yes on y, unquoted */
bool yaml_is_bool(const struct yaml_node *n);
