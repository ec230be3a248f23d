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

struct mail_again;
struct metrics;

/* Creates the retry queue. `component` is used in log records and must be a string constant. */
struct mail_again *mail_again_new(const char *component);
void mail_again_free(struct mail_again *m);

/* Records that a service accepted a notification, and schedules a retry if recipients were
 * deferred. `j` and `rest` are the results of integration_judge. `about` identifies the subject and
 * the integration. Rejected recipients are logged and counted for all integration types, not only
 * email. */
void mail_again_sent(struct mail_again *m, struct str about, struct str entry_name,
                     const struct judgement *j, const struct engine_send *rest, struct now now,
                     struct out *out);
/* Cancels the pending retry with the key `about`, if there is one. */
void mail_again_drop(struct mail_again *m, struct str about, struct out *out);
/* Cancels one pending retry whose key starts with about_start. Returns the name of its integration,
 * or "" if there is no such retry. */
struct str mail_retry_cancel_by_prefix(struct mail_again *m, struct str about_start,
                                       struct out *out);

/* Handles the result of a request. Returns true if the request was an email retry. */
bool mail_again_delivered(struct mail_again *m, const struct engine_delivery *d, struct now now,
                          struct out *out);
void mail_again_tick(struct mail_again *m, struct now now, struct out *out);
int64_t mail_again_next_ms(const struct mail_again *m);
void mail_retry_metrics(const struct mail_again *m, struct metrics *to);
