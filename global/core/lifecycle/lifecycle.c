/* The life of incidents: alerts open them, join them and end them. The states: incident.h. */
#include "global/core/api/api.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/incident/ack_reopen.h"
#include "global/core/incident/firing_index.h"
#include "global/core/lifecycle/generations.h"
#include "global/core/lifecycle/reassign.h"
#include "global/core/lifecycle/recovery.h"
#include "global/core/lifecycle/recovery_buffer.h"
#include "global/core/oncall/user_notices.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/shift_changes.h"
#include "global/core/webhooks/pagerduty_lookups.h"

#include "common/base/vec.h"
#include "common/core/model/reopen.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "global/core/sites/paging_duty.h"
#include "global/core/sites/sites.h"
#include "global/core/standby/handback.h"

#include <assert.h>

#define COMPONENT "incident"
#define RESTORED_SLICE 200

/* ---- identity ---- */

static void key_part(struct buf *b, struct str s)
{
    buf_add_str(b, s);
    buf_add_char(b, (char)0xff);
}

/* What an incident is about. */
struct subject {
    struct str key; /* H(owning team, rule, values of rule.by), plus the site (per-site) or the
                     * member itself (dedup: false) */
    const struct team *team;
    struct str rule, title;
};

static struct str title_with(struct str title, const struct member *m, struct arena *a)
{
    return monitor_title(title, labels_get(m->s.labels, STR("alertname")),
                         labels_get(m->s.labels, STR("name")), a);
}

/* It follows from the alert's labels and the configuration alone, so that every node finds the same
 * one without asking. */
static struct subject subject_of(const struct global *g, const struct member *m, struct arena *a)
{
    const struct rule *rule = rule_for(g->config, m->s.labels);
    struct subject about = {.team = team_owner(g->config, m->s.labels),
                            .rule = rule->name,
                            .title = title_with(STR_EMPTY, m, a)};
    char hex[2 * SHA256_BYTES + 1];
    struct buf b;

    if (about.title.n == 0)
        about.title = labels_get(m->s.labels, STR("service"));
    if (about.title.n == 0)
        about.title = STR("alert without a name");
    buf_init(&b, 0);
    key_part(&b, about.team->name);
    key_part(&b, rule->name);
    for (size_t n = 0; n < rule->by_n; n++) {
        key_part(&b, rule->by[n]);
        key_part(&b, labels_get(m->s.labels, rule->by[n]));
    }
    if (rule->mode == RULE_PER_SITE || !rule->dedup)
        key_part(&b, member_site(m));
    if (!rule->dedup)
        buf_add_hex_u64(&b, m->fp);
    sha256_hex(b.p, b.n, hex);
    buf_clear(&b);
    about.key = arena_str(a, (struct str){hex, DEDUP_KEY_N});
    return about;
}

struct str incident_key_of(const struct global *g, const struct member *m, struct arena *a)
{
    return subject_of(g, m, a).key;
}

/* What has become of it, for people, and in the ledger and the log. */
static void tell(struct global *g, struct incident *i, const char *change, struct str who,
                 struct str text, struct out *out)
{
    incident_add_entry(g, i, out, change, who, text);
    incident_log(g, i, out, change);
    incident_changed(g, i);
}

static struct incident *open_incident(struct global *g, struct dedup *d,
                                      const struct subject *about, struct out *out)
{
    struct incident *i = incident_new(g, d, generation_next(g, d));

    i->team = about->team;
    i->team_name = xstrndup(about->team->name.p, about->team->name.n);
    i->rule_name = xstrndup(about->rule.p, about->rule.n);
    i->title = xstrndup(about->title.p, about->title.n);
    i->owner.under = g->config->owners;
    i->opened_wall_ms = g->now.wall_ms;
    i->begun_mono_ms = i->step_mono_ms = i->heard_mono_ms = g->now.mono_ms;
    incident_bind(g, i);
    g->incidents->open_n++;
    g->incidents->counts.opened++;
    tell(g, i, "opened", STR_EMPTY, about->title, out);
    deeds_join(g, i, out);
    return i;
}

static void reopen(struct global *g, struct incident *i, struct out *out)
{
    i->resolved = i->past = false;
    i->resolved_wall_ms = 0;
    i->begun_mono_ms = i->reopened_mono_ms = g->now.mono_ms;
    g->incidents->open_n++;
    g->incidents->counts.reopened++;
    if (i->terminal != NULL && !incident_has_ack(i) &&
        i->step_mono_ms + escalate_after(g, i).delay_ms <= g->now.mono_ms) {
        /* Who was notified last has had their time, and nobody would be notified of this. */
        escalate_begin_lap(g, i, out);
    }
    tell(g, i, "reopened", STR_EMPTY, STR_EMPTY, out);
}

/* The last one is over for good. */
static struct incident *next_incident(struct global *g, struct dedup *d,
                                      const struct subject *about, struct out *out)
{
    struct incident *i = d->last;

    if (i == NULL || !i->resolved || !generation_is_unused(g, i))
        return open_incident(g, d, about, out);
    generation_use_again(g, i);
    incident_log(g, i, out, "begun anew"); /* the earlier one is none of its history */
    reopen(g, i, out);
    return i;
}

/* The incident of the key that a firing member joins: the open one, the one that closed a moment
 * ago, or a new one. */
static struct incident *incident_for(struct global *g, struct dedup *d, const struct subject *about,
                                     struct out *out)
{
    struct incident *i = d->last;

    if (i != NULL && !i->resolved)
        return i;
    /* Not when another node has a later one open: all nodes speak of one incident. */
    if (i != NULL && !i->forced &&
        reopen_goes_on(i->resolved_mono_ms, g->config->reopen_window_ms, g->now) &&
        !(d->mirror_open && d->mirror_generation > i->generation)) {
        VEC_EACH (&i->acks, struct ack, a)
            a->outlived = true;
        reopen(g, i, out);
        return i;
    }
    i = next_incident(g, d, about, out);
    /* Another node may have paged it already, and somebody acknowledged there. */
    if (d->mirror_generation >= i->generation)
        incident_merge_mirrors(g, i, out);
    return i;
}

/* word: what the ledger says of it, resolved or superseded. */
static void resolve(struct global *g, struct incident *i, const char *word, const char *cause,
                    struct str who, struct out *out)
{
    i->resolved = true;
    i->resolved_wall_ms = g->now.wall_ms;
    i->resolved_mono_ms = g->now.mono_ms;
    g->incidents->open_n--;
    g->incidents->counts.resolved++;
    tell(g, i, word, who, str_from(cause), out);
    pages_drop_waiting(g, i, "resolved", out);
}

/* ---- members ---- */

/* What m says has changed. */
static void note_member(struct incident *i, struct member *m)
{
    holding_set(i, m, m->holds_open);
    i->started_wall_ms = max_i64(i->started_wall_ms, m->s.starts_wall_ms);
}

static void file_member(struct incident *i, struct member *m)
{
    assert(m->incident == NULL);
    m->incident = i;
    TAILQ_INSERT_TAIL(&i->members, m, incident_link);
    i->members_n++;
    note_member(i, m);
}

void incident_unfile(struct member *m)
{
    struct incident *i = m->incident;

    new_alerts_leave(m);
    holding_set(i, m, false);
    TAILQ_REMOVE(&i->members, m, incident_link);
    i->members_n--;
    m->incident = NULL;
    m->of_former = false;
}

/* Somebody has acknowledged the incident: does that cover m, too? What no ack covers may also end,
 * or come back, after it was paged. */
static void review_coverage(struct global *g, struct member *m, bool joined, struct out *out)
{
    struct incident *i = m->incident;
    bool was_acked = incident_acked(i);

    if (joined)
        new_alerts_join(g, i, m);
    else
        new_alerts_note(g, m);
    if (was_acked != incident_acked(i) && !i->resolved) {
        incident_log(g, i, out, was_acked ? "uncovered" : "covered");
        incident_changed(g, i);
    }
}

void incident_affect_site(struct global *g, struct incident *i, struct str site, struct out *out)
{
    bool urgent = i->pace.urgent;

    if (incident_add_site(i, site)) {
        incident_add_entry(g, i, out, "site affected", site, STR_EMPTY);
        i->pace.urgent = urgent; /* unlike other entries */
        incident_log(g, i, out, "joined");
    }
}

/* m comes to i, from another incident or from none. */
static void take_member(struct global *g, struct incident *i, struct member *m, struct out *out)
{
    struct str title = title_with(str_from(i->title), m, out_arena(out));

    if (!str_eq_c(title, i->title)) {
        free(i->title);
        i->title = xstrndup(title.p, title.n);
    }
    m->joined.epoch = m->s.epoch;
    m->joined.episode = m->s.episode;
    file_member(i, m);
    if (incident_has_ack(i))
        review_coverage(g, m, true, out);
    incident_affect_site(g, i, member_site(m), out);
}

/* What still says that it fires goes over from the incident before. */
static void take_holding(struct global *g, struct incident *i, struct incident *old,
                         struct out *out)
{
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &old->members, incident_link, next) {
        if (!member_holds_open(g, m))
            continue;
        incident_unfile(m);
        take_member(g, i, m, out);
        m->of_former = member_ended_elsewhere(g, m) != NULL;
        member_put(m, out);
    }
}

static struct subject subject_again(const struct incident *i)
{
    return (struct subject){.key = str_from(i->dedup_key),
                            .team = i->team,
                            .rule = str_from(i->rule_name),
                            .title = str_from(i->title)};
}

/* The incident was over for longer than it reopens, as was reported only now. */
static void begin_anew(struct global *g, struct incident *old, struct out *out)
{
    struct subject about = subject_again(old);
    struct incident *i;

    if (generation_is_unused(g, old))
        return; /* it is the new one */
    resolve(g, old, "superseded", "it was over for long before it fired again", STR_EMPTY, out);
    old->resolved_mono_ms -= g->config->reopen_window_ms;
    i = incident_for(g, dedup_get(g, about.key), &about, out);
    take_holding(g, i, old, out);
    incident_changed(g, i);
}

/* A firing alert comes to the incident that it belongs to. */
static void join(struct global *g, struct member *m, struct out *out)
{
    struct subject about = subject_of(g, m, out_arena(out));
    struct dedup *d = dedup_lead(g, about.key);
    struct incident *last = d->last, *old, *i;
    bool over = last != NULL && last->resolved;
    bool stays_resolved =
        over && d->mirror_generation <= last->generation && forced_alerts_have(last, m);

    if (last != NULL && incident_was_over(g, last, m))
        begin_anew(g, last, out);
    else if (last != NULL && last->resolved)
        generation_note_pause(g, last, m);
    i = stays_resolved ? last : incident_for(g, d, &about, out);
    if (over && i == last && !stays_resolved)
        ack_again_reopened(i, m);
    /* The incident has begun anew since, under the old number, or without this alert. */
    if (m->incident == i &&
        (stays_resolved || !incident_has_site(i, member_site(m)) || m->of_former))
        incident_unfile(m);
    old = m->incident;
    if (old != i) {
        if (old != NULL) {
            incident_unfile(m);
            incident_changed(g, old);
            incident_review(g, old, "members went over to another incident", out);
        }
        take_member(g, i, m, out);
    }
    incident_alerts_changed(g, i);
}

struct incident *incident_of_past(struct global *g, struct member *m, struct out *out)
{
    struct subject about = subject_of(g, m, out_arena(out));
    struct dedup *d = dedup_lead(g, about.key);
    struct incident *i = d->last;

    if (i == NULL || (i->resolved && m->s.first_seen_wall_ms >
                                         i->resolved_wall_ms + g->config->reopen_window_ms)) {
        i = next_incident(g, d, &about, out);
        i->opened_wall_ms = clamp_i64(m->s.first_seen_wall_ms, 0, g->now.wall_ms);
    }
    take_member(g, i, m, out);
    incident_note_end(g, i, m);
    member_put(m, out);
    incident_changed(g, i);
    incident_review(g, i, "it was over before its site was back", out);
    return i;
}

/* Is what fires now another incident, or do the acks of the one before end? */
static void review_pause(struct global *g, struct incident *i, struct out *out)
{
    if (incident_began_anew(g, i))
        begin_anew(g, i, out);
    else
        ack_again_review(g, i);
}

/* An alert of the incident has ended, or something else was said of it: is that the incident's end,
 * or was it over before? */
static void review_end(struct global *g, struct member *m, enum member_change change,
                       struct out *out)
{
    if (!m->incident->resolved)
        incident_note_end(g, m->incident, m);
    if (change == MEMBER_RESOLVED) {
        forced_alerts_note_end(m->incident, m);
        review_pause(g, m->incident, out);
    }
    incident_review(g, m->incident, change == MEMBER_RELEASED ? "released" : "members resolved",
                    out);
}

void incident_on_past_end(struct global *g, struct member *m, int64_t ended_wall_ms,
                          struct out *out)
{
    struct incident *i = m->incident;

    if (i == NULL || i->resolved)
        return;
    incident_note_past_end(g, i, m->stream->site, ended_wall_ms);
    review_pause(g, i, out);
}

void incident_on_member(struct global *g, struct member *m, enum member_change change,
                        struct out *out)
{
    member_set_silenced(m, global_silences_mute(g, m->s.labels));
    if (m->incident != NULL)
        note_member(m->incident, m);
    switch (change) {
    case MEMBER_OPENED:
        join(g, m, out);
        break;
    case MEMBER_HELD:
        if (m->incident == NULL || (m->incident->resolved && !m->incident->forced))
            join(g, m, out);
        break;
    case MEMBER_UNSUPPRESSED:
    case MEMBER_REFRESHED:
    case MEMBER_SUPPRESSED:
        if (m->incident == NULL && member_holds_open(g, m))
            join(g, m, out);
        break;
    case MEMBER_RESOLVED: /* perhaps the first thing heard of it: history without a page */
    case MEMBER_RELEASED:
        break;
    }
    if (m->incident == NULL)
        return;
    if (incident_has_ack(m->incident))
        review_coverage(g, m, false, out);
    incident_alerts_changed(g, m->incident);
    review_end(g, m, change, out);
    /* Should it fire again, that is news to whoever has acknowledged the incident. */
    if (change == MEMBER_RESOLVED && m->of_former)
        incident_unfile(m);
}

void incident_review(struct global *g, struct incident *i, const char *cause, struct out *out)
{
    if (i->resolved || (i->system != NULL && !i->system->over))
        return;
    if (TAILQ_EMPTY(&i->holding)) /* a system incident has no member at all */
        resolve(g, i, "resolved", cause, STR_EMPTY, out);
}

void incident_follow(struct global *g, struct dedup *d, struct out *out)
{
    struct incident *old = d->last, *i;
    struct subject about;

    if (!g->started || old == NULL || old->resolved || !d->mirror_open ||
        d->mirror_generation <= old->generation)
        return;
    g->incidents->counts.superseded++;
    resolve(g, old, "superseded", "a later generation is open", STR_EMPTY, out);
    about = subject_again(old);
    i = open_incident(g, d, &about, out);
    if (old->system != NULL) {
        i->system = system_alert_new(old->system->labels, old->system->summary);
        old->system->over = true;
    }
    for (size_t n = 0; n < old->sites.n; n++) /* never fewer than people were notified of */
        (void)incident_add_site(i, str_from(old->sites.v[n]));
    take_holding(g, i, old, out);
    incident_merge_mirrors(g, i, out);
    incident_changed(g, i);
}

void incident_force(struct global *g, struct incident *i, struct str user, struct str comment,
                    struct out *out)
{
    i->forced = true;
    comment_set(&i->forced_by, user);
    comment_set(&i->forced_comment, comment);
    if (!i->resolved)
        resolve(g, i, "resolved",
                comment.n > 0 ? arena_fmt(out_arena(out), STR_FMT, STR_ARG(comment)).p : "by hand",
                user, out);
    incident_changed(g, i);
}

/* By the word of any edge of its site. */
static bool was_known(const struct global *g, const struct member *m, const struct known *known)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &m->stream->site->streams, site_link) {
        const struct member *same = member_find(g, s, m->fp);

        if (same != NULL && same->incident == m->incident &&
            known_has(known, s->uuid, same->joined.epoch, same->joined.episode))
            return true;
    }
    return false;
}

void incident_leave_forced(struct global *g, struct incident *i, const struct known *known,
                           int64_t since_wall_ms, struct out *out)
{
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &i->members, incident_link, next) {
        if (!member_holds_open(g, m) ||
            (known != NULL ? was_known(g, m, known) : m->s.first_seen_wall_ms <= since_wall_ms))
            continue;
        join(g, m, out);
        member_put(m, out);
    }
}

void incident_take_forced(struct global *g, struct incident *i, struct incident *earlier,
                          struct out *out)
{
    struct member *m, *next;
    bool takes_all = !TAILQ_EMPTY(&earlier->holding);

    TAILQ_FOREACH (m, &earlier->holding, holding_link)
        takes_all = takes_all && forced_alerts_have(i, m);
    if (takes_all && !earlier->resolved)
        resolve(g, earlier, "superseded", "a later generation was resolved by force", STR_EMPTY,
                out);
    TAILQ_FOREACH_SAFE (m, &earlier->members, incident_link, next) {
        if (!member_holds_open(g, m) || !forced_alerts_have(i, m))
            continue;
        join(g, m, out);
        member_put(m, out);
    }
}

void incident_unforce(struct global *g, struct incident *i, struct out *out)
{
    i->forced = false;
    i->forced_alerts.n = 0;
    incident_changed(g, i);
    if (i->resolved && dedup_get(g, str_from(i->dedup_key))->last == i) {
        reopen(g, i, out);
        incident_review(g, i, "members resolved", out);
        return;
    }
    incident_leave_forced(g, i, NULL, INT64_MIN, out); /* the next generation is there */
}

/* ---- system incidents ---- */

static bool same_severity(const struct system_alert *a, const struct system_alert *b)
{
    return str_eq(labels_get(a->labels, STR("severity")), labels_get(b->labels, STR("severity")));
}

struct incident *incident_system(struct global *g, struct str key_text,
                                 const struct system_alert *alert, struct str rule,
                                 struct str title, const char *over_cause, struct out *out)
{
    char hex[2 * SHA256_BYTES + 1];
    struct system_alert *now;
    struct subject about;
    struct incident *i;
    struct dedup *d;

    sha256_hex(key_text.p, key_text.n, hex);
    d = dedup_get(g, (struct str){hex, DEDUP_KEY_N});
    i = d->last;
    now = i != NULL ? i->system : NULL;
    if (now != NULL && !now->over && alert->over) {
        now->over = true;
        incident_changed(g, i);
        incident_review(g, i, over_cause, out);
        return i;
    }
    if (alert->over || (now != NULL && !now->over && same_severity(now, alert)))
        return i;
    about = (struct subject){
        .team = system_alert_team(g->config, alert->labels), .rule = rule, .title = title};
    i = incident_for(g, d, &about, out);
    system_alert_free(i->system);
    i->system = system_alert_new(alert->labels, alert->summary);
    incident_changed(g, i);
    return i;
}

void incident_on_duty_change(struct global *g, struct site *site, struct out *out)
{
    uint64_t walk = ++g->incidents->walk;
    struct stream *s;
    struct member *m;

    g->global_peers.changed = true;
    TAILQ_FOREACH (s, &site->streams, site_link) {
        TAILQ_FOREACH (m, &s->members, stream_link) {
            struct incident *i = m->incident;

            if (i == NULL || i->resolved || i->reviewed == walk)
                continue;
            i->reviewed = walk;
            if (pace_applies(i) && (site->duty || TAILQ_EMPTY(&i->pages))) {
                incident_alerts_changed(g, i); /* the duty of its other sites moves, too */
                continue;
            }
            escalate_review(g, i, out); /* what nobody could tell meanwhile */
            pages_review(g, i, out);
            paged_review(g, i, out);
            escalate_schedule(g, i);
        }
    }
}

/* ---- the engine's hooks ---- */

void incident_on_config(struct global *g, const struct global_config *old, struct out *out)
{
    struct incident *i;

    if (g->incidents == NULL) {
        g->incidents = xcalloc(1, sizeof(*g->incidents));
        TAILQ_INIT(&g->incidents->list);
        TAILQ_INIT(&g->incidents->dirty);
        TAILQ_INIT(&g->incidents->restored);
        heap_init(&g->incidents->due);
        heap_init(&g->incidents->paced);
        g->incidents->paged = paged_state_new(fnv1a_64(FNV1A_64_BASIS, g->node, strlen(g->node)));
        g->pages = pages_new(fnv1a_64(FNV1A_64_BASIS, g->node, strlen(g->node)));
    }
    TAILQ_FOREACH (i, &g->incidents->list, list_link) {
        incident_bind(g, i);
        pages_on_config(g, i, old);
        if (g->started && old->owners != g->config->owners)
            owner_link(g, i, out);
        if (g->started && !i->resolved) {
            if (escalate_after(g, i).exists == (i->terminal != NULL))
                incident_changed(g, i); /* another policy ends here, or goes on */
            if (escalate_policy(g, i, i->at.phase)->ack_timeout_ms != i->mirrored_ack_timeout_ms)
                incident_changed(g, i);
            escalate_schedule(g, i);
        }
    }
    g->global_peers.changed = true;
    g->incidents->owners_look_mono_ms = 0;
    uncovered_changed(g);
    shift_changes_recheck(g);
}

static void start_members(struct global *g)
{
    for (struct member *m = member_first(g); m != NULL; m = member_next(m)) {
        if (m->restored_incident == NULL || m->incident != NULL)
            continue;
        struct incident *i = incident_get(g, str_from(m->restored_incident));

        if (i != NULL)
            file_member(i, m);
        free(m->restored_incident);
        m->restored_incident = NULL;
    }
}

/* When it ended its alerts say, if all do: what fires anew long after is another incident, however
 * late that end was heard of. */
static void start_end(const struct global *g, struct incident *i)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link) {
        incident_note_end(g, i, m);
        if (i->ended_site == NULL)
            return;
    }
}

/* What fires and whose incident was lost is reported anew: rather twice than never. */
static void start_lost(struct global *g, struct out *out)
{
    for (struct member *m = member_first(g); m != NULL; m = member_next(m)) {
        if (m->incident == NULL && member_holds_open(g, m)) {
            join(g, m, out);
            member_put(m, out);
        }
    }
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (s->silent) /* nothing new where the incident is known */
            incident_on_site(g, s, true, out);
    }
}

static int by_age(const void *a, const void *b)
{
    const struct incident *x = *(const struct incident *const *)a;
    const struct incident *y = *(const struct incident *const *)b;

    if (x->opened_wall_ms != y->opened_wall_ms)
        return x->opened_wall_ms < y->opened_wall_ms ? -1 : 1;
    if (x->generation != y->generation)
        return x->generation < y->generation ? -1 : 1;
    return strcmp(x->id, y->id);
}

/* Rows come by id: the list has to be by age. */
static void start_list(struct incidents *t)
{
    struct incident **v = xcalloc(t->n + 1, sizeof(struct incident *)), *i;
    size_t n = 0;

    while ((i = TAILQ_FIRST(&t->list)) != NULL) {
        TAILQ_REMOVE(&t->list, i, list_link);
        v[n++] = i;
    }
    qsort((void *)v, n, sizeof(struct incident *), by_age);
    for (size_t k = 0; k < n; k++)
        TAILQ_INSERT_TAIL(&t->list, v[k], list_link);
    free((void *)v);
}

void incident_start(struct global *g, struct out *out)
{
    struct incident *i;

    global_silences_start(g, out);
    overrides_start(g, out);
    phone_news_start(g, out);
    deeds_start(g);
    start_list(g->incidents);
    start_members(g);
    TAILQ_FOREACH (i, &g->incidents->list, list_link) {
        incident_bind(g, i);
        i->reopened_mono_ms = g->now.mono_ms;
        if (i->at.step >= 0)
            incident_adopt_step(g, i, i->at, i->step_wall_ms);
        else
            i->step_mono_ms = i->heard_mono_ms = g->now.mono_ms;
        i->resolved_mono_ms = g->now.mono_ms - clamp_i64(g->now.wall_ms - i->resolved_wall_ms, 0,
                                                         g->config->reopen_window_ms);
        if (i->resolved)
            start_end(g, i);
    }
    for (struct mirror *m = mirror_other_first(g); m != NULL; m = mirror_other_next(m))
        incident_on_mirror(g, m->origin, m->incident, m->body, out);
    TAILQ_FOREACH (i, &g->incidents->list, list_link) {
        if (i->owner.linked || i->owner.under != g->config->owners)
            owner_link(g, i, out);
        if (i->resolved) {
            paged_review(g, i, out);
        } else {
            bool changed;

            incident_review(g, i, "members resolved", out);
            changed = i->dirty;
            incident_changed(g, i);
            i->as_restored = !changed;
        }
    }
    start_lost(g, out);
    uncovered_start(g);
}

/* Rare, so all of them: what another node comes first for may be this one's now, or its again. */
void incident_on_node_gone(struct global *g)
{
    struct incident *i;

    if (g->incidents == NULL)
        return;
    TAILQ_FOREACH (i, &g->incidents->list, list_link) {
        if (!i->resolved)
            escalate_schedule(g, i);
    }
}

/* Each line needs what those above it have decided. */
static void review(struct global *g, struct incident *i, struct out *out)
{
    escalate_review(g, i, out); /* whose policy it is, who is owed a page besides the steps */
    pages_review(g, i, out);    /* the pages themselves */
    paged_review(g, i, out);    /* what those who had one are to hear */
    escalate_schedule(g, i);    /* when the next step is due: sooner if nobody can be reached */
}

/* What follows from a change, once for all changes of the step. What changes the incident again
 * files it anew, behind the others. */
static void flush_dirty(struct global *g, struct out *out)
{
    struct incident *i;

    while ((i = TAILQ_FIRST(&g->incidents->dirty)) != NULL) {
        struct pace_turn turn = pace_take_turn(g, i);

        TAILQ_REMOVE(&g->incidents->dirty, i, dirty_link);
        i->dirty = false;
        if (turn.review)
            review(g, i, out);
        if (i->as_restored && TAILQ_EMPTY(&i->pages)) {
            TAILQ_INSERT_TAIL(&g->incidents->restored, i, dirty_link);
            continue;
        }
        i->as_restored = false;
        if (turn.tell)
            incident_put(g, i, out); /* one row for all of it, and the same for the other nodes */
        else if (turn.review || i->row_hash == 0) /* a new site is stored with its alert */
            incident_put_row(i, out);
    }
}

/* Another version or configuration may write of them otherwise. A start does not wait for that. */
static int64_t look_at_restored(struct global *g)
{
    struct incident *i;

    for (size_t n = 0; (i = TAILQ_FIRST(&g->incidents->restored)) != NULL; n++) {
        if (n == RESTORED_SLICE)
            return g->now.mono_ms;
        incident_changed(g, i);
    }
    return TIME_NEVER;
}

/* What people did, whom they silence, who owns what, and what is forgotten: before any step is
 * claimed by it. */
static int64_t run_decisions(struct global *g, struct out *out)
{
    int64_t wake;

    acts_step(g, out);
    wake = min_i64(global_silences_step(g, out), overrides_step(g, out));
    wake = min_i64(wake, standby_tell(g, out));
    if (g->incidents->owners_agreed != g->config->owners)
        wake = min_i64(wake, owners_step(g, out));
    wake = min_i64(wake, incidents_purge(g, out));
    wake = min_i64(wake, recovered_step(g, out));
    wake = min_i64(wake, uncovered_run(g, out));
    wake = min_i64(wake, shift_changes_run(g));
    opt_outs_step(g, out);
    return min_i64(wake, global_peers_send(g, out));
}

int64_t incident_step(struct global *g, struct out *out)
{
    struct incidents *t = g->incidents;
    struct heap_node *n;
    int64_t wake;

    if (t == NULL || !g->started)
        return TIME_NEVER;
    wake = run_decisions(g, out);
    responders_tick(g);
    pace_tick(g);
    while ((n = heap_first(&t->due)) != NULL && n->at_ms <= g->now.mono_ms) {
        struct incident *i = CONTAINER_OF(n, struct incident, due);

        heap_remove(&t->due, n);
        escalate_fire(g, i, out);
    }
    /* Before pages leave: a claim's row has to be in this step's transaction, as its pages wait for
     * that. */
    flush_dirty(g, out);
    wake = min_i64(wake, pages_tick(g, out));
    paged_tick(g, out);
    wake = min_i64(wake, look_at_restored(g));
    flush_dirty(g, out); /* what a page's end changed */
    wake = min_i64(wake, waiting_acks_step(g, out));
    wake = min_i64(wake, waiting_deeds_step(g, out));
    wake = min_i64(wake, responders_next_ms(g));
    wake = min_i64(wake, reminders_tick(g, out));
    wake = min_i64(wake, pagerduty_lookups_step(g, out));
    wake = min_i64(wake, heap_next_ms(&t->paced));
    return min_i64(wake, min_i64(paged_next_ms(g), heap_next_ms(&t->due)));
}

uint64_t incident_digest(const struct global *g)
{
    uint64_t sum = 0;
    struct incident *i;

    if (g->incidents == NULL)
        return 0;
    TAILQ_FOREACH (i, &g->incidents->list, list_link) {
        uint64_t h = fnv1a_64(FNV1A_64_BASIS, i->id, INCIDENT_ID_N);

        h = hash_mix(h, i->resolved ? 1 : incident_acked(i) ? 2 : 3);
        h = hash_mix(h, i->at.phase * 1000000 + i->at.round * 1000 + (unsigned)(i->at.step + 1));
        sum += hash_mix(h, i->sites.n);
    }
    return sum;
}

void incident_free_all(struct global *g)
{
    struct incident *i;
    struct dedup *d, *next;

    if (g->incidents == NULL)
        return;
    recovered_clear(g);
    former_clear(g);
    uncovered_clear(g);
    shift_changes_free(g->incidents->shift_changes);
    pagerduty_clear(g);
    heap_clear(&g->incidents->due); /* while those that it points to live */
    heap_clear(&g->incidents->paced);
    while ((i = TAILQ_FIRST(&g->incidents->list)) != NULL) {
        TAILQ_REMOVE(&g->incidents->list, i, list_link);
        pages_drop(g, i, NULL, NULL);
        paged_drop(g, i, NULL);
        HASH_DEL(g->incidents->by_id, i);
        incident_free(i);
    }
    HASH_ITER (hh, g->incidents->by_key, d, next) {
        HASH_DEL(g->incidents->by_key, d);
        free(d);
    }
    paged_state_free(g->incidents->paged);
    free(g->incidents);
    g->incidents = NULL;
    pages_free(g->pages);
    g->pages = NULL;
    acts_clear(g);
    waiting_deeds_clear(g);
    reminders_free(g);
    global_peers_clear(g);
    global_silences_free(g);
    overrides_clear(g);
    api_free(g);
}
