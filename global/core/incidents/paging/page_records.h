/* Records each page when it is sent, and adds the result when the provider responds (rule R12).
 *
 * Each try has a Message fact, which is stored and replicated while the request is in flight, so
 * that every node can show the page and accept an answer to it. If no result ever arrives, the page
 * stays unconfirmed. Its recipient gets the follow-ups, but it does not count as accepted. */
#pragma once

#include "global/core/incidents/record/incident.h"

struct page;

/* Records the try that is being built. `key` is the key of the page or the ID of its digest. */
void page_record_try(struct global *g, struct page *p, struct str key);
/* Records the result of the page's last try, unless that try already has one. */
void page_record_result(struct global *g, struct page *p, enum message_result result);
/* Records that this node stops waiting for the result of a page that may have arrived. */
void page_record_unconfirmed(struct global *g, struct page *p, struct out *out);

/* Handles the pages whose sender has failed before it had their results. */
void page_records_review(struct global *g, struct incident *i, struct out *out);
/* Returns whether the target's latest page awaits a result, but already gets follow-ups. */
bool page_record_is_adopted(const struct incident *i, const char *target);
