/* Tracks which pages of an incident reached their recipient. A provider can accept a page and
 * report later that it was not delivered, so an accepted page counts as delivered only until such a
 * report arrives.
 *
 * The report can arrive at any node, before or after the acceptance, and even after the page's step
 * has ended. Both facts are therefore kept in one record per page, which is stored and mirrored
 * with the incident. Facts are only ever added to a record, so all nodes agree regardless of the
 * order of arrival. Pages to receivers that never send delivery reports need no record, because one
 * flag per round is enough for them.
 *
 * A delivery is outdated if an older release continued its round after the resolved notification,
 * or if its recipient has gone off call. An outdated delivery does not compensate for a later page
 * that fails. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

#define DELIVERIES_MAX 128 /* Limit per incident. The oldest record is dropped first. */

struct deliveries;
struct global;
struct incident;
struct mark;
struct page;

void deliveries_clear(struct deliveries *t);

void deliveries_accept(const struct global *g, struct incident *i, const struct page *p);
void deliveries_fail(struct incident *i, struct str page_key, struct str target, struct str reason,
                     bool busy);
void deliveries_confirm(struct incident *i, struct str page_key, struct str target,
                        struct str reason);

/* Returns whether the mark's page was rejected, or was accepted and then reported as
 * undelivered. */
bool mark_reached_nobody(const struct incident *i, const struct mark *m);
/* Returns whether the mark's page was accepted but no longer counts, because the resolved
 * notification was sent after it or its recipient has gone off call. */
bool mark_is_outdated(const struct global *g, const struct incident *i, const struct mark *m);
/* Returns whether the target was paged in this lap and all those pages were reported as
 * undelivered. Outdated deliveries are ignored. */
bool deliveries_target_failed(const struct incident *i, struct str target);
/* Returns whether pages were sent to this integration of the target and all of them were reported
 * as undelivered. Outdated deliveries are ignored. */
bool deliveries_integration_failed(const struct incident *i, const char *target,
                                   size_t integration);
/* Returns whether the provider has reported the outcome of the incident's latest page to the same
 * recipient and integration as `p`. */
bool deliveries_latest_has_ended(const struct global *g, const struct page *p);
/* Returns whether any page in the policy's current round has reached its recipient. */
bool deliveries_round_reached(const struct incident *i);
/* Works like deliveries_round_reached, but ignores outdated deliveries. */
bool deliveries_round_still_reached(const struct global *g, const struct incident *i);
/* Returns whether the running policy includes the target, based on who is on call now. */
bool target_is_in_policy(const struct global *g, const struct incident *i, struct str target);

/* Adds the JSON fields `reached`, `round_reopened` and `deliveries` to an incident's database row
 * or mirror. */
void deliveries_write(struct json_writer *w, const struct incident *i, bool with_records);
/* Parses the fields that deliveries_write adds, and skips malformed records. Call it after the rest
 * of the incident has been read. */
void deliveries_read(const struct json_view *o, struct incident *i);
/* Merges the delivery records from another node's copy of the incident. Call it after the
 * escalation position has been merged. Returns true if anything changed. */
bool deliveries_merge(struct incident *i, const struct incident *other);
