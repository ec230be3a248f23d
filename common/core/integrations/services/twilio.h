/* The settings of the Twilio integration, and helpers for Twilio's callbacks. Twilio posts to
 * `answer_url` when a user presses a key during a call or replies to an SMS, and to report the
 * delivery status of a page. Each callback is signed with the account's auth token. See
 * https://www.twilio.com/docs/usage/security#validating-requests */
#pragma once

#include "common/core/integrations/integration.h"

#define TWILIO_SID_N 34
/* Query parameter of a status callback that holds the page's dedup_key. */
#define TWILIO_REPORT_OF "page"
#define TWILIO_OPTED_OUT "21610" /* Error code for a phone that has replied STOP. */

enum twilio_way { TWILIO_SMS, TWILIO_CALL };

struct twilio_config {
    bool send_resolved, send_acknowledged;
    const struct http_config *http_config;
    struct str api_url, account_sid, api_key, secret, secret_file;
    enum twilio_way way;
    struct str to, from, text, speech, language, voice;
    struct str answer_url, auth_token, auth_token_file;
    int64_t send_interval_ms;
};

struct twilio_callback {
    struct str query; /* Query string of the callback URL, exactly as received. */
    struct str body;
    struct str signature; /* Value of the X-Twilio-Signature header. */
};

/* Returns true if the request has a valid Twilio signature for this integration's answer_url. */
bool twilio_signature_is_valid(const struct twilio_config *c, const struct secret_files *files,
                               const struct twilio_callback *p, struct arena *a);
/* Returns the callback URL for a key press during a call. It is answer_url with the incident and
 * the user in the query. */
struct str twilio_answer_url(const struct twilio_config *c, struct str incident, struct str user,
                             struct arena *a);
/* Returns the callback URL to which Twilio reports the delivery status of the page. */
struct str twilio_report_url(const struct twilio_config *c, const struct notice_page *page,
                             struct arena *a);
