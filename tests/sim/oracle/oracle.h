/* The oracle judges paging from outside. It derives obligations from the record of a run, and
 * counts each of them as met, excused or failed. See README.md. */
#pragma once

#include "tests/sim/oracle/record.h"

/* NAMED is the rule of the promise checker. */
enum rule { PAGED, ESCALATES, RIGHT_PERSON, QUIET, ONCE, ENDS, BOUNDED, TRUTHFUL, NAMED, RULES };
extern const char *const rule_names[RULES];

/* The outcome of an obligation. The values from EXCUSED on select a row of `excuses`. */
enum outcome {
    MET,
    FAILED,
    EXCUSED,
    NO_PATH = EXCUSED,
    NO_PROVIDER,
    SENDER_UNAWARE,
    PAGER_UNAWARE,
    HIDDEN_GAP,
    OUTCOMES
};

enum answer { NO, MAYBE, YES };

struct excuse {
    const char *name, *condition;
    double share_max; /* In percent of the obligations with a fault on their path. */
};
extern const struct excuse excuses[OUTCOMES];

/* A place in the oracle that accepts either of two results. */
struct choice {
    const char *function;
    int line;
    unsigned reached, used; /* `used` counts the second reading. */
};

struct tally {
    /* The second index is 1 for the obligations with a fault on their path. */
    uint64_t obligations[RULES][2][OUTCOMES];
    /* For each feature, the features that affected the same incident. */
    unsigned combined[FEATURES];
    struct choice choices[96]; /* An unused element has no function. */
};

struct failure {
    enum rule rule;
    const char *check; /* A static name for the kind of failure within the rule. */
    int t, incident;
    enum user user;
    bool is_missed_page; /* The overdue page was never sent. */
};

struct verdict {
    struct tally tally;
    struct failure failures[256];
    size_t failures_n;
};

void tally_add(struct tally *total, const struct tally *t);
void count(struct verdict *v, enum rule rule, bool on_faulty_path, enum outcome outcome);
void fail(struct verdict *v, struct failure f, bool on_faulty_path);

/* The oracle and the promise checker each add their outcomes to the verdict. */
void oracle_judge(const struct record *r, struct verdict *ret);
void named_judge(const struct record *r, struct verdict *v);
/* Fails each alarm of the safety net that no fault explains. */
void safety_net_judge(const struct record *r, struct verdict *v);
/* Sets is_missed_page in the failures. */
void missed_pages_mark(const struct record *r, struct verdict *v);
/* Returns the earlier page for the incident if a digest only refers to it, and otherwise `m`. */
const struct message *page_behind(const struct record *r, const struct message *m, int incident);
