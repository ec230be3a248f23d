/* The functions with which the default templates adapt tocsin's own messages to a service. */
#include "common/base/text/search.h"
#include "common/core/model/notice_topic.h"
#include "common/core/template/brevity.h"
#include "common/core/template/data.h"
#include "common/core/template/exec.h"
#include "common/core/template/funcs.h"
#include "common/core/template/text/markup.h"
#include "common/core/template/text/sms_alphabet.h"

#define DATA_REASON 3

static bool is_page(struct tv v)
{
    return v.type == TVT_DATA && tv_truth(v.fields[DATA_FIELDS]);
}

/* Implements __tocsin_notice, which is true for the data of a message with a notice_topic, and
 * __tocsin_own (variant 1), which is also true for pages and follow-ups. */
static int fn_is_own(struct tv_call *c)
{
    const struct tv v = c->args[0];

    if (is_page(v))
        c->ret = tv_bool(c->variant == 1);
    else
        c->ret = tv_bool(v.type == TVT_DATA && notice_reason_is_topic(v.fields[DATA_REASON].s));
    return 0;
}

/* Implements `__tocsin_escape MARKUP TEXT` and `__tocsin_link MARKUP LABEL URL`. */
static int fn_markup(struct tv_call *c)
{
    const struct markup *m = markup_find(c->args[0].s);

    if (m == NULL)
        return tv_fail(c, "unknown markup \"" STR_FMT "\"", STR_ARG(c->args[0].s));
    if (c->n == 2)
        markup_add_text(&c->text, m, c->args[1].s);
    else
        markup_add_link(&c->text, m, c->args[1].s, c->args[2].s);
    return exec_return_text(c);
}

/* Returns its argument, or "" if the message has no room for the message_extra in the variant. */
static int fn_extra(struct tv_call *c)
{
    struct message_brevity *b = c->x->env->brevity;

    c->ret = tv_str(b != NULL && b->omits[c->variant] ? STR_EMPTY : c->args[0].s);
    if (b != NULL && c->ret.s.n > 0)
        b->used.extra_bytes[c->variant] = c->ret.s.n;
    return 0;
}

/* Implements __tocsin_fit, which shortens a text to the room that the message has. */
static int fn_fit(struct tv_call *c)
{
    struct message_brevity *b = c->x->env->brevity;
    struct str text = c->args[0].s;

    if (b != NULL && b->text_bytes_max > 0)
        text = brevity_shorten(text, b->text_bytes_max, c->arena);
    if (b != NULL && text.n > b->used.text_bytes)
        b->used.text_bytes = text.n;
    c->ret = tv_str(text);
    return 0;
}

/* Implements `__tocsin_contains TEXT PART`. */
static int fn_contains(struct tv_call *c)
{
    c->ret = tv_bool(str_contains(c->args[0].s, c->args[1].s));
    return 0;
}

/* Implements `__tocsin_replace OLD NEW TEXT`, which replaces the first occurrence. */
static int fn_replace(struct tv_call *c)
{
    struct str old = c->args[0].s, text = c->args[2].s;
    size_t at = str_find(text, old);

    buf_add_str(&c->text, str_sub(text, 0, at));
    if (at < text.n) {
        buf_add_str(&c->text, c->args[1].s);
        buf_add_str(&c->text, str_sub(text, at + old.n, text.n));
    }
    return exec_return_text(c);
}

/* Implements __tocsin_gsm, which simplifies a text if the result is in the GSM alphabet. */
static int fn_gsm(struct tv_call *c)
{
    struct str plain = sms_simplify(c->args[0].s, c->arena);

    buf_add_str(&c->text, sms_is_gsm(plain) ? plain : c->args[0].s);
    return exec_return_text(c);
}

#define S PARAM_STRING

const struct tv_func funcs_messages[] = {
    {"__tocsin_notice", {PARAM_ANY}, 1, false, fn_is_own, 0},
    {"__tocsin_own", {PARAM_ANY}, 1, false, fn_is_own, 1},
    {"__tocsin_escape", {S, S}, 2, false, fn_markup},
    {"__tocsin_link", {S, S, S}, 3, false, fn_markup},
    {"__tocsin_contains", {S, S}, 2, false, fn_contains},
    {"__tocsin_replace", {S, S, S}, 3, false, fn_replace},
    {"__tocsin_gsm", {S}, 1, false, fn_gsm},
    {"__tocsin_fit", {S}, 1, false, fn_fit},
    {"__tocsin_fit_graph", {S}, 1, false, fn_extra, EXTRA_GRAPH},
    {"__tocsin_fit_description", {S}, 1, false, fn_extra, EXTRA_DESCRIPTION},
    {"__tocsin_fit_runbook", {S}, 1, false, fn_extra, EXTRA_RUNBOOK},
    {0},
};
