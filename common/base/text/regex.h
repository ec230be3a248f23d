/* A C wrapper around RE2. Matching takes linear time, uses limited memory and never logs.
 *
 * Patterns are UTF-8 and use Go's syntax, so `(?<name>` is rewritten to `(?P<name>`, `\C` is
 * rejected and `\z` is passed through. Simple patterns (see regex_fast_check.h) are compiled lazily
 * on first use, so only one thread at a time may use a regex. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/str.h"

struct regex;

#define REGEX_BYTES_MAX KIB(256)
/* The start of the error message for a pattern with invalid syntax. */
#define REGEX_INVALID_PREFIX "invalid regular expression: "

/* Compiles the pattern as ^(?:pattern)$, so that it must match the whole string, as in
 * Alertmanager's matchers. A dot does not match a newline.
 *
 * A very long pattern, such as a generated list of thousands of names, is split at its top-level
 * alternatives. Compiling it in one piece would need too much memory and quadratic time. */
MUST_CHECK int regex_new(struct str pattern, struct regex **ret, struct err *err);
/* Returns true if the pattern compiles only because it closes the group that regex_new puts around
 * it, as db)|(web does. Such a pattern is not fully anchored, so it can match part of a string. */
bool regex_escapes_anchors(struct str pattern);
/* Returns the number of instructions of the compiled pattern, which determines the time and memory
 * that compiling takes. A character needs about one and a dot nine, but a short pattern with a
 * repeated class, such as \pL{300}, needs 350,000. Returns 0 for NULL and for a simple pattern. */
size_t regex_size(const struct regex *r);
void regex_free(struct regex *r);
bool regex_match(const struct regex *r, struct str text);

/* Compiles the pattern without anchors, as Go's regexp package does, so regex_match finds a match
 * anywhere in the string. */
MUST_CHECK int regex_new_search(struct str pattern, struct regex **ret, struct err *err);

/* Appends `text` to b with all matches replaced, like Go's Regexp.ReplaceAllString. The regex must
 * come from regex_new_search. Matches are found from left to right and do not overlap, and an empty
 * match directly after another match is ignored. Stops when b is full.
 *
 * In the replacement, $1, ${1}, $name and ${name} expand to a group, or to "" if there is no such
 * group, and $$ expands to a dollar sign. A name without braces is the longest run of ASCII
 * letters, digits and underscores. */
void regex_replace_all(const struct regex *r, struct str text, struct str replacement,
                       struct buf *b);

/* A set of regexes from regex_new that are matched together by one lazily built automaton. The
 * automaton's memory is limited. Regexes that do not fit or cannot share an automaton are matched
 * individually, which is slower but gives the same results. The set borrows the regexes until it is
 * freed. */
struct regex_set;

struct regex_set *regex_set_new(const struct regex *const *v, size_t n);
void regex_set_free(struct regex_set *s); /* s may be NULL. */
/* Sets *ret to the indexes of the matching regexes, in ascending order and allocated in the arena.
 * Returns the number of matches. */
size_t regex_set_match(const struct regex_set *s, struct str text, struct arena *a, size_t **ret);
