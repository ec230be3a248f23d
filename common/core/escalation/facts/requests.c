#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"

const char *action_kind_name(enum incident_action_kind kind)
{
    static const char *const names[ACTION_KINDS] = {
        [ACTION_NOTE] = "note",           [ACTION_ESCALATED] = "escalated",
        [ACTION_RESPONDER] = "responder", [ACTION_REASSIGNED] = "reassigned",
        [ACTION_ATTACHED] = "attached",   [ACTION_CAUSE] = "cause",
        [ACTION_UPDATE] = "update"};

    return names[kind];
}

bool action_is(const struct incident_action *d, enum incident_action_kind kind)
{
    return strcmp(d->what, action_kind_name(kind)) == 0;
}

bool action_is_update(const struct incident_action *d)
{
    return action_is(d, ACTION_UPDATE) || action_is(d, ACTION_CAUSE);
}

enum incident_action_kind action_kind(const struct incident_action *d)
{
    enum incident_action_kind k = 0;

    while (k < ACTION_KINDS && !action_is(d, k))
        k++;
    return k;
}

enum action_target action_target(const struct incident_action *d)
{
    if (strcmp(d->target_kind, "user") == 0)
        return NAMES_USER;
    if (strcmp(d->target_kind, "schedule") == 0)
        return NAMES_SCHEDULE;
    return strcmp(d->target_kind, "team") == 0 ? NAMES_TEAM : NAMES_NO_ONE;
}

/* ---- the list ---- */

const struct incident_action *action_find(const struct incident_facts *f, struct str id)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (str_eq_c(id, d->id))
            return d;
    }
    return NULL;
}

static int compare(const struct incident_action *a, const struct incident_action *b)
{
    return a->at_wall_ms != b->at_wall_ms ? (a->at_wall_ms > b->at_wall_ms ? 1 : -1)
                                          : strcmp(a->id, b->id);
}

static bool is_unsent_update(const struct incident_action *d)
{
    return action_is_update(d) && !d->announced;
}

/* Returns the index of the action to evict. It prefers the oldest action that pages no one, because
 * evicting a request for responders or a waiting update would also cancel its messages. An active
 * attachment always stays. */
static size_t eviction_index(const struct incident_facts *f)
{
    for (size_t n = 0; n < f->actions.n; n++) {
        if (f->actions.v[n].n == 0 && !f->actions.v[n].urgent &&
            !is_unsent_update(&f->actions.v[n]) && !action_is_attachment(f, &f->actions.v[n]))
            return n;
    }
    return action_is_attachment(f, &f->actions.v[0]) ? 1 : 0;
}

/* Inserts the action in time order. Returns false if it is already in the list, or if the list is
 * full and the action is too old to keep. */
static bool insert(struct incident_facts *f, const struct incident_action *d)
{
    size_t at = f->actions.n;

    if (action_find(f, str_from(d->id)) != NULL)
        return false;
    while (at > 0 && compare(&f->actions.v[at - 1], d) > 0)
        at--;
    if (f->actions.n >= INCIDENT_ACTIONS_MAX) {
        size_t victim = eviction_index(f);

        if (at <= victim && d->n == 0 && !is_unsent_update(d) && !action_is_attachment(f, d))
            return false;
        VEC_REMOVE(&f->actions, victim);
        at -= victim < at;
    }
    (void)VEC_PUSH(&f->actions);
    memmove(&f->actions.v[at + 1], &f->actions.v[at], (f->actions.n - 1 - at) * sizeof(*d));
    f->actions.v[at] = *d;
    return true;
}

static bool merge_flags(struct incident_facts *f, const struct incident_action *other)
{
    struct incident_action *d = unconst(action_find(f, str_from(other->id)));

    return d != NULL && RAISE(d->answered, other->answered) + RAISE(d->outranks, other->outranks) +
                                RAISE(d->begins_run, other->begins_run) +
                                RAISE(d->urgent, other->urgent) + RAISE(d->paged, other->paged) +
                                RAISE(d->announced, other->announced) +
                                RAISE(d->overdue, other->overdue) >
                            0;
}

bool facts_add_action(struct incident_facts *f, const struct incident_action *d)
{
    return insert(f, d) || merge_flags(f, d);
}

/* ---- open requests ---- */

bool action_is_open(const struct incident_facts *f, const struct incident_action *d)
{
    if ((d->n == 0 && !d->outranks) || d->answered || f->resolved)
        return false;
    VEC_EACH (&f->actions, const struct incident_action, later) {
        if (later->at_wall_ms > d->at_wall_ms && action_is(later, ACTION_REASSIGNED) &&
            !action_is(d, ACTION_RESPONDER))
            return false;
    }
    return true;
}

/* Returns whether another node began a run for new firings just as this request ended the answers.
 */
static bool is_overtaken_escalation(const struct incident_facts *f, const struct incident_action *d)
{
    if (!f->shared.at.follows_answer || d->at.run + 1 != f->shared.at.run)
        return false;
    return action_is(d, ACTION_ESCALATED) && action_is_open(f, d);
}

const struct incident_action *actions_step_override(const struct incident_facts *f)
{
    const struct incident_action *latest = NULL;

    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (d->at.run == f->shared.at.run && d->at.phase == f->shared.at.phase &&
            d->at.round == f->shared.at.round && d->at.step == f->shared.at.step &&
            (action_is(d, ACTION_ESCALATED) ||
             (action_is(d, ACTION_REASSIGNED) && action_target(d) != NAMES_TEAM)))
            latest = d;
        if (is_overtaken_escalation(f, d))
            latest = d;
    }
    return latest;
}

const struct incident_action *actions_last_request(const struct incident_facts *f)
{
    for (size_t n = f->actions.n; n-- > 0;) {
        if (f->actions.v[n].outranks)
            return &f->actions.v[n];
    }
    return NULL;
}

bool request_waits(const struct incident_facts *f, const struct incident_action *d)
{
    return d->n > 0 && action_is_open(f, d);
}

bool requests_wait(const struct incident_facts *f)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (request_waits(f, d))
            return true;
    }
    return false;
}

bool request_has_page(const struct incident_action *d, const struct reason *reason)
{
    return reason->kind == REASON_REQUEST && d->n > 0 && reason->number == d->n;
}

const struct incident_action *request_of_page(const struct incident_facts *f,
                                              const struct reason *reason)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (request_has_page(d, reason) && request_waits(f, d))
            return d;
    }
    return NULL;
}

bool request_is_done(const struct incident_facts *f, const struct reason *reason)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (request_has_page(d, reason))
            return request_of_page(f, reason) == NULL;
    }
    return false;
}

bool request_pages_user(const struct incident_facts *f, const struct incident_action *d,
                        struct str user)
{
    if (action_target(d) == NAMES_USER)
        return str_eq_c(user, d->name);
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        struct str target = str_from(page->target);

        if (request_has_page(d, &page->reason) &&
            str_eq(str_sub(target, 0, str_find_char(target, '/')), user))
            return true;
    }
    return false;
}

bool requests_await_user(const struct incident_facts *f, struct str user)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (request_waits(f, d) && request_pages_user(f, d, user))
            return true;
    }
    return false;
}

bool requests_await_target(const struct incident_facts *f, const char *target)
{
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (strcmp(page->target, target) == 0 && request_of_page(f, &page->reason) != NULL)
            return true;
    }
    return false;
}

/* `d->acks` joins the first ACTION_ACK_ID_N characters of each ID. */
bool request_knew_answer(const struct incident_action *d, const struct ack *a)
{
    for (const char *at = d->acks; strlen(at) >= ACTION_ACK_ID_N; at += ACTION_ACK_ID_N) {
        if (strncmp(at, a->id, ACTION_ACK_ID_N) == 0)
            return true;
    }
    return false;
}

/* These times form a logical clock, because a node never dates an answer before a request that it
 * knows. */
bool request_missed_answer(const struct incident_action *d, const struct ack *a)
{
    return a->at_wall_ms < d->at_wall_ms && !request_knew_answer(d, a);
}
