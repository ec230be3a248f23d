#include "global/core/config/edit_overlay/pending_changes.h"

#include "common/base/text/short_list.h"
#include "global/core/config/display_name.h"
#include "global/core/config/edit_overlay/substitution.h"
#include "global/core/config/layer_versions.h"
#include "global/core/config/local_time.h"
#include "global/core/config/rotation.h"

#define NAMES_SHOWN_MAX 5

static bool continues_turns(const struct schedule_layer *old, const struct schedule_layer *new)
{
    const struct layer_entry *last = rotation_entry_before(old, new->start_local_ms);
    size_t next = last != NULL ? last->index + 1 : 0;

    if (old->entries_n != new->entries_n ||
        rotation_restart_from(old, new->start_local_ms) != new->start_local_ms)
        return false;
    for (size_t i = 0; i < old->entries_n; i++) {
        const struct layer_entry *x = &old->entries[(next + i) % old->entries_n];
        const struct layer_entry *y = &new->entries[i];

        if (x->n != y->n)
            return false;
        for (size_t k = 0; k < x->n; k++) {
            if (x->people[k] != y->people[k])
                return false;
        }
    }
    return true;
}

bool pending_change_is_empty(const struct schedule *s, size_t layer)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    const struct yaml_node *written = layers_written(s, a);

    if (layer >= written->n || !continues_turns(&s->layers[layer - 1], &s->layers[layer]))
        return false;
    for (size_t i = layer - 1; i <= layer; i++) {
        node_set(written->items[i], "users", NULL, a);
        node_set(written->items[i], "start", NULL, a);
        if (layer_is_replaced(s, i))
            node_set(written->items[i], "end", NULL, a);
    }
    return layers_are_equal(written->items[layer - 1], written->items[layer]);
}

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
    struct short_list list = {.out = b, .max = NAMES_SHOWN_MAX, .opening = opening};

    for (size_t i = 0; i < in->people_n; i++) {
        const struct person *p = in->people[i];

        if (position_of(except, p) < except->people_n || position_of(in, p) < i)
            continue;
        short_list_add(&list, person_display_name(p));
    }
    short_list_end(&list);
    if (list.n > 0)
        buf_add_char(b, '.');
}

struct str pending_change_text(const struct schedule *s, size_t layer, int64_t wall_ms,
                               const struct template_zones *zones, struct arena *a)
{
    const struct schedule_layer *l = &s->layers[layer];
    struct buf b CLEARED = BUF_EMPTY;
    int64_t start_ms;

    if (layer == 0 || !layer_is_replaced(s, layer - 1))
        return STR_EMPTY;
    start_ms = zone_instant_of_local(s->time_zone, l->start_local_ms, zones_of_templates(zones));
    if (start_ms <= wall_ms || pending_change_is_empty(s, layer))
        return STR_EMPTY;
    add_difference(&b, " It adds ", l, l - 1);
    add_difference(&b, " It removes ", l - 1, l);
    return arena_fmt(a, "A change to the rotation is scheduled for %s.%s",
                     zone_format_readable(a, s->time_zone, start_ms, zones).p,
                     b.n > 0 ? b.p : " It changes the order or times of the shifts.");
}
