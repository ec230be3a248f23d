/* The reason for a page. Its text is part of the page's key, of stored data and of webhooks, so the
 * text of a reason that only a later release knows is kept unchanged. */
#pragma once

#include "common/base/str.h"

#define REASON_TEXT_MAX 64

enum reason_kind {
    REASON_UNKNOWN,
    REASON_STEP,
    REASON_REOPENED,
    REASON_FIRED_AGAIN,
    REASON_ACK_ENDED,
    REASON_NEW_ALERTS,
    REASON_OWNER,
    REASON_SHIFT_CHANGE,
    REASON_URGENCY,
    REASON_SUPPORT_HOURS,
    REASON_SUPPRESSION_ENDED,
    REASON_SEVERITY,
    REASON_THRESHOLD,
    REASON_REQUEST,
};

struct reason {
    enum reason_kind kind;
    unsigned number;   /* Of the request, or of the run for new alerts. */
    unsigned reminder; /* The number of the user's earlier rules for the same receiver. */
    bool is_redial;    /* The page is the second call to a busy line. */
    /* KIND[:DETAIL][:redial…][:reminder:N], and the offsets of the last two parts. */
    char text[REASON_TEXT_MAX + 1];
    uint8_t redial_at, reminder_at;
};

struct reason reason_parse(struct str text);
struct reason reason_of(enum reason_kind kind);
struct reason reason_with_number(enum reason_kind kind, unsigned number);
struct reason reason_with_detail(enum reason_kind kind, const char *detail);
/* Return the reason of another page in the same series of notification rules. Reminder 0 is the
 * first page. */
struct reason reason_of_reminder(const struct reason *r, unsigned reminder);
struct reason reason_of_redial(const struct reason *r, unsigned integration, bool again);

bool reason_eq(const struct reason *a, const struct reason *b);
/* Returns whether the reason has this kind, and is neither a reminder nor a redial. */
bool reason_is(const struct reason *r, enum reason_kind kind);
/* Returns whether the page reports a higher severity or more sites. */
bool reason_is_growth(const struct reason *r);
/* Returns whether both pages belong to the same series of notification rules. */
bool reasons_share_rules(const struct reason *a, const struct reason *b);
bool reason_is_later_reminder(const struct reason *later, const struct reason *earlier);
