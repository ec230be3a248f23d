#include "global/core/views/simulation/simulation.h"

#include "common/base/vec.h"
#include "common/core/mute/silence.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/decision.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/urgency.h"

#include <assert.h>

struct simulation {
    struct arena *arena;
    struct dry_run *run;
    const struct incident *incident; /* It never resolves, so it lives as long as `run`. */
    struct simulation_result result;
    size_t timers;
    struct position last_step; /* It stays at the first step of a repetition. */
    /* Set once the escalation repeats. The run then continues only for the pages that earlier steps
     * have scheduled. */
    const char *repeat_reason;
};

/* ---- the timeline ---- */

static bool is_repetition(const struct simulation *s, const struct position *at)
{
    return s->repeat_reason != NULL && position_cmp(at, &s->last_step) >= 0;
}

static void finish(struct simulation *s, enum simulation_end end, const char *reason)
{
    s->result.end = end;
    s->result.end_reason = reason;
    if (end != SIMULATION_REPEATS)
        s->result.end_wall_ms = dry_run_now(s->run);
}

static void add_entry(struct simulation *s, struct simulation_entry e)
{
    if (s->result.timeline.n < SIMULATION_ENTRIES_MAX)
        *VEC_PUSH(&s->result.timeline) = e;
    else
        finish(s, SIMULATION_LIMIT, "the timeline is limited to 1,000 entries");
}

static void on_page(const struct dry_run_page *p, void *arg)
{
    struct simulation *s = arg;

    if (is_repetition(s, p->position))
        return;
    add_entry(s, (struct simulation_entry){.wall_ms = p->wall_ms,
                                           .at = p->at,
                                           .receiver = p->receiver,
                                           .user = p->user,
                                           .method = p->method,
                                           .reason = arena_str(s->arena, p->reason),
                                           .low_urgency = p->low_urgency,
                                           .continues_open_page = p->continues_open_page});
}

/* Returns why the step that the incident has just taken begins an endless repetition, or NULL if it
 * does not. */
static const char *why_repeats(const struct global *g, const struct incident *i,
                               const struct position *previous)
{
    /* The first restart can differ from the steps before it, which ran outside support hours. */
    if (i->facts.shared.at.run > previous->run)
        return previous->run > 0 ? "the escalation restarts whenever support hours begin" : NULL;
    if (!step_begins_repetition(g, i, previous, &i->facts.shared.at))
        return NULL;
    return "the root team's policy repeats until someone acknowledges";
}

static void on_decision(const struct global *g, const struct ledger_row *row, void *arg)
{
    struct simulation *s = arg;
    const struct simulation_request *r = &s->result.request;
    const struct incident *i;

    if (row->verdict != LEDGER_STEP_CLAIMED || s->repeat_reason != NULL)
        return;
    i = incident_get(g, row->incident);
    if (node_now(g).wall_ms > r->wall_ms + r->repeats_ms)
        s->repeat_reason = why_repeats(g, i, &s->last_step);
    s->last_step = i->facts.shared.at;
    if (s->repeat_reason != NULL)
        s->result.end_wall_ms = node_now(g).wall_ms;
    else if (i->facts.shared.empty_steps > 0)
        add_entry(s, (struct simulation_entry){.wall_ms = node_now(g).wall_ms,
                                               .at = dry_run_position_of(g, i)});
}

/* ---- running ---- */

static bool has_pages_to_show(const struct simulation *s)
{
    const struct page *p;

    TAILQ_FOREACH (p, &s->incident->pages, link) {
        if (!is_repetition(s, &p->at))
            return true;
    }
    return false;
}

bool simulation_step(struct simulation *s)
{
    const struct global *g = dry_run_node(s->run);
    const struct incident *i = s->incident;
    bool is_idle = !has_pages_to_show(s);

    if (s->result.end != SIMULATION_RUNNING)
        return false;
    if (is_idle && s->repeat_reason != NULL)
        finish(s, SIMULATION_REPEATS, s->repeat_reason);
    else if (is_idle && i->terminal != NULL && !incident_suppressed(g, i) &&
             decision_of(g, i).next.due_mono_ms == TIME_NEVER)
        finish(s, SIMULATION_ENDED, i->terminal);
    else if (++s->timers > SIMULATION_TIMERS_MAX)
        finish(s, SIMULATION_LIMIT, "the simulation needs too many calculations");
    else if (!dry_run_step(s->run, s->result.request.wall_ms + SIMULATION_MS_MAX))
        finish(s, SIMULATION_LIMIT, "a simulation is limited to 35 days");
    return s->result.end == SIMULATION_RUNNING;
}

/* ---- construction ---- */

static void copy_silences(struct simulation *s, const struct dry_run_options *o)
{
    struct simulation_silence *v = ARENA_ARRAY(s->arena, struct simulation_silence, o->silences_n);

    for (size_t n = 0; n < o->silences_n; n++) {
        const struct silence *from = o->silences[n];

        v[n] = (struct simulation_silence){.id = arena_str(s->arena, from->id),
                                           .created_by = arena_str(s->arena, from->created_by),
                                           .comment = arena_str(s->arena, from->comment),
                                           .starts_wall_ms = from->starts_wall_ms,
                                           .ends_wall_ms = from->ends_wall_ms};
    }
    s->result.silences = v;
    s->result.silences_n = o->silences_n;
}

struct simulation *simulation_new(const struct simulation_request *r,
                                  struct dry_run_options options)
{
    struct simulation *s = xcalloc(1, sizeof(*s));
    struct simulation_result *result = &s->result;

    s->arena = arena_new(0);
    result->request = *r;
    result->request.labels = labels_copy(s->arena, r->labels);
    result->request.site = arena_str(s->arena, r->site);
    result->overrides_n = options.overrides.n;
    copy_silences(s, &options);
    options.start_wall_ms = r->wall_ms;
    /* Scenario files compare exact times, so only an explicit `group_wait` shifts them. */
    options.skips_group_wait = !options.config->has_group_wait;
    options.on_page = on_page;
    options.on_decision = on_decision;
    options.arg = s;
    s->run = dry_run_new(&options);
    s->incident =
        dry_run_alert(s->run, &(struct dry_run_alert){.site = r->site, .labels = r->labels});
    assert(s->incident != NULL);
    result->team = s->incident->team;
    result->rule = s->incident->rule;
    result->low_urgency = incident_is_low_urgency(dry_run_node(s->run), s->incident);
    result->waits_for_support_hours =
        incident_gate(dry_run_node(s->run), s->incident) == GATE_SUPPORT_HOURS;
    return s;
}

void simulation_free(struct simulation *s)
{
    dry_run_free(s->run);
    VEC_CLEAR(&s->result.timeline);
    arena_free(s->arena);
    free(s);
}

const struct simulation_result *simulation_result(const struct simulation *s)
{
    return &s->result;
}
