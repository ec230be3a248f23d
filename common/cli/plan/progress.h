/* Shows the progress of a long task on one line of stderr, if stderr is a terminal. */
#pragma once

#include "common/base/base.h"

struct progress {
    const char *task; /* NULL if nothing is shown. */
    int percent;
};

struct progress progress_begin(const char *task);
void progress_set(struct progress *p, int64_t done, int64_t total);
/* Erases the line. */
void progress_end(struct progress *p);
