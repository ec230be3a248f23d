#include "global/core/views/sharing/newest_warning.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/api/overview/overview.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/views/sharing/site_union.h"

/* The entry is NULL if the site has no such warning. */
static struct site_record find_newest(const struct site *site)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct site_union u = site_union_of(site, a);
    unsigned warning = overview_rank(STR("warning"));
    struct site_record newest = {0};
    int64_t newest_ms = INT64_MIN;

    VEC_EACH (&u, const struct site_record, it) {
        const struct snapshot_entry *e = it->entry;
        struct unpacked_record unpacked;
        int64_t starts_ms;

        if (e->kind != SNAPSHOT_ALERT || e->state != SNAPSHOT_ACTIVE || e->severity > warning)
            continue;
        starts_ms = snapshot_entry_unpack(e, &unpacked)->starts_wall_ms;
        if (newest.entry == NULL || starts_ms > newest_ms) {
            newest = *it;
            newest_ms = starts_ms;
        }
    }
    return newest;
}

static void add_age(struct buf *b, int64_t ms)
{
    int64_t unit = ms >= 48 * MS_PER_H ? 24 * MS_PER_H : ms >= 2 * MS_PER_H ? MS_PER_H : MS_PER_MIN;

    if (ms < MS_PER_MIN)
        buf_add_str(b, STR("just"));
    else
        duration_add(b, ms / unit * unit);
}

struct str newest_warning_text(const struct global *g, const struct site *site, struct arena *a)
{
    struct site_record at = find_newest(site);
    struct now now = node_now(g);
    struct buf b CLEARED = BUF_EMPTY;
    struct unpacked_record unpacked;
    const struct snapshot_record *r;
    int64_t reported_wall_ms;
    struct str name;

    if (at.entry == NULL)
        return STR_EMPTY;
    r = snapshot_entry_unpack(at.entry, &unpacked);
    name = snapshot_text(labels_get(r->labels, STR("alertname")));
    reported_wall_ms = now.wall_ms - (now.mono_ms - at.stream->snapshot->received_mono_ms);
    buf_add_str(&b, STR("Newest warning: "));
    buf_add_str(&b, name.n > 0 ? name : STR("(no name)"));
    buf_add_str(&b, STR(" began "));
    add_age(&b, reported_wall_ms - max_i64(0, r->starts_wall_ms));
    buf_add_str(&b, STR(" before the last contact"));
    if (r->text.n > 0)
        buf_add_fmt(&b, " (" STR_FMT ")", STR_ARG(r->text));
    buf_add_char(&b, '.');
    return buf_take(&b, a);
}
