#include "edge/core/standby/global_incident_snapshot.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/facts/shared_incident_json.h"
#include "common/core/escalation/position.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/stale_state.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/clock_samples.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

struct snapshot_ack {
    struct standby_global_ack ack; /* ack.id is "" if this entry represents a forced resolve. */
    const struct ack *shared;
    struct snapshot_ack *next;
};

struct snapshot_incident {
    struct str id;
    struct shared_incident shared; /* The merge of all nodes' mirrors. */
    struct message_facts messages;
    bool resolved;        /* All mirrors show it as resolved, but its alerts may return. */
    int64_t step_mono_ms; /* When the latest step was taken. */
    /* step_mono_ms comes from the node that took the step, so it does not depend on wall clocks. */
    bool exact_step_time;
    bool lists_known; /* False if all mirrors were shortened to omit shared.notified_known. */
    /* When the next step is due, which may be in the past, or TIME_NEVER if no step follows. */
    int64_t due_mono_ms;
    /* The policy's ack_timeout. 0 if it has none, and -1 if no node has reported it. */
    int64_t ack_timeout_ms;
    bool lists_coverage;       /* A hint has listed all covered firings. */
    int64_t acks_end_mono_ms;  /* When the acknowledgements from before a reopening end. */
    int64_t received_mono_ms;  /* When the latest mirror arrived. */
    struct snapshot_ack *acks; /* The active acknowledgements, with their times at this edge. */
    const struct snapshot_ack *snooze; /* The snooze that determines when `acks` end, or NULL. */

    UT_hash_handle hh;
};

/* Maps a standby ID to a global incident that has such alerts. Further incidents with the same
 * standby ID are chained through `next`. */
struct snapshot_key {
    char id[STANDBY_ID_N + 1];
    struct snapshot_incident *incident;
    struct snapshot_key *next;
    UT_hash_handle hh;
};

/* Maps an alert to its global incident, according to the most recently received mirror that lists
 * the alert. */
struct snapshot_alert {
    uint64_t fp;
    struct snapshot_incident *incident;
    struct standby_hold hold;
    int64_t received_mono_ms;
    uint64_t firing_id; /* The firing to which the following flags apply, or 0. */
    bool at_peer;       /* Only other edges had reported it. */
    bool covered;
    UT_hash_handle hh;
};

struct snapshot_forced { /* An alert that a user has force-resolved. */
    uint64_t firing_id;
    UT_hash_handle hh;
};

struct snapshot_gap { /* An acknowledged alert of a resolved incident. */
    uint64_t alert;   /* See firing_alert_id. */
    const struct snapshot_incident *incident;
    UT_hash_handle hh;
};

struct standby_global_state {
    struct snapshot_forced *forced;
    struct arena *a;
    struct snapshot_incident *incidents;
    struct snapshot_key *keys;
    struct snapshot_alert *alerts;
    struct snapshot_gap *gaps;

    /* Some mirror came from an older global node, which does not list an incident's standby IDs. */
    bool has_legacy_mirror;
    struct str site;
    struct now now;
    int64_t ahead_ms; /* How far the global nodes' wall clock is ahead of now.wall_ms. */
};

void standby_global_state_free(struct standby_global_state *k)
{
    if (k == NULL)
        return;
    for (struct snapshot_incident *i = k->incidents; i != NULL; i = i->hh.next) {
        shared_incident_clear(&i->shared);
        message_facts_clear(&i->messages);
    }
    HASH_CLEAR(hh, k->gaps);
    HASH_CLEAR(hh, k->incidents);
    HASH_CLEAR(hh, k->keys);
    HASH_CLEAR(hh, k->alerts);
    HASH_CLEAR(hh, k->forced);

    arena_free(k->a);
    free(k);
}

/* ---- building the snapshot ---- */

static struct snapshot_incident *get_or_add_incident(struct standby_global_state *k, struct str id)
{
    struct snapshot_incident *i;

    HASH_FIND(hh, k->incidents, id.p, id.n, i);
    if (i != NULL)
        return i;
    i = ARENA_NEW(k->a, struct snapshot_incident);
    i->id = arena_str(k->a, id);
    shared_incident_init(&i->shared);
    i->ack_timeout_ms = -1;
    i->due_mono_ms = TIME_NEVER;
    i->received_mono_ms = STANDBY_LONG_AGO;
    HASH_ADD_KEYPTR(hh, k->incidents, i->id.p, i->id.n, i);
    return i;
}

static void add_key(struct standby_global_state *k, struct str id, struct snapshot_incident *i)
{
    struct snapshot_key *key, *first;

    if (id.n != STANDBY_ID_N)
        return;
    HASH_FIND(hh, k->keys, id.p, id.n, first);
    for (key = first; key != NULL; key = key->next) {
        if (key->incident == i)
            return;
    }
    key = ARENA_NEW(k->a, struct snapshot_key);
    memcpy(key->id, id.p, id.n);
    key->incident = i;
    if (first != NULL) {
        key->next = first->next;
        first->next = key;
    } else {
        HASH_ADD(hh, k->keys, id, STANDBY_ID_N, key);
    }
}

static struct snapshot_alert *find_alert(const struct standby_global_state *k, uint64_t fp)
{
    struct snapshot_alert *a;

    HASH_FIND(hh, k->alerts, &fp, sizeof(fp), a);
    return a;
}

/* Adds an element of a hint's `alerts` or `firings`. `entry` has the values of the whole mirror. */
static void add_alert(struct standby_global_state *k, const struct json_view *o,
                      struct snapshot_alert entry)
{
    struct str fp = json_view_is(o, JSON_STRING) ? o->text : STR_EMPTY, id = STR("0");
    struct snapshot_alert *a;

    if ((json_view_is(o, JSON_OBJECT) &&
         JSON_GET(o, NULL, INTO("fp", &fp), INTO("id", &id), INTO("peer", &entry.at_peer),
                  INTO("covered", &entry.covered)) < 0) ||
        !str_to_hex_u64(fp, &entry.fp))
        return;
    (void)!str_to_hex_u64(id, &entry.firing_id);
    a = find_alert(k, entry.fp);
    if (a == NULL) {
        a = ARENA_NEW(k->a, struct snapshot_alert);
        a->fp = entry.fp;
        HASH_ADD(hh, k->alerts, fp, sizeof(a->fp), a);
    } else if (entry.received_mono_ms < a->received_mono_ms ||
               (entry.received_mono_ms == a->received_mono_ms &&
                entry.hold.for_ms >= a->hold.for_ms)) {
        return;
    }
    entry.hh = a->hh;
    *a = entry;
}

static void add_ack(struct standby_global_state *k, struct snapshot_incident *i,
                    const struct ack *shared)
{
    struct snapshot_ack *a = ARENA_NEW(k->a, struct snapshot_ack);
    int64_t age_ms = k->now.wall_ms - (standby_clamp_time(shared->at_wall_ms) - k->ahead_ms);

    a->ack = (struct standby_global_ack){.id = str_from(shared->id),
                                         .by = str_from(shared->user),
                                         .comment = str_from(shared->comment),
                                         .at_wall_ms = shared->at_wall_ms,
                                         .at_mono_ms = k->now.mono_ms - max_i64(age_ms, 0)};
    a->shared = shared;
    a->next = i->acks;
    i->acks = a;
}

/* Estimates the monotonic time of a step from its wall time, for a mirror from a node that did not
 * take the step itself. The result is never later than the time at which the mirror was
 * received. */
static int64_t step_mono(const struct standby_global_state *k, int64_t step_wall_ms,
                         int64_t received_mono_ms)
{
    int64_t age_ms = k->now.wall_ms - (step_wall_ms - k->ahead_ms);

    return min_i64(k->now.mono_ms - clamp_i64(age_ms, 0, STANDBY_DELAY_MAX_MS), received_mono_ms);
}

/* Reads the timing from the hint of a mirror that is about to be merged, unless its step is older.
 */
static void add_timing(const struct standby_global_state *k, struct snapshot_incident *i,
                       const struct shared_incident *mirror, const struct json_view *o,
                       int64_t received_mono_ms)
{
    int64_t step_ago_ms = -1, delay_ms = -1, ack_timeout_ms = -1;
    int order = shared_incident_step_cmp(mirror, &i->shared);

    if (JSON_GET(o, NULL, INTO("step_ago_ms", &step_ago_ms), INTO("next_ms", &delay_ms),
                 INTO("ack_timeout_ms", &ack_timeout_ms)) < 0 ||
        order < 0 || (order == 0 && i->exact_step_time && step_ago_ms < 0))
        return;
    if (ack_timeout_ms >= 0)
        i->ack_timeout_ms = min_i64(ack_timeout_ms, STANDBY_TIMEOUT_MAX_MS);
    i->exact_step_time = step_ago_ms >= 0;
    i->step_mono_ms =
        i->exact_step_time
            ? received_mono_ms - clamp_i64(step_ago_ms, 0, STANDBY_DELAY_MAX_MS)
            : step_mono(k, standby_clamp_time(mirror->step_wall_ms), received_mono_ms);
    i->due_mono_ms =
        delay_ms < 0 ? TIME_NEVER : i->step_mono_ms + min_i64(delay_ms, STANDBY_DELAY_MAX_MS);
}

static void add_forced(struct standby_global_state *k, const struct json_view *list)
{
    JSON_VIEW_EACH (list, it) {
        struct snapshot_forced *f = ARENA_NEW(k->a, struct snapshot_forced);

        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &f->firing_id))
            HASH_ADD(hh, k->forced, firing_id, sizeof(f->firing_id), f);
    }
}

/* Returns whether the key belongs to the mirror of an incident. All other mirror keys have a
 * "kind/" prefix, except for "node", which is the status of a global node. */
static bool is_incident_key(struct str key)
{
    return !str_contains(key, STR("/")) && !str_eq_c(key, "node");
}

static void add_mirror(struct standby_global_state *k, struct str incident,
                       const struct shared_incident *mirror, const struct json_view *o,
                       int64_t received_mono_ms)
{
    const struct json_view *keys = NULL, *alerts = NULL, *forced = NULL, *known = NULL;
    const struct json_view *firings = NULL;
    struct snapshot_alert entry = {.received_mono_ms = received_mono_ms};
    int64_t left_ms = TIME_NEVER;
    struct str state = STR_EMPTY;
    struct snapshot_incident *i;
    bool complete = false;

    if (JSON_GET(o, NULL, INTO("state", &state), INTO("hold_ms", &entry.hold.for_ms),
                 INTO("hold_overrides", &entry.hold.overrides),
                 INTO("hold_until_ms", &entry.hold.until_wall_ms), INTO_ARRAY("standby", &keys),
                 INTO_ARRAY("alerts", &alerts), INTO_ARRAY("forced_alerts", &forced),
                 INTO_ARRAY("firings", &firings), INTO("complete", &complete),
                 INTO("acks_left_ms", &left_ms), INTO_OBJECT("known", &known)) < 0 ||
        (str_eq_c(state, "resolved") && !mirror->forced))
        return;
    k->has_legacy_mirror |= keys == NULL;
    entry.incident = i = get_or_add_incident(k, incident);
    if (received_mono_ms >= i->received_mono_ms) {
        i->received_mono_ms = received_mono_ms;
        i->lists_coverage = complete;
        i->acks_end_mono_ms =
            left_ms < STANDBY_TIMEOUT_MAX_MS ? received_mono_ms + max_i64(left_ms, 0) : TIME_NEVER;
    }
    i->lists_known |= known != NULL;
    add_timing(k, i, mirror, o, received_mono_ms);
    (void)shared_incident_merge(&i->shared, mirror);
    message_facts_read(o, &i->messages);
    if (mirror->forced)
        add_forced(k, forced);
    JSON_VIEW_EACH (keys, it) {
        if (json_view_is(it, JSON_STRING))
            add_key(k, it->text, i);
    }
    JSON_VIEW_EACH (firings, it)
        add_alert(k, it, entry);
    JSON_VIEW_EACH (alerts, it)
        add_alert(k, it, entry);
}

static void on_mirror(struct str incident, struct str body, int64_t received_mono_ms, void *arg)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct shared_incident mirror = {0};
    const struct json_view *o = NULL;

    if (is_incident_key(incident) && json_view_parse_object(body, scratch, &o, NULL) == 0 &&
        shared_incident_read_mirror(o, &mirror))
        add_mirror(arg, incident, &mirror, o, received_mono_ms);
    shared_incident_clear(&mirror);
}

static void add_gap(struct standby_global_state *k, const struct snapshot_incident *i,
                    uint64_t alert)
{
    struct snapshot_gap *gap;

    HASH_FIND(hh, k->gaps, &alert, sizeof(alert), gap);
    if (gap == NULL) {
        gap = ARENA_NEW(k->a, struct snapshot_gap);
        *gap = (struct snapshot_gap){.alert = alert, .incident = i};
        HASH_ADD(hh, k->gaps, alert, sizeof(alert), gap);
    }
    if (i->received_mono_ms > gap->incident->received_mono_ms)
        gap->incident = i;
}

/* Adds the acknowledged incidents that on_mirror has skipped because they are resolved. */
static void on_resolved_mirror(struct str incident, struct str body, int64_t received_mono_ms,
                               void *arg)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct standby_global_state *k = arg;
    struct shared_incident mirror = {0};
    const struct json_view *o = NULL;
    struct snapshot_incident *i;

    HASH_FIND(hh, k->incidents, incident.p, incident.n, i);
    if ((i == NULL || i->resolved) && is_incident_key(incident) &&
        json_view_parse_object(body, scratch, &o, NULL) == 0 &&
        shared_incident_read_mirror(o, &mirror) && mirror.acks.n > 0) {
        i = get_or_add_incident(k, incident);
        i->resolved = true;
        i->acks_end_mono_ms = TIME_NEVER;
        i->received_mono_ms = max_i64(i->received_mono_ms, received_mono_ms);
        add_timing(k, i, &mirror, o, received_mono_ms);
        (void)shared_incident_merge(&i->shared, &mirror);
        VEC_EACH (&mirror.acks, const struct ack, a) {
            VEC_EACH (&a->firings.listed, const struct listed_episode, episode)
                add_gap(k, i, episode->alert);
            VEC_EACH (&a->alerts, const uint64_t, alert)
                add_gap(k, i, *alert);
        }
    }
    shared_incident_clear(&mirror);
}

/* Returns how far the wall clock of the global node that last had paging duty is ahead of this
 * edge's corrected wall clock, or 0 if that is unknown. */
static int64_t ahead_ms(const struct edge *e, struct now now)
{
    struct uplink_clock clocks[UPLINK_GLOBALS_MAX];
    size_t n = uplink_clocks(edge_uplink(e), now, clocks);

    for (size_t i = 0; i < n; i++) {
        if (str_eq_c(clocks[i].name, uplink_duty(edge_uplink(e))->granted))
            return clocks[i].ahead_ms + clocks[i].corrected_ms -
                   uplink_clock_correction_ms(edge_uplink(e));
    }
    return 0;
}

/* Computes when each acknowledgement of the incident times out. As at the global tier, they all
 * time out together, at the end of the newest snooze or else with the newest acknowledgement. A
 * forced resolve never times out. */
static void add_acks(struct standby_global_state *k, struct snapshot_incident *i)
{
    const struct ack *snooze = i->shared.forced ? NULL : ack_list_snooze(&i->shared.acks);
    int64_t newest_ms = STANDBY_LONG_AGO, ends_ms = i->acks_end_mono_ms;

    /* A forced resolve stops pages for alerts that are still firing, like an acknowledgement. */
    if (i->shared.forced) {
        struct ack *a = ARENA_NEW(k->a, struct ack);

        *a = (struct ack){.bounded = i->lists_known,
                          .firings.rows = i->shared.notified_known,
                          .lap = i->shared.at.lap};
        add_ack(k, i, a);
    }
    VEC_EACH (&i->shared.acks, const struct ack, a) {
        if (a->revoked || a->id[0] == '\0')
            continue;
        add_ack(k, i, a);
        newest_ms = max_i64(newest_ms, i->acks->ack.at_mono_ms);
        i->snooze = a == snooze ? i->acks : i->snooze;
    }
    if (i->snooze != NULL)
        ends_ms = i->snooze->ack.at_mono_ms + i->snooze->shared->snooze_ms;
    else if (i->ack_timeout_ms > 0)
        ends_ms = min_i64(ends_ms, newest_ms + i->ack_timeout_ms);
    for (struct snapshot_ack *a = i->acks; a != NULL; a = a->next) {
        a->ack.ends_mono_ms = a->ack.id.n > 0 ? ends_ms : TIME_NEVER;
        a->ack.snoozed = i->snooze != NULL;
    }
}

struct standby_global_state *standby_global_state_new(const struct edge *e, struct now now)
{
    struct standby_global_state *k = xcalloc(1, sizeof(*k));

    k->now = now;
    k->ahead_ms = ahead_ms(e, now);
    k->a = arena_new(0);
    k->site = arena_str(k->a, edge_config(e)->federation->site);
    uplink_each_mirror(edge_uplink(e), INT64_MIN, on_mirror, k);
    uplink_each_mirror(edge_uplink(e), INT64_MIN, on_resolved_mirror, k);
    for (struct snapshot_incident *i = k->incidents; i != NULL; i = i->hh.next)
        add_acks(k, i);
    return k;
}

/* ---- queries ---- */

/* Returns the hint's entry for this firing of the alert, or NULL. */
static const struct snapshot_alert *find_firing(const struct standby_global_state *k,
                                                const struct alert *alert)
{
    const struct snapshot_alert *a = find_alert(k, alert->fp);

    return a != NULL && a->firing_id == standby_firing_id(alert->fp, alert->starts_wall_ms) ? a
                                                                                            : NULL;
}

bool standby_global_knows_from_peer(const struct standby_global_state *k, const struct alert *alert,
                                    struct spool_row *row, int64_t contact_mono_ms)
{
    const struct snapshot_alert *a = find_firing(k, alert);

    /* A sender may use the same start time again, so the firing must have arrived promptly. */
    if (a == NULL || !a->at_peer || row->chain.first_episode != row->episode ||
        row->first_seen_mono_ms > contact_mono_ms + STANDBY_ALERT_RESEND_MS)
        return false;
    row->first_seen_mono_ms = min_i64(row->first_seen_mono_ms, a->received_mono_ms);
    return true;
}

/* Returns whether the set has episode `first` of the row's alert, or a later one. A sender may use
 * a startsAt again, so only this edge's own reports count. */
static bool has_episode_since(const struct firing_set *set, struct str site,
                              const struct spool *spool, const struct spool_row *row,
                              uint64_t first)
{
    /* A cursor of a later epoch would include every row of an edge that was restored from a backup.
     */
    if (stream_cursors_has(&set->rows, spool_stream(spool).p, spool_epoch(spool), INT64_MAX))
        return false;
    return firing_set_has(set, &(struct firing){.stream = spool_stream(spool).p,
                                                .alert = firing_alert_id(site, row->fp),
                                                .first = {spool_epoch(spool), first},
                                                .last = {spool_epoch(spool), INT64_MAX}});
}

/* Returns whether the acknowledgement covers an alert that no hint lists as covered, normally by
 * comparing row numbers. If it does not have this stream and epoch, its list of alerts decides.
 * Times are the last resort, for a hint that is truncated or from an older release. */
static bool covers(const struct snapshot_incident *i, const struct snapshot_ack *a, struct str site,
                   const struct spool *spool, const struct spool_row *row)
{
    bool is_listed = ack_lists_alert(a->shared, standby_site_firing_id(site, row->fp, 0));
    bool is_earlier = row->first_seen_mono_ms <= a->ack.at_mono_ms;

    if (!a->shared->bounded || (is_listed && i->snooze != NULL) ||
        has_episode_since(&a->shared->firings, site, spool, row, row->episode))
        return true;
    /* An older release lists no episodes, so its list of alerts stands for their firings. */
    is_listed &= !a->shared->lists_episodes;
    if (is_listed && is_earlier)
        return true;
    VEC_EACH (&a->shared->firings.rows, const struct stream_cursor, c) {
        if (str_eq_c(spool_stream(spool), c->uuid) && c->epoch == spool_epoch(spool))
            return false;
    }
    return is_listed || (is_earlier && (!i->lists_coverage || a->ack.id.n == 0));
}

static const struct snapshot_ack *
find_covering_ack(const struct standby_global_state *k, const struct snapshot_incident *i,
                  const struct alert *alert, const struct spool *spool, const struct spool_row *row)
{
    /* After a gap in doubt, the same firing may have another startsAt. */
    const struct snapshot_alert *hint =
        row->chain.gap_in_doubt ? find_alert(k, row->fp) : find_firing(k, alert);
    bool is_covered =
        hint != NULL && hint->covered && row->first_seen_mono_ms <= hint->received_mono_ms;
    const struct snapshot_ack *longest = NULL;

    for (const struct snapshot_ack *a = i->acks; a != NULL; a = a->next) {
        if ((is_covered || covers(i, a, k->site, spool, row)) &&
            (longest == NULL || a->ack.ends_mono_ms > longest->ack.ends_mono_ms))
            longest = a;
    }
    return longest;
}

/* Older releases and shortened mirrors have no messages, so the time of the step decides. */
static bool was_named(const struct standby_global_state *k, const struct snapshot_incident *i,
                      const struct spool *spool, const struct spool_row *row)
{
    const struct firing firing = {.stream = spool_stream(spool).p,
                                  .alert = firing_alert_id(k->site, row->fp),
                                  .first = {spool_epoch(spool), row->chain.unbroken_episode},
                                  .last = {spool_epoch(spool), INT64_MAX},
                                  .first_starts_wall_ms = row->chain.unbroken_starts_wall_ms,
                                  .last_starts_wall_ms = row->starts_wall_ms};

    VEC_EACH (&i->messages, const struct message_fact, m) {
        if (!m->failed && firing_set_has(&m->firings, &firing))
            return true;
    }
    return i->messages.n == 0 && row->first_seen_mono_ms <= i->step_mono_ms;
}

/* Returns whether the firing needs a new run, because no page has named it and the incident is
 * acknowledged or has no step left (M2). */
static bool is_unpaged_new_alert(const struct standby_global_state *k,
                                 const struct snapshot_incident *i, const struct spool *spool,
                                 const struct spool_row *row)
{
    bool has_no_run = i->due_mono_ms == TIME_NEVER;

    for (const struct snapshot_ack *a = i->acks; a != NULL; a = a->next)
        has_no_run |= a->shared->lap >= i->shared.at.lap;
    return has_no_run && !was_named(k, i, spool, row);
}

static struct snapshot_key *keys_of(const struct standby_global_state *k, const char *id)
{
    struct snapshot_key *key;

    HASH_FIND(hh, k->keys, id, strlen(id), key);
    return key;
}

struct str standby_global_team(const struct standby_global_state *k, const char *id)
{
    const struct snapshot_key *first = keys_of(k, id);

    for (const struct snapshot_key *key = first; key != NULL; key = key->next) {
        if (!str_eq(str_from(key->incident->shared.team_name),
                    str_from(first->incident->shared.team_name)))
            return STR_EMPTY;
    }
    return first != NULL ? str_from(first->incident->shared.team_name) : STR_EMPTY;
}

int64_t standby_global_ack_timeout_ms(const struct standby_global_state *k, const char *id)
{
    int64_t shortest_ms = -1;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        int64_t ms = key->incident->ack_timeout_ms;

        shortest_ms =
            ms > 0 && shortest_ms > 0 ? min_i64(ms, shortest_ms) : max_i64(ms, shortest_ms);
    }
    return shortest_ms;
}

static bool has_ack(const struct snapshot_key *key, struct str id, bool only_revoked)
{
    for (; key != NULL; key = key->next) {
        const struct ack *a = ack_list_find(&key->incident->shared.acks, id);

        if (a != NULL && (a->revoked || !only_revoked))
            return true;
    }
    return false;
}

/* A snooze does not apply to an acknowledgement that was given after its end, or to a newer snooze
 * that the global tier does not know yet. */
int64_t standby_global_snooze_ends_mono(const struct standby_global_state *k, const char *id,
                                        const struct standby_ack *ack, int64_t ack_mono_ms)
{
    const struct snapshot_key *first = keys_of(k, id);
    int64_t ends_ms = TIME_NEVER;

    for (const struct snapshot_key *key = first; key != NULL; key = key->next) {
        const struct snapshot_ack *snooze = key->incident->snooze;

        if (snooze != NULL && snooze->ack.ends_mono_ms > ack_mono_ms &&
            (!ack->snoozed || snooze->ack.at_mono_ms > ack_mono_ms ||
             has_ack(first, str_from(ack->id), false)))
            ends_ms = min_i64(ends_ms, snooze->ack.ends_mono_ms);
    }
    return ends_ms;
}

uint64_t standby_global_position_hash(const struct standby_global_state *k, const char *id)
{
    uint64_t position = 0;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        const struct snapshot_incident *i = key->incident;
        const unsigned at[] = {i->shared.at.lap, i->shared.at.phase, i->shared.at.round,
                               (unsigned)i->shared.at.step};

        /* Add the hashes, so that the order of the incidents does not matter. */
        if (i->shared.at.step >= 0)
            position += fnv1a_64(str_hash(i->id), at, sizeof(at));
    }
    return position;
}

int64_t standby_global_last_step_mono(const struct standby_global_state *k, const char *id)
{
    int64_t last_ms = STANDBY_LONG_AGO;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        if (key->incident->shared.at.step >= 0)
            last_ms = max_i64(last_ms, key->incident->step_mono_ms);
    }
    return last_ms;
}

bool standby_global_ack_is_revoked(const struct standby_global_state *k, const char *id,
                                   struct str ack)
{
    return has_ack(keys_of(k, id), ack, true);
}

/* The forced resolve applies only while no later incident lists the alert, because a sender may
 * reuse startsAt and so produce the same firing ID. */
bool standby_global_is_forced(const struct standby_global_state *k, struct str site,
                              const struct alert *a, const struct spool_row *row)
{
    const struct snapshot_alert *listed = find_alert(k, a->fp);
    uint64_t firing_id = standby_site_firing_id(site, a->fp, a->starts_wall_ms);
    const struct snapshot_forced *f;

    HASH_FIND(hh, k->forced, &firing_id, sizeof(firing_id), f);
    firing_id = standby_site_firing_id(site, a->fp, row->chain.unbroken_starts_wall_ms);
    if (f == NULL)
        HASH_FIND(hh, k->forced, &firing_id, sizeof(firing_id), f);
    return f != NULL && (listed == NULL || listed->incident->shared.forced);
}

void standby_global_alert_due(const struct standby_global_state *k, const char *id,
                              const struct alert *alert, const struct spool *spool,
                              const struct spool_row *row, struct now now, int64_t *ret_mono_ms,
                              const struct standby_global_ack **ret_ack, struct str *ret_incident)
{
    const struct snapshot_key *key = keys_of(k, id);
    /* An alert that no hint lists is acknowledged only if all incidents with its ID cover it. */
    const struct snapshot_alert *only = find_alert(k, row->fp);
    const struct snapshot_ack *ack = NULL;
    int64_t due_ms = TIME_NEVER;
    bool paged = false, open = false;

    /* An older global node does not report which alerts it has paged for, so do not page. */
    if (key == NULL && k->has_legacy_mirror)
        *ret_mono_ms = TIME_NEVER;
    for (; key != NULL; key = key->next) {
        const struct snapshot_ack *a;

        if (only != NULL && key->incident != only->incident)
            continue;
        a = find_covering_ack(k, key->incident, alert, spool, row);
        if (a != NULL && a->ack.ends_mono_ms > now.mono_ms) {
            ack = a;
            continue;
        }
        open = true;
        *ret_incident = key->incident->id;
        if (a != NULL) {
            paged = true;
            due_ms = min_i64(due_ms, a->ack.ends_mono_ms);
        } else if (key->incident->shared.at.step >= 0) {
            paged = true;
            due_ms = min_i64(due_ms, is_unpaged_new_alert(k, key->incident, spool, row)
                                         ? row->first_seen_mono_ms
                                         : key->incident->due_mono_ms);
        }
    }
    if (ack != NULL && !open) {
        *ret_mono_ms = TIME_NEVER;
        *ret_ack = ack->ack.id.n > 0 ? &ack->ack : NULL;
    } else if (paged) {
        *ret_mono_ms = due_ms;
    }
}

bool standby_global_refired_due(const struct standby_global_state *k, const char *id,
                                int64_t *ret_mono_ms)
{
    int64_t due_ms = TIME_NEVER;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        if (key->incident->acks != NULL || key->incident->shared.acks.n > 0 ||
            key->incident->shared.at.step < 0)
            return false;
        due_ms = min_i64(due_ms, key->incident->due_mono_ms);
    }
    if (due_ms == TIME_NEVER)
        return false;
    *ret_mono_ms = max_i64(*ret_mono_ms, due_ms);
    return true;
}

int64_t standby_global_refired_ack_ends_mono(const struct standby_global_state *k,
                                             const struct uplink *u, const struct spool_row *row,
                                             int64_t window_ms)
{
    const struct snapshot_alert *a = find_alert(k, row->fp);
    const struct snapshot_incident *i = a != NULL && a->covered ? a->incident : NULL;

    if (i == NULL || i->acks == NULL || i->shared.forced ||
        !uplink_row_is_delivered(u, i->snooze != NULL ? row->chain.first_episode
                                                      : row->chain.unbroken_episode))
        return STANDBY_LONG_AGO;
    return min_i64(i->acks->ack.ends_mono_ms,
                   i->snooze != NULL ? TIME_NEVER
                                     : reopen_ack_ends_mono(row->first_seen_mono_ms, window_ms));
}

const struct standby_global_ack *standby_global_gap_ack(const struct standby_global_state *k,
                                                        const struct spool *spool,
                                                        const struct spool_row *row,
                                                        bool *ret_is_limited)
{
    uint64_t alert = firing_alert_id(k->site, row->fp);
    const struct snapshot_gap *gap;

    HASH_FIND(hh, k->gaps, &alert, sizeof(alert), gap);
    if (gap == NULL || row->chain.first_episode == row->episode)
        return NULL;
    for (const struct snapshot_ack *a = gap->incident->acks; a != NULL; a = a->next) {
        bool outlasts_long_gaps =
            a->ack.snoozed || (gap->incident->shared.ends.notified > 0 && !a->shared->lapsed);

        if ((a->shared->lapsed && !a->ack.snoozed) ||
            !has_episode_since(&a->shared->firings, k->site, spool, row,
                               outlasts_long_gaps ? row->chain.first_episode
                                                  : row->chain.unbroken_episode))
            continue;
        *ret_is_limited =
            !a->ack.snoozed &&
            (a->shared->outlived || !has_episode_since(&a->shared->firings, k->site, spool, row,
                                                       row->chain.steady_episode));
        return &a->ack;
    }
    return NULL;
}

int64_t standby_global_held_until_mono(const struct standby_global_state *k,
                                       const struct spool_row *row, int64_t contact_mono_ms)
{
    const struct snapshot_alert *a = find_alert(k, row->fp);
    int64_t until_ms;

    if (a == NULL || a->hold.for_ms <= 0 || a->received_mono_ms < row->first_seen_mono_ms)
        return STANDBY_LONG_AGO;
    until_ms = contact_mono_ms + min_i64(a->hold.for_ms, STANDBY_TIMEOUT_MAX_MS);
    if (a->hold.until_wall_ms == 0)
        return until_ms;
    return min_i64(until_ms, k->now.mono_ms + standby_clamp_time(a->hold.until_wall_ms) -
                                 k->ahead_ms - k->now.wall_ms);
}

bool standby_global_overrides_suppression(const struct standby_global_state *k, uint64_t fp,
                                          bool is_reported)
{
    const struct snapshot_alert *a = find_alert(k, fp);

    return a != NULL && a->hold.overrides >= (is_reported ? 1 : 2);
}
