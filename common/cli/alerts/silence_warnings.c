/* Warns about suspicious matchers before a silence is created. */
#include "common/cli/alerts/silence_common.h"
#include "common/core/model/matcher_suggest.h"
#include "common/core/model/matcher_warnings.h"

/* Warns about a matcher that the classic and UTF-8 parsers treat differently. The matcher is sent
 * as parsed, and the warning suggests the likely alternative. */
static void warn_about_ambiguous_syntax(const struct matcher *m)
{
    struct buf parsed CLEARED = BUF_EMPTY, suggestion CLEARED = BUF_EMPTY;

    matcher_add_text(&parsed, m);
    if (matcher_add_suggestion(&suggestion, m) && !str_eq(buf_str(&parsed), buf_str(&suggestion)))
        cli_warn("the matcher was parsed as %s; did you mean %s?", parsed.p, suggestion.p);
    else
        cli_warn("a matcher uses syntax that newer Alertmanager versions parse differently; it was "
                 "parsed as %s",
                 parsed.p);
}

/* Warns if the silence matches alerts that have none of its labels. A missing label counts as
 * empty, so != and !~ easily match unrelated alerts. This cannot happen with a matcher on
 * alertname, because every alert has that label. */
static void warn_about_missing_labels(const struct matchers *m)
{
    struct labels none = {0};

    for (size_t i = 0; i < m->n; i++) {
        if (str_eq_c(m->v[i].name, "alertname") || !matcher_matches(&m->v[i], none))
            return;
    }
    if (m->n > 0)
        cli_warn("this silence also matches every alert that has no " STR_FMT
                 " label; to exclude those alerts, add the matcher " STR_FMT "!=\"\"",
                 STR_ARG(m->v[0].name), STR_ARG(m->v[0].name));
}

void silences_warn(const struct matchers *m)
{
    struct buf b CLEARED = BUF_EMPTY;

    warn_about_missing_labels(m);
    for (size_t i = 0; i < m->n; i++) {
        buf_reset(&b);
        if (m->v[i].note != MATCHER_FINE)
            warn_about_ambiguous_syntax(&m->v[i]);
        else if (matcher_add_warning(&b, &m->v[i]))
            cli_warn("%s", b.p);
    }
}
