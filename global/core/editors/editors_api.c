#include "global/core/editors/editors_api.h"

#include "common/base/arrays.h"
#include "common/base/json/json_output.h"
#include "global/core/access/edit_permissions.h"
#include "global/core/config/local_time.h"
#include "global/core/config/written_value.h"
#include "global/core/editors/choices.h"
#include "global/core/editors/effect.h"
#include "global/core/editors/keep_shift.h"
#include "global/core/editors/policy_check.h"
#include "global/core/edits/setting_json.h"
#include "global/core/node/node.h"

#define PATH_PREFIX "/api/v1/editors/"
#define BODY_BYTES_MAX (4 * EDIT_VALUE_BYTES_MAX)
#define START_SEARCH_BUDGET 1000000 /* For all layers together. See struct start_search. */

struct preview {
    struct edit_attempt attempt;
    struct global_config *candidate;
    struct yaml_node *value; /* NULL for a reset. */
    bool keeps_shift;
    const struct json_view *origins;
    struct { /* Sentences about the adjustments that keep the current shift. */
        struct str *v;
        size_t n, cap;
    } kept;
};

/* Answers the request unless its path names a schedule or a team that the client may edit. */
static bool read_key(const struct global *g, const struct engine_request *r, const char *suffix,
                     struct edit_key *ret, struct out *out)
{
    struct str text = str_sub(r->path, strlen(PATH_PREFIX), r->path.n - strlen(suffix)), denial;

    if (!edit_key_parse(text, ret) || ret->kind == EDIT_USER) {
        out_reply_error(
            out, r->id, 404,
            "this setting has no editor; use schedule/NAME/layers or team/NAME/escalation");
        return false;
    }
    if (!config_has_object(node_config(g), ret->kind, ret->name)) {
        out_reply_error(out, r->id, 404, "%s " STR_FMT " not found", edit_kind_name(ret->kind),
                        STR_ARG(ret->name));
        return false;
    }
    denial = edit_denial(g, r, ret->kind, ret->name, out_arena(out));
    if (denial.n > 0)
        out_reply_error(out, r->id, 403, STR_FMT, STR_ARG(denial));
    return denial.n == 0;
}

void editor_get(struct global *g, const struct engine_request *r, struct out *out)
{
    struct json_writer *w;
    struct edit_key key;

    if (!read_key(g, r, "", &key, out))
        return;
    w = json_start(out_arena(out));
    edit_put_setting(w, g, key, true, out_arena(out));
    editor_choices_put(w, g, key);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- the candidate ---- */

static int read_body(struct preview *p, struct str text, struct arena *a, struct err *err)
{
    const struct json_view *body, *value;
    bool reset = false;

    if (text.n > BODY_BYTES_MAX)
        return err_set(err, -E2BIG, "the value is too long (maximum %zu bytes)",
                       (size_t)EDIT_VALUE_BYTES_MAX);
    if (json_view_parse_object(text, a, &body, err) < 0 ||
        JSON_GET(body, err, INTO("version", &p->attempt.change.version), INTO("reset", &reset),
                 INTO("keep_current_shift", &p->keeps_shift),
                 INTO_ARRAY("origins", &p->origins)) < 0)
        return -EINVAL;
    value = json_view_find(body, STR("value"));
    if (reset == (value != NULL))
        return err_set(err, -EINVAL, "set either \"value\" or \"reset\"");
    if (p->origins != NULL && p->origins->n != json_view_count(value))
        return err_set(err, -EINVAL, "\"origins\" must have one item for each layer");
    p->value = reset ? NULL : written_value_yaml(value, 0, a);
    return 0;
}

/* Loads the value unless it is already loaded. Answers the request if saving it would fail. */
static bool load_candidate(struct global *g, struct preview *p, struct out *out)
{
    struct str text =
        p->value != NULL ? written_value_json(p->value, NULL, out_arena(out)) : STR_EMPTY;
    struct err err;
    int status;

    if (p->candidate != NULL && str_eq(text, p->attempt.change.value))
        return true;
    if (p->candidate != NULL)
        global_retire_config(g, p->candidate);
    p->attempt.change.value = text;
    status = edit_prepare(g, &p->attempt.change, &p->candidate, &err);
    p->attempt.candidate = p->candidate;
    if (status != 0)
        out_reply_error(out, p->attempt.request->id, status, "%s", err.text);
    return status == 0;
}

/* Returns false if the layer is new. Without "origins", layers correspond by their positions,
 * unless their number has changed. */
static bool find_layer_change(const struct global *g, const struct preview *p, size_t layer,
                              struct arena *a, struct layer_change *ret)
{
    const struct schedule *old =
        global_config_find_schedule(node_config(g), p->attempt.change.key.name);
    const struct schedule *new = global_config_find_schedule(p->candidate, old->name);
    uint64_t origin = layer;
    bool is_known = p->origins != NULL ? json_view_u64(&p->origins->v[layer], &origin)
                                       : old->layers_n == new->layers_n;

    if (!is_known || origin >= old->layers_n || new->layers_n != p->value->n)
        return false;
    *ret = (struct layer_change){.old = &old->layers[origin],
                                 .new = &new->layers[layer],
                                 .written = p->value->items[layer],
                                 .zone = old->time_zone,
                                 .now_wall_ms = node_now(g).wall_ms,
                                 .zones = zones_of_templates(&node_context(g)->zones),
                                 .arena = a};
    return true;
}

static bool keep_current_shift(struct global *g, struct preview *p, struct out *out)
{
    struct arena *a = out_arena(out);
    struct layer_change c;

    for (size_t i = 0; i < p->value->n; i++) {
        struct people_set leaving = find_layer_change(g, p, i, a, &c) ? keep_shift_members(&c)
                                                                      : (struct people_set){.n = 0};

        if (leaving.n > 0)
            *ARENA_PUSH(a, &p->kept) =
                arena_fmt(a, "%s will leave the rotation at the next handoff.",
                          people_set_names(&leaving, a).p);
    }
    if (!load_candidate(g, p, out))
        return false;
    for (size_t i = 0; i < p->value->n; i++) {
        struct str start = find_layer_change(g, p, i, a, &c)
                               ? keep_shift_start(&c, START_SEARCH_BUDGET / (int64_t)p->value->n)
                               : STR_EMPTY;

        if (start.n > 0)
            *ARENA_PUSH(a, &p->kept) = arena_fmt(
                a, "To keep the current shift, the first handoff of layer %zu becomes %s.", i + 1,
                start.p);
    }
    return load_candidate(g, p, out);
}

static bool complete_candidate(struct global *g, struct preview *p, struct out *out)
{
    if (p->attempt.change.key.kind == EDIT_TEAM)
        return policy_edit_check(g, &p->attempt, out);
    return p->value == NULL || !p->keeps_shift || keep_current_shift(g, p, out);
}

static void answer(const struct global *g, const struct preview *p, struct out *out)
{
    const struct edit_change *change = &p->attempt.change;
    struct json_writer *w = json_start(out_arena(out));

    edit_put_setting(w, g, change->key, false, out_arena(out));
    if (p->value != NULL)
        json_put_raw(w, "value", change->value);
    json_key_array(w, "kept");
    for (size_t i = 0; i < p->kept.n; i++)
        json_add_str(w, p->kept.v[i]);
    json_close_array(w);
    edit_effect_put(w, g, change->key, p->candidate, out_arena(out));
    out_reply_json(out, p->attempt.request->id, 200, json_finish(w));
}

void editor_preview(struct global *g, const struct engine_request *r, struct out *out)
{
    struct preview p = {.attempt = {.request = r, .change.who = r->who}, .keeps_shift = true};
    struct err err;

    if (!read_key(g, r, "/preview", &p.attempt.change.key, out))
        return;
    if (read_body(&p, r->body, out_arena(out), &err) < 0)
        out_reply_error(out, r->id, 400, "%s", err.text);
    else if (load_candidate(g, &p, out) && complete_candidate(g, &p, out))
        answer(g, &p, out);
    if (p.candidate != NULL)
        global_retire_config(g, p.candidate);
}
