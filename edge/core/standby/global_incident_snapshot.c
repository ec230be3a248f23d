#include "edge/core/standby/global_incident_snapshot.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/facts/shared_incident_json.h"
#include "common/core/escalation/spared_alerts.h"
#include "common/core/escalation/stale_state.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/clock_samples.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

struct snapshot_incident {
    struct str id;
    struct shared_incident shared; /* The merge of all nodes' mirrors. */
    struct message_facts messages;
    struct spared_alerts spared;
    bool resolved;        /* It merges only the mirrors that show it as resolved. */
    bool left_suppressed; /* It resolved while suppressed alerts were firing (M9). */
    int64_t step_mono_ms; /* When the latest step was taken. */
    /* step_mono_ms comes from the node that took the step, so it does not depend on wall clocks. */
    bool exact_step_time;
    bool lists_known; /* False if all mirrors were shortened to omit shared.notified_known. */
    /* When the next step is due, which may be in the past, or TIME_NEVER if no step follows. */
    int64_t due_mono_ms;
    /* The policy's ack_timeout. 0 if it has none, and -1 if no node has reported it. */
    int64_t ack_timeout_ms;
    bool lists_coverage;      /* A hint has listed all covered firings. */
    int64_t acks_end_mono_ms; /* When the acknowledgements from before a reopening end. */
    int64_t received_mono_ms; /* When the latest mirror arrived. */
    /* The covered alert that has fired for the longest time, and its steady episode, or 0. */
    uint64_t oldest_fp, oldest_episode;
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
    int64_t mono_ms;
    UT_hash_handle hh;
};

struct snapshot_gap { /* An acknowledged alert, which may be in a gap. */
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

    /* Some mirror has no hint, so the incident's standby IDs are unknown. */
    bool has_mirror_without_hint;
    size_t mirrors_n;
    uint64_t mirrors_seen; /* The value of uplink_mirrors_received for this snapshot. */
    const struct edge *e;
    const struct spool *spool;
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
        VEC_CLEAR(&i->spared);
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

int64_t standby_global_mono(const struct standby_global_state *k, int64_t wall_ms)
{
    return mono_of(standby_clamp_time(wall_ms) - k->ahead_ms, k->now);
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
                 INTO("ack_timeout_ms", &ack_timeout_ms)) < 0)
        return;
    if (order < 0)
        return;

    /* For the same step, keep the time that does not depend on wall clocks. */
    if (order == 0 && i->exact_step_time && step_ago_ms < 0)
        return;

    if (ack_timeout_ms >= 0)
        i->ack_timeout_ms = min_i64(ack_timeout_ms, STANDBY_TIMEOUT_MAX_MS);
    i->exact_step_time = step_ago_ms >= 0;
    i->step_mono_ms = i->exact_step_time
                          ? received_mono_ms - clamp_i64(step_ago_ms, 0, STANDBY_DELAY_MAX_MS)
                          : min_i64(standby_global_mono(k, mirror->step_wall_ms), received_mono_ms);
    i->due_mono_ms =
        delay_ms < 0 ? TIME_NEVER : i->step_mono_ms + min_i64(delay_ms, STANDBY_DELAY_MAX_MS);
}

static void add_forced(struct standby_global_state *k, const struct json_view *list,
                       int64_t mono_ms)
{
    JSON_VIEW_EACH (list, it) {
        struct snapshot_forced *f = ARENA_NEW(k->a, struct snapshot_forced);

        f->mono_ms = mono_ms;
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

static void add_gaps(struct standby_global_state *k, const struct snapshot_incident *i,
                     const struct shared_incident *mirror)
{
    VEC_EACH (&mirror->acks, const struct ack, a) {
        VEC_EACH (&a->firings.listed, const struct listed_episode, episode)
            add_gap(k, i, episode->alert);
        VEC_EACH (&a->alerts, const uint64_t, alert)
            add_gap(k, i, *alert);
    }
}

static void add_mirror(struct standby_global_state *k, struct str incident,
                       const struct shared_incident *mirror, const struct json_view *o,
                       int64_t received_mono_ms)
{
    const struct json_view *keys = NULL, *alerts = NULL, *forced = NULL, *known = NULL;
    const struct json_view *firings = NULL;
    struct snapshot_alert entry = {.received_mono_ms = received_mono_ms};
    int64_t left_ms = TIME_NEVER, resolved_ms = 0;
    struct snapshot_incident *i;
    bool complete = false;

    if (JSON_GET(o, NULL, INTO("hold_ms", &entry.hold.for_ms),
                 INTO("hold_overrides", &entry.hold.overrides),
                 INTO("hold_until_ms", &entry.hold.until_wall_ms), INTO_ARRAY("standby", &keys),
                 INTO_ARRAY("alerts", &alerts), INTO_ARRAY("forced_alerts", &forced),
                 INTO_ARRAY("firings", &firings), INTO("complete", &complete),
                 INTO("acks_left_ms", &left_ms), INTO("resolved_at_ms", &resolved_ms),
                 INTO_OBJECT("known", &known)) < 0)
        return;
    k->has_mirror_without_hint |= keys == NULL;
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
    spared_alerts_read(o, &i->spared);
    add_gaps(k, i, mirror);
    if (mirror->forced)
        add_forced(k, forced, min_i64(standby_global_mono(k, resolved_ms), received_mono_ms));
    JSON_VIEW_EACH (keys, it) {
        if (json_view_is(it, JSON_STRING))
            add_key(k, it->text, i);
    }
    JSON_VIEW_EACH (firings, it)
        add_alert(k, it, entry);
    JSON_VIEW_EACH (alerts, it)
        add_alert(k, it, entry);
}

/* An answer can outlast a gap, so it is kept under a key that no open incident has. */
static void add_resolved(struct standby_global_state *k, struct str incident,
                         const struct shared_incident *mirror, const struct json_view *o,
                         int64_t received_mono_ms)
{
    struct snapshot_incident *i =
        get_or_add_incident(k, arena_fmt(k->a, STR_FMT "/resolved", STR_ARG(incident)));
    bool left_suppressed = false;

    if (JSON_GET(o, NULL, INTO("suppressed_left", &left_suppressed)) == 0)
        i->left_suppressed |= left_suppressed;
    i->id.n = incident.n;
    i->resolved = true;
    i->acks_end_mono_ms = TIME_NEVER;
    i->received_mono_ms = max_i64(i->received_mono_ms, received_mono_ms);
    add_timing(k, i, mirror, o, received_mono_ms);
    (void)shared_incident_merge(&i->shared, mirror);
    add_gaps(k, i, mirror);
}

static void on_mirror(struct str incident, struct str body, int64_t received_mono_ms, void *arg)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct standby_global_state *k = arg;
    struct shared_incident mirror = {0};
    const struct json_view *o = NULL;
    struct str state = STR_EMPTY;

    k->mirrors_n++;
    if (is_incident_key(incident) && json_view_parse_object(body, scratch, &o, NULL) == 0 &&
        shared_incident_read_mirror(o, &mirror) && JSON_GET(o, NULL, INTO("state", &state)) == 0) {
        if (!str_eq_c(state, "resolved") || mirror.forced)
            add_mirror(k, incident, &mirror, o, received_mono_ms);
        else if (mirror.acks.n > 0)
            add_resolved(k, incident, &mirror, o, received_mono_ms);
    }
    shared_incident_clear(&mirror);
}

/* M9: a node that has failed may still show an incident as open that has resolved over suppressed
 * alerts. Those alerts are in the same episodes, so that node's answers would still cover them. */
static void end_outdated_answers(struct standby_global_state *k)
{
    for (const struct snapshot_incident *i = k->incidents; i != NULL; i = i->hh.next) {
        struct snapshot_incident *open;

        if (!i->left_suppressed)
            continue;
        HASH_FIND(hh, k->incidents, i->id.p, i->id.n, open);
        if (open != NULL && open->received_mono_ms < i->received_mono_ms &&
            open->shared.ends.gaps <= i->shared.ends.gaps)
            open->acks_end_mono_ms = open->received_mono_ms;
    }
}

static void find_oldest_alerts(struct standby_global_state *k)
{
    struct spool_row row;

    for (const struct snapshot_alert *a = k->alerts; a != NULL; a = a->hh.next) {
        struct snapshot_incident *i = a->incident;

        if (!a->covered || !spool_newest(k->spool, a->fp, &row) || !row.firing ||
            !uplink_row_is_delivered(edge_uplink(k->e), row.chain.steady_episode))
            continue;
        if (i->oldest_episode == 0 || row.chain.steady_episode < i->oldest_episode) {
            i->oldest_fp = a->fp;
            i->oldest_episode = row.chain.steady_episode;
        }
    }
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

bool standby_global_state_is_stale(const struct edge *e)
{
    const struct standby_global_state *k = edge_standby(e)->global_state;

    return k == NULL || k->mirrors_seen != uplink_mirrors_received(edge_uplink(e));
}

size_t standby_global_state_rebuild(struct edge *e, struct now now)
{
    struct standby_global_state *k = xcalloc(1, sizeof(*k));

    standby_global_state_free(edge_standby(e)->global_state);
    edge_standby(e)->global_state = k;
    k->mirrors_seen = uplink_mirrors_received(edge_uplink(e));
    k->spool = uplink_spool(edge_uplink(e));
    k->e = e;
    k->now = now;
    k->ahead_ms = ahead_ms(e, now);
    k->a = arena_new(0);
    k->site = arena_str(k->a, edge_config(e)->federation->site);
    uplink_each_mirror(edge_uplink(e), INT64_MIN, on_mirror, k);
    end_outdated_answers(k);
    find_oldest_alerts(k);
    return k->mirrors_n;
}

/* ---- queries ---- */

/* Returns the hint's entry for this firing of the alert, or NULL. */
static const struct snapshot_alert *find_firing(const struct standby_global_state *k,
                                                const struct alert *alert)
{
    const struct snapshot_alert *a = find_alert(k, alert->fp);

    return a != NULL && a->firing_id == standby_alert_firing_id(k->e, alert) ? a : NULL;
}

/* Returns whether the global tier has received this firing from another edge. If so, it backdates
 * the row, because the late arrival at this edge does not make the alert new. */
static bool is_known_from_peer(const struct standby_global_state *k, const struct alert *alert,
                               struct spool_row *row, int64_t contact_mono_ms)
{
    const struct snapshot_alert *a = find_firing(k, alert);

    if (a == NULL || !a->at_peer)
        return false;

    /* A sender may use the same start time again, so a resolve since the hint makes this another
     * firing. */
    if (row->chain.first_episode != row->episode &&
        row->first_seen_mono_ms - row->chain.gap_ms > a->received_mono_ms)
        return false;

    /* The hint's firing would have reached this edge with the sender's next resend. */
    if (row->first_seen_mono_ms > contact_mono_ms + STANDBY_ALERT_RESEND_MS)
        return false;

    row->first_seen_mono_ms = min_i64(row->first_seen_mono_ms, a->received_mono_ms);
    return true;
}

/* An episode gets further transitions when its suppression changes. */
static bool may_have_been_suppressed(const struct spool_row *row)
{
    return row->transitions > 1 || standby_row_is_suppressed(row);
}

/* Returns a value for firing.suppressed_until_wall_ms that does not depend on clocks. A global node
 * learns from a row that a suppression has ended, so the set's cursors must include that row. */
static int64_t suppressed_until(const struct standby_global_state *k, const struct firing_set *set,
                                const struct spool_row *row)
{
    if (standby_row_is_suppressed(row))
        return TIME_NEVER;
    return stream_cursors_has(&set->rows, spool_stream(k->spool).p, spool_epoch(k->spool),
                              may_have_been_suppressed(row) ? row->seq : row->episode)
               ? 0
               : TIME_NEVER;
}

/* Returns whether the set has episode `first` of the row's alert, or a later one. A sender may use
 * a startsAt again, so only this edge's own reports count. */
static bool has_episode_since(const struct standby_global_state *k, const struct firing_set *set,
                              const struct spool_row *row, uint64_t first)
{
    /* A cursor of a later epoch would include every row of an edge that was restored from a backup.
     */
    if (stream_cursors_has(&set->rows, spool_stream(k->spool).p, spool_epoch(k->spool), INT64_MAX))
        return false;
    return firing_set_has(
        set, &(struct firing){.stream = spool_stream(k->spool).p,
                              .alert = firing_alert_id(k->site, row->fp),
                              .first = {spool_epoch(k->spool), first},
                              .last = {spool_epoch(k->spool), INT64_MAX},
                              .suppressed_until_wall_ms = suppressed_until(k, set, row)});
}

/* Returns whether the acknowledgement covers an alert that no hint lists as covered. */
static bool covers(const struct standby_global_state *k, const struct snapshot_incident *i,
                   const struct ack *a, const struct spool_row *row)
{
    uint64_t alert = firing_alert_id(k->site, row->fp);
    bool is_listed = ack_lists_alert(a, alert);
    bool is_earlier = row->first_seen_mono_ms <= standby_global_mono(k, a->at_wall_ms);

    /* The answer covers the whole incident. */
    if (!a->bounded)
        return true;

    /* M3: a snooze covers later firings of the same alerts. Its list of alerts leaves out those
     * that an earlier answer lists, so the episodes of any edge count too. */
    if (a->snooze_ms > 0 && (is_listed || firing_set_lists_alert(&a->firings, alert)))
        return true;

    if (has_episode_since(k, &a->firings, row, row->episode))
        return true;

    /* M9: an earlier alert may have been left out. */
    if (a->firings.omits_wall_ms != 0)
        return false;

    /* If the answer lists no episodes, its list of alerts stands for their firings. */
    is_listed &= !a->lists_episodes;
    if (is_listed && is_earlier)
        return true;

    /* A cursor for this stream and epoch would have included a covered episode. */
    VEC_EACH (&a->firings.rows, const struct stream_cursor, c) {
        if (str_eq_c(spool_stream(k->spool), c->uuid) && c->epoch == spool_epoch(k->spool))
            return false;
    }
    if (is_listed)
        return true;

    /* Times are the last resort, for a hint that is truncated. */
    return is_earlier && !i->lists_coverage;
}

/* M3: returns the snooze of an answered alert, or NULL. If only a hint shows that the alert is
 * answered, all answers count. */
static const struct ack *find_snooze(const struct standby_global_state *k,
                                     const struct snapshot_incident *i, const struct spool_row *row)
{
    uint64_t acks = 0;

    if (!ack_list_has_snooze(&i->shared.acks))
        return NULL;
    VEC_EACH (&i->shared.acks, const struct ack, a) {
        if (!a->revoked && (covers(k, i, a, row) ||
                            has_episode_since(k, &a->firings, row, row->chain.first_episode)))
            acks |= ack_bit(&i->shared.acks, a);
    }
    return ack_list_snooze_of(&i->shared.acks, acks != 0 ? acks : ACKS_ALL);
}

/* M1: a gap of the incident ends the answers of the firings that are not snoozed. */
static bool has_lost_answers(const struct standby_global_state *k,
                             const struct snapshot_incident *i, const struct spool_row *row)
{
    return i->acks_end_mono_ms <= i->received_mono_ms && find_snooze(k, i, row) == NULL;
}

/* Returns the newest answer that covers the episode, or NULL. */
static const struct ack *find_covering_ack(const struct standby_global_state *k,
                                           const struct snapshot_incident *i,
                                           const struct alert *alert, const struct spool_row *row)
{
    /* After a gap in doubt, the same firing may have another startsAt. */
    const struct snapshot_alert *hint =
        row->chain.gap_in_doubt ? find_alert(k, row->fp) : find_firing(k, alert);
    bool is_covered =
        hint != NULL && hint->covered && row->first_seen_mono_ms <= hint->received_mono_ms;
    const struct ack *newest = NULL;

    if (has_lost_answers(k, i, row))
        return NULL;
    VEC_EACH (&i->shared.acks, const struct ack, a) {
        if (a->revoked)
            continue;
        if (!is_covered && !covers(k, i, a, row))
            continue;
        if (newest == NULL || ack_cmp(a, newest) > 0)
            newest = a;
    }
    return newest;
}

/* Shortened mirrors have no messages, so the time of the step decides. */
static bool was_named(const struct standby_global_state *k, const struct snapshot_incident *i,
                      const struct spool_row *row)
{
    struct firing firing = {.stream = spool_stream(k->spool).p,
                            .alert = firing_alert_id(k->site, row->fp),
                            .first = {spool_epoch(k->spool), row->chain.unbroken_episode},
                            .last = {spool_epoch(k->spool), INT64_MAX},
                            .first_starts_wall_ms = row->chain.unbroken_starts_wall_ms,
                            .last_starts_wall_ms = row->starts_wall_ms};

    VEC_EACH (&i->messages, const struct message_fact, m) {
        firing.suppressed_until_wall_ms = suppressed_until(k, &m->firings, row);
        if (!m->failed && firing_set_has(&m->firings, &firing))
            return true;
    }
    if (may_have_been_suppressed(row))
        return false;
    return i->messages.n == 0 && row->first_seen_mono_ms <= i->step_mono_ms;
}

/* Returns whether the firing needs a new run, because no page has named it and the incident is
 * acknowledged or has no step left (M2), or because its pages have left the firing out (M9). */
static bool is_unpaged_new_alert(const struct standby_global_state *k,
                                 const struct snapshot_incident *i, const struct spool_row *row)
{
    bool has_no_run = i->due_mono_ms == TIME_NEVER || i->shared.forced;

    VEC_EACH (&i->shared.acks, const struct ack, a)
        has_no_run |= !a->revoked && a->run >= i->shared.at.run;
    VEC_EACH (&i->messages, const struct message_fact, m)
        has_no_run |= m->firings.omits_wall_ms != 0 && may_have_been_suppressed(row);
    return has_no_run && !was_named(k, i, row);
}

static struct snapshot_key *keys_of(const struct standby_global_state *k, const char *id)
{
    struct snapshot_key *key = NULL;

    if (k != NULL)
        HASH_FIND(hh, k->keys, id, strlen(id), key);
    return key;
}

struct standby_global_summary standby_global_summary(const struct edge *e, const char *id)
{
    struct standby_global_summary ret = {
        .team = STR_EMPTY, .ack_timeout_ms = -1, .step_mono_ms = STANDBY_LONG_AGO};
    const struct snapshot_key *first = keys_of(edge_standby(e)->global_state, id);

    for (const struct snapshot_key *key = first; key != NULL; key = key->next) {
        const struct snapshot_incident *i = key->incident;
        struct str team = str_from(i->shared.team_name);

        ret.is_shared = key != first;
        ret.team = key == first || str_eq(team, ret.team) ? team : STR_EMPTY;
        ret.ack_timeout_ms = i->ack_timeout_ms > 0 && ret.ack_timeout_ms > 0
                                 ? min_i64(i->ack_timeout_ms, ret.ack_timeout_ms)
                                 : max_i64(i->ack_timeout_ms, ret.ack_timeout_ms);
        if (i->shared.at.step >= 0)
            ret.step_mono_ms = max_i64(ret.step_mono_ms, i->step_mono_ms);
    }
    return ret;
}

bool standby_global_has_incident(const struct standby *s, const char *id, struct str incident)
{
    for (const struct snapshot_key *key = keys_of(s->global_state, id); key != NULL;
         key = key->next) {
        if (str_eq(key->incident->id, incident) && !key->incident->shared.forced)
            return true;
    }
    return false;
}

bool standby_global_has_ack(const struct standby *s, const char *id, struct str ack)
{
    for (const struct snapshot_key *key = keys_of(s->global_state, id); key != NULL;
         key = key->next) {
        if (ack_list_find(&key->incident->shared.acks, ack) != NULL)
            return true;
    }
    return false;
}

bool standby_global_ack_is_revoked(const struct standby *s, const char *id, struct str ack,
                                   int64_t given_mono_ms)
{
    /* R4: an answer that a team ignores has no coverage, and still stops this standby period. */
    bool is_current = s->on && given_mono_ms >= s->begun_mono_ms;

    for (const struct snapshot_key *key = keys_of(s->global_state, id); key != NULL;
         key = key->next) {
        const struct ack *a = ack_list_find(&key->incident->shared.acks, ack);

        if (a != NULL && a->revoked && (a->bounded || !is_current))
            return true;
    }
    return false;
}

/* ---- verdicts ---- */

/* The forced resolve applies only while no later incident lists the alert, because a sender may
 * reuse startsAt and so produce the same firing ID. */
static void find_forced(const struct standby_global_state *k, const struct alert *a,
                        const struct spool_row *row, struct standby_verdict *v)
{
    const struct snapshot_alert *listed = find_alert(k, a->fp);
    uint64_t firing_id = standby_site_firing_id(k->site, a->fp, paging_starts_wall_ms(k->e, a));
    const struct snapshot_forced *f;

    HASH_FIND(hh, k->forced, &firing_id, sizeof(firing_id), f);
    firing_id = standby_site_firing_id(k->site, a->fp, row->chain.unbroken_starts_wall_ms);
    if (f == NULL)
        HASH_FIND(hh, k->forced, &firing_id, sizeof(firing_id), f);
    v->is_forced = f != NULL && (listed == NULL || listed->incident->shared.forced);
    v->forced_mono_ms = f != NULL ? f->mono_ms : 0;
}

static void set_answer(const struct edge *e, const struct snapshot_incident *i, const struct ack *a,
                       const struct spool_row *row, struct standby_verdict *v)
{
    const struct ack *snooze = find_snooze(edge_standby(e)->global_state, i, row);
    const struct ack *last = snooze != NULL ? snooze : ack_list_last(&i->shared.acks);
    int64_t ms =
        snooze != NULL ? min_i64(snooze->snooze_ms, STANDBY_TIMEOUT_MAX_MS) : i->ack_timeout_ms;

    v->expires_mono_ms =
        ms > 0 ? standby_global_mono(edge_standby(e)->global_state, last->at_wall_ms) + ms
               : TIME_NEVER;
    v->ack = a;
    v->snooze = snooze;
    v->acks = &i->shared.acks;
    v->ack_timeout_ms = max_i64(i->ack_timeout_ms, 0);
    v->returned_mono_ms = snooze == NULL && i->acks_end_mono_ms != TIME_NEVER
                              ? i->acks_end_mono_ms - edge_standby(e)->reopen_ms
                              : TIME_NEVER;
}

/* Looks up an episode that the global nodes have received. An alert that no hint lists is
 * acknowledged only if all incidents with its standby ID cover it. */
static void find_known(const struct edge *e, const char *id, const struct alert *alert,
                       const struct spool_row *row, struct standby_verdict *v)
{
    const struct standby_global_state *k = edge_standby(e)->global_state;
    const struct snapshot_key *key = keys_of(k, id);
    const struct snapshot_alert *only = find_alert(k, row->fp);
    /* Release 0.1.0 sent no hints, so its stored mirrors may be about any alert. */
    bool is_over = key == NULL && k->has_mirror_without_hint, is_open = false;
    int64_t due_ms = TIME_NEVER;

    for (; key != NULL; key = key->next) {
        const struct snapshot_incident *i = key->incident;
        const struct ack forced = {.bounded = i->lists_known,
                                   .firings.rows = i->shared.notified_known};
        const struct ack *a;

        if (only != NULL && i != only->incident)
            continue;
        if (spared_alerts_may_include(&i->spared, firing_alert_id(k->site, row->fp)))
            continue;
        if (i->shared.forced && covers(k, i, &forced, row)) {
            is_over = true;
            continue;
        }
        /* M9: the alert's own incident has no mirror if it has never paged, and the cursors of
         * another incident's answer include its row. */
        if (only == NULL && i->lists_coverage && may_have_been_suppressed(row))
            continue;
        a = find_covering_ack(k, i, alert, row);
        v->incident = a == NULL || !is_open ? i->id : v->incident;
        is_open |= a == NULL;
        if (a != NULL) {
            set_answer(e, i, a, row, v);
        } else if (i->shared.at.step >= 0) {
            v->is_paged = true;
            due_ms = min_i64(due_ms, is_unpaged_new_alert(k, i, row) ? row->first_seen_mono_ms
                                                                     : i->due_mono_ms);
        }
    }
    if (is_open)
        v->ack = NULL;
    if (v->is_paged || (is_over && v->incident.n == 0))
        v->due_mono_ms = due_ms;
}

/* An alert that has returned during the outage waits for the next step of its unanswered run. */
static void find_run(const struct standby_global_state *k, const char *id,
                     struct standby_verdict *v)
{
    int64_t due_ms = TIME_NEVER;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        const struct shared_incident *facts = &key->incident->shared;

        if (facts->forced || facts->acks.n > 0 || facts->at.step < 0)
            return;
        due_ms = min_i64(due_ms, key->incident->due_mono_ms);
    }
    if (due_ms != TIME_NEVER)
        v->due_mono_ms = max_i64(v->due_mono_ms, due_ms);
}

/* Returns whether the answer still covers the firing that began with episode `first`. `is_listed`
 * is true if a hint lists the alert as covered. */
static bool covers_earlier_episode(const struct standby_global_state *k,
                                   const struct snapshot_incident *i, const struct ack *a,
                                   const struct spool_row *row, uint64_t first, bool is_listed)
{
    if (a->revoked)
        return false;

    /* The hint can refer to this firing only if the global tier has received it. */
    if (is_listed)
        return uplink_row_is_delivered(edge_uplink(k->e), first);

    /* R6: an answer other than a snooze ends when the resolved notification is due. */
    if (a->snooze_ms == 0 && a->lists_episodes && a->gaps < i->shared.ends.notified)
        return false;
    return has_episode_since(k, &a->firings, row, first);
}

/* M1: an alert's own gap ends no firing while another alert keeps the incident open. */
static bool was_kept_open(const struct standby_global_state *k, const struct snapshot_incident *i,
                          const struct spool_row *row)
{
    struct spool_row oldest;

    if (i->oldest_episode == 0 || i->oldest_episode > row->chain.first_episode ||
        !spool_newest(k->spool, i->oldest_fp, &oldest))
        return false;
    return oldest.firing && oldest.chain.steady_episode == i->oldest_episode &&
           !may_have_been_suppressed(&oldest);
}

/* Looks for an answer to an earlier episode of the firing (M1), in the incident that lists the
 * alert as covered, or in which it was in a gap according to the latest mirror. */
static void find_earlier_answer(const struct edge *e, const struct spool_row *row,
                                struct standby_verdict *v)
{
    const struct standby_global_state *k = edge_standby(e)->global_state;
    const struct snapshot_alert *hint = find_alert(k, row->fp);
    uint64_t alert = firing_alert_id(k->site, row->fp), first;
    const struct snapshot_incident *i = hint != NULL && hint->covered ? hint->incident : NULL;
    bool is_listed = i != NULL;
    const struct snapshot_gap *gap;

    HASH_FIND(hh, k->gaps, &alert, sizeof(alert), gap);
    if (i == NULL && gap != NULL) {
        HASH_FIND(hh, k->incidents, gap->incident->id.p, gap->incident->id.n, i);
        i = i == NULL ? gap->incident : i;
    }
    if (i == NULL || i->shared.forced || has_lost_answers(k, i, row))
        return;
    /* M9: the incident has resolved during this episode, so the alert was not in a gap. */
    if (i->left_suppressed && row->first_seen_mono_ms < i->received_mono_ms &&
        may_have_been_suppressed(row))
        return;
    first =
        find_snooze(k, i, row) != NULL || i->shared.ends.notified > 0 || was_kept_open(k, i, row)
            ? row->chain.first_episode
            : row->chain.unbroken_episode;
    VEC_EACH (&i->shared.acks, const struct ack, a) {
        if (!covers_earlier_episode(k, i, a, row, first, is_listed))
            continue;
        set_answer(e, i, a, row, v);
        if (!has_episode_since(k, &a->firings, row, row->chain.steady_episode))
            v->returned_mono_ms = row->chain.steady_mono_ms;
    }
}

static int64_t held_until_mono(const struct standby_global_state *k, const struct spool_row *row,
                               int64_t contact_mono_ms)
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

struct standby_verdict standby_global_verdict(const struct edge *e, const char *id,
                                              const struct alert *alert,
                                              const struct spool_row *row, int64_t contact_mono_ms)
{
    const struct standby_global_state *k = edge_standby(e)->global_state;
    const struct snapshot_alert *hint = find_alert(k, row->fp);
    const struct uplink *u = edge_uplink(e);
    struct standby_verdict v = {.held_until_mono_ms = STANDBY_LONG_AGO};
    struct spool_row steady = *row;
    bool is_known;

    REQUIRE(&edge_standby(e)->violations, row->seq != 0);

    /* Gaps in doubt change nothing that the global tier has decided (M3). */
    steady.episode = row->chain.steady_episode;
    steady.first_seen_mono_ms = row->chain.steady_mono_ms;
    is_known = is_known_from_peer(k, alert, &steady, contact_mono_ms) ||
               uplink_row_is_delivered(u, steady.episode);
    v.due_mono_ms = steady.first_seen_mono_ms;
    if (alert->from_peer || is_known || uplink_row_is_delivered(u, row->chain.unbroken_episode))
        find_forced(k, alert, row, &v);
    if (is_known) {
        find_known(e, id, alert, &steady, &v);
        v.held_until_mono_ms = held_until_mono(k, &steady, contact_mono_ms);
        v.overrides_suppression =
            hint != NULL && hint->hold.overrides >= (uplink_row_is_delivered(u, row->seq) ? 1 : 2);
    } else if (row->chain.first_episode != steady.episode &&
               steady.first_seen_mono_ms - contact_mono_ms < edge_standby(e)->reopen_ms) {
        find_run(k, id, &v);
    }
    if (v.incident.n == 0 && row->chain.first_episode != row->episode)
        find_earlier_answer(e, row, &v);
    v.is_paged = v.due_mono_ms != steady.first_seen_mono_ms;
    return v;
}
