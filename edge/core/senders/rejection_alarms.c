#include "edge/core/senders/rejection_alarms.h"

#include "common/base/utf8.h"
#include "edge/core/health/alarms.h"

struct str sender_rejection_reason(const struct sender_request *q, enum sender_outcome outcome)
{
    struct buf b = BUF_EMPTY;

    /* The JSON parser's message may quote the body, which can contain the key. */
    if (outcome == SENDER_MALFORMED)
        return STR("the body is not valid JSON");
    utf8_add_repaired(&b, str_from(q->err.text));
    return buf_take(&b, q->arena);
}

void sender_alarm_request(struct edge *e, const struct sender_request *q,
                          enum sender_outcome outcome, struct now now, struct out *out)
{
    struct str why = sender_rejection_reason(q, outcome);
    struct str summary = arena_fmt(q->arena,
                                   "This edge rejected an event (%s) from " STR_FMT
                                   ", so a page may be lost. Cause: " STR_FMT ".",
                                   q->protocol->name, STR_ARG(q->http->from), STR_ARG(why));

    edge_alarm_events_rejected(e, q->sender != NULL ? q->sender->name : STR_EMPTY, summary, now,
                               out);
}

void sender_alarm_trigger(struct edge *e, const struct sender_request *q,
                          enum sender_outcome outcome, struct str severity, struct now now,
                          struct out *out)
{
    struct arena *a = q->arena;
    struct str why = sender_rejection_reason(q, outcome);
    struct str summary = arena_fmt(
        a,
        "An alert from " STR_FMT
        " was rejected. Check that tool for problems that have no incident. Cause: " STR_FMT ".",
        STR_ARG(q->sender->name), STR_ARG(why));
    struct labels labels = labels_with(a, q->sender->labels, STR("sender"), q->sender->name);

    labels = labels_with(a, labels, STR("alertname"), STR("TocsinTriggerRejected"));
    labels = labels_with(a, labels, STR("severity"), severity);
    edge_alarm_raise_expiring(e, labels, summary, now, out);
}
