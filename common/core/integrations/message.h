/* What the integrations share: texts rendered from a notice, cut to a service's limits, written as
 * JSON, and the usual reading of an answer. Texts are cut by common/core/template/truncate.h. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/yaml/yaml.h"
#include "common/core/integrations/notice_alerts.h"

#define MESSAGE_BYTES_MAX MIB(64) /* of a request's body */

/* Rendering field by field with one error for all, as Alertmanager does: the text that fails is
 * what was made of it so far, those after it are empty. integration_build then builds the message
 * again with call->mends: there no text fails. What people read has the alerts in plain words and
 * the fault instead; another field its default, or what was made of it so far. */
struct message {
    struct integration_call *call;
    struct tv data;
    struct tv whole; /* of all alerts; made when it is needed */
    struct err err;
    int failed;    /* the first failure's code, or 0 */
    bool replaced; /* the last text failed: other words stand in its place */
    bool literal;  /* message_deep: texts and keys stay what they are, whatever they look like */
};

void message_init(struct message *m, struct integration_call *c);
struct str message_text(struct message *m, struct str text);
struct str message_html(struct message *m, struct str text);
/* Of all alerts, even when the message lists only some of them. */
struct str message_headline(struct message *m, struct str text);
/* Without Unicode's white space at both ends; lent. */
struct str message_trim(struct str s);
/* The first failure, with err set, else 0. */
MUST_CHECK int message_check(const struct message *m, struct err *err);
/* For those who send what there is all the same: leaves it to the caller of build to say. */
void message_ignore(const struct message *m);
/* A text of at most so many code points (cut_runes); call->cut says whether one was too long. */
struct str message_runes(struct message *m, struct str text, size_t n);
/* Renders in place the texts (struct str) at these offsets of a copy of the configuration, in this
 * order: the order decides which of several failures is told. */
void message_render(struct message *m, void *config, const size_t *offsets, size_t n);

/* Writes a value of the configuration, every text in it rendered and what comes out of that read as
 * YAML. literal_keys: those of the top level are no templates. The first failure ends it, and *err
 * says so; what was written is then unfinished. */
enum message_keys { MESSAGE_KEYS_RENDERED, MESSAGE_KEYS_LITERAL };
MUST_CHECK int message_deep(struct message *m, const struct yaml_node *value,
                            enum message_keys keys, struct json_writer *w, struct err *err);

/* Lower-case hex SHA-256 of the group key. */
struct str message_group_hash(const struct integration_call *c);
/* Under which a service that wakes people keeps what this opens, acknowledges or closes: the same,
 * but each page has its own, since a repetition under one key wakes nobody. */
struct str message_key(const struct integration_call *c);

/* A secret given inline or by a file, white space of the file's ends dropped; "" when neither is.
 * -ENOENT when the file can't be read. */
MUST_CHECK int message_secret(const struct integration_call *c, struct str inline_text,
                              struct str file, struct str *ret, struct err *err);

/* The data of Alertmanager's webhook, and of those who took it over; of the alerts the first
 * alerts_n, while all else is said of all. */
void message_put_data(struct json_writer *w, const struct notice *n, size_t alerts_n,
                      struct labels route_labels, const char *version);
/* The notice with at most so many alerts (0 and less: all); what is common, and the status, is then
 * that of those. */
struct notice message_cut_alerts(const struct notice *n, int64_t max_alerts, struct arena *a);

/* A text that is left out when empty. */
void message_put_nonempty(struct json_writer *w, const char *key, struct str v);

/* The body as Go's encoder leaves it: with a newline at its end. Takes b's content, which is
 * cleared. -E2BIG when it did not fit. */
MUST_CHECK int message_body(struct buf *b, struct arena *a, struct str *ret, struct err *err);

/* A POST of JSON; the texts lie in the arena. */
struct engine_send message_post_json(struct str url, struct str body,
                                     const struct http_config *http);
/* Such a body being written, and the request made of it. post clears it in any case. */
struct message_json {
    struct buf b;
    struct json_writer w;
};
void message_json_init(struct message_json *j);
MUST_CHECK int message_json_post(struct message_json *j, const struct integration_call *c,
                                 struct str url, const struct http_config *http,
                                 struct engine_send *ret, struct err *err);
/* Adds a header; there is room for ENGINE_SEND_HEADERS_MAX, asserted. An Authorization set here
 * stands before http_config's. */
void message_add_header(struct engine_send *s, const char *name, struct str value);

/* Alertmanager's retrier: 2xx is sent; 5xx and those in `retry` (ending with 0; NULL: none) are
 * tried again, no sooner than Retry-After says; all else is final. `details` go behind the status
 * in the error; "" for none. */
struct judgement message_judge(const struct integration_call *c, const struct engine_delivery *d,
                               const int *retry, struct str details);
/* The error with words in front of it; one without an error is left as it is. */
struct judgement message_wrap(struct judgement j, struct arena *a, struct str words);
/* The answer's JSON object, or NULL for a null: the caller puts it. False when it is no such thing;
 * `whole`: nor when something stands behind it. */
MUST_CHECK bool message_answer(const struct engine_delivery *d, bool whole,
                               struct json_object **ret);
/* A text of it, lent; "" when it is absent or null, or o is NULL. False when it is something else.
 */
MUST_CHECK bool message_answer_text(struct json_object *o, const char *key, struct str *ret);
/* A list of texts, joined. */
MUST_CHECK bool message_answer_texts(struct json_object *o, const char *key, const char *between,
                                     struct arena *a, struct str *ret);
/* The reason label that belongs to a status. */
const char *message_reason(int status);
/* Final, or to be tried again, with words. */
struct judgement message_refused(struct arena *a, enum verdict v, const char *reason,
                                 const char *fmt, ...) PRINTF_LIKE(4, 5);

/* Members of an answer that is a JSON object, as Go's decoder finds them: a key in any case of its
 * letters, null as if it were absent. "parameters/retry_after" is a member of a member. */
struct message_member {
    const char *key;
    enum message_member_kind { MESSAGE_BOOL, MESSAGE_TEXT, MESSAGE_NUMBER } kind;
    void *ret; /* bool, struct str (in the arena), int64_t; untouched when it is absent */
};
/* -EINVAL with words when the answer is no JSON, no object, or a member is of another kind. */
MUST_CHECK int message_read_answer(const struct integration_call *c, struct str body,
                                   const struct message_member *v, size_t n, struct err *err);

/* Keeps a text in the entry's memory for so long; drops it when n is 0. */
void message_remember(const struct integration_call *c, struct str text, int64_t ms);
struct str
message_remembered(const struct integration_call *c); /* "" when there is none any more */
