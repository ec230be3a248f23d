#include "common/core/model/matcher_warnings.h"

#include "common/base/text/confusables.h"
#include "common/core/model/matcher_suggest.h"

static void add_matcher(struct buf *b, const struct matcher *m, enum matcher_op op,
                        struct str value)
{
    matcher_add_text(b, &(struct matcher){.op = op, .name = m->name, .value = value});
}

static bool warn_about_literal(struct buf *b, const struct matcher *m)
{
    struct buf suggestion CLEARED = BUF_EMPTY;

    if (!matcher_is_quoted_twice(m) && !matcher_is_glob(m))
        return false;
    add_matcher(b, m, m->op, m->value);
    if (matcher_is_quoted_twice(m))
        buf_add_str(b, STR(" has quotes in the value itself"));
    else
        buf_add_str(b, STR(" compares with this very text"));
    if (matcher_add_suggestion(&suggestion, m))
        buf_add_fmt(b, "; %swrite " STR_FMT, matcher_is_quoted_twice(m) ? "" : "for an expression ",
                    STR_ARG(buf_str(&suggestion)));
    return true;
}

bool matcher_add_warning(struct buf *b, const struct matcher *m)
{
    const char *odd = confusable_name(m->name);

    if (odd == NULL)
        odd = confusable_name(m->value);
    if (odd != NULL) {
        add_matcher(b, m, m->op, m->value);
        buf_add_fmt(b, " has %s in it: type it anew", odd);
        return true;
    }
    return warn_about_literal(b, m);
}
