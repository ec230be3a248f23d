/* Parses a gateway's callback, whose fields may be in the query, a form or a JSON body. */
#pragma once

#include "common/core/api/http_params.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/sms/reply.h"

#define SMS_CALLBACK_BYTES_MAX KIB(16)
/* The beginnings of the responses to an unclear reply. */
#define SMS_CODE_LIST "Reply with a code:"
#define SMS_NOT_ACKNOWLEDGED "Nothing was acknowledged"

struct sms_fields {
    struct http_params query, form;
    const struct json_view *json; /* NULL if the body is not JSON. */
    struct str bearer;
};

struct sms_callback {
    enum {
        SMS_CALLBACK_INVALID, /* The callback has neither a sender nor a status. */
        SMS_CALLBACK_REPLY,
        SMS_CALLBACK_DELIVERED,
        SMS_CALLBACK_UNDELIVERED,
        SMS_CALLBACK_OTHER_STATUS /* Also a copy of a text that tocsin has sent. */
    } kind;
    struct str number;            /* From phone_number_digits. */
    struct sms_coded_reply reply; /* A report has only the code. */
};

struct sms_fields sms_fields_parse(const struct engine_request *r, struct arena *a);
bool sms_fields_have_secret(const struct sms_fields *f, const struct sms_gateway *gw,
                            struct str secret);
struct sms_callback sms_callback_read(const struct sms_fields *f, const struct sms_gateway *gw,
                                      struct arena *a);
