#include "global/core/views/organization/step_targets.h"

#include "common/base/json/json_output.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/local_time.h"
#include "global/core/config/team_members.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/oncall/overrides.h"

#define LOOKAHEAD_MS (60 * MS_PER_DAY) /* How far ahead to search for the end of a shift. */
#define LOOKUPS_MAX 10000
#define LOOKUPS_PER_SCHEDULE_MAX 250

struct target_writer target_writer_new(const struct global *g, struct json_writer *w,
                                       struct arena *a)
{
    return (struct target_writer){
        .g = g,
        .config = node_config(g),
        .w = w,
        .arena = a,
        .shifts = ARENA_ARRAY(a, const struct shift *, node_config(g)->schedules_n),
        .lookups_left = LOOKUPS_MAX};
}

/* Returns the current shift, extended for as long as the same people stay on call. It ends at
 * TIME_NEVER if the search does not find its end. */
static struct shift find_shift(struct target_writer *t, const struct schedule *s)
{
    struct interval_zones zones = zones_of_templates(&node_context(t->g)->zones);
    struct schedule_overrides overrides =
        overrides_select(overrides_all(t->g), t->config, s, t->arena);
    int64_t now_ms = node_now(t->g).wall_ms;
    struct shift shift = schedule_at(s, overrides, now_ms, zones);

    for (size_t n = 0; n < LOOKUPS_PER_SCHEDULE_MAX && t->lookups_left > 0 &&
                       shift.until_wall_ms < now_ms + LOOKAHEAD_MS;
         n++) {
        struct shift next = schedule_at(s, overrides, shift.until_wall_ms, zones);

        t->lookups_left--;
        if (!people_set_equal(&next.people, &shift.people))
            return shift;
        shift.until_wall_ms = next.until_wall_ms;
    }
    shift.until_wall_ms = TIME_NEVER;
    return shift;
}

static const struct shift *shift_of(struct target_writer *t, const struct schedule *s)
{
    const struct shift **known = &t->shifts[s - t->config->schedules];

    if (*known == NULL) {
        struct shift *shift = ARENA_NEW(t->arena, struct shift);

        *shift = find_shift(t, s);
        *known = shift;
    }
    return *known;
}

void people_put_names(struct json_writer *w, const char *key, const struct people_set *people)
{
    json_key_array(w, key);
    for (size_t i = 0; i < people->n; i++)
        json_add_str(w, people->v[i]->user.name);
    json_close_array(w);
}

static void put_users(struct target_writer *t, const struct people_set *people)
{
    people_put_names(t->w, "users", people);
    json_key_array(t->w, "warnings");
    for (size_t i = 0; i < people->n; i++) {
        struct str warning = person_contact_warning(t->g, people->v[i], t->arena);

        if (warning.n > 0)
            json_add_str(t->w, warning);
    }
    json_close_array(t->w);
}

static void put_schedule(struct target_writer *t, const struct schedule *s)
{
    const struct shift *shift = shift_of(t, s);
    struct people_set replaced = people_set_minus(&shift->planned, &shift->people);

    json_put_str(t->w, "schedule", s->name);
    put_users(t, &shift->people);
    if (replaced.n > 0)
        people_put_names(t->w, "replaced", &replaced);
    json_put_finite_time(t->w, "until", shift->until_wall_ms);
    json_put_flag(t->w, "intended_gap", shift->intended_gap);
}

static void put_receiver(struct target_writer *t, const struct receiver *r)
{
    struct str warning = receiver_contact_warning(t->g, r, t->arena);

    json_put_str(t->w, "receiver", r->name);
    json_key_array(t->w, "warnings");
    if (warning.n > 0)
        json_add_str(t->w, warning);
    json_close_array(t->w);
}

/* `to` has an empty role if a step names the target directly. */
static void add_target(struct target_writer *t, const struct team *team, const struct team_role *to)
{
    json_open_object(t->w);
    json_put_str(t->w, "team", team->name);
    json_put_nonempty(t->w, "role", to->role);
    if (to->schedule != NULL)
        put_schedule(t, to->schedule);
    else if (to->person != NULL)
        put_users(t, &(struct people_set){.v = {to->person}, .n = 1});
    else
        put_receiver(t, to->receiver);
    json_close_object(t->w);
}

static void add_members(struct target_writer *t, const struct team *team)
{
    struct paged_members members = team_paged_members(t->config, team);

    for (size_t i = 0; i < members.n; i++)
        add_target(t, members.team, &(struct team_role){.role = STR_EMPTY, .person = members.v[i]});
}

/* Adds the step's targets except for the parent team. Returns whether it pages the parent team. */
static bool add_own_targets(struct target_writer *t, const struct team *team,
                            const struct policy_step *step)
{
    bool pages_parent = false;

    for (size_t i = 0; i < step->targets_n; i++) {
        const struct policy_target *to = &step->targets[i];
        const struct team_role *role = to->kind == TARGET_ROLE ? team_role(team, to->role) : NULL;

        if (to->kind == TARGET_PARENT)
            pages_parent = true;
        else if (to->kind == TARGET_MEMBERS)
            add_members(t, team);
        else if (role != NULL)
            add_target(t, team, role);
        else if (to->kind != TARGET_ROLE)
            add_target(t, team,
                       &(struct team_role){STR_EMPTY, to->receiver, to->person, to->schedule});
    }
    return pages_parent;
}

void step_targets_put(struct target_writer *t, const char *key, const struct team *team,
                      const struct policy_step *step)
{
    json_key_array(t->w, key);
    while (add_own_targets(t, team, step) && team->parent != NULL) {
        team = team->parent;
        step = policy_first_recipients(team->policy);
    }
    json_close_array(t->w);
}

void team_policy_put(struct target_writer *targets, const struct team *t)
{
    const struct policy *p = t->policy;
    struct json_writer *w = targets->w;

    json_key_object(w, "policy");
    JSON_PUT(w, KV("name", p->name), KV("repeat", p->repeat),
             KV("ack_timeout_ms", p->ack_timeout_ms),
             KV("on_exhausted", p->on_exhausted == EXHAUSTED_STOP ? STR("stop") : STR("root")));
    json_key_array(w, "steps");
    for (size_t i = 0; i < p->steps_n; i++) {
        json_open_object(w);
        json_put_i64(w, "delay_ms", p->steps[i].delay_ms);
        step_targets_put(targets, "targets", t, &p->steps[i]);
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

void team_roles_put(struct target_writer *t, const char *key, const struct team *team)
{
    json_key_array(t->w, key);
    for (const struct team *owner = team; owner != NULL; owner = owner->parent) {
        for (size_t i = 0; i < owner->roles_n; i++) {
            if (team_role(team, owner->roles[i].role) == &owner->roles[i])
                add_target(t, owner, &owner->roles[i]);
        }
    }
    json_close_array(t->w);
}
