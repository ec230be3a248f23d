/* Which pages of an incident reached their recipient. A provider can accept a page and report
 * later that it was not delivered, so an accepted page counts only until such a report arrives.
 *
 * The report can arrive at any node, before or after the acceptance, and after the page's step has
 * ended. Both facts are therefore kept in one record per page, which is stored and mirrored with
 * the incident. Records only gain facts, so all nodes agree whatever the order of arrival. Pages to
 * receivers that never report need no record: one flag per round is enough for them.
 *
 * A delivery is outdated if the resolved notification has followed it, or if its recipient has gone
 * off call. It then cannot make up for a later page that fails. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"

#define DELIVERIES_MAX 128 /* per incident; the oldest record is dropped first */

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
/* Call it when the incident fires again after its resolved notification. */
void deliveries_outdate(struct incident *i);

/* True if the mark's page was rejected, or was accepted and then reported as not delivered. */
bool mark_reached_nobody(const struct incident *i, const struct mark *m);
/* True if the mark's page was accepted, but the delivery is outdated. */
bool mark_is_outdated(const struct global *g, const struct incident *i, const struct mark *m);
/* True if the target was paged in this lap, and all those pages were reported as not delivered. */
bool deliveries_target_failed(const struct incident *i, struct str target);
/* True if pages went to this entry of the target, and all were reported as not delivered. */
bool deliveries_entry_failed(const struct incident *i, const char *target, size_t integration);
/* True if a page of the policy's current round has reached its recipient. */
bool deliveries_round_reached(const struct incident *i);
/* The same, without outdated deliveries. */
bool deliveries_round_still_reached(const struct global *g, const struct incident *i);
/* True if the policy that is running names the target, given who is on call now. */
bool target_is_in_policy(const struct global *g, const struct incident *i, struct str target);

/* Adds `reached`, `round_reopened` and `deliveries` to an incident's row or mirror. */
void deliveries_write(struct json_writer *w, const struct incident *i, bool with_records);
/* Call it after the rest of the incident has been read. Malformed records are skipped. */
void deliveries_read(const struct json_view *o, struct incident *i);
/* Merges another node's view, after its position has been merged. Returns true on any change. */
bool deliveries_merge(struct incident *i, const struct incident *other);
