/* Loads the `inhibit_rules` section of the configuration. */
#pragma once

#include "common/core/mute/inhibit.h"
#include "common/core/schema/matchers_load.h"

#define INHIBIT_RULES_MAX 100000

/* An inhibition rule as written in the file. */
struct inhibit_written {
    struct str name;
    /* Loading moves their `all` members to the struct inhibit_rule. */
    struct matchers_block source, target;
    struct str_list equal;
};

struct inhibit_rules {
    /* The rules own their regexes. Everything else is in the loader's arena. */
    struct inhibit_rule *v;
    const struct inhibit_written *written;
    const int *lines;
    size_t n;
};

/* Loads the list of rules. As in Alertmanager, a null item is accepted and has no effect. It is
 * reported with a note. */
void inhibit_load(struct config_loader *l, const struct yaml_node *node, struct inhibit_rules *ret);
void inhibit_rules_clear(struct inhibit_rules *rules); /* Frees the regexes. */
extern const struct config_section inhibit_section;    /* Schema of struct inhibit_written. */
