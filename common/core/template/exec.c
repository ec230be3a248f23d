/* Executes a parsed template by walking its tree, and enforces the rendering limits. Expressions
 * are evaluated in eval_expressions.c. */
#include "common/core/template/exec.h"

#include "common/base/text/regex.h"
#include "common/base/vec.h"
#include "common/core/template/format.h"

#include <assert.h>

#define LONG_TEXT 1024 /* Strings shorter than this are copied instead of extended in place. */
/* Maximum nesting of node lists across all template calls, to protect the C stack. */
#define FRAMES_MAX 6000

/* Results of the walk functions in addition to 0 and negative errno values. */
enum { WALK_BREAK = 1, WALK_CONTINUE = 2 };

static int walk_list(struct exec *x, struct tv dot, const struct node_list *l);

int(exec_fail)(struct exec *x, const struct node *at, const char *fmt, ...)
{
    struct str name = x->tree->name, source = x->tree->source;
    struct str what = at != NULL ? str_sub(source, at->pos, at->end) : STR_EMPTY;
    char text[900];
    size_t line, column;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    tree_position(source, at != NULL ? at->pos : 0, &line, &column);
    return err_set(x->err, -EINVAL,
                   "template: " STR_FMT ":%zu:%zu: executing \"" STR_FMT "\" at <" STR_FMT
                   "%s>: %s",
                   STR_ARG(x->tree->file), line, column, STR_ARG(name),
                   STR_ARG(str_sub(what, 0, 20)), what.n > 20 ? "..." : "", text);
}

static int check_limits(struct exec *x, const struct node *at)
{
    if (++x->steps > x->limits.steps)
        return exec_fail(x, at, "exceeded the maximum of %llu execution steps",
                         (unsigned long long)x->limits.steps);
    if (arena_bytes(x->arena) - x->arena_start > x->limits.memory_bytes)
        return exec_fail(x, at, "exceeded the memory limit of %zu bytes", x->limits.memory_bytes);
    if (x->out->overflow)
        return exec_fail(x, at, "exceeded the output limit of %zu bytes", x->limits.output_bytes);
    return 0;
}

void exec_charge(struct exec *x, uint64_t steps)
{
    if (x->env->work != NULL)
        x->steps += steps;
}

int exec_step(struct exec *x, const struct node *at)
{
    int rc = check_limits(x, at);

    x->exhausted = x->exhausted || rc < 0;
    return rc;
}

void *exec_grow(struct exec *x, struct exec_grown *g, const void *v, size_t n, const void *more,
                size_t more_n, size_t size)
{
    size_t all = n + more_n, i = 0;
    bool known;
    char *p;

    while (i < ARRAY_SIZE(g->v) && !(g->v[i].p == v && g->v[i].n == n))
        i++;
    known = n > 0 && i < ARRAY_SIZE(g->v);
    if (!known)
        i = g->next++ % ARRAY_SIZE(g->v);
    if (!known || all > g->v[i].room) {
        g->v[i].room = known ? 2 * all : all;
        p = arena_alloc_raw(x->arena, (g->v[i].room + 1) * size);
        if (n > 0)
            memcpy(p, v, n * size);
        g->v[i].p = p;
    }
    p = g->v[i].p;
    if (more_n > 0)
        memcpy(p + n * size, more, more_n * size);
    g->v[i].n = all;
    return p;
}

/* Copies `s` into the arena. If `s` is long and starts with a recently created string, that string
 * is extended in place instead. */
static struct str store_string(struct exec *x, struct str s)
{
    struct str begin = STR_EMPTY;
    char *p;

    if (s.n < LONG_TEXT)
        return arena_str(x->arena, s);
    for (size_t i = 0; i < ARRAY_SIZE(x->texts.v); i++) {
        struct str known = {.p = x->texts.v[i].p, .n = x->texts.v[i].n};

        if (known.n > begin.n && str_starts(s, known))
            begin = known;
    }
    p = exec_grow(x, &x->texts, begin.p, begin.n, s.p + begin.n, s.n - begin.n, 1);
    p[s.n] = '\0';
    return (struct str){.p = p, .n = s.n};
}

int exec_return_text(struct tv_call *c)
{
    if (c->text.overflow) {
        c->x->exhausted = true;
        return tv_fail(c, "result is too long");
    }
    c->ret = tv_str(store_string(c->x, buf_str(&c->text)));
    return 0;
}

static int walk_if(struct exec *x, struct tv dot, const struct node *n)
{
    size_t vars_n = x->vars.n;
    struct tv v;
    int rc = exec_pipe(x, dot, n->pipe, &v);

    if (rc == 0 && tv_truth(v))
        rc = walk_list(x, n->kind == NODE_WITH ? v : dot, n->list);
    else if (rc == 0 && n->other != NULL)
        rc = walk_list(x, dot, n->other);
    x->vars.n = vars_n;
    return rc;
}

/* Runs one iteration of a range. `mark` is the number of variables in scope, and the last of them
 * are the ones that the range declares. */
static int iterate(struct exec *x, const struct node *n, size_t mark, struct tv key,
                   struct tv element)
{
    const struct node *pipe = n->pipe;
    size_t count = pipe->decl_n;
    int rc = exec_step(x, n);

    if (rc < 0)
        return rc;
    for (size_t i = 0; i < count; i++) {
        struct tv v = count == 2 && i == 0 ? key : element;

        if (!pipe->assign) {
            x->vars.v[mark - count + i].value = v;
            continue;
        }
        for (size_t j = mark; j-- > 0;) {
            if (str_eq(x->vars.v[j].name, pipe->decl[i])) {
                x->vars.v[j].value = v;
                break;
            }
        }
    }
    rc = walk_list(x, element, n->list);
    x->vars.n = mark;
    return rc == WALK_CONTINUE ? 0 : rc;
}

/* Returns the number of iterations, or -1 if `v` cannot be iterated. */
static int64_t range_count(struct tv v)
{
    switch (tv_kind(v)) {
    case TV_NONE:
    case TV_NIL:
        return 0;
    case TV_INT:
        return v.i < 0 ? 0 : v.i;
    case TV_LIST:
    case TV_MAP:
        return (int64_t)tv_len(v);
    default:
        return -1;
    }
}

static int walk_range(struct exec *x, struct tv dot, const struct node *n)
{
    size_t vars_n = x->vars.n, mark;
    struct tv v;
    int64_t count;
    int rc = exec_pipe(x, dot, n->pipe, &v);

    mark = x->vars.n;
    count = rc < 0 ? 0 : range_count(v);
    if (rc == 0 && count < 0) {
        struct buf b CLEARED = BUF_UP_TO(200);

        format_value(&b, v);
        rc = exec_fail(x, n->pipe, "range can't iterate over " STR_FMT, STR_ARG(buf_str(&b)));
    } else if (rc == 0 && tv_kind(v) == TV_INT && n->pipe->decl_n == 2) {
        rc = exec_fail(x, n->pipe, "can't use %lld to iterate over more than one variable",
                       (long long)v.i);
    } else if (rc == 0 && count == 0 && n->other != NULL) {
        rc = walk_list(x, dot, n->other);
    }
    for (int64_t i = 0; rc == 0 && i < count; i++) {
        struct tv key = tv_int(i), element = key;

        if (tv_kind(v) == TV_LIST) {
            element = v.list.v[i];
        } else if (tv_kind(v) == TV_MAP) {
            key = tv_str(v.map.v[i].key);
            element = v.map.v[i].value;
        }
        rc = iterate(x, n, mark, key, element);
        if (rc == WALK_BREAK) {
            rc = 0;
            break;
        }
    }
    x->vars.n = vars_n;
    return rc;
}

static int run_tree(struct exec *x, const struct tree *tree, struct tv data)
{
    const struct tree *outer = x->tree;
    struct exec_vars vars = x->vars;
    int rc;

    x->vars = (struct exec_vars){0};
    *VEC_PUSH(&x->vars) = (struct exec_var){.name = STR("$"), .value = data};
    x->tree = tree;
    rc = walk_list(x, data, tree->root);
    x->tree = outer;
    VEC_CLEAR(&x->vars);
    x->vars = vars;
    assert(rc <= 0);
    return rc;
}

static int walk_template(struct exec *x, struct tv dot, const struct node *n)
{
    const struct tree *tree = n->callee != NULL ? n->callee : template_find_tree(x->t, n->text);
    struct tv v = {0};
    int rc;

    if (tree == NULL)
        return exec_fail(x, n, "template \"" STR_FMT "\" not defined", STR_ARG(n->text));
    if (x->depth >= x->limits.depth)
        return exec_fail(x, n, "exceeded maximum template depth (%u)", x->limits.depth);
    if (n->pipe != NULL) {
        rc = exec_pipe(x, dot, n->pipe, &v);
        if (rc < 0)
            return rc;
    }
    x->depth++;
    rc = run_tree(x, tree, v);
    x->depth--;
    return rc;
}

static int walk_action(struct exec *x, struct tv dot, const struct node *n)
{
    struct tv v;
    int rc = exec_pipe(x, dot, n->pipe, &v);

    if (rc < 0 || n->pipe->decl_n > 0)
        return rc;
    format_printed(x->out, v);
    return 0;
}

static int walk_node(struct exec *x, struct tv dot, const struct node *n)
{
    switch (n->kind) {
    case NODE_TEXT:
        buf_add_str(x->out, n->text);
        return 0;
    case NODE_ACTION:
        return walk_action(x, dot, n);
    case NODE_IF:
    case NODE_WITH:
        return walk_if(x, dot, n);
    case NODE_RANGE:
        return walk_range(x, dot, n);
    case NODE_TEMPLATE:
        return walk_template(x, dot, n);
    case NODE_BREAK:
        return WALK_BREAK;
    case NODE_CONTINUE:
        return WALK_CONTINUE;
    default:
        assert(false);
        return -EINVAL;
    }
}

static int walk_list(struct exec *x, struct tv dot, const struct node_list *l)
{
    int rc = 0;

    if (x->frames >= FRAMES_MAX)
        return exec_fail(x, l->n > 0 ? l->v[0] : NULL, "exceeded maximum template depth (%u)",
                         x->depth);
    x->frames++;
    for (size_t i = 0; rc == 0 && i < l->n; i++) {
        rc = exec_step(x, l->v[i]);
        if (rc == 0)
            rc = walk_node(x, dot, l->v[i]);
    }
    x->frames--;
    return rc;
}

/* Executes `t` with the limits and the route label cache of `x`. On failure, *ret holds the output
 * produced so far. */
static int run(struct exec *x, const struct template *t, struct str *ret)
{
    const struct template *outer = x->t;
    struct buf out = BUF_UP_TO(x->limits.output_bytes), *outer_out = x->out;
    int rc;

    x->t = t;
    x->out = &out;
    rc = run_tree(x, t->root, x->data);
    if (rc == 0 && out.overflow) {
        x->exhausted = true;
        rc = err_set(x->err, -E2BIG, "template: exceeded the output limit of %zu bytes",
                     x->limits.output_bytes);
    }
    *ret = buf_take(&out, x->arena);
    x->out = outer_out;
    x->t = outer;
    return rc;
}

int template_render(const struct template *t, struct tv data, const struct template_env *env,
                    struct arena *a, struct str *ret, struct err *err)
{
    struct exec *x = xcalloc(1, sizeof(*x));
    struct err scratch = {0};
    int rc;

    x->env = env;
    x->arena = a;
    x->arena_start = arena_bytes(a);
    x->data = data;
    x->err = err != NULL ? err : &scratch;
    x->limits = env->limits;
    if (x->limits.output_bytes == 0)
        x->limits.output_bytes = MIB(16);
    if (x->limits.memory_bytes == 0)
        x->limits.memory_bytes = MIB(64);
    if (x->limits.steps == 0)
        x->limits.steps = 5000000;
    if (x->limits.depth == 0)
        x->limits.depth = 1000;
    rc = run(x, t, ret);
    if (rc < 0 && x->exhausted)
        rc = x->err->code = -E2BIG;
    if (env->work != NULL)
        *env->work += x->steps + ret->n / EXEC_BYTES_PER_STEP;
    for (size_t i = 0; i < ARRAY_SIZE(x->regexes); i++)
        regex_free(x->regexes[i].compiled);
    VEC_CLEAR(&x->memo);
    free(x);
    return rc;
}

int template_execute(const struct template_set *s, enum template_mode mode, struct str text,
                     struct tv data, const struct template_env *env, struct arena *a,
                     struct str *ret, struct err *err)
{
    struct template *t = NULL;
    int rc;

    *ret = STR_EMPTY;
    if (text.n == 0)
        return 0;
    rc = mode == TEMPLATE_HTML ? template_parse_html(&t, s, text, err)
                               : template_parse(&t, s, text, err);
    if (rc == 0)
        rc = template_render(t, data, env, a, ret, err);
    template_free(t);
    return rc;
}

int exec_include(struct tv_call *c)
{
    struct exec *x = c->x;
    const struct tree *tree = template_find_tree(x->t, c->args[0].s);
    struct buf *outer_out = x->out;
    struct err err = {0}, *outer_err = x->err;
    int rc;

    if (tree == NULL)
        return tv_fail(c, "template \"" STR_FMT "\" not defined", STR_ARG(c->args[0].s));
    /* An include needs much more stack than {{template}}, so the limit is lower. */
    if (x->depth >= 100)
        return tv_fail(c, "templates are nested too deeply");
    x->out = &c->text;
    x->err = &err;
    x->depth++;
    rc = run_tree(x, tree, c->args[1]);
    x->depth--;
    x->err = outer_err;
    x->out = outer_out;
    return rc == 0 ? exec_return_text(c) : tv_fail(c, "%s", err.text);
}

/* --- route labels --- */

static int fail_cycle(struct tv_call *c, size_t from)
{
    struct buf b CLEARED = BUF_UP_TO(400);

    for (size_t i = from; i < c->x->memo.n; i++) {
        if (!c->x->memo.v[i].done)
            buf_add_fmt(&b, STR_FMT " -> ", STR_ARG(c->x->memo.v[i].name));
    }
    return tv_fail(c, "route label cycle detected: " STR_FMT STR_FMT, STR_ARG(buf_str(&b)),
                   STR_ARG(c->x->memo.v[from].name));
}

int exec_route_label(struct tv_call *c, struct str name, struct str *ret)
{
    struct exec *x = c->x;
    const struct tv *raw =
        x->env->route_labels.type == TVT_KV ? tv_map_find(x->env->route_labels, name) : NULL;
    struct template *t = NULL;
    struct str text = STR_EMPTY;
    struct err err = {0}, *outer = x->err;
    size_t slot;
    int rc;

    if (raw == NULL || !x->env->raw_route_labels) {
        *ret = raw == NULL ? STR_EMPTY : raw->s;
        return 0;
    }
    for (size_t i = 0; i < x->memo.n; i++) {
        if (!str_eq(x->memo.v[i].name, name))
            continue;
        if (!x->memo.v[i].done)
            return fail_cycle(c, i);
        *ret = x->memo.v[i].text;
        return 0;
    }
    slot = x->memo.n;
    *VEC_PUSH(&x->memo) = (struct route_memo){.name = name};
    /* Each level needs a lot of stack, and real configurations nest far less. */
    if (x->depth >= 100)
        return tv_fail(c, "route labels are nested too deeply");
    x->err = &err;
    rc = template_parse(&t, x->t->set, raw->s, &err);
    if (rc == 0) {
        x->depth++;
        rc = run(x, t, &text);
        x->depth--;
        template_free(t);
    }
    x->err = outer;
    if (rc < 0)
        return tv_fail(c, "%s", err.text);
    x->memo.v[slot].text = text;
    x->memo.v[slot].done = true;
    *ret = text;
    return 0;
}
