/* Builds the notification of "tocsinctl receivers test". A preview has the words of a real one, and
 * a notification that is sent is marked as a test. Neither has the keys of a real alert group or
 * incident, so a service cannot merge the test with one, or resolve one. */
#pragma once

#include "common/cli/receivers/receiver_select.h"
#include "common/core/model/notice.h"

MUST_CHECK int receiver_notice_build(const struct cli_args *a, const struct receiver_selection *s,
                                     const struct receiver *r, struct arena *arena,
                                     struct notice *ret, struct err *err);
