/* Internal structures of the template engine: template sets, parsed templates, and the execution
 * state that template functions use. Each call of template_render has a separate struct exec. */
#pragma once

#include "common/core/template/template.h"
#include "common/core/template/tree.h"

struct template_set {
    struct arena *arena;
    struct {
        const struct tree **v;
        size_t n, cap;
    } trees;
    uint64_t hash; /* Hash of the names and contents of all added files. */
    struct {
        struct template_warning *v;
        size_t n, cap;
    } warnings;
};

struct template
{
    const struct template_set *set;
    struct arena *arena;
    /* List of trees. The top-level text comes first, followed by its defines. */
    struct tree *trees;
    /* The tree to execute, which is the top-level text or its HTML-escaping copy. */
    const struct tree *root;
};

/* Looks up a named template, first in the defines of `t` and then in its set. An empty define does
 * not hide a template in the set. Returns NULL if there is none. */
const struct tree *template_find_tree(const struct template *t, struct str name);

/* A route label that is being rendered or has been rendered (see exec_route_label). */
struct route_memo {
    struct str name, text;
    bool done;
};

/* Tracks the most recent strings or lists that functions have created, so that they can be extended
 * in place. A template that accumulates data from all alerts in a variable builds each value from
 * the previous one, and the arena keeps every copy until rendering ends. Appending in place avoids
 * those copies, and is safe because existing values never read past their own length. */
struct exec_grown {
    struct {
        void *p;
        size_t n, room; /* Length and capacity in elements. */
    } v[4];
    unsigned next; /* Selects the slot to evict next. */
};

struct exec {
    const struct template *t;
    const struct template_env *env;
    struct arena *arena;
    size_t arena_start;
    struct tv data; /* The data passed to template_render. */
    struct buf *out;
    struct template_limits limits;
    uint64_t steps;
    struct {
        struct str pattern;
        struct regex *compiled;
    } regexes[4]; /* The last regular expressions that were compiled. */
    size_t regexes_compiled;
    bool exhausted; /* True if a limit was exceeded, so rendering fails with -E2BIG. */
    unsigned depth, frames;
    const struct tree *tree; /* The tree being executed. */
    struct exec_vars {
        struct exec_var {
            struct str name;
            struct tv value;
        } * v;
        size_t n, cap;
    } vars;
    struct {
        struct route_memo *v;
        size_t n, cap;
    } memo; /* Cache of rendered route labels, shared by nested renderings. */
    struct exec_grown texts, lists;
    char failure[900]; /* Error message set by tv_fail. */
    struct err *err;
};

/* Copies c->text into the arena as the call's result. Fails if the buffer overflowed. */
MUST_CHECK int exec_return_text(struct tv_call *c);

/* Returns an array in the arena with the `n` elements of `v` followed by the `more_n` elements of
 * `more`. It extends `v` in place if `g` has room for that. */
void *exec_grow(struct exec *x, struct exec_grown *g, const void *v, size_t n, const void *more,
                size_t more_n, size_t size);

/* Converts *t to a location of the tz database by setting the offset and abbreviation that apply at
 * that instant. */
MUST_CHECK int exec_locate(struct tv_call *c, struct str location, struct go_time *t);

/* Gets the value of a route label. If the labels are still templates, the value is rendered first.
 * A cyclic reference between labels is an error. */
MUST_CHECK int exec_route_label(struct tv_call *c, struct str name, struct str *ret);

/* Implements `__tocsin_include NAME DATA`, which returns the output of a template as a string. The
 * default templates use it to escape the output of templates that the user may have redefined. */
MUST_CHECK int exec_include(struct tv_call *c);

/* Internal functions shared by exec.c and eval_expressions.c. */
int exec_fail(struct exec *x, const struct node *at, const char *fmt, ...) PRINTF_LIKE(3, 4);
#ifdef __clang_analyzer__
#define exec_fail(...) err_assume_negative(exec_fail(__VA_ARGS__))
#endif
MUST_CHECK int exec_step(struct exec *x, const struct node *at);
/* Counts other work than visiting nodes, if template_env.work asks for that. */
void exec_charge(struct exec *x, uint64_t steps);
#define EXEC_BYTES_PER_STEP 32
MUST_CHECK int exec_pipe(struct exec *x, struct tv dot, const struct node *pipe, struct tv *ret);
