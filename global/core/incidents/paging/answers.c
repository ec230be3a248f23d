#include "global/core/incidents/paging/answers.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/paging/targets.h"

#define FIRED_AGAIN "resolved and fired again"
#define REASSIGNED "was reassigned"

bool incident_accepts_answers(const struct global *g, const struct incident *i)
{
    return !i->facts.resolved ||
           (incident_is_in_gap(g, i) && !sent_pages_show_resolved(&i->facts.paged));
}

/* ---- finding the message ---- */

/* Of several matches, the user's own message counts, and otherwise the earliest one. */
static const struct message_fact *quoted_message(const struct incident *i, struct message_ref ref)
{
    const struct message_fact *ret = NULL;

    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (m->sent_wall_ms - (ref.in_seconds ? m->sent_wall_ms % MS_PER_S : 0) !=
                ref.sent_wall_ms ||
            (ref.key.n > 0 && !str_eq_c(ref.key, m->key)))
            continue;
        if (str_eq(target_user(m->recipient), ref.user))
            return m;
        ret = ret != NULL ? ret : m;
    }
    return ret;
}

/* M3: returns whether an answer to either message would cover the same firings of the same run. */
static bool have_same_scope(const struct message_fact *a, const struct message_fact *b)
{
    return a->owner == b->owner && a->run == b->run && a->gaps == b->gaps &&
           firing_set_eq(&a->firings, &b->firings);
}

/* Returns whether the message only repeats an earlier one, as the reminder in a digest does. */
static bool is_repetition(const struct incident *i, const struct message_fact *m)
{
    for (const struct message_fact *o = i->facts.messages.v; o < m; o++) {
        if (!o->failed && strcmp(o->recipient, m->recipient) == 0 && have_same_scope(o, m))
            return true;
    }
    return false;
}

static bool is_recipient(const struct global *g, const char *target, struct message_ref ref)
{
    return str_eq(target_user(target), ref.user) &&
           (!ref.is_call || target_is_called(node_config(g), str_from(target)));
}

static bool matches_ref(const struct global *g, const struct message_fact *m,
                        struct message_ref ref)
{
    return ref.key.n > 0 ? str_eq_c(ref.key, m->key) : is_recipient(g, m->recipient, ref);
}

/* M3: an answer that quotes no time is for the latest matching message. */
static const struct message_fact *latest_message(const struct global *g, const struct incident *i,
                                                 struct message_ref ref)
{
    const struct message_fact *ret = NULL;

    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        /* A failed message, such as a missed call, counts only if no other message has arrived. */
        if (m->failed && ret != NULL && !ret->failed)
            continue;
        if (!matches_ref(g, m, ref))
            continue;
        /* A repetition does not replace a message that named more firings. */
        if (ret != NULL && ret->firings.listed.n > m->firings.listed.n && is_repetition(i, m))
            continue;
        ret = m;
    }
    return ret;
}

static bool has_fact(const struct incident *i, const struct sent_page *p)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (strcmp(m->recipient, p->target) == 0 && m->sent_wall_ms >= p->sent_wall_ms)
            return true;
    }
    return false;
}

static bool may_have_left(const struct global *g, const struct step_page *page)
{
    /* Without a known attempt, the page may still be waiting for its digest. */
    if (page->tried_after_ms <= 0 && target_gets_digests(node_config(g), str_from(page->target)))
        return false;
    return page->due_mono_ms <= node_now(g).mono_ms;
}

/* Returns when the user's latest page without a Message fact left, or 0. The fact may have been
 * compacted, or its node may not have replicated it. */
static int64_t unrecorded_page_wall_ms(const struct global *g, const struct incident *i,
                                       struct message_ref ref)
{
    int64_t ret = 0;

    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if (is_recipient(g, (*p)->target, ref) && !has_fact(i, *p))
            ret = max_i64(ret, (*p)->sent_wall_ms != 0 ? (*p)->sent_wall_ms : node_now(g).wall_ms);
    }
    VEC_EACH (&i->facts.step_pages, struct step_page, page) {
        bool is_pending_elsewhere = !page->done && !page->failed && !page->own;

        if (is_pending_elsewhere && is_recipient(g, page->target, ref) && may_have_left(g, page))
            ret = max_i64(ret, max_i64(i->facts.shared.step_wall_ms, page->due_wall_ms));
    }
    return ret;
}

/* ---- deciding whether the answer applies ---- */

static struct answer_scope scope_of_fact(const struct incident *i, const struct message_fact *m)
{
    struct answer_scope ret = {.message = m, .sent_wall_ms = m->sent_wall_ms};

    if (m->owner < i->facts.shared.owner.n &&
        (i->facts.shared.owner.run > 0 || i->facts.shared.owner.user[0] != '\0'))
        ret.outdated = REASSIGNED;
    else if (message_has_ended(i, m))
        ret.outdated = FIRED_AGAIN;
    return ret;
}

static struct answer_scope scope_of_time(const struct incident *i, int64_t earliest_wall_ms,
                                         int64_t precision_ms)
{
    int64_t sent_wall_ms = earliest_wall_ms + precision_ms;
    struct answer_scope ret = {.sent_wall_ms = sent_wall_ms, .rounded_up_ms = precision_ms};

    if (facts_gaps_before(&i->facts, sent_wall_ms) < i->facts.shared.ends.notified)
        ret.outdated = FIRED_AGAIN;
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (action_is(d, ACTION_REASSIGNED) && d->at_wall_ms > sent_wall_ms)
            ret.outdated = REASSIGNED;
    }
    return ret;
}

struct answer_scope answer_scope(const struct global *g, const struct incident *i,
                                 struct message_ref ref)
{
    const struct message_fact *m;
    int64_t unrecorded_ms;

    if (ref.sent_wall_ms != 0) {
        m = quoted_message(i, ref);
        return m != NULL ? scope_of_fact(i, m)
                         : scope_of_time(i, ref.sent_wall_ms, ref.in_seconds ? MS_PER_S : 0);
    }
    if (!facts_have_paged(&i->facts, ref.user))
        ref.user = STR_EMPTY;
    /* Without a record of the call, the user's latest message stands for it. */
    if (latest_message(g, i, ref) == NULL)
        ref.is_call = false;
    m = latest_message(g, i, ref);
    unrecorded_ms = ref.key.n == 0 ? unrecorded_page_wall_ms(g, i, ref) : 0;
    if (unrecorded_ms > (m != NULL ? m->sent_wall_ms : 0))
        return scope_of_time(i, unrecorded_ms, 0);
    return m != NULL ? scope_of_fact(i, m) : (struct answer_scope){.outdated = NULL};
}
