#include "common/io/recorder/recorder.h"

#include "common/base/queue.h"
#include "common/base/vec.h"
#include "common/core/config/event_recorder_schema.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/io/recorder/file_output.h"
#include "common/io/recorder/webhook_output.h"

#define LOG_COMPONENT "events"
/* Number of writer threads. File outputs stall only if this many of them hang at the same time. */
#define THREADS 4
#define FILES_MAX 1024
/* If there are more counters than this, the counters of removed outputs are deleted. */
#define COUNTS_KEPT_MAX 100

struct webhook_output {
    TAILQ_ENTRY(webhook_output) link;
    struct recorder_webhook *webhook;
    void *owner;
    bool current, v2;
};

struct file_output {
    struct recorder_file *file;
    struct recorder_count *count;
    char *path; /* "" for standard output. */
    bool current, v2;
};

/* Reference count for the owner of a configuration. Each webhook output that borrows from the
 * configuration holds one reference. */
struct owner {
    unsigned refs;
    void *p;
};

struct recorder {
    struct loop *loop;
    struct recorder_options options;
    struct recorder_files files_all;
    struct recorder_webhooks webhooks_all;
    struct {
        struct file_output *v;
        size_t n, cap;
    } files;
    TAILQ_HEAD(, webhook_output) webhooks;
    struct {
        struct recorder_count **v;
        size_t n, cap;
    } counts;
    /* Frees removed outputs that are idle, and checks whether the shutdown is complete. */
    struct loop_timer idle_check;
    struct loop_timer stop;
    bool stopping, stopped;
};

/* ---- Counters ---- */

static struct recorder_count *count_of(struct recorder *o, struct str name)
{
    struct recorder_count *c;

    VEC_EACH (&o->counts, struct recorder_count *, it) {
        if (str_eq_c(name, (*it)->name))
            return *it;
    }
    c = xcalloc(1, sizeof(*c));
    c->name = xstrndup(name.p, name.n);
    *VEC_PUSH(&o->counts) = c;
    return c;
}

static void count_free(struct recorder_count *c)
{
    free(c->name);
    free(c);
}

static void prune_counts(struct recorder *o)
{
    for (size_t i = o->counts.n; i > 0 && o->counts.n > COUNTS_KEPT_MAX; i--) {
        if (o->counts.v[i - 1]->outputs > 0)
            continue;
        count_free(o->counts.v[i - 1]);
        VEC_REMOVE(&o->counts, i - 1);
    }
}

static uint64_t waiting(const struct recorder *o)
{
    uint64_t n = 0;

    VEC_EACH (&o->counts, struct recorder_count *const, c)
        n += (*c)->waiting;
    return n;
}

/* Appends the metric name of an unnamed webhook. The URL's user info, query and fragment are
 * omitted because they may contain secrets. */
static void add_webhook_name(struct buf *b, struct str url)
{
    size_t scheme = str_find_char(url, ':') + 3;
    struct str rest = str_sub(url, scheme, url.n), host;

    rest = str_sub(rest, 0, str_find_char(rest, '#'));
    rest = str_sub(rest, 0, str_find_char(rest, '?'));
    host = str_sub(rest, 0, str_find_char(rest, '/'));
    for (size_t at; (at = str_find_char(host, '@')) < host.n;) {
        host = str_sub(host, at + 1, host.n);
        rest = str_sub(rest, at + 1, rest.n);
    }
    buf_add_str(b, STR("webhook:"));
    buf_add_str(b, str_sub(url, 0, scheme));
    buf_add_str(b, rest);
}

/* ---- Creating and removing outputs ---- */

static void owner_unref(struct recorder *o, struct owner *owner)
{
    if (--owner->refs == 0) {
        o->options.unref(owner->p);
        free(owner);
    }
}

static void webhook_free(struct recorder *o, struct webhook_output *w)
{
    TAILQ_REMOVE(&o->webhooks, w, link);
    recorder_webhook_free(w->webhook);
    owner_unref(o, w->owner);
    free(w);
}

static void on_idle(void *arg)
{
    struct recorder *o = arg;

    loop_timer_set(&o->idle_check, 0);
}

static void notify_stopped(struct recorder *o)
{
    if (!o->stopping || o->stopped)
        return;
    o->stopped = true;
    loop_timer_cancel(&o->stop);
    o->options.on_stopped(o->options.arg);
}

static void on_idle_check(void *arg)
{
    struct recorder *o = arg;
    struct webhook_output *w, *next;

    TAILQ_FOREACH_SAFE (w, &o->webhooks, link, next) {
        if (!w->current && recorder_webhook_idle(w->webhook))
            webhook_free(o, w);
    }
    if (waiting(o) == 0)
        notify_stopped(o);
}

static void on_stop(void *arg)
{
    notify_stopped(arg);
}

static void on_delivered(const struct client_result *r, void *arg)
{
    struct recorder *o = arg;
    struct webhook_output *w;

    TAILQ_FOREACH (w, &o->webhooks, link) {
        if (recorder_webhook_delivered(w->webhook, r))
            return;
    }
}

int recorder_new(struct loop *loop, const struct recorder_options *options, struct recorder **ret,
                 struct err *err)
{
    struct recorder *o = xcalloc(1, sizeof(*o));
    const struct client_options client = {.user_agent = options->user_agent,
                                          .destinations = options->destinations,
                                          .queue_connections = RECORDER_WEBHOOK_WORKERS_MAX};
    int r;

    o->loop = loop;
    o->options = *options;
    TAILQ_INIT(&o->webhooks);
    loop_timer_init(&o->idle_check, loop, on_idle_check, o);
    loop_timer_init(&o->stop, loop, on_stop, o);
    o->files_all = (struct recorder_files){.on_idle = on_idle, .arg = o};
    o->webhooks_all = (struct recorder_webhooks){.loop = loop, .on_idle = on_idle, .arg = o};
    r = worker_pool_new(loop, THREADS, FILES_MAX, &o->files_all.threads);
    if (r < 0)
        (void)err_set(err, r, "cannot start the worker threads");
    else
        r = client_new(loop, &client, &o->webhooks_all.client, err, on_delivered, o);
    if (r < 0) {
        recorder_free(o);
        return r;
    }
    *ret = o;
    return 0;
}

static void keep_or_open_file(struct recorder *o, struct str output_name, struct str path)
{
    struct buf name CLEARED = BUF_EMPTY;
    struct recorder_count *count;
    bool v2 = output_name.n > 0;
    char *own_path;

    buf_add_str(&name, path.n > 0 ? STR("file") : STR("stdout"));
    if (v2 || path.n > 0)
        buf_add_fmt(&name, ":" STR_FMT, STR_ARG(v2 ? output_name : path));
    count = count_of(o, buf_str(&name));
    VEC_EACH (&o->files, struct file_output, f) {
        if (f->count == count && f->v2 == v2 && str_eq_c(path, f->path) && !f->current) {
            f->current = true;
            return;
        }
    }
    own_path = xstrndup(path.n > 0 ? path.p : "", path.n);
    *VEC_PUSH(&o->files) = (struct file_output){
        .file = recorder_file_new(&o->files_all, path.n > 0 ? own_path : NULL, count),
        .count = count,
        .path = own_path,
        .current = true,
        .v2 = v2};
}

static void keep_or_open_webhook(struct recorder *o, const struct recorder_webhook_output *c,
                                 struct owner *owner)
{
    struct webhook_output *w;
    struct buf name CLEARED = BUF_EMPTY;

    owner->refs++;
    TAILQ_FOREACH (w, &o->webhooks, link) {
        struct owner *old = w->owner;

        if (w->current || !recorder_webhook_adopt_config(w->webhook, c))
            continue;
        w->current = true;
        w->owner = owner;
        owner_unref(o, old);
        return;
    }
    if (c->name.n > 0)
        buf_add_fmt(&name, "webhook:" STR_FMT, STR_ARG(c->name));
    else
        add_webhook_name(&name, c->url);
    w = xcalloc(1, sizeof(*w));
    *w = (struct webhook_output){
        .webhook = recorder_webhook_new(&o->webhooks_all, c, count_of(o, buf_str(&name))),
        .owner = owner,
        .current = true,
        .v2 = c->name.n > 0};
    TAILQ_INSERT_TAIL(&o->webhooks, w, link);
}

static void end_removed_outputs(struct recorder *o)
{
    struct webhook_output *w;

    for (size_t i = o->files.n; i > 0; i--) {
        if (o->files.v[i - 1].current)
            continue;
        recorder_file_end(o->files.v[i - 1].file);
        free(o->files.v[i - 1].path);
        VEC_REMOVE(&o->files, i - 1);
    }
    TAILQ_FOREACH (w, &o->webhooks, link) {
        if (!w->current)
            recorder_webhook_flush(w->webhook);
    }
    on_idle(o);
}

void recorder_set(struct recorder *o, const struct event_recorder_config *c, void *config_owner)
{
    static const struct event_recorder_config none;
    const struct recorder_file_output *files;
    const struct recorder_stdout_output *stdouts;
    const struct recorder_webhook_output *webhooks;
    struct owner *owner = xcalloc(1, sizeof(*owner));
    struct webhook_output *w;

    *owner = (struct owner){.refs = 1, .p = config_owner};
    c = c != NULL ? c : &none;
    files = c->files.v;
    stdouts = c->stdouts.v;
    webhooks = c->webhooks.v;
    VEC_EACH (&o->files, struct file_output, f)
        f->current = false;
    TAILQ_FOREACH (w, &o->webhooks, link)
        w->current = false;
    for (size_t i = 0; i < c->files.n; i++) {
        if (files[i].path.n > 0)
            keep_or_open_file(o, files[i].name, files[i].path);
    }
    for (size_t i = 0; i < c->stdouts.n; i++)
        keep_or_open_file(o, stdouts[i].name, STR_EMPTY);
    for (size_t i = 0; i < c->webhooks.n; i++) {
        if (webhooks[i].url.n > 0)
            keep_or_open_webhook(o, &webhooks[i], owner);
    }
    end_removed_outputs(o);
    prune_counts(o);
    owner_unref(o, owner);
}

static void log_dropped_events(struct recorder *o)
{
    int64_t now = loop_now(o->loop).mono_ms;

    VEC_EACH (&o->counts, struct recorder_count *, it) {
        struct recorder_count *c = *it;
        uint64_t dropped = recorder_tally_sum(&c->dropped), suppressed;

        if (dropped == c->dropped_logged ||
            !log_every(&c->log_dropped, now, MS_PER_MIN, &suppressed))
            continue;
        log_warn("dropping events because an output is too slow",
                 KV("output", (const char *)c->name), KV("events", dropped - c->dropped_logged));
        c->dropped_logged = dropped;
    }
}

static void add_of_schema(struct recorder *o, const struct engine_event *all, size_t all_n, bool v2)
{
    struct engine_event *v = xcalloc(all_n + 1, sizeof(*v));
    struct webhook_output *w;
    size_t n = 0;

    for (size_t i = 0; i < all_n; i++) {
        if (all[i].v2 == v2)
            v[n++] = all[i];
    }
    VEC_EACH (&o->files, struct file_output, f) {
        if (n > 0 && f->v2 == v2)
            recorder_file_add(f->file, v, n);
    }
    TAILQ_FOREACH (w, &o->webhooks, link) {
        if (n > 0 && w->current && w->v2 == v2)
            recorder_webhook_add(w->webhook, v, n);
    }
    free(v);
}

void recorder_add(struct recorder *o, const struct engine_event *v, size_t n)
{
    add_of_schema(o, v, n, false);
    add_of_schema(o, v, n, true);
    log_dropped_events(o);
}

bool recorder_stop(struct recorder *o)
{
    struct webhook_output *w;

    if (o->stopped || waiting(o) == 0)
        return true;
    if (!o->stopping) {
        o->stopping = true;
        loop_timer_set(&o->stop, loop_now(o->loop).mono_ms + RECORDER_STOP_MS);
        TAILQ_FOREACH (w, &o->webhooks, link)
            recorder_webhook_flush(w->webhook);
    }
    return false;
}

void recorder_free(struct recorder *o)
{
    if (o == NULL)
        return;
    atomic_store(&o->files_all.give_up, true);
    worker_pool_free(o->files_all.threads);
    VEC_EACH (&o->files, struct file_output, f) {
        recorder_file_free(f->file);
        free(f->path);
    }
    VEC_CLEAR(&o->files);
    o->webhooks_all.on_idle = NULL;
    while (!TAILQ_EMPTY(&o->webhooks))
        webhook_free(o, TAILQ_FIRST(&o->webhooks));
    client_free(o->webhooks_all.client);
    VEC_EACH (&o->counts, struct recorder_count *, c)
        count_free(*c);
    VEC_CLEAR(&o->counts);
    loop_timer_cancel(&o->idle_check);
    loop_timer_cancel(&o->stop);
    free(o);
}

/* ---- Metrics ---- */

static void add_results(struct metrics *m, const struct recorder_count *c,
                        const struct recorder_tally *t, const char *result)
{
    for (size_t i = 0; i < t->n; i++) {
        const struct metric_label labels[] = {{"event_type", str_from(t->v[i].type)},
                                              {"output", str_from(c->name)},
                                              {"result", str_from(result)}};

        metrics_u64(m, "alertmanager_events_recorded_total", labels, 3, t->v[i].n);
    }
}

static void add_bytes(struct metrics *m, const struct recorder_count *c)
{
    for (size_t i = 0; i < c->written.n; i++) {
        const struct metric_label labels[] = {{"event_type", str_from(c->written.v[i].type)},
                                              {"output", str_from(c->name)}};

        metrics_u64(m, "alertmanager_event_recorder_bytes_written_total", labels, 2,
                    c->written.v[i].bytes);
    }
}

void recorder_metrics(const struct recorder *o, struct buf *b)
{
    struct recorder_tally dropped = {.n = 0};
    struct metrics m;

    metrics_init(&m, b);
    metrics_family(&m, "alertmanager_events_recorded_total", "counter",
                   "Total number of events that outputs wrote or failed to write, by result.");
    VEC_EACH (&o->counts, struct recorder_count *const, c) {
        add_results(&m, *c, &(*c)->written, "success");
        add_results(&m, *c, &(*c)->failed, "error");
    }
    metrics_family(&m, "alertmanager_event_recorder_bytes_written_total", "counter",
                   "Total number of bytes of events written to each output.");
    VEC_EACH (&o->counts, struct recorder_count *const, c)
        add_bytes(&m, *c);
    metrics_family(&m, "alertmanager_event_output_drops_total", "counter",
                   "Total number of events dropped because an output's queue was full, by output.");
    VEC_EACH (&o->counts, struct recorder_count *const, c) {
        const struct metric_label labels[] = {{"output", str_from((*c)->name)}};

        metrics_u64(&m, "alertmanager_event_output_drops_total", labels, 1,
                    recorder_tally_sum(&(*c)->dropped));
        recorder_tally_merge(&dropped, &(*c)->dropped);
    }
    metrics_family(
        &m, "alertmanager_events_dropped_total", "counter",
        "Total number of events dropped because an output's queue was full, by event type.");
    for (size_t i = 0; i < dropped.n; i++) {
        const struct metric_label labels[] = {{"event_type", str_from(dropped.v[i].type)}};

        metrics_u64(&m, "alertmanager_events_dropped_total", labels, 1, dropped.v[i].n);
    }
    metrics_gauge(&m, "alertmanager_event_recorder_queue_length",
                  "Number of events waiting to be written to their outputs.", (int64_t)waiting(o));
}
