#include "global/core/incidents/handover/daily_notices.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/handover/answered_alerts.h"
#include "global/core/incidents/handover/daily_receipts.h"
#include "global/core/incidents/handover/open_incidents.h"
#include "global/core/incidents/handover/shift_announcements.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/oncall/policy_targets.h"
#include "global/core/oncall/user_notices.h"

#define SUBJECT "daily"
#define SLEEP_MS_MAX (5 * MS_PER_MIN) /* The wall clock may jump forward. */

struct summaries {
    struct summary {
        const struct person *person; /* NULL for a shared receiver. */
        const struct receiver *receiver;
        const struct incident *last_added;
        struct open_incidents incidents;
    } * v;
    size_t n, cap;
};

/* ---- sending ---- */

static void add_for_recipient(const struct global *g, struct summaries *all, const struct person *p,
                              const struct receiver *to, const struct incident *i)
{
    size_t n = 0;

    while (n < all->n && (all->v[n].person != p || all->v[n].receiver != to))
        n++;
    if (n == all->n)
        *VEC_PUSH(all) = (struct summary){.person = p, .receiver = to};
    if (all->v[n].last_added != i)
        open_incidents_add(g, &all->v[n].incidents, i);
    all->v[n].last_added = i;
}

/* The recipients are the users that a new incident of the team would page first. If none of them
 * can get a notice, the shared receivers of that step get it. */
static void add_incident(const struct global *g, struct summaries *all, const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct global_config *c = node_config(g);
    struct planned_pages first = targets_plan_first(g, i->team, a);
    bool has_user = false;

    if (first.n == 0)
        first = targets_plan_first(g, c->root, a);
    for (size_t n = 0; n < first.n; n++) {
        const struct person *p = global_config_find_user(c, first.v[n].user);

        if (p == NULL || user_notice_receiver(p) == NULL)
            continue;
        add_for_recipient(g, all, p, user_notice_receiver(p), i);
        has_user = true;
    }
    for (size_t n = 0; n < first.n && !has_user; n++) {
        if (first.v[n].user.n == 0)
            add_for_recipient(g, all, NULL, receivers_find(&c->receivers, first.v[n].receiver), i);
    }
}

static void send_summary(struct global *g, const struct summary *s, struct out *out)
{
    struct arena *a = out_arena(out);
    struct str target = s->receiver->name;
    struct user_notice_content content = {
        .about = STR(SUBJECT),
        .about_label = "notice",
        .reason = USER_NOTICE_ON_CALL,
        .title = arena_fmt(a, "Daily reminder: %zu answered incident%s still firing",
                           s->incidents.n, s->incidents.n == 1 ? " is" : "s are"),
        .summary = open_incidents_text(g, &s->incidents, a),
        .url = open_incidents_url(g, &s->incidents, a)};

    if (s->person != NULL) {
        target = arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(s->person->user.name), STR_ARG(target));
        user_notice_send(g, &content, s->person, out);
    } else {
        user_notice_send_shared(g, &content, s->receiver, out);
    }
    for (size_t n = 0; n < s->receiver->n; n++) {
        if (integration_sends_sms(&s->receiver->v[n]))
            daily_receipts_add_text(g, target);
    }
}

/* `is_due` is indexed by team. */
static void send_notices(struct global *g, struct daily_notices *t, const bool *is_due,
                         struct out *out)
{
    struct summaries all = {0};

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (answered_alerts_age_ms(g, i) > DAILY_NOTICE_AGE_MS && is_due[i->team->index])
            add_incident(g, &all, i);
    }
    VEC_EACH (&all, const struct summary, s)
        send_summary(g, s, out);
    t->created += all.n;
    VEC_CLEAR(&all);
}

/* ---- timing ---- */

/* The zone does not depend on who is on call, so a handoff neither skips nor repeats a notice. */
static struct str team_zone(const struct global *g, const struct team *team)
{
    struct step_targets targets = {0};
    struct str zone = STR_EMPTY;

    policy_targets_list(&targets, team);
    if (targets.n > 0)
        zone = targets.v->schedule != NULL ? targets.v->schedule->time_zone
                                           : targets.v->person->user.time_zone;
    VEC_CLEAR(&targets);
    return zone.n > 0 ? zone : node_config(g)->time_zone;
}

/* Returns the time of the team's first notice after `after_wall_ms`. */
static int64_t next_notice_ms(const struct global *g, const struct team *team,
                              int64_t after_wall_ms)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    struct str zone = team_zone(g, team);
    int64_t day = (after_wall_ms + interval_offset_ms(zone, after_wall_ms, zones)) / MS_PER_DAY, at;

    do {
        at = zone_instant_of_local(
            zone, day++ * MS_PER_DAY + node_config(g)->shift_notices.daily_ms, zones);
    } while (at <= after_wall_ms);
    return at;
}

/* A node with failing storage cannot publish its receipt, so it lets all its peers go first. */
static int64_t turn_ms(const struct global *g)
{
    int64_t rank = user_notice_sender_rank(g, STR(SUBJECT));

    if (node_storage_is_failing(g))
        rank += (int64_t)node_config(g)->nodes_n;
    return rank * SHIFT_ANNOUNCEMENT_TURN_MS;
}

/* Sends the notices that are due if it is this node's turn. Returns the wall time of the next
 * check. */
static int64_t check_teams(struct global *g, struct daily_notices *t, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct now now = node_now(g);
    int64_t done_ms = max_i64(daily_receipts_done_ms(g), now.wall_ms - DAILY_NOTICE_LATE_MS);
    int64_t first_ms = TIME_NEVER;
    bool *is_due = ARENA_ARRAY(out_arena(out), bool, c->teams_n);

    for (size_t n = 0; n < c->teams_n; n++) {
        int64_t at = next_notice_ms(g, &c->teams[n], done_ms);

        is_due[n] = at <= now.wall_ms;
        first_ms = min_i64(first_ms, at);
    }
    if (first_ms > now.wall_ms) {
        t->due_since_mono_ms = 0;
        return first_ms;
    }
    if (t->due_since_mono_ms == 0)
        t->due_since_mono_ms = now.mono_ms;
    if (now.mono_ms >= t->due_since_mono_ms + turn_ms(g)) {
        send_notices(g, t, is_due, out);
        daily_receipts_publish(g, now.wall_ms, out);
    }
    return now.wall_ms + MS_PER_S;
}

int64_t daily_notices_run(struct global *g, struct daily_notices *t, struct out *out)
{
    const struct node_context *c = node_context(g);
    int64_t informed_mono_ms = max_i64(c->started_mono_ms + PEER_ALIVE_MS, c->caught_up_mono_ms);
    struct now now = node_now(g);

    if (node_config(g)->shift_notices.daily.n == 0)
        return TIME_NEVER;
    /* A peer may have sent the notices while this node was down or stalled. */
    if (node_config(g)->nodes_n > 1 && now.mono_ms < informed_mono_ms)
        return informed_mono_ms;
    if (t->configs != c->configs || now.wall_ms < t->checked_wall_ms ||
        now.wall_ms >= t->next_wall_ms) {
        t->configs = c->configs;
        t->checked_wall_ms = now.wall_ms;
        t->next_wall_ms = check_teams(g, t, out);
    }
    return now.mono_ms + min_i64(t->next_wall_ms - now.wall_ms, SLEEP_MS_MAX);
}
