/* A library for LD_PRELOAD that runs a node in the virtual time of virtual_time.py.
 *
 * A node runs only during its turn. When it has nothing left to do, it writes its next deadline to
 * TURN_FD, and reads the time of its next turn from there. Its epoll instance is added to POLL_FD,
 * so the test sees when the node has input. All times are nanoseconds since EPOCH_S. */
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)
#define UPTIME_S 1000
#define NEVER INT64_MAX
#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

static _Atomic int64_t now_ns;
static int64_t epoch_s, timer_ns = NEVER;
static int turn_fd, timer_fd = -1;

/* The store's writer. Without a history, no other thread waits with a timeout. */
static struct {
    pthread_cond_t *_Atomic cond; /* NULL while the thread works. */
    pthread_t thread;
    _Atomic int64_t until_ns;
    sem_t woken, parked;
} writer = {.until_ns = NEVER};

static int64_t setting(const char *name)
{
    const char *text = getenv(name);

    if (text == NULL)
        abort();
    return strtoll(text, NULL, 10);
}

__attribute__((constructor)) static void start(void)
{
    epoch_s = setting("EPOCH_S");
    now_ns = setting("NOW_NS");
    turn_fd = (int)setting("TURN_FD");
    sem_init(&writer.woken, 0, 0);
    sem_init(&writer.parked, 0, 0);
}

static int64_t since_start(const struct timespec *t)
{
    return (t->tv_sec - UPTIME_S) * NS_PER_S + t->tv_nsec;
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int64_t ns = now_ns;

    tp->tv_sec = ns / NS_PER_S + (clock_id == CLOCK_REALTIME ? epoch_s : UPTIME_S);
    tp->tv_nsec = ns % NS_PER_S;
    return 0;
}

int timerfd_create(int id, int flags)
{
    return timer_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
}

int timerfd_settime(int ufd, int flags, const struct itimerspec *utmr, struct itimerspec *otmr)
{
    timer_ns = since_start(&utmr->it_value);
    return 0;
}

int fsync(int fd)
{
    return 0;
}

int fdatasync(int fildes)
{
    return 0;
}

int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
                           const struct timespec *abstime)
{
    static bool has_run; /* The main thread does not wait for a writer that has just started. */

    if (gettid() == getpid())
        return REAL(pthread_cond_timedwait)(cond, mutex, abstime);
    writer.thread = pthread_self();
    writer.cond = cond;
    writer.until_ns = since_start(abstime);
    pthread_mutex_unlock(mutex);
    if (has_run)
        sem_post(&writer.parked);
    sem_wait(&writer.woken);
    has_run = true;
    pthread_mutex_lock(mutex);
    return since_start(abstime) <= now_ns ? ETIMEDOUT : 0;
}

static bool is_signaled;

/* The writer runs only once the main thread is idle, so their order is always the same. */
int pthread_cond_signal(pthread_cond_t *cond)
{
    if (cond != writer.cond)
        return pthread_cond_broadcast(cond);
    is_signaled = true;
    return 0;
}

static bool run_writer(void)
{
    if (!is_signaled && writer.until_ns > now_ns)
        return false;
    is_signaled = false;
    writer.cond = NULL;
    sem_post(&writer.woken);
    sem_wait(&writer.parked);
    return true;
}

/* A node that is stopping waits for its writer outside the event loop, here and in pthread_join. */
int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    if (gettid() != getpid() || !is_signaled)
        return REAL(pthread_cond_wait)(cond, mutex);
    pthread_mutex_unlock(mutex);
    run_writer();
    return pthread_mutex_lock(mutex);
}

int pthread_join(pthread_t th, void **thread_return)
{
    if (writer.cond != NULL && pthread_equal(th, writer.thread)) {
        writer.cond = NULL;
        sem_post(&writer.woken);
    }
    return REAL(pthread_join)(th, thread_return);
}

static void end_turn(int64_t ns)
{
    ns = timer_ns < ns ? timer_ns : ns;
    ns = writer.until_ns < ns ? writer.until_ns : ns;
    if (write(turn_fd, &ns, sizeof(ns)) != sizeof(ns) ||
        read(turn_fd, &ns, sizeof(ns)) != sizeof(ns))
        _exit(0);
    now_ns = ns;
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    static bool has_started;
    int64_t until_ns = timeout < 0 ? NEVER : now_ns + timeout * (NS_PER_S / 1000);

    if (!has_started) {
        has_started = true;
        epoll_ctl((int)setting("POLL_FD"), EPOLL_CTL_ADD, epfd,
                  &(struct epoll_event){.events = EPOLLIN, .data.fd = (int)setting("POLL_KEY")});
    }
    for (;;) {
        if (timer_ns <= now_ns) {
            timer_ns = NEVER;
            eventfd_write(timer_fd, 1);
        }
        int n = epoll_pwait(epfd, events, maxevents, 0, NULL);

        if (n != 0 || until_ns <= now_ns)
            return n;
        if (!run_writer())
            end_turn(until_ns);
    }
}
