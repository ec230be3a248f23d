/* Acks from a phone: a key that is pressed in a call, or a text message that is sent back. Twilio
 * posts both without a login, so only what it has signed counts (integrations/twilio.h), once
 * (phone_news.h). The answer is what the person hears or reads: never that an ack is taken before
 * it is on disk. It also says there what has become of the pages that it took (phone_reports.c). */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics.h"

struct global;
struct phone_answers;

enum phone_result {
    PHONE_ACKED,    /* it was taken, wherever it holds by now */
    PHONE_REPEATED, /* Twilio posts again what it got no answer to */
    PHONE_NOTHING,  /* what it speaks of is over, or acknowledged */
    PHONE_UNCLEAR,  /* of several incidents, or not understood */
    PHONE_UNKNOWN,  /* nobody is paged at this number */
    PHONE_STOPPED,  /* they want no more text messages, and Twilio sends them none */
    PHONE_KEYWORD,  /* START or HELP: Twilio answers them */
    PHONE_FORGED,   /* not signed as it should be */
    PHONE_RESULTS
};

/* A number is told once in this time what is wrong with its texts: a program that answers whatever
 * comes has nothing to answer then. Beyond that many numbers the one that was told first is
 * forgotten. */
#define PHONE_HINT_EVERY_MS (10 * MS_PER_MIN)
#define PHONE_HINTS_MAX 256

struct phone_answers *phone_answers_new(void);
void phone_answers_free(struct global *g);

void phone_answer(struct global *g, const struct engine_request *r, struct out *out);
/* Counts a page that Twilio could not deliver. */
void phone_count_undelivered(struct global *g);
void phone_metrics(const struct global *g, struct metrics *m);
