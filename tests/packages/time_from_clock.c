/* Extends clock_shift.c to time(), with which OpenSSL checks the dates of certificates. */
#include <time.h>

time_t time(time_t *timer)
{
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (timer != NULL)
        *timer = now.tv_sec;
    return now.tv_sec;
}
