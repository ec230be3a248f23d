/* Parses and validates the `escalation_policies` section of global.yml. */
#include "global/core/config/sections.h"

static void parse_receiver(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str name = config_str(l, n, "receiver");
    struct policy_target *t = ret;

    t->kind = TARGET_RECEIVER;
    t->receiver = global_loader_receiver((struct global_loader *)l, n->line, name);
}

static void parse_team(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str word = config_str(l, n, "team");
    struct policy_target *t = ret;

    t->kind = str_eq_c(word, "parent") ? TARGET_PARENT : TARGET_MEMBERS;
    if (t->kind == TARGET_MEMBERS && !str_eq_c(word, "members"))
        config_error(l, n->line,
                     "\"team\" in a step must be \"members\" or \"parent\"; to page a "
                     "specific team's responders, use a user, schedule or receiver");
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
    t->schedule = global_loader_require((struct global_loader *)l, NAME_SCHEDULE, name, n->line);
}

static int check_target(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct policy_target *t = config;

    if ((t->role.n > 0) + (t->receiver != NULL) + (t->person != NULL) + (t->schedule != NULL) +
            (t->kind == TARGET_PARENT || t->kind == TARGET_MEMBERS) !=
        1)
        return err_set(err, -EINVAL,
                       "each item in \"notify\" must set exactly one of role, receiver, user, "
                       "schedule or team");
    return 0;
}

#define KEYS_OF struct policy_target
static const struct config_field target_fields[] = {
    KEY(role, STR,
        "Role to page, such as `primary`. The role is looked up in the team that owns the "
        "incident, and then in its parent teams."),
    KEY_WHOLE(receiver, CUSTOM, "Receiver to page, regardless of which team owns the incident.",
              .type = "receiver name", .parse = parse_receiver),
    KEY_WHOLE(
        team, CUSTOM,
        "With `members`, pages the first 50 users in the `members` of the incident's team, or "
        "of its nearest parent team that has any. With `parent`, pages the recipients of "
        "the first step of the parent team's policy. The root team cannot use `parent`.",
        .words = {"members", "parent"}, .parse = parse_team),
    KEY_WHOLE(user, CUSTOM, "User to page, according to that user's notification rules.",
              .type = "user name", .parse = parse_user),
    KEY_WHOLE(schedule, CUSTOM, "Schedule whose current on-call engineer is paged.",
              .type = "schedule name", .parse = parse_schedule),
};
static const struct config_section target_section = {"notify", KEYS(target_fields),
                                                     .check = check_target};

#undef KEYS_OF
#define KEYS_OF struct policy_step
static const struct config_field step_fields[] = {
    KEY_LIST(notify, targets, SECTIONS,
             "Recipients of this step, who are all paged at the same time. Each item sets exactly "
             "one of `role`, `receiver`, `user`, `schedule` or `team`. Required unless the step "
             "sets `wait`.",
             .min = 1, .max = POLICY_TARGETS_MAX, .section = &target_section),
    KEY_AT(delay, delay_ms, DURATION,
           "How long to wait for an acknowledgement before escalating to the next step. For the "
           "last step, this is the time until the policy repeats or ends.",
           .fallback = "5m", .min = STEP_DELAY_MS_MIN, .max = STEP_DELAY_MS_MAX),
    KEY(wait, BOOL,
        "Whether the step only waits for its `delay`, and pages no one. Only the first step can "
        "wait, "
        "and not in the root team's policy."),
};

static int check_step(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct policy_step *s = config;

    if (s->wait == (s->targets_n > 0))
        return err_set(err, -EINVAL, "a step must set either \"notify\" or \"wait: true\"");
    return 0;
}
static const struct config_section step_section = {
    "step", KEYS(step_fields), .line = offsetof(struct policy_step, line), .check = check_step};

#undef KEYS_OF
#define KEYS_OF struct policy
static const struct config_field policy_fields[] = {
    KEY(name, STR, "Unique name of the escalation policy.", .required = true),
    KEY_LIST(steps, steps, SECTIONS,
             "Escalation steps, which run in order until the incident is acknowledged.",
             .required = true, .min = 1, .max = POLICY_STEPS_MAX, .section = &step_section),
    KEY(repeat, INT, "Number of times to repeat the steps after the first round.", .fallback = "0",
        .max = POLICY_REPEAT_MAX),
    KEY_AT(ack_timeout, ack_timeout_ms, DURATION,
           "How long an acknowledgement lasts before it expires and escalation restarts. If `0`, "
           "acknowledgements never expire.",
           .fallback = "0", .max = ACK_TIMEOUT_MS_MAX),
    KEY(on_exhausted, WORD,
        "What happens if the incident is still unacknowledged after the last round. With `root`, "
        "escalation continues with the root team's policy. With `stop`, escalation ends, unless "
        "the last round reached no one.",
        .fallback = "root", .words = {"root", "stop"}),
    KEY(trial, BOOL,
        "Marks a temporary policy that wakes no one, for use during a cutover. `tocsinctl status` "
        "warns about the teams that still use it. The setting does not affect paging.",
        .fallback = "false"),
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
                config_error(&l->base, p->line,
                             "escalation policy \"" STR_FMT "\" is defined more than once",
                             STR_ARG(p->name));
        }
    }
}
