/* Shortens a text to one SMS, because gateways cut or split longer texts without an error. An SMS
 * has room for 160 septets of the GSM alphabet (3GPP TS 23.038), or for 70 UTF-16 code units. */
#pragma once

#include "common/base/arena.h"

#define SMS_SEPTETS_MAX 160
#define SMS_UNITS_MAX 70

struct sms_text {
    struct str text;
    bool is_unicode; /* The text has a character that is not in the GSM alphabet. */
};

/* Uses the encoding that keeps more of the text. A shortened text ends with "..". */
struct sms_text sms_fit(struct str text, struct arena *a);
/* Replaces typographic punctuation and emoji in a text that is too long for UTF-16, because one
 * such character would cost more than half of the SMS. */
struct str sms_simplify(struct str text, struct arena *a);
