/* Combines the edges' reports on each team's path, and follows the path through the global tier. */
#include "common/base/text/short_list.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/monitoring/silence_reach.h"
#include "common/core/monitoring/team_path.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/config/config.h"
#include "global/core/health/status/answer_internal.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/silences.h"

#define LABELS_BYTES_MAX 300
#define SILENCE_COMPARISONS_MAX 1000000
#define ADD_ROUTE \
    "Route the team's alerts to one of forward.receivers on the edges, or correct " \
    "forward.matchers or the team's \"owns\"."

struct edge_path {
    const struct team *team;
    struct str site;
    struct team_path p;
};

/* A number of teams, and a description of the first one. */
struct tally {
    size_t n;
    const struct team *last;
    const char *first;
};

struct review {
    struct answer *t;
    const struct silence *const *silences;
    size_t silences_n, comparisons, reached;
    struct tally suppressed, unchecked;
};

void answer_note_paths(struct answer *t, struct str site, const struct json_view *probe)
{
    const struct json_view *list = json_view_find(probe, STR("paths"));

    t->paths.edges++;
    if (json_view_count(list) == 0)
        t->paths.unchecked_site = site.p;
    JSON_VIEW_EACH (list, it) {
        struct edge_path e = {.site = site};

        if (team_path_read(it, t->a, &e.p))
            e.team = global_config_find_team(node_config(t->g), e.p.team);
        if (e.team != NULL)
            *VEC_PUSH(&t->paths) = e;
    }
}

static int by_team(const void *x, const void *y)
{
    const struct edge_path *a = x, *b = y;

    if (a->team != b->team)
        return a->team < b->team ? -1 : 1;
    return str_cmp(a->site, b->site);
}

/* `site` may be NULL. */
static void count(struct tally *all, const struct team *team, const char *site, struct arena *a)
{
    if (all->last != team && all->n++ == 0)
        all->first = arena_fmt(a, STR_FMT "%s%s", STR_ARG(team->name), site != NULL ? " at " : "",
                               site != NULL ? site : "")
                         .p;
    all->last = team;
}

static const char *tally_text(const struct tally *all, const char *title, struct arena *a)
{
    if (all->n == 0)
        return "";
    return arena_fmt(a, "; %s: %s%s", title, all->first, short_list_suffix(a, all->n, 1)).p;
}

static const char *example_text(const struct team_path *p, struct arena *a)
{
    bool is_nameless = str_eq_c(labels_get(p->labels, STR("alertname")), "?");
    struct buf b CLEARED = BUF_EMPTY;

    labels_add_text(&b, is_nameless ? labels_with(a, p->labels, STR("alertname"), STR_EMPTY)
                                    : p->labels);
    return arena_fmt(a, "%.*s %s%s", (int)utf8_truncated_length(buf_str(&b), LABELS_BYTES_MAX), b.p,
                     p->receiver.n > 0 ? "goes to the receiver "
                                       : "does not match forward.matchers",
                     p->receiver.p)
        .p;
}

/* ---- forwarding ---- */

/* A site without a route for the team is normal, unless the team has had alerts there, or another
 * edge forwards the same receiver. */
static bool is_broken(const struct edge_path *e, const struct edge_path *first,
                      const struct edge_path *end)
{
    if (e->p.state == PATH_FORWARDED)
        return false;
    for (const struct edge_path *it = first; it < end && e->p.receiver.n > 0; it++) {
        if (it->p.state == PATH_FORWARDED && str_eq(it->p.receiver, e->p.receiver))
            return true;
    }
    return e->p.state == PATH_DROPPED && e->team->parent != NULL;
}

/* Returns whether the team has a purpose even if no edge forwards alerts to it. */
static bool has_other_purpose(const struct answer *t, const struct team *team)
{
    const struct global_config *c = node_config(t->g);

    for (size_t i = 0; i < c->teams_n; i++) {
        if (c->teams[i].parent == team)
            return true;
    }
    VEC_EACH (&c->heartbeats, const struct monitor_rule, m) {
        if (team_owner(c, monitor_job_labels(m, m->name, STR(MONITOR_ALERTNAME), t->a)) == team)
            return true;
    }
    return team == c->root;
}

/* `example` is NULL if the team's matchers exclude every site. */
static void report_unreachable(struct answer *t, const struct team *team,
                               const struct edge_path *example)
{
    t->unreachable[team->index] = true;
    findings_add(&t->f, CHECK_PATHS, CHECK_WARNING, ADD_ROUTE,
                 "No alert can reach team " STR_FMT ", because %s.", STR_ARG(team->name),
                 example == NULL ? "its matchers exclude every site"
                                 : arena_fmt(t->a, "no site forwards its alerts. At %s, %s",
                                             example->site.p, example_text(&example->p, t->a))
                                       .p);
}

/* ---- the global tier ---- */

static bool is_reported(const struct findings *f, struct str silence)
{
    VEC_EACH (f, const struct finding, it) {
        if (it->check == CHECK_SILENCES && str_contains(it->action, silence))
            return true;
    }
    return false;
}

static void apply_global_silences(struct review *v, struct edge_path *e)
{
    struct answer *t = v->t;
    struct labels l = labels_with(t->a, team_path_fixed_labels(e->p.labels, &e->team->owns, t->a),
                                  STR("site"), e->site);

    v->comparisons += v->silences_n;
    if (v->comparisons > SILENCE_COMPARISONS_MAX) {
        count(&v->unchecked, e->team, e->site.p, t->a);
        return;
    }
    for (size_t i = 0; i < v->silences_n; i++) {
        const struct silence *s = v->silences[i];

        if (silence_matches_scope(s, l, &e->team->owns) &&
            silence_covers_team(node_config(t->g), s, e->team))
            team_path_set_silence(
                &e->p, s,
                arena_fmt(t->a, "tocsinctl maintenance end %s", findings_shell_word(t->a, s->id)),
                node_now(t->g), t->a);
    }
}

static void check_suppression(struct review *v, struct edge_path *e)
{
    struct answer *t = v->t;

    if (e->p.state == PATH_FORWARDED)
        apply_global_silences(v, e);
    if (e->p.cause.n > 0)
        count(&v->suppressed, e->team, e->site.p, t->a);
    if (e->p.action.n == 0 || (e->p.silence.n > 0 && is_reported(&t->f, e->p.silence)))
        return;
    findings_add(&t->f, e->p.silence.n > 0 ? CHECK_SILENCES : CHECK_PATHS, CHECK_WARNING,
                 e->p.action.p, "The alerts of team %s at site %s are suppressed by %s.",
                 e->p.team.p, e->site.p, e->p.cause.p);
}

static void build_pages(struct answer *t, const struct edge_path *e)
{
    const struct global_config *c = node_config(t->g);
    struct planned_pages pages = targets_plan_first(t->g, e->team, t->a);
    const char *node = arena_fmt(t->a, "global node %s", node_name(t->g)).p;

    VEC_EACH (&pages, const struct planned_page, it) {
        const struct person *p = global_config_find_user(c, it->user);
        const struct receiver *r = receivers_find(&c->receivers, it->receiver);

        if (r != NULL)
            findings_try_page(&t->f, CHECK_PROBE, node, outbox_of(t->g, &page_kind), r,
                              p != NULL ? &p->user : NULL, e->site, node_now(t->g));
    }
}

/* ---- teams ---- */

static void check_team(struct review *v, const struct team *team, struct edge_path *first,
                       const struct edge_path *end)
{
    struct answer *t = v->t;
    const struct edge_path *by_state[PATH_STATES] = {NULL};

    if (first == end || (size_t)(end - first) < t->paths.edges)
        count(&v->unchecked, team, t->paths.unchecked_site, t->a);
    for (struct edge_path *e = first; e < end; e++) {
        by_state[e->p.state] = e;
        check_suppression(v, e);
        if (is_broken(e, first, end)) {
            t->unreachable[team->index] = true;
            findings_add(&t->f, CHECK_PATHS, CHECK_WARNING,
                         ADD_ROUTE " If the site must not page the team, exclude it in \"owns\".",
                         "Site %s does not forward the alerts of team %s. For example, %s.",
                         e->site.p, e->p.team.p, example_text(&e->p, t->a));
        } else if (e->p.state == PATH_UNKNOWN && team->parent != NULL) {
            t->uncertain[team->index] = true;
            count(&v->unchecked, team, e->site.p, t->a);
        }
    }
    if (by_state[PATH_FORWARDED] != NULL) {
        v->reached += !t->unreachable[team->index] && !t->uncertain[team->index];
        build_pages(t, by_state[PATH_FORWARDED]);
    } else if (v->unchecked.last != team && !t->unreachable[team->index] &&
               !has_other_purpose(t, team)) {
        report_unreachable(t, team, by_state[PATH_NO_ROUTE]);
    }
}

void answer_check_paths(struct answer *t)
{
    const struct global_config *c = node_config(t->g);
    struct edge_path none = {.team = NULL}, *paths = t->paths.n > 0 ? t->paths.v : &none;
    struct review v = {.t = t};

    t->unreachable = ARENA_ARRAY(t->a, bool, c->teams_n);
    t->uncertain = ARENA_ARRAY(t->a, bool, c->teams_n);
    v.silences_n = silence_set_query(global_silences_set(t->g),
                                     &(struct silence_query){.states = BIT(SILENCE_ACTIVE)},
                                     node_now(t->g), t->a, &v.silences);
    qsort(paths, t->paths.n, sizeof(*paths), by_team);
    for (size_t i = 0, first = 0, next = 0; i < c->teams_n; i++, first = next) {
        while (next < t->paths.n && paths[next].team == &c->teams[i])
            next++;
        check_team(&v, &c->teams[i], paths + first, paths + next);
    }
    t->summaries[CHECK_PATHS] =
        arena_fmt(t->a, "forwarded for %zu team%s%s%s", v.reached, v.reached == 1 ? "" : "s",
                  tally_text(&v.suppressed, "suppressed", t->a),
                  tally_text(&v.unchecked, "not checked", t->a));
    if (t->paths.n == 0)
        t->summaries[CHECK_PATHS] = STR("not checked");
    VEC_CLEAR(&t->paths);
}
