#include "edge/core/standby/api/incidents_api.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/api/http_params.h"
#include "common/core/api/incident_sample.h"
#include "common/core/api/response.h"
#include "common/core/escalation/firing_token.h"
#include "common/core/escalation/snooze.h"
#include "edge/core/alerts/alert_sites.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/node/node.h"
#include "edge/core/node/request_role.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/api/actions.h"
#include "edge/core/standby/api/bulk_actions.h"
#include "edge/core/standby/decision.h"
#include "edge/core/standby/firings.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/page_records.h"
#include "edge/core/standby/standby_internal.h"

#define PATH "/api/v1/incidents"
#define PREFIX_MIN 6
#define ALERTS_SHOWN_MAX 100

/* Returns the open incident whose standby ID or global ID starts with `id`, or NULL if there is no
 * match, the prefix is ambiguous, or it is shorter than PREFIX_MIN. */
static struct standby_incident *find_by_prefix(const struct standby *s, struct str id,
                                               struct now now)
{
    struct standby_incident *i, *found = NULL;

    if (id.n < PREFIX_MIN)
        return NULL;
    TAILQ_FOREACH (i, &s->incidents, link) {
        if (!standby_is_answerable(i, now) ||
            !(str_starts(str_from(i->r.id), id) || str_starts(str_from(i->global_id), id)))
            continue;
        if (found != NULL)
            return NULL;
        found = i;
    }
    return found != NULL || !s->on ? found : standby_find_by_global_id(s, id, now);
}

/* ---- responses while the edge is not on standby ---- */

/* Returns when standby will begin unless a global node responds first, or TIME_NEVER if that cannot
 * be predicted. */
static int64_t expected_start_mono(const struct edge *e, const struct standby *s, struct now now)
{
    int64_t begins_ms = standby_begins_mono(e, s);

    return s->global_responds || edge_config(e)->federation->standby.steps_n == 0 ||
                   begins_ms <= now.mono_ms
               ? TIME_NEVER
               : begins_ms;
}

static struct str idle_reason(const struct edge *e, const struct standby *s, struct now now,
                              struct arena *a)
{
    int64_t begins_ms = expected_start_mono(e, s, now);

    if (edge_config(e)->federation->standby.steps_n == 0)
        return STR("this edge does not escalate incidents because standby.steps is not configured");
    if (s->global_responds)
        return STR("this site is not on standby; use a global node to manage its incidents");
    if (begins_ms == TIME_NEVER)
        return STR("no global node is reachable; this edge will go on standby after it has checked "
                   "with its peers");
    return arena_fmt(a,
                     "this edge is not on standby yet; no global node is reachable, but one may "
                     "still have paging duty for this site until " STR_FMT,
                     STR_ARG(time_rfc3339_ms(a, now.wall_ms + begins_ms - now.mono_ms)));
}

static void write_idle(const struct edge *e, const struct standby *s, struct now now,
                       struct arena *a, struct json_writer *w)
{
    int64_t begins_ms = expected_start_mono(e, s, now);

    if (s->on)
        return;
    json_put_str(w, "idle", idle_reason(e, s, now, a));
    if (begins_ms != TIME_NEVER)
        json_put_time(w, "begins_at", now.wall_ms + begins_ms - now.mono_ms);
}

/* Responds to a request for an unknown incident, normally with 404. If standby is about to begin,
 * responds with 503 and Retry-After, because a user who was paged by a global node that has become
 * unreachable may find the incident here soon. */
static void reply_not_found(const struct edge *e, const struct standby *s,
                            const struct engine_request *r, struct now now, struct out *out)
{
    int64_t begins_ms = s->on ? TIME_NEVER : expected_start_mono(e, s, now);
    struct arena *a = out_arena(out);
    struct engine_reply reply;
    struct json_writer *w;

    if (begins_ms == TIME_NEVER) {
        out_reply_error(out, r->id, 404, "incident not found on this edge%s" STR_FMT,
                        s->on ? "" : ": ", STR_ARG(s->on ? STR_EMPTY : idle_reason(e, s, now, a)));
        return;
    }
    w = json_start(out_arena(out));
    json_put_str(w, "error", idle_reason(e, s, now, a));
    json_put_time(w, "begins_at", now.wall_ms + begins_ms - now.mono_ms);
    reply = response_json(r->id, 503, json_finish(w));
    response_add_header(&reply, "Retry-After",
                        arena_fmt(a, "%ld", (begins_ms - now.mono_ms + MS_PER_S - 1) / MS_PER_S));
    out_reply(out, &reply);
}

/* ---- listing and showing incidents ---- */

static bool has_ack(const struct standby_incident *i)
{
    if (i->shows_bystanders) /* The answers belong to the resolved incident. */
        return false;
    return answers_exist(&i->facts.shared) || i->seen.separate.exists;
}

static bool has_covered(const struct standby_incident *i)
{
    return i->seen.has_covered || i->seen.separate.exists;
}

static void write_answer(const struct standby_incident *i, struct now now, struct json_writer *w)
{
    const struct ack *snooze = ack_list_snooze(&i->facts.shared.acks);
    int64_t ends_ms =
        snooze != NULL ? snooze->at_mono_ms + snooze->snooze_ms : i->seen.separate.ends_mono_ms;

    if (!has_ack(i))
        return;
    json_put_str(w, "acked_by",
                 str_from(answers_exist(&i->facts.shared)
                              ? ack_list_last(&i->facts.shared.acks)->user
                              : i->seen.separate.by));
    if ((snooze != NULL || i->seen.separate.is_snooze) && i->seen.pageable == 0)
        json_put_time(w, "snoozed_until", now.wall_ms + (ends_ms - now.mono_ms));
}

const char *standby_incident_state(const struct standby_incident *i)
{
    if (!standby_is_shown_as_open(i))
        return "resolved";
    /* An acknowledgement does not cover alerts that fired after it. */
    return (has_ack(i) || i->seen.acked_by_sender) && i->seen.pageable == 0 ? "acknowledged"
                                                                            : "triggered";
}

static bool awaits_answer_in_gap(const struct standby_incident *i, struct now now)
{
    if (standby_is_shown_as_open(i) || !standby_is_answerable(i, now))
        return false;
    STANDBY_EACH_FIRING (i, f) {
        if (!f->ended && !f->covered && !f->suppressed)
            return true;
    }
    return false;
}

/* Suppressed alerts describe an incident only if it has no others. */
static const struct standby_fingerprints *main_alerts(const struct standby_incident *i)
{
    return i->firing.n == 0 && standby_is_shown_as_open(i) ? &i->suppressed : &i->firing;
}

static const struct alert *first_alert(const struct edge *e, const struct standby_incident *i)
{
    return main_alerts(i)->n > 0 ? alerts_find(edge_alerts(e), main_alerts(i)->v[0]) : NULL;
}

/* Returns a label of the incident's last alert. */
static struct str label_of(const struct edge *e, const struct standby_incident *i, struct str name)
{
    const struct alert *a = NULL;

    for (size_t n = main_alerts(i)->n; a == NULL && n-- > 0;)
        a = alerts_find(edge_alerts(e), main_alerts(i)->v[n]);
    return a != NULL ? alert_label(a, name) : STR_EMPTY;
}

struct str standby_incident_team(const struct edge *e, const struct standby_incident *i)
{
    return label_of(e, i, STR("team"));
}

static bool is_covered(const struct standby_incident *i, uint64_t fp)
{
    const struct standby_firing *f = standby_firing_find(i, fp);

    return f != NULL && (f->covered || f->covered_separately);
}

static void add_to_sample(const struct edge *e, const struct standby_incident *i, bool covered,
                          struct incident_sample *s, struct arena *a)
{
    for (size_t n = 0; n < main_alerts(i)->n && !s->has_more; n++) {
        uint64_t fp = main_alerts(i)->v[n];
        const struct alert *m =
            is_covered(i, fp) == covered ? alerts_find(edge_alerts(e), fp) : NULL;

        if (m != NULL)
            incident_sample_add(s, (struct notice_alert){.labels = alert_labels(m, a),
                                                         .annotations = alert_annotations(m, a),
                                                         .generator_url = alert_generator_url(m, a),
                                                         .fp = fp});
    }
}

/* Unanswered alerts come first. */
static struct incident_sample sample_of(const struct edge *e, const struct standby_incident *i,
                                        struct arena *a)
{
    struct incident_sample ret = {.n = 0};

    add_to_sample(e, i, false, &ret, a);
    add_to_sample(e, i, true, &ret, a);
    return ret;
}

static struct str summary_of(const struct incident_sample *s)
{
    return s->n > 0 ? incident_summary_of(s->v[0].annotations) : STR_EMPTY;
}

/* Writes the reason why no page is sent, if all of the incident's alerts are suppressed. */
static void write_suppressed(struct edge *e, const struct standby_incident *i, struct now now,
                             struct json_writer *w)
{
    const struct alert *first = first_alert(e, i);
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str cause;

    if (first == NULL || i->seen.pageable > 0 || has_covered(i))
        return;
    cause = edge_suppress_cause(e, first, STR_EMPTY, now, a);
    if (cause.n > 0)
        json_put_str(w, "suppressed",
                     str_starts(cause, STR("silence:"))     ? STR("silenced")
                     : str_starts(cause, STR("inhibited:")) ? STR("inhibited")
                                                            : STR("muted"));
}

static struct str_list sites_of(const struct edge *e, const struct standby_incident *i,
                                struct arena *a)
{
    return edge_alert_sites(e, main_alerts(i)->v, main_alerts(i)->n, a);
}

bool standby_incident_has_site(const struct edge *e, const struct standby_incident *i,
                               struct str site)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct str_list sites = sites_of(e, i, a);

    return str_is_among(site, sites.v, sites.n);
}

void standby_incident_view(struct edge *e, const struct standby_incident *i, struct now now,
                           struct json_writer *w)
{
    const struct decision d = standby_decision(e, i, now);
    int64_t due_ms = min_i64(d.next.due_mono_ms, d.unnamed_page_ms), opened_wall_ms = now.wall_ms;
    struct arena *arena CLEARED_ARENA = arena_new(0);
    struct str detail = label_of(e, i, STR("service"));
    const struct incident_sample sample = sample_of(e, i, arena);
    const struct str_list sites = sites_of(e, i, arena);

    VEC_EACH (main_alerts(i), uint64_t, fp) {
        const struct alert *a = alerts_find(edge_alerts(e), *fp);

        if (a != NULL)
            opened_wall_ms = min_i64(opened_wall_ms, paging_starts_wall_ms(e, a));
    }
    json_open_object(w);
    JSON_PUT(w, KV("id", standby_display_id(i)), KV("state", standby_incident_state(i)),
             KV("title", i->title), KV("severity", STR("critical")),
             KV("team", standby_incident_team(e, i)), KV("generation", i->r.generation));
    json_put_nonempty(w, "detail", detail);
    incident_sample_put_subject(w, &sample, str_from(i->title), detail);
    json_put_nonempty(w, "summary", summary_of(&sample));
    json_key_array(w, "affected_sites");
    VEC_EACH (&sites, const struct str, site)
        json_add_str(w, *site);
    json_close_array(w);
    json_put_time(w, "opened_at", opened_wall_ms);
    write_answer(i, now, w);
    JSON_PUT(w, KV("alerts", (uint64_t)(i->firing.n + i->suppressed.n)), KV("steps", i->r.steps));
    if (edge_standby(e)->on && due_ms != NOT_DUE)
        json_put_time(w, "next_step_at", now.wall_ms + max_i64(0, due_ms - now.mono_ms));
    if (awaits_answer_in_gap(i, now))
        json_put_bool(w, "may_return", true);
    json_put_str(w, "paged_by", str_from(i->r.by));
    write_suppressed(e, i, now, w);
    json_close_object(w);
}

static bool matches_search(const struct edge *e, const struct standby_incident *i,
                           const struct incident_query *q)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf text CLEARED = BUF_EMPTY;
    const struct incident_sample sample = sample_of(e, i, a);
    const struct str_list sites = sites_of(e, i, a);

    buf_add_fmt(&text, "%s %s (" STR_FMT ") " STR_FMT " " STR_FMT, standby_display_id(i), i->title,
                STR_ARG(label_of(e, i, STR("service"))), STR_ARG(summary_of(&sample)),
                STR_ARG(standby_incident_team(e, i)));
    VEC_EACH (&sites, const struct str, site)
        buf_add_fmt(&text, " " STR_FMT, STR_ARG(*site));
    return incident_sample_matches(&sample, q, &text);
}

/* Applies every filter except the state. All incidents on standby have high urgency. The filter
 * `mine` is ignored, because an edge often pages receivers that name no user. */
static bool passes_filters(const struct edge *e, const struct standby_incident *i,
                           const struct incident_query *q)
{
    return standby_is_shown_as_open(i) && q->folded_under.n == 0 &&
           (q->urgency.n == 0 || str_eq_c(q->urgency, "high")) &&
           (q->team.n == 0 || str_eq(q->team, standby_incident_team(e, i))) &&
           (q->site.n == 0 || standby_incident_has_site(e, i, q->site)) &&
           (q->search.n == 0 || matches_search(e, i, q));
}

static enum incident_group group_of(const struct standby_incident *i)
{
    if (i->seen.pageable > 0)
        return GROUP_UNACKNOWLEDGED;
    return has_ack(i) && has_covered(i) ? GROUP_ACKNOWLEDGED : GROUP_SUPPRESSED;
}

static void write_list(struct edge *e, const struct standby *s, const struct incident_query *q,
                       struct now now, struct json_writer *w)
{
    struct incident_counts counts = {.triggered = 0};
    const struct standby_incident *i;
    uint64_t matching = 0;

    json_key_array(w, "incidents");
    for (unsigned group = 0; s->on && group < (q->by_priority ? GROUP_RESOLVED : 1); group++) {
        TAILQ_FOREACH (i, &s->incidents, link) {
            if ((q->by_priority && group_of(i) != group) || !passes_filters(e, i, q))
                continue;
            incident_counts_add(&counts, standby_incident_state(i), group_of(i));
            if (!incident_query_has_state(q, standby_incident_state(i)) ||
                !incident_query_has_group(q, group_of(i)))
                continue;
            if (incident_query_returns(q, matching++))
                standby_incident_view(e, i, now, w);
        }
    }
    json_close_array(w);
    json_put_u64(w, "matching", matching);
    incident_counts_put(w, &counts);
}

/* An edge's roles do not depend on the incident, so one object applies to the whole list. */
static void write_denied(const struct engine_request *r, struct arena *a, struct json_writer *w)
{
    struct str why = request_role_error(r, ROLE_RESPONDER, a);
    const char *anonymous = "to respond at this edge, log in or use the link in your page";

    json_key_object(w, "denied");
    if (request_role(r) < ROLE_RESPONDER)
        JSON_PUT(w, KV("ack", why), KV("snooze", why), KV("note", why), KV("silence", why));
    else if (r->who.kind != PRINCIPAL_USER)
        JSON_PUT(w, KV("ack", anonymous), KV("snooze", anonymous), KV("note", anonymous));
    json_close_object(w);
}

static void list_incidents(struct edge *e, const struct standby *s, const struct engine_request *r,
                           struct now now, struct out *out)
{
    struct http_params params = http_query_parse(r->query, out_arena(out));
    /* Without `order`, the API returns all incidents. */
    bool has_order = http_param_get(&params, "order").n > 0;
    struct incident_query q;
    struct json_writer *w;
    struct err err;

    if (incident_query_parse(r->query, out_arena(out), &q, &err) < 0 && has_order) {
        out_reply_error(out, r->id, 400, "%s", err.text);
        return;
    }
    if (!has_order)
        q.limit = q.offset = 0;
    w = response_begin(out);
    JSON_PUT(w, kv_bool("standby", s->on));
    write_list(e, s, &q, now, w);
    if (q.permissions)
        write_denied(r, out_arena(out), w);
    write_idle(e, s, now, out_arena(out), w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* Writes the alerts that an answer covers, or the others, and counts them in *all. */
static void write_alerts(struct edge *e, const struct standby_incident *i,
                         const struct incident_sample *sample,
                         const struct standby_fingerprints *alerts, bool covered, size_t *all,
                         struct now now, struct json_writer *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    VEC_EACH (alerts, uint64_t, fp) {
        const struct alert *m = alerts_find(edge_alerts(e), *fp);

        if (m == NULL || !alert_fires_for_paging(m) || is_covered(i, *fp) != covered ||
            (*all)++ >= ALERTS_SHOWN_MAX)
            continue;
        json_open_object(w);
        JSON_PUT(w, KV("site", edge_alert_site(e, m)), KV("state", STR("firing")),
                 KV("suppressed", edge_suppress_cause(e, m, STR_EMPTY, now, a)),
                 KV_TIME("starts_at", paging_starts_wall_ms(e, m)));
        labels_put_json(w, "labels", alert_labels(m, a));
        labels_put_json(w, "annotations", alert_annotations(m, a));
        if (has_covered(i))
            json_put_bool(w, "covered", covered);
        incident_sample_put_alert_subject(w, sample, alert_labels(m, a), alert_annotations(m, a));
        json_close_object(w);
    }
}

static void write_alert_list(struct edge *e, const struct standby_incident *i, struct now now,
                             struct json_writer *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct incident_sample sample = sample_of(e, i, a);
    size_t all = 0;

    incident_sample_put_context(w, &sample);
    json_key_array(w, "members");
    write_alerts(e, i, &sample, &i->firing, false, &all, now, w);
    write_alerts(e, i, &sample, &i->firing, true, &all, now, w);
    write_alerts(e, i, &sample, &i->suppressed, false, &all, now, w);
    write_alerts(e, i, &sample, &i->suppressed, true, &all, now, w);
    json_close_array(w);
    json_put_u64(w, "members_left_out", all > ALERTS_SHOWN_MAX ? all - ALERTS_SHOWN_MAX : 0);
}

struct timeline_entry {
    int64_t at_wall_ms;
    const char *what, *who;
    struct str user; /* The user whom the receiver in `who` pages, or "". */
    struct str text;
};

struct timeline {
    struct timeline_entry *v;
    size_t n, cap;
};

static void timeline_add(struct timeline *t, const struct timeline_entry *e)
{
    size_t at = t->n;

    (void)VEC_PUSH(t);
    while (at > 0 && t->v[at - 1].at_wall_ms > e->at_wall_ms) {
        t->v[at] = t->v[at - 1];
        at--;
    }
    t->v[at] = *e;
}

static void timeline_add_page(struct timeline *t, const struct standby_config *c,
                              const struct standby_sent_page *p, struct arena *a)
{
    struct str user =
        p->rejected ? standby_receiver_user(c, str_from(p->receiver)) : str_from(p->user);

    timeline_add(t, &(struct timeline_entry){.at_wall_ms = p->at_wall_ms,
                                             .what = standby_sent_page_event(p),
                                             .who = p->receiver,
                                             .user = user,
                                             .text = arena_fmt(a, "standby, step %lu", p->step)});
}

/* Writes `"timeline":[…]`, oldest entry first, in the same form as a global node does. */
static void write_timeline(struct json_writer *w, const struct standby_config *c,
                           const struct standby_incident *i, struct now now, struct arena *a)
{
    const struct standby_ack *ack = &i->r.ack;
    const struct page_record *sending;
    struct timeline t = {0};

    VEC_EACH (&i->page_log, const struct standby_sent_page, p)
        timeline_add_page(&t, c, p, a);
    TAILQ_FOREACH (sending, &i->page_records, link)
        timeline_add_page(&t, c, &sending->entry, a);
    VEC_EACH (&i->notes, const struct standby_note, n)
        timeline_add(&t, &(struct timeline_entry){.at_wall_ms = n->at_wall_ms,
                                                  .what = "note",
                                                  .who = n->by,
                                                  .text = str_from(n->text)});
    if (ack->id[0] != '\0')
        timeline_add(&t, &(struct timeline_entry){
                             .at_wall_ms = ack->at_wall_ms,
                             .what = "acknowledged",
                             .who = ack->by,
                             .text = ack->snoozed
                                         ? snooze_describe_utc(a, standby_snooze_end_wall_ms(ack),
                                                               str_from(ack->comment))
                                         : str_from(ack->comment)});
    if (!i->seen.has_covered && standby_ack_has_timed_out(i, now))
        timeline_add(&t, &(struct timeline_entry){
                             .at_wall_ms = ack->at_wall_ms + ack->timeout_ms,
                             .what = "unacknowledged",
                             .who = ack->snoozed ? SNOOZE_ACTOR : "ack_timeout",
                             .text = ack->snoozed ? STR("the snooze ended")
                                                  : STR("the acknowledgement timed out")});
    json_key_array(w, "timeline");
    VEC_EACH (&t, const struct timeline_entry, e) {
        json_open_object(w);
        JSON_PUT(w, KV_TIME("at", e->at_wall_ms), KV("what", e->what), KV("who", e->who));
        json_put_nonempty(w, "user", e->user);
        json_put_nonempty(w, "text", e->text);
        json_close_object(w);
    }
    json_close_array(w);
    VEC_CLEAR(&t);
}

static void write_step(const struct standby_recipients *all, int64_t wall_ms, struct json_writer *w)
{
    json_open_object(w);
    json_put_u64(w, "step", all->step + 1);
    if (wall_ms != TIME_NEVER)
        json_put_time(w, "at", wall_ms);
    json_key_array(w, "pages");
    VEC_EACH (all, const struct standby_recipient, to) {
        json_open_object(w);
        json_put_nonempty(w, "user", to->user);
        JSON_PUT(w, KV("receiver", to->receiver->name), KV("after_ms", 0));
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

/* M2: a step that is only about unnamed firings also pages the first step. */
static struct standby_recipients with_first_recipients(const struct edge *e,
                                                       const struct standby_incident *i,
                                                       const struct next_step *next,
                                                       struct standby_recipients own,
                                                       struct now now, struct arena *a)
{
    struct standby_input of;
    const struct decide_input *in = standby_input(&of, e, i, now);
    struct contacts all CLEARED_CONTACTS = decide_recipients(in, &next->at);
    const struct standby_recipients first = standby_recipients_from(e, 0, now.wall_ms, a);
    struct standby_recipients ret = {.v = ARENA_ARRAY(a, struct standby_recipient, own.n + first.n),
                                     .n = own.n,
                                     .step = own.step};
    size_t added_from = all.n;

    memcpy(ret.v, own.v, own.n * sizeof(*own.v));
    decide_add_first_recipients(in, next, &all);
    VEC_EACH (&first, const struct standby_recipient, to) {
        bool is_added = false;

        for (size_t n = added_from; n < all.n; n++)
            is_added |= str_eq(all.v[n].target, to->target);
        if (is_added)
            ret.v[ret.n++] = *to;
    }
    return ret;
}

/* Writes one round of the standby steps, starting with the next step, in the same form as a global
 * node does. The steps have no times if none is due. */
static void write_escalation(const struct edge *e, const struct standby_incident *i, struct now now,
                             struct json_writer *w, struct arena *a)
{
    size_t steps_n = edge_config(e)->federation->standby.steps_n;
    bool after_ack = i->seen.pageable == 0 && has_ack(i) && has_covered(i);
    const struct decision d = standby_decision(e, i, now);
    int64_t separate_ms = i->seen.separate.exists && !i->seen.has_covered
                              ? i->seen.separate.ends_mono_ms
                              : TIME_NEVER;
    int64_t due_ms = after_ack
                         ? min_i64(min_i64(d.answers_expire_ms, d.answers_outlived_ms), separate_ms)
                         : d.next.due_mono_ms;
    bool is_timed = due_ms != TIME_NEVER;
    int64_t wall_ms = now.wall_ms + (is_timed ? max_i64(0, due_ms - now.mono_ms) : 0);
    size_t first = after_ack ? 0 : (size_t)d.next.at.step;

    json_key_object(w, "escalation");
    json_key_array(w, "steps");
    if (d.unnamed_page_ms < due_ms) {
        int64_t at_ms = now.wall_ms + max_i64(0, d.unnamed_page_ms - now.mono_ms);
        const struct standby_recipients all = standby_recipients_from(e, 0, at_ms, a);

        write_step(&all, at_ms, w);
    }
    for (size_t n = 0; n < steps_n; n++) {
        struct standby_recipients all = standby_recipients_of(e, (first + n) % steps_n, wall_ms, a);

        if (all.n == 0)
            continue;
        if (n == 0 && is_timed && !after_ack && d.unnamed_page_ms >= due_ms)
            all = with_first_recipients(e, i, &d.next, all, now, a);
        write_step(&all, is_timed ? wall_ms : TIME_NEVER, w);
        wall_ms += edge_config(e)->federation->standby.delays_ms[all.step];
    }
    json_close_array(w);
    json_key(w, "end");
    JSON_OBJECT(w, KV("kind", "repeats"));
    json_close_object(w);
}

static void write_viewed(const struct edge *e, const struct standby_incident *i, struct arena *a,
                         struct json_writer *w)
{
    struct firing_set set = {0};

    standby_name_firings(e, i, &set);
    json_put_nonempty(w, "viewed", firing_token_write(a, &set));
    firing_set_clear(&set);
}

static void show_incident(struct edge *e, const struct standby *s, const struct standby_incident *i,
                          const struct engine_request *r, struct now now, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_key(w, "incident");
    standby_incident_view(e, i, now, w);
    write_alert_list(e, i, now, w);
    write_timeline(w, &edge_config(e)->federation->standby, i, now, out_arena(out));
    if (s->on)
        write_escalation(e, i, now, w, out_arena(out));
    JSON_PUT(w, KV("you", r->who.user), kv_bool("by_link", s->by_link), kv_bool("standby", s->on));
    if (s->by_link)
        write_viewed(e, i, out_arena(out), w);
    else
        write_denied(r, out_arena(out), w);
    write_idle(e, s, now, out_arena(out), w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- dispatching requests ---- */

static void handle_action(struct edge *e, struct standby_incident *i,
                          const struct standby_verb *verb, const struct engine_request *r,
                          struct now now, struct out *out)
{
    struct standby_action action;

    if (!standby_action_read(e, verb, r, r->body, now, &action, out))
        return;
    switch (standby_action_check(e, i, &action, now)) {
    case STANDBY_ANSWER_UNKNOWN:
        out_reply_error(out, r->id, 409,
                        "this edge has no record of the notification; try again in a few seconds, "
                        "use the link in a more recent notification, or log in");
        break;
    case STANDBY_ANSWER_ENDED:
        out_reply_error(out, r->id, 409,
                        "the alerts in this notification have resolved; use the link in a more "
                        "recent notification, or log in");
        break;
    case STANDBY_ANSWER_SUPPRESSED:
        out_reply_error(out, r->id, 409,
                        "skipped because the incident is suppressed; open it to respond anyway");
        break;
    case STANDBY_ANSWER_OK:
        standby_action_apply(e, i, &action, now, out);
        standby_action_reply(e, r, i->txn, standby_action_result_for(e, i, &action, out), out);
        break;
    }
}

bool standby_request(struct edge *e, struct standby *s, const struct engine_request *r,
                     struct now now, struct out *out)
{
    struct str rest = str_sub(r->path, sizeof(PATH) - 1, r->path.n), verb;
    bool get = str_eq_c(r->method, "GET");
    const struct standby_verb *action;
    struct standby_incident *i;
    size_t slash;

    if (standby_bulk_request(e, r, now, out))
        return true;
    if (!str_starts(r->path, STR(PATH)) || (rest.n > 0 && rest.p[0] != '/'))
        return false;
    if (rest.n == 0 && get) {
        list_incidents(e, s, r, now, out);
        return true;
    }
    rest = str_sub(rest, 1, rest.n);
    slash = str_find_char(rest, '/');
    verb = str_sub(rest, slash, rest.n);
    i = find_by_prefix(s, str_sub(rest, 0, slash), now);
    action = str_eq_c(r->method, "POST") ? standby_verb_find(str_sub(verb, 1, verb.n)) : NULL;
    if (verb.n == 0 ? !get : action == NULL)
        out_reply_error(out, r->id, 405, STANDBY_ACTION_UNSUPPORTED);
    else if (i == NULL)
        reply_not_found(e, s, r, now, out);
    else if (get)
        show_incident(e, s, i, r, now, out);
    else
        handle_action(e, i, action, r, now, out);
    return true;
}
