/* Formats the incident lines of a global node's history as sentences. */
#pragma once

#include "common/base/buf.h"

struct json_object;

/* Appends a sentence such as "ann/sms paged (step) [4f1c2d3e DiskFull]". Returns false if the line
 * is about neither an incident nor a site. */
bool history_add_incident(struct buf *b, struct json_object *line);
