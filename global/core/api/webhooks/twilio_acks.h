/* Handles acknowledgements by phone, which are either a key press during a call or a reply to a
 * text message. Twilio posts delivery reports to the same endpoint, and they are passed on to
 * twilio_status.h.
 *
 * Twilio does not log in, so a request is accepted only with a valid signature
 * (twilio_signature_is_valid), and each call or message is counted only once
 * (paging/phone_events_mirror.h). The response contains what the person hears or reads, and never
 * confirms an acknowledgement before it is on disk.
 *
 * The module owns the phone metrics and the record of which numbers recently received a hint about
 * an unusable reply. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics_writer.h"

struct global;
struct twilio_acks;

enum phone_result {
    /* The acknowledgement was accepted, although it may not have reached the paging node yet. */
    PHONE_ACKED,
    PHONE_REPEATED, /* A duplicate request. Twilio retries a request if it gets no response. */
    /* There was nothing to acknowledge, for example because the incident is already resolved or
     * acknowledged. */
    PHONE_NOTHING_TO_ACK,
    PHONE_UNCLEAR,   /* The reply was not understood, or could refer to several incidents. */
    PHONE_UNKNOWN,   /* The phone number belongs to no user or receiver. */
    PHONE_OPTED_OUT, /* The sender opted out, so Twilio stops sending them text messages. */
    PHONE_KEYWORD,   /* A keyword such as START or HELP, which Twilio answers itself. */
    PHONE_FORGED,    /* The signature was missing or invalid. */
    PHONE_RESULTS
};

/* A phone number receives at most one hint about an unusable reply per PHONE_HINT_EVERY_MS, which
 * prevents an endless exchange with an auto-responder. Only the latest PHONE_HINTS_MAX hints are
 * remembered. */
#define PHONE_HINT_EVERY_MS (10 * MS_PER_MIN)
#define PHONE_HINTS_MAX 256

struct twilio_acks *twilio_acks_new(void);
void twilio_acks_free(struct global *g);

void twilio_webhook_post(struct global *g, const struct engine_request *r, struct out *out);
/* Counts a page that Twilio could not deliver. */
void twilio_count_undelivered(struct global *g);
void twilio_acks_metrics(const struct global *g, struct metrics *m);
