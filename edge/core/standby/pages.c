#include "edge/core/standby/pages.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "common/core/integrations/message_helpers.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/model/user_copy.h"
#include "common/core/notify/digest.h"
#include "common/core/page_text/page_wording.h"
#include "edge/core/alerts/alert_sites.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/decision.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/page_records.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/standby_internal.h"

#include <stdio.h>

#define COMPONENT "standby"
/* Maximum number of alerts listed in a page. Further alerts are only counted. */
#define ALERTS_MAX 30

struct standby_page {
    struct standby_incident *incident;
    struct standby_recipient to; /* Borrows from outgoing.config and `arena`. */
    struct arena *arena;         /* NULL for a fixed recipient. */
    uint64_t step;               /* The value of standby_record.steps for the page's step. */
    unsigned extra;              /* The number of an extra page to the first step, or 0. */
    bool was_held;               /* The page has had to wait for a digest or a rate limit. */
    struct now sent_at;          /* When the page was last sent. */
    int64_t code_wall_ms;        /* The time in the reply code of the last try, or 0. */
    bool has_fired_again;        /* The page follows a resolved notification. */
    bool is_withdrawn;           /* The page only waits for the result of its request. */
    struct page_record *record;  /* The last try if the page may have arrived, or NULL. */
    struct outbox_message outgoing;
    TAILQ_ENTRY(standby_page) link;
};

static struct standby_page *page_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct standby_page, outgoing);
}

/* Returns the fact that records the page's outcome, or NULL if its step is not the current step. */
static struct step_page *step_page_of(const struct standby_incident *i, uint64_t step,
                                      const struct standby_recipient *r)
{
    VEC_EACH (&i->facts.step_pages, struct step_page, step_page) {
        if (step == i->r.steps && str_eq_c(r->target, step_page->target))
            return step_page;
    }
    return NULL;
}

static void record_try(struct standby_page *p, struct now now)
{
    struct step_page *step_page = step_page_of(p->incident, p->step, &p->to);
    int64_t after_ms = now.mono_ms - p->incident->began_mono_ms;

    p->sent_at = now;
    /* The record omits a short wait, and all edges must count the delay from the same time. */
    if (step_page != NULL && p->extra == 0)
        facts_page_tried(step_page, after_ms > STANDBY_PROPAGATION_MS ? after_ms : 0);
}

/* A receiver's page has failed once all its integrations have rejected it. */
static void record_outcome(const struct standby_page *p, enum page_failure failure)
{
    struct step_page *step_page = step_page_of(p->incident, p->step, &p->to);
    const struct standby_page *other;

    TAILQ_FOREACH (other, &p->incident->pages, link) {
        if (failure != FAILURE_NONE && other != p && other->step == p->step &&
            str_eq(other->to.target, p->to.target))
            return;
    }
    if (step_page != NULL && p->extra == 0)
        facts_page_finished(step_page, failure);
}

static void free_page(struct standby *s, struct standby_page *p, struct out *out)
{
    outbox_remove(&s->pages, &p->outgoing, out);
    TAILQ_REMOVE(&p->incident->pages, p, link);
    arena_free(p->arena);
    free(p);
}

/* If the page may have been delivered, it stays in the log, and its receiver gets follow-ups. */
static void finish_record(struct standby *s, struct standby_page *p, bool is_accepted,
                          struct out *out)
{
    if (p->record != NULL && (is_accepted || attempt_may_have_arrived(&p->outgoing.attempt)))
        standby_page_record_finish(s, p->incident, p->record, &p->outgoing, is_accepted, out);
    else
        standby_page_record_free(p->incident, p->record);
    p->record = NULL;
}

static void cancel_page(struct edge *e, struct standby_page *p, struct out *out)
{
    if (out != NULL && p->record != NULL) {
        finish_record(edge_standby(e), p, false, out);
        standby_store_incident(p->incident, out);
        standby_reconcile_soon(edge_standby(e), p->incident, p->sent_at);
    }
    free_page(edge_standby(e), p, out);
}

static bool is_in_digest(const struct standby_page *p)
{
    return outbox_is_in_flight(&p->outgoing) ? p->was_held || p->outgoing.digest_id != 0
                                             : p->was_held && p->outgoing.attempt.tries == 0;
}

static bool is_selected(const struct standby_page *p, enum standby_pages which)
{
    switch (which) {
    case PAGES_ALL:
        return true;
    case PAGES_UNSENT:
        return !outbox_is_in_flight(&p->outgoing);
    case PAGES_SUPERSEDED:
        return p->is_withdrawn || !is_in_digest(p);
    case PAGES_OF_STEP:
        return p->step == p->incident->r.steps;
    }
    return false;
}

void standby_drop_pages(struct edge *e, struct standby_incident *i, enum standby_pages which,
                        struct out *out)
{
    struct standby_page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (is_selected(p, which))
            cancel_page(e, p, out);
    }
}

void standby_withdraw_pages(struct edge *e, struct standby_incident *i, struct out *out)
{
    struct standby_page *p;

    TAILQ_FOREACH (p, &i->pages, link)
        p->is_withdrawn = true;
    standby_drop_pages(e, i, PAGES_UNSENT, out);
}

void standby_mark_step_split(struct standby_incident *i)
{
    struct standby_page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        if (p->step == i->r.steps && p->outgoing.duplicate_cause[0] == '\0')
            p->outgoing.duplicate_cause = "dc_split";
    }
}

bool standby_step_has_pages(const struct standby_incident *i)
{
    const struct standby_page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        if (p->step == i->r.steps)
            return true;
    }
    return false;
}

bool standby_target_has_page(const struct standby_incident *i, const char *target)
{
    const struct standby_page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        if (str_eq_c(p->to.target, target))
            return true;
    }
    return false;
}

enum digest_group standby_digest_group(const struct standby_recipient *r,
                                       const struct receiver_integration *to)
{
    return integration_sends_digests(to, r->user.n > 0) ? DIGEST_GROUP_HIGH : DIGEST_GROUP_NONE;
}

/* Drops the unsent pages of earlier steps that a new page to the same receiver replaces. */
static void drop_replaced(struct edge *e, struct standby_incident *i,
                          const struct standby_recipient *r, struct out *out)
{
    struct standby_page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (p->step != i->r.steps && str_eq(p->to.target, r->target) &&
            !outbox_is_in_flight(&p->outgoing))
            cancel_page(e, p, out);
    }
}

static struct standby_page *make_page(struct edge *e, struct standby *s, struct standby_incident *i,
                                      const struct standby_recipient *r,
                                      const struct receiver_integration *to, struct now now,
                                      struct out *out)
{
    struct standby_page *p = xcalloc(1, sizeof(*p));

    p->incident = i;
    p->arena = r->person != NULL ? arena_new(512) : NULL;
    p->to = standby_recipient_copy(r, p->arena);
    p->step = i->r.steps;
    outbox_add(&s->pages, &p->outgoing, str_from(i->r.id));
    outbox_bind(&s->pages, &p->outgoing, edge_config(e), r->target, to, out_arena(out));
    p->outgoing.digest = standby_digest_group(r, to);
    p->outgoing.attempt.repeats = i->r.steps > 1;
    TAILQ_INSERT_TAIL(&i->pages, p, link);
    outbox_schedule(&s->pages, &p->outgoing,
                    outbox_await_commit(&s->pages, &p->outgoing, i->txn, now));
    return p;
}

static bool has_recipient(const struct standby_recipients *all, struct str target)
{
    VEC_EACH (all, const struct standby_recipient, r) {
        if (str_eq(r->target, target))
            return true;
    }
    return false;
}

static void page_recipient(struct edge *e, struct standby_incident *i,
                           const struct standby_recipient *r, const char *duplicate_cause,
                           struct now now, struct out *out)
{
    struct step_page *step_page = step_page_of(i, i->r.steps, r);

    drop_replaced(e, i, r, out);
    VEC_EACH (r->receiver, const struct receiver_integration, to) {
        struct standby_page *p;

        if (!standby_recipient_suits(r, to))
            continue;
        p = make_page(e, edge_standby(e), i, r, to, now, out);
        p->outgoing.duplicate_cause = duplicate_cause;
        p->has_fired_again = step_page != NULL && step_page->reason.kind == REASON_FIRED_AGAIN;
    }
    if (step_page != NULL && r->receiver->n == 0)
        facts_page_finished(step_page, FAILURE_REJECTED);
}

void standby_page_all(struct edge *e, struct standby_incident *i, const char *duplicate_cause,
                      struct now now, struct out *out)
{
    size_t step = (i->r.steps - 1) % edge_config(e)->federation->standby.steps_n;
    struct standby_recipients all = standby_recipients_from(e, step, now.wall_ms, out_arena(out));
    struct standby_recipients first = standby_recipients_from(e, 0, now.wall_ms, out_arena(out));

    VEC_EACH (&all, const struct standby_recipient, r)
        page_recipient(e, i, r, duplicate_cause, now, out);
    /* M2: a step that is only about unnamed firings also has pages for the first step. */
    VEC_EACH (&first, const struct standby_recipient, r) {
        if (step_page_of(i, i->r.steps, r) != NULL && !has_recipient(&all, r->target))
            page_recipient(e, i, r, duplicate_cause, now, out);
    }
}

void standby_page_first_step(struct edge *e, struct standby_incident *i,
                             const char *duplicate_cause, struct now now, struct out *out)
{
    struct standby_recipients all = standby_recipients_from(e, 0, now.wall_ms, out_arena(out));

    VEC_EACH (&all, const struct standby_recipient, r) {
        VEC_EACH (r->receiver, const struct receiver_integration, to) {
            struct standby_page *p;

            if (!standby_recipient_suits(r, to))
                continue;
            p = make_page(e, edge_standby(e), i, r, to, now, out);
            p->extra = i->facts.shared.new_alerts.rounds;
            p->outgoing.duplicate_cause = duplicate_cause;
        }
    }
}

/* ---- page content ---- */

struct notice_alert standby_notice_alert(const struct edge *e, const struct alert *from,
                                         struct arena *a)
{
    return (struct notice_alert){
        .labels = labels_copy(a, alert_labels(from, a)),
        .annotations = labels_copy(a, alert_annotations(from, a)),
        .starts_wall_ms = paging_starts_wall_ms(e, from),
        .ends_wall_ms = alert_fires_for_paging(from) ? WALL_ABSENT : paging_ends_wall_ms(e, from),
        .resolved = !alert_fires_for_paging(from),
        .generator_url = arena_str(a, alert_generator_url(from, a)),
        .fp = from->fp};
}

struct notice *standby_notice(const struct edge *e, const char *id, struct notice_page *page,
                              const struct notice_alert *v, size_t n, struct arena *a)
{
    struct label *group = ARENA_NEW(a, struct label);
    struct notice *ret = ARENA_NEW(a, struct notice);

    *group = (struct label){STR("alertname"),
                            n > 0 ? labels_get(v[0].labels, STR("alertname")) : page->title};
    *ret = (struct notice){.receiver = page->target,
                           .group_key = arena_fmt(a, "%s/%lu", id, page->generation),
                           .group_labels = {group, 1},
                           .alerts = v,
                           .alerts_n = n,
                           .common_labels = notice_common_labels(v, n, a),
                           .common_annotations = notice_common_annotations(v, n, a),
                           .resolved = notice_event_closes(page->event),
                           .external_url = edge_options(e)->external_url,
                           .reason = page->reason,
                           .page = page};
    return ret;
}

static size_t notice_alerts(const struct edge *e, const struct standby_incident *i, struct arena *a,
                            struct notice_alert *v, size_t *ret_left_out)
{
    size_t n = 0;

    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *alert = alerts_find(edge_alerts(e), *fp);

        if (alert == NULL || !alert_fires_for_paging(alert))
            continue;
        if (n == ALERTS_MAX)
            (*ret_left_out)++;
        else
            v[n++] = standby_notice_alert(e, alert, a);
    }
    return n;
}

/* The suppressed alerts get the room that the other alerts leave. */
static void add_suppressed(const struct edge *e, const struct standby_incident *i, struct notice *n,
                           struct arena *a)
{
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, ALERTS_MAX);

    n->suppressed = v;
    for (size_t k = 0; k < i->suppressed.n && n->alerts_n + n->suppressed_n < ALERTS_MAX; k++) {
        const struct alert *alert = alerts_find(edge_alerts(e), i->suppressed.v[k]);

        if (alert == NULL || !alert_fires_for_paging(alert))
            continue;
        v[n->suppressed_n] = standby_notice_alert(e, alert, a);
        v[n->suppressed_n++].suppressed = true;
    }
}

/* Returns the earliest start among the incident's first `n` firing alerts, or the time of the last
 * step if none of them is firing. */
static int64_t earliest_start_wall_ms(const struct edge *e, const struct standby_incident *i,
                                      size_t n)
{
    int64_t first = INT64_MAX;

    for (size_t k = 0; k < n; k++) {
        const struct alert *alert = alerts_find(edge_alerts(e), i->firing.v[k]);

        if (alert != NULL && alert_fires_for_paging(alert))
            first = min_i64(first, paging_starts_wall_ms(e, alert));
    }
    return first != INT64_MAX ? first : i->r.step_wall_ms;
}

/* The unanswered alerts come first. They are new if they started after an answered alert. */
static void set_new_alerts(const struct edge *e, const struct standby_incident *i,
                           struct notice_page *page)
{
    if (!i->seen.has_covered || i->seen.pageable >= i->firing.n)
        return;
    page->new_since_wall_ms = earliest_start_wall_ms(e, i, i->seen.pageable);
    if (page->new_since_wall_ms > page->opened_wall_ms)
        page->new_alerts = i->seen.pageable;
}

static struct notice_page *notice_page(const struct edge *e, const struct standby_page *p,
                                       struct arena *a)
{
    const struct standby_record *r = &p->incident->r;
    const struct edge_config *config = p->outgoing.config;
    size_t steps_n = config->federation->standby.steps_n;
    struct notice_page *ret = ARENA_NEW(a, struct notice_page);
    struct str_list sites = edge_alert_sites(e, p->incident->firing.v, p->incident->firing.n, a);
    struct str id = arena_str(a, str_from(standby_display_id(p->incident)));
    struct str text = arena_fmt(a, STR_FMT "|%lu|%lu|%s%.0u", STR_ARG(id), r->generation, p->step,
                                p->outgoing.attempt.entry.p, p->extra);
    char *key = arena_alloc_raw(a, 2 * SHA256_BYTES + 1);

    sha256_hex(text.p, text.n, key);
    *ret = (struct notice_page){
        .incident = id,
        .title = arena_str(a, str_from(p->incident->title)),
        .opened_wall_ms = earliest_start_wall_ms(e, p->incident, p->incident->firing.n),
        .generation = r->generation,
        .affected_sites = sites.v,
        .affected_sites_n = sites.n,
        .suppressed_alerts = p->incident->suppressed.n,
        .round = (unsigned)((p->step - 1) / steps_n),
        .step = (unsigned)((p->step - 1) % steps_n),
        .target = p->to.receiver->name,
        .reason = str_from(p->has_fired_again ? REASON_FIRING_AGAIN : "standby"),
        .dedup_key = {key, 32},
        .possible_duplicate = str_from(p->outgoing.duplicate_cause),
        .severity = STR("critical")};
    set_new_alerts(e, p->incident, ret);
    return ret;
}

void standby_set_listing(const struct edge *e, struct notice_page *page, const uint64_t *fps,
                         size_t n, struct arena *a)
{
    struct notice_alert v[WORDING_ALERTS];
    size_t found = 0;

    for (size_t k = 0; k < n && found < WORDING_ALERTS; k++) {
        const struct alert *alert = alerts_find(edge_alerts(e), fps[k]);

        if (alert != NULL)
            v[found++] = (struct notice_alert){.labels = alert_labels(alert, a),
                                               .annotations = alert_annotations(alert, a)};
    }
    page_set_listing(a, page, v, found, n);
}

struct str standby_detail(struct labels labels)
{
    return labels_get(labels, STR("service"));
}

/* Sets the page's team, severity and detail. The team comes from the global tier if it is known
 * there, and otherwise from the alerts' common labels. The severity comes from the common labels.
 */
static void set_team_and_severity(const struct edge *e, const struct standby_incident *i,
                                  struct labels common, struct notice_page *page, struct arena *a)
{
    struct str severity = labels_get(common, STR("severity"));

    page->team = arena_str(a, standby_global_summary(e, i->r.id).team);
    if (page->team.n == 0)
        page->team = labels_get(common, STR("team"));
    page->detail = standby_detail(common);
    if (severity.n > 0)
        page->severity = severity;
}

static const struct notice *notice_of(const struct edge *e, const struct standby_page *p,
                                      int64_t sent_wall_ms, struct now now, struct arena *a)
{
    struct notice_page *page = notice_page(e, p, a);
    const struct standby_incident *i = p->incident;
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, ALERTS_MAX);
    size_t left_out = 0;
    struct notice *n = standby_notice(e, i->r.id, page, v, notice_alerts(e, i, a, v, &left_out), a);

    n->user = p->to.person;
    n->reply = (struct notice_reply){.subject = str_from(i->r.id), .sent_wall_ms = sent_wall_ms};
    n->truncated_alerts = left_out;
    if (i->suppressed.n > 0)
        add_suppressed(e, i, n, a);
    set_team_and_severity(e, i, n->common_labels, page, a);
    page->url = standby_link_url(e, p->outgoing.config, p->to.user, "incidents", page->incident,
                                 sent_wall_ms, now, a);
    if (!p->has_fired_again)
        standby_followups_continue_page(i, &p->to, p->outgoing.attempt.to, now, page, a);
    return n;
}

static struct digest_entry digest_entry_of(const struct edge *e, const struct standby_page *p,
                                           struct arena *a)
{
    const struct standby_incident *i = p->incident;
    const struct alert *first =
        i->firing.n > 0 ? alerts_find(edge_alerts(e), i->firing.v[0]) : NULL;
    struct digest_entry ret = {.page = notice_page(e, p, a)};

    if (first != NULL) {
        ret.labels = labels_copy(a, alert_labels(first, a));
        ret.annotations = alert_annotations(first, a);
    }
    set_team_and_severity(e, i, ret.labels, ret.page, a);
    standby_set_listing(e, ret.page, i->firing.v, i->firing.n, a);
    /* Incidents that began on standby come first, then first steps, and then critical incidents. */
    ret.rank = 2 * ((p->step == 1) + 2 * !i->seen.has_global_incident) +
               str_eq_c(ret.page->severity, "critical");
    return ret;
}

static const struct sms_gateway *gateway_of(const struct standby_page *p)
{
    return sms_gateway_of(p->outgoing.attempt.to->integration, p->outgoing.attempt.to->config);
}

static void record_text(struct edge *e, const struct standby_page *p, int64_t sent_wall_ms,
                        struct out *out)
{
    struct standby_text text = {.sent_wall_ms = sent_wall_ms, .tried_wall_ms = p->sent_at.wall_ms};

    if (!sms_gateway_reports_delivery(gateway_of(p)) || p->step != p->incident->r.steps ||
        p->extra > 0)
        return;
    text.destination = standby_text_destination(p->to.target, p->outgoing.attempt.to);
    if (standby_texts_add(&p->incident->texts, &text))
        standby_incident_changed(edge_standby(e), p->incident, out);
}

static struct standby_message_ref message_ref(const struct standby_page *p, struct str digest,
                                              int64_t sent_wall_ms)
{
    struct standby_message_ref ret = {p->to.user.n > 0 ? p->to.user : p->to.target, digest,
                                      sent_wall_ms};

    /* Each text needs its own reply code, which only the retries of a page share. */
    if (gateway_of(p) != NULL)
        ret.shares_from_wall_ms =
            digest.n == 0 && p->code_wall_ms != 0 ? p->code_wall_ms : sent_wall_ms;
    return ret;
}

static const struct message_fact *last_message_to(const struct standby_incident *i,
                                                  struct str recipient)
{
    for (size_t n = i != NULL ? i->facts.messages.n : 0; n-- > 0;) {
        if (str_eq_c(recipient, i->facts.messages.v[n].recipient))
            return &i->facts.messages.v[n];
    }
    return NULL;
}

/* The digest is recorded before it is sent, so that its link works at every edge by the time the
 * recipient opens it. */
static const struct notice *build_digest(void *e, struct outbox_message *const *v, size_t n,
                                         struct arena *a, struct now now, struct out *out)
{
    struct digest_entry *entries = ARENA_ARRAY(out_arena(out), struct digest_entry, n);
    const struct standby_recipient *to = &page_of(v[0])->to;
    struct str receiver = arena_str(a, to->receiver->name);
    const struct notice recipient = {.receiver = receiver,
                                     .user = user_copy(a, to->person),
                                     .external_url = edge_options(e)->external_url};
    char none[] = "";
    struct standby_incident *first = standby_find(edge_standby(e), outbox_series_opener(v[0]));
    struct standby_page opener = {.incident = first, .to = *to, .step = 1, .outgoing = *v[0]};
    bool is_unanswered = first != NULL && first->seen.pageable > 0 &&
                         !answers_stop_run(&first->facts.shared) &&
                         first->reopened_mono_ms <= first->step_mono_ms;
    const struct notice *ret;
    struct notice_page *page;

    for (size_t k = 0; k < n; k++)
        entries[k] = digest_entry_of(e, page_of(v[k]), a);
    ret = digest_notice(entries, n, is_unanswered ? digest_entry_of(e, &opener, a).page : NULL,
                        &recipient, &page, a);
    page->target = receiver;
    page->url =
        standby_link_url(e, v[0]->config, to->user, "digests", page->incident, now.wall_ms, now, a);
    for (size_t k = 0; k < n + (page->digest->opener != NULL); k++) {
        struct standby_page *p = k < n ? page_of(v[k]) : &opener;
        const struct digest_record record = {.id = page->digest->id,
                                             .count = page->digest->count +
                                                      (page->digest->opener != NULL),
                                             .at_wall_ms = now.wall_ms,
                                             .target = unconst(to->target.p),
                                             .reason = none,
                                             .key = none};
        /* For the page that began the series, the digest names no new firings. */
        const struct message_fact *earlier =
            k < n ? NULL : last_message_to(first, message_ref(p, STR_EMPTY, 0).recipient);

        (void)standby_message_record(e, p->incident, message_ref(p, page->incident, now.wall_ms),
                                     earlier != NULL ? &earlier->firings : NULL, out);
        if (k < n) {
            record_try(p, now);
            record_text(e, p, now.wall_ms, out);
        }
        if (digest_records_add(&p->incident->digests, &record))
            standby_incident_changed(edge_standby(e), p->incident, out);
    }
    return ret;
}

/* ---- sending ---- */

/* Notifies the peers that the page is waiting, so that they do not take over the step. */
static void on_held(void *e, struct outbox_message *m, struct out *out)
{
    struct standby_page *p = page_of(m);
    struct standby_incident *i = p->incident;

    p->was_held = true;
    if (i->r.queued || p->step != i->r.steps)
        return;
    i->r.queued = true;
    standby_incident_changed(edge_standby(e), i, out);
}

static bool step_has_queued_page(const struct standby_incident *i)
{
    const struct standby_page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        if (p->step == i->r.steps && is_in_digest(p))
            return true;
    }
    return false;
}

/* The record shows the step as paged only when none of its pages is still queued, so that a peer
 * sends them if this edge stops. Its time then becomes the start of the step's delay (R9). */
static void update_step(struct edge *e, struct standby_incident *i, struct now now, struct out *out)
{
    bool is_accepted = false;
    struct standby_input of;
    int64_t sent_ms = i->began_mono_ms + decide_first_try_ms(standby_input(&of, e, i, now));

    standby_reconcile_soon(edge_standby(e), i, now);
    VEC_EACH (&i->facts.step_pages, const struct step_page, step_page)
        is_accepted |= step_page->done;
    if (i->r.paged || !is_accepted || step_has_queued_page(i)) {
        standby_store_incident(i, out);
        return;
    }
    i->r.paged = true;
    if (sent_ms - i->step_mono_ms > STANDBY_PROPAGATION_MS) {
        i->r.step_wall_ms = now.wall_ms - (now.mono_ms - sent_ms);
        i->step_mono_ms = sent_ms;
    }
    standby_incident_changed(edge_standby(e), i, out);
}

static void log_rejection(struct standby *s, const struct standby_page *p, struct now now)
{
    struct standby_sent_page x = {.at_wall_ms = now.wall_ms, .step = p->step, .rejected = true};

    (void)snprintf(x.id, sizeof(x.id), "%016lx", rand_u64(&s->rand));
    str_copy(x.receiver, sizeof(x.receiver), p->to.target);
    str_copy(x.shown_id, sizeof(x.shown_id), str_from(standby_display_id(p->incident)));
    standby_page_log_add(p->incident, &x);
}

static void on_sent(void *e, struct outbox_message *m, struct out *out)
{
    struct standby_page *p = page_of(m);

    standby_page_record_free(p->incident, p->record);
    p->record = standby_page_record_add(e, p->incident, &p->to, m, p->step, p->sent_at);
    standby_store_incident(p->incident, out);
}

static void on_finished(void *e, struct outbox_message *m, enum attempt_state result,
                        struct now now, struct out *out)
{
    struct standby *s = edge_standby(e);
    struct standby_page *p = page_of(m);
    struct standby_incident *i = p->incident;

    finish_record(s, p, result == ATTEMPT_ACCEPTED, out);
    if (result == ATTEMPT_ACCEPTED) {
        OUT_LOG(out, LOG_INFO, COMPONENT, "page sent", KV("incident", (const char *)i->r.id),
                KV("target", p->to.target), KV("step", p->step),
                KV("possible_duplicate", m->duplicate_cause));
    } else {
        log_rejection(s, p, now);
        attempt_log_lost(&s->pages.attempts, &m->attempt, "giving up on a page", now, out);
    }
    record_outcome(p, result == ATTEMPT_ACCEPTED ? FAILURE_NONE : FAILURE_REJECTED);
    free_page(s, p, out);
    update_step(e, i, now, out);
}

/* Cancels the retry if the page was withdrawn, or if a global node is responsible for paging again.
 */
static void on_retrying(void *e, struct outbox_message *m, struct out *out)
{
    struct standby_page *p = page_of(m);

    if (!edge_standby(e)->on || p->is_withdrawn) {
        standby_reconcile_soon(edge_standby(e), p->incident, (struct now){0});
        cancel_page(e, p, out);
    } else if (p->record != NULL && !attempt_may_have_arrived(&m->attempt)) {
        finish_record(edge_standby(e), p, false, out);
        standby_store_incident(p->incident, out);
    }
}

/* If all alerts have resolved since the last review, the page waits for the next review, which
 * cancels it. An empty page would count as the step for a peer at which the alerts still fire. */
static int64_t prepare(void *e, struct outbox_message *m, struct now now, struct out *out UNUSED)
{
    VEC_EACH (&page_of(m)->incident->firing, const uint64_t, fp) {
        const struct alert *alert = alerts_find(edge_alerts(e), *fp);

        if (alert != NULL && alert_fires_for_paging(alert))
            return now.mono_ms;
    }
    return now.mono_ms + STANDBY_REVIEW_MS;
}

static const struct notice *build(void *e, struct outbox_message *m, struct now now,
                                  struct out *out)
{
    struct standby_page *p = page_of(m);
    int64_t sent_wall_ms =
        standby_message_record(e, p->incident, message_ref(p, STR_EMPTY, now.wall_ms), NULL, out);

    record_try(p, now);
    record_text(e, p, sent_wall_ms, out);
    p->code_wall_ms = sent_wall_ms;
    return notice_of(e, p, sent_wall_ms, now, m->call.arena);
}

const struct outbox_kind standby_page_kind = {.component = COMPONENT,
                                              .about_key = "incident",
                                              .is_page = true,
                                              .prepare = prepare,
                                              .build = build,
                                              .build_digest = build_digest,
                                              .held = on_held,
                                              .sent = on_sent,
                                              .retrying = on_retrying,
                                              .finished = on_finished};

bool standby_is_sending(const struct standby *s, struct now now)
{
    return outbox_has_requests(&s->pages) &&
           (s->on || now.mono_ms < s->ended_mono_ms + STANDBY_HAND_OVER_MS);
}
