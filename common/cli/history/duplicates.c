/* Implements "tocsinctl duplicates", which finds receivers that were notified more than once of the
 * same firing of an alert, and explains why. */
#include "common/base/json/json.h"
#include "common/base/map.h"
#include "common/base/text/search.h"
#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/cli/history/history.h"
#include "common/cli/history/history_incident_text.h"
#include "common/cli/history/history_merge.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/table.h"

struct alert_state {
    uint64_t fp;
    unsigned episode; /* Incremented each time the alert resolves. */
    UT_hash_handle hh;
};

struct last_notification { /* The last notification that one integration received for one alert. */
    uint64_t key;
    unsigned episode;
    const struct history_event *last;
    UT_hash_handle hh;
};

struct duplicate {
    const struct history_event *event;
    /* The earlier notification. NULL if its response was lost or it predates the queried period. */
    const struct history_event *before;
    const char *why;
    size_t alerts_n; /* Number of alerts that the receiver had already been notified of. */
    uint64_t fp;     /* Fingerprint of one of the duplicated alerts. */
};

struct duplicate_search {
    const struct history_events *events;
    struct alert_state *alerts;
    struct last_notification *last_notification;
    struct duplicate *v; /* Oldest first. */
    size_t n, cap;
    size_t notifications;
    /* Notifications for an alert that resolved and fired again, which are not duplicates. */
    size_t again;
    size_t marked; /* Pages that were marked as possible duplicates, but have no earlier copy. */
};

/* ---- Explaining a duplicate ---- */

static bool same_alerts(const struct history_event *a, const struct history_event *b)
{
    return a->alerts_n == b->alerts_n &&
           memcmp(a->alerts, b->alerts, a->alerts_n * sizeof(*a->alerts)) == 0;
}

/* Returns the part of a group key that identifies the route, which is everything before "}:{". For
 * example, the key {}/{severity="page"}:{alertname="DiskFull"} belongs to the route
 * {}/{severity="page"}. */
static struct str route_of(struct str group)
{
    return str_sub(group, 0, str_find(group, STR("}:{")));
}

static const char *page_reason(const struct history_event *now)
{
    const char *cause = history_page_cause(now->cause);

    if (now->duplicate_cause.n > 0)
        return "another node may have sent the same page, or a response was lost";
    if (str_starts(now->cause, STR("step")))
        return "the incident was not acknowledged, so the escalation continued";
    return cause != NULL ? cause : "another page was sent for the same incident";
}

static const char *why(const struct history_event *now, const struct history_event *before)
{
    if (now->page)
        return page_reason(now);
    if (now->duplicate_cause.n > 0)
        return history_duplicate_reason(now->duplicate_cause);
    if (str_eq_c(now->cause, "repeat interval elapsed") || before == NULL)
        return "repeat_interval elapsed";
    if (!str_eq(now->group, before->group))
        return str_eq(route_of(now->group), route_of(before->group))
                   ? "the route's group_by setting changed"
                   : "two routes lead to this receiver (continue: true), or the routes changed";
    if (now->edge != before->edge && same_alerts(now, before))
        return "two edges could not reach each other, so both sent the notification";
    if (str_eq_c(now->cause, "first notification"))
        return "the edge had no record of the previous notification";
    return "other alerts in the same group fired or resolved";
}

/* ---- Finding duplicates ---- */

static struct alert_state *state_of(struct duplicate_search *c, uint64_t fp)
{
    struct alert_state *s;

    HASH_FIND(hh, c->alerts, &fp, sizeof(fp), s);
    if (s == NULL) {
        s = ARENA_NEW(c->events->arena, struct alert_state);
        s->fp = fp;
        HASH_ADD(hh, c->alerts, fp, sizeof(fp), s);
    }
    return s;
}

static struct last_notification *last_notification_of(struct duplicate_search *c, uint64_t fp,
                                                      struct str to)
{
    uint64_t key = hash_mix(fp, str_hash(to));
    struct last_notification *h;

    HASH_FIND(hh, c->last_notification, &key, sizeof(key), h);
    if (h == NULL) {
        h = ARENA_NEW(c->events->arena, struct last_notification);
        h->key = key;
        HASH_ADD(hh, c->last_notification, key, sizeof(key), h);
    }
    return h;
}

static void check_notification(struct duplicate_search *c, const struct history_event *ev)
{
    struct duplicate d = {.event = ev};
    bool again = false;

    c->notifications++;
    for (size_t i = 0; i < ev->alerts_n; i++) {
        struct last_notification *h = last_notification_of(c, ev->alerts[i], ev->to);
        unsigned episode = state_of(c, ev->alerts[i])->episode;

        if (h->last != NULL && h->episode == episode) {
            if (d.alerts_n++ == 0) {
                d.fp = ev->alerts[i];
                d.before = h->last;
            }
        }
        again |= h->last != NULL && h->episode != episode;
        h->last = ev;
        h->episode = episode;
    }
    c->again += again && d.alerts_n == 0;
    /* The other marks are precautions, so only a lost response shows an earlier attempt. */
    if (d.alerts_n == 0 && ev->page && !str_eq_c(ev->duplicate_cause, "ambiguous_send")) {
        c->marked += ev->duplicate_cause.n > 0;
        return;
    }
    if (d.alerts_n == 0 && ev->alerts_n > 0 &&
        (ev->duplicate_cause.n > 0 || str_eq_c(ev->cause, "repeat interval elapsed"))) {
        d.alerts_n = ev->alerts_n;
        d.fp = ev->alerts[0];
    }
    if (d.alerts_n == 0)
        return;
    d.why = why(ev, d.before);
    *VEC_PUSH(c) = d;
}

static void count(struct duplicate_search *c)
{
    for (size_t i = 0; i < c->events->n; i++) {
        const struct history_event *ev = &c->events->v[i];

        if (ev->kind == HISTORY_NOTIFIED)
            check_notification(c, ev);
        else if (ev->kind == HISTORY_ENDED && ev->alerts_n > 0)
            state_of(c, ev->alerts[0])->episode++;
    }
}

/* ---- Output ---- */

static struct str edge_name(const struct duplicate_search *c, const struct history_event *ev)
{
    return c->events->edges[ev->edge].name;
}

/* Prints the number of duplicates for each combination of receiver and reason. */
static void print_totals(const struct duplicate_search *c)
{
    static const char *const columns[] = {"Count", "Receiver", "Reason"};
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    for (size_t i = 0; i < c->n; i++) {
        const struct duplicate *d = &c->v[i];
        size_t n = 0;
        bool printed = false;

        for (size_t k = 0; k < c->n; k++) {
            if (strcmp(c->v[k].why, d->why) != 0 || !str_eq(c->v[k].event->to, d->event->to))
                continue;
            printed |= k < i;
            n++;
            if (printed)
                break;
        }
        if (printed)
            continue;
        table_add(&t, arena_fmt(c->events->arena, "%zu", n));
        table_add(&t, d->event->to);
        table_add(&t, str_from(d->why));
    }
    table_print(&t, stdout);
    table_clear(&t);
}

static void print_one(const struct duplicate_search *c, const struct duplicate *d)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct str edge = edge_name(c, d->event);

    buf_add_fmt(&b, "%s  " STR_FMT " was notified again", history_local_time(d->event->at_ms).p,
                STR_ARG(d->event->to));
    if (c->events->edges_n > 1)
        buf_add_fmt(&b, " by " STR_FMT, STR_ARG(edge));
    buf_add_str(&b, STR(" about "));
    history_events_add_alert(c->events, d->fp, &b);
    short_list_add_suffix(&b, d->alerts_n, 1);
    buf_add_fmt(&b, " because %s", d->why);
    if (d->before != NULL) {
        buf_add_fmt(&b, "; the previous notification was sent at %s",
                    history_local_time(d->before->at_ms).p);
        if (d->before->edge != d->event->edge)
            buf_add_fmt(&b, " by " STR_FMT, STR_ARG(edge_name(c, d->before)));
    }
    table_print_clean("", buf_str(&b));
}

static void print_json(const struct duplicate_search *c, size_t limit)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("notifications", c->notifications), KV("duplicates_n", c->n),
             KV("fired_again_n", c->again), KV("only_marked_n", c->marked));
    json_key_array(&w, "duplicates");
    for (size_t i = c->n; i > 0 && c->n - i < limit; i--) {
        const struct duplicate *d = &c->v[i - 1];

        json_open_object(&w);
        JSON_PUT(&w, KV("at_ms", d->event->at_ms), KV("to", d->event->to),
                 KV("edge", edge_name(c, d->event)), KV("why", d->why), KV_HEX("alert", d->fp),
                 KV("alerts_n", d->alerts_n));
        if (d->before != NULL)
            JSON_PUT(&w, KV("before_at_ms", d->before->at_ms),
                     KV("before_edge", edge_name(c, d->before)));
        json_close_object(&w);
    }
    json_close_array(&w);
    history_events_end_json(c->events, &w, &b);
}

static void print_all(const struct duplicate_search *c, size_t limit)
{
    if (c->n == 0) {
        printf("No duplicates found in %zu notification%s.\n", c->notifications,
               c->notifications == 1 ? "" : "s");
    } else {
        print_totals(c);
        printf("\n");
        for (size_t i = c->n; i > 0 && c->n - i < limit; i--)
            print_one(c, &c->v[i - 1]);
        if (c->n > limit)
            printf("Showing the newest %zu of %zu duplicates. Use --limit to show more.\n", limit,
                   c->n);
    }
    if (c->marked > 0)
        printf("Not counted as duplicates: %zu page%s with a possible duplicate mark, but no "
               "earlier copy in the history.\n",
               c->marked, c->marked == 1 ? "" : "s");
    /* These look like duplicates to a recipient who does not get resolved notifications. */
    if (c->again > 0)
        printf("Not counted as duplicates: %zu notification%s for alerts that resolved and then "
               "fired again. To reduce flapping, set keep_firing_for in the alerting rules.\n",
               c->again, c->again == 1 ? "" : "s");
}

static int print_duplicates(const struct history_events *events, const struct cli_args *a UNUSED,
                            bool json, size_t limit)
{
    struct duplicate_search c = {.events = events};

    count(&c);
    if (json)
        print_json(&c, limit);
    else
        print_all(&c, limit);
    HASH_CLEAR(hh, c.alerts);
    HASH_CLEAR(hh, c.last_notification);
    VEC_CLEAR(&c);
    return 0;
}

int duplicates_run(const struct cli_args *a)
{
    return history_events_run(a, print_duplicates);
}
