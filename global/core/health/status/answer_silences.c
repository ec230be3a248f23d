#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/monitoring/silence_reach.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/status/answer_internal.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/silences.h"

#define NAMES_MAX 5

struct names {
    struct buf text;
    size_t n;
};

static void add_name(struct names *all, const char *kind, struct str name)
{
    if (all->n++ < NAMES_MAX)
        buf_add_fmt(&all->text, "%s%s " STR_FMT, all->n > 1 ? ", " : "", kind, STR_ARG(name));
}

static const char *names_text(const struct names *all, struct arena *a)
{
    return arena_fmt(a, STR_FMT "%s", STR_ARG(buf_str(&all->text)),
                     short_list_suffix(a, all->n, NAMES_MAX))
        .p;
}

/* Adds the teams and the sites of which the silence mutes every critical alert. */
static void add_muted(const struct global *g, const struct silence *s, struct labels any,
                      struct names *muted)
{
    const struct global_config *c = node_config(g);
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct str_list sites = known_site_names(g, a);

    for (const struct team *team = c->teams; team < c->teams + c->teams_n; team++) {
        if (silence_matches_scope(s, any, &team->owns) && silence_covers_team(c, s, team))
            add_name(muted, "team", team->name);
    }
    VEC_EACH (&sites, const struct str, site) {
        struct matcher here = {.op = MATCH_EQ, .name = STR("site"), .value = *site};

        if (silence_matches_scope(s, any, &(struct matchers){&here, 1}) &&
            silence_covers_team(c, s, c->root))
            add_name(muted, "site", here.value);
    }
}

/* Returns the alerts that the silence mutes, or NULL if it is not a problem. */
static const char *find_problem(struct answer *t, const struct silence *s, struct labels any)
{
    struct names muted = {BUF_EMPTY, 0};
    const char *text = NULL;

    add_muted(t->g, s, any, &muted);
    if (muted.n > 0)
        text = arena_fmt(t->a, "all critical alerts of %s", names_text(&muted, t->a)).p;
    else if (silence_outlasts(s, LONG_SILENCE_MS))
        text = "critical alerts of every name";
    buf_clear(&muted.text);
    return text;
}

void answer_note_severity(struct answer *t, struct str severity)
{
    for (size_t i = 0; i < t->severities_n; i++) {
        if (str_eq(t->severities[i], severity))
            return;
    }
    if (severity.n > 0 && t->severities_n < ANSWER_SEVERITIES_MAX)
        t->severities[t->severities_n++] = severity;
}

/* Finds the labels of an alert that pages and that the silence may match. */
static bool may_match_page(const struct answer *t, const struct silence *s, struct labels *ret)
{
    for (size_t i = 0; i < t->severities_n; i++) {
        const struct label pair = {STR_INIT("severity"), t->severities[i]};

        *ret = labels_of_any_alert((struct labels){&pair, 1}, t->a);
        if (silence_may_match(s, *ret))
            return true;
    }
    return false;
}

void answer_check_silences(struct answer *t)
{
    const struct global_config *c = node_config(t->g);
    struct names in_maintenance = {BUF_EMPTY, 0};
    const struct silence *const *v = NULL;
    size_t n = silence_set_query(global_silences_set(t->g),
                                 &(struct silence_query){.states = BIT(SILENCE_ACTIVE)},
                                 node_now(t->g), t->a, &v);

    for (size_t i = 0; i < n; i++) {
        const struct silence *s = v[i];
        const char *muted = NULL;
        struct labels any;

        if (!may_match_page(t, s, &any))
            continue;
        if (silence_matches(s, any) && silence_covers_team(c, s, c->root))
            muted = "probably all critical alerts";
        else if (silence_outlasts(s, MAINTENANCE_WINDOW_MS))
            muted = find_problem(t, s, any);
        else
            add_muted(t->g, s, any, &in_maintenance);
        if (muted != NULL)
            findings_add(&t->f, CHECK_SILENCES, CHECK_WARNING,
                         arena_fmt(t->a,
                                   "Unless the silence is intended, run: tocsinctl maintenance "
                                   "end %s",
                                   findings_shell_word(t->a, s->id))
                             .p,
                         "A silence at the global tier mutes %s %s.", muted,
                         silence_description(s, node_now(t->g), t->a));
    }
    t->summaries[CHECK_SILENCES] =
        in_maintenance.n > 0
            ? arena_fmt(t->a, "maintenance window for %s", names_text(&in_maintenance, t->a))
            : STR("none mutes a whole team or site");
    buf_clear(&in_maintenance.text);
}
