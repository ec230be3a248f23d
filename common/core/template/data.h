/* Converts a notice into the data that Alertmanager's templates expect. The values are allocated in
 * the arena, and their strings are borrowed from the notice. */
#pragma once

#include "common/core/model/notice.h"
#include "common/core/template/value.h"

/* Returns the value of dot for a notification template, with .Receiver, .Status, .Alerts and so on.
 * As in Alertmanager, regular expression metacharacters in .Receiver are escaped. */
struct tv data_from_notice(struct arena *a, const struct notice *n, struct labels route_labels);

/* Returns a copy of the data in which .SMS has these values. */
struct tv data_with_sms(struct arena *a, struct tv data, struct labels sms);

/* Returns .Status, which is "firing" or "resolved". For a follow-up to a page, it can also be
 * "acknowledged", "replaced" or "reassigned". */
struct str data_status(const struct notice *n);

struct tv data_kv(struct arena *a, struct labels l);

/* Field counts and indexes of template.Data and template.Alert. They must match the field lists in
 * value.c. */
#define DATA_FIELDS 9
#define DATA_ROUTE_LABELS 7
#define DATA_ALERT_FIELDS 7

/* Six hidden slots follow the fields of template.Data: .Incident, .PossibleDuplicate, .User, the
 * number of omitted alerts, .Digest and .SMS. Only methods read them, so printing the whole data
 * gives the same output as in Alertmanager. A slot that does not apply to the notice is zeroed. */
#define DATA_PLACES (DATA_FIELDS + 6)

/* Formats a KV or Pairs value like its String method, for example "a=1, b=2". */
void data_string(struct buf *b, struct tv v);
