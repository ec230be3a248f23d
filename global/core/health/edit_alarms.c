#include "global/core/health/edit_alarms.h"

#include "common/base/arrays.h"
#include "common/core/monitoring/findings.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/edit_overlay/conflicts.h"
#include "global/core/health/locked_users.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/edit_store/lapsed_notices.h"
#include "global/core/oncall/edit_store/overruled.h"

#define UNSYNCHRONIZED_ALERTNAME "TocsinEditsNotSynchronized"
#define UNSYNCHRONIZED_FMT \
    "Global node %s has not received the edits of the other nodes, so it may page with outdated " \
    "contacts, schedules and policies."
#define UNSYNCHRONIZED_FIX "Start another global node, and check the cluster connection."
#define UNSYNCHRONIZED_RULE "edits-not-synchronized"
/* The other nodes of a new deployment can take minutes to start. */
#define UNSYNCHRONIZED_ALARM_MS (10 * MS_PER_MIN)
#define CONFLICT_RULE "edit-conflict"
#define CONFLICT_FIX "Save the setting again, or reset it with \"tocsinctl edit reset\"."
#define DESCRIBED_MAX 3
#define FINDINGS_SHOWN_MAX 10
#define OVERRULED_SHOWN_MS (7 * MS_PER_DAY)

struct raised { /* The titles of the alarms for which this node has a reason. */
    struct arena *arena;
    struct str *v;
    size_t n, cap;
};

struct edit_alarms {
    uint64_t configs; /* The configuration at the last review, or 0. */
    struct raised raised;
    bool is_overdue;
    struct lapsed_notices notices;
};

struct edit_alarms *edit_alarms_new(void)
{
    return xcalloc(1, sizeof(struct edit_alarms));
}

void edit_alarms_free(struct global *g)
{
    arena_free(node_modules(g)->edit_alarms->raised.arena);
    free(node_modules(g)->edit_alarms);
}

/* ---- conflicts with the files ---- */

/* Returns the name of the alarm that covers the edit, or "". */
static struct str alarm_of(const struct global_config *c, const struct applied_edit *e)
{
    if (edit_has_lapsed(c, e) || edit_awaits_confirmation(c, &e->edit))
        return STR(EDIT_UNUSABLE_ALERTNAME);
    return e->state == EDIT_PARTIAL || e->file_changed ? STR(EDIT_CONFLICT_ALERTNAME) : STR_EMPTY;
}

static struct str title_of(struct str alertname, struct str team, struct arena *a)
{
    return arena_fmt(a, STR_FMT " " STR_FMT, STR_ARG(alertname), STR_ARG(team));
}

/* Opens or updates the team's incident, or resolves it if `summary` is empty. */
static void update(struct global *g, struct str alertname, struct str team, struct str summary,
                   struct out *out)
{
    const struct label v[] = {{STR_INIT("alertname"), alertname},
                              {STR_INIT("severity"), STR_INIT("warning")},
                              {STR_INIT("team"), team}};
    const struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)}, .summary = summary, .resolved = summary.n == 0};
    struct str title = title_of(alertname, team, out_arena(out));
    struct incident *i = incident_update_system(g, title, &alert, STR(CONFLICT_RULE), title,
                                                str_eq_c(alertname, USER_LOCKED_ALERTNAME)
                                                    ? "the team has no locked user"
                                                    : "the edits no longer conflict with the files",
                                                out);

    if (summary.n > 0)
        incident_set_system_summary(g, i, summary);
}

/* `summaries` has a text or NULL for each team. */
static void raise_for_teams(struct global *g, struct str alertname, const char *const *summaries,
                            struct raised *raised, struct out *out)
{
    const struct global_config *c = node_config(g);

    for (size_t i = 0; i < c->teams_n; i++) {
        if (summaries[i] == NULL)
            continue;
        *ARENA_PUSH(raised->arena, raised) = title_of(alertname, c->teams[i].name, raised->arena);
        update(g, alertname, c->teams[i].name, str_from(summaries[i]), out);
    }
}

static void raise_alarms(struct global *g, struct str alertname, struct raised *raised,
                         struct out *out)
{
    const struct global_config *c = node_config(g);
    struct arena *a = out_arena(out);
    const char **texts = ARENA_ARRAY(a, const char *, c->teams_n);
    size_t *counts = ARENA_ARRAY(a, size_t, c->teams_n);

    for (size_t i = 0; i < c->edits_n; i++) {
        const struct applied_edit *e = &c->edits[i];
        size_t team;

        if (!str_eq(alarm_of(c, e), alertname))
            continue;
        team = edit_team(c, e->edit.key)->index;
        if (counts[team]++ < DESCRIBED_MAX)
            texts[team] = arena_fmt(a, "%s%s ", texts[team] != NULL ? texts[team] : "",
                                    edit_describe_conflict(c, e, a).p)
                              .p;
    }
    for (size_t i = 0; i < c->teams_n; i++) {
        const char *more = counts[i] > DESCRIBED_MAX
                               ? " More edits are affected, and \"tocsinctl edit list\" shows them."
                               : "";

        if (counts[i] > 0)
            texts[i] = arena_fmt(a, "%s" CONFLICT_FIX "%s", texts[i], more).p;
    }
    raise_for_teams(g, alertname, texts, raised, out);
}

/* Describes the first shadowed person of each team. */
static const char *const *describe_shadowed(const struct global_config *c, struct arena *a)
{
    const char **texts = ARENA_ARRAY(a, const char *, c->teams_n);

    for (size_t i = c->recorded.n; i-- > 0;) {
        const struct recorded_person *r = &c->recorded.v[i];
        const struct team *t = r->is_shadowed ? global_config_find_team(c, r->team) : NULL;

        if (r->is_shadowed)
            texts[(t != NULL ? t : c->root)->index] = shadowed_person_describe(c, r, a).p;
    }
    return texts;
}

/* Except after a start, a node resolves only an incident that it has had a reason for, because
 * another node may have read a newer version of the files. */
static void review_conflicts(struct global *g, struct edit_alarms *t, struct out *out)
{
    struct raised now = {.arena = arena_new(0)};

    raise_alarms(g, STR(EDIT_CONFLICT_ALERTNAME), &now, out);
    raise_alarms(g, STR(EDIT_UNUSABLE_ALERTNAME), &now, out);
    raise_for_teams(g, STR(USER_CONFLICT_ALERTNAME),
                    describe_shadowed(node_config(g), out_arena(out)), &now, out);
    raise_for_teams(g, STR(USER_LOCKED_ALERTNAME),
                    locked_users_describe(node_config(g), out_arena(out)), &now, out);
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        struct str alertname, team, title;

        if (i->system == NULL || i->system->resolved || strcmp(i->rule_name, CONFLICT_RULE) != 0)
            continue;
        alertname = labels_get(i->system->labels, STR("alertname"));
        team = labels_get(i->system->labels, STR("team"));
        title = title_of(alertname, team, out_arena(out));
        if (str_is_among(title, now.v, now.n))
            continue;
        if (t->configs == 0 || str_is_among(title, t->raised.v, t->raised.n))
            update(g, alertname, team, STR_EMPTY, out);
    }
    arena_free(t->raised.arena);
    t->raised = now;
    t->configs = node_context(g)->configs;
}

/* ---- the initial synchronization ---- */

static void update_unsynchronized(struct global *g, bool is_overdue, struct out *out)
{
    const struct label v[] = {{STR_INIT("alertname"), STR_INIT(UNSYNCHRONIZED_ALERTNAME)},
                              {STR_INIT("node"), str_from(node_name(g))},
                              {STR_INIT("severity"), STR_INIT("warning")}};
    const struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary =
            arena_fmt(out_arena(out), UNSYNCHRONIZED_FMT " " UNSYNCHRONIZED_FIX, node_name(g)),
        .resolved = !is_overdue};
    struct str title = title_of(v[0].value, v[1].value, out_arena(out));

    (void)incident_update_system(g, title, &alert, STR(UNSYNCHRONIZED_RULE), title,
                                 "the node has received the edits", out);
}

static bool has_unsynchronized_alarm(const struct global *g)
{
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (i->system != NULL && !i->system->resolved &&
            strcmp(i->rule_name, UNSYNCHRONIZED_RULE) == 0)
            return true;
    }
    return false;
}

int64_t edit_alarms_run(struct global *g, struct out *out)
{
    struct edit_alarms *t = node_modules(g)->edit_alarms;
    int64_t overdue_mono_ms = edits_overdue_mono_ms(g, UNSYNCHRONIZED_ALARM_MS);

    if (editing_is_on(&node_config(g)->editing) && node_now(g).mono_ms < edits_settled_mono_ms(g))
        return edits_settled_mono_ms(g);
    if (t->configs == 0 && edits_are_synchronized(g)) /* The alarm may be from before a restart. */
        t->is_overdue = has_unsynchronized_alarm(g);
    if (t->is_overdue != (node_now(g).mono_ms >= overdue_mono_ms)) {
        t->is_overdue = !t->is_overdue;
        update_unsynchronized(g, t->is_overdue, out);
    }
    if (!edits_are_synchronized(g))
        return t->is_overdue ? TIME_NEVER : overdue_mono_ms;
    if (t->configs != node_context(g)->configs)
        review_conflicts(g, t, out);
    return lapsed_notices_run(g, &t->notices, out);
}

/* ---- status checks ---- */

static void find_conflicts(const struct global_config *c, struct findings *f)
{
    size_t n = 0;

    for (size_t i = 0; i < c->edits_n; i++) {
        const struct applied_edit *e = &c->edits[i];
        const char *fix =
            e->state == EDIT_DORMANT
                ? "If the edit is no longer needed, run \"tocsinctl edit reset --dormant\"."
                : CONFLICT_FIX;

        if ((e->state != EDIT_ACTIVE || e->file_changed) && n++ < FINDINGS_SHOWN_MAX)
            findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING, fix, "%s",
                         edit_describe_conflict(c, e, f->arena).p);
    }
    if (n > FINDINGS_SHOWN_MAX)
        findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING, "Run \"tocsinctl edit list\".",
                     "In total, %zu edits are dormant or conflict with the files.", n);
}

static void find_overruled(const struct global *g, struct findings *f)
{
    struct edit_key key;

    for (const struct stored_edit *e = NULL; (e = overruled_next(g, e, &key)) != NULL;) {
        if (e->record.version < OVERRULED_NOTIFIED &&
            node_now(g).wall_ms - e->record.edit.wall_ms < OVERRULED_SHOWN_MS)
            findings_add(
                f, CHECK_CONFIGURATION, CHECK_WARNING, "Ask the author to check the setting.",
                "A concurrent edit replaced the change to %s by %s, who has not been notified.",
                edit_key_phrase(key, f->arena).p, e->record.edit.author.p);
    }
}

void edit_alarms_findings(const struct global *g, struct findings *f)
{
    if (!edits_are_synchronized(g))
        findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING, UNSYNCHRONIZED_FIX, UNSYNCHRONIZED_FMT,
                     node_name(g));
    find_conflicts(node_config(g), f);
    find_overruled(g, f);
}
