/* Removes a receiver's secrets from strings that are shown to people, such as error messages. */
#pragma once

#include "common/base/log/redactor.h"
#include "common/core/integrations/integration.h"

#define SECRETS_TEXT_BYTES_MAX KIB(8) /* Longer error messages are truncated. */

/* Adds the secrets of one integration to the redactor, both inline and from files. CONFIG_PATH
 * files, such as the password_file in http_config, are not included. If `parts` is set, the
 * individual parts of secret URLs and templates are added too. Returns true if the integration's
 * URL is a secret. */
bool secrets_collect(struct redactor *r, const struct integration *in, const void *config,
                     const struct secret_files *files, bool parts);

/* Removes the secrets and the recipient's contacts from an error message that may quote the
 * service's response. Such messages reach the log, alarms, the history, incident timelines and
 * other nodes. The result is allocated in the call's arena. */
struct str secrets_redact(const struct integration *in, const struct integration_call *c,
                          struct str text);
