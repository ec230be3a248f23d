#include "edge/core/senders/sender_alerts.h"

#include "common/base/vec.h"
#include "common/core/escalation/stale_state.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/senders/manual_resolves.h"
#include "edge/core/senders/peer_sync.h"
#include "edge/core/senders/protocols/event.h"
#include "edge/core/senders/raise.h"
#include "edge/core/senders/replies.h"
#include "edge/core/senders/sender_alerts_internal.h"

#define REVIEW_MS (5 * MS_PER_S)
#define ROWS_PER_STEP 2000
/* Records from peers are exempt from a sender's limits, because an edge has already accepted them.
 * These limits for the whole table apply instead. */
#define MERGED_RECORDS_MAX 2000000
#define MERGED_BYTES_MAX MIB(1024)
#define MERGED_ACCOUNTS_MAX (2 * SENDER_CONFIGS_MAX)

struct sender_alerts *sender_alerts_new(void)
{
    struct sender_alerts *s = xcalloc(1, sizeof(*s));

    sender_table_init(&s->table);
    s->sync = sender_sync_new();
    s->replies = sender_replies_new();
    s->mirrors_seen = UINT64_MAX;
    s->mirrors_seen_mono_ms = INT64_MIN;
    return s;
}

void sender_alerts_free(struct sender_alerts *s)
{
    if (s == NULL)
        return;
    sender_replies_free(s->replies);
    sender_sync_free(s->sync);
    sender_table_clear(&s->table);
    free(s);
}

/* ---- changes ---- */

static void publish(struct edge *e, struct sender_entry *entry, int64_t changed_mono_ms,
                    struct now now, struct out *out)
{
    struct sender_table *t = &edge_modules(e)->sender_alerts->table;

    entry->record.changed_mono_ms = changed_mono_ms;
    sender_entry_changed(t, entry);
    sender_entry_write_later(t, entry);
    sender_raise(e, entry, now, out);
}

void sender_alerts_publish(struct edge *e, struct sender_entry *entry, struct now now,
                           struct out *out)
{
    publish(e, entry, now.mono_ms, now, out);
}

void sender_alerts_resolve(struct edge *e, struct sender_entry *entry, struct now now,
                           struct out *out)
{
    entry->record.resolved_mono_ms = entry->record.changed_mono_ms = now.mono_ms;
    if (record_close(&entry->record))
        sender_alerts_publish(e, entry, now, out);
    sender_entry_write(&edge_modules(e)->sender_alerts->table, entry, now, out);
}

/* Returns whether the alert is open, and has had no trigger for this long. */
static bool is_idle(const struct sender_entry *entry, int64_t for_ms, struct now now)
{
    VEC_EACH (&entry->record, const struct record_trigger, t) {
        if (t->content != NULL && now.mono_ms - t->mono_ms < for_ms)
            return false;
    }
    return record_current(&entry->record) != NULL;
}

/* M1: a trigger after a resolve that this edge missed was mistaken for a repeat. */
static void restart_after(struct edge *e, struct sender_entry *entry, int64_t ended_mono_ms,
                          struct now now, struct out *out)
{
    bool restarted = false;

    VEC_EACH (&entry->record, struct record_trigger, t) {
        int64_t began_mono_ms = t->mono_ms - (t->wall_ms - t->starts_wall_ms);

        if (t->content != NULL && began_mono_ms < ended_mono_ms && ended_mono_ms < t->mono_ms) {
            t->starts_wall_ms = t->wall_ms;
            restarted = true;
        }
    }
    if (restarted)
        sender_alerts_publish(e, entry, now, out);
}

int64_t sender_alerts_exchange_resolve(struct edge *e, struct labels labels, int64_t ended_mono_ms,
                                       struct now now, struct out *out)
{
    struct str sender = labels_get(labels, STR("sender"));
    struct sender_entry *entry =
        sender.n == 0
            ? NULL
            : sender_entry_find(
                  sender_account_find(&edge_modules(e)->sender_alerts->table, sender),
                  sender_alert_id(sender, labels_get(labels, STR("dedup_key")), out_arena(out)));

    /* In doubt, a trigger counts as later than the resolve. */
    if (entry != NULL && ended_mono_ms != 0) {
        if (is_idle(entry, now.mono_ms - ended_mono_ms + RESOLVE_AHEAD_MAX_MS, now) &&
            record_close(&entry->record))
            sender_alerts_publish(e, entry, now, out);
        restart_after(e, entry, ended_mono_ms, now, out);
    }
    if (entry == NULL || record_current(&entry->record) != NULL ||
        entry->record.resolved_mono_ms == RECORD_NO_RESOLVE)
        return 0;
    return entry->record.resolved_mono_ms;
}

static bool has_room_to_merge(const struct sender_table *t, const struct sender_account *account)
{
    return t->n < MERGED_RECORDS_MAX && t->open_bytes < MERGED_BYTES_MAX &&
           (account != NULL || HASH_COUNT(t->accounts) < MERGED_ACCOUNTS_MAX);
}

void sender_alerts_merge(struct edge *e, const struct named_record *r, uint64_t from_run,
                         struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    struct sender_account *account = sender_account_find(&s->table, r->sender);
    struct sender_entry *entry = sender_entry_find(account, r->id);
    bool is_new = entry == NULL, is_open = record_current(&r->record) != NULL;

    if (r->record.n == 0 || (is_new && !is_open && account != NULL &&
                             r->record.changed_mono_ms <= account->evicted_mono_ms))
        return;
    if ((is_new || is_open) && !has_room_to_merge(&s->table, account)) {
        s->dropped++;
        if ((s->dropped & (s->dropped - 1)) == 0)
            OUT_LOG(
                out, LOG_ERROR, "senders",
                "dropped an event from a peer because this edge has too many alerts from senders",
                KV("sender", r->sender), KV("dropped", s->dropped));
        return;
    }
    entry = sender_entry_ensure(&s->table, sender_account_ensure(&s->table, r->sender), r->id);
    if (record_merge(&entry->record, &r->record))
        publish(e, entry,
                is_new ? r->record.changed_mono_ms
                       : max_i64(r->record.changed_mono_ms, entry->record.changed_mono_ms),
                now, out);
    if (record_eq(&entry->record, &r->record))
        entry->known_by = from_run;
}

/* ---- life cycle ---- */

static const struct sender_config *config_of(const struct edge *e,
                                             const struct sender_account *account)
{
    return sender_find(&edge_config(e)->watch.senders, str_from(account->name));
}

void sender_alerts_config(struct edge *e, struct out *out)
{
    const struct sender_configs *all = &edge_config(e)->watch.senders;
    struct sender_table *t = &edge_modules(e)->sender_alerts->table;

    for (size_t i = 0; i < all->n; i++)
        (void)sender_account_ensure(t, all->v[i].name);
    for (const struct sender_account *it = t->accounts; it != NULL; it = it->hh.next) {
        if (it->open_n > 0 && config_of(e, it) == NULL)
            OUT_LOG(out, LOG_WARN, "senders",
                    "a sender that is not configured has open alerts; resolve them with "
                    "\"tocsinctl sender resolve\"",
                    KV("sender", str_from(it->name)), KV("alerts", it->open_n));
    }
}

int sender_alerts_restore(struct edge *e, struct str value, struct now now, struct err *err)
{
    struct sender_table *t = &edge_modules(e)->sender_alerts->table;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct sender_entry *entry;
    struct named_record r;

    if (record_decode(value, RECORD_FOR_STORE, now, a, &r, err) < 0)
        return -EINVAL;
    entry = sender_entry_ensure(t, sender_account_ensure(t, r.sender), r.id);
    if (record_merge(&entry->record, &r.record))
        sender_entry_changed(t, entry);
    entry->record.changed_mono_ms = r.record.changed_mono_ms;
    entry->record.resolved_mono_ms = r.record.resolved_mono_ms;
    entry->restored = true;
    return 0;
}

void sender_alerts_start(struct edge *e, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    const char *boot = edge_start_info(e)->boot;

    rand_seed(&s->rand,
              hash_mix(xxh64(boot, strlen(boot), edge_options(e)->seed), (uint64_t)now.wall_ms));
    s->author.run = rand_u64(&s->rand) | 1;
    if (s->table.n == 0)
        return;
    sender_alerts_config(e, out);
    sender_raise_restored(e, now, out);
    if (!TAILQ_EMPTY(&s->table.open))
        sender_sync_begin_startup_wait(e, now);
}

/* ---- timers and rows ---- */

static void evict_tombstones(struct edge *e, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    bool expire = now.mono_ms >= s->expire_mono_ms;

    for (struct sender_account *it = s->table.accounts; it != NULL; it = it->hh.next) {
        const struct sender_config *config = it->entries != NULL ? config_of(e, it) : NULL;
        size_t max = config != NULL ? (size_t)config->max_resolved_alerts : SENDER_RESOLVED_DEFAULT;

        if ((expire || sender_account_tombstones(it) > max) &&
            !sender_account_evict(&s->table, it, max, now, out)) {
            s->review_mono_ms = now.mono_ms + 100;
            return;
        }
    }
    if (expire)
        s->expire_mono_ms = now.mono_ms + MS_PER_H;
}

/* Applies resolve_after. A restarted edge first waits for the triggers that its peers have. */
static void expire_alerts(struct edge *e, struct now now, struct out *out)
{
    if (now.mono_ms < sender_sync_startup_wait_ms(e))
        return;
    for (struct sender_account *it = edge_modules(e)->sender_alerts->table.accounts; it != NULL;
         it = it->hh.next) {
        const struct sender_config *config = it->open_n > 0 ? config_of(e, it) : NULL;

        if (config == NULL || config->resolve_after_ms == 0)
            continue;
        for (struct sender_entry *entry = it->entries;
             entry != NULL && !edge_must_postpone_writes(e, out); entry = entry->hh.next) {
            if (!is_idle(entry, config->resolve_after_ms, now))
                continue;
            record_expire(&entry->record);
            sender_alerts_publish(e, entry, now, out);
        }
    }
}

int64_t sender_alerts_run(struct edge *e, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;

    if (s->table.n == 0)
        return TIME_NEVER;
    if (now.mono_ms >= s->review_mono_ms) {
        s->review_mono_ms = now.mono_ms + REVIEW_MS;
        expire_alerts(e, now, out);
        sender_raise_review(e, now, out);
        evict_tombstones(e, now, out);
    }
    return min_i64(s->review_mono_ms, sender_manual_resolves_run(e, now, out));
}

void sender_alerts_write_rows(struct edge *e, struct now now, struct out *out)
{
    struct sender_table *t = &edge_modules(e)->sender_alerts->table;

    for (size_t n = 0;
         n < ROWS_PER_STEP && !TAILQ_EMPTY(&t->unwritten) && !edge_must_postpone_writes(e, out);
         n++)
        sender_entry_write(t, TAILQ_FIRST(&t->unwritten), now, out);
}

void sender_alerts_rewrite_rows(struct edge *e)
{
    struct sender_table *t = &edge_modules(e)->sender_alerts->table;
    struct sender_entry *entry;

    TAILQ_FOREACH (entry, &t->by_change, change_link)
        sender_entry_write_later(t, entry);
}
