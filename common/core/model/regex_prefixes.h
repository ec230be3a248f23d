/* Extracts literal strings from a regular expression so that an index can avoid running it on most
 * inputs. For example, `team=~"a|b"` can be indexed under two values and `instance=~"web-1.*"`
 * under a prefix.
 *
 * The analysis is conservative. Every string that matches the pattern (anchored as ^(?:pattern)$,
 * as in regex_new) equals one of the exact literals or starts with one of the prefixes. Groups,
 * classes, quantifiers and escaped punctuation are supported. Patterns with flags, \Q or unbalanced
 * parentheses yield no literals. */
#pragma once

#include "common/base/arena.h"

#define LITERALS_MAX 256
#define LITERAL_SUBSTRING_MIN 2
#define LITERAL_EXPANSIONS_MAX 16

struct literal {
    struct str text; /* Never empty. Allocated in the arena. */
    bool exact;      /* True for a whole value, false for a prefix. */
};

/* Stores the pattern's exact values and prefixes in `ret` and returns their number, at most
 * LITERALS_MAX. Literals that are already covered by a prefix are omitted. Returns 0 if the pattern
 * cannot be analyzed, so it may match anything. */
size_t literals_of(struct str pattern, struct arena *a, struct literal ret[LITERALS_MAX]);

/* Finds literal substrings such that every match contains at least one of them, for example "-db"
 * and "web" for `.*-db|.*web.*`. Each alternative contributes its longest substring, which must
 * have at least LITERAL_SUBSTRING_MIN bytes. Returns the number of substrings, or 0 if the pattern
 * cannot be analyzed. */
size_t literals_any_substring(struct str pattern, struct arena *a, struct str ret[LITERALS_MAX]);
/* Finds literal substrings that must all occur in every match, for example "web-" and ".example"
 * for `.*web-\d+[.]example`. Returns their number, which is 0 if the pattern has a top-level "|" or
 * cannot be analyzed. */
size_t literals_required_substrings(struct str pattern, struct arena *a,
                                    struct str ret[LITERALS_MAX]);
/* Expands the pattern's alternations into separate patterns to pass to
 * literals_required_substrings. For example, `.*(web|db)-1` expands to two patterns. Every match
 * contains all required substrings of at least one expansion.
 *
 * A leading (?i) is stripped and reported in *ret_any_case. Returns the number of expansions, or 0
 * if the pattern cannot be analyzed. */
size_t literals_expand_alternations(struct str pattern, struct arena *a,
                                    struct str ret[LITERAL_EXPANSIONS_MAX], bool *ret_any_case);
