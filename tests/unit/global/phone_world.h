/* Test fixture with users who are paged by phone, and helpers that simulate Twilio's callbacks. */
#pragma once

#include "tests/unit/global/incident_world.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"

#define DIGITS "0123456789abcdef0123456789abcde"
#define SM(n) "SM" DIGITS n
#define CA(n) "CA" DIGITS n
#define PATH "/api/v1/twilio"
#define URL "https://t.example.org" PATH
#define ACCOUNT \
    "account_sid: AC1, secret: token, from: '+1', to: '{{ .User.phone }}', answer_url: '" URL "'"
/* A test of separate messages defines this macro as ", digest: false" first. */
#ifndef PHONE_SETTINGS
#define PHONE_SETTINGS ""
#endif
#define PHONE_RECEIVERS \
    "receivers:\n" \
    "- {name: sms, twilio_configs: [{" ACCOUNT "}]" PHONE_SETTINGS "}\n" \
    "- {name: call, twilio_configs: [{" ACCOUNT ", way: call, language: en-GB}]" PHONE_SETTINGS \
    "}\n"
#define PHONES \
    PHONE_RECEIVERS \
    "users:\n" \
    "- {name: ann, contacts: {phone: '+49 (0)171 1'}, notify: [{receiver: sms}, {receiver: " \
    "call}]}\n" \
    "- {name: bob, contacts: {phone: '+49 171 2'}, notify: [{receiver: sms}]}\n" \
    "teams: [{name: root, escalation_policy: sre, roles: {primary: ann}}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}]\n"

struct posted {
    const char *query;
    const char *fields[10]; /* Alternating names and values, sorted by name. */
    const char *token;      /* Token to sign the request with, or NULL for the correct one. */
};

/* Posts a callback to the node. Like Twilio, it signs the URL followed by the field names and
 * values. */
static inline uint64_t post(struct world *w, const struct posted *p)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct buf text CLEARED = BUF_EMPTY, body CLEARED = BUF_EMPTY, signature CLEARED = BUF_EMPTY;
    uint8_t digest[SHA1_BYTES];

    buf_add_str(&text, STR(URL));
    if (p->query != NULL)
        buf_add_fmt(&text, "?%s", p->query);
    for (size_t i = 0; p->fields[i] != NULL; i += 2) {
        buf_add_fmt(&text, "%s%s", p->fields[i], p->fields[i + 1]);
        buf_add_fmt(&body, "%s%s=", i > 0 ? "&" : "", p->fields[i]);
        url_escape(&body, str_from(p->fields[i + 1]), " ");
    }
    assert_true(hmac_sha1(str_from(p->token != NULL ? p->token : "token"), buf_str(&text), digest));
    base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .method = STR("POST"),
                                         .path = STR(PATH),
                                         .query = str_from(p->query),
                                         .body = buf_str(&body),
                                         .signature = buf_str(&signature)};
    world_step(w, &in);
    edges_confirm_mirrors(w);
    return in.request.id;
}

#define POST(w, ...) post((w), &(struct posted){__VA_ARGS__})
#define TEXT(w, from, sid, text) \
    POST((w), .fields = {"Body", text, "From", from, "MessageSid", sid, NULL})
#define ANN "+491711"

/* Returns the query string of the status callback URL in sent message `n`, or "" if the message has
 * no status callback. */
static inline const char *report_query(const struct world *w, size_t n, char ret[1024])
{
    static const char name[] = "&StatusCallback=";
    const char *at = strstr(w->sent.v[n].body, name);
    struct buf b CLEARED = BUF_EMPTY;

    ret[0] = '\0';
    if (at == NULL)
        return ret;
    at += strlen(name);
    assert_true(url_unescape(&b, (struct str){at, strcspn(at, "&")}, true, NULL));
    assert_true(str_starts(buf_str(&b), STR(URL "?")));
    (void)snprintf(ret, 1024, "%s", b.p + strlen(URL "?"));
    return ret;
}
