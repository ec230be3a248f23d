#include "global/core/incidents/silences/silences.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/calendar/recurring.h"
#include "common/core/model/tombstone.h"
#include "common/core/mute/silence_row.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/cluster/node/previous_release.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/silences/edge_matcher_sets.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/oncall/user_notices.h"

#define COMPONENT "silence"
#define ID_N 36
#define REMINDER_GRACE_MS (10 * MS_PER_MIN)
/* If more silences than this change in one step, all alerts are reevaluated instead of only the
 * matching ones. */
#define TARGETED_REVIEW_MAX 16
/* Maximum number of silences to compile per step. With thousands of teams, each takes about a
 * millisecond. */
#define COMPILES_PER_STEP 8

struct silence_id {
    char id[ID_N + 1];
};

struct silence_ids {
    struct silence_id *v;
    size_t n, cap;
};

struct global_silences {
    struct silence_set *set;
    struct rand rand;
    /* Silences that have started, expired or been edited since the alerts were last reevaluated. */
    struct silence_ids changed;
    /* The configuration under which the alerts were last evaluated. The pointer is only compared,
     * never dereferenced. */
    const struct global_config *config;
    struct edge_matchers edges;
    /* Silences whose matcher sets for the edges must be recomputed. */
    struct silence_ids compile;
    /* The global_config.ownership_hash for which all silences were last queued for compilation. */
    uint64_t compiled_hash;
    /* Silences that entered their last day before this time have already been handled by
     * remind(). */
    int64_t reminded_wall_ms;
    int64_t remind_wall_ms; /* When the next silence enters its last day. */
    bool has_ended_occurrence; /* A recurring silence was merged after its occurrence had ended. */
    uint64_t rejected;
};

static struct global_silences *state_of(const struct global *g)
{
    return mirror_kind_state(g, &silence_mirror_kind);
}

static void add_id(struct silence_ids *to, struct str id)
{
    struct silence_id *n = VEC_PUSH(to);

    *n = (struct silence_id){0};
    memcpy(n->id, id.p, id.n < ID_N ? id.n : ID_N);
}

static void queue_compile(struct global_silences *t, struct str id)
{
    if (t->compile.n < GLOBAL_SILENCES_MAX)
        add_id(&t->compile, id);
    else
        t->compiled_hash = 0; /* The queue is full, so recompile all silences instead. */
}

static void collect_id(const struct silence *s, void *ids)
{
    add_id(ids, s->id);
}

struct silence_set *global_silences_set(const struct global *g)
{
    return state_of(g)->set;
}

struct rand *global_silences_rand(const struct global *g)
{
    return &state_of(g)->rand;
}

bool global_silence_applies_at_edges(const struct global *g, const struct silence *s)
{
    return edge_matchers_complete(&state_of(g)->edges, s->id);
}

bool global_silence_too_large(const struct silence *s)
{
    struct buf b CLEARED = BUF_UP_TO(GLOBAL_SILENCE_JSON_MAX);

    silence_row_add(&b, s);
    return b.overflow;
}

/* ---- replication ---- */

/* Publishes the silence and its matcher sets for the edges as a mirror (see
 * docs/formats/federation.md). An expired silence is marked as "resolved", so that the edges can
 * discard its mirror. */
static void publish(struct global *g, const struct silence *s, struct out *out)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    silence_row_write(&w, s);
    edge_matchers_write(&state_of(g)->edges, s->id, &w);
    previous_release_put_silence_flags(&w);
    if (silence_state(s, node_now(g)) == SILENCE_EXPIRED)
        JSON_PUT(&w, KV("state", "resolved"), KV("resolved_at_ms", s->ends_wall_ms));
    mirror_publish(g, &silence_mirror_kind, s->id, json_end(&w), out);
    buf_clear(&b);
}

/* Replaces a silence with a newer version and publishes it. Returns the stored silence, or NULL if
 * the version was not accepted. */
static const struct silence *replace(struct global *g, const struct silence *with, struct out *out)
{
    struct str id = arena_str(out_arena(out), with->id);
    const struct silence *s;
    struct err err;

    if (silence_set_merge(state_of(g)->set, with, node_now(g), &err) != SILENCE_MERGED)
        return NULL;
    s = silence_set_find_stored(state_of(g)->set, id);
    publish(g, s, out);
    return s;
}

/* Adds a team record to a silence that needs one. A silence without a record was created for all
 * teams, or before teams had permissions. If its author may have gained teams since then, the
 * silence is set to cover no team, because an extra page is better than a missed one. */
static void add_team_record(struct global *g, struct str id, struct out *out)
{
    const struct silence *s = silence_set_find(state_of(g)->set, id);
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct silence next;

    if (s == NULL || silence_has_team_record(s) ||
        (silence_state(s, node_now(g)) == SILENCE_EXPIRED && !silence_repeats(s)))
        return;
    next = *s;
    silence_record_teams(&next, NULL, node_config(g), a);
    if (!edge_matchers_confirm_teams(&state_of(g)->edges, node_config(g), s, a) ||
        global_silence_too_large(&next)) {
        next.annotations =
            labels_with(a, s->annotations, STR(SILENCE_TEAMS), STR(SILENCE_TEAMS_NONE));
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "silence disabled because the teams that it was created for cannot be determined; "
                "create it again",
                KV("id", id), KV("created_by", s->created_by));
    }
    if (!silence_has_team_record(&next))
        return;
    next.updated_wall_us++;
    (void)edge_matchers_compile(&state_of(g)->edges, node_config(g), &next);
    (void)replace(g, &next, out);
}

static bool has_paging_duty(const struct global *g)
{
    const struct site *s = site_first(g);

    while (s != NULL && !s->duty)
        s = site_next(s);
    return s != NULL;
}

/* M10: every node publishes a silence that needs a tombstone, because other nodes' mirrors expire
 * and their origin may be down when a node returns. */
static void keep_tombstone(struct global *g, struct str id, struct out *out)
{
    const struct silence *s = silence_set_find_stored(state_of(g)->set, id);

    if (silence_needs_tombstone(s))
        publish(g, s, out);
}

/* M10: a node that was away for longer than the retention period gets a recurring silence from its
 * peers, which may have canceled it. A node without peers has to continue the series itself. */
static bool outlasts_retention(const struct global *g, const struct silence *s)
{
    return silence_repeats(s) && node_config(g)->nodes_n <= 1;
}

static enum merge_result merge(struct global *g, const struct mirror_update *u, struct out *out)
{
    struct global_silences *t = state_of(g);
    struct silence s;
    struct err err;

    if (silence_row_parse(u->body, out_arena(out), &s, &err) < 0 || s.id.n != ID_N ||
        !str_eq(s.id, u->id)) {
        t->rejected++;
        return MERGE_IGNORED;
    }
    mirror_note_end(u, silence_state(&s, node_now(g)) == SILENCE_EXPIRED ? s.ends_wall_ms : 0);
    if (u->replayed && u->own && outlasts_retention(g, &s))
        s.expires_wall_ms = max_i64(s.expires_wall_ms, node_now(g).wall_ms + 1);
    switch (silence_set_merge(t->set, &s, node_now(g), &err)) {
    case SILENCE_MERGED:
        t->has_ended_occurrence |=
            silence_repeats(&s) && silence_state(&s, node_now(g)) == SILENCE_EXPIRED;
        edge_matchers_read(&t->edges, s.id, u->body);
        if (!u->replayed && has_paging_duty(g)) /* The origin may not reach every edge. */
            publish(g, silence_set_find_stored(t->set, u->id), out);
        if (!u->replayed)
            keep_tombstone(g, u->id, out);
        return MERGE_CHANGED;
    case SILENCE_OLD:
        if (!u->replayed)
            keep_tombstone(g, u->id, out);
        return MERGE_UNCHANGED;
    case SILENCE_INVALID:
    case SILENCE_FULL:
        t->rejected++;
        break;
    case SILENCE_GONE:
        break;
    }
    return MERGE_IGNORED;
}

static void republish(struct global *g, const struct mirror_update *u, struct out *out)
{
    publish(g, silence_set_find_stored(state_of(g)->set, u->id), out);
}

/* ---- matching alerts ---- */

/* A silence applies only if it covers the team that owns the alert, or else the team to which its
 * incident was `assigned`. */
size_t global_silences_match(const struct global *g, struct labels l, enum alert_origin origin,
                             const struct team *assigned, struct arena *a,
                             const struct silence *const **ret)
{
    const struct silence *const *v = NULL;
    const struct silence **covered;
    size_t n = silence_set_match(state_of(g)->set, l, node_now(g), a, &v);
    size_t covered_n = 0;

    covered = ARENA_ARRAY(a, const struct silence *, n);
    for (size_t i = 0; i < n; i++) {
        if (silence_covers(node_config(g), v[i],
                           assigned != NULL ? assigned : team_recipient_or_owner(node_config(g), l),
                           origin))
            covered[covered_n++] = v[i];
    }
    *ret = covered;
    return covered_n;
}

bool global_silences_mute(const struct global *g, struct labels l, enum alert_origin origin,
                          const struct team *assigned)
{
    const struct silence *const *v;
    struct arena *a CLEARED_ARENA = NULL;

    if (!silence_set_mutes(state_of(g)->set, l, node_now(g)))
        return false;
    a = arena_new(0);
    return global_silences_match(g, l, origin, assigned, a, &v) > 0;
}

bool global_silences_apply(const struct global *g, struct report *report)
{
    const struct team *assigned = node_events(g)->assigned_team(g, report->incident);
    bool silenced = report->silenced, ignored = report->ignores_copy;

    report_set_silenced(report,
                        global_silences_mute(g, report->s.labels, ALERT_FROM_EDGE, assigned));
    report->silenced_by_copy &= report_cites_copy(report);
    report->ignores_copy = report->follows_copy && (assigned != NULL || !report->silenced);
    return silenced != report->silenced || ignored != report->ignores_copy;
}

static bool matches_changed_silence(const struct global_silences *t, struct labels l)
{
    VEC_EACH (&t->changed, const struct silence_id, n) {
        const struct silence *s = silence_set_find_stored(t->set, str_from(n->id));

        if (s == NULL) /* The silence has been deleted since, so its matchers are unknown. */
            return true;
        for (size_t i = 0; i < s->sets_n; i++) {
            if (matchers_match(&s->sets[i], l))
                return true;
        }
    }
    return false;
}

/* Raises an event for each alert that has become silenced or unsilenced. Normally only alerts that
 * match a changed silence are checked. All alerts are checked if many silences have changed or the
 * configuration was reloaded. */
static void review_reports(struct global *g, struct out *out)
{
    struct global_silences *t = state_of(g);
    bool all = t->changed.n > TARGETED_REVIEW_MAX || t->config != node_config(g);

    for (struct report *report = report_first(g); report != NULL; report = report_next(report)) {
        if (!report->holds_open || (!all && !matches_changed_silence(t, report->s.labels)) ||
            !global_silences_apply(g, report))
            continue;
        node_events(g)->on_report(g, report,
                                  report->silenced ? REPORT_SUPPRESSED : REPORT_UNSUPPRESSED, out);
    }
    node_events(g)->on_silences_changed(g);
}

/* ---- expiry and reminders ---- */

const struct silence *global_silences_expire(struct global *g, struct str id, struct out *out)
{
    const struct silence *s = silence_set_find(state_of(g)->set, id);
    struct silence last;

    if (s == NULL || (silence_state(s, node_now(g)) == SILENCE_EXPIRED && !silence_repeats(s)))
        return NULL;
    last = *s;
    last.annotations = labels_with(out_arena(out), s->annotations, STR(REPEAT_EVERY), STR_EMPTY);
    last.starts_wall_ms = min_i64(s->starts_wall_ms, node_now(g).wall_ms);
    last.ends_wall_ms = min_i64(s->ends_wall_ms, node_now(g).wall_ms);
    last.expires_wall_ms = WALL_ABSENT;
    if (silence_repeats(s))
        last.latest_end_wall_ms = node_now(g).wall_ms + TOMBSTONE_KEPT_MS;
    last.updated_wall_us = max_i64(node_now(g).wall_ms * 1000, s->updated_wall_us + 1);
    return replace(g, &last, out);
}

size_t global_silences_count(const struct global *g, const struct silence *s, size_t *ret_others)
{
    size_t covered = 0, others = 0;
    const struct team *assigned;

    for (const struct report *report = report_first(g); report != NULL;
         report = report_next(report)) {
        if (!matchers_match(&s->sets[0], report->s.labels) || !report->holds_open ||
            report_is_duplicate(report, NULL))
            continue;
        assigned = node_events(g)->assigned_team(g, report->incident);
        if (silence_covers_team(node_config(g), s,
                                assigned != NULL ? assigned
                                                 : team_owner(node_config(g), report->s.labels)))
            covered++;
        else
            others++;
    }
    if (ret_others != NULL)
        *ret_others = others;
    return covered;
}

/* Logs that the silence has ended or is about to end. Returns the number of firing alerts that it
 * covers. */
static size_t log_end(const struct global *g, const struct silence *s, const char *what,
                      struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t firing = global_silences_count(g, s, NULL);

    matchers_add_text(&b, &s->sets[0]);
    OUT_LOG(out, firing > 0 ? LOG_WARN : LOG_INFO, COMPONENT, what, KV("id", s->id),
            KV("created_by", s->created_by), KV("matchers", buf_str(&b)), KV("alerts", firing));
    return firing;
}

/* Returns whether the author should be reminded when the silence ends. This applies to nonrecurring
 * silences that last more than a day and were not expired manually. */
static bool needs_reminder(const struct silence *s)
{
    return !silence_repeats(s) && s->ends_wall_ms - s->starts_wall_ms > MS_PER_DAY &&
           s->updated_wall_us < s->ends_wall_ms * 1000;
}

/* Reports the silences that have just expired, and updates this node's mirrors of them. */
static void handle_expired(struct global *g, struct out *out)
{
    const struct silence_ids *changed = &state_of(g)->changed;

    for (size_t i = 0; i < changed->n; i++) {
        struct str id = arena_str(out_arena(out), str_from(changed->v[i].id));
        const struct silence *s = silence_set_find(state_of(g)->set, id);
        size_t firing;

        if (s == NULL || silence_state(s, node_now(g)) != SILENCE_EXPIRED)
            continue;
        firing = log_end(g, s, "silence ended", out);
        if (needs_reminder(s))
            user_notice_remind_silence(g, s, firing, out);
        if (mirror_find_own(g, &silence_mirror_kind, id) != NULL)
            publish(g, s, out);
    }
}

/* Replaces each recurring silence that has ended with its next occurrence. This checks all expired
 * silences, because a node that was paused or stopped may never have seen one become active. */
static void repeat_ended(struct global *g, struct out *out)
{
    static const struct silence_query expired = {.states = BIT(SILENCE_EXPIRED)};
    const struct silence *const *v;
    size_t n = silence_set_query(state_of(g)->set, &expired, node_now(g), out_arena(out), &v);

    state_of(g)->has_ended_occurrence = false;
    for (size_t i = 0; i < n; i++) {
        struct silence next;

        if (!silence_repeats(v[i]) ||
            (v[i]->expires_wall_ms <= node_now(g).wall_ms && !outlasts_retention(g, v[i])))
            continue;
        (void)log_end(g, v[i], "silence ended", out);
        /* The teams may have changed while the silence was expired. */
        queue_compile(state_of(g), v[i]->id);
        next = silence_repeat_next(v[i], &node_context(g)->zones, node_now(g), out_arena(out));
        (void)replace(g, &next, out); /* This frees only v[i]. */
    }
}

/* Reminds the author one day before a silence ends (see needs_reminder), because the author may
 * have forgotten about it. */
static void remind(struct global *g, struct out *out)
{
    static const struct silence_query active = {.states = BIT(SILENCE_ACTIVE)};
    int64_t next = TIME_NEVER, last = state_of(g)->reminded_wall_ms;
    int64_t started_wall_ms =
        node_now(g).wall_ms - (node_now(g).mono_ms - node_context(g)->started_mono_ms);
    const struct silence *const *v;
    size_t n = silence_set_query(state_of(g)->set, &active, node_now(g), out_arena(out), &v);

    for (size_t i = 0; i < n; i++) {
        int64_t at = v[i]->ends_wall_ms - MS_PER_DAY;

        if (at <= v[i]->starts_wall_ms || at <= last)
            continue;
        if (at > node_now(g).wall_ms) {
            next = min_i64(next, at);
            continue;
        }

        size_t firing = log_end(g, v[i], "silence expires within 24 hours", out);

        /* Skip reminders that were due well before this process started, because the previous
         * process has sent them. */
        if (needs_reminder(v[i]) && at > started_wall_ms - REMINDER_GRACE_MS)
            user_notice_remind_silence(g, v[i], firing, out);
    }
    state_of(g)->reminded_wall_ms = node_now(g).wall_ms;
    state_of(g)->remind_wall_ms = next;
}

/* ---- startup and state changes ---- */

static void complete_restored_silences(struct global *g, struct out *out)
{
    static const struct silence_query all = {.states = BIT(SILENCE_PENDING) | BIT(SILENCE_ACTIVE) |
                                                       BIT(SILENCE_EXPIRED)};
    const struct silence *const *v;
    size_t n = silence_set_query(state_of(g)->set, &all, node_now(g), out_arena(out), &v);
    struct str *ids = ARENA_ARRAY(out_arena(out), struct str, n);

    /* Copy the IDs first, because changing the set invalidates `v`. */
    for (size_t i = 0; i < n; i++)
        ids[i] = arena_str(out_arena(out), v[i]->id);
    for (size_t i = 0; i < n; i++) {
        add_team_record(g, ids[i], out);
        keep_tombstone(g, ids[i], out);
    }
}

static void start(struct global *g, struct out *out)
{
    struct global_silences *t = state_of(g);

    rand_seed(&t->rand, xxh64(node_context(g)->boot, sizeof(node_context(g)->boot),
                              str_hash(str_from(node_name(g)))));
    complete_restored_silences(g, out);
    silence_set_watch(t->set, collect_id, &t->changed);
    for (struct report *a = report_first(g); a != NULL; a = report_next(a))
        (void)global_silences_apply(g, a);
    t->config = node_config(g);
    t->reminded_wall_ms = node_now(g).wall_ms - MS_PER_DAY;
}

static void *new_state(void)
{
    struct global_silences *t = xcalloc(1, sizeof(*t));

    t->set =
        silence_set_new((struct silence_options){.silences_max = GLOBAL_SILENCES_MAX,
                                                 .silence_bytes_max = GLOBAL_SILENCE_BYTES_MAX,
                                                 .retention_ms = GLOBAL_SILENCES_RETENTION_MS});
    return t;
}

static void free_state(void *state)
{
    struct global_silences *t = state;

    silence_set_free(t->set);
    VEC_CLEAR(&t->changed);
    VEC_CLEAR(&t->compile);
    edge_matchers_clear(&t->edges);
    free(t);
}

struct new_silence {
    struct pending_write write; /* Must be the first member. */
    char id[ID_N + 1];
};

/* Expires a new silence that could not be stored. The client received a 503 without the ID, so it
 * cannot expire the silence itself. */
static void undo_create(struct global *g, const struct pending_write *write, struct out *out)
{
    struct str id = str_from(((const struct new_silence *)write)->id);

    if (global_silences_expire(g, id, out) != NULL)
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "new silence discarded because it could not be written to the database",
                KV("id", id));
}

static void note_created(struct global *g, struct str id, struct out *out)
{
    static const struct pending_write_ops ops = {.undo = undo_create};
    struct new_silence *w = xcalloc(1, sizeof(*w));

    w->write = (struct pending_write){.ops = &ops, .txn = out_txn(out)};
    memcpy(w->id, id.p, id.n < ID_N ? id.n : ID_N);
    pending_write_add(g, &w->write);
}

void global_silences_changed(struct global *g, const struct silence *s, bool created,
                             struct out *out)
{
    if (silence_state(s, node_now(g)) != SILENCE_EXPIRED)
        (void)edge_matchers_compile(&state_of(g)->edges, node_config(g), s);
    publish(g, s, out);
    if (created)
        note_created(g, s->id, out);
}

static void tick_silences(struct global *g, struct out *out)
{
    struct silence_ids gone = {0};
    size_t dropped = silence_set_tick(state_of(g)->set, node_now(g), collect_id, &gone);

    if (dropped > 0)
        OUT_LOG(out, LOG_WARN, COMPONENT, SILENCE_TOMBSTONES_WARNING, KV("silences", dropped));
    VEC_EACH (&gone, const struct silence_id, n) {
        mirror_forget(g, mirror_name(&silence_mirror_kind, str_from(n->id), out_arena(out)), out);
        edge_matchers_drop(&state_of(g)->edges, str_from(n->id));
    }
    VEC_CLEAR(&gone);
}

/* ---- recompiling after team changes ---- */

/* Queues all pending and active silences for compilation after the teams or rules have changed. It
 * waits until all live nodes have the same teams and rules, because otherwise the nodes would keep
 * overwriting each other's matcher sets. */
static void queue_all_if_teams_changed(struct global *g, struct out *out)
{
    static const struct silence_query open = {.states = BIT(SILENCE_PENDING) | BIT(SILENCE_ACTIVE)};
    struct global_silences *t = state_of(g);
    const struct silence *const *v;
    uint64_t hash = node_config(g)->ownership_hash ^ node_config(g)->recorded.roles_hash;
    size_t n;

    if (t->compiled_hash == hash)
        return;
    /* Silences that are created during the wait must be recompiled even if the change is reverted.
     */
    t->compiled_hash = 0;
    if (!node_status_configs_agree(g) || file_hashes_differing(g) > 0)
        return;
    t->compiled_hash = hash;
    t->compile.n = 0;
    n = silence_set_query(t->set, &open, node_now(g), out_arena(out), &v);
    for (size_t i = 0; i < n; i++)
        add_id(&t->compile, v[i]->id);
}

/* Recomputes the silence's matcher sets for the edges, and publishes a new version if they have
 * changed. The update time advances by only one microsecond, so all nodes produce the same version
 * and any later edit by a user takes precedence. */
static void compile(struct global *g, struct str id, struct out *out)
{
    const struct silence *s;
    struct silence next;

    add_team_record(g, id, out);
    s = silence_set_find(state_of(g)->set, id);
    if (s == NULL || silence_state(s, node_now(g)) == SILENCE_EXPIRED ||
        !edge_matchers_compile(&state_of(g)->edges, node_config(g), s))
        return;
    next = *s;
    next.updated_wall_us++;
    if (replace(g, &next, out) != NULL)
        OUT_LOG(out, LOG_INFO, COMPONENT,
                "silence updated for the edges because the team configuration changed",
                KV("id", id));
}

/* Compiles a batch of queued silences. Returns false if more are ready to be compiled. */
static bool compile_batch(struct global *g, struct out *out)
{
    struct silence_ids *t = &state_of(g)->compile;

    if (t->n == 0 || !node_status_configs_agree(g))
        return true;
    for (size_t i = 0; i < COMPILES_PER_STEP && t->n > 0; i++) {
        struct silence_id n = t->v[--t->n];

        compile(g, str_from(n.id), out);
    }
    return t->n == 0;
}

static int64_t step(struct global *g, struct out *out)
{
    struct global_silences *t = state_of(g);
    int64_t next;

    if (t->has_ended_occurrence || silence_set_next_wall_ms(t->set) <= node_now(g).wall_ms)
        repeat_ended(g, out);
    tick_silences(g, out);
    queue_all_if_teams_changed(g, out);
    if (t->changed.n > 0 || t->config != node_config(g)) {
        handle_expired(g, out);
        review_reports(g, out);
        t->changed.n = 0;
        t->config = node_config(g);
        t->remind_wall_ms = 0;
    }
    if (t->remind_wall_ms <= node_now(g).wall_ms)
        remind(g, out);
    if (!compile_batch(g, out) || t->changed.n > 0)
        return node_now(g).mono_ms;
    next = min_i64(silence_set_next_wall_ms(t->set), t->remind_wall_ms);
    return next == TIME_NEVER ? next : node_now(g).mono_ms + max_i64(next - node_now(g).wall_ms, 0);
}

const struct mirror_kind silence_mirror_kind = {
    .prefix = GLOBAL_SILENCE_KEY,
    .new_state = new_state,
    .free_state = free_state,
    .merge = merge,
    .republish = republish,
    .start = start,
    .step = step,
};

void global_silences_metrics(const struct global *g, struct metrics *m)
{
    const char *name = "tocsin_global_silences";
    struct silence_stats s;
    int64_t silenced = 0;

    if (!node_context(g)->started)
        return;
    s = silence_set_stats(state_of(g)->set, node_now(g));
    metrics_family(m, name, "gauge", "Number of global silences, by state.");
    for (enum silence_state i = SILENCE_PENDING; i <= SILENCE_EXPIRED; i++)
        metrics_labeled(m, name, "state", silence_state_text(i), s.by_state[i]);
    for (const struct report *a = report_first(g); a != NULL; a = report_next(a))
        silenced += a->silenced && a->holds_open;
    metrics_gauge(m, "tocsin_global_alerts_silenced",
                  "Number of firing alerts that are suppressed by a global silence.", silenced);
    metrics_counter(m, "tocsin_global_silence_tombstones_dropped_total",
                    "Total number of ended silences that were forgotten before their original end "
                    "because the limit was reached.",
                    s.tombstones_dropped);
    metrics_counter(m, "tocsin_global_silences_refused_total",
                    "Total number of silences from other global nodes that were rejected because "
                    "they were invalid or the limit was reached.",
                    state_of(g)->rejected);
}
