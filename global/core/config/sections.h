/* The sections of global.yml. For global_config.c. Their tables are read in the order below, since
 * each looks up what those before it have made, then each is checked and linked. */
#pragma once

#include "global/core/config/config.h"

struct global_loader {
    struct config_loader base; /* first: parsers get it and cast back */
    struct global_config *c;
    struct policy *policies; /* c->policies, to write on */
    struct team *teams;      /* c->teams */
    bool *misplaced;         /* by index: a mistake hides where the team is, or one above it */
};

extern const struct config_section user_section, schedule_section, policy_section, team_section,
    rule_section;

void people_check(struct global_loader *l);
void policies_check(struct global_loader *l);
void teams_check(struct global_loader *l, int line); /* on which they are */
void rules_check(struct global_loader *l);

/* Two teams of one depth that could own the same alert, each pair a mistake. */
void teams_check_ties(struct global_loader *l);

const struct person *global_loader_find_user(struct global_loader *l, struct str name); /* NULL */
/* NULL: there is none, which has been told, or the name is empty. */
const struct person *global_loader_user(struct global_loader *l, int line, struct str name);

/* What a mistake says before the word receiver; NULL when it can page somebody. Without an
 * integration it can't, while at an edge that is a way to drop alerts. */
const char *global_pager_fault(const struct receiver *r);

/* 1 to 63 of letters, digits, '.', '_' and '-', else a mistake. */
bool global_name_check(struct global_loader *l, int line, const char *what, struct str name);
