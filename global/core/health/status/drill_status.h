/* Reads the member "drill" of an edge's probe report. An argument is NULL if there is none. */
#pragma once

#include "common/base/json/json_fields.h"

bool drill_status_is_later(const struct json_view *x, const struct json_view *y);
/* Copies only the known members, and limits their length. */
void drill_status_copy(const struct json_view *drill, struct json_writer *w);
