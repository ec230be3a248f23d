#include "global/core/overlay/pending_changes.h"

#include "global/core/config/display_name.h"
#include "global/core/config/local_time.h"
#include "global/core/overlay/layer_versions.h"

#define NAMES_SHOWN_MAX 5

/* Returns people_n if the layer does not list the person. */
static size_t position_of(const struct schedule_layer *l, const struct person *p)
{
    size_t i = 0;

    while (i < l->people_n && l->people[i] != p)
        i++;
    return i;
}

static void add_difference(struct buf *b, const char *opening, const struct schedule_layer *in,
                           const struct schedule_layer *except)
{
    size_t n = 0;

    for (size_t i = 0; i < in->people_n; i++) {
        const struct person *p = in->people[i];

        if (position_of(except, p) < except->people_n || position_of(in, p) < i)
            continue;
        if (n++ < NAMES_SHOWN_MAX)
            buf_add_fmt(b, "%s" STR_FMT, n == 1 ? opening : ", ", STR_ARG(person_display_name(p)));
    }
    if (n > NAMES_SHOWN_MAX)
        buf_add_fmt(b, " and %zu more", n - NAMES_SHOWN_MAX);
    if (n > 0)
        buf_add_char(b, '.');
}

struct str pending_change_text(const struct schedule *s, size_t layer, int64_t wall_ms,
                               const struct template_zones *zones, struct arena *a)
{
    const struct schedule_layer *l = &s->layers[layer];
    struct buf b = BUF_EMPTY;
    int64_t start_ms;

    if (layer == 0 || !layer_is_replaced(s, layer - 1))
        return STR_EMPTY;
    start_ms = zone_instant_of_local(s->time_zone, l->start_local_ms, zones_of_templates(zones));
    if (start_ms <= wall_ms)
        return STR_EMPTY;
    buf_add_fmt(&b, "A change to the rotation is scheduled for %s.",
                zone_format_readable(a, s->time_zone, start_ms, zones).p);
    add_difference(&b, " It adds ", l, l - 1);
    add_difference(&b, " It removes ", l - 1, l);
    return buf_take(&b, a);
}
