/* Alertmanager's template data from a notice, and pieces of it. Everything lies in the arena; texts
 * of the notice are lent. */
#pragma once

#include "common/core/model/notice.h"
#include "common/core/template/value.h"

/* The dot of a notification: .Receiver (metacharacters of regular expressions escaped, as
 * Alertmanager shows it), .Status, .Alerts … */
struct tv data_from_notice(struct arena *a, const struct notice *n, struct labels route_labels);

/* .Status: firing or resolved; of what follows a page acknowledged or reassigned, too. */
struct str data_status(const struct notice *n);

struct tv data_kv(struct arena *a, struct labels l);

/* The fields of a template.Data and template.Alert in their order (value.c). */
#define DATA_FIELDS 9
#define DATA_ROUTE_LABELS 7
#define DATA_ALERT_FIELDS 7

/* Behind the fields lies what only methods read, .Incident, .PossibleDuplicate, .User and how many
 * alerts have no room: whoever prints the whole data sees Alertmanager's. Zeroed places are no
 * page's. */
#define DATA_PLACES (DATA_FIELDS + 4)

void data_string(struct buf *b, struct tv v); /* String of a KV or Pairs: a=1, b=2 */
