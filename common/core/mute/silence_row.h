/* Encodes and decodes a silence as a database row. The key is the silence's ID, and the value is
 * JSON:
 *
 *     {"v":1,"id","sets":[[["=","name","value"],…],…],"starts_ms","ends_ms","updated_us",
 *      "expires_ms","created_by","comment","annotations":{},"unread":"hex"}
 *
 * The row contains the complete silence, so silence_set_merge can restore it. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/mute/silence.h"

/* Writes the silence's members into an open JSON object. */
void silence_row_write(struct json_writer *w, const struct silence *s);
void silence_row_add(struct buf *b, const struct silence *s);
/* Parses a row for passing to silence_set_merge. The strings point into `value` or the arena, and
 * the matchers are not compiled. */
MUST_CHECK int silence_row_parse(struct str value, struct arena *a, struct silence *ret,
                                 struct err *err);

/* These functions write and read only the matcher sets, as [[["=","name","value"],…],…].
 * silence_sets_write adds a member to an open JSON object. silence_sets_read parses a complete
 * object, copies the strings into the arena, and leaves *ret unchanged if the member is missing. */
void silence_sets_write(struct json_writer *w, const char *key, const struct matchers *sets,
                        size_t n);
MUST_CHECK int silence_sets_read(struct str object, const char *name, struct arena *a,
                                 struct matchers **ret, size_t *ret_n, struct err *err);
