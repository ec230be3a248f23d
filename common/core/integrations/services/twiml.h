/* Writes TwiML, the XML instructions for a Twilio call (https://www.twilio.com/docs/voice/twiml).
 * Markup in user-supplied text is escaped, and characters that XML does not allow are replaced with
 * spaces. */
#pragma once

#include "common/base/buf.h"

struct twiml_voice {
    struct str language, name; /* If empty, Twilio's default is used. */
};

/* Appends `text`, escaped for use as element content or as a double-quoted attribute value. */
void twiml_add_text(struct buf *b, struct str text);
/* Returns the start of `text` that has at most `max` bytes after escaping. */
struct str twiml_truncate(struct str text, size_t max);
/* Appends a <Say> element that speaks `text` the given number of times. */
void twiml_add_say(struct buf *b, const struct twiml_voice *v, unsigned times, struct str text);
