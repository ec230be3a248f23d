#include "global/core/oncall/edit_store/setting_json.h"

#include "common/base/json/json_output.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/edit_overlay/conflicts.h"
#include "global/core/config/edit_overlay/scope.h"
#include "global/core/oncall/edit_store/edit_table.h"

void edit_put_origin(struct json_writer *w, const char *member, const struct global_config *c,
                     struct edit_key key, struct arena *a)
{
    const struct applied_edit *e = config_find_edit(c, key);

    if (e == NULL)
        return;
    json_key_object(w, member);
    JSON_PUT(w, KV("author", e->edit.author), KV("state", edit_state_name(e->state)),
             kv_bool("file_changed", e->file_changed));
    json_put_time(w, "edited_at", e->edit.wall_ms);
    json_put_nonempty(w, "warning", edit_describe_conflict(c, e, a));
    json_close_object(w);
}

void edit_put_setting(struct json_writer *w, const struct global *g, struct edit_key key,
                      bool with_values, struct arena *a)
{
    const struct global_config *c = node_config(g);
    const struct config_file *file = config_file_of_setting(c, key);
    const struct team *team = key.kind == EDIT_TEAM ? global_config_find_team(c, key.name) : NULL;

    JSON_PUT(w, KV("kind", edit_kind_name(key.kind)), KV("name", key.name),
             KV("setting", key.setting), KV("version", edits_version(g, key, a)));
    if (config_has_object(c, key.kind, key.name))
        json_put_str(w, "file", file != NULL ? file->name : STR("global.yml"));
    json_put_flag(w, "delegated", team != NULL && file != NULL && file->team == team);
    if (team != NULL && team->inherits_policy)
        json_put_nonempty(w, "inherited_from", team->policy->edited_team);
    edit_put_origin(w, "edit", c, key, a);
    if (!with_values)
        return;
    json_put_raw(w, "value", config_setting_value(c, key, a));
    json_put_raw(w, "file_value", config_setting_value(config_of_files(c), key, a));
}
