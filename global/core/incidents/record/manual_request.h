/* Parses and validates a request to create a manual incident. The functions depend only on their
 * arguments, so the caller must check that the recipient exists. */
#pragma once

#include "common/base/err.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/system_alert.h"

/* Maximum lengths in bytes. They ensure that the incident fits into its mirror. */
#define MANUAL_TITLE_MAX 200
#define MANUAL_DESCRIPTION_MAX 1000
#define MANUAL_LABEL_NAME_MAX 64
#define MANUAL_LABEL_VALUE_MAX 200
#define MANUAL_KEY_MAX 200
#define MANUAL_LABELS_MAX 20 /* Excludes the labels that tocsin adds. */

struct manual_request {
    struct str title;
    bool is_cause; /* The creator is about to attach incidents to it, and needs no page. */
    struct system_alert alert; /* Only the labels and the summary are set. */
    /* A hash of the creator, the idempotency key and the contents. Because the contents count, a
     * key that is reused by accident cannot suppress a page. */
    char dedup_key[DEDUP_KEY_N + 1];
};

/* Parses the JSON body. All strings of the result are allocated in the arena. `default_key` must be
 * unique, and is used if the body has no idempotency key. Returns -EINVAL with a message for the
 * client if the body is invalid. */
MUST_CHECK int manual_request_parse(struct str body, struct str creator, struct str default_key,
                                    struct arena *a, struct manual_request *ret, struct err *err);

/* Returns the description that the creator gave, which is a part of the alert's summary. */
struct str manual_description(const struct system_alert *s);
