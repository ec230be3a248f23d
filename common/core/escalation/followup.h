/* Decides which follow-up is due for a recipient that has been paged: acknowledged, replaced,
 * reassigned, resolved or reopened.
 *
 * Each tier describes the page and its incident in a struct followup_state, and calls followup_next
 * after every change. At most one follow-up is due at a time, and it depends only on the current
 * state, so a tier never has to queue a message that could become outdated. A closed page (see
 * notice_event_closes) gets no follow-up other than NOTICE_REOPENED. */
#pragma once

#include "common/core/model/notice.h"

/* The state of one page and its incident. Each *_mono_ms member is used only if the flag before it
 * is set. A time of 0 makes the follow-up due immediately. */
struct followup_state {
    /* The last follow-up that was sent, or NOTICE_PAGE if there was none. */
    enum notice_event last_sent;

    /* The page opened an alert in a service such as PagerDuty, and a later page has opened another
     * alert there. */
    bool replaced;
    /* The incident has a new owner that does not include the recipient. Always false at an edge,
     * because only the global tier knows owners. */
    bool reassigned;
    bool follows_to_end; /* The recipient gets the resolved notification even after a reassignment.
                          */

    bool resolved;
    int64_t resolved_mono_ms;
    bool forced;         /* A person resolved the incident, so it cannot reopen. */
    bool flapping;       /* The incident has already reopened once after a resolved notification. */
    bool wants_resolved; /* The recipient accepts resolved notifications. */
    int64_t reopen_window_ms;

    /* The incident is acknowledged, and this recipient should be notified of that. */
    bool acknowledged;
    int64_t acknowledged_mono_ms;

    /* The incident is firing again after the resolved notification, and the recipient will not get
     * a new page for it. */
    bool reopened;
    int64_t reopened_mono_ms;
};

struct followup {
    enum notice_event event; /* NOTICE_PAGE if no follow-up is due. due_mono_ms is then 0. */
    int64_t due_mono_ms;     /* May be in the past. */
};

struct followup followup_next(const struct followup_state *s);

/* Returns the value of last_sent after NOTICE_REOPENED has been sent. That notice already mentions
 * any acknowledgement, so most recipients need no separate one. A service such as PagerDuty
 * (`has_key`) opens a new alert for the notice, so it still needs NOTICE_ACKNOWLEDGED. */
enum notice_event followup_after_reopened(bool acknowledged, bool has_key);
