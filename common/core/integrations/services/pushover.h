/* Reads the receipts of Pushover's emergency messages. See https://pushover.net/api/receipts */
#pragma once

#include "common/core/integrations/integration.h"

#define PUSHOVER_EXPIRE_MS_MAX (3 * MS_PER_H)

struct pushover_receipt {
    bool acknowledged, expired;
    int64_t acknowledged_wall_ms;
    struct str user_key; /* The user who acknowledged first. */
};

/* Returns the button token in the handle of a page. */
struct str pushover_handle_token(struct str handle);
/* Builds the request for the receipt of call->handle. The call needs no notice. */
MUST_CHECK int pushover_receipt_request(const struct integration_call *call,
                                        struct engine_send *ret, struct err *err);
MUST_CHECK bool pushover_receipt_parse(struct str body, struct arena *a,
                                       struct pushover_receipt *ret);
