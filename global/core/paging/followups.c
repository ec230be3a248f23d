#include "global/core/paging/followups.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "common/core/escalation/followup.h"
#include "common/core/integrations/notice_alerts.h"
#include "common/core/integrations/page_address.h"
#include "common/core/metrics/metrics.h"
#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/node/outboxes.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/open_service_pages.h"
#include "global/core/paging/page_content.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/reopen_pages.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/replication/cluster.h"
#include "global/core/sites/paging_duty.h"
#include "global/core/sites/streams.h"

#include <assert.h>
#include <stdio.h>

#define COMPONENT "paged"
/* How long a follow-up is retried with the page's former service key, which may have been
 * revoked. */
#define FORMER_KEY_MS MS_PER_MIN

struct paged_message {
    struct incident *incident;
    struct paged *to;
    enum notice_event event; /* The event that this follow-up reports. */
    uint64_t pages_n;        /* The recipient's page count at the last try. */
    int64_t due_mono_ms;
    /* The send to the page's former service key has finished, so the current key is next
     * (page_address.h). */
    bool to_current_key;
    struct outbox_message outgoing;
};

struct paged_state {
    struct {
        uint64_t told[NOTICE_REOPENED + 1], given_up, forgotten;
    } counts;
};

struct paged_state *paged_state_new(void)
{
    return xcalloc(1, sizeof(struct paged_state));
}

void paged_state_free(struct global *g)
{
    free(node_followups(g));
}

static struct outbox *outbox(const struct global *g)
{
    return outbox_of(g, &followup_kind);
}

static struct paged_message *message_of(struct outbox_message *outgoing)
{
    return CONTAINER_OF(outgoing, struct paged_message, outgoing);
}

/* ---- the list of sent pages ---- */

static struct paged *new_paged(struct str target, struct str entry, struct str key)
{
    struct paged *p = xcalloc(1, sizeof(*p));

    p->target = xstrndup(target.p, target.n);
    p->entry = xstrndup(entry.p, entry.n);
    (void)snprintf(p->key, sizeof(p->key), STR_FMT, STR_ARG(key));
    return p;
}

static void free_paged(struct paged *p)
{
    assert(p->message == NULL);
    free(p->target);
    free(p->entry);
    free(p->address);
    free(p);
}

void paged_clear(struct paged_list *l)
{
    VEC_EACH (l, struct paged *, p)
        free_paged(*p);
    VEC_CLEAR(l);
}

static struct paged *find(const struct paged_list *l, const char *target, const char *entry,
                          const char *key)
{
    VEC_EACH (l, struct paged *, it) {
        struct paged *p = *it;

        if (strcmp(p->target, target) == 0 && strcmp(p->entry, entry) == 0 &&
            strcmp(p->key, key) == 0)
            return p;
    }
    return NULL;
}

static void free_message(struct global *g, struct paged_message *m, struct out *out)
{
    outbox_remove(outbox(g), &m->outgoing, out);
    m->to->message = NULL;
    free(m);
}

void paged_drop(struct global *g, struct incident *i, struct out *out)
{
    VEC_EACH (&i->paged, struct paged *, p) {
        if ((*p)->message != NULL)
            free_message(g, (*p)->message, out);
    }
}

/* Evicts the oldest record whose page is already closed, or the oldest record if all are open. */
static void make_room(struct global *g, struct incident *i, struct out *out)
{
    size_t at = 0;

    while (at < i->paged.n && i->paged.v[at]->heard <= NOTICE_ACKNOWLEDGED)
        at++;
    if (at == i->paged.n) {
        at = 0;
        node_followups(g)->counts.forgotten++;
        OUT_LOG(out, LOG_WARN, COMPONENT, "too many were paged: one will not hear of the end",
                KV("incident", incident_id(i)), KV("target", str_from(i->paged.v[0]->target)));
    }
    if (i->paged.v[at]->message != NULL)
        free_message(g, i->paged.v[at]->message, out);
    free_paged(i->paged.v[at]);
    VEC_REMOVE(&i->paged, at);
}

static struct paged *add(struct global *g, struct incident *i, struct str target,
                         const struct receiver_integration *to, struct str key, struct out *out)
{
    const char *name = arena_str(out_arena(out), target).p;
    const char *entry = arena_fmt(out_arena(out), "%s[%zu]", to->integration->name, to->index).p;
    const char *kept = to->integration->keeps_pages ? arena_str(out_arena(out), key).p : "";
    struct paged *p = find(&i->paged, name, entry, kept);

    if (p == NULL) {
        if (i->paged.n >= PAGED_MAX)
            make_room(g, i, out);
        p = new_paged(str_from(name), str_from(entry), str_from(kept));
        *VEC_PUSH(&i->paged) = p;
    }
    (void)snprintf(p->by, sizeof(p->by), "%s", node_name(g));
    p->n++;
    p->owner = i->owner.n;
    p->heard = NOTICE_PAGE;
    incident_changed(g, i);
    return p;
}

void paged_add(struct global *g, struct incident *i, struct str target,
               const struct receiver_integration *to, struct str key, struct out *out)
{
    (void)add(g, i, target, to, key, out);
}

void paged_add_sent(struct global *g, const struct page *page, struct out *out)
{
    struct str key = page->outgoing.call.continues_open_page ? page->outgoing.call.notice->page->key
                                                             : str_from(page->dedup_key);
    struct paged *p =
        add(g, page->incident, str_from(page->target), page->outgoing.attempt.to, key, out);

    if (!page->outgoing.call.continues_open_page)
        open_page_begin(g, page, p);
}

/* ---- serialization and merging ---- */

/* Writes one record as a JSON array: [target, integration, node, page count, last follow-up, owner,
 * key, reopened_n, open_until_s, level, address, triggered_wall_ms]. Trailing zeros and empty
 * strings are omitted, so that the mirror fits into one packet. */
static void write_one(struct json_writer *w, const struct paged *p, bool for_mirror)
{
    bool address = for_mirror ? open_page_address_is_encrypted(p) : p->address != NULL;
    bool from_address = address || p->triggered_wall_ms > 0;
    bool from_open = p->open_until_s > 0 || from_address;
    bool from_reopened = p->reopened_n > 0 || from_open;
    bool from_key = p->key[0] != '\0' || from_reopened;
    bool from_owner = p->owner > 0 || from_key;

    json_open_array(w);
    json_add_str(w, str_from(p->target));
    json_add_str(w, str_from(p->entry));
    json_add_str(w, str_from(p->by));
    json_add_u64(w, p->n);
    if (p->heard > 0 || from_owner)
        json_add_u64(w, p->heard);
    if (from_owner)
        json_add_u64(w, p->owner);
    if (from_key)
        json_add_str(w, str_from(p->key));
    if (from_reopened)
        json_add_u64(w, p->reopened_n);
    if (from_open) {
        json_add_u64(w, p->open_until_s);
        json_add_u64(w, p->level);
    }
    if (from_address)
        json_add_str(w, address ? str_from(p->address) : STR_EMPTY);
    if (p->triggered_wall_ms > 0)
        json_add_u64(w, (uint64_t)p->triggered_wall_ms);
    json_close_array(w);
}

void paged_write(struct json_writer *w, const struct paged_list *l, bool for_mirror)
{
    if (l->n == 0)
        return;
    json_key_array(w, "paged");
    VEC_EACH (l, struct paged *, p)
        write_one(w, *p, for_mirror);
    json_close_array(w);
}

static struct str text_at(const struct json_view *list, size_t i, size_t max)
{
    return i < list->n && list->v[i].kind == JSON_STRING ? str_sub(list->v[i].text, 0, max)
                                                         : STR_EMPTY;
}

static uint64_t number_at(const struct json_view *list, size_t i)
{
    uint64_t v;

    return i < list->n && json_view_u64(&list->v[i], &v) ? v : 0;
}

void paged_read(const struct json_view *list, struct paged_list *ret)
{
    JSON_VIEW_EACH (list, it) {
        struct str target, entry, by, address;
        struct paged *p;

        if (ret->n >= PAGED_MAX || !json_view_is(it, JSON_ARRAY))
            continue;
        target = text_at(it, 0, SIZE_MAX);
        entry = text_at(it, 1, SIZE_MAX);
        by = text_at(it, 2, IDENTITY_NAME_MAX);
        if (target.n == 0 || entry.n == 0 || number_at(it, 4) > NOTICE_RESOLVED)
            continue;
        p = new_paged(target, entry, text_at(it, 6, DEDUP_KEY_N));
        memcpy(p->by, by.p, by.n);
        p->n = number_at(it, 3);
        p->heard = (unsigned)number_at(it, 4);
        p->owner = number_at(it, 5);
        p->reopened_n = number_at(it, 7);
        p->open_until_s = number_at(it, 8) & INT64_MAX;
        p->level = number_at(it, 9);
        address = text_at(it, 10, (size_t)2 * PAGE_ADDRESS_MAX);
        p->address = address.n > 0 ? xstrndup(address.p, address.n) : NULL;
        p->triggered_wall_ms = (int64_t)(number_at(it, 11) & INT64_MAX);
        *VEC_PUSH(ret) = p;
    }
}

/* For each page, the record with the higher page count wins. If the counts are equal, the record
 * with the later follow-up in enum notice_event wins. */
bool paged_merge(struct incident *i, const struct paged_list *said)
{
    bool news = false;

    VEC_EACH (said, struct paged *, it) {
        const struct paged *theirs = *it;
        struct paged *p = find(&i->paged, theirs->target, theirs->entry, theirs->key);

        if (p != NULL && theirs->reopened_n > p->reopened_n) {
            p->reopened_n = theirs->reopened_n;
            news = true;
        }
        if (p != NULL && theirs->triggered_wall_ms > p->triggered_wall_ms) {
            p->triggered_wall_ms = theirs->triggered_wall_ms;
            news = true;
        }
        if (p != NULL && (theirs->n < p->n || (theirs->n == p->n && theirs->heard <= p->heard)))
            continue;
        if (p == NULL) {
            if (i->paged.n >= PAGED_MAX)
                continue;
            p = new_paged(str_from(theirs->target), str_from(theirs->entry), str_from(theirs->key));
            p->reopened_n = theirs->reopened_n;
            p->triggered_wall_ms = theirs->triggered_wall_ms;
            *VEC_PUSH(&i->paged) = p;
        }
        memcpy(p->by, theirs->by, sizeof(p->by));
        if (theirs->n > p->n) {
            /* Older releases do not send these fields, so copy them only for a newer page. */
            p->open_until_s = theirs->open_until_s;
            p->level = theirs->level;
        }
        if (theirs->address != NULL && (p->address == NULL || theirs->n > p->n)) {
            free(p->address);
            p->address = xstrdup(theirs->address);
        }
        p->n = theirs->n;
        p->owner = theirs->owner;
        p->heard = theirs->heard;
        news = true;
    }
    return news;
}

/* ---- deciding which follow-up is due ---- */

bool paged_is_replaced(const struct incident *i, const struct paged *p)
{
    bool later = false;

    VEC_EACH (&i->paged, struct paged *, it) {
        const struct paged *q = *it;

        if (later && strcmp(q->target, p->target) == 0 && strcmp(q->entry, p->entry) == 0)
            return true;
        later |= q == p;
    }
    return false;
}

static int64_t acked_mono_ms(const struct incident *i)
{
    int64_t last = 0;

    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked)
            last = max_i64(last, a->at_mono_ms);
    }
    return last;
}

/* Returns whether the recipient gave the latest acknowledgement and so does not need to be notified
 * of it. Always returns false for a service that keeps the page open, because the service must be
 * updated. */
static bool has_acked_last(const struct incident *i, const struct paged *p)
{
    size_t user_n = str_find_char(str_from(p->target), '/');
    const struct ack *last = NULL;

    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && (last == NULL || a->at_mono_ms >= last->at_mono_ms))
            last = a;
    }
    return last != NULL && p->key[0] == '\0' && user_n < strlen(p->target) &&
           str_eq_c(str_sub(str_from(p->target), 0, user_n), last->user);
}

/* Returns whether the recipient is still responsible for the incident after a reassignment. */
static bool has_it_still(const struct global *g, const struct incident *i, const struct paged *p)
{
    struct str user = str_sub(str_from(p->target), 0, str_find_char(str_from(p->target), '/'));

    return i->owner.user[0] != '\0' ? str_eq_c(user, i->owner.user)
                                    : targets_name(g, i->team, str_from(p->target));
}

static struct followup owed(const struct global *g, const struct incident *i, const struct paged *p)
{
    int64_t reopened_mono_ms;

    if (i->past)
        return (struct followup){.event = NOTICE_PAGE};
    reopened_mono_ms = firing_again_notice_mono(g, i, p);
    return followup_next(&(struct followup_state){
        .last_sent = p->heard,
        .replaced = p->key[0] != '\0' && paged_is_replaced(i, p),
        .reassigned = i->owner.n > p->owner && !has_it_still(g, i, p),
        .resolved = i->resolved,
        .resolved_mono_ms = i->resolved_mono_ms,
        .forced = i->forced,
        .flapping = i->resolved && incident_is_flapping(i),
        .wants_resolved = i->resolved && paged_wants_resolved(g, p),
        .reopen_window_ms = node_config(g)->reopen_window_ms,
        .acknowledged =
            incident_acked(i) && !responder_is_called(i, p->target) && !has_acked_last(i, p),
        .acknowledged_mono_ms = acked_mono_ms(i),
        .reopened = reopened_mono_ms != TIME_NEVER,
        .reopened_mono_ms = reopened_mono_ms});
}

static bool is_ours(const struct global *g, const struct paged *p)
{
    return strcmp(p->by, node_name(g)) == 0;
}

static bool is_first_of_the_living(const struct global *g, const struct incident *i)
{
    uint64_t own = rendezvous_weight(str_from(node_name(g)), incident_id(i));

    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && global_peer_alive(g, name) &&
            rendezvous_weight(name, incident_id(i)) > own)
            return false;
    }
    return true;
}

/* Returns whether any site of the incident has given its paging duty to a node other than
 * `node`. */
static bool has_lost_duty(const struct global *g, const struct incident *i, struct str node)
{
    VEC_EACH (&i->sites, char *const, name) {
        const struct site *site = site_find(g, str_from(*name));
        struct str holder = site != NULL ? duty_holder(g, site) : STR_EMPTY;

        if (holder.n > 0 && !str_eq(holder, node))
            return true;
    }
    return false;
}

/* Returns the earliest time at which this node may send the follow-up. The node that sent the page
 * goes first. After startup, a node waits for DUTY_LEASE_MS, so that the other nodes can report the
 * follow-ups that they sent while it was down. */
static int64_t turn_mono_ms(const struct global *g, const struct incident *i, const struct paged *p,
                            int64_t due_mono_ms)
{
    struct str by = str_from(p->by);

    if (node_config(g)->nodes_n > 1 || i->recovered)
        due_mono_ms = max_i64(due_mono_ms, node_context(g)->started_mono_ms + DUTY_LEASE_MS);
    if (is_ours(g, p))
        return due_mono_ms;
    if (global_peer_alive(g, by) || !is_first_of_the_living(g, i))
        return max_i64(due_mono_ms, node_now(g).mono_ms) + PAGED_TAKEOVER_MS;
    if (global_node_gone(g, by) || has_lost_duty(g, i, by))
        return due_mono_ms + TAKEOVER_MS;
    return due_mono_ms + PAGED_TAKEOVER_MS;
}

/* Returns when to check the follow-up again. It is checked periodically, because this node's turn
 * comes sooner if the node that sent the page fails, and no event reports that failure. */
static int64_t wake_mono_ms(const struct global *g, const struct paged_message *m)
{
    int64_t recheck_mono_ms = max_i64(m->due_mono_ms, node_now(g).mono_ms) + TAKEOVER_MS;

    return min_i64(turn_mono_ms(g, m->incident, m->to, m->due_mono_ms), recheck_mono_ms);
}

/* Records that the recipient's page is open again. A service such as PagerDuty has opened a new
 * alert, so it still needs a separate follow-up for any acknowledgement. The page count is
 * incremented, because paged_merge would otherwise prefer another node's record that still shows
 * the page as resolved. */
static void note_reopened(const struct global *g, const struct incident *i, struct paged *p)
{
    (void)snprintf(p->by, sizeof(p->by), "%s", node_name(g));
    p->reopened_n = p->n++;
    p->heard = followup_after_reopened(incident_acked(i), p->key[0] != '\0');
    open_page_resume(g, i, p, 0);
}

static const char *cause_of(const struct global *g, const struct paged_message *m)
{
    if (!is_ours(g, m->to))
        return "takeover";
    return (node_context(g)->crashed || m->incident->recovered) &&
                   m->due_mono_ms <= node_context(g)->started_mono_ms
               ? "restart"
               : "";
}

static bool is_outdated(const struct paged_message *m, struct followup o)
{
    return o.event != m->event ||
           (m->outgoing.attempt.tries == 0 && o.due_mono_ms < m->due_mono_ms);
}

/* Cancels an outdated follow-up. If an attempt got no response, the follow-up may have arrived
 * anyway, so the record is updated as if the service had closed or reopened its alert. */
static void withdraw(struct global *g, struct paged_message *m, enum notice_event next,
                     struct out *out)
{
    struct paged *p = m->to;

    if (attempt_may_have_arrived(&m->outgoing.attempt) && m->event == NOTICE_RESOLVED &&
        !notice_event_closes(next)) {
        p->heard = m->event;
        incident_changed(g, m->incident);
    } else if (attempt_may_have_arrived(&m->outgoing.attempt) && m->event == NOTICE_REOPENED) {
        note_reopened(g, m->incident, p);
        incident_changed(g, m->incident);
    }
    free_message(g, m, out);
}

void paged_review(struct global *g, struct incident *i, struct out *out)
{
    if (!node_context(g)->started)
        return;
    firing_again_review(g, i, out);
    VEC_EACH (&i->paged, struct paged *, it) {
        struct paged *p = *it;
        struct followup o = owed(g, i, p);

        if (p->message != NULL && outbox_is_in_flight(&p->message->outgoing))
            continue; /* Wait for the response before changing this follow-up. */
        if (p->message != NULL && is_outdated(p->message, o)) {
            withdraw(g, p->message, o.event, out);
            o = owed(g, i, p);
        }
        if (o.event == NOTICE_PAGE || p->message != NULL)
            continue;
        p->message = xcalloc(1, sizeof(*p->message));
        *p->message = (struct paged_message){
            .incident = i, .to = p, .event = o.event, .due_mono_ms = o.due_mono_ms};
        outbox_add(outbox(g), &p->message->outgoing, incident_id(i));
        p->message->outgoing.attempt.repeats = true;
        p->message->outgoing.duplicate_cause = cause_of(g, p->message);
        outbox_schedule(outbox(g), &p->message->outgoing,
                        max_i64(node_now(g).mono_ms, wake_mono_ms(g, p->message)));
    }
}

/* ---- sending follow-ups ---- */

/* Records the follow-up as finished and frees it, whether it was accepted, skipped or given up. */
static void done(struct global *g, struct paged_message *m, struct out *out)
{
    struct incident *i = m->incident;

    if (m->event == NOTICE_REOPENED)
        note_reopened(g, i, m->to);
    /* The follow-up does not count if a page was sent since the last try, because that page may
     * have reopened the service's alert. */
    else if (m->to->key[0] == '\0' || m->to->n == m->pages_n)
        m->to->heard = m->event;
    free_message(g, m, out);
    incident_changed(g, i); /* Triggers a review, which schedules the next follow-up. */
}

static void accepted(struct global *g, struct paged_message *m, struct out *out)
{
    struct str what = str_from(notice_event_name(m->event));

    node_followups(g)->counts.told[m->event]++;
    OUT_LOG(out, LOG_INFO, COMPONENT, "those who were paged have been told",
            KV("incident", incident_id(m->incident)), KV("target", str_from(m->to->target)),
            KV("what", what), KV("possible_duplicate", m->outgoing.duplicate_cause));
    if (m->event != NOTICE_REPLACED)
        incident_add_entry(
            g, m->incident, out, "told", str_from(m->to->target),
            arena_fmt(out_arena(out), STR_FMT "%s%s", STR_ARG(what),
                      m->outgoing.duplicate_cause[0] != '\0' ? ", perhaps before: " : "",
                      m->outgoing.duplicate_cause));
    done(g, m, out);
}

static void give_up(struct global *g, struct paged_message *m, struct str why, struct out *out)
{
    node_followups(g)->counts.given_up++;
    incident_add_entry(
        g, m->incident, out, "not told", str_from(m->to->target),
        arena_fmt(out_arena(out), "%s: " STR_FMT, notice_event_name(m->event), STR_ARG(why)));
    done(g, m, out);
}

static bool goes_to_former_key(const struct paged_message *m)
{
    return m->outgoing.call.to_former_key && !m->to_current_key;
}

static bool is_expired(void *g UNUSED, const struct outbox_message *outgoing, struct now now)
{
    return now.mono_ms - outgoing->first_try_mono_ms >
           (goes_to_former_key(message_of(unconst(outgoing))) ? FORMER_KEY_MS : PAGED_LAST_MS);
}

/* Reviews the incident, because the follow-up may have become outdated while it was in flight. */
static void on_retrying(void *g, struct outbox_message *outgoing, struct out *out)
{
    paged_review(g, message_of(outgoing)->incident, out);
}

static void on_finished(void *g, struct outbox_message *outgoing, enum attempt_state result,
                        struct now now, struct out *out)
{
    struct paged_message *m = message_of(outgoing);

    if (goes_to_former_key(m)) {
        m->to_current_key = true;
        /* Lets withdraw() know that the follow-up has arrived under the former key. */
        m->outgoing.attempt.maybe_delivered |= result == ATTEMPT_ACCEPTED;
        outbox_schedule(outbox(g), outgoing, now.mono_ms);
        paged_review(g, m->incident, out);
    } else if (result == ATTEMPT_ACCEPTED) {
        accepted(g, m, out);
    } else {
        attempt_log_lost(&outbox(g)->attempts, &m->outgoing.attempt,
                         "message to those who were paged given up", now, out);
        give_up(g, m, str_from(m->outgoing.attempt.error), out);
    }
}

const struct receiver_integration *paged_integration(const struct global *g, const struct paged *p)
{
    const struct receiver *r = target_receiver(node_config(g), str_from(p->target), NULL);

    for (size_t n = 0; r != NULL && n < r->n; n++) {
        char entry[64];

        (void)snprintf(entry, sizeof(entry), "%s[%zu]", r->v[n].integration->name, r->v[n].index);
        if (strcmp(entry, p->entry) == 0)
            return &r->v[n];
    }
    return NULL;
}

bool paged_wants_resolved(const struct global *g, const struct paged *p)
{
    const struct receiver_integration *to = paged_integration(g, p);

    return to != NULL && notice_is_wanted(to, NOTICE_RESOLVED);
}

bool paged_await_end(const struct global *g, const struct paged_list *l)
{
    VEC_EACH (l, struct paged *, p) {
        if ((*p)->heard <= NOTICE_ACKNOWLEDGED && paged_wants_resolved(g, *p))
            return true;
    }
    return false;
}

static const struct notice *build(void *g, struct outbox_message *outgoing, struct now now UNUSED,
                                  struct out *out UNUSED)
{
    const struct paged_message *m = message_of(outgoing);

    return paged_notice(g, m->incident, m->to, m->event, m->outgoing.duplicate_cause,
                        m->to_current_key, m->outgoing.call.arena);
}

static int64_t prepare(void *g, struct outbox_message *outgoing, struct now now, struct out *out)
{
    struct paged_message *m = message_of(outgoing);
    int64_t at = turn_mono_ms(g, m->incident, m->to, m->due_mono_ms);
    const struct receiver_integration *to = paged_integration(g, m->to);

    m->pages_n = m->to->n;
    /* Call firing_again_may_notify before checking `at`, because it may page the current step
     * again, and that page must not wait for this node's turn to send follow-ups. */
    if (node_context(g)->stopping ||
        (m->event == NOTICE_REOPENED && !firing_again_may_notify(g, m->incident, m->to, out)) ||
        at > now.mono_ms)
        return max_i64(wake_mono_ms(g, m), now.mono_ms + MS_PER_S);
    if (to == NULL) {
        give_up(g, m, STR("the receiver is gone"), out);
        return TIME_NEVER;
    }
    if (!notice_is_wanted(to, m->event)) {
        done(g, m, out);
        return TIME_NEVER;
    }
    outbox_bind(outbox(g), outgoing, node_config(g), str_from(m->to->target), to, out_arena(out));
    return now.mono_ms;
}

static void write_metrics(const void *g, struct metrics *m)
{
    const struct paged_state *s = node_followups(g);

    metrics_family(m, "tocsin_global_paged_told_total", "counter",
                   "Messages that those who were paged have got since, by what has become of it.");
    for (enum notice_event e = NOTICE_ACKNOWLEDGED; e <= NOTICE_REOPENED; e++)
        metrics_u64(m, "tocsin_global_paged_told_total",
                    &(struct metric_label){"event", str_from(notice_event_name(e))}, 1,
                    s->counts.told[e]);
    metrics_counter(m, "tocsin_global_paged_not_told_total",
                    "Such messages that were refused, or that nobody took within an hour.",
                    s->counts.given_up);
    metrics_counter(m, "tocsin_global_paged_forgotten_total",
                    "Pages of an incident beyond the number that it remembers.",
                    s->counts.forgotten);
}

const struct outbox_kind followup_kind = {.component = COMPONENT,
                                          .about_key = "incident",
                                          .prepare = prepare,
                                          .build = build,
                                          .is_expired = is_expired,
                                          .retrying = on_retrying,
                                          .finished = on_finished,
                                          .metrics = write_metrics};
