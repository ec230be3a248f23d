/* The `sms` block of a request integration, which marks its service as an SMS gateway that calls
 * back with replies and delivery reports. This module provides .SMS to the request's templates.
 * common/core/sms handles the callbacks. */
#pragma once

#include "common/core/integrations/message_helpers.h"

#define SMS_SECRET_MIN 16
#define SMS_ID_SEPARATOR '-' /* Separates the code and the number in .SMS.ID. */

struct sms_gateway {
    struct str to, text, code_prefix, callback_secret, callback_secret_file;
    struct sms_field_names {
        struct str secret, from, text, id, status;
    } fields;
    struct str_list delivered, undelivered;
    int64_t report_timeout_ms;
    struct str contact; /* The contact key that `to` names, or "" for a fixed number. */
};

extern const struct config_section sms_gateway_section;

/* Returns NULL unless the integration is a request with an `sms` block. */
const struct sms_gateway *sms_gateway_of(const struct integration *in, const void *config);
/* Returns the recipient's normalized number, or "" if there is none. `user` may be NULL. */
struct str sms_gateway_number(const struct sms_gateway *gw, const struct user *user,
                              struct arena *a);
/* Returns why replies cannot match the user's contact, as phone_number_error does. Returns NULL if
 * they can, if the user lacks the contact, or if `gw` is NULL. */
const char *sms_gateway_contact_error(const struct sms_gateway *gw, const struct user *user,
                                      struct arena *a);
/* Returns "" if the secret's file is unreadable or too short. */
struct str sms_gateway_secret(const struct sms_gateway *gw, const struct secret_files *files);
/* Renders the text, and adds .SMS to the message's data. */
MUST_CHECK int sms_gateway_prepare(const struct sms_gateway *gw, struct message *m,
                                   struct err *err);

/* These functions accept NULL. The timeout is 0 if no report is awaited. */
bool sms_gateway_reports_delivery(const struct sms_gateway *gw);
int64_t sms_gateway_report_timeout_ms(const struct sms_gateway *gw);
