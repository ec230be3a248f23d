/* Reads label sets from json-c objects. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/model/labels.h"

/* Reads {"n1":"v1","n2":"v2"} into a sorted set, keeping empty values. The strings are borrowed
 * from `o`. Returns false if a value is not a string. */
MUST_CHECK bool labels_read_json(struct json_object *o, struct arena *a, struct labels *ret);
