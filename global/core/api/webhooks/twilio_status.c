/* Twilio sends a status callback when it knows the delivery status of a text message, or when a
 * call ends. See
 * https://www.twilio.com/docs/messaging/guides/outbound-message-status-in-status-callbacks */
#include "global/core/api/webhooks/twilio_status.h"

#include "common/core/api/http_params.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/twilio.h"
#include "global/core/api/webhooks/twilio_acks.h"
#include "global/core/incidents/paging/delivery_reports.h"
#include "global/core/incidents/paging/phone_events_mirror.h"
#include "global/core/incidents/paging/phone_opt_outs.h"

#include <stdio.h>

/* The statuses that mean that a page did not reach a person. A call is `completed` even if
 * voicemail answers it (https://www.twilio.com/docs/voice/api/call-resource), so only a key press
 * proves that a person answered. Every call that requests a status callback also prompts for a key
 * press. */
static const struct {
    const char *status, *description;
} failure_statuses[] = {
    {"failed", "sending failed"},
    {"undelivered", "the message did not reach the phone"},
    {"canceled", "the call or message was canceled"},
    {"busy", "the line was busy"},
    {"no-answer", "the call was not answered"},
    {"completed", "the call ended without a key press, so it may have gone to voicemail"},
};

/* Explanations of common Twilio error codes, so that operators need not look them up at
 * https://www.twilio.com/docs/api/errors */
static const struct {
    const char *code, *description;
} errors[] = {
    {TWILIO_OPTED_OUT, "the recipient opted out with STOP and must reply START"},
    {"30003", "the phone is turned off or has no signal"},
    {"30004", "the message was blocked"},
    {"30005", "the phone number is unknown or no longer in service"},
    {"30006", "the number is a landline or its carrier is unreachable"},
    {"30007", "the carrier filtered the message as spam"},
    {"30034", "the sending number is not registered for US A2P 10DLC messaging"},
};

static const char *explain_error(struct str code)
{
    for (size_t i = 0; i < ARRAY_SIZE(errors); i++) {
        if (str_eq_c(code, errors[i].code))
            return errors[i].description;
    }
    return "";
}

static struct str recipient(const struct http_params *form, struct out *out)
{
    return phone_number(http_param_get(form, "To"), out_arena(out));
}

static void record_failure(struct global *g, size_t failure, const struct http_params *query,
                           const struct http_params *form, struct out *out)
{
    struct str code = http_param_get(form, "ErrorCode");
    const char *description = explain_error(code);
    struct undelivered u = {.busy = strcmp(failure_statuses[failure].status, "busy") == 0};

    str_copy(u.incident, sizeof(u.incident), http_param_get(query, "incident"));
    str_copy(u.target, sizeof(u.target), http_param_get(query, "target"));
    str_copy(u.reason, sizeof(u.reason), http_param_get(query, "reason"));
    str_copy(u.page, sizeof(u.page), http_param_get(query, TWILIO_REPORT_OF));
    (void)snprintf(u.why, sizeof(u.why), "%s%s%s%s%.*s%s", failure_statuses[failure].description,
                   description[0] != '\0' ? ": " : "", description,
                   code.n > 0 ? " (Twilio error " : "", (int)min_i64((int64_t)code.n, 8),
                   code.n > 0 ? code.p : "", code.n > 0 ? ")" : "");
    if (!phone_record_undelivered(g, &u, out))
        return;
    if (str_eq_c(code, TWILIO_OPTED_OUT))
        opt_outs_set(g, recipient(form, out), true, out);
    twilio_count_undelivered(g);
    OUT_LOG(out, LOG_WARN, "phone", "Twilio could not deliver a page", KV("incident", u.incident),
            KV("target", u.target), KV("why", u.why));
}

static void record_delivery(struct global *g, const struct http_params *query,
                            const struct http_params *form, struct out *out)
{
    opt_outs_on_delivery(g, recipient(form, out), out);
    delivered_report(g, http_param_get(query, "incident"), http_param_get(query, TWILIO_REPORT_OF),
                     http_param_get(query, "target"), http_param_get(query, "reason"), out);
}

bool twilio_status_handle(struct global *g, const struct engine_request *r,
                          const struct http_params *query, const struct http_params *form,
                          struct out *out)
{
    struct str status = http_param_get(form, "MessageStatus");
    bool answered;

    if (http_param_get(query, TWILIO_REPORT_OF).n == 0)
        return false;
    if (status.n == 0)
        status = http_param_get(form, "CallStatus");
    if (str_eq_c(status, "delivered"))
        record_delivery(g, query, form, out);
    answered =
        str_eq_c(status, "completed") && phone_key_was_pressed(g, http_param_get(form, "CallSid"));
    for (size_t i = 0; i < ARRAY_SIZE(failure_statuses) && !answered; i++) {
        if (str_eq_c(status, failure_statuses[i].status))
            record_failure(g, i, query, form, out);
    }
    out_reply(out, &(struct engine_reply){.request_id = r->id, .status = 204});
    return true;
}
