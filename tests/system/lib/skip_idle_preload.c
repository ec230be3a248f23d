/* A library for LD_PRELOAD that puts a process on the clock of skip_idle.c.
 *
 * It adds the skipped time to the clocks, and publishes the deadline of every wait. If a skip
 * passes that deadline, the thread receives WAKE_SIGNAL, whose handler shortens the timeout. The
 * kernel reads the timeout from the same memory, so a signal just before the system call is not
 * lost. Timestamps of files, and timeouts that the kernel keeps for sockets, stay in real time. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "skip_idle.h"

#define REAL(name) \
    ({ \
        static typeof(&(name)) _Atomic next; \
        if (next == nullptr) \
            next = (typeof(&(name)))dlsym(RTLD_NEXT, #name); \
        next; \
    })

/* Repeats a call that uses `current.timeout`, until anything other than WAKE_SIGNAL ends it. */
#define WAIT(id, until_ns, absolute, call) \
    ({ \
        int result; \
        begin_wait(id, until_ns, absolute); \
        do { \
            current.was_signaled = false; \
            update_timeout(); \
            result = (int)(call); \
        } while (result == -1 && errno == EINTR && current.was_signaled); \
        end_wait(); \
        result; \
    })

constexpr int64_t NEVER = INT64_MAX / 2;

static struct shared_clock *shared;
static char clock_setting[64];

[[gnu::tls_model("initial-exec")]] static thread_local struct {
    clockid_t clock;
    int64_t until_ns;
    bool is_absolute;
    struct timespec timeout; /* For the kernel, in real time. */
    volatile bool was_signaled;
    sigset_t mask_before;
} current;

/* An event loop has one timer, which only its own thread sets. */
static thread_local struct {
    int fd;
    int64_t until_ns;
} loop_timer = {.until_ns = NEVER};

static int64_t to_ns(const struct timespec *t)
{
    return t->tv_sec >= NEVER / NS_PER_S ? NEVER : t->tv_sec * NS_PER_S + t->tv_nsec;
}

static struct timespec from_ns(int64_t ns)
{
    return ns <= 0 ? (struct timespec){} : (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
}

static int64_t skipped_ns()
{
    return shared != nullptr ? shared->skipped_ns : 0;
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int rc = REAL(clock_gettime)(clock_id, tp);

    if (rc == 0 && clock_id >= 0 && clock_id != CLOCK_PROCESS_CPUTIME_ID &&
        clock_id != CLOCK_THREAD_CPUTIME_ID)
        *tp = from_ns(to_ns(tp) + skipped_ns());
    return rc;
}

static int64_t now_ns(clockid_t clock)
{
    struct timespec t;

    clock_gettime(clock, &t);
    return to_ns(&t);
}

int gettimeofday(struct timeval *restrict tv, void *restrict)
{
    struct timespec t = from_ns(now_ns(CLOCK_REALTIME));

    TIMESPEC_TO_TIMEVAL(tv, &t);
    return 0;
}

time_t time(time_t *timer)
{
    time_t now = now_ns(CLOCK_REALTIME) / NS_PER_S;

    return timer != nullptr ? *timer = now : now;
}

static void update_timeout()
{
    int64_t base_ns = current.is_absolute ? skipped_ns() : now_ns(current.clock);

    current.timeout = from_ns(current.until_ns - base_ns);
}

static void on_wake_signal(int)
{
    current.was_signaled = true;
    update_timeout();
}

static void begin_wait(clockid_t clock, int64_t until_ns, bool is_absolute)
{
    sigset_t wake;

    current.clock = clock;
    current.until_ns = until_ns;
    current.is_absolute = is_absolute;
    sigemptyset(&wake);
    sigaddset(&wake, WAKE_SIGNAL);
    pthread_sigmask(SIG_UNBLOCK, &wake, &current.mask_before);
    if (shared != nullptr)
        shared->deadline_ns[gettid()] = until_ns - now_ns(clock) + now_ns(CLOCK_MONOTONIC);
}

static void end_wait()
{
    if (shared != nullptr)
        shared->deadline_ns[gettid()] = 0;
    if (sigismember(&current.mask_before, WAKE_SIGNAL))
        pthread_sigmask(SIG_SETMASK, &current.mask_before, nullptr);
}

[[gnu::constructor]] static void attach()
{
    const char *path = getenv(CLOCK_FILE_VARIABLE);
    int fd = path != nullptr ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *mapped = mmap(nullptr, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

    if (mapped == MAP_FAILED)
        abort();
    shared = mapped;
    close(fd);
    (void)snprintf(clock_setting, sizeof(clock_setting), CLOCK_FILE_VARIABLE "=%s", path);
    now_ns(CLOCK_MONOTONIC); /* The handler must not be the first to look up clock_gettime. */
    sigaction(WAKE_SIGNAL,
              &(struct sigaction){.sa_handler = on_wake_signal, .sa_flags = SA_RESTART}, nullptr);
}

static int64_t after_ms(int timeout_ms)
{
    return timeout_ms < 0 ? NEVER : now_ns(CLOCK_MONOTONIC) + timeout_ms * NS_PER_MS;
}

static int poll_until(clockid_t clock, int64_t until_ns, struct pollfd *fds, nfds_t count)
{
    return WAIT(clock, until_ns, false,
                syscall(SYS_ppoll, fds, count, &current.timeout, nullptr, 0));
}

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    return poll_until(CLOCK_MONOTONIC, after_ms(timeout), fds, nfds);
}

int select(int nfds, fd_set *restrict readfds, fd_set *restrict writefds,
           fd_set *restrict exceptfds, struct timeval *restrict timeout)
{
    int64_t until_ns = NEVER;

    if (timeout != nullptr)
        until_ns = now_ns(CLOCK_MONOTONIC) + timeout->tv_sec * NS_PER_S + timeout->tv_usec * 1000;
    return WAIT(
        CLOCK_MONOTONIC, until_ns, false,
        syscall(SYS_pselect6, nfds, readfds, writefds, exceptfds, &current.timeout, nullptr));
}

int clock_nanosleep(clockid_t clock_id, int flags, const struct timespec *req, struct timespec *rem)
{
    int64_t until_ns = to_ns(req) + (flags & TIMER_ABSTIME ? 0 : now_ns(clock_id));

    if (poll_until(clock_id, until_ns, nullptr, 0) == 0)
        return 0;
    if (rem != nullptr)
        *rem = from_ns(until_ns - now_ns(clock_id));
    return EINTR;
}

int nanosleep(const struct timespec *requested_time, struct timespec *remaining)
{
    return clock_nanosleep(CLOCK_MONOTONIC, 0, requested_time, remaining) == 0 ? 0 : -1;
}

int usleep(useconds_t useconds)
{
    struct timespec duration = from_ns((int64_t)useconds * 1000);

    return nanosleep(&duration, nullptr);
}

unsigned sleep(unsigned seconds)
{
    struct timespec left = {.tv_sec = seconds};

    return nanosleep(&left, &left) == 0 ? 0 : (unsigned)left.tv_sec;
}

/* Only loop.c sets a timer, to an absolute time on CLOCK_BOOTTIME. */
int timerfd_settime(int ufd, int flags, const struct itimerspec *utmr, struct itimerspec *otmr)
{
    if (flags != TFD_TIMER_ABSTIME)
        abort();
    loop_timer.fd = ufd;
    loop_timer.until_ns = to_ns(&utmr->it_value);
    int64_t real_ns = loop_timer.until_ns - skipped_ns();
    struct itimerspec real = {.it_value =
                                  from_ns(real_ns > 0 ? real_ns : 1)}; /* 0 would stop it. */
    return REAL(timerfd_settime)(ufd, flags, &real, otmr);
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    int64_t until_ns = timeout < 0 ? NEVER : now_ns(CLOCK_BOOTTIME) + timeout * NS_PER_MS;

    for (;;) {
        if (loop_timer.until_ns <= now_ns(CLOCK_BOOTTIME)) {
            timerfd_settime(loop_timer.fd, TFD_TIMER_ABSTIME,
                            &(struct itimerspec){.it_value.tv_nsec = 1}, nullptr);
            loop_timer.until_ns = NEVER;
        }
        int64_t first_ns = loop_timer.until_ns < until_ns ? loop_timer.until_ns : until_ns;
        int n = WAIT(CLOCK_BOOTTIME, first_ns, false,
                     epoll_pwait2(epfd, events, maxevents, &current.timeout, nullptr));

        if (n != 0 || first_ns == until_ns)
            return n;
    }
}

int sem_timedwait(sem_t *restrict sem, const struct timespec *restrict abstime)
{
    return sem_clockwait(sem, CLOCK_REALTIME, abstime);
}

int sem_clockwait(sem_t *restrict sem, clockid_t clock, const struct timespec *restrict abstime)
{
    return WAIT(clock, to_ns(abstime), true, REAL(sem_clockwait)(sem, clock, &current.timeout));
}

int pthread_cond_timedwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict abstime)
{
    /* A condition variable does not reveal its clock, but the two clocks are decades apart. */
    clockid_t clock =
        to_ns(abstime) > now_ns(CLOCK_REALTIME) / 2 ? CLOCK_REALTIME : CLOCK_MONOTONIC;

    return WAIT(clock, to_ns(abstime), true,
                REAL(pthread_cond_timedwait)(cond, mutex, &current.timeout));
}

/* Nagle's algorithm would wait for a timer of the kernel, during which all processes look idle. */
int socket(int domain, int type, int protocol)
{
    int fd = REAL(socket)(domain, type, protocol);

    if (fd >= 0 && (domain == AF_INET || domain == AF_INET6) && (type & 0xf) == SOCK_STREAM)
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return fd;
}

static void add_item(char *setting, size_t size, const char *item)
{
    size_t length = strlen(setting);

    if (strstr(setting, item) == nullptr)
        (void)snprintf(setting + length, size - length, ":%s", item);
}

/* Keeps a program on the clock if the test gives it an environment of its own. This runs after
 * vfork, so it must not allocate memory. */
int execve(const char *path, char *const argv[], char *const envp[])
{
    char preload[1024] = "LD_PRELOAD=", sanitizer[1024] = "ASAN_OPTIONS=";
    char *settings[1024] = {preload, sanitizer, clock_setting};
    size_t count = 3;

    for (; *envp != nullptr && count < sizeof(settings) / sizeof(*settings) - 1; envp++) {
        if (strncmp(*envp, "LD_PRELOAD=", strlen("LD_PRELOAD=")) == 0)
            (void)snprintf(preload, sizeof(preload), "%s", *envp);
        else if (strncmp(*envp, "ASAN_OPTIONS=", strlen("ASAN_OPTIONS=")) == 0)
            (void)snprintf(sanitizer, sizeof(sanitizer), "%s", *envp);
        else if (strcmp(*envp, clock_setting) != 0)
            settings[count++] = *envp;
    }
    add_item(preload, sizeof(preload), PRELOAD_LIBRARY);
    add_item(sanitizer, sizeof(sanitizer), ANY_LINK_ORDER);
    return (int)syscall(SYS_execve, path, argv, settings);
}
