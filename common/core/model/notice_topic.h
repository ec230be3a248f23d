/* The topics of tocsin's messages that are neither pages nor follow-ups. Such a notice has one
 * alert, whose `summary` annotation is the text and whose generator URL is the view to open. */
#pragma once

#include "common/base/str.h"

enum notice_topic {
    NOTICE_TEST, /* A test page, a drill, or the code for a new contact. */
    USER_NOTICE_SILENCE,
    USER_NOTICE_EDIT,
    USER_NOTICE_ON_CALL,
    USER_NOTICE_NO_ANSWER,
    USER_NOTICE_STANDBY,
    USER_NOTICE_UPDATE,
    NOTICE_TOPICS
};

/* Returns the value of notice.reason, which templates and webhooks see. */
struct str notice_topic_reason(enum notice_topic topic);
bool notice_reason_is_topic(struct str reason);
