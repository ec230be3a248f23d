#include "global/core/views/incidents/event_text.h"

#include "common/base/text/search.h"

/* ---- Reasons and causes ---- */

/* PAGE_REASONS in common/web/history/history.js has the same texts as the next two tables. */

/* Reasons whose text can follow "because". */
static const char *const page_causes[][2] = {
    {"ack_ended", "the acknowledgement or snooze ended"},
    {"shift_change", "the on-call shift changed"},
    {"owner", "the owning team changed"},
    {"given", "the incident was reassigned"},
    {"new_alerts", "new alerts fired after the acknowledgement"},
    {"reopened", "the incident was reopened"},
    {"firing_again", "the incident was resolved but is firing again"},
    {"urgency", "the urgency was raised"},
    {"support_hours", "support hours began"},
    {"suppression_ended", "a silence or inhibition ended"},
    {"severity", "the severity increased"},
    {"threshold", "the incident spread to more sites"},
};

static const char *const other_page_reasons[][2] = {
    {"step", "escalation step"},
    {"responder", "asked to respond"},
    {"standby", "sent on standby"},
};

static const char *const duplicate_causes[][2] = {
    {"ambiguous_send", "the result of an earlier attempt is unknown"},
    {"restart", "the global node crashed and may have already sent it"},
    {"takeover", "another global node may have sent it before a failover"},
    {"site_silent", "the site was unreachable and its edges may also have paged"},
    {"dc_split", "two global nodes may have been paging at the same time"},
};

static const char *const followup_events[][2] = {
    {"acknowledged", "the incident was acknowledged"},
    {"reassigned", "the incident was reassigned"},
    {"resolved", "the incident was resolved"},
    {"reopened", "the incident was reopened"},
    {"replaced", "the page was replaced"},
};

#define TRANSLATE(table, code) translate(table, ARRAY_SIZE(table), code)

/* Returns the text for the code, or NULL if the code is unknown. */
static const char *translate(const char *const table[][2], size_t n, struct str code)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq_c(code, table[i][0]))
            return table[i][1];
    }
    return NULL;
}

/* Returns the text up to the first colon or comma. */
static struct str leading_code(struct str text)
{
    text = str_sub(text, 0, str_find_char(text, ','));
    return str_sub(text, 0, str_find_char(text, ':'));
}

/* Returns the position after the last `c`, or 0 if there is none. */
static size_t after_last(struct str text, char c)
{
    size_t n = text.n;

    while (n > 0 && text.p[n - 1] != c)
        n--;
    return n;
}

void history_add_page_duplicate_reason(struct buf *b, struct str cause)
{
    const char *reason = TRANSLATE(duplicate_causes, cause);

    if (reason != NULL)
        buf_add_str(b, str_from(reason));
    else
        buf_add_fmt(b, "another node may have sent it (" STR_FMT ")", STR_ARG(cause));
}

/* Appends the text. If its last comma-separated part ends with the code of a duplicate cause, that
 * part is replaced with an explanation. */
static void add_with_duplicate_cause(struct buf *b, struct str text)
{
    const char *reason = TRANSLATE(duplicate_causes, str_sub(text, after_last(text, ' '), text.n));
    size_t part = after_last(text, ',');

    if (reason != NULL && part > 0)
        buf_add_fmt(b, STR_FMT "; may be a duplicate because %s",
                    STR_ARG(str_sub(text, 0, part - 1)), reason);
    else
        buf_add_str(b, text);
}

const char *history_page_cause(struct str reason)
{
    return TRANSLATE(page_causes, leading_code(reason));
}

void history_add_page_reason(struct buf *b, struct str reason)
{
    struct str code = str_sub(reason, 0, str_find_char(reason, ','));
    const char *text = history_page_cause(code);

    if (text == NULL)
        text = TRANSLATE(other_page_reasons, leading_code(code));
    if (text == NULL) {
        add_with_duplicate_cause(b, reason);
        return;
    }
    buf_add_str(b, str_from(text));
    if (str_contains(code, STR(":reminder:")))
        buf_add_str(b, STR(", reminder"));
    if (str_contains(code, STR(":redial")))
        buf_add_str(b, STR(", second call after a busy signal"));
    add_with_duplicate_cause(b, str_sub(reason, code.n, reason.n));
}

/* The text of a failed page is the receiver's error, unless an edge sent the page on standby. */
static void add_page_error(struct buf *b, struct str text)
{
    if (str_starts(text, STR("standby, ")))
        history_add_page_reason(b, text);
    else
        buf_add_str(b, text);
}

static void add_followup(struct buf *b, struct str text)
{
    struct str code = leading_code(text);
    const char *event = TRANSLATE(followup_events, code);

    buf_add_str(b, event != NULL ? str_from(event) : code);
    add_with_duplicate_cause(b, str_sub(text, code.n, text.n));
}

static void add_site_count(struct buf *b, struct str count)
{
    buf_add_fmt(b, STR_FMT " sites", STR_ARG(count));
}

/* ---- Events ---- */

static const struct event_kind {
    const char *what;  /* Name in the history. The timeline has spaces instead of underscores. */
    const char *label; /* Name in a table. */
    /* The parts of the sentence before and after the recipient, site, team or user. If `after` is
     * NULL, the user is optional and follows "by". */
    const char *before, *after;
    /* Joins the sentence and the event's text. If NULL, the text is shown in parentheses. */
    const char *joiner;
    /* Translates the event's text. If NULL, the text is shown unchanged. */
    void (*add_text)(struct buf *b, struct str text);
} kinds[] = {
    {"opened", "opened", "the incident was opened"},
    {"reopened", "reopened", "the incident was reopened because an alert fired again"},
    {"resolved", "resolved", "the incident was resolved"},
    {"superseded", "superseded", "the incident was superseded by a newer occurrence"},
    {"site_affected", "site affected", "site ", " is affected"},
    {"step", "escalation step", "an escalation step started"},
    {"nobody", "no one on call", "no one was paged", NULL, " because "},
    {"paged", "paged", "", " was paged", NULL, history_add_page_reason},
    {"page_unconfirmed", "unconfirmed page", "",
     " was paged, but the receiver has not confirmed it", NULL, history_add_page_reason},
    {"page_refused", "page failed", "failed to page ", "", ": ", add_page_error},
    {"not_delivered", "page not delivered", "the page to ", " was not delivered", ": "},
    {"told", "follow-up sent", "", " was notified", " that ", add_followup},
    {"not_told", "follow-up failed", "failed to notify ", "", " that ", add_followup},
    {"severity", "severity increased", "the severity increased", NULL, " to "},
    {"threshold", "more sites affected", "the incident spread", NULL, " to ", add_site_count},
    {"new_alerts", "new alerts", "new alerts fired after the acknowledgement"},
    {"owner", "owner changed", "team ", " became the owner of the incident"},
    {"exhausted", "policy ended", "the escalation policy ended without an acknowledgement"},
    {"deferred", "deferred", "the escalation was deferred", NULL, " until support hours begin on "},
    {"inhibited", "inhibited", "the incident was inhibited", NULL, " by "},
    {"uninhibited", "inhibition ended", "the inhibition ended"},
    {"acknowledged", "acknowledged", "", " acknowledged the incident"},
    {"unacknowledged", "unacknowledged", "the incident was unacknowledged"},
    {"escalated", "escalated", "", " escalated the incident to the next step"},
    {"responder", "responder added", "", " added a responder"},
    {"reassigned", "reassigned", "", " reassigned the incident", " to "},
    {"attached", "attached", "", " attached the incident", " to "},
    {"detached", "taken back", "", " took the incident back from its cause"},
    {"released", "attachment ended", "the attachment ended without a page", NULL, " because "},
    {"cause", "marked as cause", "", " attached other incidents to this incident", ": "},
    {"update", "update", "", " sent an update", ": "},
    {"note", "note", "", " added a note", ": "},
};

/* Looks up an event by its name in the history or in the timeline. Returns NULL for an event from a
 * newer version. */
static const struct event_kind *find_kind(struct str what)
{
    struct buf name CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < what.n; i++)
        buf_add_char(&name, (char)(what.p[i] == ' ' ? '_' : what.p[i]));
    return TABLE_FIND(kinds, what, buf_str(&name));
}

static void add_event_text(struct buf *b, const struct event_kind *kind, struct str text)
{
    if (kind->add_text != NULL)
        kind->add_text(b, text);
    else
        buf_add_str(b, text);
}

static void add_sentence(struct buf *b, const struct event_kind *kind, struct str who,
                         struct str text)
{
    buf_add_str(b, str_from(kind->before));
    if (kind->after != NULL)
        buf_add_fmt(b, STR_FMT "%s", STR_ARG(who), kind->after);
    else if (who.n > 0)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(who));
    if (text.n == 0)
        return;
    buf_add_str(b, kind->joiner != NULL ? str_from(kind->joiner) : STR(" ("));
    add_event_text(b, kind, text);
    if (kind->joiner == NULL)
        buf_add_char(b, ')');
}

struct str event_label(struct str what)
{
    const struct event_kind *kind = find_kind(what);

    return kind != NULL ? str_from(kind->label) : what;
}

void event_add_details(struct buf *b, struct str what, struct str text)
{
    const struct event_kind *kind = find_kind(what);

    if (kind != NULL && text.n > 0)
        add_event_text(b, kind, text);
    else
        buf_add_str(b, text);
}

void event_add_sentence(struct buf *b, struct str what, struct str who, struct str text)
{
    const struct event_kind *kind = find_kind(what);

    if (kind != NULL) /* The text of an "opened" event only repeats the title. */
        add_sentence(b, kind, who, str_eq_c(what, "opened") ? STR_EMPTY : text);
    else
        buf_add_fmt(b, STR_FMT " " STR_FMT " " STR_FMT, STR_ARG(what), STR_ARG(who), STR_ARG(text));
}
