/* A drill sends a test page to the recipients of the first standby step. It opens no incident and
 * does not affect standby. Any edge of the group accepts the confirmation. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct json_writer;
struct metrics;
struct received_part;
struct sms_phone;
struct sms_request;

/* ---- send.c ---- */

void drill_init(struct edge *e);
void drill_free(struct edge *e);
void drill_post(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
int64_t drill_run(struct edge *e, struct now now, struct out *out);
bool drill_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                     struct out *out);

/* ---- confirm.c ---- */

void drill_confirm_post(struct edge *e, const struct engine_request *r, struct now now,
                        struct out *out);
/* Lets the phone reply to the latest drill if it was a recipient. */
void drill_list_message(struct sms_request *q, const struct sms_phone *phone);
/* Writes the member "drill" if there has been one. It contains no codes. */
void drill_write_status(const struct edge *e, struct json_writer *w);
void drill_metrics(const struct edge *e, struct metrics *m);

/* ---- replication.c ---- */

/* Stores the record and sends it to the peers. */
void drill_save(struct edge *e, struct out *out);
MUST_CHECK int drill_restore(struct edge *e, struct str row, struct err *err);
int64_t drill_gossip_send(struct edge *e, struct now now, struct out *out);
int drill_gossip_receive(struct edge *e, const struct received_part *in, struct out *out);
