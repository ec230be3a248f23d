#include "common/io/sys/systemd.h"

#include "common/base/queue.h"
#include "common/base/str.h"
#include "common/io/sys/thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define LISTEN_FDS_MAX 64

struct message {
    STAILQ_ENTRY(message) link;
    char text[];
};

/* Backlog of notifications. When systemd's queue is full, a background thread sends the message
 * with a blocking call. Later messages are queued behind it to keep the order. The thread exits
 * when the backlog is empty. */
static struct {
    pthread_mutex_t lock;
    STAILQ_HEAD(, message) messages;
    struct sockaddr_un to;
    socklen_t to_n;
    bool running;
} backlog = {.lock = PTHREAD_MUTEX_INITIALIZER,
             .messages = STAILQ_HEAD_INITIALIZER(backlog.messages)};

static int send_state(const char *state, const struct sockaddr_un *to, socklen_t to_n, int flags)
{
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | flags, 0);
    int r;

    if (fd < 0)
        return -errno;
    r = sendto(fd, state, strlen(state), MSG_NOSIGNAL, (const struct sockaddr *)to, to_n) < 0
            ? -errno
            : 0;
    close(fd);
    return r;
}

static void *backlog_thread_main(void *arg UNUSED)
{
    struct message *m;

    pthread_mutex_lock(&backlog.lock);
    while ((m = STAILQ_FIRST(&backlog.messages)) != NULL) {
        STAILQ_REMOVE_HEAD(&backlog.messages, link);
        pthread_mutex_unlock(&backlog.lock);
        while (send_state(m->text, &backlog.to, backlog.to_n, 0) == -EINTR)
            continue;
        free(m);
        pthread_mutex_lock(&backlog.lock);
    }
    backlog.running = false;
    pthread_mutex_unlock(&backlog.lock);
    return NULL;
}

/* Appends a message to the backlog. The caller must hold backlog.lock. */
static void backlog_append(const char *state)
{
    struct message *m = xmalloc(sizeof(*m) + strlen(state) + 1);

    memcpy(m->text, state, strlen(state) + 1);
    STAILQ_INSERT_TAIL(&backlog.messages, m, link);
}

/* Starts the thread that sends the backlog. The caller must hold backlog.lock. */
static void backlog_start_thread(void)
{
    pthread_t thread;

    backlog.running = thread_start(&thread, backlog_thread_main, NULL) == 0;
    if (backlog.running)
        (void)pthread_detach(thread);
}

void service_notify(const char *state)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    size_t n = path != NULL ? strlen(path) : 0;
    socklen_t to_n = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n);

    if (n < 2 || n >= sizeof(to.sun_path) || (path[0] != '/' && path[0] != '@'))
        return;
    memcpy(to.sun_path, path, n);
    if (path[0] == '@')
        to.sun_path[0] = '\0';
    pthread_mutex_lock(&backlog.lock);
    if (backlog.running) {
        /* Do not queue watchdog pings, because the next ping serves the same purpose. */
        if (strcmp(state, "WATCHDOG=1") != 0)
            backlog_append(state);
    } else if (send_state(state, &to, to_n, SOCK_NONBLOCK) == -EAGAIN) {
        backlog.to = to;
        backlog.to_n = to_n;
        backlog_append(state);
        backlog_start_thread();
    }
    pthread_mutex_unlock(&backlog.lock);
}

void service_notify_reloading(void)
{
    char text[80];
    struct timespec ts;

    (void)clock_gettime(CLOCK_MONOTONIC, &ts); /* systemd requires this clock. */
    (void)snprintf(text, sizeof(text), "RELOADING=1\nMONOTONIC_USEC=%lld",
                   (long long)ts.tv_sec * 1000000 + ts.tv_nsec / 1000);
    service_notify(text);
}

/* Parses the environment variable `name` as a number. Returns false if the variable pid_name
 * contains the ID of another process, or if it is unset and pid_required is true. */
static bool env_number_for_process(const char *name, const char *pid_name, bool pid_required,
                                   uint64_t *ret)
{
    const char *pid = getenv(pid_name), *value = getenv(name);
    uint64_t n;

    if (value == NULL || (pid == NULL && pid_required))
        return false;
    if (pid != NULL && (!str_to_u64(str_from(pid), &n) || n != (uint64_t)getpid()))
        return false;
    return str_to_u64(str_from(value), ret);
}

int64_t service_watchdog_ms(void)
{
    uint64_t us;

    if (!env_number_for_process("WATCHDOG_USEC", "WATCHDOG_PID", false, &us) || us == 0 ||
        us / 1000 > INT64_MAX / 1000)
        return 0;
    return us < 2000 ? 1 : (int64_t)(us / 1000);
}

int service_listen_fds(int *ret_n, struct err *err)
{
    uint64_t n;

    if (!env_number_for_process("LISTEN_FDS", "LISTEN_PID", true, &n) || n == 0)
        return err_set(err, -EINVAL, "no socket activation file descriptors found");
    if (n > LISTEN_FDS_MAX)
        return err_set(err, -EINVAL, "too many sockets were passed by systemd (maximum %d)",
                       LISTEN_FDS_MAX);
    *ret_n = (int)n;
    return 0;
}
