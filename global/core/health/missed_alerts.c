#include "global/core/health/missed_alerts.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/core/escalation/standby_id.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/incidents/standby/journal.h"

#define RULE_NAME "alerts-missed"
/* A first page is promised within this time, so a shorter episode needs no outage to go unpaged. */
#define FIRST_PAGE_MS (5 * MS_PER_S)
#define TITLE_MAX 100
#define SUMMARY_MAX 200

/* The latest episode of an incident that may not have paged. */
struct missed {
    char key[DEDUP_KEY_N + 1];
    char site[IDENTITY_NAME_MAX + 1], standby_id[STANDBY_ID_N + 1];
    char *team, *text;
    uint64_t firing_id; /* The lowest ID of its firings, which is the same at all nodes. */
    int64_t began_mono_ms, noted_mono_ms;
    bool was_open;    /* This node had the incident open, but lacked paging duty. */
    bool has_expired; /* It is an event that has expired while it waited for support hours. */
    UT_hash_handle hh;
};

struct missed_alerts {
    struct missed *by_key;
    int64_t review_mono_ms, expire_mono_ms;
};

struct missed_alerts *missed_alerts_new(void)
{
    return xcalloc(1, sizeof(struct missed_alerts));
}

static void free_entry(struct missed_alerts *t, struct missed *x)
{
    ANALYZER_ASSUME(t->by_key != NULL && (x == t->by_key) == (x->hh.prev == NULL));
    HASH_DEL(t->by_key, x);
    free(x->team);
    free(x->text);
    free(x);
}

void missed_alerts_free(struct global *g)
{
    struct missed_alerts *t = node_modules(g)->missed_alerts;

    while (t->by_key != NULL)
        free_entry(t, t->by_key);
    free(t);
}

static struct missed *add_entry(struct global *g, struct str key, struct str team,
                                uint64_t firing_id)
{
    struct missed_alerts *t = node_modules(g)->missed_alerts;
    struct missed *x = xmalloc(sizeof(*x));

    *x = (struct missed){.team = xstrndup(team.p, team.n),
                         .firing_id = firing_id,
                         .noted_mono_ms = node_now(g).mono_ms};
    str_copy(x->key, sizeof(x->key), key);
    HASH_ADD(hh, t->by_key, key, key.n, x);
    return x;
}

/* ---- database rows ---- */

static struct str row_key_of(const struct missed *x, struct out *out)
{
    return arena_fmt(out_arena(out), MISSED_ROW_PREFIX "%s", x->key);
}

static void store(const struct global *g, const struct missed *x, struct out *out)
{
    struct str key = row_key_of(x, out);
    struct json_writer *w = json_start(out_arena(out));

    JSON_PUT(w, KV("site", x->site), KV("standby", x->standby_id), KV("team", x->team),
             KV("text", x->text), KV_HEX("firing", x->firing_id),
             KV("began_ms", node_now(g).wall_ms - (node_now(g).mono_ms - x->began_mono_ms)),
             KV("was_open", x->was_open));
    json_put_flag(w, "expired", x->has_expired);
    out_put(out, GLOBAL_ROW_META, key, json_finish(w));
}

static void forget(struct missed_alerts *t, struct missed *x, struct out *out)
{
    out_delete(out, GLOBAL_ROW_META, row_key_of(x, out));
    free_entry(t, x);
}

/* The wait begins again, because the edges must upload their standby records again. */
bool missed_alerts_restore(struct global *g, struct str row_key, const struct json_view *o)
{
    struct str key = str_sub(row_key, strlen(MISSED_ROW_PREFIX), row_key.n);
    struct str site = STR_EMPTY, standby = STR_EMPTY, team = STR_EMPTY, text = STR_EMPTY;
    uint64_t firing_id = 0;
    int64_t began_ms = 0;
    bool was_open = false, has_expired = false;

    if (JSON_GET(o, NULL, INTO("site", &site), INTO("standby", &standby), INTO("team", &team),
                 INTO("text", &text), INTO_HEX("firing", &firing_id), INTO("began_ms", &began_ms),
                 INTO("was_open", &was_open), INTO("expired", &has_expired)) < 0 ||
        key.n != DEDUP_KEY_N || !identity_name_valid(site) || standby.n != STANDBY_ID_N ||
        team.n == 0 || text.n == 0)
        return false;
    struct missed *x = add_entry(g, key, team, firing_id);

    str_copy(x->site, sizeof(x->site), site);
    str_copy(x->standby_id, sizeof(x->standby_id), standby);
    x->text = xstrndup(text.p, text.n);
    x->began_mono_ms = past_wall_to_mono(g, began_ms);
    x->was_open = was_open;
    x->has_expired = has_expired;
    return true;
}

/* ---- collecting episodes ---- */

static int64_t duration_ms(const struct report *report)
{
    return report->firing.episode.to_mono_ms - report->firing.episode.from_mono_ms;
}

/* An edge that reconnects later than its peer must not raise a second alarm. */
static bool was_reported_by_peer(const struct report *report)
{
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (!p->s.firing && duration_ms(p) >= FIRST_PAGE_MS &&
            p->firing.episode.to_mono_ms > report->firing.episode.from_mono_ms)
            return true;
    }
    return false;
}

static bool could_not_page(const struct report *report)
{
    if (report->silenced || report->s.suppressed_until_wall_ms > 0)
        return false;
    return !report->held ||
           (!report->stream->site->duty && report->incident->facts.shared.at.step < 0 &&
            !report->incident->inhibition.active);
}

static bool outlasts_wait_step(const struct report *report, const struct policy *p)
{
    return !p->steps[0].wait || ((p->steps_n > 1 || p->on_exhausted != EXHAUSTED_STOP) &&
                                 duration_ms(report) >= p->steps[0].delay_ms + FIRST_PAGE_MS);
}

/* Returns whether support hours would have kept the episode from paging even without an outage. */
static bool waited_for_support_hours(const struct global *g, const struct report *report,
                                     const struct team *team)
{
    int64_t began_ms =
        node_now(g).wall_ms - (node_now(g).mono_ms - report->firing.episode.from_mono_ms);

    return urgency_defers_span(g, team, rule_for(node_config(g), report->s.labels), began_ms,
                               began_ms + max_i64(0, duration_ms(report) - FIRST_PAGE_MS));
}

static void describe(struct missed *x, const struct report *report, struct str title,
                     struct arena *a)
{
    struct str at = time_rfc3339_ms(a, standby_clamp_time(report->s.first_seen_wall_ms));
    struct str service = labels_get(report->s.labels, STR("service"));
    struct str summary = labels_get(report->s.annotations, STR("summary"));
    struct str name = service.n > 0
                          ? arena_fmt(a, STR_FMT " (" STR_FMT ")", STR_ARG(title), STR_ARG(service))
                          : title;

    x->began_mono_ms = report->firing.episode.from_mono_ms;
    str_copy(x->site, sizeof(x->site), str_from(report->stream->site->name));
    standby_make_id(x->standby_id, str_from(x->site),
                    labels_get(report->s.labels, STR("alertname")), service);
    name.n = utf8_truncated_length(name, TITLE_MAX);
    summary.n = utf8_truncated_length(summary, SUMMARY_MAX);
    if (x->has_expired && summary.n > 0)
        name = arena_fmt(a, STR_FMT " \"" STR_FMT "\"", STR_ARG(name), STR_ARG(summary));
    free(x->text);
    x->text = xstrdup(arena_fmt(a, STR_FMT " in %s at " STR_FMT " " STR_FMT " UTC for %ld min",
                                STR_ARG(name), x->site, STR_ARG(str_sub(at, 0, 10)),
                                STR_ARG(str_sub(at, 11, 16)),
                                max_i64(1, (duration_ms(report) + MS_PER_MIN / 2) / MS_PER_MIN))
                          .p);
}

void missed_alerts_note(struct global *g, const struct report *report, struct out *out)
{
    struct missed_alerts *t = node_modules(g)->missed_alerts;
    struct missed *x;
    bool may_have_waited =
        row_is_expired_event(&report->s) && !report->silenced && !report_is_left_out(report);
    bool had_outage = could_not_page(report) &&
                      duration_ms(report) >= group_wait_of_episode_ms(g, report) + FIRST_PAGE_MS;

    if (!(had_outage || may_have_waited) || was_reported_by_peer(report))
        return;
    struct subject subject = subject_of(g, report, out_arena(out));
    uint64_t firing_id =
        standby_site_firing_id(report_reporting_site(report), report->fp, report->s.starts_wall_ms);
    bool has_waited = waited_for_support_hours(g, report, subject.team);

    if (!(has_waited ? may_have_waited
                     : had_outage && outlasts_wait_step(report, subject.team->policy)))
        return;
    HASH_FIND(hh, t->by_key, subject.key.p, subject.key.n, x);
    if (x == NULL) {
        if (HASH_COUNT(t->by_key) >= node_context(g)->limits.reports_max)
            return;
        x = add_entry(g, subject.key, subject.team->name, firing_id);
    }
    x->was_open |= report->held || has_waited;
    x->has_expired = has_waited;
    x->firing_id = firing_id < x->firing_id ? firing_id : x->firing_id;
    if (x->text == NULL || report->firing.episode.from_mono_ms > x->began_mono_ms)
        describe(x, report, subject.title, out_arena(out));
    store(g, x, out);
}

/* ---- episodes that need no alarm ---- */

static bool was_paged_on_standby(const struct global *g, const struct missed *x)
{
    const struct site *site = site_find(g, str_from(x->site));
    const struct standby_report *d = site != NULL ? standby_report_find(site, x->standby_id) : NULL;

    return d != NULL && d->r.paged && d->step_mono_ms >= x->began_mono_ms - FIRST_PAGE_MS;
}

/* Returns whether any node has been able to page for the incident since the episode began. */
static bool was_handled(const struct global *g, const struct missed *x)
{
    const struct dedup *d = dedup_find(g, str_from(x->key));
    const struct incident *i = d != NULL ? d->last : NULL;

    /* M10: the incident has passed its retention while this node was away. */
    if (d != NULL && node_now(g).mono_ms - x->began_mono_ms > node_config(g)->retention_ms &&
        past_wall_to_mono(g, d->deleted_resolved_wall_ms) >= x->began_mono_ms)
        return true;
    if (d != NULL && d->mirror_generation > d->generation)
        return d->mirror_open ||
               past_wall_to_mono(g, d->mirror_resolved_wall_ms) >= x->began_mono_ms;
    if (i == NULL || !i->facts.resolved)
        return i != NULL;
    return past_wall_to_mono(g, i->resolved_wall_ms) >= x->began_mono_ms &&
           (!x->was_open || i->facts.shared.at.step >= 0 || i->facts.shared.acks.n > 0 ||
            i->facts.shared.forced);
}

/* ---- alarms ---- */

static struct str alarm_key(struct labels labels, struct arena *a)
{
    return arena_fmt(a, MISSED_ALERTNAME "\xff" STR_FMT "\xff" STR_FMT,
                     STR_ARG(labels_get(labels, STR("team"))),
                     STR_ARG(labels_get(labels, STR("outage"))));
}

static const struct dedup *find_alarm(const struct global *g, struct str key)
{
    char hex[2 * SHA256_BYTES + 1];

    sha256_hex(key.p, key.n, hex);
    return dedup_find(g, (struct str){hex, DEDUP_KEY_N});
}

/* The incidents of one team with the same cause, which are consecutive in the sorted table. */
struct batch {
    struct missed *first, *end;
    size_t n;
    bool is_settled, is_overdue;
    bool is_responsible; /* No other node pages for one of the sites. */
};

static int compare_batches(const struct missed *a, const struct missed *b)
{
    int order = strcmp(a->team, b->team);

    return order != 0 ? order : a->has_expired - b->has_expired;
}

static struct batch batch_from(const struct global *g, struct missed *first)
{
    struct batch b = {.first = first, .end = first, .is_settled = true};

    for (; b.end != NULL && compare_batches(b.end, first) == 0; b.end = b.end->hh.next) {
        const struct site *site = site_find(g, str_from(b.end->site));
        int64_t age_ms = node_now(g).mono_ms - b.end->noted_mono_ms;
        bool has_duty = site != NULL && site->duty;

        b.n++;
        b.is_settled &= age_ms >= (has_duty ? MISSED_SETTLE_MS : MISSED_DUTY_WAIT_MS);
        b.is_overdue |= age_ms >= 2 * MISSED_DUTY_WAIT_MS;
        b.is_responsible |=
            has_duty || node_status_next_on_duty(g, str_from(b.end->site), NULL) == NULL;
    }
    return b;
}

static struct str summary_of(const struct batch *b, struct arena *a)
{
    struct buf text = BUF_EMPTY;
    size_t n = 0;

    buf_add_fmt(&text, "No one was paged for %zu incident%s that %s", b->n, b->n == 1 ? "" : "s",
                b->first->has_expired ? "expired outside support hours and may persist"
                                      : "resolved during an outage");
    for (const struct missed *x = b->first; x != b->end && n < MISSED_LISTED_MAX; x = x->hh.next)
        buf_add_fmt(&text, "%s %s", n++ == 0 ? ":" : ";", x->text);
    if (n < b->n)
        buf_add_fmt(&text, "; and %zu more", b->n - n);
    buf_add_char(&text, '.');
    return buf_take(&text, a);
}

/* Raises the batch's alarm if necessary. Returns false if it is too early to decide. */
static bool settle(struct global *g, const struct batch *b, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(MISSED_ALERTNAME)},
                        {STR_INIT("outage"), arena_fmt(a, "%016lx", b->first->firing_id)},
                        {STR_INIT("severity"), STR_INIT("warning")},
                        {STR_INIT("team"), arena_str(a, str_from(b->first->team))}};
    struct system_alert alert = {.labels = {v, ARRAY_SIZE(v)}};
    struct str key = alarm_key(alert.labels, a);
    const struct dedup *d = find_alarm(g, key);

    if (d == NULL && !b->is_settled && !b->is_overdue)
        return false;
    if (d != NULL ? d->generation == 0 && d->mirror_open : b->is_responsible) {
        alert.summary = summary_of(b, a);
        (void)incident_update_system(g, key, &alert, STR(RULE_NAME),
                                     arena_fmt(a, MISSED_ALERTNAME " %s", b->first->team), "", out);
        node_modules(g)->missed_alerts->expire_mono_ms = 0;
    }
    return true;
}

static int compare_missed(const struct missed *a, const struct missed *b)
{
    int order = compare_batches(a, b);

    return order != 0 ? order : strcmp(a->key, b->key);
}

static void review(struct global *g, struct missed_alerts *t, struct out *out)
{
    struct missed *x, *next;

    HASH_ITER (hh, t->by_key, x, next) {
        if (x->has_expired &&
            team_is_outside_hours(g, global_config_find_team(node_config(g), str_from(x->team))))
            x->noted_mono_ms = node_now(g).mono_ms;
        if (node_now(g).mono_ms - x->noted_mono_ms >= MISSED_SETTLE_MS &&
            (was_handled(g, x) || was_paged_on_standby(g, x)))
            forget(t, x, out);
    }
    HASH_SORT(t->by_key, compare_missed);
    for (x = t->by_key; x != NULL;) {
        struct batch b = batch_from(g, x);
        bool is_done = settle(g, &b, out);

        for (; x != b.end; x = next) {
            next = x->hh.next;
            if (is_done)
                forget(t, x, out);
        }
    }
}

/* Resolves the old alarms, and returns when the next one is due. */
static int64_t expire(struct global *g, struct out *out)
{
    int64_t next_ms = TIME_NEVER;

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (i->system == NULL || i->system->resolved || strcmp(i->rule_name, RULE_NAME) != 0)
            continue;
        int64_t left_ms = i->opened_wall_ms + MISSED_ALARM_MS - node_now(g).wall_ms;

        if (left_ms > 0)
            next_ms = min_i64(next_ms, node_now(g).mono_ms + left_ms);
        else
            (void)incident_update_system(g, alarm_key(i->system->labels, out_arena(out)),
                                         &(struct system_alert){.resolved = true}, STR(RULE_NAME),
                                         STR_EMPTY, "the alarm is a day old", out);
    }
    return next_ms;
}

int64_t missed_alerts_run(struct global *g, struct out *out)
{
    struct missed_alerts *t = node_modules(g)->missed_alerts;
    int64_t now_ms = node_now(g).mono_ms;

    if (t->by_key != NULL && now_ms >= t->review_mono_ms) {
        review(g, t, out);
        t->review_mono_ms = now_ms + MISSED_SETTLE_MS / 3;
    }
    if (now_ms >= t->expire_mono_ms)
        t->expire_mono_ms = expire(g, out);
    return min_i64(t->by_key != NULL ? t->review_mono_ms : TIME_NEVER, t->expire_mono_ms);
}
