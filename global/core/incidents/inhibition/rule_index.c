#include "global/core/incidents/inhibition/rule_index.h"

#include "common/base/vec.h"
#include "common/core/mute/match_index.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/silences/silence_teams.h"

#include <assert.h>

/* Links an incident to a slot as a source, once for all of its alerts. */
struct source_link {
    TAILQ_ENTRY(source_link) link;
    struct slot *slot;
    struct index_entry *entry;
    bool stale; /* The running update has not found an alert for this link yet. */
};

/* Links one alert to a slot as a target. The links of an alert are adjacent in its entry. */
struct target_link {
    TAILQ_ENTRY(target_link) link;
    struct slot *slot;
    struct index_entry *entry;
    bool ends_alert; /* This is the alert's last link. */
};

/* All that a target needs to know about the sources of one rank. With two or more sources, every
 * target has a source other than itself. */
struct summary {
    const struct index_entry *only;
    bool several;
};

struct slot {
    const struct global_inhibit_rule *rule;
    TAILQ_HEAD(, source_link) sources[RANKS]; /* Oldest first. */
    TAILQ_HEAD(, target_link) targets;
    struct summary reported[RANKS]; /* The state at the last rule_index_take_changes. */
    /* During an update, the updated entry's link to this slot. Otherwise NULL. */
    struct source_link *updating;
    size_t refs; /* Number of links, plus 1 while `changed` is set. */
    bool changed;
    UT_hash_handle hh;
    char key[];
};

struct indexed_rule {
    struct match_entry source, target;
};

struct rule_index {
    const struct global_config *config;
    const struct silence *assumed; /* NULL in the index that decides on pages. */
    struct indexed_rule *rules;
    struct match_index *by_source, *by_target;
    struct slot *slots;
    struct {
        struct slot **v;
        size_t n, cap;
    } changed;
    /* Scratch space. */
    struct match_hits hits;
    struct buf key;
    struct arena *arena;
};

/* ---- slots ---- */

/* Leaves the slot's key in ix->key. Each set of values has a second slot, `one_sided`, whose
 * sources do not match the target side. It serves the targets that match the source side. */
static struct slot *slot_find(struct rule_index *ix, size_t rule, struct labels l, bool one_sided)
{
    const struct global_inhibit_rule *r = &ix->config->inhibitions[rule];
    struct slot *s;

    buf_reset(&ix->key);
    buf_add(&ix->key, &rule, sizeof(rule));
    buf_add_char(&ix->key, (char)one_sided);
    for (size_t i = 0; i < r->rule->equal_n; i++) {
        struct str value = labels_get(l, r->rule->equal[i]);

        buf_add(&ix->key, &value.n, sizeof(value.n));
        buf_add_str(&ix->key, value);
    }
    HASH_FIND(hh, ix->slots, ix->key.p, ix->key.n, s);
    return s;
}

/* Returns the slot with a new reference. */
static struct slot *slot_get(struct rule_index *ix, size_t rule, struct labels l, bool one_sided)
{
    struct slot *s = slot_find(ix, rule, l, one_sided);

    if (s == NULL) {
        s = xcalloc(1, sizeof(*s) + ix->key.n);
        s->rule = &ix->config->inhibitions[rule];
        memcpy(s->key, ix->key.p, ix->key.n);
        for (size_t rank = 0; rank < RANKS; rank++)
            TAILQ_INIT(&s->sources[rank]);
        TAILQ_INIT(&s->targets);
        HASH_ADD_KEYPTR(hh, ix->slots, s->key, ix->key.n, s);
    }
    s->refs++;
    return s;
}

static void slot_unref(struct rule_index *ix, struct slot *s)
{
    if (--s->refs > 0)
        return;
    HASH_DELETE(hh, ix->slots, s);
    free(s);
}

static void slot_changed(struct rule_index *ix, struct slot *s)
{
    if (s->changed)
        return;
    s->changed = true;
    s->refs++;
    *VEC_PUSH(&ix->changed) = s;
}

/* Updates `reported`, and returns whether it has changed. */
static bool summarize(struct slot *s)
{
    bool changed = false;

    for (size_t rank = RANK_NONE + 1; rank < RANKS; rank++) {
        const struct source_link *first = TAILQ_FIRST(&s->sources[rank]);
        struct summary now = {.several = first != NULL && TAILQ_NEXT(first, link) != NULL};

        if (first != NULL && !now.several)
            now.only = first->entry;
        changed |= now.only != s->reported[rank].only || now.several != s->reported[rank].several;
        s->reported[rank] = now;
    }
    return changed;
}

void rule_index_take_changes(struct rule_index *ix,
                             void (*on_target)(struct index_entry *e, void *arg), void *arg)
{
    VEC_EACH (&ix->changed, struct slot *, s) {
        const struct target_link *t = summarize(*s) ? TAILQ_FIRST(&(*s)->targets) : NULL;

        for (; t != NULL; t = TAILQ_NEXT(t, link))
            on_target(t->entry, arg);
        (*s)->changed = false;
        slot_unref(ix, *s);
    }
    ix->changed.n = 0;
}

/* ---- sources ---- */

/* Takes ownership of the reference to the slot. */
static void link_source(struct rule_index *ix, struct index_entry *e, struct slot *s)
{
    if (s->updating != NULL) {
        s->updating->stale = false;
        s->refs--;
        return;
    }
    s->updating = xcalloc(1, sizeof(*s->updating));
    *s->updating = (struct source_link){.slot = s, .entry = e};
    TAILQ_INSERT_TAIL(&s->sources[e->rank], s->updating, link);
    *VEC_PUSH(&e->sources) = s->updating;
    slot_changed(ix, s);
}

static void add_source_alert(struct rule_index *ix, struct index_entry *e, struct labels l)
{
    match_index_find(ix->by_source, l, NULL, NULL, &ix->hits);
    VEC_EACH (&ix->hits, struct match_entry *, hit) {
        size_t rule = (*hit)->order;

        link_source(ix, e, slot_get(ix, rule, l, false));
        if (!matchers_match(&ix->config->inhibitions[rule].rule->target, l))
            link_source(ix, e, slot_get(ix, rule, l, true));
    }
}

/* An update keeps the links that are still valid, so that the order of the sources is stable. */
static void begin_sources(struct index_entry *e)
{
    VEC_EACH (&e->sources, struct source_link *, s) {
        (*s)->stale = true;
        (*s)->slot->updating = *s;
    }
}

static void end_sources(struct rule_index *ix, struct index_entry *e)
{
    size_t kept = 0;

    for (size_t i = 0; i < e->sources.n; i++) {
        struct source_link *s = e->sources.v[i];

        s->slot->updating = NULL;
        if (!s->stale) {
            e->sources.v[kept++] = s;
            continue;
        }
        TAILQ_REMOVE(&s->slot->sources[e->rank], s, link);
        slot_changed(ix, s->slot);
        slot_unref(ix, s->slot);
        free(s);
    }
    e->sources.n = kept;
}

void rule_index_set_rank(struct rule_index *ix, struct index_entry *e, enum source_rank rank)
{
    for (size_t i = 0; i < e->sources.n && rank != e->rank; i++) {
        struct source_link *s = e->sources.v[i];

        TAILQ_REMOVE(&s->slot->sources[e->rank], s, link);
        TAILQ_INSERT_TAIL(&s->slot->sources[rank], s, link);
        slot_changed(ix, s->slot);
    }
    e->rank = rank;
}

/* ---- targets ---- */

/* Returns false if no rule can inhibit the alert. The new links are not in their slots' lists yet,
 * because the array may still move. */
static bool add_target_alert(struct rule_index *ix, struct index_entry *e, struct labels l)
{
    size_t before = e->targets.n;

    match_index_find(ix->by_target, l, NULL, NULL, &ix->hits);
    VEC_EACH (&ix->hits, struct match_entry *, hit) {
        const struct global_inhibit_rule *r = &ix->config->inhibitions[(*hit)->order];
        struct slot *s;

        if (!team_is_within(e->incident->team, r->team))
            continue;
        s = slot_get(ix, (*hit)->order, l, matchers_match(&r->rule->source, l));
        *VEC_PUSH(&e->targets) = (struct target_link){.slot = s, .entry = e};
    }
    if (e->targets.n == before)
        return false;
    e->targets.v[e->targets.n - 1].ends_alert = true;
    return true;
}

static void drop_targets(struct rule_index *ix, struct index_entry *e)
{
    VEC_EACH (&e->targets, struct target_link, t) {
        TAILQ_REMOVE(&t->slot->targets, t, link);
        slot_unref(ix, t->slot);
    }
    VEC_CLEAR(&e->targets);
    e->is_whole_target = false;
}

/* ---- entries ---- */

static struct labels system_labels(struct rule_index *ix, struct labels l)
{
    struct str site = labels_get(l, STR("site"));

    if (site.n == 0 || labels_get(l, STR(TARGET_SITE_LABEL)).n > 0)
        return l;
    arena_reset(ix->arena);
    return labels_with(ix->arena, l, STR(TARGET_SITE_LABEL), site);
}

/* Returns whether another edge of the site has resolved the alert. An unreachable edge's copy keeps
 * the incident open, which is safe, but it must not keep other incidents from paging. An alert that
 * only timed out at the other edge counts once its own edge is silent. */
static bool is_outdated(const struct report *report)
{
    return (report->doubted && report_stale(report)) || report_resolved_elsewhere(report) != NULL;
}

void rule_index_assume_silence(struct rule_index *ix, const struct silence *s)
{
    ix->assumed = s;
}

static bool is_assumed_silenced(const struct global *g, const struct rule_index *ix,
                                const struct index_entry *e, struct labels l)
{
    return ix->assumed != NULL && matchers_match(&ix->assumed->sets[0], l) &&
           silence_covers(ix->config, ix->assumed, incident_team_for(g, e->incident, l),
                          e->incident->system != NULL ? ALERT_FROM_GLOBAL : ALERT_FROM_EDGE);
}

void rule_index_update(const struct global *g, struct rule_index *ix, struct index_entry *e,
                       bool may_be_target)
{
    const struct report *report;
    bool is_target = may_be_target;
    bool has_audible = false;

    begin_sources(e);
    drop_targets(ix, e);
    if (e->incident->system != NULL &&
        !is_assumed_silenced(g, ix, e, e->incident->system->labels)) {
        struct labels l = system_labels(ix, e->incident->system->labels);

        if (!system_alert_is_manual(e->incident->system))
            add_source_alert(ix, e, l);
        is_target = is_target && add_target_alert(ix, e, l);
    }
    TAILQ_FOREACH (report, &e->incident->holding, holding_link) {
        if (report_suppressed(report) || is_assumed_silenced(g, ix, e, report->s.labels))
            continue;
        has_audible = true;
        if (!is_outdated(report))
            add_source_alert(ix, e, report->s.labels);
        is_target &= !e->incident->facts.resolved && add_target_alert(ix, e, report->s.labels);
    }
    TAILQ_FOREACH (report, &e->incident->reports, incident_link) {
        if (is_assumed_silenced(g, ix, e, report->s.labels))
            continue;
        /* Targets also wait for a source whose edge has yet to report the end of a silence. */
        if ((report->holds_open && !has_audible && report->silenced_by_copy && !report->silenced) ||
            (report->stopped_mono_ms != 0 &&
             node_now(g).mono_ms - report->stopped_mono_ms < INHIBITION_LINGER_MS))
            add_source_alert(ix, e, report->s.labels);
    }
    end_sources(ix, e);
    e->is_whole_target = is_target && e->targets.n > 0;
    VEC_EACH (&e->targets, struct target_link, t)
        TAILQ_INSERT_TAIL(&t->slot->targets, t, link);
}

void rule_index_remove(struct rule_index *ix, struct index_entry *e)
{
    begin_sources(e);
    end_sources(ix, e);
    VEC_CLEAR(&e->sources);
    drop_targets(ix, e);
}

/* ---- queries ---- */

static const struct index_entry *find_source(const struct target_link *t, unsigned ranks)
{
    for (unsigned rank = RANK_NONE + 1; rank < RANKS; rank++) {
        const struct source_link *s = TAILQ_FIRST(&t->slot->sources[rank]);

        if (s != NULL && s->entry == t->entry)
            s = TAILQ_NEXT(s, link);
        if (s != NULL && (ranks & BIT(rank)) != 0)
            return s->entry;
    }
    return NULL;
}

bool rule_index_covers(const struct index_entry *e, unsigned ranks, struct index_matches *ret)
{
    struct index_match found = {.entry = NULL};

    if (!e->is_whole_target)
        return false;
    VEC_EACH (&e->targets, const struct target_link, t) {
        if (found.entry == NULL)
            found = (struct index_match){.entry = find_source(t, ranks), .rule = t->slot->rule};
        if (!t->ends_alert)
            continue;
        if (found.entry == NULL)
            return false;
        if (ret != NULL)
            *VEC_PUSH(ret) = found;
        found.entry = NULL;
    }
    return true;
}

void rule_index_note_symptoms(struct index_entry *e)
{
    e->is_symptom = false;
    VEC_EACH (&e->targets, const struct target_link, t)
        e->is_symptom = e->is_symptom || find_source(t, ~0U) != NULL;
}

static const struct index_entry *active_source(const struct slot *s, const struct incident *target,
                                               bool skips_symptoms)
{
    const struct source_link *source;

    TAILQ_FOREACH (source, &s->sources[RANK_ACTIVE], link) {
        if (source->entry->incident != target && !(skips_symptoms && source->entry->is_symptom))
            return source->entry;
    }
    return NULL;
}

struct index_match rule_index_source_of(struct rule_index *ix, const struct incident *i,
                                        struct labels l)
{
    match_index_find(ix->by_source, l, NULL, NULL, &ix->hits);
    bool is_source = ix->hits.n > 0;

    match_index_find(ix->by_target, l, NULL, NULL, &ix->hits);
    VEC_EACH (&ix->hits, struct match_entry *, hit) {
        const struct global_inhibit_rule *r = &ix->config->inhibitions[(*hit)->order];
        const struct slot *s = slot_find(ix, (*hit)->order, l, matchers_match(&r->rule->source, l));
        const struct index_entry *source = s != NULL ? active_source(s, i, is_source) : NULL;

        if (source != NULL && team_is_within(i->team, r->team))
            return (struct index_match){.entry = source, .rule = r};
    }
    return (struct index_match){.entry = NULL};
}

void rule_index_targets(const struct index_entry *e, struct index_matches *ret)
{
    VEC_EACH (&e->sources, struct source_link *const, s) {
        const struct target_link *t;

        TAILQ_FOREACH (t, &(*s)->slot->targets, link) {
            if (t->entry != e)
                *VEC_PUSH(ret) = (struct index_match){.entry = t->entry, .rule = t->slot->rule};
        }
    }
}

/* ---- construction and destruction ---- */

struct rule_index *rule_index_new(const struct global_config *c)
{
    struct rule_index *ix = xcalloc(1, sizeof(*ix));

    ix->config = c;
    ix->rules = xcalloc(c->inhibitions_n, sizeof(*ix->rules));
    ix->by_source = match_index_new();
    ix->by_target = match_index_new();
    ix->arena = arena_new(0);
    buf_init(&ix->key, 0);
    for (size_t i = 0; i < c->inhibitions_n; i++) {
        const struct inhibit_rule *r = c->inhibitions[i].rule;

        ix->rules[i] = (struct indexed_rule){.source = {.matchers = &r->source, .order = i},
                                             .target = {.matchers = &r->target, .order = i}};
        match_index_add(ix->by_source, &ix->rules[i].source);
        match_index_add(ix->by_target, &ix->rules[i].target);
    }
    return ix;
}

void rule_index_free(struct rule_index *ix)
{
    if (ix == NULL)
        return;
    VEC_EACH (&ix->changed, struct slot *, s)
        slot_unref(ix, *s);
    assert(ix->slots == NULL);
    for (size_t i = 0; i < ix->config->inhibitions_n; i++) {
        match_index_remove(ix->by_source, &ix->rules[i].source);
        match_index_remove(ix->by_target, &ix->rules[i].target);
    }
    match_index_free(ix->by_source);
    match_index_free(ix->by_target);
    VEC_CLEAR(&ix->changed);
    VEC_CLEAR(&ix->hits);
    buf_clear(&ix->key);
    arena_free(ix->arena);
    free(ix->rules);
    free(ix);
}

bool rule_index_has_target(const struct index_entry *e)
{
    VEC_EACH (&e->sources, struct source_link *const, s) {
        const struct target_link *t;

        TAILQ_FOREACH (t, &(*s)->slot->targets, link) {
            if (t->entry != e)
                return true;
        }
    }
    return false;
}
