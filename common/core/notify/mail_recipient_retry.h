/* Retries an email that the server deferred for some of its recipients, for example because of
 * greylisting, a full mailbox or too many recipients (RFC 5321 §4.5.3.1.10).
 *
 * The notification counts as sent because the other recipients have received it. This module keeps
 * a copy and resends it to the deferred recipients only, until the server accepts them or an hour
 * has passed. A later message about the same subject replaces the copy. Pending retries are not
 * persisted. */
#pragma once

#include "common/core/integrations/integration.h"

#define MAIL_STEP_MAX_MS (5 * MS_PER_MIN) /* longest wait for an SMTP reply (RFC 5321 §4.5.3.2) */

struct mail_retries;
struct metrics;

/* Creates the retry queue. `component` is used in log records and must be a string constant. */
struct mail_retries *mail_retry_new(const char *component);
void mail_retry_free(struct mail_retries *m);

/* Records that a service accepted a notification, and schedules a retry if recipients were
 * deferred. `j` and `rest` are the results of integration_handle_response. `about` identifies the
 * subject and the integration. Rejected recipients are logged and counted for all integration
 * types, not only email. */
void mail_retry_sent(struct mail_retries *m, struct str about, struct str entry_name,
                     const struct integration_result *j, const struct engine_send *rest,
                     struct now now, struct out *out);
/* Cancels the pending retry with the key `about`, if there is one. */
void mail_retry_cancel(struct mail_retries *m, struct str about, struct out *out);
/* Cancels one pending retry whose key starts with about_start. Returns the name of its integration,
 * or "" if there is no such retry. */
struct str mail_retry_cancel_by_prefix(struct mail_retries *m, struct str about_start,
                                       struct out *out);

/* Handles the result of a request. Returns true if the request was an email retry. */
bool mail_retry_delivered(struct mail_retries *m, const struct engine_delivery *d, struct now now,
                          struct out *out);
void mail_retry_tick(struct mail_retries *m, struct now now, struct out *out);
int64_t mail_retry_next_ms(const struct mail_retries *m);
void mail_retry_metrics(const struct mail_retries *m, struct metrics *to);
