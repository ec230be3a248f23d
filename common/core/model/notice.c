#include "common/core/model/notice.h"

const char *notice_event_name(enum notice_event event)
{
    static const char *const names[] = {
        [NOTICE_PAGE] = "page",         [NOTICE_ACKNOWLEDGED] = "acknowledged",
        [NOTICE_REPLACED] = "replaced", [NOTICE_REASSIGNED] = "reassigned",
        [NOTICE_RESOLVED] = "resolved", [NOTICE_REOPENED] = "reopened"};

    return names[event];
}
