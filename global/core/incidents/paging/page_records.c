#include "global/core/incidents/paging/page_records.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"

/* ---- the pages of this process ---- */

static bool is_last_try(const struct page *p, const struct message_fact *m)
{
    return m->clock == p->message_clock && m->sent_wall_ms == p->sent.at_wall_ms &&
           strcmp(m->recipient, p->target) == 0;
}

/* Returns 0 unless the page's last try has certainly failed. A series is named after its first
 * failure, with a number that JSON represents exactly. */
static uint64_t retry_series(const struct page *p)
{
    VEC_EACH (&p->incident->facts.messages, const struct message_fact, m) {
        if (!m->failed || !is_last_try(p, m))
            continue;
        uint64_t id = hash_mix(str_hash(str_from(m->recipient)),
                               hash_mix(m->clock, (uint64_t)m->sent_wall_ms));

        return m->retry_series != 0 ? m->retry_series : (id >> 16) + 1;
    }
    return 0;
}

void page_record_try(struct global *g, struct page *p, struct str key)
{
    struct awaited_result awaited = {.integration = (unsigned)p->integration};
    uint64_t series = retry_series(p);

    page_record_result(g, p, MESSAGE_UNCONFIRMED);
    p->sent = timeline_reserve(g, p->incident);
    awaited.order_ms = p->sent.order_ms;
    str_copy(awaited.node, sizeof(awaited.node), str_from(node_name(g)));
    p->message_clock = named_record_message(g, p->incident, p->target, key, &awaited, series);
    /* This change may be throttled, because the result usually follows within a second. */
    incident_alerts_changed(g, p->incident);
}

void page_record_result(struct global *g, struct page *p, enum message_result result)
{
    VEC_EACH (&p->incident->facts.messages, const struct message_fact, m) {
        if (!is_last_try(p, m))
            continue;
        if (result == MESSAGE_FAILED)
            named_record_failure(g, p->incident, m);
        else
            message_facts_finish(&p->incident->facts.messages, m, result);
        incident_alerts_changed(g, p->incident);
    }
}

void page_record_unconfirmed(struct global *g, struct page *p, struct out *out)
{
    page_record_result(g, p, MESSAGE_UNCONFIRMED);
    if (!p->is_abandoned)
        incident_add_entry_at(g, p->incident, out, ENTRY_PAGE_UNCONFIRMED, str_from(p->target),
                              str_from(p->reason.text), p->sent);
    sent_pages_add_own(g, p, out);
}

/* ---- the pages of a failed process ---- */

static bool is_from_this_node(const struct global *g, const struct message_fact *m)
{
    return strcmp(m->awaited->node, node_name(g)) == 0;
}

static bool has_lost_sender(const struct global *g, const struct incident *i,
                            const struct message_fact *m)
{
    const struct page *p;

    if (!is_from_this_node(g, m))
        return global_node_gone(g, str_from(m->awaited->node));
    TAILQ_FOREACH (p, &i->pages, link) {
        if (is_last_try(p, m))
            return false;
    }
    return true;
}

static bool will_be_retried(const struct global *g, const struct incident *i,
                            const struct message_fact *m)
{
    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (strcmp(page->target, m->recipient) == 0 && page_is_owed(g, i, page))
            return true;
    }
    return false;
}

/* The record names the failed sender, so all nodes add the same one, and only one of them takes
 * over its follow-ups. It evicts no other record, which could then be added again. */
static void adopt(struct global *g, struct incident *i, const struct message_fact *m,
                  struct out *out)
{
    const struct receiver *r = target_receiver(node_config(g), str_from(m->recipient), NULL);
    const struct sent_page_fact sent = {
        .target = m->recipient, .by = m->awaited->node, .sent_wall_ms = m->sent_wall_ms};
    const struct receiver_integration *to;

    if (r == NULL || m->awaited->integration >= r->n || i->facts.paged.n >= SENT_PAGES_MAX)
        return;
    to = &r->v[m->awaited->integration];
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        /* The follow-ups to a later page serve this page too. */
        if (strcmp((*p)->target, m->recipient) == 0 && sent_page_integration(g, *p) == to &&
            (*p)->sent_wall_ms >= m->sent_wall_ms)
            return;
    }
    (void)sent_pages_add(g, i, sent, to, str_from(m->key), out);
}

void page_records_review(struct global *g, struct incident *i, struct out *out)
{
    if (!node_context(g)->started)
        return;
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (m->awaited == NULL || !has_lost_sender(g, i, m) || will_be_retried(g, i, m))
            continue;
        adopt(g, i, m, out);
        /* A node that seems to be gone may still get the result, so only the sender ends the wait.
         */
        if (!is_from_this_node(g, m))
            continue;
        incident_add_entry_at(g, i, out, ENTRY_PAGE_UNCONFIRMED, str_from(m->recipient), STR_EMPTY,
                              (struct timeline_place){m->sent_wall_ms, m->awaited->order_ms});
        message_facts_finish(&i->facts.messages, m, MESSAGE_UNCONFIRMED);
    }
}

bool page_record_is_adopted(const struct incident *i, const char *target)
{
    const struct message_fact *latest = NULL;

    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (strcmp(m->recipient, target) == 0)
            latest = m;
    }
    if (latest == NULL || latest->awaited == NULL)
        return false;
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if (strcmp((*p)->target, target) == 0 && (*p)->sent_wall_ms == latest->sent_wall_ms)
            return true;
    }
    return false;
}
