/* Collects the `inhibit_rules` of global.yml and of its teams into one list, and warns about rules
 * that let incidents inhibit themselves or each other. */
#include "common/core/model/matcher_contradictions.h"
#include "global/core/config/sections.h"

void inhibit_rules_parse(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    inhibit_load(l, n, ret);
}

static size_t add_rules(struct global_loader *l, const struct inhibit_rules *from,
                        const struct team *team, struct global_inhibit_rule *to)
{
    struct str file = l->file != NULL ? l->file->name : STR("global.yml");
    size_t n = 0;

    for (size_t i = 0; i < from->n; i++) {
        const struct inhibit_rule *r = &from->v[i];

        if (r->never)
            continue;
        to[n++] = (struct global_inhibit_rule){
            .rule = r,
            .team = team,
            .name = r->name.n > 0
                        ? str_sub(r->name, 0, 100)
                        : arena_fmt(l->base.arena, STR_FMT ":%d", STR_ARG(file), from->lines[i]),
            .line = from->lines[i]};
    }
    return n;
}

/* ---- cycles ---- */

struct side {
    const struct matchers *matchers;
    struct matcher_forms *forms;
};

struct rule_node {
    struct side source, target;
    enum { UNVISITED, ON_PATH, VISITED } state;
};

static struct side side_of(struct arena *a, const struct matchers *m)
{
    struct side s = {.matchers = m, .forms = ARENA_ARRAY(a, struct matcher_forms, m->n)};

    for (size_t i = 0; i < m->n; i++)
        s.forms[i] = matcher_forms(a, &m->v[i]);
    return s;
}

/* Returns false only if it is certain that no alert matches both sides. */
static bool may_overlap(const struct side *a, const struct side *b)
{
    for (size_t i = 0; i < a->matchers->n; i++) {
        for (size_t k = 0; k < b->matchers->n; k++) {
            const struct matcher *x = &a->matchers->v[i], *y = &b->matchers->v[k];

            if (str_eq(x->name, y->name) && matcher_contradicts(x, &a->forms[i], y, &b->forms[k]))
                return false;
        }
    }
    return true;
}

/* Searches depth first for cycles. A rule leads to another rule if one of its targets can be a
 * source of that rule. */
static void visit(struct global_loader *l, struct rule_node *nodes, size_t at)
{
    const struct global_inhibit_rule *rules = l->c->inhibitions;
    bool warned = false;

    nodes[at].state = ON_PATH;
    for (size_t i = 0; i < l->c->inhibitions_n; i++) {
        if (i == at || nodes[i].state == VISITED ||
            !may_overlap(&nodes[at].target, &nodes[i].source))
            continue;
        if (nodes[i].state == UNVISITED) {
            visit(l, nodes, i);
        } else if (!warned) {
            config_warn(&l->base, rules[at].line,
                        "this inhibition rule and the rule on line %d can form a cycle, so "
                        "the order in which the alerts arrive decides which incidents are paged; "
                        "make the matchers more specific, for example by adding alertname",
                        rules[i].line);
            warned = true;
        }
    }
    nodes[at].state = VISITED;
}

static void check_cycles(struct global_loader *l)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct global_inhibit_rule *rules = l->c->inhibitions;
    struct rule_node *nodes = ARENA_ARRAY(a, struct rule_node, l->c->inhibitions_n);

    for (size_t i = 0; i < l->c->inhibitions_n; i++) {
        nodes[i] = (struct rule_node){.source = side_of(a, &rules[i].rule->source),
                                      .target = side_of(a, &rules[i].rule->target)};
        if (may_overlap(&nodes[i].source, &nodes[i].target))
            config_warn(&l->base, rules[i].line,
                        "an alert can match both sides of this inhibition rule, but it cannot "
                        "inhibit itself or another such alert; exclude the source alerts from "
                        "target_matchers, for example by alertname");
    }
    for (size_t i = 0; i < l->c->inhibitions_n; i++) {
        if (nodes[i].state == UNVISITED)
            visit(l, nodes, i);
    }
}

void inhibit_rules_check(struct global_loader *l)
{
    struct global_config *c = l->c;
    struct global_inhibit_rule *v;
    size_t n = c->inhibit_rules.n;

    for (size_t i = 0; i < c->teams_n; i++)
        n += c->teams[i].inhibit_rules.n;
    v = ARENA_ARRAY(l->base.arena, struct global_inhibit_rule, n);
    n = add_rules(l, &c->inhibit_rules, c->root, v);
    for (size_t i = 0; i < c->teams_n; i++)
        n += add_rules(l, &c->teams[i].inhibit_rules, &c->teams[i], v + n);
    if (n > GLOBAL_INHIBIT_RULES_MAX) {
        config_error(&l->base, v[GLOBAL_INHIBIT_RULES_MAX].line,
                     "too many inhibition rules (maximum %d, including the rules of all teams)",
                     GLOBAL_INHIBIT_RULES_MAX);
        return;
    }
    c->inhibitions = v;
    c->inhibitions_n = n;
    if (l->base.errors->n == 0)
        check_cycles(l);
}
