/* Whoever remembers what happened to an alert: an edge and its peers, and the global nodes. */
#pragma once

#include "common/cli/history/history.h"
#include "common/cli/lib/am_client.h"

struct am_config;

struct witness {
    struct str name; /* "edge e1", "global node g1" */
    bool global;
    struct cli_http http;
    struct str silent; /* why it has not answered; "": it has, or was not asked yet */
};

struct witnesses {
    const struct am *am;
    struct {
        struct witness *v;
        size_t n, cap;
    } all;                    /* an edge comes first, if one is asked */
    struct am_config *config; /* that edge's; NULL: it can't be read */
    struct str cut;           /* why it reaches no global node now; "": it does, or has none */
};

/* What they say together. */
struct testimony {
    struct json_object *lines;  /* newest first; each has the `node` that says it */
    struct json_object *alerts; /* labels by fingerprint */
};

/* Finds them by what the edge knows of its peers, and a global node of the others. Fails when there
 * is nobody to be asked at all. To be cleared, on success only. */
MUST_CHECK int witnesses_find(const struct cli_args *a, struct am *am, struct witnesses *ret,
                              struct err *err);
void witnesses_clear(struct witnesses *w);

/* Fails when none of them answers. To be cleared, whatever is returned. */
MUST_CHECK int witnesses_ask(struct witnesses *w, const struct history_wanted *q,
                             struct testimony *ret, struct err *err);
void testimony_clear(struct testimony *t);
