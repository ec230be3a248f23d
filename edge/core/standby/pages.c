#include "edge/core/standby/pages.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/ack_links.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/page_log.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/standby_internal.h"

#define COMPONENT "standby"
/* Maximum number of alerts listed in a page. Further alerts are only counted. */
#define ALERTS_MAX 30

struct standby_page {
    struct standby_incident *incident;
    const struct receiver *receiver; /* Borrowed from outgoing.config. */
    struct now sent_at;              /* When the page was last sent. */
    /* When the step was paged again because the incident reopened, or 0 for a normal page. */
    int64_t repaged_wall_ms;
    struct outbox_message outgoing;
    TAILQ_ENTRY(standby_page) link;
};

static struct standby_page *page_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct standby_page, outgoing);
}

static void free_page(struct standby *s, struct standby_page *p, struct out *out)
{
    outbox_remove(&s->pages, &p->outgoing, out);
    TAILQ_REMOVE(&p->incident->pages, p, link);
    free(p);
}

/* Cancels and frees a page. If the page may already have been delivered, its receiver still gets
 * follow-ups. */
static void cancel_page(struct edge *e, struct standby *s, struct standby_page *p, struct out *out)
{
    if (out != NULL && attempt_may_have_arrived(&p->outgoing.attempt))
        standby_followups_track(e, s->followups, p->incident, p->receiver, &p->outgoing.attempt,
                                p->sent_at, out);
    free_page(s, p, out);
}

void standby_drop_pages(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct out *out)
{
    struct standby_page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next)
        cancel_page(e, s, p, out);
}

void standby_drop_unsent(struct edge *e, struct standby *s, struct standby_incident *i,
                         struct out *out)
{
    struct standby_page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (!outbox_is_in_flight(&p->outgoing))
            cancel_page(e, s, p, out);
    }
}

static void make_page(struct edge *e, struct standby *s, struct standby_incident *i,
                      const struct receiver *r, size_t integration, struct now now, struct out *out)
{
    struct standby_page *p = xcalloc(1, sizeof(*p));

    p->incident = i;
    p->receiver = r;
    outbox_add(&s->pages, &p->outgoing, str_from(i->r.id));
    outbox_bind(&s->pages, &p->outgoing, edge_config(e), r->name, &r->v[integration],
                out_arena(out));
    p->outgoing.duplicate_cause = i->duplicate_cause;
    p->outgoing.attempt.repeats = i->r.steps > 1;
    TAILQ_INSERT_TAIL(&i->pages, p, link);
    outbox_schedule(&s->pages, &p->outgoing,
                    outbox_await_commit(&s->pages, &p->outgoing, i->txn, now));
}

void standby_page_all(struct edge *e, struct standby *s, struct standby_incident *i, struct now now,
                      struct out *out)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    const struct standby_step *step = &c->steps[(i->r.steps - 1) % c->steps_n];

    for (size_t k = 0; k < step->notify_n; k++) {
        for (size_t n = 0; n < step->notify[k]->n; n++)
            make_page(e, s, i, step->notify[k], n, now, out);
    }
    /* A step whose receivers have no integrations counts as rejected. */
    i->all_rejected = TAILQ_EMPTY(&i->pages);
}

void standby_page_again(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct now now, struct out *out)
{
    struct standby_page *p;

    standby_page_all(e, s, i, now, out);
    TAILQ_FOREACH (p, &i->pages, link) {
        p->repaged_wall_ms = now.wall_ms;
        p->outgoing.duplicate_cause = "";
    }
}

/* ---- page content ---- */

static size_t notice_alerts(const struct edge *e, const struct standby_incident *i, struct arena *a,
                            struct notice_alert *v, size_t *ret_left_out)
{
    size_t n = 0;

    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *alert = alerts_find(edge_alerts(e), *fp);

        if (alert == NULL || !alert->firing)
            continue;
        if (n == ALERTS_MAX) {
            (*ret_left_out)++;
            continue;
        }
        v[n++] = (struct notice_alert){.labels = labels_copy(a, alert_labels(alert, a)),
                                       .annotations = labels_copy(a, alert_annotations(alert, a)),
                                       .starts_wall_ms = alert->starts_wall_ms,
                                       .ends_wall_ms = WALL_ABSENT,
                                       .generator_url = arena_str(a, alert_generator_url(alert, a)),
                                       .fp = alert->fp};
    }
    return n;
}

/* Returns the start time of the incident's earliest firing alert, or the time of the last step if
 * no alert is firing. */
static int64_t opened_wall_ms(const struct edge *e, const struct standby_incident *i)
{
    int64_t first = INT64_MAX;

    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *alert = alerts_find(edge_alerts(e), *fp);

        if (alert != NULL && alert->firing)
            first = min_i64(first, alert->starts_wall_ms);
    }
    return first != INT64_MAX ? first : i->r.step_wall_ms;
}

static struct notice_page *notice_page(const struct edge *e, const struct standby_page *p,
                                       struct now now, struct arena *a)
{
    const struct standby_record *r = &p->incident->r;
    const struct edge_config *config = p->outgoing.config;
    size_t steps_n = config->federation->standby.steps_n;
    struct notice_page *ret = ARENA_NEW(a, struct notice_page);
    struct str *site = ARENA_NEW(a, struct str);
    struct str id = arena_str(a, str_from(standby_display_id(p->incident)));
    struct str text = arena_fmt(a, STR_FMT "|%lu|%lu|%s", STR_ARG(id), r->generation, r->steps,
                                p->outgoing.attempt.entry.p);
    char *key = arena_alloc_raw(a, 2 * SHA256_BYTES + 1);

    if (p->repaged_wall_ms != 0)
        text = arena_fmt(a, STR_FMT "|%ld", STR_ARG(text), p->repaged_wall_ms);
    *site = arena_str(a, edge_config(e)->federation->site);
    sha256_hex(text.p, text.n, key);
    *ret = (struct notice_page){
        .incident = id,
        .title = arena_str(a, str_from(p->incident->title)),
        .url = standby_link_url(e, config, p->receiver, id, now, a),
        .opened_wall_ms = opened_wall_ms(e, p->incident),
        .generation = r->generation,
        .affected_sites = site,
        .affected_sites_n = 1,
        .round = (unsigned)((r->steps - 1) / steps_n),
        .step = (unsigned)((r->steps - 1) % steps_n),
        .target = p->receiver->name,
        .reason = str_from(p->repaged_wall_ms != 0 ? REASON_FIRING_AGAIN : "standby"),
        .dedup_key = {key, 32},
        .possible_duplicate = str_from(p->outgoing.duplicate_cause),
        .severity = STR("critical")};
    return ret;
}

/* Sets the page's team and severity. The team comes from the global tier if it is known there, and
 * otherwise from the alerts' common labels. The severity comes from the common labels. */
static void set_team_and_severity(const struct standby *s, const struct standby_incident *i,
                                  struct labels common, struct notice_page *page, struct arena *a)
{
    struct str severity = labels_get(common, STR("severity"));

    if (s->global_state != NULL)
        page->team = arena_str(a, standby_global_team(s->global_state, i->r.id));
    if (page->team.n == 0)
        page->team = labels_get(common, STR("team"));
    if (severity.n > 0)
        page->severity = severity;
}

static const struct notice *notice_of(const struct edge *e, const struct standby *s,
                                      const struct standby_page *p, struct now now, struct arena *a)
{
    struct notice_page *page = notice_page(e, p, now, a);
    const struct standby_incident *i = p->incident;
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, ALERTS_MAX);
    struct label *group = ARENA_NEW(a, struct label);
    struct notice *n = ARENA_NEW(a, struct notice);

    *n = (struct notice){.receiver = p->receiver->name,
                         .group_key = arena_fmt(a, "%s/%lu", i->r.id, i->r.generation),
                         .group_labels = {group, 1},
                         .alerts = v,
                         .external_url = edge_options(e)->external_url,
                         .reason = page->reason,
                         .page = page};
    n->alerts_n = notice_alerts(e, i, a, v, &n->truncated_alerts);
    *group =
        (struct label){STR("alertname"), n->alerts_n > 0 ? labels_get(v[0].labels, STR("alertname"))
                                                         : arena_str(a, str_from(i->title))};
    n->common_labels = notice_common_labels(v, n->alerts_n, a);
    n->common_annotations = notice_common_annotations(v, n->alerts_n, a);
    set_team_and_severity(s, i, n->common_labels, page, a);
    if (p->repaged_wall_ms == 0)
        standby_followups_continue_page(s->followups, i, p->receiver, p->outgoing.attempt.to, now,
                                        page, a);
    return n;
}

/* ---- sending ---- */

/* Handles a page that a receiver has accepted. The step's delay is meant to give people time to
 * respond, so if the step's first page is accepted late, for example after a restart or a takeover
 * from another edge, the delay starts again from that moment. */
static void on_accepted(struct edge *e, struct standby *s, struct standby_page *p, struct now now,
                        struct out *out)
{
    struct standby_incident *i = p->incident;

    OUT_LOG(out, LOG_INFO, COMPONENT, "page sent", KV("incident", (const char *)i->r.id),
            KV("target", p->receiver->name), KV("step", i->r.steps),
            KV("possible_duplicate", p->outgoing.duplicate_cause));
    standby_page_log_add_accepted(s, i, p->receiver->name, &p->outgoing.attempt, now);
    standby_followups_track(e, s->followups, i, p->receiver, &p->outgoing.attempt, now, out);
    free_page(s, p, out);
    if (i->r.paged) {
        standby_store_incident(i, out);
        return;
    }
    i->r.paged = true;
    if (now.mono_ms - i->step_mono_ms > STANDBY_PROPAGATION_MS) {
        i->r.step_wall_ms = now.wall_ms;
        i->step_mono_ms = now.mono_ms;
    }
    standby_incident_changed(s, i, out);
}

static void on_rejected(struct standby *s, struct standby_page *p, struct now now, struct out *out)
{
    struct standby_incident *i = p->incident;

    attempt_log_lost(&s->pages.attempts, &p->outgoing.attempt, "giving up on a page", now, out);
    standby_page_log_add(s, i, p->receiver->name, true, now);
    standby_store_incident(i, out);
    free_page(s, p, out);
    i->all_rejected = TAILQ_EMPTY(&i->pages) && !i->r.paged;
    /* Recompute the due times, because the next step comes sooner if all pages were rejected. */
    s->due_mono_ms = now.mono_ms;
}

static void on_finished(void *e, struct outbox_message *m, enum attempt_state result,
                        struct now now, struct out *out)
{
    if (result == ATTEMPT_ACCEPTED)
        on_accepted(e, edge_standby(e), page_of(m), now, out);
    else
        on_rejected(edge_standby(e), page_of(m), now, out);
}

/* Cancels the retry if standby has ended, because a global node is then responsible for paging. */
static void on_retrying(void *e, struct outbox_message *m, struct out *out)
{
    if (!edge_standby(e)->on)
        cancel_page(e, edge_standby(e), page_of(m), out);
}

static const struct notice *build(void *e, struct outbox_message *m, struct now now,
                                  struct out *out UNUSED)
{
    page_of(m)->sent_at = now;
    return notice_of(e, edge_standby(e), page_of(m), now, m->call.arena);
}

const struct outbox_kind standby_page_kind = {.component = COMPONENT,
                                              .about_key = "incident",
                                              .build = build,
                                              .retrying = on_retrying,
                                              .finished = on_finished};

bool standby_is_sending(const struct standby *s, struct now now)
{
    return outbox_next_in_flight(&s->pages, NULL) != NULL &&
           (s->on || now.mono_ms < s->ended_mono_ms + STANDBY_HAND_OVER_MS);
}
