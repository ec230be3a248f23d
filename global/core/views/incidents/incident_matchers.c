/* The matchers mirror the parts of the dedup key in incidents/record/grouping.c. They borrow their
 * strings and regular expressions. */
#include "global/core/views/incidents/incident_matchers.h"

#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"

struct scope {
    const struct incident *incident;
    struct labels labels; /* Of one of the incident's alerts. */
    const struct rule *rule;
    struct matchers matchers;
    struct arena *arena;
};

static bool has_fixed_value(const struct scope *s, struct str name)
{
    VEC_EACH (&s->matchers, const struct matcher, m) {
        if (m->op == MATCH_EQ && str_eq(m->name, name))
            return true;
    }
    return false;
}

static void require(struct scope *s, struct matcher wanted)
{
    VEC_EACH (&s->matchers, const struct matcher, m) {
        if (matcher_eq(m, &wanted))
            return;
    }
    if (!has_fixed_value(s, wanted.name))
        matchers_add(&s->matchers, wanted, s->arena);
}

static void require_label(struct scope *s, struct str name)
{
    require(s,
            (struct matcher){.op = MATCH_EQ, .name = name, .value = labels_get(s->labels, name)});
}

static bool matches_an_alert(const struct matcher *m, const struct incident *i)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (matcher_matches(m, report->s.labels))
            return true;
    }
    return false;
}

/* A silence cannot express "not all of these matchers", so one of them is negated. If each of them
 * matches some alert of the incident, the rule cannot be excluded. */
static void exclude_rule(struct scope *s, const struct rule *rule)
{
    static const enum matcher_op opposite[] = {[MATCH_EQ] = MATCH_NE,
                                               [MATCH_NE] = MATCH_EQ,
                                               [MATCH_RE] = MATCH_NRE,
                                               [MATCH_NRE] = MATCH_RE};

    VEC_EACH (&rule->matchers, const struct matcher, m) {
        if (has_fixed_value(s, m->name) && !matcher_matches(m, s->labels))
            return;
    }
    VEC_EACH (&rule->matchers, const struct matcher, m) {
        struct matcher negated = *m;

        if (matches_an_alert(m, s->incident))
            continue;
        negated.op = opposite[m->op];
        require(s, negated);
        return;
    }
}

/* An alert that an earlier rule matches belongs to another incident, so it must still page. The
 * order is that of rule_for. */
static void exclude_earlier_rules(struct scope *s, const struct global_config *c,
                                  const struct team *owner)
{
    for (const struct config_file *f = owner->file; f != NULL; f = f->parent) {
        for (size_t n = 0; f->part != NULL && n < f->part->rules_n; n++) {
            if (&f->part->rules[n] == s->rule)
                return;
            exclude_rule(s, &f->part->rules[n]);
        }
    }
    for (size_t n = 0; n < c->rules_n && &c->rules[n] != s->rule; n++)
        exclude_rule(s, &c->rules[n]);
}

static void derive(struct scope *s, const struct global_config *c)
{
    const struct team *owner = team_owner(c, s->labels);

    s->rule = rule_for(c, s->labels);
    for (size_t n = 0; n < s->rule->by_n; n++)
        require_label(s, s->rule->by[n]);
    for (size_t n = 0; !s->rule->dedup && n < s->labels.n; n++)
        require_label(s, s->labels.v[n].name);
    if (s->rule->mode == RULE_PER_SITE)
        require_label(s, STR("site"));
    VEC_EACH (&owner->owns, const struct matcher, m)
        require(s, *m);
    VEC_EACH (&s->rule->matchers, const struct matcher, m)
        require(s, *m);
    exclude_earlier_rules(s, c, owner);
}

void incident_put_silence_matchers(struct json_writer *w, const struct global *g,
                                   const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct report *report = TAILQ_FIRST(&i->reports);
    struct scope s = {.incident = i, .arena = a};

    if (report == NULL)
        return;
    s.labels = report->s.labels;
    derive(&s, node_config(g));
    if (matchers_match(&s.matchers, (struct labels){.n = 0})) /* Such a silence is rejected. */
        return;
    json_key_array(w, "silence_matchers");
    VEC_EACH (&s.matchers, const struct matcher, m)
        JSON_OBJECT(w, KV("name", m->name), KV("value", m->value),
                    kv_bool("isRegex", m->op == MATCH_RE || m->op == MATCH_NRE),
                    kv_bool("isEqual", m->op == MATCH_EQ || m->op == MATCH_RE));
    json_close_array(w);
}
