/* Parses the text message that a person sends in reply to a page. */
#pragma once

#include "common/base/arena.h"

/* Returns whether the text is an acknowledgement, such as "1", "Ack, on it", "ok", "ack 4f1c0a9b"
 * or "4f1c0a9b". Only the first line is read, because a signature may follow. Sets *ret_id to the
 * incident ID in lowercase, or to "" if the text has no ID. */
bool sms_reply_is_ack(struct str text, struct arena *a, struct str *ret_id);
