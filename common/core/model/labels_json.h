/* Label sets as they stand in JSON. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"
#include "common/core/model/labels.h"

/* {"n1":"v1","n2":"v2"}: sorted, empty values too; the texts are lent by the object. */
MUST_CHECK int labels_read_json(struct json_object *o, struct arena *a, struct labels *ret,
                                struct err *err);
bool labels_read_view(const struct json_view *o, struct arena *a, struct labels *ret);
/* The same from a text, in the order in which they stand there; the texts lie in it, or in the
 * arena. False: not an object of texts. */
bool labels_read_text(struct json_reader *r, struct arena *a, struct labels *ret);
