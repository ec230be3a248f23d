#include "global/core/api/edits/edits_api.h"

#include "common/base/json/json_output.h"
#include "common/core/api/http_params.h"
#include "global/core/api/access/edit_permissions.h"
#include "global/core/api/edits/draft.h"
#include "global/core/api/edits/policy_check.h"
#include "global/core/api/profiles/contact_change.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/written_value.h"
#include "global/core/oncall/edit_store/check.h"
#include "global/core/oncall/edit_store/setting_json.h"

#define PATH_PREFIX "/api/v1/edits/"

/* The checks that each kind of object needs in addition to those of the loader. */
static edit_check *const checks[EDIT_KINDS] = {
    [EDIT_USER] = profile_check_edit,

    [EDIT_SCHEDULE] = NULL,
    [EDIT_TEAM] = policy_edit_check,
};

/* Answers the request with 404 unless its path names a setting that exists or has an edit. */
static bool read_key(const struct global *g, const struct engine_request *r, struct edit_key *ret,
                     struct out *out)
{
    if (!edit_key_parse(str_sub(r->path, strlen(PATH_PREFIX), r->path.n), ret)) {
        out_reply_error(
            out, r->id, 404,
            "this setting cannot be edited; use schedule/NAME/layers, team/NAME/escalation, or "
            "user/NAME/ followed by full_name, time_zone, notify or contacts.KEY");
        return false;
    }
    if (config_has_object(node_config(g), ret->kind, ret->name) ||
        config_find_edit(node_config(g), *ret) != NULL)
        return true;
    out_reply_error(out, r->id, 404, "%s " STR_FMT " not found", edit_kind_name(ret->kind),
                    STR_ARG(ret->name));
    return false;
}

static bool is_allowed(const struct engine_request *r, struct str denial, struct out *out)
{
    if (denial.n > 0)
        out_reply_error(out, r->id, 403, STR_FMT, STR_ARG(denial));
    return denial.n == 0;
}

void edit_get(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    struct json_writer *w;
    struct edit_key key;

    if (!read_key(g, r, &key, out))
        return;
    w = json_start(a);
    edit_put_setting(w, g, key, edit_is_readable(g, r, key), a);
    json_put_flag(w, "hidden", !edit_is_readable(g, r, key));
    json_key_object(w, "denied");
    json_put_nonempty(w, "save", edit_denial(g, r, key.kind, key.name, a));
    json_put_nonempty(w, "reset", edit_reset_denial(g, r, key.kind, key.name, a));
    json_close_object(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* Resetting a dormant edit changes no setting, so it needs no check. */
static edit_check *check_for(const struct global_config *c, const struct edit_change *change)
{
    const struct applied_edit *e = config_find_edit(c, change->key);

    return change->value.n == 0 && e != NULL && e->state == EDIT_DORMANT ? NULL
                                                                         : checks[change->key.kind];
}

static void try_change(struct global *g, struct edit_attempt *attempt, struct out *out)
{
    edit_check *check = check_for(node_config(g), &attempt->change);
    struct edit_draft draft;
    struct err err;
    int status = edit_draft_prepare(g, attempt, false, out_arena(out), &draft, &err);

    if (status != 0) {
        (void)global_txn(g, out); /* This probes a failing database, so that a retry can succeed. */
        out_reply_error(out, attempt->request->id, status, "%s", err.text);
        return;
    }
    if (check == NULL || check(g, attempt, out))
        edit_commit(g, &attempt->change, draft.candidate, attempt->request->id, out);
    global_retire_config(g, draft.candidate);
}

static int read_body(struct edit_attempt *attempt, struct arena *a, struct err *err)
{
    struct edit_change *change = &attempt->change;

    if (json_view_parse_object(attempt->request->body, a, &attempt->body, err) < 0 ||
        JSON_GET(attempt->body, err, INTO("version", &change->version)) < 0)
        return -EINVAL;
    JSON_VIEW_EACH (attempt->body, it) { /* A null value differs from a missing one. */
        if (str_eq_c(it->key, "value"))
            change->value = written_value_text(it, a);
    }
    return change->value.n > 0 ? 0 : err_set(err, -EINVAL, "\"value\" is required");
}

void edit_put(struct global *g, const struct engine_request *r, struct out *out)
{
    struct edit_attempt attempt = {.request = r, .change.who = r->who};
    struct edit_key *key = &attempt.change.key;
    struct err err;

    if (!read_key(g, r, key, out) ||
        !is_allowed(r, edit_denial(g, r, key->kind, key->name, out_arena(out)), out))
        return;
    if (read_body(&attempt, out_arena(out), &err) < 0)
        out_reply_error(out, r->id, 400, "%s", err.text);
    else
        try_change(g, &attempt, out);
}

void edit_delete(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct http_params query = http_query_parse(r->query, out_arena(out));
    struct edit_attempt attempt = {.request = r,
                                   .change = {.value = STR_EMPTY,
                                              .version = http_param_get(&query, "version"),
                                              .who = r->who}};
    struct edit_key *key = &attempt.change.key;

    if (read_key(g, r, key, out) &&
        is_allowed(r, edit_reset_denial(g, r, key->kind, key->name, out_arena(out)), out))
        try_change(g, &attempt, out);
}
