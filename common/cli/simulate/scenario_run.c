/* Runs scenarios and describes their failures. */
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/cli/simulate/scenario.h"
#include "global/core/config/config.h"
#include "global/core/global.h"

#include <errno.h>

#define SHOWN_ENTRIES_MAX 30

/* ---- describing pages ---- */

static void add_pattern(struct buf *b, const struct page_pattern *p)
{
    if (p->user.n > 0)
        buf_add_str(b, p->user);
    else
        buf_add_str(b, p->receiver.n > 0 ? STR("receiver") : STR("anyone"));
    if (p->receiver.n > 0)
        buf_add_fmt(b, "%s " STR_FMT, p->user.n > 0 ? " through receiver" : "",
                    STR_ARG(p->receiver));
    if (p->method.n > 0)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(p->method));
    if (p->at_ms >= 0 || p->within_ms >= 0) {
        buf_add_str(b, p->at_ms >= 0 ? STR(" at ") : STR(" within "));
        duration_add(b, max_i64(p->at_ms, p->within_ms));
    }
    buf_add_char(b, '\n');
}

static void add_entry(struct buf *b, const struct simulation_result *r,
                      const struct simulation_entry *e)
{
    int64_t after_ms = e->wall_ms - r->request.wall_ms;

    if (e->receiver == NULL) {
        buf_add_fmt(b, "no one on call for step %u at ", e->at.step);
        duration_add(b, after_ms);
        buf_add_char(b, '\n');
        return;
    }
    add_pattern(b, &(struct page_pattern){.user = e->user != NULL ? e->user->user.name : STR_EMPTY,
                                          .receiver = e->receiver->name,
                                          .method = str_from(e->method),
                                          .at_ms = after_ms});
}

static void add_timeline(struct buf *b, const struct simulation_result *r)
{
    for (size_t n = 0; n < r->timeline.n && n < SHOWN_ENTRIES_MAX; n++) {
        buf_add_fmt(b, "  %-10s ", n == 0 ? "timeline" : "");
        add_entry(b, r, &r->timeline.v[n]);
    }
    if (r->timeline.n > SHOWN_ENTRIES_MAX)
        buf_add_fmt(b, "  %-10s and %zu more\n", "", r->timeline.n - SHOWN_ENTRIES_MAX);
    buf_add_fmt(b, "  end        %s\n", r->end_reason);
}

/* ---- checking expectations ---- */

static bool matches(const struct page_pattern *p, const struct simulation_entry *e,
                    int64_t after_ms)
{
    return e->receiver != NULL &&
           (p->user.n == 0 || (e->user != NULL && str_eq(p->user, e->user->user.name))) &&
           (p->receiver.n == 0 || str_eq(p->receiver, e->receiver->name)) &&
           (p->method.n == 0 || str_eq_c(p->method, e->method)) &&
           (p->at_ms < 0 || after_ms == p->at_ms) && (p->within_ms < 0 || after_ms <= p->within_ms);
}

static const struct simulation_entry *find_page(const struct simulation_result *r,
                                                const struct page_pattern *p)
{
    VEC_EACH (&r->timeline, const struct simulation_entry, e) {
        if (matches(p, e, e->wall_ms - r->request.wall_ms))
            return e;
    }
    return NULL;
}

/* A misspelled name in `not_paged` would otherwise always pass. */
static void check_defined(struct buf *diff, const struct global_config *c,
                          const struct page_pattern *p)
{
    if (p->user.n > 0 && global_config_find_user(c, p->user) == NULL)
        buf_add_fmt(diff, "  error      user \"" STR_FMT "\" is not defined in the configuration\n",
                    STR_ARG(p->user));
    if (p->receiver.n > 0 && receivers_find(&c->receivers, p->receiver) == NULL)
        buf_add_fmt(diff,
                    "  error      receiver \"" STR_FMT "\" is not defined in the configuration\n",
                    STR_ARG(p->receiver));
}

static void check_paged(struct buf *diff, const struct simulation_result *r,
                        const struct page_pattern *p)
{
    if (find_page(r, p) != NULL)
        return;
    buf_add_str(diff, STR("- paged      "));
    add_pattern(diff, p);
    buf_add_str(diff, STR("+ paged      (no such page)\n"));
}

static void check_not_paged(struct buf *diff, const struct simulation_result *r,
                            const struct page_pattern *p)
{
    const struct simulation_entry *e = find_page(r, p);
    int64_t until_ms = max_i64(p->at_ms, p->within_ms);
    bool is_unknown = r->end == SIMULATION_LIMIT &&
                      (until_ms < 0 || r->request.wall_ms + until_ms >= r->end_wall_ms);

    if (e == NULL && !is_unknown)
        return;
    buf_add_str(diff, STR("- not_paged  "));
    add_pattern(diff, p);
    buf_add_str(diff, STR("+ paged      "));
    if (e != NULL)
        add_entry(diff, r, e);
    else
        buf_add_str(diff, STR("(unknown, because the timeline is incomplete)\n"));
}

static void check_name(struct buf *diff, const char *key, struct str expected, struct str actual)
{
    if (expected.n > 0 && !str_eq(expected, actual))
        buf_add_fmt(diff, "- %-10s " STR_FMT "\n+ %-10s " STR_FMT "\n", key, STR_ARG(expected), key,
                    STR_ARG(actual));
}

static void check(struct buf *diff, const struct scenario *s, const struct global_config *c,
                  const struct simulation_result *r)
{
    size_t before;

    check_name(diff, "team", s->team, r->team->name);
    check_name(diff, "rule", s->rule, r->rule->name);
    check_name(diff, "urgency", s->urgency, str_from(simulation_urgency(r)));
    before = diff->n;
    VEC_EACH (&s->paged, const struct page_pattern, p) {
        check_paged(diff, r, p);
        check_defined(diff, c, p);
    }
    VEC_EACH (&s->not_paged, const struct page_pattern, p) {
        check_not_paged(diff, r, p);
        check_defined(diff, c, p);
    }
    if (diff->n > before)
        add_timeline(diff, r);
}

/* ---- running a file ---- */

static void add_head(struct buf *b, struct str file, const struct scenario *s)
{
    buf_add_fmt(b, "FAILED " STR_FMT ":%d", STR_ARG(file), s->line);
    if (s->name.n > 0)
        buf_add_fmt(b, ": " STR_FMT, STR_ARG(s->name));
    buf_add_str(b, STR("\n  labels     "));
    labels_add_text(b, s->request.labels);
    buf_add_str(b, STR("\n  time       "));
    time_add_rfc3339_ms(b, s->request.wall_ms);
    buf_add_char(b, '\n');
}

static bool passes(const struct scenario *s, const struct scenario_env *env, struct str file,
                   struct buf *out)
{
    struct simulation *run = simulation_new(
        &s->request, (struct dry_run_options){
                         .new_engine = global_new, .config = env->config, .zones = env->zones});
    struct buf diff CLEARED = BUF_EMPTY;

    while (s->paged.n + s->not_paged.n > 0 && simulation_step(run))
        continue;
    check(&diff, s, env->config, simulation_result(run));
    simulation_free(run);
    if (diff.n == 0)
        return true;
    add_head(out, file, s);
    buf_add_str(out, buf_str(&diff));
    buf_add_char(out, '\n');
    return false;
}

int scenarios_run(struct str text, const struct scenario_env *env, struct config_report *report,
                  struct buf *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct scenarios all = scenarios_parse(text, env->now_wall_ms, a, report);
    const char *plural = all.n == 1 ? "" : "s";
    size_t failed = 0;

    if (report->errors.n > 0)
        return -EINVAL;
    if (env->config == NULL)
        return 0;
    VEC_EACH (&all, const struct scenario, s)
        failed += !passes(s, env, report->name, out);
    if (failed > 0)
        buf_add_fmt(out, STR_FMT ": %zu of %zu scenario%s failed\n", STR_ARG(report->name), failed,
                    all.n, plural);
    else
        buf_add_fmt(out, STR_FMT ": %zu scenario%s passed\n", STR_ARG(report->name), all.n, plural);
    return failed > 0;
}
