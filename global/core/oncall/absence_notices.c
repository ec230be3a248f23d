#include "global/core/oncall/absence_notices.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/config/local_time.h"
#include "global/core/oncall/absences.h"
#include "global/core/oncall/policy_targets.h"
#include "global/core/oncall/user_notices.h"

/* Delay of the check after a change, because the overrides of a group are replicated one by one. */
#define SETTLE_MS (5 * MS_PER_S)
#define RECHECK_MS MS_PER_H
#define RECIPIENTS_MAX 100

struct seen_conflict {
    uint64_t key;     /* Hash of the absence's ID and of the schedule or team. */
    int64_t from_ms;  /* Start of the first period. */
    int64_t total_ms; /* Length of all periods. */
    bool soon;        /* The first period starts within ABSENCE_SOON_MS. */
};

static const struct json_field fields[] = {
    JSON_FIELD_HEX(struct seen_conflict, "key", key),
    JSON_FIELD(struct seen_conflict, "from_ms", from_ms),
    JSON_FIELD(struct seen_conflict, "total_ms", total_ms),
    JSON_FIELD(struct seen_conflict, "soon", soon, .optional = true),
};

struct seen_conflicts {
    struct seen_conflict *v;
    size_t n, cap;
};

struct absence_notices {
    struct seen_conflicts seen, found; /* The results of the previous and of the current check. */
    /* The absences that the current check has yet to examine. The arena is NULL between checks. */
    struct absences remaining;
    struct arena *arena;
    int64_t due_mono_ms; /* When the next check starts. */
};

struct absence_notices *absence_notices_new(void)
{
    return xcalloc(1, sizeof(struct absence_notices));
}

void absence_notices_free(struct global *g)
{
    struct absence_notices *t = node_modules(g)->absence_notices;

    VEC_CLEAR(&t->seen);
    VEC_CLEAR(&t->found);
    arena_free(t->arena);
    free(t);
}

bool absence_notices_restore(struct global *g, const struct json_view *row)
{
    const struct json_view *list = NULL;

    if (JSON_GET(row, NULL, INTO_ARRAY("conflicts", &list)) < 0)
        return false;
    JSON_VIEW_EACH (list, it) {
        struct seen_conflict c = {0};

        if (JSON_GET_FIELDS(it, fields, &c, NULL) < 0)
            return false;
        *VEC_PUSH(&node_modules(g)->absence_notices->seen) = c;
    }
    return true;
}

static void store(const struct seen_conflicts *all, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));

    JSON_PUT_STRUCTS(w, "conflicts", fields, all->v, all->n);
    out_put(out, GLOBAL_ROW_META, STR(ABSENCE_NOTICES_ROW), json_finish(w));
}

/* ---- sending ---- */

struct recipients {
    const struct person *v[RECIPIENTS_MAX];
    size_t n;
};

static void add_recipient(struct recipients *r, const struct person *p)
{
    if (p == NULL || p->is_missing || r->n == RECIPIENTS_MAX)
        return;
    for (size_t i = 0; i < r->n; i++) {
        if (r->v[i] == p)
            return;
    }
    r->v[r->n++] = p;
}

static void add_members(struct recipients *r, const struct global_config *c, const struct team *t)
{
    for (size_t i = 0; i < t->members.n; i++)
        add_recipient(r, global_config_find_user(c, t->members.v[i]));
}

static void add_rotations(struct recipients *r, const struct conflict_search *search,
                          const struct schedule *s)
{
    for (const struct schedule_layer *l = s->layers; l < s->layers + s->layers_n; l++) {
        for (size_t i = 0; i < l->people_n; i++) {
            if (schedule_has_member(s, l->people[i]->user.name, search->now_wall_ms,
                                    zones_of_templates(search->zones)))
                add_recipient(r, l->people[i]);
        }
    }
}

/* Returns the absent user, and the members of the affected teams and of their rotations. */
static struct recipients recipients_of(const struct conflict_search *search,
                                       const struct absence_conflict *c)
{
    struct recipients ret = {.v = {c->person}, .n = 1};
    struct step_targets targets = {0};

    if (c->schedule != NULL) {
        targets = policy_targets_find(search->config, NULL, c->schedule, search->arena);
        add_rotations(&ret, search, c->schedule);
        VEC_EACH (&targets, const struct step_target, target)
            add_members(&ret, search->config, target->team);
        return ret;
    }
    add_members(&ret, search->config, c->team);
    policy_targets_list(&targets, c->team);
    VEC_EACH (&targets, const struct step_target, target) {
        if (target->schedule != NULL)
            add_rotations(&ret, search, target->schedule);
    }
    VEC_CLEAR(&targets);
    return ret;
}

static void announce(struct global *g, const struct conflict_search *search,
                     const struct absence_conflict *c, struct out *out)
{
    struct str schedule = c->schedule != NULL ? c->schedule->name : STR_EMPTY;
    struct str text = absence_conflict_text(search, c);
    struct user_notice_content notice = {
        .about = str_from(c->absence->id),
        .about_label = "absence",
        .reason = USER_NOTICE_ON_CALL,
        .schedule = schedule,
        .title = str_sub(text, 0, text.n - 1),
        .summary =
            arena_fmt(search->arena, STR_FMT "\n" STR_FMT, STR_ARG(absence_conflict_fix(search, c)),
                      STR_ARG(user_notice_schedule_url(g, schedule, search->arena)))};
    struct recipients to = recipients_of(search, c);

    OUT_LOG(out, LOG_WARN, "schedule", "an absent user is on call", KV("user", c->absence->user),
            KV("schedule", schedule), KV("team", c->team != NULL ? c->team->name : STR_EMPTY),
            KV_TIME("from", c->periods.v->from_ms), KV("id", c->absence->id));
    for (size_t i = 0; i < to.n && user_notice_is_sender(g, notice.about); i++)
        user_notice_send(g, &notice, to.v[i], out);
}

/* ---- checking ---- */

static struct seen_conflict summarize(const struct absence_conflict *c, int64_t now_wall_ms)
{
    struct str name = c->schedule != NULL ? c->schedule->name : c->team->name;
    uint64_t seed = xxh64(c->absence->id, strlen(c->absence->id), c->schedule != NULL);
    struct seen_conflict ret = {.key = xxh64(name.p, name.n, seed),
                                .from_ms = c->periods.v->from_ms};

    VEC_EACH (&c->periods, const struct gap, period)
        ret.total_ms += period->until_ms - period->from_ms;
    ret.soon = ret.from_ms <= now_wall_ms + ABSENCE_SOON_MS;
    return ret;
}

static bool needs_notice(const struct seen_conflicts *seen, const struct seen_conflict *c)
{
    VEC_EACH (seen, const struct seen_conflict, old) {
        if (old->key == c->key)
            return c->from_ms < old->from_ms || c->total_ms > old->total_ms ||
                   (c->soon && !old->soon);
    }
    return true;
}

static void check(struct global *g, const struct absence *absence, struct out *out)
{
    struct absence_notices *t = node_modules(g)->absence_notices;
    struct conflict_search search = conflict_search_new(g, ABSENCE_LOOKUPS_MAX, out_arena(out));
    struct absence_conflicts conflicts = absence_conflicts(&search, absence);

    VEC_EACH (&conflicts, const struct absence_conflict, c) {
        struct seen_conflict *found = VEC_PUSH(&t->found);

        *found = summarize(c, search.now_wall_ms);
        if (needs_notice(&t->seen, found))
            announce(g, &search, c, out);
    }
}

static void finish_check(struct absence_notices *t, struct out *out)
{
    if (t->seen.n > 0 || t->found.n > 0)
        store(&t->found, out);
    VEC_CLEAR(&t->seen);
    t->seen = t->found;
    t->found = (struct seen_conflicts){0};
    arena_free(t->arena);
    t->arena = NULL;
}

void absence_notices_recheck(struct global *g)
{
    struct absence_notices *t = node_modules(g)->absence_notices;

    t->due_mono_ms = min_i64(t->due_mono_ms, node_now(g).mono_ms + SETTLE_MS);
}

static void begin_check(const struct global *g, struct absence_notices *t)
{
    t->arena = arena_new(0);
    t->remaining = absences_select(overrides_all(g), node_now(g).wall_ms, t->arena);
    t->due_mono_ms = t->remaining.n > 0 ? node_now(g).mono_ms + RECHECK_MS : TIME_NEVER;
}

int64_t absence_notices_run(struct global *g, struct out *out)
{
    int64_t peers_known_mono_ms = node_context(g)->started_mono_ms + PEER_ALIVE_MS;
    struct absence_notices *t = node_modules(g)->absence_notices;
    int64_t now = node_now(g).mono_ms;

    if (node_context(g)->dry_run || node_context(g)->stopping)
        return TIME_NEVER;
    /* Until a node has heard from its peers, it would consider itself the sender of all notices. */
    if (node_config(g)->nodes_n > 1 && now < peers_known_mono_ms)
        return overrides_all(g).n > 0 ? peers_known_mono_ms : TIME_NEVER;
    if (t->arena == NULL && now < t->due_mono_ms)
        return t->due_mono_ms;
    if (user_notices_pending(g) >= USER_NOTICES_MAX / 2)
        return now + MS_PER_S;
    if (t->arena == NULL)
        begin_check(g, t);
    if (t->remaining.n > 0)
        check(g, &t->remaining.v[--t->remaining.n], out);
    if (t->remaining.n > 0)
        return now;
    finish_check(t, out);
    return t->due_mono_ms;
}

void absence_notices_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_absence_conflicts",
                  "Number of schedules and teams that would page an absent user, summed over all "
                  "absences.",
                  (int64_t)node_modules(g)->absence_notices->seen.n);
}
