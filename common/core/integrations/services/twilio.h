/* Twilio's entry of a receiver, and the answers of those whom it reaches: a key that they press in
 * a call, or a text message that they send back. Twilio posts both to `answer_url`, and what has
 * become of a page that it took, signed with the account's token:
 * https://www.twilio.com/docs/usage/security#validating-requests */
#pragma once

#include "common/core/integrations/integration.h"

#define TWILIO_ANSWER_BYTES_MAX KIB(64)
#define TWILIO_REPORT_OF "page"  /* in the URL of a report: the dedup_key of the page */
#define TWILIO_OPTED_OUT "21610" /* the error code for a phone that has replied STOP */

enum twilio_way { TWILIO_SMS, TWILIO_CALL };

struct twilio_config {
    bool send_resolved, send_acknowledged;
    const struct http_config *http_config;
    struct str api_url, account_sid, api_key, secret, secret_file;
    enum twilio_way way;
    struct str to, from, text, speech, language, voice;
    struct str answer_url, auth_token, auth_token_file;
};

struct twilio_posted {
    struct str query; /* of the URL that was called, as it came */
    struct str body;
    struct str signature; /* X-Twilio-Signature */
};

/* Whether Twilio posted this to the entry's answer_url. */
bool twilio_has_signed(const struct twilio_config *c, const struct secret_files *files,
                       const struct twilio_posted *p, struct arena *a);
/* Where a key that is pressed goes to: the answer_url, with what the call is about. */
struct str twilio_answer_url(const struct twilio_config *c, struct str incident, struct str user,
                             struct arena *a);
/* Where it tells what has become of the page. */
struct str twilio_report_url(const struct twilio_config *c, const struct notice_page *page,
                             struct arena *a);
