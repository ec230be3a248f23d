#include "edge/core/standby/page_records.h"

#include "common/base/json/json_fields.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/messages.h"

struct page_record *standby_page_record_add(struct edge *e, struct standby_incident *i,
                                            const struct standby_recipient *to,
                                            const struct outbox_message *m, uint64_t step,
                                            struct now now)
{
    struct page_record *r = xcalloc(1, sizeof(*r));
    struct standby_sent_page *entry = &r->entry;

    r->sent_mono_ms = now.mono_ms;
    r->row = tracked_page_new_row(e, i, to, m->attempt.to, now.wall_ms);
    tracked_page_describe(i, m, &r->row);
    *entry =
        (struct standby_sent_page){.at_wall_ms = now.wall_ms, .step = step, .unconfirmed = true};
    str_copy(entry->id, sizeof(entry->id), str_from(r->row.id));
    str_copy(entry->receiver, sizeof(entry->receiver), to->receiver->name);
    str_copy(entry->shown_id, sizeof(entry->shown_id), str_from(r->row.shown_id));
    if (to->user.n < sizeof(entry->user)) /* No user in global.yml has a longer name. */
        str_copy(entry->user, sizeof(entry->user), to->user);
    /* If the page opens an alert in a service such as PagerDuty, the entry's ID is the beginning of
     * that alert's key, so that the global tier can match the service's webhooks to the page. */
    if (r->row.key[0] != '\0' && !m->call.continues_open_page)
        str_copy(entry->id, sizeof(entry->id),
                 str_sub(str_from(r->row.key), 0, sizeof(entry->id) - 1));
    TAILQ_INSERT_TAIL(&i->page_records, r, link);
    return r;
}

void standby_page_record_free(struct standby_incident *i, struct page_record *r)
{
    if (r == NULL)
        return;
    TAILQ_REMOVE(&i->page_records, r, link);
    free(r);
}

static void log_and_track(struct standby *s, struct standby_incident *i, struct page_record *r,
                          struct out *out)
{
    standby_page_log_add(i, &r->entry);
    tracked_page_add(s, i, &r->row, r->sent_mono_ms, out);
    standby_page_record_free(i, r);
}

void standby_page_record_finish(struct standby *s, struct standby_incident *i,
                                struct page_record *r, const struct outbox_message *m,
                                bool is_accepted, struct out *out)
{
    r->entry.unconfirmed = !is_accepted;
    if (is_accepted)
        tracked_page_describe(i, m, &r->row);
    log_and_track(s, i, r, out);
}

/* ---- restarts ---- */

void standby_page_records_write(struct json_writer *w, const struct standby_incident *i)
{
    const struct page_record *r;

    if (TAILQ_EMPTY(&i->page_records))
        return;
    json_key_array(w, "sending");
    TAILQ_FOREACH (r, &i->page_records, link) {
        json_open_object(w);
        tracked_page_write(w, &r->row);
        json_key(w, "page");
        standby_sent_page_write(w, &r->entry);
        json_close_object(w);
    }
    json_close_array(w);
}

void standby_page_records_restore(struct standby_incident *i, const struct json_view *row,
                                  struct now now)
{
    const struct json_view *list = NULL;

    if (JSON_GET(row, NULL, INTO_ARRAY("sending", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        struct page_record *r = xcalloc(1, sizeof(*r));
        const struct json_view *entry = json_view_find(it, STR("page"));

        if (!standby_sent_page_read(entry, &r->entry) || !tracked_page_read(it, &r->row)) {
            free(r);
            continue;
        }
        r->is_restored = r->entry.unconfirmed = true;
        r->sent_mono_ms = mono_of(r->row.at_wall_ms, now);
        TAILQ_INSERT_TAIL(&i->page_records, r, link);
    }
}

void standby_page_records_recover(struct standby *s, struct standby_incident *i, struct out *out)
{
    struct page_record *r, *next;
    bool has_changed = false;

    TAILQ_FOREACH_SAFE (r, &i->page_records, link, next) {
        if (!r->is_restored)
            continue;
        log_and_track(s, i, r, out);
        has_changed = true;
    }
    if (has_changed)
        standby_store_incident(i, out);
}

void standby_page_records_clear(struct standby_incident *i)
{
    struct page_record *r, *next;

    TAILQ_FOREACH_SAFE (r, &i->page_records, link, next)
        standby_page_record_free(i, r);
}
