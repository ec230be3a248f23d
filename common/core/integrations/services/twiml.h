/* TwiML: what Twilio is to do in a call (https://www.twilio.com/docs/voice/twiml). Texts of users
 * stay texts: markup is escaped, and what XML cannot hold is a blank. */
#pragma once

#include "common/base/buf.h"

struct twiml_voice {
    struct str language, name; /* "": Twilio's own */
};

/* Of texts and of values in quotation marks. */
void twiml_add_text(struct buf *b, struct str text);
/* Speaks it so many times. */
void twiml_add_say(struct buf *b, const struct twiml_voice *v, unsigned times, struct str text);
