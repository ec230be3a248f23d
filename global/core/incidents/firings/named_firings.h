/* Records which firings each message names (rule M3), and finds the firings that no page has named
 * (rule M2). */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Records a message that is sent now, and that lists or counts all firing alerts. Returns its
 * clock. `awaited` is NULL if the message's result will not be recorded. */
uint64_t named_record_message(const struct global *g, struct incident *i, const char *recipient,
                              struct str key, const struct awaited_result *awaited,
                              uint64_t retry_series);
/* Records a digest that only reminds the recipient of their last page, and so names the same
 * firings. */
void named_record_reminder(const struct global *g, struct incident *i, const char *recipient,
                           struct str key);
/* Records that one of the incident's messages has certainly not arrived. */
void named_record_failure(const struct global *g, struct incident *i, const struct message_fact *m);
/* Records a provider's report that the page or digest with this key was not delivered. */
void named_record_undelivered(const struct global *g, struct incident *i, const char *key);
/* Adds to `ret` every firing that this node has received or knows from a page of another node. */
void named_add_known(const struct global *g, const struct incident *i, struct firing_set *ret);

/* Handles a change of a report that holds its incident open. */
void named_note_report(struct global *g, struct incident *i, struct report *report);
/* Resets `unnamed_since_mono_ms` unless an unanswered, unsuppressed firing has not been named. */
void named_review(const struct global *g, struct incident *i);
/* Returns whether no page has named any of the unanswered, unsuppressed firings. */
bool named_all_are_new(const struct global *g, const struct incident *i);
/* Returns whether a step or an ack of the incident has included the report's last episode. */
bool incident_has_paged_or_acked(const struct incident *i, const struct report *report);
/* Returns whether a message has listed the report's last episode, instead of only counting it. */
bool named_lists_episode(const struct incident *i, const struct report *report);
/* Returns whether a page has named the report's firing. */
bool named_includes(const struct global *g, const struct incident *i, const struct report *report);
/* Returns whether the report's firing is unanswered and unsuppressed, and no page has named it. */
bool named_awaits_page(const struct global *g, const struct incident *i,
                       const struct report *report);
/* Returns an unanswered, unsuppressed firing that a page has named, or NULL. It tries the
 * incident's `named_report` first. */
const struct report *named_find_unanswered(const struct global *g, const struct incident *i);
