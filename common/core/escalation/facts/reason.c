#include "common/core/escalation/facts/reason.h"

#include <stdio.h>

#define REDIAL ":redial"
#define REMINDER ":reminder:"

static const char *const names[] = {
    [REASON_UNKNOWN] = "",
    [REASON_STEP] = "step",
    [REASON_REOPENED] = "reopened",
    [REASON_FIRED_AGAIN] = "firing_again",
    [REASON_ACK_ENDED] = "ack_ended",
    [REASON_NEW_ALERTS] = "new_alerts",
    [REASON_OWNER] = "owner",
    [REASON_SHIFT_CHANGE] = "shift_change",
    [REASON_URGENCY] = "urgency",
    [REASON_SUPPORT_HOURS] = "support_hours",
    [REASON_SUPPRESSION_ENDED] = "suppression_ended",
    [REASON_SEVERITY] = "severity",
    [REASON_THRESHOLD] = "threshold",
    [REASON_REQUEST] = "responder",
};

static unsigned number_in(struct str text)
{
    uint64_t n = 0;

    return str_to_u64(text, &n) && n <= UINT32_MAX ? (unsigned)n : 0;
}

static uint8_t offset_of(const char *part, const char *text, size_t limit)
{
    const char *at = strstr(text, part);

    return (uint8_t)(at != NULL && at < text + limit ? (size_t)(at - text) : limit);
}

struct reason reason_parse(struct str text)
{
    struct reason r = {.kind = REASON_UNKNOWN};
    struct str name;

    str_copy(r.text, sizeof(r.text), text);
    text = str_from(r.text);
    name = str_sub(text, 0, str_find_char(text, ':'));
    for (size_t n = 1; n < ARRAY_SIZE(names) && r.kind == REASON_UNKNOWN; n++)
        r.kind = str_eq_c(name, names[n]) ? (enum reason_kind)n : REASON_UNKNOWN;
    r.reminder_at = offset_of(REMINDER, r.text, text.n);
    r.redial_at = offset_of(REDIAL, r.text, r.reminder_at);
    r.is_redial = r.redial_at < r.reminder_at;
    r.number = number_in(str_sub(text, name.n + 1, r.redial_at));
    r.reminder = number_in(str_sub(text, r.reminder_at + strlen(REMINDER), text.n));
    return r;
}

struct reason reason_of(enum reason_kind kind)
{
    return reason_parse(str_from(names[kind]));
}

struct reason reason_with_detail(enum reason_kind kind, const char *detail)
{
    char text[REASON_TEXT_MAX + 1];

    (void)snprintf(text, sizeof(text), "%s:%s", names[kind], detail);
    return reason_parse(str_from(text));
}

struct reason reason_with_number(enum reason_kind kind, unsigned number)
{
    char detail[16];

    (void)snprintf(detail, sizeof(detail), "%u", number);
    return reason_with_detail(kind, detail);
}

struct reason reason_of_reminder(const struct reason *r, unsigned reminder)
{
    char text[REASON_TEXT_MAX + 1];

    if (reminder == 0)
        return reason_parse((struct str){r->text, r->redial_at});
    (void)snprintf(text, sizeof(text), "%.*s" REMINDER "%u", r->redial_at, r->text, reminder);
    return reason_parse(str_from(text));
}

/* The redial comes before the reminder's number, so that a later reminder does not replace it. */
struct reason reason_of_redial(const struct reason *r, unsigned integration, bool again)
{
    char text[REASON_TEXT_MAX + 1], index[16] = "";

    if (integration > 0)
        (void)snprintf(index, sizeof(index), ":%u", integration);
    (void)snprintf(text, sizeof(text), "%.*s" REDIAL "%s%s%s", r->redial_at, r->text, index,
                   again ? ":again" : "", r->text + r->reminder_at);
    return reason_parse(str_from(text));
}

bool reason_eq(const struct reason *a, const struct reason *b)
{
    return strcmp(a->text, b->text) == 0;
}

bool reason_is(const struct reason *r, enum reason_kind kind)
{
    return r->kind == kind && r->reminder == 0 && !r->is_redial;
}

bool reason_is_growth(const struct reason *r)
{
    return r->kind == REASON_SEVERITY || r->kind == REASON_THRESHOLD;
}

bool reasons_share_rules(const struct reason *a, const struct reason *b)
{
    return a->redial_at == b->redial_at && memcmp(a->text, b->text, a->redial_at) == 0;
}

bool reason_is_later_reminder(const struct reason *later, const struct reason *earlier)
{
    return later->reminder > earlier->reminder && later->reminder_at == earlier->reminder_at &&
           memcmp(later->text, earlier->text, later->reminder_at) == 0;
}
