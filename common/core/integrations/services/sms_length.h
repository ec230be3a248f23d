/* Shortens a text to one SMS, because gateways cut or split longer texts without an error. An SMS
 * has room for 160 septets of the GSM alphabet (3GPP TS 23.038), or for 70 UTF-16 code units. */
#pragma once

#include "common/base/arena.h"

#define SMS_SEPTETS_MAX 160
#define SMS_UNITS_MAX 70

/* The ending of the default text of a page, and what replaces it as the text grows. A copy of a
 * page is recognized by these endings, so they must be something that no one types. */
#define SMS_INSTRUCTION " Reply with the code to acknowledge."
#define SMS_SHORT_INSTRUCTION " Reply with the code."
#define SMS_OMISSION "(..)"

struct sms_text {
    struct str text;
    bool is_unicode; /* The text has a character that is not in the GSM alphabet. */
    bool is_cut;     /* More than accents, typography and the instruction was lost. */
};

/* Until the text fits, this simplifies accents, punctuation and emoji, shortens the instruction,
 * drops it, transliterates Cyrillic that would be lost, and finally cuts the end. */
struct sms_text sms_fit(struct str text, struct arena *a);
