/* Records the providers' reports on the pages that they had accepted. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

/* A provider's report that a page was not delivered. */
struct undelivered {
    char incident[25]; /* ID of the incident, or of the digest that carried several pages. */
    char target[257], reason[65]; /* Target and reason of the page's mark. */
    char page[33];                /* The page's deduplication key. */
    char why[161];
    bool rang; /* The call was placed. Only older releases read this field. */
    bool busy;
};

/* Records a report of an undelivered page, which either this node or another node has received. */
void undelivered_record(struct global *g, const struct undelivered *u, struct out *out);
void delivered_record(struct global *g, struct incident *i, struct str key, struct str target,
                      struct str reason);
