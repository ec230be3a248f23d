/* Measures the notifications of a cluster. Posts the same alerts to all members in parallel, with
 * one group per alert, and receives their webhooks. Prints how often the alerts were notified, as
 * one line of JSON on stdout. See usage() for the options. */
#include "tests/bench/http.h"

#include "common/base/text/time_text.h"

#include <errno.h>
#include <getopt.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define MEMBERS_MAX 16
#define CONNS_MAX 60000
#define BATCH 64
#define EVENTS 256
#define SHOWN_MAX 20 /* Maximum number of duplicates that are logged. */

struct settings {
    int ports[MEMBERS_MAX];
    int members;
    int sink_port;
    int alerts, rounds; /* `alerts` is the number of new alerts per round. */
    bool resolve;       /* Resolve each round's alerts before the next round. */
    int watch_ms;       /* Time to wait for duplicates after the last round. */
    int give_up_ms;     /* Timeout for the notifications of one round. */
};

struct first {
    int64_t at_ns; /* Time of the first notification, or 0 if there was none. */
    size_t member;
};

/* The notifications received. For alert i, v[2 * i] is the firing notification and v[2 * i + 1] is
 * the resolved one. */
struct notified {
    struct first *v;
    size_t n, due;               /* Length of `v`, and number of notifications expected so far. */
    size_t distinct, duplicates; /* Numbers of distinct and of duplicate notifications. */
    size_t unexpected;           /* Number of notifications for unknown alerts. */
    size_t by_member[MEMBERS_MAX];
    int64_t last_distinct_ns;
};

struct client {
    int fd;
    struct buf in;
};

struct sink {
    int epoll, listener;
    struct client *clients; /* Indexed by file descriptor. */
    struct notified notified;
};

/* ---- recording notifications ---- */

/* Records one webhook request. Member N posts to the path /N. Each group consists of one alert,
 * whose number is in the `instance` label. */
static void record_notification(struct notified *t, const char *request, size_t n)
{
    static const char instance[] = "\"instance\":\"i-", firing[] = "\"status\":\"firing\"";
    const char *at = memmem(request, n, instance, sizeof(instance) - 1);
    size_t member = (size_t)strtoul(request + sizeof("POST /") - 1, NULL, 10);
    size_t i = at == NULL ? t->n : strtoul(at + sizeof(instance) - 1, NULL, 10) * 2;

    if (memmem(request, n, firing, sizeof(firing) - 1) == NULL)
        i++;
    if (member < MEMBERS_MAX)
        t->by_member[member]++;
    if (i >= t->n) {
        t->unexpected++;
        return;
    }
    if (t->v[i].at_ns == 0) {
        t->distinct++;
        t->last_distinct_ns = clock_ns();
        t->v[i] = (struct first){.at_ns = t->last_distinct_ns, .member = member};
    } else if (t->duplicates++ < SHOWN_MAX) {
        fprintf(stderr, "alert %zu, %s: told by %zu, and %.3f s later by %zu\n", i / 2,
                i % 2 == 0 ? "firing" : "ended", t->v[i].member,
                (double)(clock_ns() - t->v[i].at_ns) / 1e9, member);
    }
}

/* ---- webhook sink ---- */

static void watch_fd(struct sink *k, int fd)
{
    struct epoll_event e = {.events = EPOLLIN, .data.fd = fd};

    if (epoll_ctl(k->epoll, EPOLL_CTL_ADD, fd, &e) < 0)
        die("epoll: %s", strerror(errno));
}

static void sink_open(struct sink *k, const struct settings *s)
{
    struct rlimit files = {.rlim_cur = CONNS_MAX, .rlim_max = CONNS_MAX};

    /* If this fails, accept reports an error at the lower limit. */
    (void)setrlimit(RLIMIT_NOFILE, &files);
    k->notified.n = 2 * (size_t)s->alerts * (size_t)s->rounds;
    k->notified.v = xcalloc(k->notified.n, sizeof(*k->notified.v));
    k->clients = xcalloc(CONNS_MAX, sizeof(*k->clients));
    k->epoll = epoll_create1(EPOLL_CLOEXEC);
    k->listener = listen_on(s->sink_port);
    watch_fd(k, k->listener);
}

static void sink_close(struct sink *k)
{
    for (int fd = 0; fd < CONNS_MAX; fd++) {
        if (k->clients[fd].fd > 0) {
            (void)close(fd);
            buf_clear(&k->clients[fd].in);
        }
    }
    (void)close(k->listener);
    (void)close(k->epoll);
    free(k->clients);
    free(k->notified.v);
}

static void sink_accept(struct sink *k)
{
    int fd = accept4(k->listener, NULL, NULL, SOCK_CLOEXEC);

    if (fd < 0 || fd >= CONNS_MAX)
        die("accept: %s", fd < 0 ? strerror(errno) : "too many connections");
    k->clients[fd].fd = fd;
    buf_init(&k->clients[fd].in, 0);
    watch_fd(k, fd);
}

static void sink_read(struct sink *k, struct client *c)
{
    static const struct str ok = STR_INIT("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    size_t length;
    ssize_t n;

    buf_reserve(&c->in, KIB(8));
    n = recv(c->fd, c->in.p + c->in.n, c->in.cap - c->in.n - 1, 0);
    if (n <= 0) {
        (void)close(c->fd);
        buf_clear(&c->in);
        c->fd = 0;
        return;
    }
    c->in.n += (size_t)n;
    c->in.p[c->in.n] = '\0';
    while (c->in.n > 0 && request_is_complete(&c->in, &length)) {
        record_notification(&k->notified, c->in.p, length);
        if (send(c->fd, ok.p, ok.n, MSG_NOSIGNAL) != (ssize_t)ok.n)
            die("the sink could not answer");
        buf_drop_front(&c->in, length);
    }
}

static void sink_poll(struct sink *k, int wait_ms)
{
    struct epoll_event events[EVENTS];
    int n = epoll_wait(k->epoll, events, EVENTS, wait_ms);

    for (int i = 0; i < n; i++) {
        if (events[i].data.fd == k->listener)
            sink_accept(k);
        else
            sink_read(k, &k->clients[events[i].data.fd]);
    }
}

/* ---- posting alerts ---- */

struct poster {
    pthread_t thread;
    const struct settings *s;
    int port, first;
    bool resolved;
    atomic_int *active_posters;
};

static int64_t wall_ms(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_REALTIME, &t);
    return (int64_t)t.tv_sec * MS_PER_S + t.tv_nsec / 1000000;
}

static void add_alerts(struct buf *b, int first, int n, bool resolved)
{
    int64_t now = wall_ms();

    for (int i = first; i < first + n; i++) {
        buf_add_fmt(b,
                    "%s{\"labels\":{\"alertname\":\"MeshAlert%02d\",\"instance\":\"i-%07d\","
                    "\"severity\":\"warning\"},\"annotations\":{\"summary\":\"one of many\"},",
                    i == first ? "[" : ",", i % 20, i);
        /* A resolved alert must start before it ends. */
        buf_add_str(b, STR("\"startsAt\":\""));
        time_add_rfc3339_ms(b, now - (resolved ? MS_PER_S : 0));
        buf_add_str(b, STR("\",\"endsAt\":\""));
        time_add_rfc3339_ms(b, resolved ? now : now + 2 * MS_PER_H);
        buf_add_str(b, STR("\"}"));
    }
    buf_add_char(b, ']');
}

static void *post(void *arg)
{
    struct poster *p = arg;
    struct buf body, request;
    struct conn c;

    buf_init(&body, 0);
    buf_init(&request, 0);
    conn_open(&c, "127.0.0.1", p->port);
    for (int done = 0; done < p->s->alerts; done += BATCH) {
        int left = p->s->alerts - done;

        buf_reset(&body);
        buf_reset(&request);
        add_alerts(&body, p->first + done, left < BATCH ? left : BATCH, p->resolved);
        buf_add_fmt(&request,
                    "POST /api/v2/alerts HTTP/1.1\r\nHost: localhost\r\n"
                    "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n",
                    body.n);
        buf_add_str(&request, buf_str(&body));
        conn_send(&c, buf_str(&request));
        conn_read_response(&c);
        if (c.status != 200)
            die("a POST to port %d was answered %d", p->port, c.status);
    }
    conn_close(&c);
    buf_clear(&body);
    buf_clear(&request);
    atomic_fetch_sub(p->active_posters, 1);
    return NULL;
}

/* ---- rounds ---- */

struct timings {
    double post_s;     /* Longest time that a round took to post its alerts. */
    double notified_s; /* Longest time from a round's first POST to its last notification. */
};

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

static void update_max(double *ret, double value)
{
    *ret = value > *ret ? value : *ret;
}

/* Posts a round's alerts as firing or resolved, and receives webhooks until all alerts have been
 * notified. Returns false on timeout. */
static bool run_round(const struct settings *s, struct sink *k, int round, bool resolved,
                      struct timings *f)
{
    struct poster posters[MEMBERS_MAX];
    atomic_int active_posters = s->members;
    int64_t begin = clock_ns(), posted = 0;

    k->notified.due += (size_t)s->alerts;
    for (int i = 0; i < s->members; i++) {
        posters[i] = (struct poster){.s = s,
                                     .port = s->ports[i],
                                     .first = round * s->alerts,
                                     .resolved = resolved,
                                     .active_posters = &active_posters};
        if (pthread_create(&posters[i].thread, NULL, post, &posters[i]) != 0)
            die("no thread");
    }
    while (k->notified.distinct < k->notified.due || posted == 0) {
        sink_poll(k, 20);
        if (posted == 0 && atomic_load(&active_posters) == 0)
            posted = clock_ns();
        if (posted != 0 && clock_ns() - posted > s->give_up_ms * INT64_C(1000000))
            break;
    }
    for (int i = 0; i < s->members; i++)
        (void)pthread_join(posters[i].thread, NULL);
    update_max(&f->post_s, seconds(posted - begin));
    update_max(&f->notified_s, seconds(k->notified.last_distinct_ns - begin));
    fprintf(stderr, "round %d, %s: %zu of %zu told, %zu again, %.2f s\n", round + 1,
            resolved ? "ends" : "firing", k->notified.distinct, k->notified.due,
            k->notified.duplicates, seconds(k->notified.last_distinct_ns - begin));
    return k->notified.distinct >= k->notified.due;
}

static void report(const struct settings *s, const struct notified *t, const struct timings *f)
{
    printf("{\"due\": %zu, \"told\": %zu, \"repeated\": %zu, \"strange\": %zu, \"post_s\": %.3f, "
           "\"told_s\": %.3f, \"by_member\": [",
           t->due, t->distinct, t->duplicates, t->unexpected, f->post_s, f->notified_s);
    for (int i = 0; i < s->members; i++)
        printf("%s%zu", i == 0 ? "" : ", ", t->by_member[i]);
    printf("]}\n");
}

static void run(const struct settings *s)
{
    struct sink k = {0};
    struct timings f = {0};
    bool all = true;
    int64_t end;

    sink_open(&k, s);
    for (int i = 0; i < s->rounds && all; i++) {
        all = run_round(s, &k, i, false, &f);
        if (s->resolve && all)
            all = run_round(s, &k, i, true, &f);
    }
    for (end = clock_ns() + s->watch_ms * INT64_C(1000000); clock_ns() < end;)
        sink_poll(&k, 100);
    report(s, &k.notified, &f);
    sink_close(&k);
}

/* ---- command line ---- */

static void usage(void)
{
    fprintf(stderr,
            "usage: bench_mesh --port P … --sink-port P [--alerts N] [--rounds N] [--resolve]\n"
            "           [--watch-ms N] [--give-up-ms N]\n"
            "  --port       of a member's API, given for each; its webhooks go to /0, /1 …\n"
            "  --alerts     in each round, each with an instance=\"i-NUMBER\" of its own\n"
            "  --resolve    each round's alerts end before the next round begins\n"
            "  --watch-ms   so long repeats are waited for in the end\n"
            "  --give-up-ms so long a round is waited for\n");
    exit(2);
}

static int number(const char *name, const char *text)
{
    int64_t v;

    if (!str_to_i64(str_from(text), &v) || v < 0 || v > 3600000)
        die("--%s: \"%s\" is not 0 to 3600000", name, text);
    return (int)v;
}

static void parse(struct settings *s, int argc, char **argv)
{
    static const struct option names[] = {{"port", 1, NULL, 'p'},       {"sink-port", 1, NULL, 's'},
                                          {"alerts", 1, NULL, 'n'},     {"rounds", 1, NULL, 'r'},
                                          {"resolve", 0, NULL, 'e'},    {"watch-ms", 1, NULL, 'w'},
                                          {"give-up-ms", 1, NULL, 'g'}, {NULL, 0, NULL, 0}};
    int which, i = 0;

    while ((which = getopt_long(argc, argv, "", names, &i)) != -1) {
        switch (which) {
        case 'p':
            if (s->members == MEMBERS_MAX)
                die("more than %d members", MEMBERS_MAX);
            s->ports[s->members++] = number("port", optarg);
            break;
        case 's':
            s->sink_port = number("sink-port", optarg);
            break;
        case 'n':
            s->alerts = number("alerts", optarg);
            break;
        case 'r':
            s->rounds = number("rounds", optarg);
            break;
        case 'e':
            s->resolve = true;
            break;
        case 'w':
            s->watch_ms = number("watch-ms", optarg);
            break;
        case 'g':
            s->give_up_ms = number("give-up-ms", optarg);
            break;
        default:
            usage();
        }
    }
    if (s->members == 0 || s->sink_port == 0 || s->alerts < 1 || s->rounds < 1)
        usage();
}

int main(int argc, char **argv)
{
    struct settings s = {.alerts = 1000, .rounds = 1, .give_up_ms = 120000};

    parse(&s, argc, argv);
    run(&s);
    return 0;
}
