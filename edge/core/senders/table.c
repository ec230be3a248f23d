#include "edge/core/senders/table.h"

#include "edge/core/node/rows.h"

#include <assert.h>

#define EVICTIONS_PER_STEP 5000

void sender_table_init(struct sender_table *t)
{
    *t = (struct sender_table){0};
    TAILQ_INIT(&t->by_change);
    TAILQ_INIT(&t->open);
    TAILQ_INIT(&t->unwritten);
}

static void mark_written(struct sender_table *t, struct sender_entry *entry)
{
    if (entry->unwritten)
        TAILQ_REMOVE(&t->unwritten, entry, unwritten_link);
    entry->unwritten = false;
}

static void entry_free(struct sender_account *account, struct sender_entry *entry)
{
    HASH_DEL(account->entries, entry);
    record_clear(&entry->record);
    free(entry);
}

void sender_table_clear(struct sender_table *t)
{
    struct sender_account *account, *next;

    HASH_ITER (hh, t->accounts, account, next) {
        while (account->entries != NULL)
            entry_free(account, account->entries);
        HASH_DEL(t->accounts, account);
        free(account);
    }
    sender_table_init(t);
}

struct sender_account *sender_account_find(const struct sender_table *t, struct str name)
{
    struct sender_account *account = NULL;

    HASH_FIND(hh, t->accounts, name.p, (unsigned)name.n, account);
    return account;
}

struct sender_account *sender_account_ensure(struct sender_table *t, struct str name)
{
    struct sender_account *account = sender_account_find(t, name);

    if (account != NULL)
        return account;
    assert(name.n <= SENDER_NAME_MAX);
    account = xcalloc(1, sizeof(*account));
    memcpy(account->name, name.p, name.n);
    account->evicted_mono_ms = INT64_MIN;
    HASH_ADD(hh, t->accounts, name, (unsigned)name.n, account);
    return account;
}

size_t sender_account_tombstones(const struct sender_account *account)
{
    return HASH_COUNT(account->entries) - account->open_n;
}

struct sender_entry *sender_entry_find(const struct sender_account *account, struct str id)
{
    struct sender_entry *entry = NULL;

    if (account != NULL)
        HASH_FIND(hh, account->entries, id.p, (unsigned)id.n, entry);
    return entry;
}

struct sender_entry *sender_entry_ensure(struct sender_table *t, struct sender_account *account,
                                         struct str id)
{
    struct sender_entry *entry = sender_entry_find(account, id);

    if (entry != NULL)
        return entry;
    assert(id.n == SENDER_ALERT_ID_CHARS);
    entry = xcalloc(1, sizeof(*entry));
    memcpy(entry->id, id.p, id.n);
    entry->account = account;
    entry->record.resolved_mono_ms = RECORD_NO_RESOLVE;
    HASH_ADD(hh, account->entries, id, SENDER_ALERT_ID_CHARS, entry);
    TAILQ_INSERT_HEAD(&t->by_change, entry, change_link);
    t->n++;
    return entry;
}

void sender_entry_changed(struct sender_table *t, struct sender_entry *entry)
{
    const struct record_trigger *open = record_current(&entry->record);
    size_t bytes = open != NULL ? strlen(open->content) : 0;

    if (entry->bytes == 0 && bytes > 0) {
        TAILQ_INSERT_TAIL(&t->open, entry, open_link);
        entry->account->open_n++;
    } else if (entry->bytes > 0 && bytes == 0) {
        TAILQ_REMOVE(&t->open, entry, open_link);
        entry->account->open_n--;
    }
    entry->account->open_bytes = entry->account->open_bytes + bytes - entry->bytes;
    t->open_bytes = t->open_bytes + bytes - entry->bytes;
    entry->bytes = bytes;
    entry->restored = false;
    entry->known_by = 0;
    entry->change = ++t->last_change;
    TAILQ_REMOVE(&t->by_change, entry, change_link);
    TAILQ_INSERT_TAIL(&t->by_change, entry, change_link);
}

struct sender_entry *sender_table_changed_after(struct sender_table *t, uint64_t change)
{
    struct sender_entry *first = NULL, *it = TAILQ_LAST(&t->by_change, sender_entries);

    for (; it != NULL && it->change > change; it = TAILQ_PREV(it, sender_entries, change_link))
        first = it;
    return first;
}

void sender_entry_encode(struct buf *b, const struct sender_entry *entry, enum record_form form,
                         struct now now)
{
    struct named_record named = {str_from(entry->account->name), str_from(entry->id),
                                 entry->record};

    record_encode(b, &named, form, now);
}

static struct str row_key(const struct sender_entry *entry, struct out *out)
{
    return arena_fmt(out_arena(out), "%s/%s", entry->account->name, entry->id);
}

void sender_entry_write(struct sender_table *t, struct sender_entry *entry, struct now now,
                        struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;

    sender_entry_encode(&b, entry, RECORD_FOR_STORE, now);
    out_put(out, EDGE_ROW_SENDER_ALERT, row_key(entry, out), buf_str(&b));
    mark_written(t, entry);
}

void sender_entry_write_later(struct sender_table *t, struct sender_entry *entry)
{
    if (!entry->unwritten)
        TAILQ_INSERT_TAIL(&t->unwritten, entry, unwritten_link);
    entry->unwritten = true;
}

struct tombstone {
    int64_t changed_mono_ms;
    struct sender_entry *entry;
};

static int oldest_first(const void *a, const void *b)
{
    const struct tombstone *x = a, *y = b;

    if (x->changed_mono_ms != y->changed_mono_ms)
        return x->changed_mono_ms < y->changed_mono_ms ? -1 : 1;
    return strcmp(x->entry->id, y->entry->id);
}

bool sender_account_evict(struct sender_table *t, struct sender_account *account, size_t max,
                          struct now now, struct out *out)
{
    size_t count = sender_account_tombstones(account), n = 0;
    /* Evict a tenth more than necessary, so that sorting is rare. */
    size_t excess = count > max ? count - (max - max / 10) : 0;
    struct tombstone *v = ARENA_ARRAY(out_arena(out), struct tombstone, count);

    for (struct sender_entry *it = account->entries; it != NULL; it = it->hh.next) {
        if (it->bytes == 0 &&
            (excess > 0 || now.mono_ms - it->record.changed_mono_ms > TOMBSTONE_KEPT_MS))
            v[n++] = (struct tombstone){it->record.changed_mono_ms, it};
    }
    qsort(v, n, sizeof(*v), oldest_first);
    if (excess > 0)
        n = excess;
    for (size_t i = 0; i < n && i < EVICTIONS_PER_STEP; i++) {
        account->evicted_mono_ms = max_i64(account->evicted_mono_ms, v[i].changed_mono_ms);
        out_delete(out, EDGE_ROW_SENDER_ALERT, row_key(v[i].entry, out));
        mark_written(t, v[i].entry);
        TAILQ_REMOVE(&t->by_change, v[i].entry, change_link);
        entry_free(account, v[i].entry);
        t->n--;
    }
    return n <= EVICTIONS_PER_STEP;
}
