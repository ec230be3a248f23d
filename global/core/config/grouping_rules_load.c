/* Parses and validates the `rules` section of global.yml, which defines how alerts are grouped into
 * incidents. */
#include "common/core/schema/matchers_load.h"
#include "global/core/config/sections.h"

#include <stdlib.h>

#define ON_SITES_MAX 32
#define BY_MAX 32

static int cmp_str(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

static void parse_by(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str_list by = config_str_list(l, n, "by");
    struct rule *r = ret;
    static const char *const varying[] = {"dc",      "datacenter", "cluster",  "region",
                                          "replica", "prometheus", "instance", "pod"};

    if (by.n == 0 || by.n > BY_MAX)
        config_error(l, n->line, "by must have 1 to %d labels", BY_MAX);
    for (size_t i = 0; i < by.n; i++) {
        struct str name = by.v[i];

        if (!config_label_name_valid(l, name))
            config_error(l, n->line, "invalid label name \"" STR_FMT "\" in by",
                         STR_ARG(str_sub(name, 0, 100)));
        if (str_eq(name, STR("severity")) || str_eq(name, STR("site")))
            config_error(l, n->line,
                         "by must not have " STR_FMT
                         ": severity is a state of an incident, and sites are kept apart by "
                         "mode: per-site",
                         STR_ARG(name));
        for (size_t k = 0; k < ARRAY_SIZE(varying); k++) {
            if (str_eq_c(name, varying[k]))
                config_note(l, n->line,
                            "by has %s, which usually differs from site to site: such alerts do "
                            "not merge",
                            varying[k]);
        }
    }
    if (by.n > 1)
        qsort(by.v, by.n, sizeof(*by.v), cmp_str);
    for (size_t i = 1; i < by.n; i++) {
        if (str_eq(by.v[i - 1], by.v[i]))
            config_error(l, n->line, "duplicated label \"" STR_FMT "\" in by",
                         STR_ARG(str_sub(by.v[i], 0, 100)));
    }
    r->by = by.v;
    r->by_n = by.n;
}

static void parse_on_sites(struct config_loader *l, const struct yaml_node *list, void *ret)
{
    struct rule *r = ret;

    if (!config_is_list(l, list, "on_sites"))
        return;
    if (list->n > ON_SITES_MAX) {
        config_error(l, list->line, "on_sites: more than %d entries", ON_SITES_MAX);
        return;
    }

    uint64_t *v = ARENA_ARRAY(l->arena, uint64_t, list->n);
    uint64_t before = 1;

    for (size_t i = 0; i < list->n; i++) {
        if (!config_u64(l, list->items[i], "on_sites", &v[i]))
            return;
        if (v[i] <= before) {
            config_error(l, list->items[i]->line, "on_sites must rise, from 2 on");
            return;
        }
        before = v[i];
    }
    r->on_sites = v;
    r->on_sites_n = list->n;
}

#define KEYS_OF struct rule
static const struct config_field fields[] = {
    KEY(name, STR, "Unique; not default, which is the last rule: it takes what no other does.",
        .required = true),
    KEY(matchers, MATCHERS, "All must hold; every alert without them."),
    KEY_WHOLE(by, CUSTOM,
              "1 to 32 labels whose values, with the owning team, are the incident's identity; "
              "alertname and service without it. Not severity, not site; what differs from site to "
              "site (instance, pod, cluster …) is warned about.",
              .type = "list of texts", .parse = parse_by),
    KEY(mode, WORD, "merge: one incident for all sites; per-site: one for each.",
        .fallback = "merge", .words = {"merge", "per-site"}),
    KEY(dedup, BOOL, "false: every alert is an incident of its own.", .fallback = "true",
        .min = 1), /* With `min` set, a YAML null also selects the default. */
    KEY_AT(ack_covers, ack_covers_all, WORD,
           "alerts: an ack is for those that were known when it was given; incident: for all that "
           "join it.",
           .fallback = "alerts", .words = {"alerts", "incident"}),
    KEY_AT(on_site_silent, hold_on_site_silent, WORD,
           "What happens to an open incident when its sites become silent. With escalate, the "
           "policy continues through one round of root's policy. With hold, it waits for a site to "
           "reconnect.",
           .fallback = "escalate", .words = {"escalate", "hold"}),
    KEY_WHOLE(on_sites, CUSTOM,
              "Rising numbers from 2 on: page again when so many sites are affected; not with "
              "per-site.",
              .type = "list of whole numbers", .parse = parse_on_sites),
};
const struct config_section rule_section = {"rule", KEYS(fields),
                                            .line = offsetof(struct rule, line)};

static const struct str default_by[] = {STR_INIT("alertname"), STR_INIT("service")};

static void check_rule(struct global_loader *l, struct rule *r)
{
    if (r->name.n > 0 && global_name_check(l, r->line, "rule", r->name) &&
        str_eq(r->name, STR("default")))
        config_error(&l->base, r->line,
                     "the rule \"default\" is built in: it takes what no other rule does");
    for (size_t i = 0; i < r->index && r->name.n > 0; i++) {
        if (str_eq(l->c->rules[i].name, r->name))
            config_error(&l->base, r->line, "rule \"" STR_FMT "\" is not unique", STR_ARG(r->name));
    }
    if (r->mode == RULE_PER_SITE && r->on_sites_n > 0)
        config_error(&l->base, r->line, "on_sites has no meaning with mode: per-site");
    if (r->index > 0 && l->c->rules[r->index - 1].matchers.n == 0)
        config_warn(&l->base, r->line, "no alert reaches this rule: the one before it takes all");
    if (r->by_n == 0) {
        r->by = default_by;
        r->by_n = ARRAY_SIZE(default_by);
    }
}

void rules_check(struct global_loader *l)
{
    size_t n = l->c->rules_n;
    struct rule *v = ARENA_ARRAY(l->base.arena, struct rule, n + 1);

    if (n > 0)
        memcpy(v, l->c->rules, n * sizeof(*v));
    l->c->rules = v;
    for (size_t i = 0; i < n; i++) {
        v[i].index = i;
        check_rule(l, &v[i]);
    }
    v[n] = (struct rule){.name = STR("default"),
                         .index = n,
                         .by = default_by,
                         .by_n = ARRAY_SIZE(default_by),
                         .mode = RULE_MERGE,
                         .dedup = true};
    l->c->rules_n = n + 1;
}
