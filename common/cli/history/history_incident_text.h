/* Formats the events of an incident for display. The events come from a global node's history or
 * from an incident's timeline, which both store them as codes such as "told" or "ack_ended". */
#pragma once

#include "common/base/buf.h"

struct json_object;

/* Appends a sentence such as "ann/sms was paged (escalation step) [incident 4f1c2d3e: DiskFull]".
 * Returns false if the history line is about neither an incident nor a site. */
bool history_add_incident(struct buf *b, struct json_object *line);

/* Replaces the codes in the "what" and "text" fields of a timeline entry with readable text. */
void history_translate_timeline_entry(struct json_object *entry);
/* Appends the readable form of a page reason such as "ack_ended:reminder:1". An unknown reason is
 * appended unchanged. */
void history_add_page_reason(struct buf *b, struct str reason);
/* Returns a clause for a page reason that can follow "because". Returns NULL for an escalation
 * step, a responder, a page sent on standby or an unknown reason. */
const char *history_page_cause(struct str reason);
/* Appends a clause that says why a page may be a duplicate. It can follow "because". */
void history_add_page_duplicate_reason(struct buf *b, struct str cause);
