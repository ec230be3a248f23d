/* A snapshot of the global tier's escalation progress and acknowledgements. It is built from the
 * cached mirrors when standby begins. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct alert;
struct edge;
struct spool;
struct spool_row;
struct standby_known;

struct standby_known_ack {
    struct str id, by, comment;
    int64_t at_wall_ms;
    int64_t ends_mono_ms; /* when it times out, or TIME_NEVER */
};

struct standby_known *standby_known_new(const struct edge *e, struct now now);
void standby_known_free(struct standby_known *k);
/* When the alert, which global nodes have, is to be paged next, or was, by what they have said;
 * TIME_NEVER: it is acknowledged, or nobody can tell. What they have not said stays as it is. All
 * is lent. */
void standby_known_due(const struct standby_known *k, const char *id, const struct spool *spool,
                       const struct spool_row *row, struct now now, int64_t *ret_mono_ms,
                       const struct standby_known_ack **ret_ack, struct str *ret_incident);
/* Returns whether a person has resolved this firing by force. It identifies the alert by name,
 * which still works after the edge was restored from a backup. */
bool standby_known_is_forced(const struct standby_known *k, struct str site, const struct alert *a);
/* The same of an alert that has ended and fires again, which they have not heard of. False:
 * somebody has acknowledged, or nobody was paged. */
bool standby_known_goes_on(const struct standby_known *k, const char *id, int64_t *ret_mono_ms);
/* Returns the shortest ack_timeout among the policies of the incidents with this name: 0 if they
 * have none, and -1 if no global node has reported it. */
int64_t standby_known_ack_timeout_ms(const struct standby_known *k, const char *id);
/* Whose the alerts are, by the global nodes' word; "": they have not said. Lent. */
struct str standby_known_team(const struct standby_known *k, const char *id);
/* Another one after each step that a global node has taken for what is called so here. */
uint64_t standby_known_position(const struct standby_known *k, const char *id);
/* When they took the last one; STANDBY_LONG_AGO. */
int64_t standby_known_stepped_mono(const struct standby_known *k, const char *id);
/* They have taken the ack back. */
bool standby_known_revoked(const struct standby_known *k, const char *id, struct str ack);
