/* Parses the text message that a person sends in reply to a page. */
#pragma once

#include "common/base/arena.h"

/* Returns whether the text is an acknowledgement, such as "1", "Ack, on it", "ok", "ack 4f1c0a9b"
 * or "4f1c0a9b". Only the first line is read, because a signature may follow. Sets *ret_id to the
 * incident ID in lowercase or to a digest's reply code, or to "" if the text has neither. */
bool sms_reply_is_ack(struct str text, struct arena *a, struct str *ret_id);
/* Returns whether the text has a word such as "1", "ack" or "snooze". Unlike "ok thanks", no one
 * sends these in response to a notice. */
bool sms_reply_has_command(struct str text);
/* Returns whether the word is a reply code, which is shorter than any incident ID. */
bool sms_reply_is_code(struct str word, unsigned *ret);

struct sms_snooze {
    bool valid;             /* The reply has exactly one duration or time, and no unknown words. */
    int64_t duration_ms;    /* -1 if the reply has no duration. */
    int64_t time_of_day_ms; /* Time since midnight, or -1 if the reply has no time. */
    struct str id;          /* The incident ID in lowercase, or "". */
};

/* Returns whether the text asks for a snooze, such as "snooze 2h", "Snooze for 30 min", "snooze
 * until 9:00" or "snooze 4f1c0a9b 1d". Call it before sms_reply_is_ack, which accepts "ack, snooze
 * 2h" as a plain acknowledgement. */
bool sms_reply_is_snooze(struct str text, struct arena *a, struct sms_snooze *ret);

/* A reply through a gateway, which names its message with a code such as "FRA48271936". */
struct sms_coded_reply {
    struct str prefix, digits; /* Both are "" if the reply has no code. */
    enum { SMS_VERB_UNCLEAR, SMS_VERB_ACK, SMS_VERB_SNOOZE } verb;
    struct sms_snooze snooze;
};

/* Finds the code anywhere in the first line, and parses the other words like any reply. A comment
 * is allowed only if the command precedes the code, so that a copy of a page is no answer. */
struct sms_coded_reply sms_reply_parse_coded(struct str text, struct arena *a);
