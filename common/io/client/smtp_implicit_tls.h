/* Remembers mail servers that turned out to require implicit TLS although it is not configured.
 * Only the first email to such a server has to wait for the greeting to time out. */
#pragma once

#include "common/core/engine/engine.h"

struct smtp_silent; /* Set of servers. NULL is an empty set. */

#define SMTP_SILENT_MAX 1000 /* Maximum number of servers. Further ones are not remembered. */

void smtp_silent_free(struct smtp_silent **all);
void smtp_silent_add(struct smtp_silent **all, const struct engine_mail *server);
void smtp_silent_remove(struct smtp_silent **all, const struct engine_mail *server);
bool smtp_silent_has(struct smtp_silent *const *all, const struct engine_mail *server);
