#include "edge/core/senders/raise.h"

#include "edge/core/alerts/alert_persistence.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/senders/protocols/event.h"
#include "edge/core/senders/sender_alerts_internal.h"

/* 2200-01-01, which clients can still represent in nanoseconds. */
#define ENDS_WALL_MS INT64_C(7258118400000)

static struct alert *find_firing(const struct edge *e, uint64_t fp)
{
    struct alert *a = fp != 0 ? alerts_find(edge_alerts(e), fp) : NULL;

    return a != NULL && a->firing ? a : NULL;
}

/* `end` is the change to report if the alert stops firing. */
static bool put(struct edge *e, struct alert_strings text, int64_t starts_wall_ms,
                int64_t ends_wall_ms, enum alert_change end, struct now now, struct out *out)
{
    struct alert_input in = {.labels = text.labels,
                             .annotations = text.annotations,
                             .generator_url = text.generator_url,
                             .starts_wall_ms = min_i64(starts_wall_ms, ends_wall_ms),
                             .ends_wall_ms = ends_wall_ms};
    enum alert_change change;
    struct alert *a;

    if (alerts_put(edge_alerts(e), &in, now, &a, &change) < 0)
        return false;
    /* startsAt identifies the firing, so it must not be merged with that of an earlier firing. */
    a->starts_wall_ms = in.starts_wall_ms;
    edge_alert_changed(e, a, change == ALERT_RESOLVED ? end : change,
                       !a->firing || !edge_forwards(e, in.labels) || forward_admits(e, 1, out), now,
                       out);
    edge_events_alert(e, a, change);
    return true;
}

static void resolve(struct edge *e, const struct alert *a, int64_t age_ms, enum alert_change end,
                    struct now now, struct out *out)
{
    (void)put(e, alert_strings_copy(a, out_arena(out)), a->starts_wall_ms,
              now.wall_ms - (a->starts_wall_ms < now.wall_ms - age_ms ? age_ms : 0), end, now, out);
}

/* M1: the expiry of an event is no recovery. */
static enum alert_change end_of(const struct sender_entry *entry)
{
    return record_has_expired(&entry->record) ? ALERT_TIMED_OUT : ALERT_RESOLVED;
}

static bool is_up_to_date(const struct alert *a, const struct record_trigger *t,
                          struct arena *scratch)
{
    struct alert_strings text = alert_strings(a, scratch);

    return a->starts_wall_ms == t->starts_wall_ms &&
           str_eq_c(record_content_encode(&text, scratch), t->content);
}

static bool fire(struct edge *e, const struct record_trigger *t, struct now now, struct out *out)
{
    struct alert_strings text = record_content(t, out_arena(out));
    struct alert *a = alerts_find(edge_alerts(e), t->fp);
    bool has_new_text, fired;

    if (a == NULL)
        return put(e, text, t->starts_wall_ms, ENDS_WALL_MS, ALERT_RESOLVED, now, out);
    has_new_text = a->forwarded && !is_up_to_date(a, t, out_arena(out));
    a->new_firing =
        sender_alert_is_new_firing(text.annotations, alert_annotations(a, out_arena(out)));
    fired = put(e, text, t->starts_wall_ms, ENDS_WALL_MS, ALERT_RESOLVED, now, out);
    if (fired && has_new_text)
        forward_text_changed(e, a, now, out);
    /* The stored text must not look like a new firing again after a restart. */
    if (fired && has_new_text && a->new_firing)
        edge_put_alert_row(e, a, now, out);
    a->new_firing = false;
    return fired;
}

void sender_raise(struct edge *e, struct sender_entry *entry, struct now now, struct out *out)
{
    const struct record_trigger *t = record_current(&entry->record);
    const struct alert *old = find_firing(e, entry->raised_fp);

    if (old != NULL && (t == NULL || old->starts_wall_ms != t->starts_wall_ms)) {
        /* A peer's resolve keeps its time, even if it arrives late. */
        resolve(e, old, t == NULL ? now.mono_ms - entry->record.changed_mono_ms : 0, end_of(entry),
                now, out);
        old = NULL;
    }
    if (old == NULL)
        entry->raised_fp = 0;
    if (t == NULL || !fire(e, t, now, out))
        return;
    entry->raised_fp = entry->last_fp = t->fp;
    /* After a change of labels, the old alert resolves last, so that the incident stays open. */
    if (old != NULL && old->fp != t->fp)
        resolve(e, old, 0, ALERT_RESOLVED, now, out);
}

/* Returns the entry that the alert was raised for, or NULL if it was posted to API v2. */
static struct sender_entry *entry_of(const struct edge *e, const struct alert *a,
                                     struct arena *scratch)
{
    struct str sender;

    if (a->firing && a->ends_wall_ms < ENDS_WALL_MS / 2)
        return NULL;
    sender = alert_label(a, STR("sender"));
    return sender_entry_find(sender_account_find(&edge_modules(e)->sender_alerts->table, sender),
                             sender_alert_id(sender, alert_label(a, STR("dedup_key")), scratch));
}

static bool ends_later(const struct alert *a, const struct alert *than)
{
    return than == NULL || a->ends_wall_ms > than->ends_wall_ms;
}

void sender_raise_restored(struct edge *e, struct now now, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct sender_entry *entry;

    TAILQ_FOREACH (entry, &edge_modules(e)->sender_alerts->table.open, open_link) {
        const struct record_trigger *t = record_current(&entry->record);
        const struct alert *a = find_firing(e, t->fp);

        entry->raised_fp = entry->last_fp = t->fp;
        if (a == NULL || !is_up_to_date(a, t, scratch))
            sender_raise(e, entry, now, out);
        arena_reset(scratch);
    }
    for (const struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        entry = entry_of(e, a, scratch);
        if (entry != NULL && a->firing && entry->raised_fp != a->fp)
            resolve(e, a, 0, end_of(entry), now, out);
        if (entry != NULL && ends_later(a, alerts_find(edge_alerts(e), entry->last_fp)))
            entry->last_fp = a->fp;
        arena_reset(scratch);
    }
}

static void review(struct edge *e, struct sender_entry *entry, struct arena *scratch,
                   struct now now, struct out *out)
{
    struct alert *a = find_firing(e, record_current(&entry->record)->fp);

    if (a == NULL && entry->restored && entry->raised_fp != 0 && edge_start_info(e)->regressed) {
        /* The record is from a backup, and the global tier has reported a later resolve. */
        (void)record_close(&entry->record);
        sender_alerts_publish(e, entry, now, out);
    } else if (a == NULL) {
        sender_raise(e, entry, now, out);
    } else if (!a->forwarded && edge_is_federated(e) &&
               edge_forwards(e, alert_labels(a, scratch)) && forward_admits(e, 1, out)) {
        edge_alert_changed(e, a, ALERT_REFRESH, true, now, out);
    }
}

void sender_raise_review(struct edge *e, struct now now, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct sender_entry *entry, *next;

    TAILQ_FOREACH_SAFE (entry, &edge_modules(e)->sender_alerts->table.open, open_link, next) {
        review(e, entry, scratch, now, out);
        arena_reset(scratch);
    }
}
