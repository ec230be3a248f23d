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
        buf_add_str(b, STR(" has extra quotes that are treated as part of the value"));
    else
        buf_add_str(b, STR(" compares the value literally, not as a pattern"));
    if (matcher_add_suggestion(&suggestion, m))
        buf_add_fmt(b, "; %swrite " STR_FMT,
                    matcher_is_quoted_twice(m) ? "" : "to use a regular expression, ",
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
        buf_add_fmt(b, " contains %s; remove or retype that character", odd);
        return true;
    }
    return warn_about_literal(b, m);
}
