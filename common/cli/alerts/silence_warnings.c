/* Warns about suspicious matchers before a silence is created. */
#include "common/cli/alerts/silence_common.h"
#include "common/cli/config/label_typos.h"
#include "common/core/model/matcher_warnings.h"

/* Warns about a matcher that the classic and UTF-8 parsers treat differently. The matcher is sent
 * as parsed, and the warning suggests the likely alternative. */
static void warn_about_ambiguous_syntax(const struct matcher *m)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (!label_hints_add_syntax(&b, m)) {
        buf_add_str(&b, STR("a matcher uses syntax that newer Alertmanager versions parse "
                            "differently; it was parsed as "));
        matcher_add_text(&b, m);
    }
    cli_warn("%s", b.p);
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
