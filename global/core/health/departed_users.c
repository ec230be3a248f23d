#include "global/core/health/departed_users.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/map.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/config/edit_overlay/overlay.h"
#include "global/core/config/logins.h"
#include "global/core/health/config_comparison.h"
#include "global/core/oncall/edit_store/departure_records.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/edit_store/edit_table.h"

#define RECHECK_MS MS_PER_MIN

struct known_user {
    char *name;
    int64_t absent_wall_ms; /* Since when the files have lacked the user, or 0. */
    UT_hash_handle hh;
};

struct departed_users {
    struct known_user *by_name;
    uint64_t configs; /* The configuration at the last review, or 0. */
    uint64_t erased;  /* The sum of that number and the table's position at the last erasure. */
    int64_t due_mono_ms;
};

struct departed_users *departed_users_new(void)
{
    return xcalloc(1, sizeof(struct departed_users));
}

static void free_user(struct departed_users *t, struct known_user *u)
{
    ANALYZER_ASSUME(t->by_name != NULL && (u == t->by_name) == (u->hh.prev == NULL));
    HASH_DEL(t->by_name, u);
    free(u->name);
    free(u);
}

void departed_users_free(struct global *g)
{
    struct departed_users *t = node_modules(g)->departed_users;

    while (t->by_name != NULL)
        free_user(t, t->by_name);
    free(t);
}

/* Returns NULL if the user is already known. */
static struct known_user *add_user(struct departed_users *t, struct str name)
{
    struct known_user *u;

    HASH_FIND(hh, t->by_name, name.p, name.n, u);
    if (u != NULL)
        return NULL;
    u = xcalloc(1, sizeof(*u));
    u->name = xstrndup(name.p, name.n);
    HASH_ADD_KEYPTR(hh, t->by_name, u->name, name.n, u);
    return u;
}

/* ---- database rows ---- */

static struct str row_key_of(const struct known_user *u, struct out *out)
{
    return arena_fmt(out_arena(out), KNOWN_USER_ROW_PREFIX "%s", u->name);
}

static void store(const struct known_user *u, struct out *out)
{
    struct str key = row_key_of(u, out);
    struct json_writer *w = json_start(out_arena(out));

    json_put_i64(w, "absent_ms", u->absent_wall_ms);
    out_put(out, GLOBAL_ROW_META, key, json_finish(w));
}

bool departed_users_restore(struct global *g, struct str row_key, const struct json_view *o)
{
    struct str name = str_sub(row_key, strlen(KNOWN_USER_ROW_PREFIX), row_key.n);
    int64_t absent_ms = 0;
    struct known_user *u;

    if (JSON_GET(o, NULL, INTO("absent_ms", &absent_ms)) < 0 || absent_ms < 0 || name.n == 0)
        return false;
    u = add_user(node_modules(g)->departed_users, name);
    if (u != NULL)
        u->absent_wall_ms = absent_ms;
    return true;
}

/* ---- following the files ---- */

static void remember(struct departed_users *t, struct str name, struct out *out)
{
    const struct known_user *u = add_user(t, name);

    if (u != NULL)
        store(u, out);
}

/* The hour can end while a node is down. In a cluster, the other nodes know better whether it did.
 */
static bool has_returned_too_late(const struct global *g, const struct known_user *u)
{
    return node_config(g)->nodes_n <= 1 && u->absent_wall_ms != 0 &&
           node_now(g).wall_ms - u->absent_wall_ms >= DEPARTURE_MS;
}

static void review(struct global *g, struct departed_users *t, struct out *out)
{
    const struct global_config *c = node_config(g), *files = config_of_files(c);

    for (size_t i = 0; i < files->users_n; i++)
        remember(t, files->users[i].user.name, out);
    /* The user of an edit may have left before this database was created or upgraded. */
    for (size_t i = 0; i < c->edits_n; i++) {
        if (c->edits[i].edit.key.kind == EDIT_USER && c->edits[i].edit.creation == 0 &&
            !c->edits[i].edit.needs_confirmation)
            remember(t, c->edits[i].edit.key.name, out);
    }
    for (struct known_user *u = t->by_name; u != NULL; u = u->hh.next) {
        bool is_absent = global_config_find_user(files, str_from(u->name)) == NULL;

        if (is_absent == (u->absent_wall_ms != 0))
            continue;
        if (has_returned_too_late(g, u))
            departure_record(g, str_from(u->name), out);
        u->absent_wall_ms = is_absent ? node_now(g).wall_ms : 0;
        store(u, out);
    }
    t->configs = node_context(g)->configs;
    t->due_mono_ms = 0;
}

/* A departure affects every node, so it must not follow from files that are broken or outdated on
 * this node only. */
static bool can_trust_files(const struct global *g, struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct config_differences differences = config_compare(g, a);

    for (size_t i = 0; i < c->files_n; i++) {
        if (c->files[i]->state == CONFIG_FILE_NOT_LOADED)
            return false;
    }
    for (size_t i = 0; i < differences.n; i++) {
        const struct config_place *place = &differences.v[i].place;

        if (place->team.n > 0 || str_eq_c(place->file, "global.yml"))
            return false;
    }
    for (size_t i = 0; i < differences.uncompared_n; i++) {
        if (differences.uncompared[i].site.n == 0)
            return false;
    }
    return edits_are_synchronized(g) && node_now(g).mono_ms >= edits_settled_mono_ms(g);
}

/* Returns when the next departure is due. */
static int64_t record_departures(struct global *g, struct departed_users *t, struct out *out)
{
    const struct now now = node_now(g);
    int64_t due_mono_ms = TIME_NEVER;
    struct known_user *u, *next;
    bool is_trusted = false;

    HASH_ITER (hh, t->by_name, u, next) {
        int64_t left_ms = u->absent_wall_ms - now.wall_ms + DEPARTURE_MS;

        if (u->absent_wall_ms == 0)
            continue;
        if (left_ms > 0) {
            due_mono_ms = min_i64(due_mono_ms, now.mono_ms + min_i64(left_ms, DEPARTURE_MS));
            continue;
        }
        is_trusted = is_trusted || can_trust_files(g, out_arena(out));
        if (!is_trusted)
            return now.mono_ms + RECHECK_MS;
        departure_record(g, str_from(u->name), out);
        out_delete(out, GLOBAL_ROW_META, row_key_of(u, out));
        free_user(t, u);
    }
    return due_mono_ms;
}

int64_t departed_users_run(struct global *g, struct out *out)
{
    struct departed_users *t = node_modules(g)->departed_users;

    if (t->configs != node_context(g)->configs)
        review(g, t, out);
    /* The configuration must be current, because a change may have reversed an offboarding. */
    if (t->erased != t->configs + edit_table_sequence(g) && !edit_table_has_changed(g)) {
        departure_erase_leavers(g, out);
        t->erased = t->configs + edit_table_sequence(g);
    }
    if (node_now(g).mono_ms >= t->due_mono_ms)
        t->due_mono_ms = record_departures(g, t, out);
    return t->due_mono_ms;
}

bool departed_users_include(const struct global *g, struct str login)
{
    for (const struct known_user *u = node_modules(g)->departed_users->by_name; u != NULL;
         u = u->hh.next) {
        if (u->absent_wall_ms != 0 && logins_collide(node_config(g), str_from(u->name), login))
            return true;
    }
    return false;
}
