#include "common/cli/backtest/run.h"

#include "common/base/arrays.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/plan/progress.h"
#include "edge/core/dry_run.h"
#include "global/core/global.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/views/simulation/dry_run.h"

#define POST_BYTES MIB(1) /* Further changes at the same time go into another request. */

/* The start or the end of a firing. */
struct alert_change_at {
    int64_t wall_ms;
    uint32_t site, firing;
};

struct site_edge {
    struct run *run;
    struct str name;
    struct edge_dry_run *edge;
    struct heap_node timer;
};

struct unanswered_page {
    char incident[INCIDENT_ID_N + 1];
    struct str user;
    int64_t sent_wall_ms;
    TAILQ_ENTRY(unanswered_page) link;
};

struct run {
    const struct backtest *backtest;
    const struct trace *trace;
    struct analysis *analysis;
    struct dry_run *global;
    struct site_edge *sites;
    struct heap edge_timers;
    struct {
        struct alert_change_at *v;
        size_t n, cap;
    } changes;
    size_t next_change, next_lasting; /* Indexes into the changes and the trace's firings. */
    TAILQ_HEAD(, unanswered_page) unanswered;
    struct arena *scratch;
    struct err *err;
    int result;
};

/* ---- the edges ---- */

static void on_batch(struct str batch, void *arg)
{
    const struct site_edge *site = arg;
    struct run *r = site->run;

    if (r->result == 0)
        r->result = dry_run_batch(r->global, site->name, batch, r->err);
}

static bool pages_today(const struct receiver *receiver, size_t integration, void *arg)
{
    const struct site_edge *site = arg;

    return pagers_use_integration(&site->run->backtest->pagers, receiver, integration);
}

static void on_flush(const struct dry_run_flush *f, void *arg)
{
    const struct site_edge *site = arg;

    today_on_flush(&site->run->analysis->today, site->name, f);
}

static void set_timer(struct run *r, struct site_edge *site)
{
    heap_set(&r->edge_timers, &site->timer, edge_dry_run_next_ms(site->edge));
}

static void start_edge(struct run *r, uint32_t index)
{
    struct site_edge *site = &r->sites[index];
    struct dry_run_observer today = {0};

    if (r->backtest->pagers.n > 0)
        today = (struct dry_run_observer){pages_today, on_flush, site};
    site->run = r;
    site->name = backtest_site_name(r->backtest, index);
    site->edge = edge_dry_run_new(
        &(struct edge_dry_run_options){.config = r->backtest->edge,
                                       .zones = cli_interval_zones(),
                                       .start_wall_ms = r->trace->since_wall_ms,
                                       .reopen_window_ms = r->backtest->global->reopen_window_ms,
                                       .on_batch = on_batch,
                                       .arg = site,
                                       .notifications = today});
    set_timer(r, site);
}

static void tick_edge(struct run *r)
{
    struct site_edge *site = CONTAINER_OF(heap_first(&r->edge_timers), struct site_edge, timer);

    edge_dry_run_tick(site->edge, dry_run_now(r->global), r->scratch);
    set_timer(r, site);
}

/* ---- the sender ---- */

static int compare_changes(const void *pa, const void *pb)
{
    const struct alert_change_at *a = pa, *b = pb;

    if (a->wall_ms != b->wall_ms)
        return COMPARE(a->wall_ms, b->wall_ms);
    return a->site != b->site ? COMPARE(a->site, b->site) : COMPARE(a->firing, b->firing);
}

/* The list ends with a change that is never due. */
static void list_changes(struct run *r)
{
    for (uint32_t i = 0; i < r->trace->firings.n; i++) {
        const struct trace_firing *f = &r->trace->firings.v[i];
        uint32_t site = r->trace->alerts.v[f->alert].site;

        *VEC_PUSH(&r->changes) = (struct alert_change_at){f->start_wall_ms, site, i};
        *VEC_PUSH(&r->changes) = (struct alert_change_at){f->end_wall_ms, site, i};
    }
    *VEC_PUSH(&r->changes) = (struct alert_change_at){.wall_ms = TIME_NEVER};
    qsort(r->changes.v, r->changes.n, sizeof(*r->changes.v), compare_changes);
}

static void add_change(struct run *r, const struct alert_change_at *c, struct json_writer *w)
{
    const struct trace_firing *f = &r->trace->firings.v[c->firing];
    int64_t ends_wall_ms = c->wall_ms;

    if (c->wall_ms == f->start_wall_ms) {
        analysis_on_start(r->analysis, f);
        /* The alert is not repeated, so it must not expire within the period. */
        ends_wall_ms = r->trace->until_wall_ms + MS_PER_DAY;
    } else {
        analysis_on_end(r->analysis, f, edge_dry_run_node(r->sites[c->site].edge), r->global);
    }
    json_open_object(w);
    labels_put_json(w, "labels", r->trace->alerts.v[f->alert].labels);
    JSON_PUT(w, KV_TIME("startsAt", f->start_wall_ms), KV_TIME("endsAt", ends_wall_ms));
    json_close_object(w);
}

static void post_changes(struct run *r)
{
    const struct alert_change_at *first = &r->changes.v[r->next_change], *c = first;
    struct site_edge *site = &r->sites[first->site];
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    struct err err;

    json_open_array(&w);
    while (c->wall_ms == first->wall_ms && c->site == first->site && body.n < POST_BYTES)
        add_change(r, c++, &w);
    json_close_array(&w);
    r->next_change += (size_t)(c - first);
    if (edge_dry_run_post(site->edge, first->wall_ms, buf_str(&body), r->scratch, &err) < 0)
        r->result = err_set(r->err, err.code,
                            "the edge of site " STR_FMT " would reject an alert at %s: %s",
                            STR_ARG(site->name), cli_timestamp(first->wall_ms), err.text);
    set_timer(r, site);
}

/* ---- the responder ---- */

static bool step_has_people(const struct team *t, const struct policy_step *step)
{
    for (size_t i = 0; i < step->targets_n; i++) {
        const struct policy_target *to = &step->targets[i];
        const struct team_role *role = to->kind == TARGET_ROLE ? team_role(t, to->role) : NULL;

        if (to->person != NULL || to->schedule != NULL || (role != NULL && role->receiver == NULL))
            return true;
        if (to->kind == TARGET_PARENT && t->parent != NULL &&
            step_has_people(t->parent, policy_first_recipients(t->parent->policy)))
            return true;
    }
    return false;
}

/* A shared receiver, such as a chat channel, is answered only if the policy has no people. */
static bool is_answered(const struct dry_run_page *page)
{
    for (size_t i = 0; page->user == NULL && i < page->at.policy->steps_n; i++) {
        if (step_has_people(page->at.team, &page->at.policy->steps[i]))
            return false;
    }
    return true;
}

static void on_page(const struct dry_run_page *page, void *arg)
{
    struct run *r = arg;
    struct unanswered_page *p;

    analysis_on_page(r->analysis, page->node, page);
    if (r->backtest->ack_after_ms == TIME_NEVER || !is_answered(page))
        return;
    p = xcalloc(1, sizeof(*p));
    str_copy(p->incident, sizeof(p->incident), page->incident_id);
    p->user = page->user != NULL ? page->user->user.name : STR("model responder");
    p->sent_wall_ms = page->wall_ms;
    TAILQ_INSERT_TAIL(&r->unanswered, p, link);
}

static int64_t next_answer_ms(const struct run *r)
{
    const struct unanswered_page *p = TAILQ_FIRST(&r->unanswered);

    return p != NULL ? p->sent_wall_ms + r->backtest->ack_after_ms : TIME_NEVER;
}

static void answer_page(struct run *r)
{
    struct unanswered_page *p = TAILQ_FIRST(&r->unanswered);

    TAILQ_REMOVE(&r->unanswered, p, link);
    dry_run_answer(r->global, str_from(p->incident), p->user, p->sent_wall_ms);
    free(p);
}

/* ---- the clock ---- */

static int64_t next_lasting_ms(const struct run *r)
{
    if (r->next_lasting == r->trace->firings.n)
        return TIME_NEVER;
    return r->trace->firings.v[r->next_lasting].start_wall_ms + LASTING_MS - 1;
}

static void check_lasting(struct run *r)
{
    const struct trace_firing *f = &r->trace->firings.v[r->next_lasting++];
    const struct site_edge *site = &r->sites[r->trace->alerts.v[f->alert].site];

    if (backtest_duration_ms(r->backtest, f) >= LASTING_MS)
        analysis_on_lasting(r->analysis, f, edge_dry_run_node(site->edge), r->global);
}

/* Returns false at the end of the period. */
static bool run_next_event(struct run *r)
{
    /* Simultaneous events run in this order, after the timers of the global engine. */
    const struct {
        int64_t wall_ms;
        void (*run)(struct run *r);
    } events[] = {{heap_next_ms(&r->edge_timers), tick_edge},
                  {r->changes.v[r->next_change].wall_ms, post_changes},
                  {next_answer_ms(r), answer_page},
                  {next_lasting_ms(r), check_lasting}};
    size_t first = 0;

    for (size_t i = 1; i < ARRAY_SIZE(events); i++) {
        if (events[i].wall_ms < events[first].wall_ms)
            first = i;
    }
    if (dry_run_step(r->global, min_i64(events[first].wall_ms, r->trace->until_wall_ms)))
        return true;
    if (events[first].wall_ms > r->trace->until_wall_ms)
        return false;
    events[first].run(r);
    return true;
}

static void run_clear(struct run *r)
{
    struct unanswered_page *p, *next;

    TAILQ_FOREACH_SAFE (p, &r->unanswered, link, next)
        free(p);
    heap_clear(&r->edge_timers);
    for (size_t i = 0; i < r->trace->sites.n; i++)
        edge_dry_run_free(r->sites[i].edge);
    free(r->sites);
    dry_run_free(r->global);
    VEC_CLEAR(&r->changes);
    arena_free(r->scratch);
}

int backtest_run(const struct backtest *b, struct analysis *analysis, struct err *err)
{
    struct progress progress = progress_begin("Running the backtest");
    struct run r = {.backtest = b,
                    .trace = &b->trace,
                    .analysis = analysis,
                    .sites = xcalloc(b->trace.sites.n, sizeof(struct site_edge)),
                    .scratch = arena_new(KIB(64)),
                    .err = err};

    TAILQ_INIT(&r.unanswered);
    heap_init(&r.edge_timers);
    r.global = dry_run_new(&(struct dry_run_options){.new_engine = global_new,
                                                     .config = b->global,
                                                     .zones = cli_template_zones(),
                                                     .start_wall_ms = b->trace.since_wall_ms,
                                                     .on_page = on_page,
                                                     .arg = &r});
    for (uint32_t i = 0; i < b->trace.sites.n; i++)
        start_edge(&r, i);
    list_changes(&r);
    while (r.result == 0 && run_next_event(&r))
        progress_set(&progress, dry_run_now(r.global) - b->trace.since_wall_ms,
                     b->trace.until_wall_ms - b->trace.since_wall_ms);
    progress_end(&progress);
    analysis_finish(analysis);
    run_clear(&r);
    return r.result;
}
