/* Decides what an edge's report of a firing alert still means when that edge cannot confirm it.
 * Stale data never outweighs newer data, and never holds a page back indefinitely.
 *
 * A report is stale if its edge is disconnected, or only has a peer's copy of the alert. A stale
 * report holds its incident open while nothing newer is known. It is released (REPORT_RELEASED) if:
 *   - another edge of the group has explicitly resolved the same firing,
 *   - another global node has received the report and knows that it has ended, or
 *   - its edge is silent, and the alert has since expired at a peer or is unknown to the edge's
 *     replacement.
 * An edge that returns has 70 seconds to receive the resolves that it has missed, or
 * REPORT_CATCH_UP_MS if it was silent. After that, its report counts again (REPORT_HELD).
 *
 * For the suppression of a disconnected edge's alert, the newest report of the group counts. A
 * silence or time interval ends at its end time, and an inhibition after UNCONFIRMED_INHIBITION_MS.
 */
#pragma once

#include "common/base/str.h"

struct global;
struct report;
struct report_state;
struct out;
struct site;
struct stream;

/* Returns whether the report holds its incident open after a new row. `continues` is false if the
 * row begins a new firing. */
bool report_accept(const struct global *g, struct report *report, bool continues);
/* Records whether another edge has already resolved the report's firing. */
void report_find_resolve(const struct global *g, struct report *report);
/* Applies a row of the report's edge to the reports of the same alert from the other edges of its
 * group. */
void reports_compare(struct global *g, const struct report *report, const struct report_state *row,
                     struct out *out);
/* Records that the report's firing has ended according to another edge or global node. */
void report_ended_elsewhere(struct global *g, struct report *report, int64_t wall_ms,
                            struct out *out);
/* Returns when an inhibition ends that depends on the stream, or TIME_NEVER if it is connected. */
int64_t reports_inhibit_until_mono(const struct global *g, const struct stream *s);
/* M10: a node that was away cannot have seen an edge disconnect. If the edge has only just started,
 * it therefore counts as returning. `up_ms` is negative if the uptime is unknown. */
void reports_note_uptime(struct global *g, struct stream *s, int64_t up_ms, struct out *out);
void reports_review_stream(struct global *g, struct stream *s, struct out *out);
/* Reviews the site's streams that are disconnected or have just caught up. Call it when the
 * state of one of its streams has changed. */
void reports_review_site(struct global *g, struct site *site, struct out *out);
