/* Makes tocsin's default messages shorter until they fit a service's limit. The graph is dropped
 * first, and then the description. After that, the text is shortened, and the runbook is dropped if
 * its URL is longer than the text may be. The link for answering always remains. */
#pragma once

#include "common/base/arena.h"

enum message_extra { EXTRA_GRAPH, EXTRA_DESCRIPTION, EXTRA_RUNBOOK, MESSAGE_EXTRAS };

/* A zeroed struct allows the complete message. */
struct message_brevity {
    bool omits[MESSAGE_EXTRAS];
    size_t text_bytes_max; /* 0 for no limit. */
    bool is_exhausted;     /* Even the shortest text did not make the message fit. */
    /* The templates record here what they have rendered. Clear it before each rendering. */
    struct brevity_usage {
        size_t extra_bytes[MESSAGE_EXTRAS];
        size_t text_bytes; /* 0 if the message has no default text. */
    } used;
};

bool brevity_can_increase(const struct message_brevity *b);
/* Selects the next shorter version of the message. Returns false if there is none. */
bool brevity_increase(struct message_brevity *b);

/* Shortens the text to at most `max` bytes by replacing the middle of its longest lines with "..",
 * because the end of a line often names the host or is a link. It never keeps part of a URL. */
struct str brevity_shorten(struct str text, size_t max, struct arena *a);
