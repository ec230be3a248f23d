/* Internal interface between config.c and the loaders of the sections of global.yml. The sections
 * are parsed in the order in which they are declared below, because each one refers to earlier
 * ones. They are then validated and linked. */
#pragma once

#include "global/core/config/config.h"

struct global_loader {
    struct config_loader base; /* Must be first, because parsers cast it to global_loader. */
    struct global_config *c;
    struct policy *policies; /* Writable pointer to c->policies. */
    struct team *teams;      /* Writable pointer to c->teams. */
    /* Indexed by team. True if an error makes the position of the team or of an ancestor in the
     * tree unknown. */
    bool *misplaced;
};

extern const struct config_section user_section, layer_section, schedule_section, policy_section,
    team_section, support_hours_section, rule_section;

void people_check(struct global_loader *l);
void policies_check(struct global_loader *l);
/* `line` is the line number of the `teams` section. */
void teams_check(struct global_loader *l, int line);
void rules_check(struct global_loader *l);
void urgency_check(struct global_loader *l);
/* Parses the `inhibit_rules` of the file or of a team into a struct inhibit_rules. */
void inhibit_rules_parse(struct config_loader *l, const struct yaml_node *n, void *ret);
void inhibit_rules_check(struct global_loader *l);

/* Reports an error for each pair of teams at the same depth that could own the same alert. */
void teams_check_overlap(struct global_loader *l);

/* Returns the user with this name, or NULL. Does not report an error. */
const struct person *global_loader_find_user(struct global_loader *l, struct str name);
/* Returns the user with this name. If there is no such user, returns NULL and, unless the name is
 * empty, reports an error. */
const struct person *global_loader_user(struct global_loader *l, int line, struct str name);

/* Returns the receiver with this name, or NULL. Reports an error if the receiver is undefined or
 * has no integrations. Edges allow a receiver without integrations as a way to drop alerts, but the
 * global tier does not. */
const struct receiver *global_loader_receiver(struct global_loader *l, int line, struct str name);

/* Returns whether the name consists of 1 to 63 letters, digits, '.', '_' and '-'. Reports an error
 * if it does not. */
bool global_name_check(struct global_loader *l, int line, const char *what, struct str name);
