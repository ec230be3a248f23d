/* Formats the events of an incident for display. The events come from a global node's history or
 * from an incident's timeline, which both store them as codes such as "told" or "ack_ended". */
#pragma once

#include "global/core/views/incidents/event_text.h"

struct json_object;

/* Appends a sentence such as "ann/sms was paged (escalation step) [incident 4f1c2d3e: DiskFull]".
 * Returns false if the history line is about neither an incident nor a site. */
bool history_add_incident(struct buf *b, struct json_object *line);

/* Replaces the codes in the "what" and "text" fields of a timeline entry with readable text. */
void history_translate_timeline_entry(struct json_object *entry);
