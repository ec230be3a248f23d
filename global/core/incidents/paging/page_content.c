#include "global/core/incidents/paging/page_content.h"

#include "common/base/hash.h"
#include "common/base/text/readable_time.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/snooze.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/page_text/page_wording.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/config/display_name.h"
#include "global/core/config/people.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/paging/open_service_pages.h"
#include "global/core/incidents/paging/page_cause.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"

/* Builds the only alert of an incident without reports, because receivers expect at least one. A
 * system incident has its own alert. Any other incident gets a placeholder, for example after its
 * site was deleted. */
static struct notice_alert *only_alert(const struct incident *i, const struct notice_page *page,
                                       struct arena *a)
{
    struct notice_alert *ret = ARENA_NEW(a, struct notice_alert);
    struct label *l = ARENA_ARRAY(a, struct label, 2);

    *ret =
        (struct notice_alert){.starts_wall_ms = i->opened_wall_ms,
                              .ends_wall_ms = i->facts.resolved ? i->resolved_wall_ms : WALL_ABSENT,
                              .resolved = i->facts.resolved};
    if (i->system != NULL) {
        l[0] = (struct label){STR("summary"), arena_str(a, i->system->summary)};
        ret->annotations = (struct labels){l, 1};
        ret->labels = labels_copy(a, i->system->labels);
    } else {
        l[0] = (struct label){STR("alertname"), page->title};
        l[1] = (struct label){STR("severity"), page->severity};
        ret->labels = (struct labels){l, 2};
    }
    ret->fp = labels_fingerprint(ret->labels);
    return ret;
}

/* Returns the incident details that do not depend on the recipient or the reason. */
static struct notice_page *incident_details(const struct global *g, const struct incident *i,
                                            struct arena *a)
{
    const struct site_list *affected = incident_alert_sites(i);
    struct str *sites = ARENA_ARRAY(a, struct str, affected->n + 1);
    struct notice_page *ret = ARENA_NEW(a, struct notice_page);
    unsigned severity = i->facts.resolved ? SEVERITY_NONE : incident_severity(g, i);

    for (size_t k = 0; k < affected->n; k++)
        sites[k] = arena_str(a, str_from(affected->v[k]));
    *ret = (struct notice_page){
        .incident = arena_str(a, incident_id(i)),
        .detail = incident_detail(i, a),
        .low_urgency = incident_is_low_urgency(g, i),
        .opened_wall_ms = i->opened_wall_ms,
        .ended_wall_ms = i->facts.resolved ? max_i64(i->resolved_wall_ms, i->opened_wall_ms) : 0,
        .generation = i->generation,
        .affected_sites = sites,
        .affected_sites_n = affected->n,
        .team = arena_str(a, str_from(i->facts.shared.team_name)),
        .severity = str_from(
            severity_name(severity != SEVERITY_NONE ? severity : i->facts.shared.severity_paged)),
        .ack_url =
            arena_fmt(a, "%s/api/v1/incidents/%s/ack", node_context(g)->external_url, i->id)};
    return ret;
}

/* Completes the details with those that depend on the message's alerts. */
static struct message_subject add_subject(const struct global *g, const struct incident *i,
                                          struct notice_page *page, struct arena *a)
{
    struct message_subject s = message_subject_of(g, i, page, a);

    page->title = s.title;
    page->shown_sites = s.sites;
    page->shown_sites_n = s.sites_n;
    page->recovered_sites = s.recovered_sites_n;
    page->suppressed_alerts = s.suppressed.total;
    page->expired_alerts = s.expired_n;
    page->unanswered_alerts = s.unanswered.n;
    page->caveats = unanswered_text(s.unanswered, a);
    page->new_alerts = s.new_n;
    page->new_since_wall_ms = s.new_n > 0 ? s.new_since_wall_ms : 0;
    return s;
}

struct str display_zone_name(const struct global *g, const struct person *to)
{
    return to != NULL && to->user.time_zone.n > 0 ? to->user.time_zone : node_config(g)->time_zone;
}

struct display_zone display_zone_at(const struct global *g, const struct person *to,
                                    int64_t wall_ms)
{
    struct display_zone ret = {.abbreviation = STR_EMPTY};
    struct str zone = display_zone_name(g, to);

    if (zone.n == 0 || str_eq_c(zone, "UTC") || node_context(g)->zones.at == NULL ||
        !node_context(g)->zones.at(zone, wall_ms / MS_PER_S, &ret.offset_s, &ret.abbreviation,
                                   node_context(g)->zones.arg))
        return (struct display_zone){.abbreviation = STR_EMPTY};
    return ret;
}

static void set_time_zone(const struct global *g, const struct person *to, struct notice_page *page,
                          struct arena *a)
{
    struct display_zone zone = display_zone_at(g, to, page->opened_wall_ms);

    page->clock_offset_s = zone.offset_s;
    page->clock = arena_str(a, zone.abbreviation);
}

struct str display_time(const struct global *g, const struct person *to, int64_t wall_ms,
                        struct arena *a)
{
    struct display_zone zone = display_zone_at(g, to, wall_ms);

    return readable_time(a, wall_ms, zone.offset_s, zone.abbreviation);
}

struct str snooze_end_text(const struct global *g, const struct ack *snooze,
                           const struct person *to, struct arena *a)
{
    return display_time(g, to, ack_snooze_end_wall_ms(g, snooze), a);
}

static const struct notice *build_notice(const struct global *g, const struct incident *i,
                                         struct notice_page *page, struct arena *a)
{
    struct label *group = ARENA_ARRAY(a, struct label, 1);
    struct notice *n = ARENA_NEW(a, struct notice);
    const struct message_subject subject = add_subject(g, i, page, a);
    const struct ack *snooze = page->event == NOTICE_ACKNOWLEDGED ? ack_announced_snooze(i) : NULL;
    struct notice_alert *alerts = listed_reports_copy(&subject.named, a);
    const struct person *person;
    const struct receiver *to = target_receiver(node_config(g), page->target, &person);

    page->url = link_url(g, "incidents", incident_id(i), person,
                         page->event == NOTICE_PAGE || page->event == NOTICE_REOPENED, a);
    page->stores_keys = node_config(g)->secret.n > 0;
    set_time_zone(g, person, page, a);
    if (snooze != NULL) {
        page->comment = snooze_describe(a, snooze_end_text(g, snooze, person, a), page->comment);
        page->caveats = sentences_join(page->caveats, STR(SNOOZE_CAVEAT), a);
    }
    *n = (struct notice){.receiver = to != NULL ? to->name : page->target,
                         .user = person != NULL ? &person->user : NULL,
                         .external_url = str_from(node_context(g)->external_url),
                         .reason = page->reason,
                         .resolved = notice_event_closes(page->event),
                         .alerts_n = subject.named.n,
                         .truncated_alerts = subject.named.total - subject.named.n,
                         .suppressed = listed_reports_copy(&subject.suppressed, a),
                         .suppressed_n = subject.suppressed.n,
                         .page = page};
    if (n->alerts_n == 0) {
        alerts = only_alert(i, page, a);
        n->alerts_n = 1;
    }
    n->alerts = alerts;
    group[0] = (struct label){STR("alertname"), page->title};
    n->group_labels = (struct labels){group, 1};
    n->group_key = arena_fmt(a, "%s/%lu", i->dedup_key, i->generation);
    n->common_labels = notice_common_labels(alerts, n->alerts_n, a);
    n->common_annotations = notice_common_annotations(alerts, n->alerts_n, a);
    return n;
}

/* Returns the reason that the recipient sees. A user to whom the incident was reassigned is paged
 * internally as "responder:K", but sees "given:K" because they own the incident. */
static struct str displayed_reason(const struct page *p, struct arena *a)
{
    /* M2: the number only gives a step's extra page its own key. */
    if (p->reason.kind == REASON_STEP)
        return arena_fmt(a, "step%s", p->reason.text + p->reason.redial_at);
    VEC_EACH (&p->incident->facts.actions, const struct incident_action, d) {
        if (action_is(d, ACTION_REASSIGNED) && request_has_page(d, &p->reason))
            return arena_fmt(a, "given:%u%s", d->n, p->reason.text + p->reason.redial_at);
    }
    return str_from(p->reason.text);
}

static bool is_step_after_action(const struct position *at, const struct incident_action *d)
{
    if (at->run != d->at.run)
        return false;
    if (at->phase == d->at.phase && at->round == d->at.round)
        return at->step == d->at.step + 1;
    return at->step == 0 &&
           (at->phase == d->at.phase ? at->round == d->at.round + 1 : at->phase == d->at.phase + 1);
}

static bool is_caused_by(const struct page *p, const struct incident_action *d)
{
    if (p->reason.kind == REASON_REQUEST)
        return request_of_page(&p->incident->facts, &p->reason) == d;
    if (reason_is(&p->reason, REASON_OWNER))
        return action_is(d, ACTION_REASSIGNED) &&
               strcmp(d->name, p->incident->facts.shared.team_name) == 0;
    if (reason_is(&p->reason, REASON_URGENCY))
        return d->urgent && d->at.run + 1 == p->at.run;
    if (!reason_is(&p->reason, REASON_STEP) || p->reason.number > 0 ||
        !action_is(d, ACTION_ESCALATED))
        return false;
    return p->at.is_escalated || is_step_after_action(&p->at, d);
}

const struct incident_action *page_request(const struct page *p)
{
    const struct incident_action *last = NULL;

    VEC_EACH (&p->incident->facts.actions, const struct incident_action, d)
        last = is_caused_by(p, d) ? d : last;
    return last;
}

static struct notice_page *page_details(const struct global *g, const struct page *p,
                                        struct arena *a)
{
    const struct incident_action *request = page_request(p);
    struct notice_page *page = incident_details(g, p->incident, a);

    page->phase = p->at.phase;
    page->round = p->at.round;
    page->first_round = p->at.first_round;
    page->step = (unsigned)p->at.step;
    page->follows_wait =
        p->at.first_paging_step > 1 && p->at.step == 1 && p->at.round == p->at.first_round;
    page->target = arena_str(a, str_from(p->target));
    page->reason = arena_str(a, displayed_reason(p, a));
    page->dedup_key = arena_str(a, str_from(p->dedup_key));
    page->possible_duplicate = str_from(p->outgoing.duplicate_cause);
    if (request != NULL) {
        page->by = arena_str(a, str_from(request->by));
        page->by_name = arena_str(a, user_display_name(node_config(g), page->by));
        page->comment = arena_str(a, str_from(request->text));
    }
    return page;
}

static struct str also_open_text(const struct global *g, const struct page *p, struct arena *a)
{
    return node_events(g)->other_outages_text(
        g, p->incident, page_cause_names_attachment(p->incident, &p->reason), a);
}

const struct notice *page_notice(const struct global *g, const struct page *p, struct arena *a)
{
    struct notice_page *page = page_details(g, p, a);

    service_page_continue(g, p, page, a);
    page->cause = page_cause(g, p->incident, &p->reason, page_request(p), a);
    page->also_open = also_open_text(g, p, a);
    page->needs_reply_id = node_events(g)->needs_reply_id(g, p);
    return build_notice(g, p->incident, page, a);
}

/* The comment of an answer by phone ends with Twilio's ID, which detects a repeated callback but
 * means nothing to a reader. */
static struct str without_twilio_sid(struct str comment)
{
    static const struct str methods[] = {STR_INIT("via phone call"), STR_INIT("via text message")};

    for (size_t n = 0; n < ARRAY_SIZE(methods); n++) {
        struct str rest = str_sub(comment, methods[n].n + 1, comment.n);
        bool is_sid = rest.n == TWILIO_SID_N && !str_contains(rest, STR(" "));

        if (is_sid && str_starts(comment, methods[n]))
            return methods[n];
    }
    return comment;
}

/* Adds the user who acknowledged, resolved or reassigned the incident, if any, and their
 * comment. */
static void add_author(const struct incident *i, struct notice_page *page, struct arena *a)
{
    const char *by = NULL, *comment = NULL;

    if (page->event == NOTICE_RESOLVED) {
        by = i->forced_by;
        comment = i->forced_comment;
    }
    VEC_EACH (&i->facts.shared.acks, const struct ack, ack) {
        if (page->event == NOTICE_ACKNOWLEDGED && !ack->revoked) {
            by = ack->user;
            comment = ack->comment;
        }
        if (page->event == NOTICE_REOPENED && !ack->revoked && incident_acked(i))
            by = ack->user;
    }
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (page->event == NOTICE_REASSIGNED && action_is(d, ACTION_REASSIGNED)) {
            by = d->by;
            comment = d->text;
        }
    }
    page->by = arena_str(a, str_from(by));
    page->comment = arena_str(a, without_twilio_sid(str_from(comment)));
}

/* Returns whether a later generation of the incident is open. A resolved notification can be late
 * because its receiver was down, and it must not suggest that nothing is firing. */
static bool has_open_successor(const struct global *g, const struct incident *i)
{
    const struct dedup *d = dedup_find(g, str_from(i->dedup_key));

    if (d == NULL || d->last == NULL || d->last == i || d->last->facts.resolved)
        return false;
    /* M9: alerts that have always been suppressed are no return of the problem. */
    if (i->forced_alerts.spared.n > 0 && d->last->inhibition.active)
        return false;
    return TAILQ_EMPTY(&d->last->holding) || incident_involved_count(d->last) > 0;
}

static struct notice_page *followup_details(const struct global *g, const struct incident *i,
                                            const struct sent_page *to, enum notice_event event,
                                            const char *cause, struct arena *a)
{
    struct notice_page *page = incident_details(g, i, a);
    struct str tuple = arena_fmt(a, "%s|%s|%s|%s|%lu|%u", i->id, to->target, to->integration,
                                 to->key, to->page_count, event);
    char *hex = arena_alloc_raw(a, 2 * SHA256_BYTES + 1);

    sha256_hex(tuple.p, tuple.n, hex);
    page->event = event;
    if (event == NOTICE_REASSIGNED && i->facts.shared.owner.user[0] != '\0')
        page->team = arena_str(a, str_from(i->facts.shared.owner.user));
    add_author(i, page, a);
    page->by_name = arena_str(a, user_display_name(node_config(g), page->by));
    page->phase = i->facts.shared.at.phase;
    page->round = i->facts.shared.at.round;
    page->first_round = i->facts.shared.at.first_round;
    page->step = (unsigned)max_i64(0, i->facts.shared.at.step);
    page->target = arena_str(a, str_from(to->target));
    page->reason = str_from(notice_event_name(event));
    if (event == NOTICE_RESOLVED && has_open_successor(g, i))
        page->reason = STR("fires_again");
    else if (event == NOTICE_REOPENED)
        page->reason = STR(REASON_FIRING_AGAIN);
    page->dedup_key = (struct str){hex, DEDUP_KEY_N};
    page->possible_duplicate = str_from(cause);
    return page;
}

const struct notice *followup_notice(const struct global *g, const struct incident *i,
                                     const struct sent_page *to, enum notice_event event,
                                     const char *cause, bool to_current_key, struct arena *a)
{
    struct notice_page *page = followup_details(g, i, to, event, cause, a);

    page->key = arena_str(a, str_from(to->key));
    page->address = service_page_address(g, to, a);
    page->to_current_key = to_current_key;
    return build_notice(g, i, page, a);
}

/* ---- digests ---- */

static struct digest_entry entry_of(const struct global *g, const struct incident *i,
                                    struct notice_page *page, struct arena *a)
{
    const struct message_subject subject = add_subject(g, i, page, a);
    const struct report *report =
        subject.named.n > 0 ? subject.named.v[0] : TAILQ_FIRST(&i->reports);
    struct digest_entry ret = {.page = page, .rank = severity_of(page->severity)};
    struct notice_alert alerts[PAGE_ALERTS_MAX];

    for (size_t k = 0; k < subject.named.n; k++)
        alerts[k] = (struct notice_alert){.labels = subject.named.v[k]->s.labels,
                                          .annotations = subject.named.v[k]->s.annotations};
    page_set_listing(a, page, alerts, subject.named.n, subject.named.total);
    if (i->system != NULL) {
        ret.labels = i->system->labels;
    } else if (report != NULL) {
        ret.labels = report->s.labels;
        ret.annotations = report->s.annotations;
    }
    return ret;
}

struct digest_entry page_digest_entry(const struct global *g, const struct page *p, struct arena *a)
{
    const struct system_alert *system = p->incident->system;
    struct notice_page *page = page_details(g, p, a);
    struct digest_entry ret = entry_of(g, p->incident, page, a);

    page->cause = page_cause_in_digest(g, p->incident, &p->reason, a);
    page->also_open = also_open_text(g, p, a);
    /* These pages must not get lost among the incidents that are only counted. */
    if (p->reason.kind == REASON_REQUEST || system_alert_is_manual(system) ||
        system_alert_is_outage(system))
        ret.rank += SEVERITY_CRITICAL;
    return ret;
}

struct digest_entry followup_digest_entry(const struct global *g, const struct incident *i,
                                          const struct sent_page *to, enum notice_event event,
                                          const char *cause, struct arena *a)
{
    struct digest_entry ret = entry_of(g, i, followup_details(g, i, to, event, cause, a), a);

    if (event == NOTICE_REOPENED)
        ret.rank += SEVERITY_CRITICAL;
    return ret;
}

const struct notice *digest_for_target(const struct global *g, struct digest_entry *v, size_t n,
                                       const struct incident *opener, struct arena *a)
{
    const struct person *person;
    const struct receiver *to = target_receiver(node_config(g), v[0].page->target, &person);
    const struct notice recipient = {.receiver = to != NULL ? to->name : v[0].page->target,
                                     .user = person != NULL ? &person->user : NULL,
                                     .external_url = str_from(node_context(g)->external_url)};
    struct notice_page *page;
    const struct notice *ret = digest_notice(
        v, n, opener != NULL ? entry_of(g, opener, incident_details(g, opener, a), a).page : NULL,
        &recipient, &page, a);

    set_time_zone(g, person, page, a);
    if (page->event != NOTICE_PAGE) {
        page->url = arena_fmt(a, STR_FMT "/#/incidents", STR_ARG(link_base(g)));
        return ret;
    }
    page->url = link_url(g, "digests", page->incident, person, true, a);
    page->ack_url = arena_fmt(a, "%s/api/v1/digests/" STR_FMT "/ack", node_context(g)->external_url,
                              STR_ARG(page->incident));
    return ret;
}
