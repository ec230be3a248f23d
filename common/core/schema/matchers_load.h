/* Loads matcher lists from configuration files and writes them back as YAML. */
#pragma once

#include "common/core/model/matcher.h"
#include "common/core/schema/schema.h"

/* Loads a list of strings, each containing one or more matchers, and appends the matchers to *ret.
 * Reports an error for an invalid string, and a warning or note if the two matcher syntaxes
 * disagree about it. */
void matchers_load(struct config_loader *l, const struct yaml_node *node, const char *what,
                   enum matcher_mode mode, struct matchers *ret);

/* The `match`, `match_re` and `matchers` keys of a route or of one side of an inhibition rule.
 * `all` holds the effective matchers. The other members record what was set under each key. */
struct matchers_block {
    struct matchers all;      /* Matchers from all three keys, unsorted. Owns the regexes. */
    struct labels match;      /* Deprecated equality matchers. */
    struct labels match_re;   /* Deprecated regex matchers, as written in the file. */
    struct str_list matchers; /* Each matcher under `matchers`, formatted as a string. */
};

/* Custom field parsers that fill a struct matchers_block using the loader's matcher mode. Patterns
 * from match_re are stored in `all` as ^(?:pattern)$, which is how they appear in route keys. */
void matchers_parse_list(struct config_loader *l, const struct yaml_node *n, void *block);
void matchers_parse_match(struct config_loader *l, const struct yaml_node *n, void *block);
void matchers_parse_match_re(struct config_loader *l, const struct yaml_node *n, void *block);

/* The `shown` and `write` callbacks that write a matchers_block back as YAML. */
bool matchers_shown_list(const void *block);
bool matchers_shown_match(const void *block);
bool matchers_shown_match_re(const void *block);
void matchers_write_list(struct buf *b, unsigned indent, const void *block);
void matchers_write_match(struct buf *b, unsigned indent, const void *block);
void matchers_write_match_re(struct buf *b, unsigned indent, const void *block);

/* Expands to the three schema fields for a struct matchers_block. */
#define MATCHERS_KEYS(prefix, member, what) \
    KEY_AT(prefix##match, member, CUSTOM, \
           "Labels that must have exactly the given values. Deprecated in favor of `" #prefix \
           "matchers`.", \
           .merges_keys = true, .type = "map of strings", .parse = matchers_parse_match, \
           .shown = matchers_shown_match, .write = matchers_write_match), \
        KEY_AT(prefix##match_re, member, CUSTOM, \
               "Labels that must match the given regular expressions. Deprecated in favor of " \
               "`" #prefix "matchers`.", \
               .merges_keys = true, .type = "map of strings", .parse = matchers_parse_match_re, \
               .shown = matchers_shown_match_re, .write = matchers_write_match_re), \
        KEY_AT(prefix##matchers, member, CUSTOM, what, .merges_keys = true, \
               .type = "list of matchers", .parse = matchers_parse_list, \
               .shown = matchers_shown_list, .write = matchers_write_list)

/* Returns whether the label name is valid in the loader's matcher mode. */
bool config_label_name_valid(const struct config_loader *l, struct str name);
