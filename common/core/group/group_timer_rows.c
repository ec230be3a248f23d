/* Persists the time at which each group is due, so that it survives a restart. The group's alerts
 * are stored in separate rows.
 *
 * A row is written when the timer of a new group is set and when a flush finishes. During a flush,
 * the row still has the old due time, so a flush that was interrupted by a crash restarts
 * immediately. */
#include "common/core/group/groups_internal.h"

#include "common/base/json/json_fields.h"
#include "common/core/engine/engine.h"

#include <errno.h>

#define ROW_KEY_CHARS 32

void group_touch(struct groups *g, struct group *group)
{
    if (group->dirty)
        return;
    TAILQ_INSERT_TAIL(&g->dirty, group, dirty_link);
    g->dirty_n++;
    group->dirty = true;
}

static void clear_dirty(struct groups *g, struct group *group)
{
    TAILQ_REMOVE(&g->dirty, group, dirty_link);
    g->dirty_n--;
    group->dirty = false;
}

void group_drop_row(struct groups *g, struct group *group)
{
    if (group->stored)
        *VEC_PUSH(&g->gone) =
            (struct group_row_id){.place = group->place, .labels_fp = group->id.labels_fp};
    group->stored = false;
}

void group_forget(struct groups *g, struct group *group)
{
    if (group->dirty)
        clear_dirty(g, group);
    group_drop_row(g, group);
}

void groups_touch_all(struct groups *g)
{
    for (struct group *group = TAILQ_FIRST(&g->all); group != NULL;
         group = TAILQ_NEXT(group, link)) {
        if (!group->flushing)
            group_touch(g, group);
    }
}

static struct str row_key(struct group_row_id id, char ret[ROW_KEY_CHARS + 1])
{
    (void)snprintf(ret, ROW_KEY_CHARS + 1, "%016llx%016llx", (unsigned long long)id.place,
                   (unsigned long long)id.labels_fp);
    return str_from(ret);
}

static void put_row(struct group *group, uint32_t kind, struct now now, struct out *out)
{
    struct group_row_id id = {.place = group->place, .labels_fp = group->id.labels_fp};
    char key[ROW_KEY_CHARS + 1];
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("due_ms", now.wall_ms + (group->timer.at_ms - now.mono_ms)),
             KV("delay_ms", group->delay_ms), KV("route", groups_route_hash(group->route)));
    if (group->refused_by != 0)
        JSON_PUT(&w, KV("refused_by", group->refused_by));
    out_put_delayed(out, kind, row_key(id, key), json_end(&w));
    buf_clear(&b);
    group->stored = true;
}

bool groups_write(struct groups *g, uint32_t kind, size_t rows_max, struct now now, struct out *out)
{
    char key[ROW_KEY_CHARS + 1];
    struct group *group;

    /* Finish all deletions before writing any rows, because a deleted group may have been created
     * again with the same key. */
    for (; g->gone.n > 0 && rows_max > 0; rows_max--)
        out_delete(out, kind, row_key(g->gone.v[--g->gone.n], key));
    if (g->gone.n > 0)
        return false;
    VEC_CLEAR(&g->gone);
    for (; (group = TAILQ_FIRST(&g->dirty)) != NULL && rows_max > 0; rows_max--) {
        clear_dirty(g, group);
        if (!group->flushing) /* otherwise the row is written when the flush finishes */
            put_row(group, kind, now, out);
    }
    return group == NULL;
}

size_t groups_unwritten(const struct groups *g)
{
    return g->dirty_n + g->gone.n;
}

/* ---- restoring at startup ---- */

static int read_key(struct str key, struct group_row_id *ret)
{
    if (key.n != ROW_KEY_CHARS || !str_to_hex_u64(str_sub(key, 0, 16), &ret->place) ||
        !str_to_hex_u64(str_sub(key, 16, 32), &ret->labels_fp))
        return -EINVAL;
    return 0;
}

int groups_restore(struct groups *g, struct str key, struct str value, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct group_row_id id;
    struct group_timer *t;
    int64_t due = -1, delay = -1, route = -1;
    uint64_t refused_by = 0;
    int r = json_view_parse_object(value, scratch, &o, err);

    if (r == 0)
        r = JSON_GET(o, err, INTO("due_ms", &due), INTO("delay_ms", &delay), INTO("route", &route),
                     INTO("refused_by", &refused_by));
    if (r < 0)
        return r;
    if (read_key(key, &id) < 0 || due < 0 || delay < 0)
        return err_set(err, -EINVAL,
                       "the alert group record has an invalid key or no valid due time");
    HASH_FIND(hh, g->restored, &id, sizeof(id), t);
    if (t == NULL) {
        t = xcalloc(1, sizeof(*t));
        t->id = id;
        HASH_ADD(hh, g->restored, id, sizeof(t->id), t);
    }
    t->due_wall_ms = due;
    t->delay_ms = delay;
    t->route_hash = route;
    t->refused_by = refused_by;
    return 0;
}

bool groups_take_timer(struct groups *g, const struct group *group, struct group_timer *ret)
{
    struct group_row_id id = {.place = group->place, .labels_fp = group->id.labels_fp};
    struct group_timer *t;

    HASH_FIND(hh, g->restored, &id, sizeof(id), t);
    if (t == NULL)
        return false;
    *ret = *t;
    HASH_DELETE(hh, g->restored, t);
    free(t);
    return true;
}

void groups_restored(struct groups *g)
{
    struct group_timer *t, *next;

    g->started = true;
    HASH_ITER (hh, g->restored, t, next) {
        *VEC_PUSH(&g->gone) = t->id;
        HASH_DELETE(hh, g->restored, t);
        free(t);
    }
}

void groups_rows_clear(struct groups *g)
{
    groups_restored(g);
    VEC_CLEAR(&g->gone);
}
