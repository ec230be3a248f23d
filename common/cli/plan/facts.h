/* Describes a configuration as a flat list of facts, such as "step 1 of team storage pages schedule
 * sre". Two configurations with equal facts page in the same way, so every setting that can affect
 * paging must be part of a fact. tests/system/config/test_plan.py checks this for each key of the
 * schema.
 *
 * Escalation policies are resolved for each team, so renaming a policy changes no fact. */
#pragma once

#include "global/core/config/config.h"

enum fact_kind {
    FACT_TEAM,
    FACT_SCHEDULE,
    FACT_USER,
    FACT_RULE,
    FACT_INHIBITION,
    FACT_RECEIVER,
    FACT_HEARTBEAT,
    FACT_SETTING,
    FACT_ACCESS,
    FACT_GRANT,
    FACT_TOKEN
};

struct fact {
    enum fact_kind kind;
    struct str name;      /* Name of the team, user or other subject. Empty for settings. */
    struct str attribute; /* Empty for the fact that the subject exists, which comes first. */
    struct str value;     /* Not empty, because an attribute without a value has no fact. */
    bool hidden;          /* The value may be a secret or a contact detail, or is not readable. */
    size_t order;
};

struct facts { /* Sorted by kind and name, and then in the order in which to report them. */
    struct fact *v;
    size_t n, cap;
};

/* The strings are allocated in the arena or borrowed from `c`. Free the list with VEC_CLEAR. */
struct facts facts_of(const struct global_config *c, struct arena *a);
/* Compares the subjects of two facts. */
int fact_cmp_subject(const struct fact *a, const struct fact *b);
