#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

static int first_difference(const int *orders, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (orders[i] != 0)
            return orders[i];
    }
    return 0;
}

void fact_set_text(char **to, const char *text)
{
    free(*to);
    *to = text != NULL ? xstrdup(text) : NULL;
}

/* ---- acknowledgements ---- */

struct ack *ack_list_find(const struct ack_list *l, struct str id)
{
    VEC_EACH (l, struct ack, a) {
        if (str_eq_c(id, a->id))
            return a;
    }
    return NULL;
}

int ack_cmp(const struct ack *a, const struct ack *b)
{
    return a->at_wall_ms != b->at_wall_ms ? COMPARE(a->at_wall_ms, b->at_wall_ms)
                                          : strcmp(a->id, b->id);
}

const struct ack *ack_list_last(const struct ack_list *l)
{
    const struct ack *last = NULL;

    VEC_EACH (l, const struct ack, a) {
        if (last == NULL || (a->revoked != last->revoked ? last->revoked : ack_cmp(a, last) > 0))
            last = a;
    }
    return last;
}

bool ack_lists_alert(const struct ack *a, uint64_t hash)
{
    VEC_EACH (&a->alerts, const uint64_t, listed) {
        if (*listed == hash)
            return true;
    }
    return false;
}

void ack_clear(struct ack *a)
{
    firing_set_clear(&a->firings);
    VEC_CLEAR(&a->alerts);
    free(a->comment);
    free(a->user);
}

/* A full list keeps the lowest hashes, so that all nodes keep the same ones. */
static bool add_alert(struct ack *a, uint64_t hash)
{
    size_t highest = 0;

    if (ack_lists_alert(a, hash))
        return false;
    if (a->alerts.n < ACK_ALERTS_MAX) {
        *VEC_PUSH(&a->alerts) = hash;
        return true;
    }
    for (size_t n = 1; n < a->alerts.n; n++)
        highest = a->alerts.v[n] > a->alerts.v[highest] ? n : highest;
    if (hash > a->alerts.v[highest])
        return false;
    a->alerts.v[highest] = hash;
    return true;
}

/* The ID determines the user and the time. A copy may lack the rest, because its mirror was
 * shortened. */
bool ack_list_merge(struct ack_list *l, const struct ack *other)
{
    struct ack *a = ack_list_find(l, str_from(other->id));
    bool changed = a == NULL;

    if (a == NULL) {
        a = VEC_PUSH(l);
        *a = (struct ack){.at_wall_ms = other->at_wall_ms};
        memcpy(a->id, other->id, sizeof(a->id));
        fact_set_text(&a->user, other->user);
    }
    if (a->comment == NULL)
        fact_set_text(&a->comment, other->comment);
    changed |= RAISE(a->revoked, other->revoked);
    changed |= RAISE(a->snooze_ms, other->snooze_ms);
    changed |= RAISE(a->only_extends, other->only_extends);
    changed |= RAISE(a->run, other->run);
    changed |= RAISE(a->bounded, other->bounded);
    changed |= RAISE(a->lists_episodes, other->lists_episodes);
    changed |= RAISE(a->message_wall_ms, other->message_wall_ms);
    changed |= RAISE(a->gaps, other->gaps);
    changed |= firing_set_merge(&a->firings, &other->firings);
    VEC_EACH (&other->alerts, const uint64_t, hash)
        changed |= add_alert(a, *hash) && !a->revoked;
    return changed;
}

/* ---- the snooze of each firing ---- */

/* Only the union of several mirrors can exceed the limit. Its further acks share the last bit. */
uint64_t ack_bit(const struct ack_list *l, const struct ack *a)
{
    _Static_assert(INCIDENT_ACKS_MAX <= 64, "each ack needs a bit");
    return UINT64_C(1) << min_i64(a - l->v, INCIDENT_ACKS_MAX - 1);
}

int64_t ack_snooze_end_mono(const struct ack *snooze)
{
    return snooze->at_mono_ms + snooze->snooze_ms;
}

static int64_t snooze_end_wall(const struct ack *snooze)
{
    return min_i64(snooze->at_wall_ms, INT64_MAX - snooze->snooze_ms) + snooze->snooze_ms;
}

static bool is_active_in(const struct ack_list *l, uint64_t acks, const struct ack *a)
{
    return !a->revoked && (acks & ack_bit(l, a)) != 0;
}

/* Returns the newest snooze that replaces the earlier ones, or NULL. */
static const struct ack *replacing_snooze(const struct ack_list *l, uint64_t acks)
{
    const struct ack *ret = NULL;

    VEC_EACH (l, const struct ack, a) {
        if (!is_active_in(l, acks, a) || a->snooze_ms <= 0 || a->only_extends)
            continue;
        if (ret == NULL || ack_cmp(a, ret) > 0)
            ret = a;
    }
    return ret;
}

static bool ends_later(const struct ack *a, const struct ack *b)
{
    int order = COMPARE(snooze_end_wall(a), snooze_end_wall(b));

    return (order != 0 ? order : ack_cmp(a, b)) > 0;
}

const struct ack *ack_list_snooze_of(const struct ack_list *l, uint64_t acks)
{
    if (!ack_list_has_snooze(l))
        return NULL;
    const struct ack *first = replacing_snooze(l, acks), *ret = first;
    int64_t newest_wall_ms = INT64_MIN;

    VEC_EACH (l, const struct ack, a) {
        if (!is_active_in(l, acks, a) || (first != NULL && ack_cmp(a, first) < 0))
            continue;
        newest_wall_ms =
            max_i64(newest_wall_ms, a->message_wall_ms != 0 ? a->message_wall_ms : a->at_wall_ms);
        if (a->snooze_ms > 0 && (ret == NULL || ends_later(a, ret)))
            ret = a;
    }
    /* An acknowledgement after the end of the snooze replaces it, unless it answers a message from
     * before that end, which showed the firing as snoozed. */
    return ret != NULL && newest_wall_ms < snooze_end_wall(ret) ? ret : NULL;
}

const struct ack *ack_list_snooze(const struct ack_list *l)
{
    return ack_list_snooze_of(l, ACKS_ALL);
}

const struct ack *ack_list_next_snooze(const struct ack_list *l)
{
    const struct ack *ret = NULL;

    if (!ack_list_covers_unsuppressed(l))
        return ack_list_snooze(l);
    VEC_EACH (&l->groups, const struct answered_group, group) {
        const struct ack *a =
            group->by.is_suppressed ? NULL : ack_list_snooze_of(l, group->by.acks);

        if (a != NULL && (ret == NULL || ends_later(ret, a)))
            ret = a;
    }
    return ret;
}

bool ack_list_snoozes_all(const struct ack_list *l)
{
    VEC_EACH (&l->groups, const struct answered_group, group) {
        if (!group->by.is_suppressed && ack_list_snooze_of(l, group->by.acks) == NULL)
            return false;
    }
    return ack_list_next_snooze(l) != NULL;
}

bool ack_list_has_snooze(const struct ack_list *l)
{
    VEC_EACH (l, const struct ack, a) {
        if (!a->revoked && a->snooze_ms > 0)
            return true;
    }
    return false;
}

bool ack_list_covers_unsuppressed(const struct ack_list *l)
{
    VEC_EACH (&l->groups, const struct answered_group, group) {
        if (!group->by.is_suppressed)
            return true;
    }
    return false;
}

void ack_list_count_firing(struct ack_list *l, struct firing_answers by, int change)
{
    for (size_t n = 0; n < l->groups.n; n++) {
        struct answered_group *group = &l->groups.v[n];

        if (group->by.acks != by.acks || group->by.is_suppressed != by.is_suppressed)
            continue;
        group->firings += (size_t)change;
        if (group->firings == 0)
            VEC_REMOVE(&l->groups, n);
        return;
    }
    if (by.acks != 0 && change > 0)
        *VEC_PUSH(&l->groups) = (struct answered_group){.by = by, .firings = 1};
}

/* ---- the owner and the step ---- */

static bool has_same_team(const struct shared_incident *a, const struct shared_incident *b)
{
    return str_eq(str_from(a->team_name), str_from(b->team_name));
}

/* Each node chooses the first team from its own configuration, so that choice is not compared. */
int shared_incident_holder_cmp(const struct shared_incident *a, const struct shared_incident *b)
{
    if (a->owner.n != b->owner.n || a->owner.n == 0)
        return COMPARE(a->owner.n, b->owner.n);
    return has_same_team(a, b) && strcmp(a->owner.user, b->owner.user) == 0
               ? 0
               : strcmp(a->owner.by, b->owner.by);
}

/* M4: a new holder begins a new run, so the steps under an earlier holder do not count. */
int shared_incident_step_cmp(const struct shared_incident *a, const struct shared_incident *b)
{
    int order = shared_incident_holder_cmp(a, b);

    if (order != 0)
        return order;
    if (a->at.run == b->at.run && (a->at.step < 0) != (b->at.step < 0))
        return a->at.step < 0 ? -1 : 1;
    return position_cmp(&a->at, &b->at);
}

static void copy_step(struct shared_incident *to, const struct shared_incident *from)
{
    to->at = from->at;
    to->step_wall_ms = from->step_wall_ms;
    to->empty_steps = from->empty_steps;
    to->last_silent_round = from->last_silent_round;
    to->low_urgency_step = from->low_urgency_step;
}

/* If two nodes have claimed the same step, the earlier claim wins. */
unsigned shared_incident_merge_step(struct shared_incident *s, const struct shared_incident *other,
                                    int order)
{
    const int orders[] = {order,
                          COMPARE(s->step_wall_ms, other->step_wall_ms),
                          COMPARE(other->at.first_round, s->at.first_round),
                          COMPARE(other->at.to_assignee, s->at.to_assignee),
                          COMPARE(other->at.skips_wait, s->at.skips_wait),
                          COMPARE(other->at.is_retry, s->at.is_retry),
                          COMPARE(other->at.is_escalated, s->at.is_escalated),
                          COMPARE(other->at.follows_answer, s->at.follows_answer),
                          COMPARE(other->at.first_paging_step, s->at.first_paging_step),
                          COMPARE(other->empty_steps, s->empty_steps),
                          COMPARE(other->last_silent_round, s->last_silent_round),
                          COMPARE(other->low_urgency_step, s->low_urgency_step)};

    if (first_difference(orders, ARRAY_SIZE(orders)) > 0)
        copy_step(s, other);
    return order > 0 ? SHARED_STEP : 0;
}

void shared_incident_merge_owner(struct shared_incident *s, const struct shared_incident *other)
{
    const int orders[] = {COMPARE(other->owner.n, s->owner.n), strcmp(other->owner.by, s->owner.by),
                          str_cmp(str_from(other->team_name), str_from(s->team_name)),
                          strcmp(other->owner.user, s->owner.user),
                          COMPARE(other->owner.run, s->owner.run)};

    if (first_difference(orders, ARRAY_SIZE(orders)) <= 0)
        return;
    fact_set_text(&s->team_name, other->team_name);
    s->owner.n = other->owner.n;
    s->owner.run = other->owner.run;
    memcpy(s->owner.by, other->owner.by, sizeof(s->owner.by));
    memcpy(s->owner.user, other->owner.user, sizeof(s->owner.user));
}

bool reopenings_merge(struct incident_reopenings *r, struct incident_reopenings other)
{
    bool changed = other.first_flap_wall_ms > 0 &&
                   (r->first_flap_wall_ms <= 0 || other.first_flap_wall_ms < r->first_flap_wall_ms);

    if (changed)
        r->first_flap_wall_ms = other.first_flap_wall_ms;
    changed |= RAISE(r->last_flap_wall_ms, other.last_flap_wall_ms);
    return RAISE(r->last_wall_ms, other.last_wall_ms) || changed;
}

static bool merge_ends(struct incident_ends *e, const struct incident_ends *other)
{
    bool changed = RAISE(e->gaps, other->gaps);

    if (changed || (other->gaps == e->gaps && other->at_wall_ms < e->at_wall_ms))
        e->at_wall_ms = other->at_wall_ms;
    stream_cursors_add_all(&e->rows, &other->rows);
    changed |= RAISE(e->before_run, other->before_run);
    return RAISE(e->notified, other->notified) || changed;
}

/* Returns whether the other restart is for a later run. */
static bool merge_restart(struct incident_restart *r, const struct incident_restart *other)
{
    const int orders[] = {COMPARE(other->run, r->run), COMPARE(other->again, r->again),
                          strcmp(other->skip, r->skip)};

    if (first_difference(orders, ARRAY_SIZE(orders)) > 0) {
        r->again = other->again;
        memcpy(r->skip, other->skip, sizeof(r->skip));
    }
    return RAISE(r->run, other->run);
}

unsigned shared_incident_merge_progress(struct shared_incident *s,
                                        const struct shared_incident *other)
{
    unsigned changes = merge_ends(&s->ends, &other->ends) ? SHARED_ENDS : 0;

    changes |= reopenings_merge(&s->reopenings, other->reopenings) ? SHARED_REOPENINGS : 0;
    changes |= merge_restart(&s->restart, &other->restart) ? SHARED_RESTART : 0;
    if (RAISE(s->new_alerts.rounds, other->new_alerts.rounds) ||
        (other->new_alerts.rounds == s->new_alerts.rounds &&
         other->new_alerts.wall_ms < s->new_alerts.wall_ms))
        s->new_alerts.wall_ms = other->new_alerts.wall_ms;
    (void)RAISE(s->new_alerts.earlier_rounds, other->new_alerts.earlier_rounds);
    /* M3: a concurrent step must not extend a forced resolve to further alerts. */
    if (other->forced && !s->forced)
        stream_cursors_clear(&s->notified_known);
    if (other->forced || !s->forced)
        stream_cursors_add_all(&s->notified_known, &other->notified_known);
    if (other->rounds < UINT32_MAX) /* The next round must still have a number. */
        (void)RAISE(s->rounds, other->rounds);
    (void)RAISE(s->severity_paged, other->severity_paged);
    (void)RAISE(s->sites_paged, other->sites_paged);
    changes |= RAISE(s->page_accepted, other->page_accepted) ? SHARED_ACCEPTED : 0;
    return changes | (RAISE(s->forced, other->forced) ? SHARED_FORCED : 0);
}

unsigned shared_incident_merge(struct shared_incident *s, const struct shared_incident *other)
{
    unsigned changes = shared_incident_merge_step(s, other, shared_incident_step_cmp(other, s));

    shared_incident_merge_owner(s, other);
    VEC_EACH (&other->acks, const struct ack, a)
        changes |= ack_list_merge(&s->acks, a) ? SHARED_ACKS : 0;
    return changes | shared_incident_merge_progress(s, other);
}

void shared_incident_init(struct shared_incident *s)
{
    s->at.step = -1;
}

void shared_incident_clear(struct shared_incident *s)
{
    VEC_EACH (&s->acks, struct ack, a)
        ack_clear(a);
    VEC_CLEAR(&s->acks.groups);
    VEC_CLEAR(&s->acks);
    stream_cursors_clear(&s->notified_known);
    stream_cursors_clear(&s->ends.rows);
    fact_set_text(&s->team_name, NULL);
}
