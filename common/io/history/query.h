/* Questions to the history, answered on a thread of their own. */
#pragma once

#include "common/io/history/history.h"

/* `{"lines":[…],"alerts":{…},"more":…}`: the newest lines of the time asked for that are about an
 * alert with such labels, or all, newest first; the labels of the alerts that they name. */
MUST_CHECK int history_read(const char *folder, const struct history_query *q, struct buf *ret,
                            struct err *err);
