#include "global/core/incidents/paging/message_subject.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/page_text/alert_subject.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/episodes.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/standing.h"

/* The order of the alerts and sites in a message. */
enum rank {
    RANK_UNANSWERED,
    RANK_PAGED_BEFORE, /* Unanswered too, but the page is about newer alerts. */
    RANK_ANSWERED,
    RANK_EXPIRED,
    RANK_RESOLVED,
    RANK_RESOLVED_BYSTANDER,
    RANK_SUPPRESSED,
    RANKS
};

/* A further bit for a site. One of its alerts may not have recovered. */
#define SITE_MAY_BE_FAILING BIT(RANKS)

/* M1: returns whether the alert has timed out, and its sender has resolved it at no edge. */
static bool has_only_expired(const struct report *report)
{
    bool timed_out = false;

    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same->s.firing || (same != report && same->s.ends_wall_ms < report->s.starts_wall_ms))
            continue;
        if (str_eq_c(same->s.reason, "explicit"))
            return false;
        timed_out |= str_eq_c(same->s.reason, "timeout");
    }
    return timed_out;
}

/* M1: returns whether the sender has resolved the report's firing at any edge, without doubt. */
static bool has_recovered(const struct global *g, const struct report *report)
{
    if (report->holds_open)
        return false;
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same->s.firing || (same != report && same->s.ends_wall_ms < report->s.starts_wall_ms))
            continue;
        if (str_eq_c(same->s.reason, "explicit") &&
            report_doubt_until_mono(g, same) <= node_now(g).mono_ms)
            return true;
    }
    return false;
}

static enum rank rank_of(const struct report *report)
{
    if (report->holds_open)
        return report_is_left_out(report) ? RANK_SUPPRESSED
               : report->covered          ? RANK_ANSWERED
                                          : RANK_UNANSWERED;
    if (report_was_always_left_out(report))
        return RANK_RESOLVED_BYSTANDER;
    return has_only_expired(report) ? RANK_EXPIRED : RANK_RESOLVED;
}

/* Of two reports of an alert, a message prefers the firing one, and then the one that it lists
 * first. */
static int compare_reports(const struct report *a, const struct report *b)
{
    if (a->holds_open != b->holds_open)
        return a->holds_open ? -1 : 1;
    return (int)rank_of(a) - (int)rank_of(b);
}

/* Returns whether the report of another edge replaces `report`. The earlier stream wins a tie. */
static bool is_duplicate(const struct report *report)
{
    bool is_earlier = true;

    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        is_earlier = is_earlier && same != report;
        if (same == report || same->incident != report->incident)
            continue;
        int order = compare_reports(same, report);

        if (order < 0 || (order == 0 && is_earlier))
            return true;
    }
    return false;
}

static bool site_replaces(const struct site *site, const struct report *report)
{
    const struct stream *s;

    if (site == NULL || site == report->stream->site)
        return false;
    TAILQ_FOREACH (s, &site->streams, site_link) {
        const struct report *same = report_find(s, report->fp);

        if (same == NULL || same->incident != report->incident ||
            !labels_eq(same->s.labels, report->s.labels))
            continue;
        int order = compare_reports(same, report);

        if (order < 0 || (order == 0 && strcmp(site->name, report->stream->site->name) < 0))
            return true;
    }
    return false;
}

/* R18: while a site moves to its own edges, a hub reports the same alerts. */
static bool is_duplicate_across_sites(const struct global *g, const struct report *report)
{
    const struct global_config *c = node_config(g);

    if (!report->incident->has_alert_sites || report->incident->sites.n < 2)
        return false;
    for (size_t n = 0; n < c->hubs_n; n++) {
        if (site_replaces(site_find(g, c->hubs[n].site), report))
            return true;
    }
    return site_replaces(site_find(g, report_site(report)), report);
}

static void add_report(struct listed_reports *l, const struct report *report)
{
    if (l->n < PAGE_ALERTS_MAX)
        l->v[l->n++] = report;
    l->total++;
}

static void add_reports(struct listed_reports *l, const struct listed_reports *more)
{
    for (size_t k = 0; k < more->n; k++)
        add_report(l, more->v[k]);
    l->total += more->total - more->n;
}

/* `ranks` has one entry for each site of the incident, with a bit for each rank of its alerts. */
static void mark_site(const struct incident *i, const struct report *report, unsigned bit,
                      unsigned *ranks)
{
    size_t at;

    if (site_list_find(incident_alert_sites(i), report_site(report), &at))
        ranks[at] |= bit;
}

/* If a site has no reports, its alerts have resolved or moved to the next generation. */
static enum rank first_rank(const struct incident *i, unsigned ranks)
{
    if ((ranks & ~SITE_MAY_BE_FAILING) == 0)
        return i->standings.moved > 0 ? RANK_SUPPRESSED : RANK_RESOLVED;
    return (enum rank)__builtin_ctz(ranks);
}

static void list_sites(struct message_subject *s, const struct incident *i, const unsigned *ranks,
                       struct arena *a)
{
    const struct site_list *all = incident_alert_sites(i);
    struct str *sites = ARENA_ARRAY(a, struct str, all->n + 1);
    /* An acknowledgement of only recovered sites must not seem to be about the other sites. */
    bool omits_recovered = s->named.n > 0 && s->unanswered.n == 0;

    for (enum rank rank = 0; rank < RANKS && (rank <= RANK_RESOLVED || s->sites_n == 0); rank++) {
        for (size_t k = 0; k < all->n; k++) {
            if (first_rank(i, ranks[k]) != rank)
                continue;
            if (omits_recovered && rank == RANK_RESOLVED && ranks[k] != 0 &&
                !(ranks[k] & SITE_MAY_BE_FAILING))
                s->recovered_sites_n++;
            else
                sites[s->sites_n++] = arena_str(a, str_from(all->v[k]));
        }
    }
    s->sites = sites;
}

/* If a rule groups alerts of different names, the incident may be named after a suppressed one. */
static struct str title_without_suppressed(const struct incident *i, struct arena *a)
{
    struct str title = STR_EMPTY;
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (rank_of(report) <= RANK_RESOLVED)
            title = title_with(title, report, a);
    }
    return title.n > 0 ? title : str_from(i->title);
}

/* Returns the firings that the last message of an earlier run named, or NULL. */
static const struct firing_set *paged_before(const struct incident *i)
{
    const struct message_fact *last = NULL;

    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (!m->failed && m->run < i->facts.shared.at.run &&
            (last == NULL || m->sent_wall_ms > last->sent_wall_ms))
            last = m;
    }
    return last != NULL ? &last->firings : NULL;
}

/* After a finished run, new alerts page with the reason of an ordinary step. */
static bool begins_run(const struct notice_page *page)
{
    bool is_first_round = page->phase == 0 && page->round == page->first_round;
    bool is_first_paging_step = page->step == 0 || page->follows_wait;

    return str_starts(page->reason, STR("step")) && is_first_round && is_first_paging_step;
}

/* The later steps of a run for new alerts have no reason of their own. */
static bool escalates_new_alerts(const struct notice_page *page,
                                 const struct listed_reports *answered, int64_t since_wall_ms)
{
    return str_starts(page->reason, STR("step")) && answered->n > 0 &&
           since_wall_ms > answered->v[0]->s.starts_wall_ms;
}

/* R13: the page after a release is about the survivors, and not about the old alerts. */
static bool follows_release(const struct incident *i, const struct notice_page *page,
                            const struct listed_reports *answered)
{
    return str_starts(page->reason, STR("ack_ended")) && answered->n > 0 &&
           latest_cause_id(&i->facts) != NULL;
}

/* M3: the notice of an acknowledgement only counts the alerts that it does not cover, unless no
 * others are firing. */
static struct unanswered_alerts split_unanswered(const struct incident *i,
                                                 struct listed_reports *by_rank,
                                                 unsigned *site_ranks, struct arena *a)
{
    const struct site_list *all = incident_alert_sites(i);
    struct str *sites = ARENA_ARRAY(a, struct str, all->n + 1);
    struct unanswered_alerts ret = {.n = by_rank[RANK_UNANSWERED].total, .sites = sites};

    for (size_t k = 0; k < all->n; k++) {
        if (first_rank(i, site_ranks[k]) != RANK_UNANSWERED)
            continue;
        sites[ret.sites_n++] = arena_str(a, str_from(all->v[k]));
        /* Without answered alerts, the site is left out like a suppressed one. */
        site_ranks[k] = (site_ranks[k] & BIT(RANK_ANSWERED)) | BIT(RANK_SUPPRESSED);
    }
    if (by_rank[RANK_ANSWERED].n > 0)
        by_rank[RANK_UNANSWERED] = (struct listed_reports){0};
    return ret;
}

struct message_subject message_subject_of(const struct global *g, const struct incident *i,
                                          const struct notice_page *page, struct arena *a)
{
    struct listed_reports by_rank[RANKS] = {0};
    unsigned *site_ranks = ARENA_ARRAY(a, unsigned, incident_alert_sites(i)->n + 1);
    struct message_subject s = {.new_since_wall_ms = INT64_MAX};
    bool is_for_new = str_starts(page->reason, STR("new_alerts"));
    const struct firing_set *before = is_for_new || begins_run(page) ? paged_before(i) : NULL;
    bool has_suppressed = i->standings.moved > 0;
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (page->event == NOTICE_RESOLVED || !has_recovered(g, report))
            mark_site(i, report, SITE_MAY_BE_FAILING, site_ranks);
        if (is_duplicate(report) || is_duplicate_across_sites(g, report))
            continue;
        enum rank rank = rank_of(report);

        if (rank == RANK_UNANSWERED && before != NULL && report_is_in_set(g, report, before))
            rank = RANK_PAGED_BEFORE;
        if (rank == RANK_UNANSWERED)
            s.new_since_wall_ms = min_i64(s.new_since_wall_ms, report->s.starts_wall_ms);
        mark_site(i, report, BIT(rank), site_ranks);
        has_suppressed |= rank > RANK_RESOLVED;
        if (report->holds_open || page->event == NOTICE_RESOLVED)
            add_report(&by_rank[rank], report);
    }
    if (page->event == NOTICE_PAGE &&
        (is_for_new || by_rank[RANK_PAGED_BEFORE].n > 0 ||
         follows_release(i, page, &by_rank[RANK_ANSWERED]) ||
         escalates_new_alerts(page, &by_rank[RANK_ANSWERED], s.new_since_wall_ms)))
        s.new_n = by_rank[RANK_UNANSWERED].total;
    if (page->event == NOTICE_ACKNOWLEDGED && i->facts.shared.new_alerts.n > 0)
        s.unanswered = split_unanswered(i, by_rank, site_ranks, a);
    s.expired_n = by_rank[RANK_EXPIRED].total;
    for (enum rank rank = 0; rank <= RANK_RESOLVED; rank++)
        add_reports(&s.named, &by_rank[rank]);
    if (s.named.n == 0 && (!i->facts.resolved || i->facts.shared.forced)) {
        s.named = by_rank[RANK_SUPPRESSED];
        s.title = arena_str(a, str_from(i->title));
        return s;
    }
    s.suppressed = by_rank[RANK_SUPPRESSED];
    if (page->event == NOTICE_RESOLVED)
        s.suppressed.total += i->standings.moved;
    if (s.named.n + s.suppressed.n > PAGE_ALERTS_MAX)
        s.suppressed.n = PAGE_ALERTS_MAX - s.named.n;
    s.title = arena_str(a, has_suppressed ? title_without_suppressed(i, a) : str_from(i->title));
    list_sites(&s, i, site_ranks, a);
    return s;
}

struct notice_alert *listed_reports_copy(const struct listed_reports *l, struct arena *a)
{
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, l->n);

    for (size_t k = 0; k < l->n; k++) {
        const struct report *report = l->v[k];
        bool firing = report->holds_open;

        v[k] = (struct notice_alert){.labels = labels_copy(a, report->s.labels),
                                     .annotations = labels_copy(a, report->s.annotations),
                                     .starts_wall_ms = report->s.starts_wall_ms,
                                     .ends_wall_ms = firing ? WALL_ABSENT : report->s.ends_wall_ms,
                                     .resolved = !firing,
                                     .suppressed = firing && report_is_left_out(report),
                                     .expired = !firing && has_only_expired(report),
                                     .generator_url = arena_str(a, report->s.generator_url),
                                     .fp = report->fp};
    }
    return v;
}

struct str incident_shown_title(const struct incident *i, struct arena *a)
{
    struct notice_alert alerts[ALERT_SUBJECT_COMPARED_MAX] = {0};
    const struct report *report;
    size_t n = 0;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        alerts[n] =
            (struct notice_alert){.labels = report->s.labels, .annotations = report->s.annotations};
        if (++n == ARRAY_SIZE(alerts))
            break;
    }
    return notice_full_title(a, str_from(i->title),
                             alerts_detail(a, alerts, n, incident_detail(i, a)));
}

static struct str attachment_text(const struct incident_action *d, struct arena *a)
{
    return arena_fmt(
        a, "The incident stays attached to %s, so it pages again if it outlasts that cause.",
        d->text);
}

struct str incident_unanswered_text(const struct global *g, const struct incident *i,
                                    struct arena *a)
{
    const struct notice_page notice = {.event = NOTICE_ACKNOWLEDGED, .reason = STR_EMPTY};
    const struct incident_action *d = attachment_of(&i->facts);
    struct str attached = STR_EMPTY;

    if (d != NULL && !i->facts.resolved)
        attached = attachment_text(d, a);
    if (i->facts.shared.new_alerts.n == 0)
        return attached;
    return sentences_join(unanswered_text(message_subject_of(g, i, &notice, a).unanswered, a),
                          attached, a);
}
