/* Hides secrets in output for the user by replacing every secret of an integration's configuration
 * with <secret>. */
#pragma once

#include "common/core/integrations/integration.h"
#include "common/core/receivers/receivers_load.h"

struct redact;

/* Collects the secrets of the integration, both inline and from `files`. Everything is allocated in
 * the arena. */
struct redact *redact_new(const struct receiver_integration *to, const struct secret_files *files,
                          struct arena *a);
/* Returns the text with each secret replaced, whether it appears verbatim or JSON-, URL- or
 * HTML-encoded. */
struct str redact_text(const struct redact *r, struct str text, struct arena *a);
/* Returns the URL with its secrets replaced. If the whole URL is a secret, only the scheme and host
 * remain. */
struct str redact_url(const struct redact *r, struct str url, struct arena *a);
