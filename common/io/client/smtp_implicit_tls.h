/* Mail servers that say nothing before TLS, though no setting tells: who has waited once for their
 * greeting need not do so for each mail. */
#pragma once

#include "common/core/engine/engine.h"

struct smtp_silent; /* a set; NULL is an empty one */

#define SMTP_SILENT_MAX 1000 /* servers; no more are remembered */

void smtp_silent_free(struct smtp_silent **all);
void smtp_silent_add(struct smtp_silent **all, const struct engine_mail *server);
void smtp_silent_remove(struct smtp_silent **all, const struct engine_mail *server);
bool smtp_silent_has(struct smtp_silent *const *all, const struct engine_mail *server);
