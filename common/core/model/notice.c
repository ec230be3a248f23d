#include "common/core/model/notice.h"

const char *notice_event_name(enum notice_event event)
{
    static const char *const names[] = {
        [NOTICE_PAGE] = "page",         [NOTICE_ACKNOWLEDGED] = "acknowledged",
        [NOTICE_REPLACED] = "replaced", [NOTICE_REASSIGNED] = "reassigned",
        [NOTICE_RESOLVED] = "resolved", [NOTICE_REOPENED] = "reopened"};

    return names[event];
}

struct str notice_full_title(struct arena *a, struct str title, struct str detail)
{
    return detail.n > 0 ? arena_fmt(a, STR_FMT " (" STR_FMT ")", STR_ARG(title), STR_ARG(detail))
                        : title;
}
