/* Applies an edit of a team's escalation, which gives the team a private policy. */
#include "global/core/overlay/substitution.h"

static struct team *edited_team(const struct substitution *s)
{
    return unconst(global_config_find_team(s->config, s->applied->edit.key.name));
}

/* A removed user stays as a placeholder, as in the files. */
static bool keep_target(struct substitution *s, const struct yaml_node *target)
{
    struct str receiver = node_text(target, "receiver"), role = node_text(target, "role");
    struct str schedule = node_text(target, "schedule");

    if (receiver.n > 0)
        return substitution_receiver(s, receiver) != NULL;
    if (schedule.n > 0)
        return global_loader_find(&s->l, NAME_SCHEDULE, schedule) != NULL;
    if (role.n == 0 || team_role(edited_team(s), role) != NULL)
        return true;
    substitution_drop(s, "role", role, "is not defined for this team");
    return false;
}

/* A step that loses all its targets is skipped, like a step without anyone on call (R11). */
static bool keep_step(struct substitution *s, const struct yaml_node *step)
{
    struct yaml_node *targets = unconst(yaml_find(step, "notify"));

    if (node_length(targets) == 0)
        return true;
    node_filter(s, targets, keep_target);
    return targets->n > 0;
}

static bool has_recipient(const struct policy *p)
{
    for (size_t i = 0; i < p->steps_n; i++) {
        for (size_t k = 0; k < p->steps[i].targets_n; k++) {
            const struct person *person = p->steps[i].targets[k].person;

            if (person == NULL || !person->is_missing)
                return true;
        }
    }
    return false;
}

void substitute_escalation(struct substitution *s)
{
    struct policy *p = unconst(&s->config->policies[s->config->policies_n]);
    struct team *target = edited_team(s), t = *target;
    struct yaml_node named = *s->value;

    if (named.kind != YAML_MAP || yaml_find(&named, "name") != NULL) {
        config_error(&s->l.base, 0, "the value must be an escalation policy without a name");
        return;
    }
    node_filter(s, unconst(yaml_find(&named, "steps")), keep_step);
    node_set_text(&named, "name", edit_policy_name(t.name, s->scratch), s->scratch);
    *p = (struct policy){.line = 0};
    config_load(&s->l.base, &named, &policy_section, p);
    if (!substitution_is_valid(s))
        return;
    t.policy = p;
    team_check_policy(&s->l, &t, 0);
    if (!has_recipient(p))
        config_error(&s->l.base, 0, "the policy pages no one; add a step with a recipient");
    if (!substitution_is_valid(s))
        return;
    p->index = s->config->policies_n++;
    p->edited_team = t.name;
    p->written = substitution_json(s);
    target->policy = p;
    target->inherits_policy = false;
}
