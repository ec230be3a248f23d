#include "common/core/notify/notifier_dedup.h"

#include "common/base/hash.h"

#include <assert.h>
#include <stdlib.h>

/* limit on the resolved alerts announced to peers per flush */
#define RESOLVED_ANNOUNCEMENTS_MAX 1000

/* ---- flush content ---- */

static int compare_hash(const void *x, const void *y)
{
    const uint64_t *a = x, *b = y;

    return *a < *b ? -1 : *a > *b;
}

static void content_sort(uint64_t *hashes, size_t n)
{
    qsort(hashes, n, sizeof(*hashes), compare_hash);
}

static void content_init(struct content *c, size_t n, struct arena *a)
{
    *c = (struct content){.alerts = ARENA_ARRAY(a, struct notice_alert, n),
                          .firing = ARENA_ARRAY(a, struct notice_alert, n),
                          .firing_hashes = ARENA_ARRAY(a, uint64_t, n),
                          .resolved_hashes = ARENA_ARRAY(a, uint64_t, n)};
}

static void content_add(struct content *c, const struct notice_alert *alert, uint64_t hash)
{
    c->alerts[c->n++] = *alert;
    if (alert->resolved) {
        c->resolved_hashes[c->resolved_n++] = hash;
    } else {
        c->firing[c->firing_n] = *alert;
        c->firing_hashes[c->firing_n++] = hash;
    }
}

static void content_finish(struct content *c)
{
    content_sort(c->firing_hashes, c->firing_n);
    content_sort(c->resolved_hashes, c->resolved_n);
}

static struct notice_alert notice_of(const struct flush_item *item, struct arena *a)
{
    const struct alert *alert = item->group_alert->alert;
    struct alert_strings words = alert_strings_copy(alert, a);

    return (struct notice_alert){.labels = words.labels,
                                 .annotations = words.annotations,
                                 .starts_wall_ms = alert->starts_wall_ms,
                                 .ends_wall_ms = item->resolved ? alert->ends_wall_ms : WALL_ABSENT,
                                 .resolved = item->resolved,
                                 .generator_url = words.generator_url,
                                 .fp = alert->fp};
}

void content_read(const struct flush *f, struct arena *a, struct content *c)
{
    content_init(c, f->n, a);
    c->muted_hashes = ARENA_ARRAY(a, uint64_t, f->n);
    c->changed_alerts = ARENA_ARRAY(a, struct changed_alert, f->n);
    for (size_t i = 0; i < f->n; i++) {
        const struct flush_item *item = &f->v[i];
        struct notice_alert alert;
        uint64_t hash;

        if (item->group_alert == NULL) {
            c->left += !item->muted;
            continue;
        }
        if (item->muted) {
            c->muted_hashes[c->muted_n++] = alert_xxh64(item->group_alert->alert, a);
            continue;
        }
        alert = notice_of(item, a);
        hash = labels_xxh64(alert.labels);
        if (item->group_alert->alert->firing == item->resolved)
            c->changed_alerts[c->changed_alerts_n++] = (struct changed_alert){
                .at = c->n,
                .hash = hash,
                .since_mono_ms = item->since_mono_ms,
                .was_notified = (item->group_alert->verdict_bits & GROUP_ALERT_NOTIFIED) != 0};
        content_add(c, &alert, hash);
    }
    content_sort(c->muted_hashes, c->muted_n);
    content_finish(c);
}

/* Copies `c` to `ret` without the alerts at the given indices, which must be in ascending order. */
static void content_without(const struct content *c, const size_t *indices, size_t n,
                            struct arena *a, struct content *ret)
{
    size_t k = 0;

    content_init(ret, c->n, a);
    ret->muted_hashes = c->muted_hashes;
    ret->muted_n = c->muted_n;
    ret->left = c->left + n;
    for (size_t i = 0; i < c->n; i++) {
        if (k < n && indices[k] == i)
            k++;
        else
            content_add(ret, &c->alerts[i], labels_xxh64(c->alerts[i].labels));
    }
    content_finish(ret);
}

static bool contains(const uint64_t *sorted, size_t n, uint64_t alert_hash)
{
    return n > 0 && bsearch(&alert_hash, sorted, n, sizeof(alert_hash), compare_hash) != NULL;
}

bool content_has_resolved(const struct content *c, uint64_t alert_hash)
{
    return contains(c->resolved_hashes, c->resolved_n, alert_hash);
}

void content_add_ledger_row(const struct content *c, const struct ledger_row *row, struct out *out)
{
    size_t n = c != NULL ? c->n : 0, at = 0;
    uint64_t *fps = ARENA_ARRAY(out_arena(out), uint64_t, n);
    struct ledger_row full = *row;

    for (int resolved = 0; resolved < 2; resolved++) {
        for (size_t i = 0; i < n; i++) {
            if (c->alerts[i].resolved == (resolved != 0))
                fps[at++] = c->alerts[i].fp;
        }
        if (resolved == 0)
            full.firing_n = at;
    }
    full.fps = fps;
    full.fps_n = n;
    out_ledger(out, &full);
}

bool content_fires(const struct content *c, uint64_t alert_hash)
{
    return contains(c->firing_hashes, c->firing_n, alert_hash);
}

/* ---- deduplication ---- */

/* Returns the ID that identifies an alert of this group in announcements. */
static uint64_t turn_alert(const struct job *j, uint64_t alert_hash)
{
    return hash_mix(j->turn_group, alert_hash);
}

static bool sent_since_flush(const struct job *j, const struct nflog_entry *entry)
{
    return entry != NULL && entry->known_mono_ms > j->flushed_mono_ms;
}

/* Returns true if a resolved notification has been sent for this firing of the alert. */
static bool is_resolved_sent(const struct changed_alert *t, const struct nflog_entry *entry)
{
    return entry->known_mono_ms > t->since_mono_ms && nflog_names_resolved(entry, t->hash);
}

static bool is_left_to_next_flush(const struct notifier *n, const struct job *j,
                                  const struct notice_alert *alert, const struct changed_alert *t,
                                  const struct nflog_entry *entry)
{
    if (alert->resolved || sent_since_flush(j, entry))
        return true;
    return t->was_notified ||
           (entry != NULL && (nflog_knows_firing(entry, t->hash) || is_resolved_sent(t, entry))) ||
           (n->options.turns != NULL &&
            turns_peer_saw_resolved(n->options.turns, turn_alert(j, t->hash), t->since_mono_ms));
}

/* Returns the content `all` without the changed alerts that are left to the next flush, which will
 * send their current state.
 *
 * An alert that has fired again is always left out. If a peer has sent a notification since the
 * flush, all changed alerts are left out because that notification may include them. An alert that
 * has resolved since the flush is still sent as firing if the receiver would otherwise never learn
 * of it, because waiting for peers must not suppress a notification. It is left out if an earlier
 * flush notified it, if the entry lists it as firing or resolved, or if another peer saw it resolve
 * before that peer's flush. */
static const struct content *content_to_send(const struct notifier *n, const struct job *j,
                                             const struct content *all,
                                             const struct nflog_entry *entry, struct arena *a)
{
    struct content *ret;
    size_t *left, left_n = 0;

    if (all->changed_alerts_n == 0)
        return all;
    left = ARENA_ARRAY(a, size_t, all->changed_alerts_n);
    for (size_t i = 0; i < all->changed_alerts_n; i++) {
        const struct changed_alert *t = &all->changed_alerts[i];

        if (is_left_to_next_flush(n, j, &all->alerts[t->at], t, entry))
            left[left_n++] = t->at;
    }
    if (left_n == 0)
        return all;
    ret = ARENA_NEW(a, struct content);
    content_without(all, left, left_n, a, ret);
    return ret;
}

/* Returns true if `c` would report the whole group as resolved although it omits an alert that is
 * firing or has resolved. The notification is then left to the next flush. */
static bool resolves_group_too_early(const struct job *j, const struct content *c,
                                     const struct nflog_entry *entry)
{
    if (c->firing_n > 0 || c->n == 0)
        return false;
    if (c->left > 0)
        return true;
    for (size_t i = 0; sent_since_flush(j, entry) && i < entry->firing_n; i++) {
        if (!content_has_resolved(c, entry->firing[i]))
            return true;
    }
    return false;
}

static enum notify_reason reason_of(const struct job *j, const struct receiver_integration *to,
                                    const struct content *c, const struct nflog_entry *entry)
{
    const struct flush *f = j->flush;

    if (c->n == 0)
        return NOTIFY_NONE;
    return nflog_decide(
        entry, c->firing_hashes, c->firing_n, c->resolved_hashes, c->resolved_n, to->send_resolved,
        f->skip_repeat ? TIME_NEVER : group_route(f->group)->repeat_interval_ms, f->at);
}

bool dedup_is_sent(const struct notifier *n, struct job *j, const struct receiver_integration *to,
                   const struct content *all, const struct nflog_entry *entry, struct arena *a)
{
    const struct content *c = content_to_send(n, j, all, entry, a);

    return !resolves_group_too_early(j, c, entry) && reason_of(j, to, c, entry) == NOTIFY_NONE;
}

/* Announces the resolved alerts that the other peers cannot find in the notification log, because
 * they were never notified or are left to the next flush. A peer may have flushed the group before
 * it learned of the resolution. */
static void announce_resolved(struct notifier *n, const struct job *j, const struct content *c,
                              const struct nflog_entry *entry)
{
    size_t announced = 0;

    if (n->options.turns == NULL || !turns_has_tocsin_peers(n->options.turns))
        return;
    for (size_t i = 0; i < c->resolved_n && announced < RESOLVED_ANNOUNCEMENTS_MAX; i++) {
        uint64_t hash = c->resolved_hashes[i];

        if (entry != NULL && (nflog_names_firing(entry, hash) || nflog_names_resolved(entry, hash)))
            continue;
        n->options.announce(turn_alert(j, hash), TURN_ALERT_RESOLVED, n->options.arg);
        announced++;
    }
    for (size_t i = 0; entry != NULL && i < j->content->changed_alerts_n &&
                       announced < RESOLVED_ANNOUNCEMENTS_MAX;
         i++) {
        const struct changed_alert *t = &j->content->changed_alerts[i];

        if (j->content->alerts[t->at].resolved || !nflog_knows_firing(entry, t->hash))
            continue;
        n->options.announce(turn_alert(j, t->hash), TURN_ALERT_RESOLVED, n->options.arg);
        announced++;
    }
}

enum notify_reason dedup_decide(struct notifier *n, struct notification *t, struct now now,
                                const struct nflog_entry **ret_entry, struct out *out)
{
    const struct nflog_entry *entry = nflog_find(n->log, t->log_key);
    enum notify_reason reason;
    struct job *j = t->job;

    *ret_entry = entry;
    n->log_queries++;
    n->log_misses += entry == NULL;
    notification_update_outage(n, t, entry, now);
    t->content = content_to_send(n, j, j->content, entry, j->arena);
    announce_resolved(n, j, t->content, entry);
    if (resolves_group_too_early(j, t->content, entry)) {
        j->failed = true; /* keeps the resolved alerts in the group for the next flush */
        return NOTIFY_NONE;
    }
    reason = reason_of(j, t->to, t->content, entry);
    if (!t->is_fallback)
        skipped_add_ledger_rows(j, (size_t)(t->to - t->receiver->v), entry, reason != NOTIFY_NONE,
                                now, out);
    return reason;
}

bool notification_is_sent(const struct notifier *n, const struct notification *t,
                          const struct nflog_entry *entry)
{
    struct arena *a;
    struct content all;
    bool sent;

    if (entry == NULL)
        return false;
    a = arena_new(0);
    content_read(t->job->flush, a, &all);
    sent = dedup_is_sent(n, t->job, t->to, &all, entry, a);
    arena_free(a);
    return sent;
}

enum dedup_review dedup_review_resolved(const struct notifier *n, struct notification *t,
                                        const struct nflog_entry *entry)
{
    struct job *j = t->job;
    struct content *all;
    bool refired = false;

    for (size_t i = 0; i < j->flush->n && t->to->send_resolved && !refired; i++) {
        const struct flush_item *item = &j->flush->v[i];

        refired =
            item->resolved && item->group_alert != NULL && item->group_alert->alert->firing &&
            content_has_resolved(t->content, alert_xxh64(item->group_alert->alert, t->call.arena));
    }
    if (!refired)
        return DEDUP_UNCHANGED;
    all = ARENA_NEW(j->arena, struct content);
    content_read(j->flush, j->arena, all);
    t->content = content_to_send(n, j, all, entry, j->arena);
    return t->content->firing_n > 0 ? DEDUP_REDUCED : DEDUP_POSTPONED;
}

/* Returns true if the alert is newly firing, or has resolved after it was notified as firing. */
static bool is_state_change(const struct nflog_entry *entry, const struct notice_alert *alert)
{
    uint64_t hash = labels_xxh64(alert->labels);

    if (alert->resolved)
        return entry != NULL && nflog_sent_firing(entry, hash);
    return entry == NULL || !nflog_knows_firing(entry, hash);
}

static size_t add_indices(const struct notice *notice, const bool *changed, bool resolved,
                          bool wants_changed, size_t *ret)
{
    size_t n = 0;

    for (size_t i = 0; i < notice->alerts_n; i++) {
        if (notice->alerts[i].resolved == resolved && changed[i] == wants_changed)
            ret[n++] = i;
    }
    return n;
}

const size_t *dedup_order(const struct notice *notice, const struct nflog_entry *entry,
                          bool itemized, struct arena *a)
{
    size_t *ret = ARENA_ARRAY(a, size_t, notice->alerts_n), n = 0;
    size_t *firing_order = ARENA_ARRAY(a, size_t, notice->alerts_n), firing_count, new_count,
           interleaved_count;
    size_t *resolved_order = ARENA_ARRAY(a, size_t, notice->alerts_n), resolved_count;
    bool *changed = ARENA_ARRAY(a, bool, notice->alerts_n);
    bool resolved_first;

    for (size_t i = 0; i < notice->alerts_n; i++)
        changed[i] = is_state_change(entry, &notice->alerts[i]);
    new_count = add_indices(notice, changed, false, true, firing_order);
    firing_count = new_count + add_indices(notice, changed, false, false, firing_order + new_count);
    resolved_count = add_indices(notice, changed, true, true, resolved_order);
    /* If only one alert fits into the message, a resolved alert takes precedence over a repeated
     * one. */
    resolved_first = itemized && new_count == 0;
    interleaved_count =
        !itemized || firing_count == 0 ? firing_count : (size_t)max_i64((int64_t)new_count, 1);
    for (size_t i = 0; i < interleaved_count || i < resolved_count; i++) {
        if (i < interleaved_count && !resolved_first)
            ret[n++] = firing_order[i];
        if (i < resolved_count)
            ret[n++] = resolved_order[i];
        if (i < interleaved_count && resolved_first)
            ret[n++] = firing_order[i];
    }
    for (size_t i = interleaved_count; i < firing_count; i++)
        ret[n++] = firing_order[i];
    n += add_indices(notice, changed, true, false, ret + n);
    assert(n == notice->alerts_n);
    return ret;
}

/* Returns one flag per alert of the notice, which is true if the alert was in the last message. */
static const bool *included_alerts(const struct notification *t)
{
    return notice_chosen(&t->notice, t->notice.alerts_n - t->call.omitted_alerts, t->job->arena);
}

const uint64_t *dedup_sent_firing(const struct notification *t, size_t *ret_n)
{
    const struct notice *notice = &t->notice;
    const bool *included;
    uint64_t *ret;

    *ret_n = t->content->firing_n;
    if (t->call.omitted_alerts == 0 || !t->to->integration->is_itemized)
        return t->content->firing_hashes;
    included = included_alerts(t);
    ret = ARENA_ARRAY(t->job->arena, uint64_t, notice->alerts_n);
    *ret_n = 0;
    for (size_t i = 0; i < notice->alerts_n; i++) {
        if (included[i] && !notice->alerts[i].resolved)
            ret[(*ret_n)++] = labels_xxh64(notice->alerts[i].labels);
    }
    content_sort(ret, *ret_n);
    return ret;
}

bool dedup_leave_out(const struct notifier *n, const struct notification *t,
                     struct nflog_sent *sent)
{
    const struct nflog_entry *entry = nflog_find(n->log, t->log_key);
    const struct notice *notice = &t->notice;
    struct arena *a = t->job->arena;
    const bool *included = included_alerts(t);
    uint64_t *firing = ARENA_ARRAY(a, uint64_t, notice->alerts_n);
    uint64_t *resolved = ARENA_ARRAY(a, uint64_t, notice->alerts_n);
    size_t firing_n = 0, resolved_n = 0;
    bool has_unsent_resolved = false;

    for (size_t i = 0; i < notice->alerts_n; i++) {
        const struct notice_alert *alert = &notice->alerts[i];
        uint64_t hash = labels_xxh64(alert->labels);
        bool left = !included[i] && is_state_change(entry, alert);

        if (!left && alert->resolved)
            resolved[resolved_n++] = hash;
        else if (!left || (entry != NULL && nflog_knows_firing(entry, hash)))
            firing[firing_n++] = hash;
        has_unsent_resolved = has_unsent_resolved || (left && alert->resolved);
    }
    sent->firing = firing;
    sent->firing_n = firing_n;
    if (t->to->send_resolved) {
        sent->resolved = resolved;
        sent->resolved_n = resolved_n;
    }
    return has_unsent_resolved;
}
