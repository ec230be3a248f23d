/* Facts about a notice. */
#pragma once

#include "common/core/integrations/integration.h"

struct receiver_integration;

/* "acknowledged" …, as .Status, the webhook and people have it. */
const char *notice_event_name(enum notice_event event);

/* Whether the event closes the recipient's page. */
static inline bool notice_event_closes(enum notice_event event)
{
    return event == NOTICE_REPLACED || event == NOTICE_REASSIGNED || event == NOTICE_RESOLVED;
}

/* Somebody sees to what still fires. */
static inline bool notice_is_ack(const struct notice *n)
{
    return n->page != NULL && n->page->event == NOTICE_ACKNOWLEDGED;
}

/* Whether the entry is told. What closes a page there is an end, whatever the reason. */
bool notice_is_wanted(const struct receiver_integration *to, enum notice_event event);

/* The label (annotation) pairs that all alerts have. The array lies in the arena, texts are lent.
 */
struct labels notice_common_labels(const struct notice_alert *v, size_t n, struct arena *a);
struct labels notice_common_annotations(const struct notice_alert *v, size_t n, struct arena *a);
/* Of each alert: whether a message with so many has it, by notice.order. */
const bool *notice_chosen(const struct notice *n, size_t alerts_n, struct arena *a);
/* The notice with so many of its alerts (notice_chosen), firing ones first, and of their texts at
 * most so many bytes (0: all); all else in it is still said of all. */
const struct notice *notice_abridged(const struct notice *n, size_t alerts_n, size_t text_max,
                                     struct arena *a);
