#include "global/core/paging/targets.h"

#include "common/base/vec.h"
#include "common/core/notify/digest.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/incident/holder.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/node.h"
#include "global/core/oncall/overrides.h"
#include "global/core/paging/decision.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/responders.h"

#include <stdio.h>

/* ---- marks and notified recipients ---- */

void marks_clear(struct incident *i)
{
    while (i->marks.n > 0)
        mark_remove(i, i->marks.n - 1);
}

void mark_remove(struct incident *i, size_t n)
{
    free(i->marks.v[n].target);
    free(i->marks.v[n].reason);
    VEC_REMOVE(&i->marks, n);
}

void marks_cancel_pending(struct incident *i)
{
    for (size_t n = i->marks.n; n-- > 0;) {
        const struct mark *m = &i->marks.v[n];

        if (!m->done && !m->failed && !is_responder_reason(m->reason))
            mark_remove(i, n);
    }
}

struct mark *mark_find(struct incident *i, struct str target, struct str reason)
{
    VEC_EACH (&i->marks, struct mark, m) {
        if (str_eq_c(target, m->target) && str_eq_c(reason, m->reason))
            return m;
    }
    return NULL;
}

struct mark *mark_add(struct incident *i, struct str target, const char *reason, bool own)
{
    struct mark *m = mark_find(i, target, str_from(reason));

    if (m == NULL && i->marks.n < INCIDENT_MARKS_MAX) {
        m = VEC_PUSH(&i->marks);
        *m = (struct mark){.target = xstrndup(target.p, target.n), .reason = xstrdup(reason)};
    }
    if (m != NULL)
        m->own |= own;
    return m;
}

void notified_clear(struct notified *t)
{
    VEC_EACH (t, struct notified_receiver, r)
        free(r->name);
    VEC_CLEAR(t);
}

static const struct notified_receiver *notified_find(const struct notified *t, struct str receiver)
{
    VEC_EACH (t, const struct notified_receiver, r) {
        if (str_eq_c(receiver, r->name))
            return r;
    }
    return NULL;
}

void notified_add(struct notified *t, struct str receiver, bool accepted)
{
    struct notified_receiver *r = unconst(notified_find(t, receiver));

    if (r != NULL)
        r->accepted |= accepted;
    else if (t->n < NOTIFIED_MAX)
        *VEC_PUSH(t) = (struct notified_receiver){.name = xstrndup(receiver.p, receiver.n),
                                                  .accepted = accepted};
}

void notified_withdraw(struct notified *t, struct str receiver)
{
    const struct notified_receiver *r = notified_find(t, receiver);

    if (r == NULL || r->accepted)
        return;
    free(r->name);
    VEC_REMOVE(t, (size_t)(r - t->v));
}

void notified_write(struct json_writer *w, const char *key, const struct notified *t)
{
    if (t->n == 0)
        return;
    json_key_object(w, key);
    VEC_EACH (t, const struct notified_receiver, r)
        json_put_bool(w, r->name, r->accepted);
    json_close_object(w);
}

void notified_read(const struct json_view *o, struct notified *t)
{
    JSON_VIEW_EACH (o, it) {
        if (o->kind == JSON_OBJECT && it->kind == JSON_BOOL)
            notified_add(t, it->key, it->truth);
    }
}

/* ---- resolving the targets of a step ---- */

#define REASON_MAX 64

struct resolved_target {
    struct str text; /* A receiver name, or USER/RECEIVER. */
    const struct person *person;
    int64_t after_ms;  /* Delay of the person's notification rule. */
    unsigned reminder; /* Number of the person's earlier rules that use the same receiver. */
};

struct target_list {
    /* Which of the users' notification rules to add. */
    enum { RULES_ALL, RULES_HIGH_URGENCY, RULES_LOW_URGENCY } rules;
    bool skip_parent; /* Leave out the targets `team: parent`. */
    struct resolved_target *v;
    size_t n, cap;
    struct arena *strings; /* Holds the USER/RECEIVER strings. NULL if no target is a user. */
};

static void target_list_clear(struct target_list *t)
{
    arena_free(t->strings);
    VEC_CLEAR(t);
}

/* Returns an empty list for the pages of the incident's current urgency. */
static struct target_list target_list_for(const struct global *g, const struct incident *i)
{
    bool low = incident_is_low_urgency(g, i);

    return (struct target_list){.rules = low ? RULES_LOW_URGENCY : RULES_HIGH_URGENCY,
                                .skip_parent = low && targets_any_reached(i)};
}

/* Ranks a rule for a low-urgency incident. Only the user's rules with the highest rank apply. A
 * user who only has calls keeps them, so that the page fails visibly (pages.c). */
static int low_urgency_rank(const struct user_rule *r)
{
    return r->low_urgency ? 2 : !receiver_only_calls(r->receiver);
}

static bool rule_applies(const struct target_list *t, const struct person *p, size_t rule)
{
    if (t->rules != RULES_LOW_URGENCY)
        return t->rules == RULES_ALL || !p->rules[rule].low_urgency;
    for (size_t i = 0; i < p->rules_n; i++) {
        if (low_urgency_rank(&p->rules[i]) > low_urgency_rank(&p->rules[rule]))
            return false;
    }
    return true;
}

static unsigned reminder_of(const struct person *p, size_t rule)
{
    unsigned n = 0;

    for (size_t i = 0; i < rule; i++)
        n += p->rules[i].receiver == p->rules[rule].receiver &&
             p->rules[i].low_urgency == p->rules[rule].low_urgency;
    return n;
}

/* Returns the page reason for the target. A reminder gets a suffix, because pages to the same
 * target are distinguished by their reason. */
static const char *reason_of(const struct resolved_target *t, const char *reason,
                             char ret[REASON_MAX])
{
    if (t->reminder == 0)
        return reason;
    (void)snprintf(ret, REASON_MAX, "%s" REMINDER_SUFFIX "%u", reason, t->reminder);
    return ret;
}

static void add_person(const struct person *p, struct target_list *ret)
{
    if (ret->strings == NULL)
        ret->strings = arena_new(1024);
    for (size_t i = 0; i < p->rules_n; i++) {
        if (!rule_applies(ret, p, i))
            continue;
        *VEC_PUSH(ret) = (struct resolved_target){
            .text = arena_fmt(ret->strings, STR_FMT "/" STR_FMT, STR_ARG(p->user.name),
                              STR_ARG(p->rules[i].receiver->name)),
            .person = p,
            .after_ms = p->rules[i].after_ms,
            .reminder = reminder_of(p, i)};
    }
}

/* Adds the targets for a receiver, a person or a schedule, of which at most one is not NULL. Adds
 * nothing if the schedule has no one on call. */
static void add_recipient(const struct global *g, const struct receiver *receiver,
                          const struct person *person, const struct schedule *schedule,
                          struct target_list *ret)
{
    if (schedule != NULL) {
        struct shift shift = on_call(g, schedule);

        for (size_t i = 0; i < shift.people.n; i++)
            add_person(shift.people.v[i], ret);
    } else if (receiver != NULL) {
        *VEC_PUSH(ret) = (struct resolved_target){.text = receiver->name};
    } else if (person != NULL) {
        add_person(person, ret);
    }
}

static void add_step_targets(const struct global *g, const struct team *team,
                             const struct policy_step *step, int depth, struct target_list *ret)
{
    for (size_t n = 0; n < step->targets_n; n++) {
        const struct policy_target *t = &step->targets[n];
        const struct team_role *role = t->kind == TARGET_ROLE ? team_role(team, t->role) : NULL;

        if (t->kind == TARGET_PARENT && ret->skip_parent)
            continue;
        /* A parent target pages the first step of the parent team's policy. That step may have a
         * parent target too, so the recursion depth is limited. */
        if (t->kind == TARGET_PARENT && depth < TEAM_DEPTH_MAX && team->parent != NULL)
            add_step_targets(g, team->parent, policy_first_recipients(team->parent->policy),
                             depth + 1, ret);
        else if (role != NULL)
            add_recipient(g, role->receiver, role->person, role->schedule, ret);
        else
            add_recipient(g, t->receiver, t->person, t->schedule, ret);
    }
}

const struct receiver *target_receiver(const struct global_config *c, struct str target,
                                       const struct person **ret_person)
{
    const struct receiver *r = receivers_find(&c->receivers, target);
    size_t slash = str_find_char(target, '/');
    const struct person *p =
        r == NULL ? global_config_find_user(c, str_sub(target, 0, slash)) : NULL;

    if (ret_person != NULL)
        *ret_person = p;
    return p != NULL ? receivers_find(&c->receivers, str_sub(target, slash + 1, target.n)) : r;
}

struct str target_user(const char *text)
{
    struct str target = str_from(text);
    size_t slash = str_find_char(target, '/');

    return slash < target.n ? str_sub(target, 0, slash) : STR_EMPTY;
}

bool target_gets_digests(const struct global_config *c, struct str target)
{
    const struct person *p;
    const struct receiver *r = target_receiver(c, target, &p);

    for (size_t n = 0; r != NULL && n < r->n; n++) {
        if (integration_sends_digests(&r->v[n], p != NULL))
            return true;
    }
    return false;
}

static void resolve_position(const struct global *g, const struct incident *i,
                             const struct position *at, struct target_list *ret)
{
    const struct team *team = escalate_team(g, i, at->phase);
    struct holder holder = incident_holder(g, i);
    const struct person *acker = at->to_acker ? ack_coverage_last_user(g, i) : NULL;
    const struct policy *p = team->policy;
    size_t step = escalate_step_index(g, i, at);

    if (at->to_assignee)
        add_recipient(g, NULL, holder.user, holder.schedule, ret);
    else if (acker != NULL)
        add_person(acker, ret);
    if (at->to_acker)
        return;
    add_step_targets(g, team, &p->steps[step < p->steps_n ? step : p->steps_n - 1], 0, ret);
}

bool targets_policy_includes(const struct global *g, const struct team *team, struct str target)
{
    struct target_list targets = {0};
    bool any = false;

    for (size_t step = 0; step < team->policy->steps_n; step++)
        add_step_targets(g, team, &team->policy->steps[step], 0, &targets);
    VEC_EACH (&targets, const struct resolved_target, t)
        any |= str_eq(t->text, target);
    target_list_clear(&targets);
    return any;
}

size_t targets_first_step_without(const struct global *g, const struct team *team, struct str user)
{
    for (size_t step = 0; user.n > 0 && step < team->policy->steps_n; step++) {
        struct target_list targets = {0};
        bool names_others = false;

        add_step_targets(g, team, &team->policy->steps[step], 0, &targets);
        VEC_EACH (&targets, const struct resolved_target, t)
            names_others |= t->person == NULL || !str_eq(t->person->user.name, user);
        target_list_clear(&targets);
        if (names_others)
            return step;
    }
    return 0;
}

/* ---- changes of owner ---- */

static bool was_reached(const struct incident *i, const struct notified_receiver *r)
{
    return r->accepted && !deliveries_target_failed(i, str_from(r->name));
}

bool targets_any_reached(const struct incident *i)
{
    VEC_EACH (&i->notified, const struct notified_receiver, r) {
        if (was_reached(i, r))
            return true;
    }
    return false;
}

/* Returns whether the step immediately pages a target that has not been paged in this lap. If
 * `accepted` is true, a target that was paged but not reached also counts. */
static bool step_has_new_target(const struct global *g, const struct incident *i,
                                const struct team *team, size_t step, bool accepted)
{
    struct target_list targets = target_list_for(g, i);
    bool any = false;

    add_step_targets(g, team, &team->policy->steps[step], 0, &targets);
    VEC_EACH (&targets, const struct resolved_target, t) {
        const struct notified_receiver *before = notified_find(&i->notified, t->text);

        any |= t->after_ms == 0 && (before == NULL || (accepted && !was_reached(i, before)));
    }
    target_list_clear(&targets);
    return any;
}

bool targets_new_owner_needs_restart(const struct global *g, const struct incident *i)
{
    const struct policy *p = i->team->policy;
    bool whole = i->at.phase > 0 || i->at.round > i->at.first_round;
    size_t taken = whole ? p->steps_n : escalate_step_index(g, i, &i->at) + 1;

    for (size_t step = 0; step < taken && step < p->steps_n; step++) {
        if (step_has_new_target(g, i, i->team, step, false))
            return true;
    }
    /* The root team's policy repeats without limit, so an incident that comes from the root team
     * may already have run more rounds than the new owner's policy allows. */
    return i->at.step < 0 || (i->at.phase == 0 && i->team->parent != NULL &&
                              i->at.round - i->at.first_round > p->repeat);
}

bool targets_owner_changed(const struct incident *i, const struct position *at)
{
    return i->at.step < 0 && at->lap == i->at.lap && i->notified.n > 0;
}

size_t targets_first_step(const struct global *g, const struct incident *i, const struct team *team)
{
    size_t step = 0;

    while (step + 1 < team->policy->steps_n && !step_has_new_target(g, i, team, step, true))
        step++;
    return step;
}

/* ---- creating and removing a step's marks ---- */

/* Adds a mark for the target, and returns it or NULL if the list is full. If a mark from an earlier
 * step is still pending, it keeps its due time, unless the new rule has no delay. */
static struct mark *add_target_mark(const struct global *g, struct incident *i,
                                    const struct resolved_target *t, const char *step_reason)
{
    char text[REASON_MAX];
    const char *reason = reason_of(t, step_reason, text);
    struct mark *m = mark_find(i, t->text, str_from(reason));

    if (m == NULL) {
        m = mark_add(i, t->text, reason, true);
        if (m != NULL && t->after_ms > 0) {
            m->due_mono_ms = node_now(g).mono_ms + t->after_ms;
            m->due_wall_ms = node_now(g).wall_ms + t->after_ms;
        }
    } else if (t->after_ms == 0) {
        m->due_mono_ms = m->due_wall_ms = 0;
    }
    return m;
}

int64_t mark_due_mono(const struct global *g, struct mark *m)
{
    /* The mark came from another node or from the database, so it has only a wall time. */
    if (m->due_wall_ms != 0 && m->due_mono_ms == 0)
        m->due_mono_ms =
            node_now(g).mono_ms +
            max_i64(0, min_i64(m->due_wall_ms - node_now(g).wall_ms, USER_AFTER_MS_MAX));
    return m->due_mono_ms;
}

static unsigned reminder_number(const char *reason)
{
    const char *at = strstr(reason, REMINDER_SUFFIX);
    uint64_t n = 0;

    return at != NULL && str_to_u64(str_from(at + strlen(REMINDER_SUFFIX)), &n) ? (unsigned)n : 0;
}

static bool is_due(const struct global *g, struct mark *m)
{
    return !m->failed && mark_due_mono(g, m) <= node_now(g).mono_ms;
}

bool marks_may_await_digest(const struct global *g, const struct incident *i)
{
    VEC_EACH (&i->marks, struct mark, m) {
        if (!m->done && is_due(g, m) && !is_responder_reason(m->reason) &&
            target_gets_digests(node_config(g), str_from(m->target)))
            return true;
    }
    return false;
}

/* Returns whether the page was due when its step or request began, and was not skipped. */
static bool begins_step(const struct mark *m)
{
    static const char *const later[] = {"severity", "threshold"};

    for (size_t n = 0; n < ARRAY_SIZE(later); n++) {
        if (str_starts(str_from(m->reason), str_from(later[n])))
            return false;
    }
    return m->due_wall_ms == 0 && (!m->failed || m->tried_after_ms > 0);
}

static bool is_untried(const struct mark *m)
{
    return m->tried_after_ms == 0 && !m->done && !m->failed;
}

bool marks_step_is_untried(const struct incident *i)
{
    bool any = false;

    VEC_EACH (&i->marks, const struct mark, m) {
        if (is_responder_reason(m->reason) || !begins_step(m))
            continue;
        if (!is_untried(m) || !m->own)
            return false;
        any = true;
    }
    return any;
}

bool mark_awaits_first_try(const struct global *g, const struct mark *m)
{
    return is_untried(m) && (m->own || target_gets_digests(node_config(g), str_from(m->target)));
}

int64_t mark_time_offset_ms(const struct global *g, const struct incident *i, const struct mark *m)
{
    int64_t age_ms = node_now(g).mono_ms - i->step_mono_ms;

    return is_responder_reason(m->reason) ? node_now(g).wall_ms - i->step_wall_ms - age_ms : 0;
}

int64_t marks_first_try_ms(const struct global *g, const struct incident *i, bool of_assignee,
                           int64_t from_ms)
{
    int64_t ret = from_ms;
    bool any = false;

    /* A successor's page counts only if it has replaced all pages of the step. */
    VEC_EACH (&i->marks, const struct mark, m)
        any |= begins_step(m) && !is_responder_reason(m->reason) &&
               strcmp(m->reason, "shift_change") != 0;

    VEC_EACH (&i->marks, const struct mark, m) {
        const struct incident_action *request =
            of_assignee ? responder_request(i, m->reason) : NULL;

        if (!begins_step(m) || (any && strcmp(m->reason, "shift_change") == 0) ||
            (is_responder_reason(m->reason) &&
             (request == NULL || !action_is(request, ACTION_REASSIGNED))))
            continue;
        any = true;
        if (m->tried_after_ms > 1)
            ret = max_i64(ret, m->tried_after_ms - mark_time_offset_ms(g, i, m));
        else if (mark_awaits_first_try(g, m))
            ret = max_i64(ret, node_now(g).mono_ms - i->step_mono_ms);
    }
    /* No page can be sent while the incident is resolved. */
    return min_i64(ret, max_i64(from_ms, i->reopened_mono_ms - i->step_mono_ms) +
                            DIGEST_INTERVAL_MS + TAKEOVER_MS);
}

/* Returns whether `b` is a later reminder of the same page as `a`. */
static bool is_later_reminder(const struct mark *a, const struct mark *b)
{
    const char *end = strstr(a->reason, REMINDER_SUFFIX);
    size_t n = end != NULL ? (size_t)(end - a->reason) : strlen(a->reason);

    return strcmp(a->target, b->target) == 0 && strncmp(a->reason, b->reason, n) == 0 &&
           strncmp(b->reason + n, REMINDER_SUFFIX, strlen(REMINDER_SUFFIX)) == 0 &&
           reminder_number(b->reason) > reminder_number(a->reason);
}

static bool is_superseded(const struct global *g, struct incident *i, struct mark *m)
{
    if (m->done || !is_due(g, m))
        return false;
    VEC_EACH (&i->marks, struct mark, later) {
        if (is_later_reminder(m, later) && is_due(g, later))
            return true;
    }
    return false;
}

/* A superseded reminder is removed instead of being marked as done, because other nodes would take
 * "done" to mean that a page was accepted. */
void marks_prune_reminders(const struct global *g, struct incident *i)
{
    for (size_t n = i->marks.n; n-- > 0;) {
        struct mark *m = &i->marks.v[n];

        for (size_t k = 0; k < i->marks.n && m->failed; k++) {
            struct mark *later = &i->marks.v[k];

            later->failed = later->failed || (!later->done && is_later_reminder(m, later));
        }
        if (is_superseded(g, i, m))
            mark_remove(i, n);
    }
}

void marks_leave_step(const struct global *g, struct incident *i, bool policy_continues)
{
    for (size_t n = i->marks.n; n-- > 0;) {
        struct mark *m = &i->marks.v[n];
        const struct person *p;

        (void)target_receiver(node_config(g), str_from(m->target), &p);
        if (responder_waits(i, m->reason) ||
            (!m->done && !m->failed &&
             (is_responder_reason(m->reason) ||
              (policy_continues && (p != NULL || !m->own ||
                                    target_gets_digests(node_config(g), str_from(m->target))))))) {
            m->tried_after_ms = m->tried_after_ms > 0;
            /* Like a delayed rule, a page of an earlier step does not start the next delay. */
            if (m->due_wall_ms == 0 && !is_responder_reason(m->reason))
                m->due_wall_ms = i->step_wall_ms;
        } else {
            mark_remove(i, n);
        }
    }
}

/* A wait gives an alert time to resolve. It counts as an empty step after a reassignment, and for
 * an alarm or a manual incident, which must page someone now. */
static bool only_waits(const struct global *g, const struct incident *i, const char *reason)
{
    const struct policy *p = escalate_policy(g, i, i->at.phase);

    return !i->at.to_acker && (size_t)i->at.step < p->steps_n && p->steps[i->at.step].wait &&
           strcmp(reason, "owner") != 0 && i->system == NULL;
}

/* Removes an unsent page for a shift change that the step's own page would repeat. */
static void drop_redundant(const struct global *g, struct incident *i,
                           const struct resolved_target *t)
{
    for (size_t n = i->marks.n; n-- > 0;) {
        const struct mark *m = &i->marks.v[n];
        struct str reason = str_from(m->reason);

        if (is_untried(m) && m->own && str_eq_c(t->text, m->target) &&
            m->due_mono_ms == (t->after_ms > 0 ? node_now(g).mono_ms + t->after_ms : 0) &&
            str_starts(reason, STR("shift_change")))
            mark_remove(i, n);
    }
}

void targets_bind(const struct global *g, struct incident *i, const char *reason,
                  bool owner_changed)
{
    struct target_list targets = target_list_for(g, i);

    resolve_position(g, i, &i->at, &targets);
    VEC_EACH (&targets, const struct resolved_target, t) {
        const struct notified_receiver *before =
            owner_changed ? notified_find(&i->notified, t->text) : NULL;
        struct mark *m;

        drop_redundant(g, i, t);
        m = add_target_mark(g, i, t, reason);
        if (m != NULL && before != NULL) {
            m->done = was_reached(i, before);
            m->maybe_sent = !m->done;
        }
        notified_add(&i->notified, t->text, false);
    }
    i->empty_steps = targets.n == 0 && !only_waits(g, i, reason) ? i->empty_steps + 1 : 0;
    target_list_clear(&targets);
}

void targets_bind_person(const struct global *g, struct incident *i, const struct person *p,
                         const char *reason)
{
    struct target_list targets = target_list_for(g, i);

    add_person(p, &targets);
    VEC_EACH (&targets, const struct resolved_target, t) {
        (void)add_target_mark(g, i, t, reason);
        notified_add(&i->notified, t->text, false);
    }
    target_list_clear(&targets);
}

bool notified_has_user(const struct notified *t, struct str user)
{
    VEC_EACH (t, const struct notified_receiver, r) {
        if (str_eq(target_user(r->name), user))
            return true;
    }
    return false;
}

static bool was_named(const struct incident *i, const struct person *p)
{
    return notified_has_user(&i->notified, p->user.name) ||
           (i->restart.lap == i->at.lap && str_eq_c(p->user.name, i->restart.skip));
}

const struct person *targets_find_successor(const struct global *g, const struct incident *i)
{
    struct target_list targets = target_list_for(g, i);
    const struct person *found = NULL;

    for (unsigned phase = 0; phase <= i->at.phase; phase++) {
        const struct team *team = escalate_team(g, i, phase);

        for (size_t n = 0; n < team->policy->steps_n &&
                           (phase < i->at.phase || n <= escalate_step_index(g, i, &i->at));
             n++)
            add_step_targets(g, team, &team->policy->steps[n], 0, &targets);
    }
    VEC_EACH (&targets, const struct resolved_target, t) {
        if (found == NULL && t->person != NULL && !was_named(i, t->person))
            found = t->person;
    }
    target_list_clear(&targets);
    return found;
}

bool target_suits_low_urgency(const struct global_config *c, struct str target)
{
    const struct target_list low = {.rules = RULES_LOW_URGENCY};
    const struct person *p;
    const struct receiver *r = target_receiver(c, target, &p);
    bool is_excluded = false;

    for (size_t n = 0; p != NULL && n < p->rules_n; n++) {
        if (p->rules[n].receiver != r)
            continue;
        if (rule_applies(&low, p, n))
            return true;
        is_excluded = true;
    }
    return !is_excluded;
}

bool target_is_only_for_low_urgency(const struct global_config *c, struct str target)
{
    const struct person *p;
    const struct receiver *r = target_receiver(c, target, &p);
    bool any = false;

    for (size_t n = 0; p != NULL && n < p->rules_n; n++) {
        if (p->rules[n].receiver == r && !p->rules[n].low_urgency)
            return false;
        any |= p->rules[n].receiver == r;
    }
    return any;
}

bool targets_exist(const struct global_config *c, const char *target_kind, struct str name)
{
    if (strcmp(target_kind, "user") == 0)
        return global_config_find_user(c, name) != NULL;
    if (strcmp(target_kind, "schedule") == 0)
        return global_config_find_schedule(c, name) != NULL;
    return strcmp(target_kind, "team") == 0 && global_config_find_team(c, name) != NULL;
}

static void resolve_request(const struct global *g, const char *target_kind, struct str name,
                            struct target_list *ret)
{
    const struct global_config *c = node_config(g);

    if (!targets_exist(c, target_kind,
                       name)) /* The name may be missing from this node's configuration. */
        return;
    if (strcmp(target_kind, "team") == 0) {
        const struct team *team = global_config_find_team(c, name);

        add_step_targets(g, team, policy_first_recipients(team->policy), 0, ret);
    } else {
        add_recipient(g, NULL, global_config_find_user(c, name),
                      strcmp(target_kind, "schedule") == 0 ? global_config_find_schedule(c, name)
                                                           : NULL,
                      ret);
    }
}

bool targets_replace(const struct global *g, struct incident *i, struct str gone, struct str reason)
{
    /* Copy the mark, because adding marks may move the array. Its strings stay valid. */
    struct mark was = *mark_find(i, gone, reason);
    struct target_list targets = target_list_for(g, i);
    const struct incident_action *request = responder_request(i, was.reason);
    bool any = false;

    if (request != NULL)
        resolve_request(g, request->target_kind, str_from(request->name), &targets);
    else
        resolve_position(g, i, &i->at, &targets);
    VEC_EACH (&targets, const struct resolved_target, t) {
        struct mark *m = mark_find(i, t->text, reason) == NULL &&
                                 mark_find(i, t->text, STR("shift_change")) == NULL
                             ? add_target_mark(g, i, t, was.reason)
                             : NULL;

        if (m == NULL)
            continue;
        m->maybe_sent = was.maybe_sent;
        notified_add(&i->notified, t->text, false);
        any = true;
    }
    target_list_clear(&targets);
    return any;
}

bool targets_request_includes(const struct global *g, const char *target_kind, struct str name,
                              struct str target)
{
    struct target_list targets = {0};
    bool any = false;

    resolve_request(g, target_kind, name, &targets);
    VEC_EACH (&targets, const struct resolved_target, t)
        any |= str_eq(t->text, target);
    target_list_clear(&targets);
    return any;
}

bool targets_bind_request(const struct global *g, struct incident *i, const char *target_kind,
                          struct str name, const char *reason, bool own)
{
    struct target_list targets = target_list_for(g, i);
    bool any;

    resolve_request(g, target_kind, name, &targets);
    any = targets.n > 0;
    VEC_EACH (&targets, const struct resolved_target, t) {
        char text[REASON_MAX];
        struct mark *m;

        if (mark_find(i, t->text, str_from(reason_of(t, reason, text))) != NULL)
            continue;
        m = add_target_mark(g, i, t, reason);
        if (m != NULL)
            m->own = own;
        notified_add(&i->notified, t->text, false);
    }
    target_list_clear(&targets);
    return any;
}

void targets_page_again(const struct global *g, struct incident *i, const char *reason,
                        const char *reason_again)
{
    struct target_list targets = target_list_for(g, i);
    struct position at = i->at;

    /* An assignee has taken the place of the step's recipients. */
    if (escalate_assignment(i) != NULL && incident_has_assignee(g, i))
        at.to_acker = at.to_assignee = true;
    else if (at.to_acker && !at.to_assignee && !incident_has_ack(i))
        return; /* The first step is about to follow. */
    resolve_position(g, i, &at, &targets);
    VEC_EACH (&targets, const struct resolved_target, t) {
        bool had_one = mark_find(i, t->text, str_from(reason)) != NULL;

        if (t->person != NULL && !was_named(i, t->person)) /* This is the user's first page. */
            (void)add_target_mark(g, i, t, reason);
        else if (t->after_ms == 0 && t->reminder == 0)
            (void)mark_add(i, t->text, had_one ? reason_again : reason, true);
    }
    target_list_clear(&targets);
}

/* ---- API output ---- */

void targets_put(struct json_writer *w, const char *key, const struct global *g,
                 const struct incident *i, const struct position *at)
{
    struct target_list targets = target_list_for(g, i);

    resolve_position(g, i, at, &targets);
    json_key_array(w, key);
    VEC_EACH (&targets, const struct resolved_target, t) {
        const struct resolved_target *first = targets.v;

        while (t->person != NULL ? first->person != t->person : !str_eq(first->text, t->text))
            first++;
        if (first == t) /* List each recipient once, even if several roles resolve to them. */
            json_add_str(w, t->person != NULL ? t->person->user.name : t->text);
    }
    json_close_array(w);
    target_list_clear(&targets);
}

/* Converts the targets, and clears them. */
static struct planned_pages plan(struct target_list targets, struct arena *a)
{
    struct planned_pages pages = {.n = 0};

    pages.v = ARENA_ARRAY(a, struct planned_page, targets.n + 1);
    for (size_t n = 0; n < targets.n && pages.n < INCIDENT_MARKS_MAX; n++) {
        const struct resolved_target *t = &targets.v[n], *first = targets.v;
        struct str target = arena_str(a, t->text),
                   user = t->person != NULL ? t->person->user.name : STR_EMPTY;

        while (first->reminder != t->reminder || !str_eq(first->text, t->text))
            first++;
        if (first == t) /* Several roles can resolve to the same target, which is paged once. */
            pages.v[pages.n++] = (struct planned_page){
                .user = user, .receiver = str_sub(target, user.n > 0 ? user.n + 1 : 0, target.n)};
    }
    target_list_clear(&targets);
    return pages;
}

struct planned_pages targets_plan(const struct global *g, const struct incident *i,
                                  const struct position *at, struct arena *a)
{
    struct target_list targets = target_list_for(g, i);

    resolve_position(g, i, at, &targets);
    return plan(targets, a);
}

struct planned_pages targets_plan_first(const struct global *g, const struct team *team,
                                        struct arena *a)
{
    struct target_list targets = {.rules = RULES_HIGH_URGENCY};

    for (size_t step = 0; step < team->policy->steps_n && targets.n == 0; step++)
        add_step_targets(g, team, &team->policy->steps[step], 0, &targets);
    return plan(targets, a);
}

struct planned_pages targets_plan_request(const struct global *g, const struct incident *i,
                                          const char *target_kind, struct str name, struct arena *a)
{
    struct target_list targets = target_list_for(g, i);

    resolve_request(g, target_kind, name, &targets);
    return plan(targets, a);
}
