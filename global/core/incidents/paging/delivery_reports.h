/* Records the providers' delivery reports on the pages that they had accepted. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

/* A provider's report that a page was not delivered. */
struct undelivered {
    char incident[25]; /* ID of the incident, or of the digest that carried several pages. */
    char target[257], reason[65]; /* Target and reason of the step page. */
    char page[33];                /* The page's deduplication key. */
    char why[161];
    bool busy;
};

/* Records a report of an undelivered page, which either this node or another node has received. */
void undelivered_record(struct global *g, const struct undelivered *u, struct out *out);
/* `subject` is the ID of an incident or a digest. The other strings identify an incident's page. */
void delivered_report(struct global *g, struct str subject, struct str key, struct str target,
                      struct str reason, struct out *out);
/* Makes a user's next contact method due if an SMS gateway has not reported on a page in time. The
 * page does not count as failed, because the gateway may still deliver it. Returns when the next
 * report is due. */
int64_t missing_reports_review(struct global *g, struct incident *i, struct out *out);

/* R19: records the pages to locked users as undelivered, so that the escalation continues. */
void locked_pages_review(struct global *g, struct incident *i, struct out *out);
