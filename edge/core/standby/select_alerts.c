/* What fires at the site, and which of it an edge that stands by is to page. */
#include "edge/core/standby/select_alerts.h"

#include "common/base/vec.h"
#include "common/core/alerts/alerts.h"
#include "common/core/escalation/reopen.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "edge/core/alerts/suppression.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/ack_coverage.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/deferred_alerts.h"
#include "edge/core/standby/global_state.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/record.h"
#include "edge/core/standby/spool_overflow.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

#define REVIEWED_PER_MS 100 /* alerts: a look at many is followed by a longer pause */
#define REFUSED_WEIGHT 10   /* one without a row costs as much as so many others */

struct found { /* an alert that is to be paged at some time, or has been acknowledged */
    const struct alert *alert;
    int64_t since_mono_ms; /* when this edge heard of it */
    int64_t due_mono_ms;   /* may have passed */
    bool suppressed;
    bool paged;                          /* a global node has done so */
    const struct standby_known_ack *ack; /* a global node's; NULL */
};

struct review {
    struct edge *e;
    struct standby *s;
    struct now now;
    struct out *out;
    size_t n;
    struct {
        struct again { /* acknowledged when it fired before */
            struct standby_incident *incident;
            struct found f;
            int64_t ends_mono_ms; /* the ack */
        } * v;
        size_t n, cap;
    } again;
};

static void make_id(const struct review *v, const struct alert *a, char ret[STANDBY_ID_N + 1])
{
    standby_make_id(ret, edge_config(v->e)->federation->site, alert_label(a, STR("alertname")),
                    alert_label(a, STR("service")));
}

/* The others are told by name what is acknowledged. One that was restarted lacks what people have
 * done since at the global tier; and whoever took the ack may not have heard of the alert yet. */
static bool is_covered(const struct review *v, struct standby_incident *i, const struct found *f)
{
    bool covered = standby_covers(i, f->alert, f->since_mono_ms);

    if (!covered && f->ack == NULL)
        return false;
    if (f->ack != NULL)
        v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, f->ack->ends_mono_ms);
    if (standby_names_add(&i->covered, f->alert, v->now) || i->ack_timed_out) {
        i->covers_more = true;
        i->global_ack = covered ? i->global_ack : f->ack;
    }
    return true;
}

/* What was known of an alert by its name holds although it has ended since. After a restart, and
 * when a global node had the duty meanwhile, nobody here knows for how long it had. */
static bool goes_on(const struct review *v, const struct standby_incident *i)
{
    return !i->restored && !i->resumed &&
           (i->over_mono_ms == 0 || reopen_goes_on(i->over_mono_ms, v->s->reopen_ms, v->now));
}

static int64_t held_mono(const struct review *v, struct standby_incident *i, const struct found *f)
{
    return goes_on(v, i) && standby_names_have_again(&i->held, f->alert)
               ? i->held_until_mono_ms
               : standby_held_mono(i, f->alert, f->since_mono_ms);
}

/* Nobody has acknowledged it. */
static void add_due(const struct review *v, struct standby_incident *i, const struct found *f)
{
    int64_t due_ms = max_i64(f->due_mono_ms, v->now.mono_ms);

    if (f->suppressed)
        return;
    if (standby_is_restarting(i))
        due_ms = v->now.mono_ms;
    else if (f->paged)
        standby_hold(v->s, i, f->alert, due_ms, v->now);
    else
        due_ms = max_i64(due_ms, held_mono(v, i, f));
    i->unsuppressed++;
    i->due_mono_ms = min_i64(i->due_mono_ms, due_ms);
    i->was_due |= f->due_mono_ms < v->s->lapsed_mono_ms;
}

static struct standby_incident *add(struct review *v, const char *id, const struct found *f)
{
    struct standby *s = v->s;
    struct standby_incident *i = standby_find(s, str_from(id));
    struct str title = monitor_title(i != NULL ? str_from(i->title) : STR_EMPTY,
                                     alert_label(f->alert, STR("alertname")),
                                     alert_label(f->alert, STR("name")), out_arena(v->out));

    if (i == NULL)
        i = standby_make(s, str_from(id), title);
    if (!str_eq_c(title, i->title) && strcmp(i->r.id, id) == 0) { /* else there are too many */
        free(i->title);
        i->title = xstrndup(title.p, title.n);
    }
    *VEC_PUSH(&i->firing) = f->alert->fp;
    i->oldest_mono_ms = min_i64(i->oldest_mono_ms, f->since_mono_ms);
    if (is_covered(v, i, f))
        i->covers = true;
    else if (!i->ack_timed_out && goes_on(v, i) && standby_names_have_again(&i->covered, f->alert))
        *VEC_PUSH(&v->again) = (struct again){.incident = i, .f = *f};
    else
        add_due(v, i, f);
    return i;
}

/* When the acks end that were given before the incident was over. */
static int64_t acks_end_mono(const struct review *v, const struct standby_incident *i)
{
    int64_t again_ms = i->over_mono_ms != 0 ? v->now.mono_ms : i->again_mono_ms;

    return i->covers || again_ms == 0 ? TIME_NEVER
                                      : reopen_ack_ends_mono(again_ms, v->s->reopen_ms);
}

/* Now all that fires is known, so also whether an ack is for any of it as it fires now. */
static void follow_acks(struct review *v)
{
    VEC_EACH (&v->again, struct again, a)
        a->ends_mono_ms = acks_end_mono(v, a->incident);
    VEC_EACH (&v->again, struct again, a) {
        if (a->ends_mono_ms > v->now.mono_ms) {
            a->incident->covers = true;
            v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, a->ends_mono_ms);
        } else {
            standby_names_forget_again(&a->incident->covered);
            add_due(v, a->incident, &a->f);
        }
    }
    VEC_CLEAR(&v->again);
}

/* It has ended since the cut and fires again, before that would make another incident of it. */
static bool fires_again(const struct review *v, const struct spool_row *row)
{
    int64_t heard_ms = v->s->lapsed_mono_ms - edge_config(v->e)->federation->lease_ms;

    return row->again && row->first_seen_mono_ms - heard_ms < v->s->reopen_ms;
}

/* Each alert is due when the global tier would page it next; what no global node has, at once. */
static void look_at(const struct spool_row *row, void *arg)
{
    struct review *v = arg;
    struct found f = {.alert = alerts_find(edge_alerts(v->e), row->fp),
                      .since_mono_ms = row->first_seen_mono_ms,
                      .due_mono_ms = row->first_seen_mono_ms,
                      .suppressed = row->suppressed.n > 0};
    struct str known_as = STR_EMPTY;
    struct standby_incident *i;
    char id[STANDBY_ID_N + 1];

    v->n++;
    if (f.alert == NULL || !f.alert->firing)
        return;
    if (uplink_is_known(edge_uplink(v->e), row->episode) &&
        standby_known_is_forced(v->s->known, edge_config(v->e)->federation->site, f.alert))
        return;
    make_id(v, f.alert, id);
    if (uplink_is_known(edge_uplink(v->e), row->episode))
        standby_known_due(v->s->known, id, uplink_spool(edge_uplink(v->e)), row, v->now,
                          &f.due_mono_ms, &f.ack, &known_as);
    else if (fires_again(v, row))
        (void)standby_known_goes_on(v->s->known, id, &f.due_mono_ms);
    f.paged = f.due_mono_ms != row->first_seen_mono_ms;
    if (f.due_mono_ms == TIME_NEVER && f.ack == NULL)
        return;
    i = add(v, id, &f);
    if (known_as.n == STANDBY_ID_N) {
        memcpy(i->known_as, known_as.p, known_as.n);
        i->known = true;
    }
}

static void look_at_refused(const struct alert *a, int64_t since_mono_ms, void *arg)
{
    struct review *v = arg;
    struct str cause = edge_suppress_cause(v->e, a, STR_EMPTY, v->now, out_arena(v->out));
    struct found f = {.alert = a,
                      .since_mono_ms = since_mono_ms,
                      .due_mono_ms = since_mono_ms,
                      .suppressed = cause.n > 0};
    char id[STANDBY_ID_N + 1];

    v->n += REFUSED_WEIGHT;
    make_id(v, a, id);
    (void)add(v, id, &f);
}

/* Another edge may have paged what fires now before we heard of it. */
void standby_begin_anew(struct standby_incident *i, int64_t by_mono_ms)
{
    i->anew_mono_ms = by_mono_ms;
    if (i->r.steps > 0 && i->step_mono_ms > by_mono_ms)
        return;
    i->r.generation++;
    i->r.steps = 0;
    i->r.paged = i->refused = false;
    i->notes.n = 0;
    i->since_mono_ms = 0;
}

/* What fires now is another incident, of the same name. What was done before it began is none of
 * its own: an edge that has not heard of the end may have gone on with the former one until now. */
static void begin_next(struct standby_incident *i)
{
    int64_t by_mono_ms = i->oldest_mono_ms - STANDBY_TOGETHER_MS;

    standby_begin_anew(i, by_mono_ms);
    standby_names_forget_again(&i->held);
    i->again_mono_ms = 0;
    if (!i->known) /* who answers an old page has not read of this */
        i->known_as[0] = '\0';
    /* Another edge's acknowledgement can name an alert before this edge has received it. */
    if (i->ack_mono_ms <= by_mono_ms && !i->covers)
        standby_uncover(i);
}

/* A global node had the duty for a while, and the last step was ours all the same: it counts for
 * what fires since then, and an ack for what it covers. */
static void resume(struct standby_incident *i)
{
    i->resumed = false;
    if (!i->covers)
        begin_next(i);
}

/* The alerts that it covers are told by name. */
static void take_global_ack(const struct edge *e, struct standby_incident *i, struct now now)
{
    const struct standby_known_ack *from = i->global_ack;
    struct standby_ack *to = &i->r.ack;

    if (to->id[0] == '\0' || i->ack_timed_out) {
        *to = (struct standby_ack){0};
        i->ack_timed_out = false;
        to->at_wall_ms = from->at_wall_ms;
        to->epoch = spool_epoch(uplink_spool(edge_uplink(e))); /* and none of its rows */
        i->ack_mono_ms = now.mono_ms - max_i64(now.wall_ms - from->at_wall_ms, 0);
        if (from->ends_mono_ms != TIME_NEVER)
            to->timeout_ms = from->ends_mono_ms - i->ack_mono_ms;
        (void)snprintf(to->id, sizeof(to->id), STR_FMT, STR_ARG(from->id));
        (void)snprintf(to->by, sizeof(to->by), STR_FMT, STR_ARG(from->by));
        (void)snprintf(to->comment, sizeof(to->comment), STR_FMT, STR_ARG(from->comment));
        (void)snprintf(to->stream, sizeof(to->stream), STR_FMT,
                       STR_ARG(spool_stream(uplink_spool(edge_uplink(e)))));
    }
    if (i->r.steps == 0)
        (void)snprintf(i->r.by, sizeof(i->r.by), STR_FMT, STR_ARG(edge_options(e)->node));
}

/* What had ended before a restart may have done so long ago: nobody knows. */
static int64_t reopen_ms(const struct edge *e, const struct standby *s,
                         const struct standby_incident *i, struct now now)
{
    return i->restored && now.mono_ms > edge_started_at(e).mono_ms + STANDBY_REPEATED_MS
               ? 0
               : s->reopen_ms;
}

static void follow(struct edge *e, struct standby *s, struct standby_incident *i, struct now now,
                   struct out *out)
{
    if (i->unsuppressed == 0)
        standby_drop_pages(e, s, i, out);
    if (i->unsuppressed == 0 && i->firing.n > 0) /* else it may go on, with its step */
        i->since_mono_ms = 0;
    if (i->firing.n == 0) {
        if (i->over_mono_ms == 0)
            i->over_mono_ms = now.mono_ms;
        return;
    }
    if (i->resumed)
        resume(i);
    if (i->over_mono_ms != 0 && !reopen_goes_on(i->over_mono_ms, reopen_ms(e, s, i, now), now))
        begin_next(i);
    else if (i->over_mono_ms != 0)
        i->again_mono_ms = now.mono_ms;
    i->over_mono_ms = 0;
    i->restored = false;
    if (i->global_ack != NULL)
        take_global_ack(e, i, now);
    if (i->covers_more)
        standby_changed(s, i, out);
    if (i->unsuppressed > 0 && (i->since_mono_ms == 0 || i->since_mono_ms > i->due_mono_ms))
        i->since_mono_ms = i->due_mono_ms;
}

void standby_review(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct review v = {.e = e, .s = s, .now = now, .out = out};
    struct standby_incident *i;

    s->acks_end_mono_ms = TIME_NEVER;
    TAILQ_FOREACH (i, &s->incidents, link) {
        i->ack_timed_out = standby_ack_ends_mono(i) <= now.mono_ms;
        if (!i->ack_timed_out)
            s->acks_end_mono_ms = min_i64(s->acks_end_mono_ms, standby_ack_ends_mono(i));
        i->firing.n = 0;
        i->unsuppressed = 0;
        i->due_mono_ms = i->oldest_mono_ms = TIME_NEVER;
        i->covers = i->was_due = false;
        i->covers_more = i->known = false;
        i->global_ack = NULL;
    }
    spool_each_firing(uplink_spool(edge_uplink(e)), look_at, &v);
    standby_each_refused(e, s, look_at_refused, &v);
    follow_acks(&v);
    TAILQ_FOREACH (i, &s->incidents, link)
        follow(e, s, i, now, out);
    /* The end of what was refused changes no row. */
    s->reviewed_high = s->refused == NULL ? spool_high(uplink_spool(edge_uplink(e))) : 0;
    s->review_mono_ms = now.mono_ms + STANDBY_REVIEW_MS + (int64_t)(v.n / REVIEWED_PER_MS);
    s->due_mono_ms = now.mono_ms;
}
