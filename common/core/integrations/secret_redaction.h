/* Keeps the secrets in a receiver's settings out of texts that people can read. */
#pragma once

#include "common/base/log/redactor.h"
#include "common/core/integrations/integration.h"

#define SECRETS_TEXT_BYTES_MAX KIB(8) /* a longer error text is cut */

/* Adds the secrets of one receiver entry, both inline and from files. With parts, this also adds
 * the parts of secret URLs and templates. Returns true if the entry's URL is a secret. */
bool secrets_collect(struct redactor *r, const struct integration *in, const void *config,
                     const struct secret_files *files, bool parts);

/* Redacts an error text that may quote the service's response. Such texts reach the log, alarms,
 * the history, incident timelines and other nodes. The result is allocated in the call's arena. */
struct str secrets_redact(const struct integration *in, const struct integration_call *c,
                          struct str text);
