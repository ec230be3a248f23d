/* Detects valid-looking receiver settings that Alertmanager rejects when it creates its HTTP
 * clients: unusable certificates, conflicting TLS versions, and references to a secret store, which
 * does not exist. Password and token files are not checked, because they may be created later. */
#pragma once

#include "common/core/receivers/receivers_load.h"
#include "common/core/schema/diagnostics.h"

/* Checks the receivers for which used[receiver->index] is true. As in Alertmanager, unused
 * receivers are skipped. If there are errors, adds them to the report and returns -EINVAL. */
MUST_CHECK int receivers_check_clients(const struct receivers *r, const bool *used,
                                       struct config_report *report);
