#include "common/cli/backtest/today.h"

#include "common/base/hash.h"
#include "common/cli/lib/time_args.h"
#include "edge/core/dry_run_groups.h"
#include "global/core/views/report/wake_ups.h"

void today_init(struct today *t, const struct backtest *b, const struct id_map *alerts_by_key)
{
    *t = (struct today){.alerts = xcalloc(b->trace.alerts.n, sizeof(struct today_alert)),
                        .listed_pages = BUF_EMPTY,
                        .backtest = b,
                        .alerts_by_key = alerts_by_key,
                        .awake_until_ms = xcalloc(b->edge->am->receivers.n, sizeof(int64_t))};
    json_writer_init(&t->writer, &t->listed_pages);
    json_open_array(&t->writer);
}

void today_finish(struct today *t)
{
    json_close_array(&t->writer);
}

void today_clear(struct today *t)
{
    free(t->alerts);
    free(t->awake_until_ms);
    buf_clear(&t->listed_pages);
    id_map_clear(&t->open_groups);
}

/* On both sides, an earlier page counts if the alert has returned after a short gap (M1). */
void today_on_start(struct today *t, const struct trace_firing *f,
                    const struct trace_firing *previous)
{
    struct today_alert *alert = &t->alerts[f->alert];
    bool continues = previous != NULL && f->start_wall_ms - previous->end_wall_ms <
                                             t->backtest->global->reopen_window_ms;

    *alert = (struct today_alert){.is_notified = continues && alert->is_notified,
                                  .is_covered = continues && alert->is_covered};
}

/* A service identifies an incident by the group's key, even if several sites send that key. */
static bool opens_incident(struct today *t, const struct dry_run_flush *f)
{
    uint64_t key = hash_mix(str_hash(group_key(f->flush->group)), (uintptr_t)f->to);

    if (f->closes)
        id_map_drop(&t->open_groups, key, 1);
    if (f->closes || f->reason == NOTIFY_NONE || id_map_find(&t->open_groups, key) != 0)
        return false;
    id_map_add(&t->open_groups, key, 1);
    return true;
}

static void count_page(struct today *t, const struct flush *f)
{
    const struct backtest *b = t->backtest;
    const struct personal_page page = {.wall_ms = f->at.wall_ms};
    /* Without global.yml, the placeholder person gets all pages on both sides. */
    size_t person = b->global_path != NULL ? group_route(f->group)->receiver->index : 0;

    t->pages++;
    t->wake_ups += page_wakes_up(&page, b->global->time_zone, cli_interval_zones(),
                                 &t->awake_until_ms[person]);
}

static void list_page(struct json_writer *w, struct str site, const struct flush *f)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    json_open_object(w);
    JSON_PUT(w, KV_TIME("at", f->at.wall_ms), KV("site", site),
             KV("receiver", group_route(f->group)->receiver->name),
             KV("group", group_key(f->group)));
    json_key_array(w, "alerts");
    for (size_t i = 0; i < f->n; i++) {
        if (!f->v[i].resolved && !f->v[i].muted)
            labels_add_json(w, alert_labels(f->v[i].group_alert->alert, a));
    }
    json_close_array(w);
    json_close_object(w);
}

static void mark_alert(struct today_alert *alert, bool is_muted, bool pages)
{
    alert->is_muted |= is_muted;
    alert->is_notified |= !is_muted;
    alert->is_paged |= pages && !is_muted;
    alert->is_covered |= alert->is_paged;
}

void today_on_flush(struct today *t, struct str site, const struct dry_run_flush *f)
{
    bool pages = is_paging_service(f->to)
                     ? opens_incident(t, f)
                     : f->reason == NOTIFY_FIRST || f->reason == NOTIFY_NEW_ALERTS ||
                           f->reason == NOTIFY_REPEAT;

    for (size_t i = 0; i < f->flush->n; i++) {
        const struct flush_item *item = &f->flush->v[i];
        uint64_t position =
            id_map_find(t->alerts_by_key, backtest_alert_key(site, item->group_alert->alert->fp));

        if (position != 0 && !item->resolved)
            mark_alert(&t->alerts[position - 1], item->muted, pages);
    }
    if (pages)
        count_page(t, f->flush);
    if (pages && t->backtest->list_pages)
        list_page(&t->writer, site, f->flush);
}
