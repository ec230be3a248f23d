/* Parses and validates the `escalation_policies` section of global.yml. */
#include "global/core/config/sections.h"

static void parse_receiver(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct global_config *c = ((struct global_loader *)l)->c;
    struct str name = config_str(l, n, "receiver");
    struct policy_target *t = ret;

    t->kind = TARGET_RECEIVER;
    t->receiver = receivers_find(&c->receivers, name);
    if (global_receiver_problem(t->receiver) != NULL)
        config_error(l, n->line, "%s receiver \"" STR_FMT "\"",
                     global_receiver_problem(t->receiver), STR_ARG(str_sub(name, 0, 100)));
}

static void parse_team(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct policy_target *t = ret;

    t->kind = TARGET_PARENT;
    if (!str_eq(config_str(l, n, "team"), STR("parent")))
        config_error(l, n->line, "team may only be parent here: a team is paged by its own policy");
}

static void parse_user(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct policy_target *t = ret;

    t->kind = TARGET_USER;
    t->person = global_loader_user((struct global_loader *)l, n->line, config_str(l, n, "user"));
}

static void parse_schedule(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str name = config_str(l, n, "schedule");
    struct policy_target *t = ret;

    t->kind = TARGET_SCHEDULE;
    t->schedule = global_config_find_schedule(((struct global_loader *)l)->c, name);
    if (t->schedule == NULL)
        config_error(l, n->line, "undefined schedule \"" STR_FMT "\"",
                     STR_ARG(str_sub(name, 0, 70)));
}

static int check_target(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct policy_target *t = config;

    if ((t->role.n > 0) + (t->receiver != NULL) + (t->person != NULL) + (t->schedule != NULL) +
            (t->kind == TARGET_PARENT) !=
        1)
        return err_set(err, -EINVAL,
                       "notify needs exactly one of role, receiver, user, schedule, team");
    return 0;
}

#define KEYS_OF struct policy_target
static const struct config_field target_fields[] = {
    KEY(role, STR, "Who has this role in the owning team."),
    KEY_WHOLE(receiver, CUSTOM, "This one, whoever owns the incident.",
              .type = "name of a receiver", .parse = parse_receiver),
    KEY_WHOLE(team, CUSTOM,
              "Only `parent`: those whom the first step of the policy of the team above pages; not "
              "usable by root.",
              .type = "`parent`", .parse = parse_team),
    KEY_WHOLE(user, CUSTOM, "This one, by their own `notify`.", .type = "name of a user",
              .parse = parse_user),
    KEY_WHOLE(schedule, CUSTOM, "Whoever is on call when the step is due.",
              .type = "name of a schedule", .parse = parse_schedule),
};
static const struct config_section target_section = {"notify", KEYS(target_fields),
                                                     .check = check_target};

#undef KEYS_OF
#define KEYS_OF struct policy_step
static const struct config_field step_fields[] = {
    KEY_LIST(notify, targets, SECTIONS, "Who is paged; each names one.", .required = true, .min = 1,
             .max = POLICY_TARGETS_MAX, .section = &target_section),
    KEY_AT(delay, delay_ms, DURATION,
           "To the next step, after the last one to the next round or the end.", .fallback = "5m",
           .min = STEP_DELAY_MS_MIN, .max = STEP_DELAY_MS_MAX),
};
static const struct config_section step_section = {"step", KEYS(step_fields),
                                                   .line = offsetof(struct policy_step, line)};

#undef KEYS_OF
#define KEYS_OF struct policy
static const struct config_field policy_fields[] = {
    KEY(name, STR, "Unique.", .required = true),
    KEY_LIST(steps, steps, SECTIONS, "One after the other, until somebody acknowledges.",
             .required = true, .min = 1, .max = POLICY_STEPS_MAX, .section = &step_section),
    KEY(repeat, INT, "Further rounds.", .fallback = "0", .max = POLICY_REPEAT_MAX),
    KEY_AT(ack_timeout, ack_timeout_ms, DURATION, "An ack ends after this long; 0: never.",
           .fallback = "0", .max = ACK_TIMEOUT_MS_MAX),
    KEY(on_exhausted, WORD,
        "root: goes on with root's policy; stop: ends, and the incident says so, unless its last "
        "round reached nobody.",
        .fallback = "root", .words = {"root", "stop"}),
};
const struct config_section policy_section = {"escalation policy", KEYS(policy_fields),
                                              .line = offsetof(struct policy, line)};

void policies_check(struct global_loader *l)
{
    for (size_t i = 0; i < l->c->policies_n; i++) {
        struct policy *p = &l->policies[i];

        p->index = i;
        if (p->name.n > 0)
            (void)global_name_check(l, p->line, "escalation policy", p->name);
        for (size_t k = 0; k < i && p->name.n > 0; k++) {
            if (str_eq(l->policies[k].name, p->name))
                config_error(&l->base, p->line, "escalation policy \"" STR_FMT "\" is not unique",
                             STR_ARG(p->name));
        }
    }
}
