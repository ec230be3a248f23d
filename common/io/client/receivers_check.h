/* What Alertmanager refuses when it makes the HTTP clients of its receivers, though the text is
 * right: certificates that cannot be used, TLS versions that exclude each other, secrets of a
 * store that is not there. Files with passwords and tokens are not looked at: they may come later.
 */
#pragma once

#include "common/core/receivers/receivers.h"
#include "common/core/schema/diagnostics.h"

/* -EINVAL with mistakes in the report. Only receivers with used[receiver->index] are looked at, as
 * there. */
MUST_CHECK int receivers_check_clients(const struct receivers *r, const bool *used,
                                       struct config_report *report);
