/* Remembers mail servers that turned out to require implicit TLS although it is not configured.
 * Only the first email to such a server has to wait for the greeting to time out. */
#pragma once

#include "common/core/engine/engine.h"

struct smtp_implicit_tls; /* Set of servers. NULL is an empty set. */

/* Maximum number of servers. Further ones are not remembered. */
#define SMTP_IMPLICIT_TLS_MAX 1000

void smtp_implicit_tls_free(struct smtp_implicit_tls **all);
void smtp_implicit_tls_add(struct smtp_implicit_tls **all, const struct engine_mail *server);
void smtp_implicit_tls_remove(struct smtp_implicit_tls **all, const struct engine_mail *server);
bool smtp_implicit_tls_has(struct smtp_implicit_tls *const *all, const struct engine_mail *server);
