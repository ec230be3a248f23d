#include "global/core/oncall/edit_store/save.h"

#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/edit_overlay/conflicts.h"
#include "global/core/config/written_value.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/edit_store/edit_table.h"
#include "global/core/oncall/edit_store/setting_json.h"

#define CONFIRM_MS (3 * MS_PER_S)

/* ---- checks ---- */

#define REJECT(status, err, ...) ((void)err_set((err), -EINVAL, __VA_ARGS__), (status))

int edit_check_node(const struct global *g, const struct edit_change *change, struct err *err)
{
    if (change->key.kind >= EDIT_KINDS && change->value.n > 0 && edit_table_count(g) >= EDITS_MAX)
        return REJECT(409, err,
                      "too many changes have been saved (maximum %d); make this one in the files",
                      EDITS_MAX);
    if (!edits_are_synchronized(g))
        return REJECT(503, err,
                      "global node %s has not received the edits of the other nodes yet; try "
                      "again, or use another node",
                      node_name(g));
    if (node_context(g)->failing)
        return REJECT(503, err,
                      "global node %s cannot write to its disk; free up space, or use another node",
                      node_name(g));
    return 0;
}

int edit_prepare(struct global *g, const struct edit_change *change, struct global_config **ret,
                 struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct stored_edit *current = edit_table_get(g, change->key, a);
    const struct edit e = {.key = change->key,
                           .value = change->value,
                           .author = change->who.user,
                           .wall_ms = node_now(g).wall_ms};
    int status = edit_check_node(g, change, err);

    *ret = NULL;
    if (status != 0)
        return status;
    if (change->version.n > 0 && !str_eq(change->version, edits_version(g, e.key, a)))
        return REJECT(
            409, err,
            "%s has changed %s in the meantime; load the current value, and repeat your change",
            current != NULL ? current->record.edit.author.p : "someone",
            edit_key_phrase(e.key, a).p);
    if (e.value.n == 0 && config_find_edit(node_config(g), e.key) == NULL)
        return REJECT(404, err, "there is no edit of %s", edit_key_phrase(e.key, a).p);
    if (current == NULL && edit_table_count(g) >= EDITS_MAX)
        return REJECT(
            409, err,
            "too many settings have been edited (maximum %d); change this one in its file",
            EDITS_MAX);
    return config_with_candidate(node_config(g), &e, &node_context(g)->zones, ret, err) < 0 ? 400
                                                                                            : 0;
}

/* ---- the response ---- */

struct pending_edit {
    struct pending_write write;
    uint64_t sequence, id;
    char key[EDIT_KEY_BYTES_MAX + 1];
    char response[]; /* A JSON object with at least one member, or "" to describe the setting. */
};

static bool is_missing(const struct global *g, const struct pending_edit *p, struct str node)
{
    return !str_eq_c(node, node_name(g)) && !edit_sync_has_stored(g, node, p->sequence);
}

static enum write_outcome confirmed(struct global *g, struct pending_write *w, bool late,
                                    struct out *out UNUSED)
{
    enum write_outcome outcome = WRITE_CONFIRMED;

    for (size_t i = 0; i < node_config(g)->nodes_n; i++) {
        struct str node = node_config(g)->nodes[i].name;

        if (!is_missing(g, (const struct pending_edit *)w, node))
            continue;
        if (!late && global_cluster_liveness(g, node) != CLUSTER_NODE_DEAD)
            return WRITE_WAITING;
        outcome = WRITE_IN_TRANSIT;
    }
    return outcome;
}

static void answer(struct global *g, const struct pending_write *write, enum write_outcome outcome,
                   struct out *out)
{
    const struct pending_edit *p = (const struct pending_edit *)write;
    struct arena *a = out_arena(out);
    const struct edit *current = &edit_table_find(g, str_from(p->key))->record.edit;
    const struct json_view *members = NULL;
    struct json_writer *w;

    /* The change is not undone, because the other nodes may have it already. */
    if (outcome == WRITE_NOT_STORED) {
        out_reply_error(out, write->request_id, 503,
                        "the change applies, but may be lost because global node %s cannot write "
                        "to its database; check the setting on another node",
                        node_name(g));
        return;
    }
    if (edit_table_find(g, arena_fmt(a, OVERRULED_PREFIX "%016lx", p->id)) != NULL) {
        out_reply_error(
            out, write->request_id, 409,
            "%s has changed %s at the same time; load the current value, and repeat your change",
            current->author.p, edit_key_phrase(current->key, a).p);
        return;
    }
    w = json_start(a);
    if (json_view_parse_object(str_from(p->response), a, &members, NULL) < 0)
        edit_put_setting(w, g, current->key, false, a);
    JSON_VIEW_EACH (members, it)
        json_put_raw(w, it->key.p, written_value_text(it, a));
    json_key_array(w, "missing_nodes");
    for (size_t i = 0; i < node_config(g)->nodes_n; i++) {
        if (is_missing(g, p, node_config(g)->nodes[i].name))
            json_add_str(w, node_config(g)->nodes[i].name);
    }
    json_close_array(w);
    out_reply_json(out, write->request_id, outcome == WRITE_CONFIRMED ? 200 : 202, json_finish(w));
}

void edit_answer_later(struct global *g, struct edit_key key, uint64_t request_id,
                       struct str response, struct out *out)
{
    static const struct pending_write_ops ops = {.confirmed = confirmed, .answer = answer};
    const struct edit_record *r = &edit_table_get(g, key, out_arena(out))->record;
    struct pending_edit *p = xcalloc(1, sizeof(*p) + response.n + 1);

    p->write = (struct pending_write){.ops = &ops,
                                      .txn = global_txn(g, out),
                                      .request_id = request_id,
                                      .until_mono_ms = node_now(g).mono_ms + CONFIRM_MS};
    p->sequence = edit_table_sequence(g);
    p->id = r->id;
    str_copy(p->key, sizeof(p->key), r->key);
    str_copy(p->response, response.n + 1, response);
    pending_write_add(g, &p->write);
}

/* ---- saving ---- */

/* Applying all edits again would double the time for which a save delays pages. */
static bool is_reusable(const struct global *g, const struct edit_change *change,
                        const struct global_config *candidate)
{
    const struct applied_edit *e = config_find_edit(candidate, change->key);

    if (edit_table_has_changed(g)) /* The candidate lacks edits that have just arrived. */
        return false;
    /* A check may have normalized the value. */
    return str_eq(change->value, e != NULL ? e->edit.value : STR_EMPTY);
}

uint64_t edit_next_id(const struct global *g)
{
    return xxh64(node_context(g)->boot, strlen(node_context(g)->boot),
                 str_hash(str_from(node_name(g))) + edit_table_sequence(g));
}

static struct edit_record store(struct global *g, const struct edit_change *change, struct out *out)
{
    struct arena *a = out_arena(out);
    struct edit_record r = {.key = config_stored_key(node_config(g), change->key, a),
                            .id = edit_next_id(g),
                            .edit = {.key = change->key,
                                     .value = change->value,
                                     .author = change->who.user,
                                     .wall_ms = node_now(g).wall_ms}};
    const struct stored_edit *previous = edit_table_find(g, r.key);

    if (change->key.kind < EDIT_KINDS)
        edit_remember_file(&r.edit, node_config(g), a);
    edit_record_follow(&r, previous != NULL ? &previous->record : NULL, a);
    (void)edit_table_merge(g, edit_record_text(&r, a), out);
    return r;
}

void edit_save_record(struct global *g, const struct edit_change *change, struct out *out)
{
    (void)store(g, change, out);
    if (edit_table_has_changed(g))
        node_events(g)->on_edits_changed(g, true, out);
}

void edit_commit(struct global *g, const struct edit_change *change,
                 struct global_config *candidate, uint64_t request_id, struct out *out)
{
    struct global_config *before = node_config(g); /* It stays valid until the step ends. */
    struct str setting = edit_key_text(change->key, out_arena(out));
    struct edit_record r;

    if (is_reusable(g, change, candidate))
        edit_table_set_prepared(g, candidate);
    r = store(g, change, out);
    out_audit(out, &(struct audit_entry){.request_id = request_id,
                                         .action = change->value.n > 0 ? "edit.save" : "edit.reset",
                                         .object = setting,
                                         .who = change->who,
                                         .with_body = request_id != 0 &&
                                                      edit_contact_key(change->key).n == 0});
    OUT_LOG(out, LOG_INFO, "edits", change->value.n > 0 ? "edit saved" : "edit reset",
            KV("setting", setting), KV("author", r.edit.author), KV("version", r.version));
    if (request_id != 0)
        edit_answer_later(g, change->key, request_id, STR_EMPTY, out);
    node_events(g)->on_edits_changed(g, true, out);
    edit_table_set_prepared(g, NULL);
    if (change->on_stored != NULL)
        change->on_stored(g, &r.edit, before, out);
}
