#include "global/core/incidents/handover/shift_notices.h"

#include "common/base/heap.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/handover/daily_notices.h"
#include "global/core/incidents/handover/open_incidents.h"
#include "global/core/incidents/handover/shift_announcements.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/user_notices.h"
#include "global/core/oncall/user_shifts.h"

#include <stdlib.h>

#define SCHEDULES_PER_STEP 25
#define END_LOOKUPS_MAX 200 /* Limits the search for the end of a shift. */
/* The wall clock may jump forward, so the node wakes up in time for any notice that became due. */
#define SLEEP_MS_MAX (SHIFT_NOTICE_LATE_MS / 2)
/* If the clock goes back by more than this, the earlier notices were sent at the wrong time and are
 * sent again. After a smaller step, the module waits for the clock to catch up. */
#define CLOCK_BACK_MS_MAX MS_PER_H

struct progress {
    int64_t checked_wall_ms;  /* Handovers are done up to this time. */
    int64_t reminded_wall_ms; /* Reminders are done for the shifts that start up to this time. */
};

static const struct json_field progress_fields[] = {
    JSON_FIELD(struct progress, "checked_ms", checked_wall_ms),
    JSON_FIELD(struct progress, "reminded_ms", reminded_wall_ms),
};

struct watch { /* The state of one schedule. */
    const struct schedule *schedule;
    struct heap_node due; /* On the wall clock. */
    struct progress done;
    bool observed;             /* False until `on_call` is set. */
    struct people_set on_call; /* The people on call at done.checked_wall_ms. */
    uint64_t on_call_hash;     /* Also covers the users that a reload has removed since. */
};

struct shift_notices {
    /* Owned. The watches borrow from it. NULL while the notices are turned off. */
    struct global_config *config;
    struct watch *v; /* Sorted by schedule name. */
    size_t n;
    struct heap due;
    struct progress latest; /* The furthest progress of any watch. */
    bool restored;          /* `latest` comes from the database and has not been used yet. */
    bool recheck;
    struct shift_announcements announcements;
    struct daily_notices daily;
    bool overdue; /* The latest check was too late, and a warning has been logged. */
    uint64_t reminders, handovers, overdue_checks;
};

/* The work of one engine step. Handovers are gathered so that the incidents are read only once. */
struct batch {
    struct handover {
        struct schedule_view view;
        struct people_set incoming;
        int64_t wall_ms;
    } handovers[SCHEDULES_PER_STEP];
    size_t handovers_n;
    bool must_store; /* A notice was due, at this node or another one. */
};

static void stop_watching(struct shift_notices *t)
{
    heap_clear(&t->due);
    heap_init(&t->due);
    free(t->v);
    global_config_unref(t->config);
    t->config = NULL;
    t->v = NULL;
    t->n = 0;
}

struct shift_notices *shift_notices_new(void)
{
    struct shift_notices *t = xcalloc(1, sizeof(*t));

    heap_init(&t->due);
    t->recheck = true;
    return t;
}

void shift_notices_free(struct global *g)
{
    stop_watching(node_modules(g)->shift_notices);
    shift_announcements_clear(&node_modules(g)->shift_notices->announcements);
    free(node_modules(g)->shift_notices);
}

bool shift_notices_restore(struct global *g, const struct json_view *row)
{
    struct shift_notices *t = node_modules(g)->shift_notices;
    struct progress stored = {0};

    if (JSON_GET_FIELDS(row, progress_fields, &stored, NULL) < 0)
        return false;
    t->latest = stored;
    t->restored = true;
    return true;
}

static void store(const struct shift_notices *t, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));

    JSON_PUT_FIELDS(w, progress_fields, &t->latest);
    out_put(out, GLOBAL_ROW_META, STR(SHIFT_NOTICES_ROW), json_finish(w));
}

/* ---- sending ---- */

static struct str format_time(const struct global *g, const struct schedule *s,
                              const struct person *reader, int64_t wall_ms, struct arena *a)
{
    struct str zone = reader->user.time_zone.n > 0 ? reader->user.time_zone : s->time_zone;

    return zone_format_readable(a, zone, wall_ms, &node_context(g)->zones);
}

/* Returns " until TIME" for the user's shift at `wall_ms`, or "" if no end was found. */
static struct str format_end(const struct global *g, const struct schedule_view *v,
                             const struct person *p, int64_t wall_ms, struct arena *a)
{
    struct shift_search search = {wall_ms, wall_ms + SHIFT_LOOKAHEAD_MS, END_LOOKUPS_MAX};

    if (!user_shift_seek(v, p, false, &search))
        return STR_EMPTY;
    return arena_fmt(a, " until " STR_FMT,
                     STR_ARG(format_time(g, v->schedule, p, search.at_wall_ms, a)));
}

static void notify(struct global *g, const struct schedule *s, const struct person *p,
                   struct str title, struct str summary, struct out *out)
{
    user_notice_send(g,
                     &(struct user_notice_content){.about = s->name,
                                                   .about_label = "schedule",
                                                   .reason = USER_NOTICE_ON_CALL,
                                                   .title = title,
                                                   .schedule = s->name,
                                                   .summary = summary},
                     p, out);
}

static void send_reminder(struct global *g, const struct schedule_view *v, const struct person *p,
                          int64_t starts_wall_ms, struct out *out)
{
    struct arena *a = out_arena(out);
    struct str name = v->schedule->name;

    node_modules(g)->shift_notices->reminders++;
    notify(g, v->schedule, p,
           arena_fmt(a, "Upcoming on-call shift: " STR_FMT ", from " STR_FMT STR_FMT, STR_ARG(name),
                     STR_ARG(format_time(g, v->schedule, p, starts_wall_ms, a)),
                     STR_ARG(format_end(g, v, p, starts_wall_ms, a))),
           arena_fmt(a, "If you cannot take this shift, arrange an override.\n" STR_FMT,
                     STR_ARG(user_notice_schedule_url(g, name, a))),
           out);
}

static void send_handover(struct global *g, const struct handover *h, const struct person *p,
                          const struct open_incidents *open, struct out *out)
{
    struct arena *a = out_arena(out);

    node_modules(g)->shift_notices->handovers++;
    notify(g, open->schedule, p,
           arena_fmt(a, "You are now on call: " STR_FMT STR_FMT " (" STR_FMT ")",
                     STR_ARG(open->schedule->name),
                     STR_ARG(format_end(g, &h->view, p, h->wall_ms, a)),
                     STR_ARG(open_incidents_count(open, a))),
           open_incidents_text(g, open, a), out);
}

static void send_handovers(struct global *g, const struct batch *b, struct out *out)
{
    struct open_incidents *open;

    if (b->handovers_n == 0)
        return;
    open = ARENA_ARRAY(out_arena(out), struct open_incidents, b->handovers_n);
    for (size_t i = 0; i < b->handovers_n; i++)
        open[i] = (struct open_incidents){.schedule = b->handovers[i].view.schedule};
    open_incidents_collect(g, open, b->handovers_n);
    for (size_t i = 0; i < b->handovers_n; i++) {
        const struct handover *h = &b->handovers[i];

        for (size_t k = 0; k < h->incoming.n; k++) {
            if (open[i].n > 0 || !user_shift_resumes(&h->view, h->incoming.v[k], h->wall_ms))
                send_handover(g, h, h->incoming.v[k], &open[i], out);
        }
    }
}

static void announce(const struct global *g, const struct schedule_view *v,
                     const struct people_set *before, int64_t wall_ms)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct shift shift = schedule_view_at(v, wall_ms);
    struct shift_change change = {v->schedule, *before, shift.people, STR_EMPTY};

    for (int n = 0; n < END_LOOKUPS_MAX && shift.until_wall_ms < wall_ms + SHIFT_LOOKAHEAD_MS;
         n++) {
        int64_t end = shift.until_wall_ms;

        shift = schedule_view_at(v, end);
        if (people_set_equal(&shift.people, &change.after))
            continue;
        change.until = arena_fmt(
            a, " until %s",
            zone_format_readable(a, v->schedule->time_zone, end, &node_context(g)->zones).p);
        break;
    }
    shift_announcements_add(g, &node_modules(g)->shift_notices->announcements, &change);
}

/* ---- checking one schedule ---- */

/* Sends the reminders that are due. Returns the wall time at which the next one may be due. */
static int64_t check_reminders(struct global *g, struct watch *w, const struct schedule_view *v,
                               struct batch *b, struct out *out)
{
    int64_t lead_ms = node_config(g)->shift_notices.reminder_ms, now = node_now(g).wall_ms;
    int64_t from =
        max_i64(w->done.reminded_wall_ms, now + max_i64(lead_ms - SHIFT_NOTICE_LATE_MS, 0));
    struct shift shift = schedule_view_at(v, from);

    while (shift.until_wall_ms <= now + lead_ms) {
        int64_t starts = shift.until_wall_ms;
        struct shift next = schedule_view_at(v, starts);
        struct people_set incoming = people_set_minus(&next.people, &shift.people);

        for (size_t i = 0; i < incoming.n; i++) {
            if (user_shift_resumes(v, incoming.v[i], starts))
                continue;
            b->must_store = true;
            if (user_notice_is_sender(g, w->schedule->name))
                send_reminder(g, v, incoming.v[i], starts, out);
        }
        shift = next;
    }
    w->done.reminded_wall_ms = max_i64(from, now + lead_ms);
    return shift.until_wall_ms - lead_ms;
}

/* Adds the people who have come on call to the batch. Returns the wall time at which the people on
 * call may change next. */
static int64_t check_handover(const struct global *g, struct watch *w,
                              const struct schedule_view *v, struct batch *b)
{
    int64_t earliest = node_now(g).wall_ms - SHIFT_NOTICE_LATE_MS;
    int64_t at = max_i64(node_now(g).wall_ms, w->done.checked_wall_ms);
    struct shift shift = schedule_view_at(v, at);
    struct people_set incoming;

    if (!w->observed || w->due.at_ms < earliest) {
        w->on_call = schedule_view_at(v, max_i64(w->done.checked_wall_ms, earliest)).people;
        w->on_call_hash = shift_people_hash(&w->on_call);
    }
    if (w->schedule->announce != NULL && w->on_call_hash != shift_people_hash(&shift.people)) {
        b->must_store = true;
        announce(g, v, &w->on_call, at);
    }
    incoming = people_set_minus(&shift.people, &w->on_call);
    w->on_call = shift.people;
    w->on_call_hash = shift_people_hash(&shift.people);
    w->observed = true;
    w->done.checked_wall_ms = at;
    if (incoming.n > 0 && node_config(g)->shift_notices.handover) {
        b->must_store = true;
        if (user_notice_is_sender(g, w->schedule->name))
            b->handovers[b->handovers_n++] = (struct handover){*v, incoming, at};
    }
    return shift.until_wall_ms;
}

static void report_if_overdue(struct global *g, const struct watch *w, struct out *out)
{
    struct shift_notices *t = node_modules(g)->shift_notices;
    bool overdue = w->due.at_ms < node_now(g).wall_ms - SHIFT_NOTICE_LATE_MS;

    if (overdue && !t->overdue)
        OUT_LOG(out, LOG_WARN, "reminders",
                "skipping shift reminders and handover summaries that are overdue",
                KV_TIME("due", w->due.at_ms));
    t->overdue = overdue;
    t->overdue_checks += overdue;
}

static void check(struct global *g, struct watch *w, struct batch *b, struct out *out)
{
    struct shift_notices *t = node_modules(g)->shift_notices;
    struct schedule_view v = {w->schedule, overrides_of(g, w->schedule, out_arena(out)),
                              zones_of_templates(&node_context(g)->zones)};
    int64_t next = check_handover(g, w, &v, b);

    if (node_config(g)->shift_notices.reminder_ms > 0)
        next = min_i64(next, check_reminders(g, w, &v, b, out));
    report_if_overdue(g, w, out);
    heap_set(&t->due, &w->due, next);
    t->latest.checked_wall_ms = max_i64(t->latest.checked_wall_ms, w->done.checked_wall_ms);
    t->latest.reminded_wall_ms = max_i64(t->latest.reminded_wall_ms, w->done.reminded_wall_ms);
}

/* ---- following the configuration ---- */

static int compare_watches(const void *a, const void *b)
{
    const struct watch *x = a, *y = b;

    return str_cmp(x->schedule->name, y->schedule->name);
}

/* Copies the state of a watch from the previous configuration. */
static void inherit(const struct global *g, struct watch *w, const struct watch *old)
{
    w->due.at_ms = old->due.at_ms;
    w->done = old->done;
    w->observed = old->observed;
    w->on_call_hash = old->on_call_hash;
    for (size_t i = 0; i < old->on_call.n; i++) {
        const struct person *p =
            global_config_find_user(node_config(g), old->on_call.v[i]->user.name);

        if (p != NULL)
            people_set_add(&w->on_call, p);
    }
}

/* Watches the schedules of the current configuration. New schedules begin at `start`. */
static void watch_schedules(struct global *g, struct progress start)
{
    struct shift_notices *t = node_modules(g)->shift_notices;
    size_t n = node_config(g)->schedules_n;
    struct watch *v = xcalloc(n + 1, sizeof(*v));

    for (size_t i = 0; i < n; i++) {
        const struct watch *old;

        v[i] = (struct watch){
            .schedule = &node_config(g)->schedules[i], .due.at_ms = TIME_NEVER, .done = start};
        old = t->n > 0 ? bsearch(&v[i], t->v, t->n, sizeof(*v), compare_watches) : NULL;
        if (old != NULL)
            inherit(g, &v[i], old);
    }
    qsort(v, n, sizeof(*v), compare_watches);
    stop_watching(t);
    t->config = global_config_ref(node_config(g));
    t->v = v;
    t->n = n;
    t->recheck = true;
}

/* Returns the progress that skips all notices that were due up to `wall_ms`. */
static struct progress progress_at(const struct global *g, int64_t wall_ms)
{
    return (struct progress){wall_ms, wall_ms + node_config(g)->shift_notices.reminder_ms};
}

/* Returns where to begin after a restart, given the progress that the database contained. */
static struct progress resume(const struct global *g, struct progress stored)
{
    int64_t uptime_ms = node_now(g).mono_ms - node_context(g)->started_mono_ms;
    struct progress started = progress_at(g, node_now(g).wall_ms - uptime_ms);

    if (node_config(g)->nodes_n <= 1)
        return stored;
    return (struct progress){max_i64(stored.checked_wall_ms, started.checked_wall_ms),
                             max_i64(stored.reminded_wall_ms, started.reminded_wall_ms)};
}

static void update_watches(struct global *g, struct out *out)
{
    struct shift_notices *t = node_modules(g)->shift_notices;
    int64_t now = node_now(g).wall_ms;

    if (now < t->latest.checked_wall_ms - CLOCK_BACK_MS_MAX) {
        stop_watching(t);
        t->restored = false;
    }
    if (t->config == NULL) {
        t->latest = t->restored ? resume(g, t->latest) : progress_at(g, now);
        if (!t->restored)
            store(t, out);
        t->restored = false;
        watch_schedules(g, t->latest);
    } else if (t->config != node_config(g)) {
        watch_schedules(g, progress_at(g, now));
    }
    for (size_t i = 0; t->recheck && i < t->n; i++)
        heap_set(&t->due, &t->v[i].due, min_i64(t->v[i].due.at_ms, now));
    t->recheck = false;
}

/* ---- engine steps ---- */

void shift_notices_recheck(struct global *g)
{
    node_modules(g)->shift_notices->recheck = true;
}

/* Leaves half of the outbox to other notices, which cannot wait. */
static bool has_room(const struct global *g)
{
    return user_notices_pending(g) < USER_NOTICES_MAX / 2;
}

static bool has_notices(const struct global_config *c)
{
    for (size_t i = 0; i < c->schedules_n && !c->shift_notices.skips_announcements; i++) {
        if (c->schedules[i].announce != NULL)
            return true;
    }
    return c->shift_notices.reminder_ms > 0 || c->shift_notices.handover;
}

static int64_t check_schedules(struct global *g, struct out *out)
{
    int64_t peers_known_mono_ms = node_context(g)->started_mono_ms + PEER_ALIVE_MS;
    struct shift_notices *t = node_modules(g)->shift_notices;
    struct now now = node_now(g);
    struct batch *b;

    if (t->recheck && !has_notices(node_config(g))) {
        stop_watching(t);
        t->restored = t->recheck = false;
    }
    if (t->config == NULL && !t->recheck)
        return TIME_NEVER;
    /* Until a node has heard from its peers, it would consider itself the sender of all notices. */
    if (node_config(g)->nodes_n > 1 && now.mono_ms < peers_known_mono_ms)
        return peers_known_mono_ms;
    if (node_context(g)->stopping)
        return TIME_NEVER;
    update_watches(g, out);
    if (heap_next_ms(&t->due) > now.wall_ms)
        return now.mono_ms + min_i64(heap_next_ms(&t->due) - now.wall_ms, SLEEP_MS_MAX);
    if (!has_room(g))
        return now.mono_ms + MS_PER_S;
    b = ARENA_NEW(out_arena(out), struct batch);
    for (size_t n = 0; n < SCHEDULES_PER_STEP && heap_next_ms(&t->due) <= now.wall_ms; n++)
        check(g, CONTAINER_OF(heap_first(&t->due), struct watch, due), b, out);
    send_handovers(g, b, out);
    if (b->must_store)
        store(t, out);
    return now.mono_ms;
}

int64_t shift_notices_run(struct global *g, struct out *out)
{
    int64_t wake = check_schedules(g, out);

    if (node_context(g)->stopping)
        return wake;
    wake = min_i64(wake, daily_notices_run(g, &node_modules(g)->shift_notices->daily, out));
    return min_i64(wake,
                   shift_announcements_run(g, &node_modules(g)->shift_notices->announcements, out));
}

void shift_notices_metrics(const struct global *g, struct metrics *m)
{
    const struct shift_notices *t = node_modules(g)->shift_notices;

    metrics_counter(m, "tocsin_global_shift_reminders_total",
                    "Total number of shift reminders that this node created.", t->reminders);
    metrics_counter(m, "tocsin_global_shift_handovers_total",
                    "Total number of handover summaries that this node created.", t->handovers);
    metrics_counter(m, "tocsin_global_shift_announcements_total",
                    "Total number of shift announcements that this node created.",
                    t->announcements.created);
    metrics_counter(m, "tocsin_global_shift_daily_notices_total",
                    "Total number of daily notices about answered alerts that this node created.",
                    t->daily.created);
    metrics_counter(m, "tocsin_global_shift_notices_overdue_total",
                    "Total number of times that a schedule was checked too late to send its shift "
                    "notices.",
                    t->overdue_checks);
}
