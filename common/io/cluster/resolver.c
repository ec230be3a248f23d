#include "common/io/cluster/resolver.h"

#include "common/io/sys/gossip_sockaddr.h"
#include "common/io/sys/host_port.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/loop.h"

#include <netdb.h>
#include <pthread.h>

#define LOG_COMPONENT "cluster"

/* State shared by the lookup thread and the event loop. The side that finishes last frees it. */
struct lookup {
    pthread_mutex_t lock;
    struct loop *loop;  /* Protected by `lock`. NULL once the resolver has been freed. */
    struct resolver *r; /* Protected by `lock`. NULL once the resolver has been freed. */
    char **names;       /* The thread's private copy of the names. */
    size_t names_n;
    struct gossip_address *v; /* Addresses found. */
    size_t n;
    size_t failed;
    char error[256]; /* Error for the last name that failed to resolve. */
};

struct resolver {
    struct loop *loop;
    struct resolver_options o; /* The names in it are copies owned by the resolver. */
    struct lookup *running;
    struct loop_timer retry;
    int64_t first_mono_ms; /* Time of the first lookup, or TIME_NEVER before it. */
    bool failed_logged;
    struct resolver_stats stats;
};

static char **copy_names(const char *const *names, size_t n)
{
    char **v = xcalloc(n + 1, sizeof(*v));

    for (size_t i = 0; i < n; i++)
        v[i] = xstrdup(names[i]);
    return v;
}

static void free_names(char **names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free(names[i]);
    free(names);
}

static void lookup_free(struct lookup *l)
{
    (void)pthread_mutex_destroy(&l->lock);
    free_names(l->names, l->names_n);
    free(l->v);
    free(l);
}

/* ---- Lookup thread ---- */

static void add_address(struct lookup *l, const struct gossip_address *a)
{
    for (size_t i = 0; i < l->n; i++)
        if (gossip_address_eq(&l->v[i], a))
            return;
    if (l->n < RESOLVER_ADDRESSES_MAX)
        l->v[l->n++] = *a;
}

static void look_up_one(struct lookup *l, const char *name)
{
    struct addrinfo hints = {.ai_flags = AI_NUMERICSERV, .ai_socktype = SOCK_STREAM}, *all;
    struct address_text t;
    struct err err;
    int rc;

    if (address_split(name, &t, &err) < 0)
        return; /* Cannot happen because the flags were validated at startup. */
    rc = getaddrinfo(t.host, t.port, &hints, &all);
    if (rc != 0) {
        l->failed++;
        (void)snprintf(l->error, sizeof(l->error), "%s: %s", name, gai_strerror(rc));
        return;
    }
    for (const struct addrinfo *i = all; i != NULL; i = i->ai_next) {
        struct gossip_address a = net_address_of(i->ai_addr);

        if (a.n > 0)
            add_address(l, &a);
    }
    freeaddrinfo(all);
}

static void on_done(void *arg);

static void *run(void *arg)
{
    struct lookup *l = arg;
    bool abandoned;

    for (size_t i = 0; i < l->names_n; i++)
        look_up_one(l, l->names[i]);
    (void)pthread_mutex_lock(&l->lock);
    abandoned = l->loop == NULL;
    if (!abandoned)
        loop_post(l->loop, on_done, l);
    (void)pthread_mutex_unlock(&l->lock);
    if (abandoned)
        lookup_free(l);
    return NULL;
}

/* ---- Event loop thread ---- */

static void log_failures(struct resolver *r, const struct lookup *l)
{
    r->stats.failures += l->failed;
    if (l->failed > 0 && !r->failed_logged)
        log_warn("failed to resolve a peer's host name; will retry",
                 KV("err", (const char *)l->error));
    r->failed_logged = l->failed > 0;
}

static void on_done(void *arg)
{
    struct lookup *l = arg;
    struct resolver *r = l->r;

    (void)pthread_mutex_lock(&l->lock); /* Wait until the lookup thread has released the lock. */
    (void)pthread_mutex_unlock(&l->lock);
    if (r == NULL) { /* The resolver was freed after this callback was posted. */
        lookup_free(l);
        return;
    }
    r->running = NULL;
    log_failures(r, l);
    if (l->n == 0 && loop_now(r->loop).mono_ms - r->first_mono_ms < r->o.retry_period_ms)
        loop_timer_set(&r->retry, loop_now(r->loop).mono_ms + RESOLVER_RETRY_MS);
    r->o.on_resolved(l->v, l->n, r->o.arg);
    lookup_free(l);
}

void resolver_look_up(struct resolver *r)
{
    struct lookup *l;
    pthread_attr_t detached;
    pthread_t thread;

    if (r->running != NULL)
        return;
    r->stats.lookups++;
    if (r->first_mono_ms == TIME_NEVER)
        r->first_mono_ms = loop_now(r->loop).mono_ms;
    l = xcalloc(1, sizeof(*l));
    (void)pthread_mutex_init(&l->lock, NULL);
    l->loop = r->loop;
    l->r = r;
    l->names = copy_names(r->o.names, r->o.names_n);
    l->names_n = r->o.names_n;
    l->v = xcalloc(RESOLVER_ADDRESSES_MAX, sizeof(*l->v));
    (void)pthread_attr_init(&detached);
    (void)pthread_attr_setdetachstate(&detached, PTHREAD_CREATE_DETACHED);
    if (pthread_create(&thread, &detached, run, l) == 0) {
        r->running = l;
    } else {
        log_warn("failed to start a thread to resolve peer host names");
        lookup_free(l);
    }
    (void)pthread_attr_destroy(&detached);
}

static void on_retry(void *arg)
{
    resolver_look_up(arg);
}

struct resolver *resolver_new(struct loop *loop, const struct resolver_options *options)
{
    struct resolver *r = xcalloc(1, sizeof(*r));

    r->loop = loop;
    r->o = *options;
    r->o.names = (const char *const *)copy_names(options->names, options->names_n);
    r->first_mono_ms = TIME_NEVER;
    loop_timer_init(&r->retry, loop, on_retry, r);
    return r;
}

void resolver_free(struct resolver *r)
{
    if (r == NULL)
        return;
    loop_timer_cancel(&r->retry);
    if (r->running != NULL) {
        (void)pthread_mutex_lock(&r->running->lock);
        r->running->loop = NULL;
        r->running->r = NULL;
        (void)pthread_mutex_unlock(&r->running->lock);
    }
    free_names(unconst(r->o.names), r->o.names_n);
    free(r);
}

struct resolver_stats resolver_stats(const struct resolver *r)
{
    return r->stats;
}
