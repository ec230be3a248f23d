#include "common/core/model/notice_topic.h"

#include <assert.h>

static const struct str reasons[] = {
    [NOTICE_TEST] = STR_INIT("test"),
    [USER_NOTICE_SILENCE] = STR_INIT("silence"),
    [USER_NOTICE_EDIT] = STR_INIT("edit"),
    [USER_NOTICE_ON_CALL] = STR_INIT("on call"),
    [USER_NOTICE_NO_ANSWER] = STR_INIT("no answer"),
    [USER_NOTICE_STANDBY] = STR_INIT("standby acknowledgement"),
    [USER_NOTICE_UPDATE] = STR_INIT("update"),
};

static_assert(ARRAY_SIZE(reasons) == NOTICE_TOPICS, "every topic needs a reason");

struct str notice_topic_reason(enum notice_topic topic)
{
    return reasons[topic];
}

bool notice_reason_is_topic(struct str reason)
{
    for (size_t i = 0; i < NOTICE_TOPICS; i++) {
        if (str_eq(reason, reasons[i]))
            return true;
    }
    return false;
}
