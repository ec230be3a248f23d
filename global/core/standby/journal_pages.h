/* Keeps the pages that edges sent on standby until they are added to a timeline. */
#pragma once

#include "common/base/base.h"

struct global;
struct json_object;
struct stream;

/* The pages of a record that this edge has brought. */
void standby_keep_pages(struct global *g, const struct stream *s, struct json_object *record);
