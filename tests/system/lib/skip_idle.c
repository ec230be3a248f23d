/* Runs a command on a virtual clock that skips the time in which all its processes wait.
 *
 * usage: skip_idle COMMAND [ARGUMENT…]
 *
 * While any thread runs, waits for a processor or waits for the disk, time passes as usual. A
 * timeout therefore leaves as much time for work as on the real clock, however busy the machine is.
 * The processes read the clock through skip_idle_preload.c. */
#include "skip_idle.h"

#include <dirent.h>
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Each skip costs a reading of all threads' states, so one skip serves the deadlines of this long
 * a period. */
constexpr int64_t SKIP_MIN_NS = 50 * NS_PER_MS;
/* Limits the speed, in case the processes wait for a timer of the kernel. */
constexpr int64_t SKIP_MAX_NS = 200 * NS_PER_MS;
constexpr int64_t PAUSE_MIN_NS = 2 * NS_PER_MS;
constexpr int64_t PAUSE_MAX_NS = 32 * NS_PER_MS;
constexpr int THREADS_MAX = 4096;

struct threads {
    struct {
        pid_t pid, tid;
        int64_t process_cpu_ns;
    } items[THREADS_MAX];
    int count;
    pid_t awake; /* The thread at which the reading stopped, or 0. */
};

static int64_t read_ns(clockid_t clock)
{
    struct timespec t = {};

    clock_gettime(clock, &t);
    return t.tv_sec * NS_PER_S + t.tv_nsec;
}

static int64_t cpu_ns(pid_t pid)
{
    clockid_t clock;

    return clock_getcpuclockid(pid, &clock) == 0 ? read_ns(clock) : -1;
}

static bool read_thread_file(pid_t tid, const char *name, char *text, size_t size)
{
    char path[64];

    (void)snprintf(path, sizeof(path), "/proc/%d/task/%d/%s", tid, tid, name);
    int fd = open(path, O_RDONLY);
    if (fd < 0)
        return false;
    ssize_t n = read(fd, text, size - 1);
    close(fd);
    text[n < 0 ? 0 : n] = '\0';
    return n >= 0;
}

static bool is_awake(pid_t tid)
{
    char text[64];

    if (!read_thread_file(tid, "stat", text, sizeof(text)))
        return false;
    const char *name_end = strrchr(text, ')');
    return name_end == nullptr || strchr("STZ", name_end[2]) == nullptr;
}

/* Adds the threads of a process and of its descendants. Returns false if one is awake or exits. */
static bool add_sleeping_threads(struct threads *threads, pid_t pid)
{
    char text[4096];
    int64_t used_ns = cpu_ns(pid);
    bool asleep = true;

    (void)snprintf(text, sizeof(text), "/proc/%d/task", pid);
    DIR *tasks = opendir(text);
    if (tasks == nullptr)
        return false;
    for (const struct dirent *entry; asleep && (entry = readdir(tasks)) != nullptr;) {
        pid_t tid = (pid_t)strtol(entry->d_name, nullptr, 10), child;

        if (tid == 0)
            continue;
        if (tid != getpid()) {
            if (threads->count == THREADS_MAX || is_awake(tid)) {
                threads->awake = tid;
                asleep = false;
                break;
            }
            threads->items[threads->count++] = (typeof(*threads->items)){pid, tid, used_ns};
        }
        asleep = read_thread_file(tid, "children", text, sizeof(text));
        for (char *at = text; asleep && (child = (pid_t)strtol(at, &at, 10)) != 0;)
            asleep = add_sleeping_threads(threads, child);
    }
    closedir(tasks);
    return asleep;
}

/* Returns whether a process has used CPU time since the last call, or since it was added. */
static bool has_any_run(struct threads *threads)
{
    bool has_run = false;

    for (int i = 0; i < threads->count; i++) {
        auto t = &threads->items[i];

        if (t->tid == t->pid) {
            int64_t before_ns = t->process_cpu_ns;

            t->process_cpu_ns = cpu_ns(t->pid);
            has_run |= t->process_cpu_ns != before_ns;
        }
    }
    return has_run;
}

static bool are_all_idle(struct threads *threads)
{
    /* These checks are much cheaper than a reading of all threads. */
    if (has_any_run(threads) || (threads->awake != 0 && is_awake(threads->awake)))
        return false;
    threads->count = threads->awake = 0;
    /* A thread that ran during the reading may have woken one that had already been read. */
    return add_sleeping_threads(threads, getpid()) && !has_any_run(threads);
}

static void skip_to_next_deadline(struct shared_clock *clock, const struct threads *threads)
{
    int64_t now_ns = read_ns(CLOCK_MONOTONIC) + clock->skipped_ns, skip_ns = SKIP_MAX_NS;

    for (int i = 0; i < threads->count; i++) {
        int64_t left_ns = clock->deadline_ns[threads->items[i].tid] - now_ns;

        if (left_ns > 0 && left_ns < skip_ns)
            skip_ns = left_ns;
    }
    clock->skipped_ns += skip_ns < SKIP_MIN_NS ? SKIP_MIN_NS : skip_ns;
}

/* The kernel would end the waits that began before the last skip too late. */
static void wake_due_threads(struct shared_clock *clock, const struct threads *threads)
{
    int64_t now_ns = read_ns(CLOCK_MONOTONIC) + clock->skipped_ns;

    for (int i = 0; i < threads->count; i++) {
        auto t = &threads->items[i];
        int64_t deadline_ns = clock->deadline_ns[t->tid];

        if (deadline_ns != 0 && deadline_ns <= now_ns)
            tgkill(t->pid, t->tid, WAKE_SIGNAL);
    }
}

static void append_to_variable(const char *name, const char *item)
{
    const char *before = getenv(name);
    char *value;

    if (asprintf(&value, "%s:%s", before != nullptr ? before : "", item) < 0)
        err(1, "cannot set %s", name);
    setenv(name, value, 1);
    free(value);
}

static struct shared_clock *create_clock()
{
    char path[64];
    int fd = memfd_create("clock", MFD_CLOEXEC);

    if (fd < 0 || ftruncate(fd, sizeof(struct shared_clock)) < 0)
        err(1, "cannot create the clock");
    void *clock =
        mmap(nullptr, sizeof(struct shared_clock), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (clock == MAP_FAILED)
        err(1, "cannot map the clock");
    (void)snprintf(path, sizeof(path), "/proc/%d/fd/%d", getpid(), fd);
    setenv(CLOCK_FILE_VARIABLE, path, 1);
    append_to_variable("LD_PRELOAD", PRELOAD_LIBRARY);
    append_to_variable("ASAN_OPTIONS", ANY_LINK_ORDER);
    return clock;
}

int main(int argc, char **argv)
{
    static struct threads found, at_last_skip;
    int64_t pause_ns = PAUSE_MAX_NS;
    int status;

    if (argc < 2)
        errx(2, "usage: skip_idle COMMAND [ARGUMENT…]");
    struct shared_clock *clock = create_clock();
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* Processes whose parent has exited stay in view. */
    pid_t command = fork();
    if (command == 0)
        execvp(argv[1], argv + 1);
    if (command <= 0)
        err(127, "cannot run %s", argv[1]);
    (void)signal(SIGINT, SIG_IGN); /* The command also receives Ctrl-C, and stops its daemons. */
    while (waitpid(-1, &status, WNOHANG) != command) {
        nanosleep(&(struct timespec){.tv_nsec = pause_ns}, nullptr);
        if (are_all_idle(&found)) {
            at_last_skip.count = found.count;
            memcpy(at_last_skip.items, found.items, found.count * sizeof(*found.items));
            skip_to_next_deadline(clock, &found);
            pause_ns = PAUSE_MIN_NS;
        } else if (pause_ns < PAUSE_MAX_NS) {
            pause_ns *= 2;
        }
        wake_due_threads(clock, &at_last_skip);
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
