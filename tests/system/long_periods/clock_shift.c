/* A library for LD_PRELOAD that sets a program's wall clock CLOCK_SHIFT_SECONDS ahead. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long shift_s;

__attribute__((constructor)) static void read_shift(void)
{
    const char *text = getenv("CLOCK_SHIFT_SECONDS");

    shift_s = text != NULL ? strtol(text, NULL, 10) : 0;
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int rc = (int)syscall(SYS_clock_gettime, clock_id, tp);

    if (rc == 0 && clock_id == CLOCK_REALTIME)
        tp->tv_sec += shift_s;
    return rc;
}
