/* New alerts in an acknowledged incident. An ack covers the alerts that its node knew, and those
 * that people had been paged for: an alert is (site, fingerprint), and stays covered while the
 * incident is open. What no ack covers is gathered for NEW_ALERTS_GATHER_MS; then a lap begins
 * (escalate.c), unless the last such lap began a short while ago: whoever has acknowledged is
 * paged, in a round of their own, then the policy is begun anew. An ack that was given in an
 * earlier lap holds again when what is new has ended.
 *
 * Acks of nodes that recorded no positions cover everything, and so do all where the rule says so.
 */
#pragma once

#include "common/base/base.h"

#define NEW_ALERTS_GATHER_MS (30 * MS_PER_S)
#define NEW_ALERTS_APART_MS (5 * MS_PER_MIN) /* doubles with each lap */
#define NEW_ALERTS_APART_MS_MAX (60 * MS_PER_MIN)

struct ack;
struct global;
struct incident;
struct member;
struct person;
struct stream;

/* m has come to i. */
void new_alerts_join(struct global *g, struct incident *i, struct member *m);
void new_alerts_leave(struct member *m); /* … goes from its incident */
/* m fires or does so no longer, or is suppressed. */
void new_alerts_note(struct global *g, struct member *m);
/* The incident's acks, or its rule, have changed. */
void new_alerts_review(struct global *g, struct incident *i);
/* The ack is taken here and now. */
void new_alerts_cover(const struct incident *i, struct ack *a);
/* It was given elsewhere, a while ago: for what people had been paged for. */
void new_alerts_cover_paged(const struct incident *i, struct ack *a);

/* Another node tells of the ack; false: that is no news. One that says nothing of what it covers
 * never replaces one that does. */
bool new_alerts_merge_ack(struct ack *a, const struct ack *said);

/* Whatever joins the incident. */
bool new_alerts_covers_all(const struct incident *i, const struct ack *a);

/* When the next lap begins for what is new, TIME_NEVER: there is nothing. */
int64_t new_alerts_due_mono(const struct global *g, const struct incident *i);
/* It does, claimed here. */
void new_alerts_begin(struct global *g, struct incident *i);
/* Another node tells of that many laps for new alerts, the last one at that time by its clock. */
void new_alerts_merge(const struct global *g, struct incident *i, uint64_t rounds, int64_t wall_ms);
/* Whom a lap begins with: the user who has acknowledged last. NULL: global.yml has no such user, so
 * the policy is all there is; or they were on call, and their shift has ended since. Then whoever
 * has taken over is woken, and not who has gone to bed. */
const struct person *new_alerts_acker(const struct global *g, const struct incident *i);
/* The same once the lap has begun, whatever shift ends meanwhile. */
const struct person *new_alerts_last_acker(const struct global *g, const struct incident *i);
/* Alerts, each once, that fire and that no ack covers. */
size_t new_alerts_count(const struct global *g, const struct incident *i);

/* m's stream is forgotten next. What people know of m they know of that episode of `heir`, which
 * goes on with the same alert. */
void incident_on_heir(struct global *g, struct member *m, const struct stream *heir, uint64_t epoch,
                      uint64_t episode);
