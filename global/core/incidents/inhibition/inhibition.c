#include "global/core/incidents/inhibition/inhibition.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/inhibition/inhibited_alerts.h"
#include "global/core/incidents/inhibition/inhibition_timeline.h"
#include "global/core/incidents/inhibition/rule_index.h"
#include "global/core/incidents/inhibition/source_state.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"

#define ACTIVE_RANKS (BIT(RANK_ACTIVE) | BIT(RANK_ACTIVE_SHADOWED))
#define STARTING_RANKS (BIT(RANK_STARTING) | BIT(RANK_STARTING_SHADOWED))

/* Exists for each incident that is queued or matches a rule. */
struct inhibition_entry {
    struct index_entry index;
    enum source_state state;
    int64_t active_mono_ms; /* When `state` was last SOURCE_ACTIVE, or 0. */
    struct heap_node recheck;
    bool queued, is_waiting_source;
    TAILQ_ENTRY(inhibition_entry) link, waiting_link;
};

struct inhibitions {
    struct rule_index *index; /* NULL if the configuration has no rules. */
    TAILQ_HEAD(, inhibition_entry) queue;
    TAILQ_HEAD(, inhibition_entry) waiting_sources; /* Their first pages wait for group_wait. */
    struct heap rechecks;
    size_t inhibited_n;
    /* When the rules stop applying if the nodes' configurations still differ, or TIME_NEVER. */
    int64_t suspend_mono_ms;
    bool suspended;
};

struct inhibitions *inhibitions_new(void)
{
    struct inhibitions *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->queue);
    TAILQ_INIT(&t->waiting_sources);
    heap_init(&t->rechecks);
    t->suspend_mono_ms = TIME_NEVER;
    return t;
}

void inhibitions_free(struct global *g)
{
    struct inhibitions *t = node_modules(g)->inhibitions;

    rule_index_free(t->index);
    heap_clear(&t->rechecks);
    free(t);
}

/* ---- entries ---- */

static void enqueue(struct index_entry *index, void *inhibitions)
{
    struct inhibition_entry *e = CONTAINER_OF(index, struct inhibition_entry, index);
    struct inhibitions *t = inhibitions;

    if (!e->queued)
        TAILQ_INSERT_TAIL(&t->queue, e, link);
    e->queued = true;
}

static void set_waiting_source(struct inhibitions *t, struct inhibition_entry *e, bool is_waiting)
{
    if (is_waiting && !e->is_waiting_source)
        TAILQ_INSERT_TAIL(&t->waiting_sources, e, waiting_link);
    else if (!is_waiting && e->is_waiting_source)
        TAILQ_REMOVE(&t->waiting_sources, e, waiting_link);
    e->is_waiting_source = is_waiting;
}

static void free_entry(struct inhibitions *t, struct inhibition_entry *e)
{
    set_waiting_source(t, e, false);
    rule_index_remove(t->index, &e->index);
    heap_remove(&t->rechecks, &e->recheck);
    if (e->queued)
        TAILQ_REMOVE(&t->queue, e, link);
    e->index.incident->inhibition.entry = NULL;
    free(e);
}

void inhibition_review(struct global *g, struct incident *i)
{
    struct inhibitions *t = node_modules(g)->inhibitions;

    if (i->inhibition.entry == NULL) {
        /* Without rules, only a decision from the previous configuration is left to revert. */
        bool has_decision = i->inhibition.active || i->inhibition.wait_until_mono_ms != 0 ||
                            i->inhibition.has_alerts;

        if (t->index == NULL && !has_decision)
            return;
        i->inhibition.entry = xcalloc(1, sizeof(*i->inhibition.entry));
        i->inhibition.entry->index.incident = i;
    }
    enqueue(&i->inhibition.entry->index, t);
}

void inhibition_note_report(struct global *g, struct report *report)
{
    inhibited_alerts_note(g, node_modules(g)->inhibitions->index, report);
}

void inhibition_forget(struct global *g, struct incident *i)
{
    node_modules(g)->inhibitions->inhibited_n -= i->inhibition.active;
    if (i->inhibition.entry != NULL)
        free_entry(node_modules(g)->inhibitions, i->inhibition.entry);
}

static bool outlasts_resolve(const struct global *g, const struct incident *i)
{
    return i->inhibition.source_mono_ms != 0 &&
           node_now(g).mono_ms - i->inhibition.source_mono_ms < INHIBITION_LINGER_MS;
}

void inhibition_restore(struct global *g, struct incident *i)
{
    int64_t age_ms = node_now(g).wall_ms - i->resolved_wall_ms;
    int64_t ended_ms = max_i64(node_now(g).mono_ms - age_ms, incident_doubt_until_mono(g, i));
    struct report *report;

    if (!i->inhibition.was_source || age_ms < 0 ||
        node_now(g).mono_ms - ended_ms >= INHIBITION_LINGER_MS)
        return;
    i->inhibition.source_mono_ms = ended_ms;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->s.in_doubt ||
            report->changed_wall_ms > node_now(g).wall_ms - INHIBITION_LINGER_MS)
            report->stopped_mono_ms = i->inhibition.source_mono_ms;
    }
    inhibition_review(g, i);
}

void inhibitions_on_config(struct global *g)
{
    struct inhibitions *t = node_modules(g)->inhibitions;

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->inhibition.entry != NULL)
            free_entry(t, i->inhibition.entry);
    }
    rule_index_free(t->index);
    t->index = node_config(g)->inhibitions_n > 0 ? rule_index_new(node_config(g)) : NULL;
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (!i->facts.resolved || i->inhibition.active || outlasts_resolve(g, i))
            inhibition_review(g, i);
    }
}

/* ---- sources ---- */

static void check_agreement(struct global *g, struct inhibitions *t, struct out *out)
{
    int64_t now = node_now(g).mono_ms;

    if (node_status_configs_agree(g))
        t->suspend_mono_ms = TIME_NEVER;
    else
        t->suspend_mono_ms = min_i64(t->suspend_mono_ms, now + INHIBITION_DISAGREEMENT_MS);
    if (t->suspended == (t->suspend_mono_ms <= now))
        return;
    t->suspended = !t->suspended;
    OUT_LOG(out, t->suspended ? LOG_WARN : LOG_INFO, "inhibition",
            t->suspended ? "ignoring inhibit_rules because the global nodes have different teams "
                           "or rules; load the same global.yml on all nodes"
                         : "applying inhibit_rules again because the global nodes have the same "
                           "teams and rules");
}

/* An inhibition never cancels a page that a person has asked for. */
static bool may_be_inhibited(const struct global *g, const struct incident *i)
{
    return !system_alert_is_manual(i->system) && !incident_outranks(i) &&
           (i->system == NULL || !incident_alerts_suppressed(g, i));
}

static enum source_rank rank_of(enum source_state state, bool shadowed)
{
    if (state == SOURCE_ACTIVE)
        return shadowed ? RANK_ACTIVE_SHADOWED : RANK_ACTIVE;
    if (state == SOURCE_STARTING)
        return shadowed ? RANK_STARTING_SHADOWED : RANK_STARTING;
    return RANK_NONE;
}

/* Returns whether the incident has resolved, or the last of its unsuppressed alerts has. */
static bool has_ended(const struct global *g, const struct incident *i)
{
    const struct report *report;

    if (i->facts.resolved || !incident_alerts_suppressed(g, i))
        return i->facts.resolved;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->stopped_mono_ms >= node_now(g).mono_ms &&
            node_now(g).wall_ms - report->s.ends_wall_ms < INHIBITION_WAIT_MS)
            return true;
    }
    return outlasts_resolve(g, i);
}

/* A dry run has no failures, so only support hours can end a source unnoticed, on a full minute. */
static int64_t next_recheck_mono(const struct global *g)
{
    const struct now now = node_now(g);

    if (node_context(g)->dry_run)
        return now.mono_ms + MS_PER_MIN - now.wall_ms % MS_PER_MIN;
    return now.mono_ms + INHIBITION_RECHECK_MS;
}

static void update_entry(struct global *g, struct inhibitions *t, struct inhibition_entry *e)
{
    struct incident *i = e->index.incident;
    enum source_state before = e->state;
    int64_t recheck_ms = next_recheck_mono(g);
    bool is_source, ended = has_ended(g, i);

    if (incident_acked(i))
        i->inhibition.acked_mono_ms = node_now(g).mono_ms;
    if (before != SOURCE_STARTING)
        e->active_mono_ms = before == SOURCE_ACTIVE ? node_now(g).mono_ms : 0;
    /* A source that fires again keeps its minute until it is active, and gets one if it was just
     * active. */
    if (!ended && !(outlasts_resolve(g, i) && source_state_of(g, i) != SOURCE_ACTIVE))
        i->inhibition.source_mono_ms = 0;
    else if (e->active_mono_ms != 0 &&
             node_now(g).mono_ms - e->active_mono_ms < INHIBITION_WAIT_MS &&
             i->inhibition.source_mono_ms == 0)
        i->inhibition.source_mono_ms =
            node_now(g).mono_ms -
            min_i64(incident_end_backlog_ms(i), INHIBITION_LINGER_MS - INHIBITION_WAIT_MS);
    /* M5: a resolve in doubt counts once the doubt or the firing ends. */
    if (i->inhibition.source_mono_ms != 0 && !i->facts.shared.forced)
        i->inhibition.source_mono_ms =
            max_i64(min_i64(i->inhibition.source_mono_ms, node_now(g).mono_ms),
                    incident_doubt_until_mono(g, i));
    if (i->inhibition.was_source != (i->inhibition.source_mono_ms != 0)) {
        i->inhibition.was_source = !i->inhibition.was_source;
        incident_changed(g, i);
    }
    if (i->facts.resolved && !outlasts_resolve(g, i))
        rule_index_remove(t->index, &e->index);
    else
        rule_index_update(g, t->index, &e->index, !i->facts.resolved && may_be_inhibited(g, i));
    is_source = e->index.sources.n > 0;
    set_waiting_source(t, e, is_source && group_wait_is_running(g, i));
    e->state = !is_source || t->suspended ? SOURCE_NONE
               : outlasts_resolve(g, i)   ? SOURCE_ACTIVE
                                          : source_state_of(g, i);
    /* The minute has passed during an outage, so the targets only wait for their own resolves. */
    if (e->state == SOURCE_ACTIVE && i->facts.resolved &&
        i->resolved_mono_ms - i->inhibition.source_mono_ms >=
            INHIBITION_LINGER_MS - INHIBITION_WAIT_MS)
        e->state = SOURCE_STARTING;
    if (outlasts_resolve(g, i))
        recheck_ms = min_i64(recheck_ms, i->inhibition.source_mono_ms + INHIBITION_LINGER_MS);
    if (e->state != before)
        rule_index_set_rank(t->index, &e->index, rank_of(e->state, false));
    if (is_source)
        heap_set(&t->rechecks, &e->recheck, recheck_ms);
}

static void update_shadow(struct inhibitions *t, struct inhibition_entry *e)
{
    unsigned ranks = e->state == SOURCE_ACTIVE ? ACTIVE_RANKS : ACTIVE_RANKS | STARTING_RANKS;

    rule_index_note_symptoms(&e->index);
    if (e->state != SOURCE_NONE)
        rule_index_set_rank(t->index, &e->index,
                            rank_of(e->state, rule_index_covers(&e->index, ranks, NULL)));
}

/* Updates the queued sources, and queues the targets that they affect. Two passes are enough,
 * because whether a source is shadowed depends only on the states of the other sources. */
static void update_sources(struct global *g, struct inhibitions *t)
{
    struct inhibition_entry *e;

    TAILQ_FOREACH (e, &t->queue, link)
        update_entry(g, t, e);
    rule_index_take_changes(t->index, enqueue, t);
    TAILQ_FOREACH (e, &t->queue, link)
        update_shadow(t, e);
    rule_index_take_changes(t->index, enqueue, t);
}

/* M2: a source inhibits only once it has paged, so its wait ends when one of its targets fires. */
static void end_source_waits(struct global *g, struct inhibitions *t)
{
    struct inhibition_entry *e, *next;

    TAILQ_FOREACH_SAFE (e, &t->waiting_sources, waiting_link, next) {
        if (!rule_index_has_target(&e->index))
            continue;
        set_waiting_source(t, e, false);
        group_wait_end(g, e->index.incident);
    }
}

/* ---- targets ---- */

/* Returns until when an incident that is not inhibited waits for its sources' first pages, or 0. It
 * waits once before its own first step or after a silence, and when an inhibition is interrupted,
 * for example because the source's policy restarts. */
static int64_t wait_until(const struct global *g, const struct inhibition_entry *e)
{
    const struct incident *i = e->index.incident;

    if (!rule_index_covers(&e->index, BIT(RANK_ACTIVE) | BIT(RANK_STARTING), NULL))
        return 0;
    if (i->inhibition.active || ((i->facts.shared.at.step < 0 || incident_step_is_interrupted(i)) &&
                                 !i->inhibition.has_waited))
        return node_now(g).mono_ms + INHIBITION_WAIT_MS;
    return i->inhibition.wait_until_mono_ms;
}

static void update_target(struct global *g, const struct inhibition_entry *e, struct out *out)
{
    struct incident *i = e->index.incident;
    struct incident_inhibition *was = &i->inhibition;
    struct index_matches sources = {0};
    bool active = rule_index_covers(&e->index, BIT(RANK_ACTIVE), &sources);
    int64_t until = active ? 0 : wait_until(g, e);

    if (active != was->active || until != was->wait_until_mono_ms)
        incident_changed(g, i);
    node_modules(g)->inhibitions->inhibited_n += (size_t)active - was->active;
    was->active = active;
    was->wait_until_mono_ms = until;
    was->has_waited = e->index.is_whole_target && (was->has_waited || until != 0);
    if (active)
        inhibition_record_start(g, i, &sources.v[0], out);
    else if (!i->facts.resolved && until <= node_now(g).mono_ms)
        inhibition_record_end(g, i, out);
    VEC_CLEAR(&sources);
}

void inhibitions_run(struct global *g, struct out *out)
{
    struct inhibitions *t = node_modules(g)->inhibitions;
    struct inhibition_entry *e;
    struct heap_node *n;

    while ((n = heap_first(&t->rechecks)) != NULL && n->at_ms <= node_now(g).mono_ms) {
        heap_remove(&t->rechecks, n);
        enqueue(&CONTAINER_OF(n, struct inhibition_entry, recheck)->index, t);
    }
    if (t->index != NULL) {
        check_agreement(g, t, out);
        update_sources(g, t);
    }
    if (!TAILQ_EMPTY(&t->queue))
        end_source_waits(g, t);
    while ((e = TAILQ_FIRST(&t->queue)) != NULL) {
        TAILQ_REMOVE(&t->queue, e, link);
        e->queued = false;
        update_target(g, e, out);
        if (!inhibited_alerts_review(g, t->index, &e->index, out) && e->index.sources.n == 0)
            heap_set(&t->rechecks, &e->recheck, node_now(g).mono_ms + INHIBITION_RECHECK_MS);
        if (e->index.sources.n == 0 && e->index.targets.n == 0)
            free_entry(t, e);
    }
}

int64_t inhibitions_next_ms(const struct global *g)
{
    const struct inhibitions *t = node_modules(g)->inhibitions;

    return TAILQ_EMPTY(&t->queue) ? heap_next_ms(&t->rechecks) : node_now(g).mono_ms;
}

/* ---- queries ---- */

size_t inhibited_count(const struct global *g)
{
    return node_modules(g)->inhibitions->inhibited_n;
}

size_t inhibitions_ended_by(const struct global *g, const struct silence *s,
                            const struct incident **ret_example)
{
    if (inhibited_count(g) == 0)
        return 0;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct rule_index *trial = rule_index_new(node_config(g));
    struct {
        struct index_entry **v;
        size_t n, cap;
    } entries = {0};
    size_t ended = 0;

    rule_index_assume_silence(trial, s);
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->inhibition.entry == NULL)
            continue;
        struct index_entry *e = ARENA_NEW(a, struct index_entry);

        *e = (struct index_entry){.incident = i, .rank = RANK_NONE};
        rule_index_update(g, trial, e, i->inhibition.active && !incident_acked(i));
        rule_index_set_rank(trial, e, i->inhibition.entry->index.rank);
        *VEC_PUSH(&entries) = e;
    }
    VEC_EACH (&entries, struct index_entry *, e) {
        if (!(*e)->is_whole_target || rule_index_covers(*e, BIT(RANK_ACTIVE), NULL))
            continue;
        *ret_example = (*e)->incident;
        ended++;
    }
    VEC_EACH (&entries, struct index_entry *, e)
        rule_index_remove(trial, *e);
    VEC_CLEAR(&entries);
    rule_index_free(trial);
    return ended;
}

static int by_id_and_rule(const void *a, const void *b)
{
    const struct index_match *x = a, *y = b;
    int c = strcmp(x->entry->incident->id, y->entry->incident->id);

    return c != 0 ? c : (x->rule > y->rule) - (x->rule < y->rule);
}

static void sort_unique(struct index_matches *list, bool only_inhibited)
{
    size_t kept = 0;

    if (list->n > 1)
        qsort(list->v, list->n, sizeof(*list->v), by_id_and_rule);
    VEC_EACH (list, const struct index_match, m) {
        if ((kept == 0 || list->v[kept - 1].entry != m->entry) &&
            (!only_inhibited || m->entry->incident->inhibition.active))
            list->v[kept++] = *m;
    }
    list->n = kept;
}

void inhibition_sources(const struct incident *i, struct index_matches *ret)
{
    if (i->inhibition.active && i->inhibition.entry != NULL)
        (void)rule_index_covers(&i->inhibition.entry->index, BIT(RANK_ACTIVE), ret);
    sort_unique(ret, false);
}

void inhibition_sources_of_alert(const struct global *g, const struct report *report,
                                 struct index_matches *ret)
{
    struct rule_index *index = node_modules(g)->inhibitions->index;

    if (index == NULL || !report->held || !report_is_inhibited(report))
        return;
    struct index_match source = rule_index_source_of(index, report->incident, report->s.labels);

    if (source.entry != NULL)
        *VEC_PUSH(ret) = source;
    else
        inhibition_sources(report->incident, ret);
}

void inhibition_targets(const struct incident *i, struct index_matches *ret)
{
    if (i->inhibition.entry != NULL && i->inhibition.entry->index.rank == RANK_ACTIVE)
        rule_index_targets(&i->inhibition.entry->index, ret);
    sort_unique(ret, true);
}
