#include "edge/core/standby/global_incident_snapshot.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/position.h"
#include "common/core/escalation/snooze.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/clock_samples.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

struct snapshot_ack {
    struct standby_global_ack ack; /* ack.id is "" if this entry represents a forced resolve. */
    int64_t snooze_ms;             /* Duration of a snooze, or 0 for a plain acknowledgement. */
    /* If true, the acknowledgement covers only the alerts that its global node knew of. Otherwise
     * it covers the whole incident. */
    bool bounded;
    /* For each stream, the rows that the global node had received when it accepted the
     * acknowledgement. Borrowed from the snapshot's `objects`. */
    struct json_object *streams;
    unsigned lap; /* The lap in which the incident was acknowledged. */
    struct snapshot_ack *next;
};

struct snapshot_incident {
    /* `team` is borrowed from the snapshot's `objects`, and is "" if no node has reported it. */
    struct str id, team;
    /* Number of times that the team has changed. The mirror with the higher count wins. */
    uint64_t owner;
    struct position at;   /* The latest position that any node has reported. */
    int64_t step_mono_ms; /* When the step at that position was taken. */
    /* step_mono_ms comes from the node that took the step, so it does not depend on wall clocks. */
    bool exact_step_time;
    /* When the next step is due, which may be in the past, or TIME_NEVER if no step follows. */
    int64_t due_mono_ms;
    bool forced;
    /* The policy's ack_timeout. 0 if it has none, and -1 if no node has reported it. */
    int64_t ack_timeout_ms;
    struct snapshot_ack *acks;
    const struct snapshot_ack *snooze; /* The snooze that determines when `acks` end, or NULL. */
    /* IDs of revoked acknowledgements, as one borrowed JSON array per mirror. */
    struct json_object *revoked[EDGE_MIRRORS_NODES_MAX];
    size_t revoked_n;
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
    int64_t received_mono_ms;
    UT_hash_handle hh;
};

struct snapshot_forced { /* An alert that a user has force-resolved. */
    uint64_t firing_id;
    UT_hash_handle hh;
};

struct standby_global_state {
    struct snapshot_forced *forced;
    struct arena *a;
    struct snapshot_incident *incidents;
    struct snapshot_key *keys;
    struct snapshot_alert *alerts;
    struct {
        struct json_object **v;
        size_t n, cap;
    } objects;
    /* Some mirror came from an older global node, which does not list an incident's standby IDs. */
    bool has_legacy_mirror;
    struct now now;
    int64_t ahead_ms; /* How far the global nodes' wall clock is ahead of now.wall_ms. */
};

void standby_global_state_free(struct standby_global_state *k)
{
    if (k == NULL)
        return;
    HASH_CLEAR(hh, k->incidents);
    HASH_CLEAR(hh, k->keys);
    HASH_CLEAR(hh, k->alerts);
    HASH_CLEAR(hh, k->forced);
    VEC_EACH (&k->objects, struct json_object *, o)
        json_object_put(*o);
    VEC_CLEAR(&k->objects);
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
    i->at.step = -1;
    i->ack_timeout_ms = -1;
    i->due_mono_ms = TIME_NEVER;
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

static void add_alert(struct standby_global_state *k, uint64_t fp, struct snapshot_incident *i,
                      int64_t received_mono_ms)
{
    struct snapshot_alert *a;

    HASH_FIND(hh, k->alerts, &fp, sizeof(fp), a);
    if (a == NULL) {
        a = ARENA_NEW(k->a, struct snapshot_alert);
        a->fp = fp;
        HASH_ADD(hh, k->alerts, fp, sizeof(a->fp), a);
    } else if (received_mono_ms <= a->received_mono_ms) {
        return;
    }
    a->incident = i;
    a->received_mono_ms = received_mono_ms;
}

static void add_ack(struct standby_global_state *k, struct snapshot_incident *i,
                    struct json_object *o)
{
    struct snapshot_ack *a = ARENA_NEW(k->a, struct snapshot_ack);

    a->ack.id = a->ack.by = a->ack.comment = STR_EMPTY;
    if (!json_object_is_type(o, json_type_object) ||
        JSON_GET(o, NULL, INTO("id", &a->ack.id), INTO("user", &a->ack.by),
                 INTO("comment", &a->ack.comment), INTO("at_ms", &a->ack.at_wall_ms),
                 INTO("lap", &a->lap), INTO("snooze_ms", &a->snooze_ms),
                 INTO_OBJECT("known", &a->streams)) < 0)
        return;
    a->snooze_ms = clamp_i64(a->snooze_ms, 0, SNOOZE_MAX_MS);
    a->bounded = a->streams != NULL;
    a->ack.at_mono_ms =
        k->now.mono_ms -
        max_i64(k->now.wall_ms - (standby_clamp_time(a->ack.at_wall_ms) - k->ahead_ms), 0);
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

static void add_position(const struct standby_global_state *k, struct snapshot_incident *i,
                         struct json_object *o, int64_t received_mono_ms)
{
    int64_t step_wall_ms = 0, step_ago_ms = -1, delay_ms = -1, ack_timeout_ms = -1;
    struct position at = {.step = -1};
    int order;

    if (JSON_GET(o, NULL, INTO("lap", &at.lap), INTO("phase", &at.phase), INTO("round", &at.round),
                 INTO("step", &at.step), INTO("step_at_ms", &step_wall_ms),
                 INTO("step_ago_ms", &step_ago_ms), INTO("next_ms", &delay_ms),
                 INTO("ack_timeout_ms", &ack_timeout_ms)) < 0)
        return;
    order = position_cmp(&at, &i->at);
    if (order < 0 || (order == 0 && i->exact_step_time && step_ago_ms < 0))
        return;
    i->at = at;
    if (ack_timeout_ms >= 0)
        i->ack_timeout_ms = min_i64(ack_timeout_ms, STANDBY_TIMEOUT_MAX_MS);
    i->exact_step_time = step_ago_ms >= 0;
    i->step_mono_ms = i->exact_step_time
                          ? received_mono_ms - clamp_i64(step_ago_ms, 0, STANDBY_DELAY_MAX_MS)
                          : step_mono(k, standby_clamp_time(step_wall_ms), received_mono_ms);
    i->due_mono_ms =
        delay_ms < 0 ? TIME_NEVER : i->step_mono_ms + min_i64(delay_ms, STANDBY_DELAY_MAX_MS);
}

static void add_forced(struct standby_global_state *k, struct json_object *o)
{
    struct json_object *list = NULL;

    if (json_get_array(o, "forced_alerts", &list, NULL) < 0)
        return;
    JSON_EACH (list, it) {
        struct snapshot_forced *f = ARENA_NEW(k->a, struct snapshot_forced);

        if (json_object_is_type(it.o, json_type_string) &&
            str_to_hex_u64(json_str(it.o), &f->firing_id))
            HASH_ADD(hh, k->forced, firing_id, sizeof(f->firing_id), f);
    }
}

/* Returns whether the key belongs to the mirror of an incident. All other mirror keys have a
 * "kind/" prefix, except for "node", which is the status of a global node. */
static bool is_incident_key(struct str key)
{
    return !str_contains(key, STR("/")) && !str_eq_c(key, "node");
}

static void on_mirror(struct str incident, struct str body, int64_t received_mono_ms, void *arg)
{
    struct standby_global_state *k = arg;
    struct json_object *o = NULL, *acks = NULL, *revoked = NULL, *keys = NULL, *alerts = NULL;
    struct str state = STR_EMPTY, team = STR_EMPTY;
    struct snapshot_incident *i;
    uint64_t owner = 0;
    bool forced = false;

    if (!is_incident_key(incident) || json_parse_object(body, &o, NULL) < 0)
        return;
    *VEC_PUSH(&k->objects) = o;
    if (JSON_GET(o, NULL, INTO("state", &state), INTO("team", &team), INTO("owner", &owner),
                 INTO_ARRAY("acks", &acks), INTO_ARRAY("revoked", &revoked),
                 INTO_ARRAY("standby", &keys), INTO_ARRAY("alerts", &alerts)) < 0 ||
        json_get_bool(o, "forced", &forced, NULL) < 0 || (str_eq_c(state, "resolved") && !forced))
        return;
    k->has_legacy_mirror |= keys == NULL;
    i = get_or_add_incident(k, incident);
    if (i->team.n == 0 || owner > i->owner) {
        i->team = team;
        i->owner = owner;
    }
    if (forced) {
        /* A forced resolve stops pages for alerts that are still firing, so it is treated as an
         * acknowledgement. */
        add_ack(k, i, o);
        add_forced(k, o);
        i->forced = true;
    }
    add_position(k, i, o, received_mono_ms);
    JSON_EACH (acks, it)
        add_ack(k, i, it.o);
    if (revoked != NULL && i->revoked_n < ARRAY_SIZE(i->revoked))
        i->revoked[i->revoked_n++] = revoked;
    JSON_EACH (keys, it) {
        if (json_object_is_type(it.o, json_type_string))
            add_key(k, json_str(it.o), i);
    }
    JSON_EACH (alerts, it) {
        uint64_t fp;

        if (json_object_is_type(it.o, json_type_string) && str_to_hex_u64(json_str(it.o), &fp))
            add_alert(k, fp, i, received_mono_ms);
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

static bool is_revoked(const struct snapshot_incident *i, struct str ack)
{
    for (size_t n = 0; n < i->revoked_n; n++) {
        JSON_EACH (i->revoked[n], it) {
            if (json_object_is_type(it.o, json_type_string) && str_eq(json_str(it.o), ack))
                return true;
        }
    }
    return false;
}

static bool is_newer(const struct standby_global_ack *a, const struct standby_global_ack *b)
{
    return a->at_wall_ms != b->at_wall_ms ? a->at_wall_ms > b->at_wall_ms
                                          : str_cmp(a->id, b->id) > 0;
}

/* Computes when each acknowledgement of the incident times out. As at the global tier, they all
 * time out together, at the end of the newest snooze or else with the newest acknowledgement. A
 * forced resolve never times out. */
static void set_ack_ends(struct snapshot_incident *i)
{
    int64_t newest_ms = STANDBY_LONG_AGO, ends_ms = TIME_NEVER;

    for (const struct snapshot_ack *a = i->acks; a != NULL; a = a->next) {
        if (is_revoked(i, a->ack.id))
            continue;
        newest_ms = max_i64(newest_ms, a->ack.at_mono_ms);
        if (a->snooze_ms > 0 && (i->snooze == NULL || is_newer(&a->ack, &i->snooze->ack)))
            i->snooze = a;
    }
    if (i->snooze != NULL &&
        (i->forced || newest_ms >= i->snooze->ack.at_mono_ms + i->snooze->snooze_ms))
        i->snooze = NULL;
    if (i->snooze != NULL)
        ends_ms = i->snooze->ack.at_mono_ms + i->snooze->snooze_ms;
    else if (i->ack_timeout_ms > 0)
        ends_ms = newest_ms + i->ack_timeout_ms;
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
    uplink_each_mirror(edge_uplink(e), INT64_MIN, on_mirror, k);
    for (struct snapshot_incident *i = k->incidents; i != NULL; i = i->hh.next)
        set_ack_ends(i);
    return k;
}

/* ---- queries ---- */

/* Returns whether a stream position belongs to `epoch`. A position is the JSON array [epoch,
 * cursor, from, to, ...], where each from-to pair is a range of rows received beyond the cursor. */
static bool is_of_epoch(struct json_object *position, uint64_t epoch)
{
    return position != NULL && json_object_array_length(position) >= 2 &&
           json_object_get_uint64(json_object_array_get_idx(position, 0)) == epoch;
}

static bool has_row(struct json_object *position, uint64_t seq)
{
    size_t n = json_object_array_length(position);
    uint64_t v[2];

    if (seq <= json_object_get_uint64(json_object_array_get_idx(position, 1)))
        return true;
    for (size_t i = 2; i + 1 < n; i += 2) {
        v[0] = json_object_get_uint64(json_object_array_get_idx(position, i));
        v[1] = json_object_get_uint64(json_object_array_get_idx(position, i + 1));
        if (seq >= v[0] && seq <= v[1])
            return true;
    }
    return false;
}

/* Returns whether the acknowledgement covers the alert in `row`, normally by comparing row numbers.
 * Times are compared instead if the acknowledgement does not list this edge's stream, because only
 * other edges had reported the alert, or if it lists another epoch, in which the rows are numbered
 * differently. */
static bool covers(const struct snapshot_ack *a, const struct spool *spool,
                   const struct spool_row *row)
{
    struct json_object *position = NULL;
    char stream[SPOOL_STREAM_CHARS + 1];

    if (!a->bounded)
        return true;
    (void)snprintf(stream, sizeof(stream), STR_FMT, STR_ARG(spool_stream(spool)));
    if (json_get_array(a->streams, stream, &position, NULL) == 0 &&
        is_of_epoch(position, spool_epoch(spool)))
        return has_row(position, row->episode);
    return row->first_seen_mono_ms <= a->ack.at_mono_ms;
}

static const struct snapshot_ack *find_covering_ack(const struct snapshot_incident *i,
                                                    const struct spool *spool,
                                                    const struct spool_row *row)
{
    const struct snapshot_ack *longest = NULL;

    for (const struct snapshot_ack *a = i->acks; a != NULL; a = a->next) {
        if (!is_revoked(i, a->ack.id) && covers(a, spool, row) &&
            (longest == NULL || a->ack.ends_mono_ms > longest->ack.ends_mono_ms))
            longest = a;
    }
    return longest;
}

/* Returns whether the alert is new to an acknowledged incident and the global tier has not paged
 * for it yet. Global nodes collect such alerts for a while before they page. */
static bool is_unpaged_new_alert(const struct snapshot_incident *i, const struct spool_row *row)
{
    bool acked = false;

    for (const struct snapshot_ack *a = i->acks; a != NULL; a = a->next)
        acked |= a->lap >= i->at.lap && !is_revoked(i, a->ack.id);
    return acked && i->step_mono_ms < row->first_seen_mono_ms;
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
        if (!str_eq(key->incident->team, first->incident->team))
            return STR_EMPTY;
    }
    return first != NULL ? first->incident->team : STR_EMPTY;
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

static bool has_ack(const struct snapshot_key *key, const char *ack)
{
    for (; key != NULL; key = key->next) {
        for (const struct snapshot_ack *a = key->incident->acks; a != NULL; a = a->next) {
            if (str_eq_c(a->ack.id, ack))
                return true;
        }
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
            (!ack->snoozed || snooze->ack.at_mono_ms > ack_mono_ms || has_ack(first, ack->id)))
            ends_ms = min_i64(ends_ms, snooze->ack.ends_mono_ms);
    }
    return ends_ms;
}

uint64_t standby_global_position_hash(const struct standby_global_state *k, const char *id)
{
    uint64_t position = 0;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        const struct snapshot_incident *i = key->incident;
        const unsigned at[] = {i->at.lap, i->at.phase, i->at.round, (unsigned)i->at.step};

        /* Add the hashes, so that the order of the incidents does not matter. */
        if (i->at.step >= 0)
            position += fnv1a_64(fnv1a_64(FNV1A_64_BASIS, i->id.p, i->id.n), at, sizeof(at));
    }
    return position;
}

int64_t standby_global_last_step_mono(const struct standby_global_state *k, const char *id)
{
    int64_t last_ms = STANDBY_LONG_AGO;

    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        if (key->incident->at.step >= 0)
            last_ms = max_i64(last_ms, key->incident->step_mono_ms);
    }
    return last_ms;
}

bool standby_global_ack_is_revoked(const struct standby_global_state *k, const char *id,
                                   struct str ack)
{
    for (const struct snapshot_key *key = keys_of(k, id); key != NULL; key = key->next) {
        if (is_revoked(key->incident, ack))
            return true;
    }
    return false;
}

/* Returns the global incident that lists the alert, or NULL if no mirror lists it. The alert may
 * then belong to any incident with its standby ID, and counts as acknowledged only if all of them
 * cover it. */
static const struct snapshot_incident *incident_of_alert(const struct standby_global_state *k,
                                                         uint64_t fp)
{
    const struct snapshot_alert *a;

    HASH_FIND(hh, k->alerts, &fp, sizeof(fp), a);
    return a != NULL ? a->incident : NULL;
}

/* The forced resolve applies only while no later incident lists the alert, because a sender may
 * reuse startsAt and so produce the same firing ID. */
bool standby_global_is_forced(const struct standby_global_state *k, struct str site,
                              const struct alert *a)
{
    const struct snapshot_incident *i = incident_of_alert(k, a->fp);
    uint64_t firing_id = standby_site_firing_id(site, a->fp, a->starts_wall_ms);
    const struct snapshot_forced *f;

    HASH_FIND(hh, k->forced, &firing_id, sizeof(firing_id), f);
    return f != NULL && (i == NULL || i->forced);
}

void standby_global_alert_due(const struct standby_global_state *k, const char *id,
                              const struct spool *spool, const struct spool_row *row,
                              struct now now, int64_t *ret_mono_ms,
                              const struct standby_global_ack **ret_ack, struct str *ret_incident)
{
    const struct snapshot_key *key = keys_of(k, id);
    const struct snapshot_incident *only = incident_of_alert(k, row->fp);
    const struct snapshot_ack *ack = NULL;
    int64_t due_ms = TIME_NEVER;
    bool paged = false, open = false;

    /* An older global node does not report which alerts it has paged for, so do not page. */
    if (key == NULL && k->has_legacy_mirror)
        *ret_mono_ms = TIME_NEVER;
    for (; key != NULL; key = key->next) {
        const struct snapshot_ack *a;

        if (only != NULL && key->incident != only)
            continue;
        a = find_covering_ack(key->incident, spool, row);
        if (a != NULL && a->ack.ends_mono_ms > now.mono_ms) {
            ack = a;
            continue;
        }
        open = true;
        *ret_incident = key->incident->id;
        if (a != NULL) {
            paged = true;
            due_ms = min_i64(due_ms, a->ack.ends_mono_ms);
        } else if (key->incident->at.step >= 0) {
            paged = true;
            due_ms = min_i64(due_ms, is_unpaged_new_alert(key->incident, row)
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
        if (key->incident->acks != NULL || key->incident->at.step < 0)
            return false;
        due_ms = min_i64(due_ms, key->incident->due_mono_ms);
    }
    if (due_ms == TIME_NEVER)
        return false;
    *ret_mono_ms = max_i64(*ret_mono_ms, due_ms);
    return true;
}
