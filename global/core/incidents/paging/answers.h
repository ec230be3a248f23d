/* Finds the message that an answer is for, and decides whether the answer still applies (M3). */
#pragma once

#include "global/core/incidents/record/incident.h"

/* What an answer says about its message. If it says nothing, as a reply or a key press does, it is
 * for the user's latest page. */
struct message_ref {
    struct str user; /* If the user got no personal page, the pages to shared receivers count. */
    struct str key;  /* The key of the page or the ID of the digest, or "". */
    int64_t sent_wall_ms; /* The time that the link, button or digest quotes, or 0. */
    bool in_seconds;      /* That time was rounded down to a full second. */
    bool is_call;         /* The message was a phone call. */
};

/* A zeroed scope stands for all firings that this node knows. */
struct answer_scope {
    /* Why the answer does not apply, such as "was reassigned", or NULL if it applies. */
    const char *outdated;
    int64_t sent_wall_ms;
    int64_t rounded_up_ms; /* The message may have left this much before `sent_wall_ms`. */
    /* NULL if only the message's time is known. Valid until the incident's messages change. */
    const struct message_fact *message;
    struct str viewed; /* The token of the view from which the user answered, or "". */
};

struct answer_scope answer_scope(const struct global *g, const struct incident *i,
                                 struct message_ref ref);
/* Returns whether the incident is open, or is in a gap during which an answer still counts. */
bool incident_accepts_answers(const struct global *g, const struct incident *i);
