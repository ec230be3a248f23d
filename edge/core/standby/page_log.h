/* The log of pages that this edge has sent for a standby incident. */
#pragma once

#include "common/core/escalation/standby_id.h"

struct attempt;
struct json_object;
struct standby;
struct standby_incident;

#define STANDBY_PAGED_MAX 40 /* pages of an incident that are remembered */

struct standby_paged { /* one that left here, and its receiver's last word */
    char id[17];
    char to[129];
    char as[STANDBY_ID_N + 1]; /* the incident's id in its text */
    int64_t at_wall_ms;
    uint64_t step;
    bool refused;
};

/* Records a page that a receiver has accepted, like standby_note_page. If it has opened an alert in
 * a service, its id is the start of the alert's key, so that the global tier can match the
 * service's webhooks. */
void standby_note_accepted(struct standby *s, struct standby_incident *i, struct str to,
                           const struct attempt *page, struct now now);

void standby_note_page(struct standby *s, struct standby_incident *i, struct str to, bool refused,
                       struct now now);
void standby_write_paged(struct json_writer *w, const struct standby_incident *i);
void standby_restore_paged(struct standby_incident *i, struct json_object *record);
