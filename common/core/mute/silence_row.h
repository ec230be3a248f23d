/* A silence as a row of the store: key = its id, value = JSON.
 *
 *     {"v":1,"id","sets":[[["=","name","value"],…],…],"starts_ms","ends_ms","updated_us",
 *      "expires_ms","created_by","comment","annotations":{},"unread":"hex"}
 *
 * All of the silence, so that it is restored by silence_set_merge. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/mute/silence.h"

void silence_row_write(struct json_writer *w, const struct silence *s); /* into an open object */
void silence_row_add(struct buf *b, const struct silence *s);
/* Texts lie in the value, or in the arena; the matchers are not compiled yet, as silence_set_merge
 * wants them. */
MUST_CHECK int silence_row_parse(struct str value, struct arena *a, struct silence *ret,
                                 struct err *err);

/* Its matcher sets alone, [[["=","name","value"],…],…], into an open object and out of a whole one;
 * the texts are copied. What is not there leaves *ret as it was. */
void silence_sets_write(struct json_writer *w, const char *key, const struct matchers *sets,
                        size_t n);
MUST_CHECK int silence_sets_read(struct str object, const char *name, struct arena *a,
                                 struct matchers **ret, size_t *ret_n, struct err *err);
