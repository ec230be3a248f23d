#include "global/core/api/edits/editors_api.h"

#include "common/base/json/json_output.h"
#include "global/core/api/access/edit_permissions.h"
#include "global/core/api/edits/choices.h"
#include "global/core/api/edits/draft.h"
#include "global/core/api/edits/effect.h"
#include "global/core/api/edits/policy_check.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/written_value.h"
#include "global/core/oncall/edit_store/setting_json.h"

#define PATH_PREFIX "/api/v1/editors/"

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

/* ---- previews ---- */

static int read_body(struct edit_attempt *attempt, bool *keeps_shift, struct arena *a,
                     struct err *err)
{
    const struct json_view *value;
    bool reset = false;

    if (json_view_parse_object(attempt->request->body, a, &attempt->body, err) < 0 ||
        JSON_GET(attempt->body, err, INTO("version", &attempt->change.version),
                 INTO("reset", &reset), INTO("keep_current_shift", keeps_shift)) < 0)
        return -EINVAL;
    value = json_view_find(attempt->body, STR("value"));
    if (reset == (value != NULL))
        return err_set(err, -EINVAL, "set either \"value\" or \"reset\"");
    attempt->change.value = reset ? STR_EMPTY : written_value_text(value, a);
    return 0;
}

static void answer(const struct global *g, const struct edit_attempt *attempt,
                   const struct edit_draft *draft, struct out *out)
{
    const struct edit_change *change = &attempt->change;
    struct json_writer *w = json_start(out_arena(out));

    edit_put_setting(w, g, change->key, false, out_arena(out));
    if (change->value.n > 0)
        json_put_raw(w, "value", change->value);
    if (draft->first_wall_ms != 0)
        json_put_time(w, "effective", draft->first_wall_ms);
    json_put_nonempty(w, "replaces", draft->replaces);
    json_key_array(w, "kept");
    for (size_t i = 0; i < draft->kept.n; i++)
        json_add_str(w, draft->kept.v[i]);
    json_close_array(w);
    edit_effect_put(w, g, change->key, draft, out_arena(out));
    out_reply_json(out, attempt->request->id, 200, json_finish(w));
}

void editor_preview(struct global *g, const struct engine_request *r, struct out *out)
{
    struct edit_attempt attempt = {.request = r, .change.who = r->who};
    struct edit_draft draft;
    bool keeps_shift = true;
    struct err err;
    int status = 400;

    if (!read_key(g, r, "/preview", &attempt.change.key, out))
        return;
    if (read_body(&attempt, &keeps_shift, out_arena(out), &err) == 0)
        status = edit_draft_prepare(g, &attempt, keeps_shift, out_arena(out), &draft, &err);
    if (status != 0) {
        out_reply_error(out, r->id, status, "%s", err.text);
        return;
    }
    if (attempt.change.key.kind != EDIT_TEAM || policy_edit_check(g, &attempt, out))
        answer(g, &attempt, &draft, out);
    global_retire_config(g, draft.candidate);
}
