#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

#include <assert.h>

static struct sent_page *new_sent_page(struct str target, struct str entry, struct str key)
{
    struct sent_page *p = xcalloc(1, sizeof(*p));

    p->target = xstrndup(target.p, target.n);
    p->integration = xstrndup(entry.p, entry.n);
    str_copy(p->key, sizeof(p->key), key);
    return p;
}

static void free_sent_page(struct sent_page *p)
{
    assert(p->message == NULL);
    free(p->target);
    free(p->integration);
    free(p->address);
    free(p);
}

void sent_pages_clear(struct sent_page_list *l)
{
    VEC_EACH (l, struct sent_page *, p)
        free_sent_page(*p);
    VEC_CLEAR(l);
}

struct sent_page *sent_page_find(const struct sent_page_list *l, const char *target,
                                 const char *entry, const char *key)
{
    VEC_EACH (l, struct sent_page *, it) {
        struct sent_page *p = *it;

        if (strcmp(p->target, target) == 0 && strcmp(p->integration, entry) == 0 &&
            strcmp(p->key, key) == 0)
            return p;
    }
    return NULL;
}

bool sent_page_is_replaced(const struct sent_page_list *l, const struct sent_page *p)
{
    bool later = false;

    VEC_EACH (l, struct sent_page *, it) {
        const struct sent_page *q = *it;

        if (later && strcmp(q->target, p->target) == 0 &&
            strcmp(q->integration, p->integration) == 0)
            return true;
        later |= q == p;
    }
    return false;
}

bool sent_pages_show_resolved(const struct sent_page_list *l)
{
    VEC_EACH (l, struct sent_page *, p) {
        if ((*p)->last_sent == NOTICE_RESOLVED && (*p)->reopened_n < (*p)->page_count &&
            (*p)->before_reopen_n < (*p)->page_count)
            return true;
    }
    return false;
}

bool sent_pages_have_reopened(const struct sent_page_list *l)
{
    VEC_EACH (l, struct sent_page *, p) {
        if ((*p)->reopened_n > 0)
            return true;
    }
    return false;
}

static size_t eviction_index(const struct sent_page_list *l)
{
    for (size_t n = 0; n < l->n; n++) {
        if (l->v[n]->last_sent > NOTICE_ACKNOWLEDGED)
            return n;
    }
    return 0;
}

struct sent_page *sent_page_to_evict(const struct sent_page_list *l)
{
    return l->n >= SENT_PAGES_MAX ? l->v[eviction_index(l)] : NULL;
}

/* ---- recording ---- */

void facts_forget_sent_page(struct incident_facts *f, struct sent_page *p)
{
    size_t at = 0;

    while (f->paged.v[at] != p)
        at++;
    VEC_REMOVE(&f->paged, at);
    free_sent_page(p);
}

struct sent_page *facts_page_sent(struct incident_facts *f, const struct sent_page_fact *page)
{
    struct sent_page *p = sent_page_find(&f->paged, page->target, page->integration, page->key);

    if (p == NULL && f->paged.n >= SENT_PAGES_MAX)
        facts_forget_sent_page(f, sent_page_to_evict(&f->paged));
    if (p == NULL)
        *VEC_PUSH(&f->paged) = p =
            new_sent_page(str_from(page->target), str_from(page->integration), str_from(page->key));
    str_copy(p->by, sizeof(p->by), str_from(page->by));
    p->page_count++;
    p->owner = f->shared.owner.n;
    p->sent_wall_ms = page->sent_wall_ms;
    p->last_sent = NOTICE_PAGE;
    p->self_repeating |= page->self_repeating;
    return p;
}

void facts_followup_sent(struct sent_page *p, enum notice_event event)
{
    p->last_sent = event;
}

void facts_resolved_in_doubt(struct sent_page *p)
{
    p->maybe_resolved_n = p->page_count;
}

/* The page count rises, so that a merge does not prefer a record that shows the page as resolved.
 */
void facts_reopening_sent(struct sent_page *p, const char *by, bool is_answered, struct now now)
{
    str_copy(p->by, sizeof(p->by), str_from(by));
    p->reopened_n = p->page_count++;
    p->sent_wall_ms = now.wall_ms;
    p->last_sent = is_answered && p->key[0] == '\0' ? NOTICE_ACKNOWLEDGED : NOTICE_PAGE;
}

void facts_page_follows(struct sent_page *p, const struct sent_page *other)
{
    p->page_count = other->page_count + 1;
    p->last_sent = NOTICE_PAGE;
}

void facts_service_address(struct sent_page *p, struct str address)
{
    free(p->address);
    p->address = address.n > 0 ? xstrndup(address.p, address.n) : NULL;
}

void facts_service_open(struct sent_page *p, uint64_t until_s, uint64_t level)
{
    p->open_until_s = until_s;
    p->level = level;
}

bool facts_service_triggered(struct sent_page *p, int64_t wall_ms)
{
    return RAISE(p->triggered_wall_ms, wall_ms);
}

/* ---- serialization and merging ---- */

/* Writes one record as a JSON array: [target, integration, node, page count, last follow-up, owner,
 * key, reopened_n, open_until_s, level, address, triggered_wall_ms, self_repeating, sent_wall_ms].
 * Trailing zeros and empty strings are omitted, so that the mirror fits into one packet. */
static void write_record(struct json_writer *w, const struct sent_page *p, bool for_mirror)
{
    bool address = p->address != NULL && (!for_mirror || p->address[0] == ADDRESS_ENCRYPTED);
    bool from_triggered = p->triggered_wall_ms > 0 || p->self_repeating || p->sent_wall_ms > 0;
    bool from_address = address || from_triggered;
    bool from_open = p->open_until_s > 0 || from_address;
    bool from_reopened = p->reopened_n > 0 || from_open;
    bool from_key = p->key[0] != '\0' || from_reopened;
    bool from_owner = p->owner > 0 || from_key;

    json_open_array(w);
    json_add_str(w, str_from(p->target));
    json_add_str(w, str_from(p->integration));
    json_add_str(w, str_from(p->by));
    json_add_u64(w, p->page_count);
    if (p->last_sent > 0 || from_owner)
        json_add_u64(w, p->last_sent);
    if (from_owner)
        json_add_u64(w, p->owner);
    if (from_key)
        json_add_str(w, str_from(p->key));
    if (from_reopened)
        json_add_u64(w, p->reopened_n);
    if (from_open) {
        json_add_u64(w, p->open_until_s);
        json_add_u64(w, p->level);
    }
    if (from_address)
        json_add_str(w, address ? str_from(p->address) : STR_EMPTY);
    if (from_triggered)
        json_add_u64(w, (uint64_t)p->triggered_wall_ms);
    if (p->self_repeating || p->sent_wall_ms > 0)
        json_add_u64(w, p->self_repeating);
    if (p->sent_wall_ms > 0)
        json_add_u64(w, (uint64_t)p->sent_wall_ms);
    json_close_array(w);
}

void sent_pages_write(struct json_writer *w, const struct sent_page_list *l, bool for_mirror)
{
    if (l->n == 0)
        return;
    json_key_array(w, "paged");
    VEC_EACH (l, struct sent_page *, p)
        write_record(w, *p, for_mirror);
    json_close_array(w);
}

static struct str string_at(const struct json_view *list, size_t i, size_t max)
{
    return i < list->n && list->v[i].kind == JSON_STRING ? str_sub(list->v[i].text, 0, max)
                                                         : STR_EMPTY;
}

static uint64_t number_at(const struct json_view *list, size_t i)
{
    uint64_t v;

    return i < list->n && json_view_u64(&list->v[i], &v) ? v : 0;
}

void sent_pages_read(const struct json_view *list, struct sent_page_list *ret)
{
    JSON_VIEW_EACH (list, it) {
        struct str target, entry, by, address;
        struct sent_page *p;

        if (ret->n >= SENT_PAGES_MAX || !json_view_is(it, JSON_ARRAY))
            continue;
        target = string_at(it, 0, SIZE_MAX);
        entry = string_at(it, 1, SIZE_MAX);
        by = string_at(it, 2, IDENTITY_NAME_MAX);
        if (target.n == 0 || entry.n == 0 || number_at(it, 4) > NOTICE_RESOLVED)
            continue;
        p = new_sent_page(target, entry, string_at(it, 6, DEDUP_KEY_N));
        memcpy(p->by, by.p, by.n);
        p->page_count = number_at(it, 3);
        p->last_sent = (unsigned)number_at(it, 4);
        p->owner = number_at(it, 5);
        p->reopened_n = number_at(it, 7);
        p->open_until_s = number_at(it, 8) & INT64_MAX;
        p->level = number_at(it, 9);
        address = string_at(it, 10, STORED_ADDRESS_MAX);
        p->address = address.n > 0 ? xstrndup(address.p, address.n) : NULL;
        p->triggered_wall_ms = (int64_t)(number_at(it, 11) & INT64_MAX);
        p->self_repeating = number_at(it, 12) != 0;
        p->sent_wall_ms = (int64_t)(number_at(it, 13) & (INT64_MAX / 2));
        *VEC_PUSH(ret) = p;
    }
}

/* The record with the higher page count wins, and then the one with the later follow-up in enum
 * notice_event. If two nodes sent the page, the first by name wins, so that only one follows up. */
bool sent_page_supersedes(const struct sent_page *a, const struct sent_page *b)
{
    if (a->page_count != b->page_count)
        return a->page_count > b->page_count;
    return a->last_sent != b->last_sent ? a->last_sent > b->last_sent : strcmp(a->by, b->by) < 0;
}

bool sent_pages_merge(struct sent_page_list *l, const struct sent_page_list *incoming)
{
    bool changed = false;

    VEC_EACH (incoming, struct sent_page *, it) {
        const struct sent_page *other = *it;
        struct sent_page *p = sent_page_find(l, other->target, other->integration, other->key);
        bool is_new = p == NULL;

        if (is_new && l->n >= SENT_PAGES_MAX)
            continue;
        if (is_new)
            *VEC_PUSH(l) = p = new_sent_page(str_from(other->target), str_from(other->integration),
                                             str_from(other->key));
        changed |= RAISE(p->reopened_n, other->reopened_n);
        changed |= RAISE(p->triggered_wall_ms, other->triggered_wall_ms);
        if (!is_new && !sent_page_supersedes(other, p))
            continue;
        memcpy(p->by, other->by, sizeof(p->by));
        if (other->page_count > p->page_count) {
            /* These fields describe the latest page. */
            p->open_until_s = other->open_until_s;
            p->level = other->level;
            p->sent_wall_ms = other->sent_wall_ms;
        }
        if (other->address != NULL && (p->address == NULL || other->page_count > p->page_count)) {
            free(p->address);
            p->address = xstrdup(other->address);
        }
        p->self_repeating |= other->self_repeating;
        p->page_count = other->page_count;
        p->owner = other->owner;
        p->last_sent = other->last_sent;
        changed = true;
    }
    return changed;
}
