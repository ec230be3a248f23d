#include "global/core/paging/answers.h"

#include "common/base/vec.h"
#include "global/core/node/node.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/sites/reported_alerts.h"

#define FIRED_AGAIN "resolved and fired again"

static const struct sent_page *latest_page(const struct incident *i, struct str user)
{
    const struct sent_page *latest = NULL;

    VEC_EACH (&i->paged, struct sent_page *, p) {
        if (!str_eq(target_user((*p)->target), user))
            continue;
        if (latest == NULL || (*p)->sent_wall_ms == 0 ||
            (latest->sent_wall_ms != 0 && (*p)->sent_wall_ms >= latest->sent_wall_ms))
            latest = *p;
    }
    return latest;
}

/* Returns whether this node knows the result of each attempt. The provider has rejected them all,
 * or the page was canceled, which records it as sent. */
static bool has_known_result(const struct global *g, const struct incident *i, const struct mark *m)
{
    bool any = false;

    for (struct page *p = NULL; (p = mark_next_page(i, m, p)) != NULL;) {
        if (attempt_may_have_arrived(&p->outgoing.attempt))
            return false;
        any = true;
    }
    if (m->own)
        return !(any && m->maybe_sent);
    /* The page became due only after this node had taken over. */
    return any && !m->maybe_sent && m->tried_after_ms == 0 &&
           m->due_mono_ms > i->step_received_mono_ms && i->system == NULL &&
           pager_role(g, i) == PAGER_SELF && !pager_may_have_missed_claim(g, i, m->due_mono_ms);
}

/* Returns whether a page may have arrived although its provider has not confirmed it. */
static bool has_unconfirmed_page(const struct global *g, const struct incident *i, struct str user)
{
    VEC_EACH (&i->marks, struct mark, m) {
        if (!m->done && !m->failed &&
            (m->tried_after_ms > 0 ||
             (!m->own && !target_gets_digests(node_config(g), str_from(m->target)))) &&
            str_eq(target_user(m->target), user) && mark_due_mono(g, m) <= node_now(g).mono_ms &&
            !has_known_result(g, i, m))
            return true;
    }
    return false;
}

/* Both the order of events and the clocks must show that the page is older, because either can be
 * wrong at a node that did not send it. */
static const char *change_since(const struct global *g, const struct incident *i,
                                const struct sent_page *p)
{
    int64_t firing_ms = node_now(g).mono_ms - i->reopened_mono_ms + i->reopen_backlog_ms;

    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (action_is(d, ACTION_REASSIGNED) && p->owner < i->owner.n &&
            d->at_wall_ms >= p->sent_wall_ms)
            return "was reassigned";
    }
    if (p->before_reopen_n == p->page_count && p->sent_wall_ms < node_now(g).wall_ms - firing_ms)
        return FIRED_AGAIN;
    return NULL;
}

struct answer_scope answer_scope(const struct global *g, const struct incident *i, struct str user)
{
    struct str recipient = incident_has_paged(i, user) ? user : STR_EMPTY;
    const struct sent_page *p = latest_page(i, recipient);

    if (p == NULL || has_unconfirmed_page(g, i, recipient))
        return (struct answer_scope){.outdated = NULL};
    return (struct answer_scope){.outdated = change_since(g, i, p),
                                 .seen_wall_ms = p->sent_wall_ms};
}

const char *answer_to_digest_outdated(const struct global *g, const struct incident *i,
                                      struct str user, int64_t sent_wall_ms)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (m->s.first_seen_wall_ms <= sent_wall_ms)
            return answer_scope(g, i, user).outdated;
    }
    return sent_wall_ms != 0 && i->begun_mono_ms != 0 && i->begun_mono_ms == i->reopened_mono_ms &&
                   node_now(g).mono_ms - i->reopened_mono_ms < node_now(g).wall_ms - sent_wall_ms
               ? FIRED_AGAIN
               : answer_scope(g, i, user).outdated;
}
