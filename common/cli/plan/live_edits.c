#include "common/cli/plan/live_edits.h"

#include "common/base/json/json_output.h"
#include "common/cli/plan/live_state.h"
#include "global/core/config/edit_overlay/conflicts.h"

static int read_edits(const struct cli_http *h, struct edit_list *ret, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    const struct json_view *o, *items;
    bool is_synchronized = false;
    const struct edit **v;

    if (cli_http_call(h, "GET", "/api/v1/edits", NULL, &response, err) < 0)
        return err->code;
    if (response.status == 404) /* An older release has no edits. */
        return 0;
    if (response.status != 200)
        return err_set(err, -EIO, "%s", cli_response_error(&response));
    if (json_view_parse_object(buf_str(&response.body), h->arena, &o, err) < 0 ||
        JSON_GET(o, err, INTO("synchronized", &is_synchronized)) < 0)
        return err->code;
    if (!is_synchronized)
        cli_warn("this node has not received the edits of the other nodes, so some may be missing");
    items = json_view_find(o, STR("edits"));
    ret->v = v = ARENA_ARRAY(h->arena, const struct edit *, json_view_count(items));
    JSON_VIEW_EACH (items, it) {
        struct edit *e = ARENA_NEW(h->arena, struct edit);

        if (!edit_from_api(it, h->arena, e))
            return err_set(err, -EIO, "an edit has an unknown format; upgrade tocsinctl");
        v[ret->n++] = e;
    }
    return 0;
}

static void report_edit(const struct comparison *c, const struct applied_edit *e)
{
    struct arena *a = plan_report_arena(c->report);
    struct str key = edit_key_text(e->edit.key, a);
    struct str text = edit_describe_conflict(c->configs[SIDE_NEW], e, a);
    bool was_dormant = config_find_edit(c->configs[SIDE_OLD], e->edit.key)->state == EDIT_DORMANT;

    if (was_dormant && e->state == EDIT_DORMANT)
        return;
    if (was_dormant && e->state != EDIT_UNUSABLE)
        text = arena_fmt(a, "A dormant edit of %s by %s will apply again.",
                         edit_key_phrase(e->edit.key, a).p, e->edit.author.p);
    if (text.n == 0)
        return;
    JSON_PUT(plan_report_add(
                 c->report, PART_EDITS, "%s To remove the edit, run: %s",
                 plan_report_quote(c->report, text),
                 plan_report_quote(c->report, arena_fmt(a, "tocsinctl edit reset %s", key.p))),
             KV("setting", key), KV("author", e->edit.author),
             KV("state", edit_state_name(e->state)), kv_bool("file_changed", e->file_changed));
}

int live_apply_edits(const struct cli_http *h, struct comparison *c, struct err *err)
{
    struct edit_list edits = {0};

    if (!editing_is_on(&c->configs[SIDE_OLD]->editing) &&
        !editing_is_on(&c->configs[SIDE_NEW]->editing))
        return 0;
    if (read_edits(h, &edits, err) < 0)
        return err_wrap(err, "cannot read the edits");
    for (enum side side = 0; side < SIDES; side++) {
        struct global_config *files = c->configs[side];

        c->configs[side] = config_with_edits(files, edits, c->from_wall_ms, &c->zones);
        global_config_unref(files);
    }
    plan_report_checked(c->report, PART_EDITS);
    for (size_t i = 0; i < c->configs[SIDE_NEW]->edits_n; i++)
        report_edit(c, &c->configs[SIDE_NEW]->edits[i]);
    return 0;
}
