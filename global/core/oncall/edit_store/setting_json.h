/* Describes a setting and its edit in API responses. */
#pragma once

#include "global/core/config/edit_overlay/overlay.h"

struct global;

/* Writes the member `member` with the author, time and state of the setting's edit, without its
 * value. Writes nothing if the setting has no edit. */
void edit_put_origin(struct json_writer *w, const char *member, const struct global_config *c,
                     struct edit_key key, struct arena *a);
/* Writes the members kind, name, setting, version, file and edit into an open object. `with_values`
 * adds value and file_value. */
void edit_put_setting(struct json_writer *w, const struct global *g, struct edit_key key,
                      bool with_values, struct arena *a);
