/* The log of pages that this edge has sent for a standby incident. */
#pragma once

#include "common/core/escalation/standby_record.h"

struct attempt;
struct json_object;
struct standby;
struct standby_incident;

#define STANDBY_PAGED_MAX 40 /* pages of an incident that are remembered */

/* Records a page that a receiver has accepted, like standby_note_page. If it has opened an alert in
 * a service, its id is the start of the alert's key, so that the global tier can match the
 * service's webhooks. */
void standby_note_accepted(struct standby *s, struct standby_incident *i, struct str to,
                           const struct attempt *page, struct now now);

void standby_note_page(struct standby *s, struct standby_incident *i, struct str to, bool refused,
                       struct now now);
void standby_write_paged(struct json_writer *w, const struct standby_incident *i);
void standby_restore_paged(struct standby_incident *i, struct json_object *record);
