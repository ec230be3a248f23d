/* Records the End facts of an incident, and derives what they mean for its answers and messages.
 *
 * The gaps of an incident are numbered, and each answer and message records how many preceded it.
 * An acknowledgement from before a gap lasts for one more reopen_window (R6). If the resolved
 * notification was due during the gap, all earlier firings have ended (M1), and so has the
 * acknowledgement. Neither rule ends a snooze, or applies with `ack_covers: incident`. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Records a gap, unless another node has done so. `notified` means that it ended the firings. */
void ends_record(struct global *g, struct incident *i, const struct incident_gap *gap,
                 bool notified, struct out *out);
/* Returns whether the report is firing, and its last episode has kept the incident open (M9). */
bool report_rules_out_gap(const struct report *report);
/* Returns whether a node has recorded the gap before the report's last episode. */
bool ends_include(const struct incident *i, const struct report *report);
/* M1: if the facts from other nodes concern only episodes before the one for which this node opened
 * the incident, opens the gap in between. */
void ends_find_earlier(struct incident *i);
/* M10: a node that catches up receives the sites' backlogs and the mirrors in any order. These
 * functions apply the last gap that another node has recorded to the rows from before its end. */
bool ends_follow_resolve(const struct incident *i, const struct report *report);
void ends_apply_to_report(const struct incident *i, struct report *report);
void ends_apply_to_reports(struct global *g, struct incident *i, struct out *out);
/* Marks the acknowledgements as outlived or lapsed. Returns whether any has changed. */
bool ends_apply_to_acks(struct incident *i);

/* Returns whether the firings that the message named have all ended. */
bool message_has_ended(const struct incident *i, const struct message_fact *m);
/* Returns whether the incident's acks will end unless a user acknowledges it again. */
bool acks_need_renewal(const struct incident *i);
/* Returns whether the acks end immediately, because all of them have lapsed. */
bool acks_have_lapsed(const struct incident *i);
/* Returns whether a gap has ended the acks, but no node with paging duty has recorded it yet. */
bool acks_are_about_to_lapse(const struct incident *i);
