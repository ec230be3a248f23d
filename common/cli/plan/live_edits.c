#include "common/cli/plan/live_edits.h"

#include "common/base/json/json_output.h"
#include "common/cli/plan/live_state.h"
#include "global/core/config/edit_overlay/conflicts.h"
#include "global/core/config/logins.h"

static int read_edits(const struct cli_http *h, struct edit_list *ret, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    const struct json_view *o, *items, *people;
    bool is_synchronized = false;
    const struct edit **v;

    if (cli_http_get(h, "/api/v1/edits", &response, err) < 0 ||
        json_view_parse_object(buf_str(&response.body), h->arena, &o, err) < 0 ||
        JSON_GET(o, err, INTO("synchronized", &is_synchronized)) < 0)
        return err->code;
    if (!is_synchronized)
        cli_warn("this node has not received the edits of the other nodes, so some may be missing");
    items = json_view_find(o, STR("edits"));
    people = json_view_find(o, STR("people"));
    ret->v = v = ARENA_ARRAY(h->arena, const struct edit *,
                             json_view_count(items) + json_view_count(people));
    JSON_VIEW_EACH (items, it) {
        struct edit *e = ARENA_NEW(h->arena, struct edit);

        if (!edit_from_api(it, h->arena, e))
            return err_set(err, -EIO, "an edit has an unknown format; upgrade tocsinctl");
        v[ret->n++] = e;
    }
    JSON_VIEW_EACH (people, it) {
        struct edit *e = ARENA_NEW(h->arena, struct edit);

        if (!people_record_from_api(it, h->arena, e))
            return err_set(err, -EIO, "a person has an unknown format; upgrade tocsinctl");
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

/* ---- people ---- */

static void report_person(const struct comparison *c, struct str name, const char *state,
                          struct str text)
{
    JSON_PUT(plan_report_add(c->report, PART_EDITS, "%s", plan_report_quote(c->report, text)),
             KV("setting", arena_fmt(plan_report_arena(c->report), "person/%s", name.p)),
             KV("state", state));
}

/* Returns the user of a team file whose name is the person's name or login, or NULL. */
static const struct person *team_file_user(const struct global_config *files,
                                           const struct recorded_person *r)
{
    struct str implied = login_implied_name(files, r->login);

    for (const struct person *p = files->users; p < files->users + files->users_n; p++) {
        if (!config_file_sees(NULL, p->file) &&
            (str_eq_nocase(p->user.name, r->name) || str_eq_nocase(p->user.name, implied)))
            return p;
    }
    return NULL;
}

static void report_taken_name(const struct comparison *c, const struct recorded_person *r)
{
    const struct global_config *changed = c->configs[SIDE_NEW];
    const struct person *p = team_file_user(config_of_files(changed), r);
    struct arena *a = plan_report_arena(c->report);

    if (p != NULL)
        report_person(c, r->name, "rejected",
                      arena_fmt(a,
                                "%s will be rejected, because it defines the user %s, and %s has "
                                "already added %s to team %s. Choose another name, or define the "
                                "user in global.yml.",
                                p->file->name.p, p->user.name.p, r->author.p, r->name.p,
                                r->team.p));
    else if (r->is_shadowed && user_offboarding(changed, r->name) == NULL)
        report_person(c, r->name, "shadowed", shadowed_person_describe(changed, r, a));
}

static void report_leaver(const struct comparison *c, const struct access_lock *lock)
{
    const struct global_config *files = config_of_files(c->configs[SIDE_NEW]);
    const struct person *p = global_config_find_user(files, lock->name);
    struct arena *a = plan_report_arena(c->report);

    if (p == NULL && login_holder(files, lock->name, a).n == 0)
        return;
    report_person(c, lock->name, "offboarded",
                  arena_fmt(a,
                            "%s still defines %s, whom %s has offboarded. Remove them from the "
                            "files, because a restore or a rollback could let them in again.",
                            p != NULL && p->file != NULL ? p->file->name.p : "global.yml",
                            lock->name.p, lock->author.p));
}

static void report_people(const struct comparison *c)
{
    const struct global_config *changed = c->configs[SIDE_NEW];
    const struct access_locks locks = changed->recorded.locks;

    for (size_t i = 0; i < changed->recorded.n; i++)
        report_taken_name(c, &changed->recorded.v[i]);
    for (size_t i = 0; i < locks.n; i++) {
        if (user_offboarding(changed, locks.v[i].name) == &locks.v[i])
            report_leaver(c, &locks.v[i]);
    }
}

/* The records of people apply even if editing is off. */
int live_apply_edits(const struct cli_http *h, struct comparison *c, struct err *err)
{
    struct edit_list edits = {0};

    if (read_edits(h, &edits, err) < 0)
        return err_wrap(err, "cannot read the edits");
    for (enum side side = 0; side < SIDES; side++) {
        struct global_config *files = c->configs[side];

        c->configs[side] = config_with_edits(files, edits, c->from_wall_ms, &c->zones);
        global_config_unref(files);
    }
    if (editing_is_on(&c->configs[SIDE_OLD]->editing) ||
        editing_is_on(&c->configs[SIDE_NEW]->editing) ||
        c->configs[SIDE_NEW]->recorded.records_n > 0)
        plan_report_checked(c->report, PART_EDITS);
    for (size_t i = 0; i < c->configs[SIDE_NEW]->edits_n; i++)
        report_edit(c, &c->configs[SIDE_NEW]->edits[i]);
    report_people(c);
    return 0;
}
