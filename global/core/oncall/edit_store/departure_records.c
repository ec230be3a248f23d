#include "global/core/oncall/edit_store/departure_records.h"

#include "common/base/hash.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/edit_overlay/overlay.h"
#include "global/core/oncall/edit_store/edit_table.h"

#define DEPARTED_PREFIX "departed/"

static struct str key_of(struct str user, struct arena *a)
{
    return arena_fmt(a, DEPARTED_PREFIX STR_FMT, STR_ARG(user));
}

uint64_t departure_count(const struct global *g, struct str user, struct arena *a)
{
    const struct stored_edit *e = edit_table_find(g, key_of(user, a));

    return e != NULL ? e->record.version : 0;
}

/* Every node writes the same record. It keeps the edit's time, so a concurrent change wins. */
static void require_confirmation(struct global *g, struct edit_key key, struct out *out)
{
    struct arena *a = out_arena(out);
    const struct stored_edit *previous = edit_table_find(g, edit_key_text(key, a));
    struct edit_record r;

    if (previous == NULL || previous->record.edit.value.n == 0 ||
        previous->record.edit.needs_confirmation)
        return;
    r = previous->record;
    r.id = hash_mix(r.id, 1);
    r.edit.needs_confirmation = true;
    edit_record_follow(&r, &previous->record, a);
    (void)edit_table_merge(g, edit_record_text(&r, a), out);
}

void departure_record(struct global *g, struct str user, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct arena *a = out_arena(out);
    const struct edit_record r = {.key = key_of(user, a),
                                  .version = departure_count(g, user, a) + 1,
                                  .edit.author = STR("tocsin")};

    (void)edit_table_merge(g, edit_record_text(&r, a), out);
    for (size_t i = 0; i < c->edits_n; i++) {
        if (c->edits[i].edit.key.kind == EDIT_USER && str_eq(c->edits[i].edit.key.name, user))
            require_confirmation(g, c->edits[i].edit.key, out);
    }
    OUT_LOG(out, LOG_INFO, "edits",
            "a user was removed an hour ago; a later user of that name will not inherit their "
            "edits or calendar URL",
            KV("user", user));
}
