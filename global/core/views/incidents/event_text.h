/* Translates the codes in an incident's events, such as "told" or "ack_ended", into readable text.
 * `what` is the type of an event in the history or in a timeline. An unknown type is unchanged. */
#pragma once

#include "common/base/buf.h"

/* These two functions give the cells of an event in a table. */
struct str event_label(struct str what);
void event_add_details(struct buf *b, struct str what, struct str text);
/* Appends a sentence such as "ann/sms was paged (escalation step)". */
void event_add_sentence(struct buf *b, struct str what, struct str who, struct str text);

/* Appends the readable form of a page reason such as "ack_ended:reminder:1". An unknown reason is
 * appended unchanged. */
void history_add_page_reason(struct buf *b, struct str reason);
/* Returns a clause for a page reason that can follow "because". Returns NULL for an escalation
 * step, a responder, a page sent on standby or an unknown reason. */
const char *history_page_cause(struct str reason);
/* Appends a clause that says why a page may be a duplicate. It can follow "because". */
void history_add_page_duplicate_reason(struct buf *b, struct str cause);
