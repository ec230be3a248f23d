#include "global/core/api/edits/draft.h"

#include "common/base/arrays.h"
#include "global/core/api/edits/dated_change.h"
#include "global/core/api/edits/keep_shift.h"
#include "global/core/api/schedules/schedules_api.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/display_name.h"
#include "global/core/config/edit_overlay/pending_changes.h"
#include "global/core/config/edit_overlay/substitution.h"
#include "global/core/config/layer_versions.h"
#include "global/core/config/local_time.h"
#include "global/core/config/written_value.h"

#include <errno.h>

#define START_SEARCH_BUDGET 1000000 /* For all layers together. See struct start_search. */
#define EFFECTIVE_DAYS_MAX 365

struct drafting {
    struct global *g;
    struct edit_attempt *attempt;
    const struct json_view *origins; /* May be NULL. */
    struct dated_change change;
    struct edit_draft draft;
    struct arena *arena;
};

/* ---- loading ---- */

static const struct schedule *candidate_schedule(const struct drafting *d)
{
    return global_config_find_schedule(d->draft.candidate, d->attempt->change.key.name);
}

/* Makes the value the candidate. The previous candidate stays valid until the engine step ends. */
static int load(struct drafting *d, const struct yaml_node *value, struct err *err)
{
    struct edit_change change = d->attempt->change;
    struct global_config *candidate;

    change.value = written_value_json(value, NULL, d->arena);
    if (str_eq(change.value, d->attempt->change.value))
        return 0;
    if (edit_prepare(d->g, &change, &candidate, err) != 0)
        return -EINVAL;
    global_retire_config(d->g, d->draft.candidate);
    d->draft.candidate = candidate;
    d->attempt->change = change;
    return 0;
}

/* Discards the notes of an earlier try, and returns a new copy of the requested layers. */
static struct yaml_node *begin_try(struct drafting *d)
{
    d->draft = (struct edit_draft){.candidate = d->draft.candidate};
    return written_value_yaml(json_view_find(d->attempt->body, STR("value")), 0, d->arena);
}

static bool is_editable(const struct drafting *d, size_t layer)
{
    return layer_is_editable(d->change.old, layer, d->change.now_wall_ms, d->change.zones);
}

/* Without "origins", layers correspond by position if there is one for each stored layer, or one
 * for each editable layer. */
static size_t origin_of(const struct drafting *d, size_t layer, size_t layers_n)
{
    size_t old_n = d->change.old->layers_n, editable_n = 0;
    uint64_t origin = NO_ORIGIN;

    if (d->origins != NULL)
        return json_view_u64(&d->origins->v[layer], &origin) && origin < old_n ? origin : NO_ORIGIN;
    if (layers_n == old_n)
        return layer;
    for (size_t i = 0; i < old_n; i++) {
        if (is_editable(d, i) && editable_n++ == layer)
            origin = i;
    }
    return editable_n == layers_n ? origin : NO_ORIGIN;
}

/* ---- changing layers in place ---- */

/* Returns false if the layer is new. */
static bool find_layer_change(const struct drafting *d, const struct yaml_node *value, size_t layer,
                              struct layer_change *ret)
{
    size_t origin = origin_of(d, layer, value->n);

    if (origin == NO_ORIGIN)
        return false;
    *ret = (struct layer_change){.old = &d->change.old->layers[origin],
                                 .new = &candidate_schedule(d)->layers[layer],
                                 .written = value->items[layer],
                                 .zone = d->change.old->time_zone,
                                 .now_wall_ms = d->change.now_wall_ms,
                                 .zones = d->change.zones,
                                 .arena = d->arena};
    return true;
}

static int change_in_place(struct drafting *d, struct err *err)
{
    struct yaml_node *value = begin_try(d);
    struct arena *a = d->arena;
    struct layer_change c;

    if (load(d, value, err) < 0)
        return -EINVAL;
    for (size_t i = 0; i < value->n; i++) {
        struct people_set leaving = find_layer_change(d, value, i, &c)
                                        ? keep_shift_members(&c)
                                        : (struct people_set){.n = 0};

        if (leaving.n > 0)
            *ARENA_PUSH(a, &d->draft.kept) =
                arena_fmt(a, "%s will leave the rotation at the next handoff.",
                          people_set_names(&leaving, a).p);
    }
    if (load(d, value, err) < 0)
        return -EINVAL;
    for (size_t i = 0; i < value->n; i++) {
        struct str start = find_layer_change(d, value, i, &c)
                               ? keep_shift_start(&c, START_SEARCH_BUDGET / (int64_t)value->n)
                               : STR_EMPTY;

        if (start.n > 0)
            *ARENA_PUSH(a, &d->draft.kept) = arena_fmt(
                a, "To keep the current shift, the first handoff of layer %zu becomes %s.", i + 1,
                start.p);
    }
    return load(d, value, err);
}

/* Returns whether each layer of a change in place has the same current turn as before. */
static bool keeps_turns(const struct drafting *d)
{
    const struct schedule *old = d->change.old, *new = candidate_schedule(d);
    const struct dated_change *c = &d->change;

    for (size_t i = 0; i < new->layers_n; i++) {
        size_t origin = origin_of(d, i, new->layers_n);
        struct turn was, is;

        if (origin == NO_ORIGIN)
            continue;
        if (new->layers_n < old->layers_n && layer_first_version(old, origin) != origin &&
            !layer_has_ended(old, origin - 1, c->now_wall_ms, c->zones))
            return false; /* The request omits the version that is running. */
        was = rotation_turn(&old->layers[origin], old->time_zone, c->now_wall_ms, c->zones);
        is = rotation_turn(&new->layers[i], old->time_zone, c->now_wall_ms, c->zones);
        if (was.until_local_ms != 0 &&
            (was.until_local_ms != is.until_local_ms || !people_set_equal(&was.people, &is.people)))
            return false;
    }
    return true;
}

/* Returns whether a change in place puts the same people on call until the next handoff. */
static bool waits_for_handoff(const struct drafting *d)
{
    const struct yaml_node *old = layers_written(d->change.old, d->arena);
    const struct yaml_node *new = layers_written(candidate_schedule(d), d->arena);

    for (size_t i = 0; i < new->n; i++) {
        if (origin_of(d, i, new->n) != i ||
            !layers_are_equal(yaml_find(old->items[i], "time_intervals"),
                              yaml_find(new->items[i], "time_intervals")))
            return false;
    }
    return new->n == old->n &&keeps_turns(d);
}

/* ---- changing layers at a date ---- */

static const char *time_text(const struct drafting *d, int64_t wall_ms)
{
    return zone_format_readable(d->arena, d->change.old->time_zone, wall_ms,
                                &node_context(d->g)->zones)
        .p;
}

/* Removes the layers that are not editable from the value, and finds the origins of the rest. */
static int select_editable(struct drafting *d, struct yaml_node *value, struct err *err)
{
    const struct yaml_node *old = layers_written(d->change.old, d->arena);
    size_t *origins = ARENA_ARRAY(d->arena, size_t, value->n), n = 0;
    bool is_taken[SCHEDULE_LAYERS_MAX] = {false};

    for (size_t i = 0; i < value->n; i++) {
        size_t origin = origin_of(d, i, value->n);

        if (origin != NO_ORIGIN) {
            if (is_taken[origin])
                return err_set(err, -EINVAL, "\"origins\" lists position %zu twice", origin);
            is_taken[origin] = true;
        }
        if (origin == NO_ORIGIN || is_editable(d, origin)) {
            origins[n] = origin;
            value->items[n++] = value->items[i];
        } else if (!layers_are_equal(value->items[i], old->items[origin])) {
            return err_set(err, -EINVAL,
                           "layer %zu has ended or has a later version; change the later version "
                           "or add a layer",
                           i + 1);
        }
    }
    value->n = n;
    d->change.written = value;
    d->change.origins = origins;
    return 0;
}

static bool has_leave(const struct schedule_layer *l, const struct member_date *leave)
{
    for (size_t i = 0; i < l->leaves.n; i++) {
        if (str_eq(l->leaves.v[i].person->user.name, leave->person->user.name))
            return l->leaves.v[i].local_ms == leave->local_ms;
    }
    return false;
}

/* The file's `leaves` dates apply by position (config/edit_overlay/substitute_layers.c), and an
 * inserted version moves the layers after it. */
static int check_file_leaves(const struct drafting *d, const struct dated_layers *layers,
                             struct err *err)
{
    const struct schedule *s = candidate_schedule(d);

    for (size_t i = 0; i < s->layers_n; i++) {
        for (size_t k = 0; k < s->layers[i].leaves.n; k++) {
            const struct member_date *leave = &s->layers[i].leaves.v[k];

            if (!has_leave(layers->sources[i], leave))
                return err_set(err, -EINVAL,
                               "this change cannot be scheduled, because the file's \"leaves\" "
                               "date for " STR_FMT " would apply to another layer; apply the "
                               "change now, or make it in the file",
                               STR_ARG(leave->person->user.name));
        }
    }
    return 0;
}

static void warn_of_file_leaves(struct drafting *d)
{
    for (size_t i = 0; i < d->change.new->layers_n; i++) {
        const struct member_dates *leaves = &d->change.new->layers[i].leaves;

        for (size_t k = 0; k < leaves->n; k++) {
            const char *name = arena_str(d->arena, leaves->v[k].person->user.name).p;

            if (!leaves->v[k].person->is_missing &&
                yaml_find(yaml_find(d->change.written->items[i], "leaves"), name) == NULL)
                *ARENA_PUSH(d->arena, &d->draft.warnings) = arena_fmt(
                    d->arena, "%s leaves the rotation on %s, because the file sets that date.",
                    name, local_time_format(leaves->v[k].local_ms, d->arena).p);
        }
    }
}

static bool stays_in_schedule(const struct dated_change *c, const struct person *p)
{
    for (size_t i = 0; i < c->new->layers_n; i++) {
        if (rotation_has_member(&c->new->layers[i], c->new->time_zone, p->user.name, c->now_wall_ms,
                                c->zones))
            return true;
    }
    return false;
}

/* With a new handoff time, an old layer can run past its own next handoff. Warns if a removed
 * person then starts another shift. */
static void warn_of_extra_shift(struct drafting *d, const struct schedule_layer *l)
{
    const struct dated_change *c = &d->change;
    struct str zone = c->old->time_zone;
    int64_t from_wall_ms = max_i64(c->now_wall_ms, c->date_wall_ms - 1);
    struct turn turn = rotation_turn(l, zone, from_wall_ms, c->zones);

    for (size_t n = 0; n < l->entries_n; n++) {
        int64_t handoff_wall_ms;

        if (turn.until_local_ms == 0 || turn.until_local_ms >= l->end_local_ms)
            return;
        handoff_wall_ms = zone_instant_of_local(zone, turn.until_local_ms, c->zones);
        turn = rotation_turn(l, zone, handoff_wall_ms, c->zones);
        for (size_t i = 0; i < turn.people.n; i++) {
            const struct person *p = turn.people.v[i];

            if (!stays_in_schedule(c, p))
                *ARENA_PUSH(d->arena, &d->draft.warnings) = arena_fmt(
                    d->arena,
                    STR_FMT " still starts a shift on %s, before leaving the rotation. To avoid "
                            "this, add an override, or change the handoff time later.",
                    STR_ARG(person_display_name(p)), time_text(d, handoff_wall_ms));
        }
    }
}

/* Skips layers that end after this change. */
static void warn_of_extra_shifts(struct drafting *d, const struct dated_layers *layers)
{
    const struct schedule *s = candidate_schedule(d);

    for (size_t i = 0; i < s->layers_n; i++) {
        const struct schedule_layer *l = &s->layers[i];

        if (l->end_local_ms != 0 && zone_instant_of_local(s->time_zone, l->end_local_ms,
                                                          d->change.zones) <= layers->last_wall_ms)
            warn_of_extra_shift(d, l);
    }
}

static void describe(struct drafting *d, const struct dated_layers *layers)
{
    struct arena *a = d->arena;

    warn_of_file_leaves(d);
    if (layers->displaced_wall_ms != 0) {
        d->draft.replaces =
            pending_change_text(d->change.old, layers->displaced_layer, d->change.now_wall_ms,
                                &node_context(d->g)->zones, a);
        *ARENA_PUSH(a, &d->draft.warnings) =
            arena_fmt(a,
                      "Changes to this rotation that are scheduled for %s or later will take "
                      "effect together with this change instead. To keep their dates, undo them "
                      "in this change and schedule them again.",
                      time_text(d, layers->displaced_wall_ms));
    }
    if (d->change.effective == EFFECTIVE_NOW || layers->first_wall_ms == 0)
        return;
    warn_of_extra_shifts(d, layers);
    d->draft.first_wall_ms = layers->first_wall_ms;
    d->draft.last_wall_ms = layers->last_wall_ms;
    *ARENA_PUSH(a, &d->draft.kept) =
        arena_fmt(a, "The change takes effect on %s.", time_text(d, layers->first_wall_ms));
    if (layers->last_wall_ms != layers->first_wall_ms)
        *ARENA_PUSH(a, &d->draft.kept) =
            arena_fmt(a, "It applies fully from %s.", time_text(d, layers->last_wall_ms));
}

static int change_at_date(struct drafting *d, struct err *err)
{
    struct yaml_node *value = begin_try(d);
    struct dated_layers layers;

    if (select_editable(d, value, err) < 0 || load(d, value, err) < 0)
        return -EINVAL;
    d->change.new = candidate_schedule(d);
    if (dated_change_apply(&d->change, &layers, err) < 0 || load(d, layers.written, err) < 0 ||
        check_file_leaves(d, &layers, err) < 0)
        return -EINVAL;
    describe(d, &layers);
    return 0;
}

/* ---- the request ---- */

static int read_effective(struct drafting *d, struct str text, struct err *err)
{
    struct dated_change *c = &d->change;

    if (str_eq_c(text, "now") || str_eq_c(text, "next-handoff")) {
        c->effective = str_eq_c(text, "now") ? EFFECTIVE_NOW : EFFECTIVE_NEXT_HANDOFF;
        return 0;
    }
    c->effective = EFFECTIVE_DATE;
    if (schedule_time_parse(d->g, c->old, "effective", text, c->now_wall_ms, &c->date_wall_ms,
                            err) < 0)
        return err_set(
            err, -EINVAL,
            "\"effective\" must be now, next-handoff or a time such as 2026-01-05 09:00");
    if (c->date_wall_ms <= c->now_wall_ms)
        return err_set(err, -EINVAL,
                       "%s is in the past; choose a later time, the next handoff or now",
                       time_text(d, c->date_wall_ms));
    if (c->date_wall_ms > c->now_wall_ms + EFFECTIVE_DAYS_MAX * MS_PER_DAY)
        return err_set(err, -EINVAL, "the change must take effect within the next %d days",
                       EFFECTIVE_DAYS_MAX);
    return 0;
}

/* A client that does not send "effective" expects to get its own list of layers back, so versions
 * are added only if the current shift cannot be kept without them. */
static int keep_current_shift(struct drafting *d, struct err *err)
{
    d->change.effective = EFFECTIVE_NEXT_HANDOFF;
    if (change_in_place(d, err) == 0 && keeps_turns(d))
        return 0;
    return change_at_date(d, err) == 0 ? 0 : change_in_place(d, err);
}

static int adjust(struct drafting *d, bool keeps_shift, struct err *err)
{
    const struct json_view *body = d->attempt->body;
    size_t layers_n = json_view_count(json_view_find(body, STR("value")));
    struct str effective = STR_EMPTY;
    struct err ignored;

    if (JSON_GET(body, err, INTO("effective", &effective), INTO_ARRAY("origins", &d->origins)) < 0)
        return -EINVAL;
    if (d->origins != NULL && d->origins->n != layers_n)
        return err_set(err, -EINVAL, "\"origins\" must have one item for each layer");
    if (d->attempt->change.key.kind == EDIT_SCHEDULE && layers_n > 0)
        d->change.old = global_config_find_schedule(node_config(d->g), d->attempt->change.key.name);
    if (d->change.old == NULL || candidate_schedule(d)->layers_n != layers_n ||
        layers_written(d->change.old, d->arena)->n != d->change.old->layers_n)
        return effective.n == 0 || str_eq_c(effective, "now")
                   ? 0
                   : err_set(err, -EINVAL, "only a new list of layers can take effect later");
    if (effective.n == 0)
        return keeps_shift ? keep_current_shift(d, err) : 0;
    if (read_effective(d, effective, err) < 0)
        return -EINVAL;
    if (change_at_date(d, err) == 0)
        return 0;
    /* A change of people can also wait for the handoff without a new version. */
    if (d->change.effective != EFFECTIVE_NEXT_HANDOFF || change_in_place(d, &ignored) < 0)
        return -EINVAL;
    return waits_for_handoff(d) ? 0 : -EINVAL;
}

int edit_draft_prepare(struct global *g, struct edit_attempt *attempt, bool keeps_shift,
                       struct arena *a, struct edit_draft *ret, struct err *err)
{
    struct drafting d = {.g = g,
                         .attempt = attempt,
                         .change = {.now_wall_ms = node_now(g).wall_ms,
                                    .zones = zones_of_templates(&node_context(g)->zones),
                                    .arena = a},
                         .arena = a};
    int status = edit_prepare(g, &attempt->change, &d.draft.candidate, err);

    if (status != 0)
        return status;
    if (attempt->body != NULL && adjust(&d, keeps_shift, err) < 0) {
        global_retire_config(g, d.draft.candidate);
        return 400;
    }
    attempt->candidate = d.draft.candidate;
    *ret = d.draft;
    return 0;
}
