#include "common/cli/plan/progress.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct progress progress_begin(const char *task)
{
    struct progress p = {.task = isatty(STDERR_FILENO) ? task : NULL, .percent = -1};

    progress_set(&p, 0, 1);
    return p;
}

void progress_set(struct progress *p, int64_t done, int64_t total)
{
    int percent;

    if (p->task == NULL)
        return;
    percent = (int)clamp_i64(done * 100 / max_i64(total, 1), 0, 100);
    if (percent > p->percent) {
        p->percent = percent;
        fprintf(stderr, "\r%s: %d%%", p->task, percent);
    }
}

void progress_end(struct progress *p)
{
    if (p->task != NULL)
        fprintf(stderr, "\r%*s\r", (int)(strlen(p->task) + strlen(": 100%")), "");
    p->task = NULL;
}
