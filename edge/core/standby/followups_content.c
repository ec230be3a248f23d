/* Builds the content of a follow-up to a standby page. */
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/snooze.h"
#include "common/core/model/user_copy.h"
#include "common/core/notify/digest.h"
#include "edge/core/alerts/alert_sites.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/pages.h"

static bool is_reported_expired(const struct followup_message *p, const struct standby_firing *f)
{
    return p->event == NOTICE_RESOLVED && f->expired && !f->bystander;
}

static size_t count_expired(const struct followup_message *p)
{
    size_t n = 0;

    STANDBY_EACH_FIRING (p->incident, f)
        n += is_reported_expired(p, f);
    return n;
}

/* M1: these alerts come first, even if the page did not name them, because they may still fail. */
static size_t expired_alerts(const struct edge *e, const struct followup_message *p,
                             struct arena *a, struct notice_alert *v)
{
    size_t n = 0;

    STANDBY_EACH_FIRING (p->incident, f) {
        const struct alert *from =
            is_reported_expired(p, f) ? alerts_find(edge_alerts(e), f->fp) : NULL;

        if (from == NULL || n == FOLLOWUP_ALERTS_MAX)
            continue;
        v[n] = standby_notice_alert(e, from, a);
        v[n++].expired = true;
    }
    return n;
}

/* Returns the alert if the follow-up may list it after those, and otherwise NULL. */
static const struct alert *find_listed(const struct edge *e, const struct followup_message *p,
                                       uint64_t fp)
{
    const struct standby_firing *f = standby_firing_find(p->incident, fp);
    const struct alert *alert = alerts_find(edge_alerts(e), fp);

    if (alert == NULL)
        return NULL;
    if (f != NULL && (f->seen ? f->suppressed : is_reported_expired(p, f)))
        return NULL;
    return alert_fires_for_paging(alert) || p->event == NOTICE_RESOLVED ? alert : NULL;
}

static size_t notice_alerts(const struct edge *e, const struct followup_message *p, struct arena *a,
                            struct notice_alert *v)
{
    size_t n = expired_alerts(e, p, a, v);

    for (size_t k = 0; k < p->r.alerts_n && n < FOLLOWUP_ALERTS_MAX; k++) {
        const struct alert *from = find_listed(e, p, p->r.alerts[k]);

        if (from != NULL)
            v[n++] = standby_notice_alert(e, from, a);
    }
    for (size_t k = 0; k < n && p->r.forced_wall_ms != 0; k++) {
        if (!v[k].resolved)
            v[k].ends_wall_ms = p->r.forced_wall_ms;
        v[k].resolved = true;
    }
    if (n == 0) {
        /* None of the page's alerts can be listed, because they have been suppressed, garbage
         * collected or resolved before the rest of the incident. Use a placeholder with the
         * incident's title. */
        struct label *name = ARENA_NEW(a, struct label);

        *name = (struct label){STR("alertname"), arena_str(a, str_from(p->r.title))};
        v[n++] = (struct notice_alert){.labels = {name, 1},
                                       .starts_wall_ms = p->r.opened_wall_ms,
                                       .ends_wall_ms = WALL_ABSENT,
                                       .resolved = p->event == NOTICE_RESOLVED};
    }
    return n;
}

static int64_t ended_wall_ms(const struct followup_message *p, struct now now)
{
    if (p->r.forced_wall_ms != 0)
        return p->r.forced_wall_ms;
    return now.wall_ms - (now.mono_ms - p->resolved_mono_ms);
}

static struct str receiver_name(const struct followup_message *p)
{
    return str_from(p->r.receiver + (p->person != NULL ? p->person->name.n + strlen("/") : 0));
}

static struct notice_page *notice_page(const struct edge *e, const struct followup_message *p,
                                       struct now now, struct arena *a)
{
    struct notice_page *ret = ARENA_NEW(a, struct notice_page);
    const struct incident_facts *facts = &p->incident->facts;
    const struct ack *answer =
        answers_stop_run(&facts->shared) ? ack_list_last(&facts->shared.acks) : NULL;
    const struct ack *snooze = ack_list_snooze(&facts->shared.acks);
    struct str_list sites = edge_alert_sites(e, p->r.alerts, p->r.alerts_n, a);
    struct str id = arena_str(a, str_from(p->r.shown_id));
    struct str text =
        arena_fmt(a, STR_FMT "|%s|%u%.0u", STR_ARG(id), p->r.id, p->event, p->r.reopens);
    char *hex = arena_alloc_raw(a, 2 * SHA256_BYTES + 1);
    bool acked = p->event == NOTICE_ACKNOWLEDGED, reopened = p->event == NOTICE_REOPENED;

    sha256_hex(text.p, text.n, hex);
    *ret = (struct notice_page){
        .event = p->event,
        .incident = id,
        .title = arena_str(a, str_from(p->r.title)),
        .opened_wall_ms = p->r.opened_wall_ms,
        .ended_wall_ms = p->event == NOTICE_RESOLVED ? ended_wall_ms(p, now) : 0,
        .by = STR_EMPTY,
        .comment = STR_EMPTY,
        .generation = p->r.generation,
        .affected_sites = sites.v,
        .affected_sites_n = sites.n,
        .suppressed_alerts = p->incident->suppressed.n,
        .expired_alerts = count_expired(p),
        .target = arena_str(a, receiver_name(p)),
        .reason = str_from(reopened ? REASON_FIRING_AGAIN : notice_event_name(p->event)),
        .dedup_key = {hex, FOLLOWUP_KEY_N},
        .key = arena_str(a, str_from(p->r.key)),
        .address = arena_str(a, str_from(p->r.address)),
        .possible_duplicate = str_from(p->outgoing.duplicate_cause),
        .severity = STR("critical")};
    if (answer != NULL && (acked || reopened))
        ret->by = arena_str(a, str_from(answer->user));
    if (answer != NULL && acked)
        ret->comment = arena_str(a, str_from(answer->comment));
    if (acked) {
        const struct unanswered_alerts unanswered = standby_unanswered_alerts(p->incident);

        ret->unanswered_alerts = unanswered.n;
        ret->caveats = unanswered_text(unanswered, a);
    }
    if (acked && snooze != NULL) {
        ret->comment = snooze_describe_utc(
            a, now.wall_ms - now.mono_ms + snooze->at_mono_ms + snooze->snooze_ms, ret->comment);
        ret->caveats = sentences_join(ret->caveats, STR(SNOOZE_CAVEAT), a);
    }
    return ret;
}

const struct notice *tracked_page_notice(const struct edge *e, const struct followup_message *p,
                                         struct now now, struct arena *a)
{
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, FOLLOWUP_ALERTS_MAX);
    struct notice_page *page = notice_page(e, p, now, a);
    struct notice *n = standby_notice(e, p->r.incident, page, v, notice_alerts(e, p, a, v), a);

    n->user = user_copy(a, p->person);
    page->team = labels_get(n->common_labels, STR("team"));
    page->detail = standby_detail(n->common_labels);
    return n;
}

const struct notice *tracked_pages_digest(const struct edge *e, struct outbox_message *const *v,
                                          size_t n, struct arena *a, struct now now)
{
    struct digest_entry *entries = ARENA_ARRAY(a, struct digest_entry, n);
    struct notice recipient = {.user = user_copy(a, tracked_page_of(v[0])->person),
                               .external_url = edge_options(e)->external_url};
    struct notice_page *page;

    for (size_t k = 0; k < n; k++) {
        const struct followup_message *p = tracked_page_of(v[k]);
        const struct alert *first =
            p->r.alerts_n > 0 ? alerts_find(edge_alerts(e), p->r.alerts[0]) : NULL;

        entries[k] = (struct digest_entry){.page = notice_page(e, p, now, a),
                                           .rank = p->event == NOTICE_REOPENED};
        if (first != NULL)
            entries[k].labels = labels_copy(a, alert_labels(first, a));
        entries[k].page->detail = standby_detail(entries[k].labels);
        standby_set_listing(e, entries[k].page, p->r.alerts, p->r.alerts_n, a);
        recipient.receiver = entries[k].page->target;
    }
    return digest_notice(entries, n, NULL, &recipient, &page, a);
}
