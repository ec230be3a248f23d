/* Converts text to the GSM alphabet (3GPP TS 23.038). One character outside this alphabet switches
 * a whole text message to UTF-16, which costs more than half of its room. */
#pragma once

#include "common/base/arena.h"

bool sms_is_gsm(struct str text);
/* Returns whether more than one character is outside the alphabet. A single character is not worth
 * the room that UTF-16 costs. */
bool sms_needs_unicode(struct str text);

/* These functions return how many bytes of the text fit in `room` septets or UTF-16 code units. */
size_t sms_gsm_prefix(struct str text, size_t room);
size_t sms_unicode_prefix(struct str text, size_t room);

/* Replaces accents, typography and emoji, but keeps other scripts. */
struct str sms_simplify(struct str text, struct arena *a);
/* Writes Cyrillic in Latin letters. */
struct str sms_transliterate(struct str text, struct arena *a);
/* Replaces each phrase in another script with one question mark. */
struct str sms_mask_unicode(struct str text, struct arena *a);
