/* Texts for a person's eyes: whatever a receiver's settings hold as a secret is <secret>. */
#pragma once

#include "common/core/integrations/integration.h"
#include "common/core/receivers/receivers.h"

struct redact;

/* Knows the secrets of the entry, inline and in `files`; all in the arena. */
struct redact *redact_new(const struct receiver_integration *to, const struct secret_files *files,
                          struct arena *a);
/* The text with each secret replaced, as it is and as JSON, a URL or a form would write it. */
struct str redact_text(const struct redact *r, struct str text, struct arena *a);
/* Of a URL that is a secret as a whole only scheme and host are left. */
struct str redact_url(const struct redact *r, struct str url, struct arena *a);
