/* Lines of a global node's history about an incident, as sentences. Pure. */
#pragma once

#include "common/base/buf.h"

struct json_object;

/* "ann/sms paged (step) [4f1c2d3e DiskFull]". False: the line is about something else. */
bool history_add_incident(struct buf *b, struct json_object *line);
