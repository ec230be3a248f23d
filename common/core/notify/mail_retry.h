/* Mail that its server has put off for some of the recipients: a greylist, a full mailbox, more
 * recipients than it takes at once (RFC 5321 §4.5.3.1.10). The others have it, so the notification
 * is over, and what is left is sent by itself and to those alone, until they take it or an hour has
 * passed. What is sent about the same thing later takes its place. Nothing of it is stored. */
#pragma once

#include "common/core/integrations/integration.h"

#define MAIL_STEP_MAX_MS (5 * MS_PER_MIN) /* for an answer of a server (RFC 5321 §4.5.3.2) */

struct mail_again;
struct metrics;

struct mail_again *mail_again_new(const char *component); /* a constant: whose log records it has */
void mail_again_free(struct mail_again *m);

/* A service has taken a notification: j and rest are integration_judge's for it. `about` names what
 * it is about and to whom. Says and counts, of any integration, who did not get it. */
void mail_again_sent(struct mail_again *m, struct str about, struct str entry_name,
                     const struct judgement *j, const struct engine_send *rest, struct now now,
                     struct out *out);
/* Nobody needs to hear of it any more. */
void mail_again_drop(struct mail_again *m, struct str about, struct out *out);
/* The same of one whose name begins so: returns its lane, "" when there is none. */
struct str mail_again_drop_one(struct mail_again *m, struct str about_start, struct out *out);

/* True when the send was one of these. */
bool mail_again_delivered(struct mail_again *m, const struct engine_delivery *d, struct now now,
                          struct out *out);
void mail_again_tick(struct mail_again *m, struct now now, struct out *out);
int64_t mail_again_next_ms(const struct mail_again *m);
void mail_again_metrics(const struct mail_again *m, struct metrics *to);
