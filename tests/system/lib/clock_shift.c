/* A library for LD_PRELOAD that sets a program's wall clock CLOCK_SHIFT_SECONDS ahead. To step the
 * clock of a running program, change the binary `long` in the file CLOCK_SHIFT_FILE instead. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static long fixed_s;
static const volatile long *shift_s = &fixed_s;

__attribute__((constructor)) static void read_shift(void)
{
    const char *text = getenv("CLOCK_SHIFT_SECONDS"), *path = getenv("CLOCK_SHIFT_FILE");
    int fd;

    fixed_s = text != NULL ? strtol(text, NULL, 10) : 0;
    if (path == NULL)
        return;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        abort();
    shift_s = mmap(NULL, sizeof(*shift_s), PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    static typeof(&clock_gettime) _Atomic next; /* It may be that of skip_idle_preload.c. */

    if (next == nullptr)
        next = (typeof(&clock_gettime))dlsym(RTLD_NEXT, "clock_gettime");
    int rc = next(clock_id, tp);

    if (rc == 0 && clock_id == CLOCK_REALTIME)
        tp->tv_sec += *shift_s;
    return rc;
}
