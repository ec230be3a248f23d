/* Reads the text message that a person sends in reply to a page. */
#pragma once

#include "common/base/arena.h"

/* True if the text acknowledges, as "1", "Ack, on it", "ok", "ack 4f1c0a9b" and "4f1c0a9b" do. Only
 * the first line counts, because a signature may follow. *ret_id is the incident ID in lower case,
 * or "" if the text names none. */
bool phone_text_is_ack(struct str text, struct arena *a, struct str *ret_id);
