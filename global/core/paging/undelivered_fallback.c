#include "global/core/paging/undelivered_fallback.h"

#include "common/base/vec.h"
#include "common/core/notify/digest.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/firings/named_firings.h"
#include "global/core/incident/digest_members.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"

_Static_assert(sizeof(((struct undelivered *)0)->incident) == INCIDENT_ID_N + 1,
               "undelivered.incident must hold an incident ID");
_Static_assert(sizeof(((struct undelivered *)0)->page) == DEDUP_KEY_N + 1,
               "undelivered.page must hold a deduplication key");

/* ---- falling back to the next contact method ---- */

/* Returns whether this node creates the incident's marks. The other nodes receive them through its
 * mirror. */
static bool is_paging_node(const struct global *g, const struct incident *i)
{
    return i->claim >= CLAIM_TAKEN_OVER || pager_role(g, i) == PAGER_SELF;
}

/* Returns the page reason without any reminder or redial suffix. */
static struct str base_reason(struct str reason)
{
    for (size_t n = 0; n < reason.n; n++) {
        struct str rest = str_sub(reason, n, reason.n);

        if (str_starts(rest, STR(REMINDER_SUFFIX)) || str_starts(rest, STR(REDIAL_SUFFIX)))
            return str_sub(reason, 0, n);
    }
    return reason;
}

/* Returns whether the mark belongs to the same run of notification rules as a page with `reason`.
 */
static bool shares_rules(struct str reason, const struct mark *m)
{
    return str_eq(base_reason(reason), base_reason(str_from(m->reason)));
}

/* Returns whether the mark is a usable contact method for `who`. It must belong to the same run of
 * notification rules as `reason`, and must be neither failed nor outdated. Sets *ret_wakes to
 * whether the method can wake the person. */
static bool is_usable_method(const struct global *g, const struct incident *i, const struct mark *m,
                             const struct person *who, struct str reason, bool *ret_wakes)
{
    const struct person *person = NULL;
    const struct receiver *r = target_receiver(node_config(g), str_from(m->target), &person);

    *ret_wakes = r != NULL && receiver_wakes(r);
    return person == who && r != NULL && !mark_reached_nobody(i, m) && shares_rules(reason, m) &&
           !mark_is_outdated(g, i, m);
}

static void make_due(struct global *g, struct incident *i, struct mark *m)
{
    m->due_mono_ms = node_now(g).mono_ms;
    m->due_wall_ms = node_now(g).wall_ms;
    for (struct page *p = NULL; (p = mark_next_page(i, m, p)) != NULL;)
        page_make_due(g, p);
}

/* Makes the person's next contact method due, preferring one that can wake them, unless such a
 * method is already due. */
static void use_next_method(struct global *g, struct incident *i, const struct person *who,
                            struct str target, struct str reason)
{
    struct mark *next = NULL;
    bool next_wakes = false, wakes;

    VEC_EACH (&i->marks, struct mark, m) {
        if (!is_usable_method(g, i, m, who, reason, &wakes) || str_eq_c(target, m->target))
            continue;
        if (mark_due_mono(g, m) <= node_now(g).mono_ms) {
            if (wakes)
                return;
            continue;
        }
        if (next == NULL || wakes > next_wakes ||
            (wakes == next_wakes && m->due_mono_ms < next->due_mono_ms)) {
            next = m;
            next_wakes = wakes;
        }
    }
    if (next == NULL)
        return;
    make_due(g, i, next);
    incident_changed(g, i);
}

static bool has_low_urgency_rule(const struct person *p)
{
    for (size_t n = 0; n < p->rules_n; n++) {
        if (p->rules[n].low_urgency)
            return true;
    }
    return false;
}

void person_avoid_call(struct global *g, struct incident *i, struct str target, struct str reason)
{
    bool is_delayed = mark_find(i, target, reason)->due_wall_ms != 0;
    const struct person *who = NULL;

    (void)target_receiver(node_config(g), target, &who);
    /* A delayed rule only follows up on a page that has already reached the user. */
    VEC_EACH (&i->notified, const struct notified_receiver, r) {
        if (who != NULL && is_delayed && r->accepted &&
            !deliveries_target_failed(i, str_from(r->name)) &&
            str_eq(target_user(r->name), who->user.name))
            return;
    }
    if (who != NULL && has_low_urgency_rule(who)) {
        char *base = xstrndup(reason.p, base_reason(reason).n);

        targets_bind_person(g, i, who, base);
        free(base);
    } else {
        person_use_next_method(g, i, target, reason);
    }
}

void person_use_next_method(struct global *g, struct incident *i, struct str target,
                            struct str reason)
{
    const struct person *who = NULL;

    (void)target_receiver(node_config(g), target, &who);
    if (who != NULL && is_paging_node(g, i))
        use_next_method(g, i, who, target, reason);
}

/* ---- deciding whether a step has failed ---- */

/* Returns whether a mark that is not due yet should delay the next step. This applies to a redial,
 * and to the first notification rule of a person who has not been paged yet. */
static bool is_worth_waiting_for(const struct global *g, const struct mark *m)
{
    const struct person *person;
    const struct receiver *r = target_receiver(node_config(g), str_from(m->target), &person);

    if (strstr(m->reason, REDIAL_SUFFIX) != NULL)
        return true;
    return person != NULL && person->rules_n > 0 && person->rules[0].receiver == r &&
           strstr(m->reason, REMINDER_SUFFIX) == NULL;
}

/* Reminders, and the pages that are left over from earlier steps, do not delay the next step. They
 * are still sent when they are due. */
bool step_reached_nobody(const struct global *g, const struct incident *i)
{
    bool any = false;

    VEC_EACH (&i->marks, const struct mark, m)
        any |= !is_responder_reason(m->reason) && mark_reached_nobody(i, m);
    if (!any)
        return false;
    VEC_EACH (&i->marks, struct mark, m) {
        if (is_responder_reason(m->reason) || mark_reached_nobody(i, m) ||
            mark_is_outdated(g, i, m) || (m->due_wall_ms != 0 && m->due_wall_ms < i->step_wall_ms))
            continue;
        if (m->done || mark_due_mono(g, m) <= node_now(g).mono_ms || is_worth_waiting_for(g, m))
            return false;
    }
    return true;
}

bool round_reached_someone(const struct global *g, const struct incident *i)
{
    if (i->empty_steps > 0 || step_reached_nobody(g, i))
        return deliveries_round_still_reached(g, i);
    return deliveries_round_reached(i);
}

/* ---- handling delivery reports ---- */

/* Schedules a second call to a busy line. Each integration of a receiver is redialed separately.
 * The redial suffix is inserted before any reminder suffix, because the reminder would otherwise
 * supersede the redial. */
static void redial(struct global *g, struct incident *i, const struct delivery *d, struct arena *a)
{
    struct str base = base_reason(str_from(d->reason));
    const char *entry = d->integration > 0 ? arena_fmt(a, ":%u", d->integration).p : "";
    struct str reason =
        arena_fmt(a, STR_FMT REDIAL_SUFFIX "%s%s", STR_ARG(base), entry, d->reason + base.n);
    struct mark *m = mark_find(i, str_from(d->target), reason);

    /* The existing mark is a redial from the previous step that was sent during this step, so use a
     * different reason. */
    if (m != NULL && m->done)
        reason = arena_fmt(a, STR_FMT REDIAL_SUFFIX "%s:again%s", STR_ARG(base), entry,
                           d->reason + base.n);
    if (mark_find(i, str_from(d->target), reason) != NULL)
        return;
    m = mark_add(i, str_from(d->target), reason.p, true);
    if (m == NULL)
        return;
    /* Mark all other integrations as having accepted, so that only the busy one is called again. */
    if (d->accepted && d->integration < 64)
        m->accepted_by = ~((uint64_t)1 << d->integration);
    m->due_mono_ms = max_i64(node_now(g).mono_ms, d->known_mono_ms + REDIAL_AFTER_MS);
    m->due_wall_ms = node_now(g).wall_ms + (m->due_mono_ms - node_now(g).mono_ms);
}

static bool still_matters(const struct incident *i, const struct delivery *d)
{
    return responder_waits(i, d->reason) ||
           (!is_responder_reason(d->reason) && !incident_acked(i) && d->lap == i->at.lap);
}

static void react(struct global *g, struct incident *i, const struct delivery *d, struct arena *a)
{
    if (!still_matters(i, d))
        return;
    person_use_next_method(g, i, str_from(d->target), str_from(d->reason));
    if (d->busy && strstr(d->reason, REDIAL_SUFFIX) == NULL)
        redial(g, i, d, a);
}

/* Returns whether this node should react to delivery failures. A node that claimed the step but has
 * since lost paging duty must leave them to its successor, which would ignore a record that is
 * marked as handled. */
static bool handles_reports(const struct global *g, const struct incident *i)
{
    return is_paging_node(g, i) && pager_role(g, i) != PAGER_NONE;
}

/* Rechecks a failure that another node has handled. During a network partition, that node may have
 * relied on another contact method, which only this node knew had failed. */
static void review_peer_reaction(struct global *g, struct incident *i, struct delivery *d)
{
    const struct mark *m = mark_find(i, str_from(d->target), str_from(d->reason));

    d->handled_by_peer = false;
    if (m != NULL && mark_reached_nobody(i, m) && still_matters(i, d) && handles_reports(g, i))
        person_use_next_method(g, i, str_from(d->target), str_from(d->reason));
}

void undelivered_review(struct global *g, struct incident *i, struct out *out)
{
    VEC_EACH (&i->deliveries, struct delivery, d) {
        if (d->handled_by_peer)
            review_peer_reaction(g, i, d);
        if (!d->failed || d->handled)
            continue;
        if (d->known_mono_ms == 0)
            d->known_mono_ms = node_now(g).mono_ms;
        if (!handles_reports(g, i)) {
            if (pager_role(g, i) == PAGER_OTHER)
                responders_review_later(g, i);
            continue;
        }
        if (!d->accepted && mark_find(i, str_from(d->target), str_from(d->reason)) == NULL)
            continue; /* Another node sent the page, and its mirror has not arrived yet. */
        d->handled = true;
        react(g, i, d, out_arena(out));
        incident_changed(g, i);
    }
}

static void record_failure(struct global *g, struct incident *i, const struct undelivered *u,
                           const char *page, const char *reason, struct out *out)
{
    incident_add_entry_once(g, i, out, "not delivered", str_from(u->target), str_from(u->why),
                            str_from(page));
    named_record_undelivered(g, i, str_eq_c(incident_id(i), u->incident) ? page : u->incident);
    deliveries_fail(i, str_from(page), str_from(u->target), str_from(reason), u->busy);
    incident_changed(g, i);
}

void undelivered_record(struct global *g, const struct undelivered *u, struct out *out)
{
    struct incident *i = incident_get(g, str_from(u->incident));
    struct digest_members members;
    uint64_t id;

    if (i != NULL)
        record_failure(g, i, u, u->page, u->reason, out);
    if (!digest_id_parse(str_from(u->incident), &id))
        return;
    members = digest_members_find(g, id, out_arena(out));
    for (size_t n = 0; n < members.n; n++) {
        const struct digest_record *r = digest_records_find(&members.v[n]->digests, id);

        if (r->key[0] != '\0')
            record_failure(g, members.v[n], u, r->key, r->reason, out);
    }
}
