/* Reads the sites from the response to GET /api/v1/sites. */
#pragma once

#include "common/base/base.h"

struct json_object;

/* Returns a new array of the sites with edges, followed by those without. Each site that a hub
 * reports for gets the member "hub", which is the text of a table cell. */
struct json_object *site_list_of(struct json_object *response);
bool site_list_has_hub(struct json_object *sites);
