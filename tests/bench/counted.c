/* Runs an edge and its database without sockets, threads or clocks, so that a workload executes the
 * same instructions every time. Only the work inside counted() is measured.
 *
 *     bench_counted DIRECTORY
 *
 * The directory must be empty. Its file system does not affect the results. The program prints the
 * number of items in each workload, and the versions of the compiler and libraries.
 * tests/bench/count runs it.
 *
 *     bench_counted DIRECTORY FEDERATION_YAML SITES ALERTS
 *
 * This form posts critical alerts from many sites to a federated edge, and then repeats them. No
 * global node responds, so the alerts stay in the spool. tests/bench/hub runs it. */
#include "common/base/vec.h"
#include "common/io/store/store.h"
#include "edge/core/edge.h"
#include "edge/core/node/rows.h"

#include <assert.h>
#include <gnu/libc-version.h>
#include <sqlite3.h>
#include <stdio.h>

#define BATCH 64            /* Alerts per POST. */
#define DELAYED_TXNS_MAX 16 /* Number of non-urgent transactions that are committed together. */
#define FAR_FUTURE "2027-01-01T00:00:00Z"

#define CONFIG_WAIT(group_wait) \
    "route: {receiver: hook, group_by: [alertname, namespace], group_wait: " group_wait \
    ", group_interval: 10m}\n" \
    "receivers: [{name: hook, webhook_configs: [{url: 'http://127.0.0.1:9/'}]}]\n"

struct node {
    struct engine *engine;
    struct store *store;
    const char *dir;
    const struct str *federation; /* The text of federation.yml, or NULL. */
    size_t sites;                 /* The number of values of the `site` label, or 0. */
    struct now now;
    int64_t wake_mono_ms;
    uint64_t requests, last_send; /* `last_send` is the id of the pending notification, or 0. */
    uint64_t stored;              /* The last transaction that was reported as stored. */
    uint64_t own_txns;            /* Transactions that did not come from the engine. */
    unsigned delayed_txns;        /* Number of non-urgent transactions waiting for a commit. */
    struct bodies {
        struct body {
            const char *path;
            struct str text;
        } * v;
        size_t n, cap;
        struct arena *arena;
    } bodies; /* Request bodies, built before the measurement starts. */
};

/* ---- minimal replacement for the daemon ---- */

static void step(struct node *n, struct engine_input *in);

static void on_stored(const struct store_report *r, void *arg)
{
    struct node *n = arg;

    assert(r->result == 0);
    n->stored = r->txn - n->own_txns;
}

static void write_rows(struct node *n)
{
    n->delayed_txns = 0;
    while (store_work(n->store)) {
        struct engine_input in = {.kind = ENGINE_STORED};

        store_dispatch(n->store);
        in.stored.txn = n->stored;
        step(n, &in);
    }
}

static void step(struct node *n, struct engine_input *in)
{
    struct arena *a = arena_new(0);
    struct engine_output out;
    bool written;

    in->now = n->now;
    out = engine_step(n->engine, in, a);
    n->wake_mono_ms = out.wake_mono_ms;
    if (out.rows_n > 0 && store_put(n->store, out.txn + n->own_txns, out.rows, out.rows_n) < 0)
        abort();
    written = out.rows_n > 0 && (out.rows_wait_ms == 0 || ++n->delayed_txns == DELAYED_TXNS_MAX);
    for (size_t i = 0; i < out.replies_n; i++)
        assert(out.replies[i].status == 200);
    if (out.sends_n > 0)
        n->last_send = out.sends[0].id;
    arena_free(a);
    if (written)
        write_rows(n);
}

static void on_row(uint32_t kind, struct str key, struct str value, void *arg)
{
    struct engine_input in = {.kind = ENGINE_RESTORE,
                              .row = {.kind = kind, .key = key, .value = value}};

    step(arg, &in);
}

static void configure(struct node *n, const char *config)
{
    struct edge_options options = {.external_url = STR("http://127.0.0.1:9093"), .seed = 1};
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report, federation_report;

    n->engine = edge_new(&options);
    config_report_init(&report, STR("alertmanager.yml"));
    config_report_init(&federation_report, STR("federation.yml"));
    if (edge_config_parse(str_from(config), n->federation, MATCHER_FALLBACK, &in.edge_config,
                          &report, n->federation != NULL ? &federation_report : NULL) < 0)
        abort();
    config_report_clear(&federation_report);
    config_report_clear(&report);
    step(n, &in);
}

static void start(struct node *n)
{
    struct store_options store = {.path = n->dir, .on_stored = on_stored, .arg = n, .manual = true};
    struct engine_input in = {.kind = ENGINE_START,
                              .start = {.clean = true,
                                        .uuid = "00000000-0000-4000-8000-000000000000",
                                        .boot = "0000000000000001"}};
    struct store_opening opening;
    struct err err;

    if (store_open(&n->store, &store, &opening, &err) < 0 ||
        store_load(n->store, &opening, n->engine->any_order_kinds, on_row, n, &err) < 0)
        abort();
    in.start.fresh = opening.fresh;
    step(n, &in);
    write_rows(n);
}

static void stop(struct node *n)
{
    write_rows(n);
    engine_free(n->engine);
    (void)!store_close(n->store);
}

static void post(struct node *n, const struct body *b)
{
    struct engine_input in = {.kind = ENGINE_REQUEST,
                              .request = {.id = ++n->requests,
                                          .method = STR("POST"),
                                          .path = str_from(b->path),
                                          .content_type = STR("application/json"),
                                          .body = b->text}};

    n->now.mono_ms++;
    n->now.wall_ms++;
    step(n, &in);
}

/* ---- workloads ---- */

static void add_alert(struct buf *b, size_t i, size_t sites)
{
    char severity[64] = "\"warning\"";

    if (sites > 0)
        (void)snprintf(severity, sizeof(severity), "\"critical\",\"site\":\"site%zu\"", i % sites);
    buf_add_fmt(
        b,
        "{\"labels\":{\"alertname\":\"Alert%zu\",\"cluster\":\"prod-eu-%zu\",\"container\":\"app\","
        "\"instance\":\"10.1.%zu.%zu:9100\",\"job\":\"kubernetes-pods\",\"namespace\":"
        "\"namespace-%zu\",\"pod\":\"workload-%07zu-abcde\",\"severity\":%s,\"team\":"
        "\"team-%zu\"},\"annotations\":{\"description\":\"The workload workload-%07zu has been "
        "restarted more than five times within the last ten minutes.\",\"runbook_url\":"
        "\"https://runbooks.example.org/Alert%zu\",\"summary\":\"Workload restarts\"},"
        "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" FAR_FUTURE "\",\"generatorURL\":"
        "\"http://prometheus.example.org/graph?g0.expr=restarts&g0.tab=%zu\"}",
        i % 50, i % 4, i / 250 % 250, i % 250, i % 80, i, severity, i % 20, i, i % 50, i % 50);
}

static void add_body(struct node *n, const char *path, struct buf *b)
{
    *VEC_PUSH(&n->bodies) = (struct body){path, arena_str(n->bodies.arena, buf_str(b))};
    buf_reset(b);
}

static void make_alerts(struct node *n, size_t from, size_t count, size_t batch)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < count; i++) {
        buf_add_char(&b, i % batch == 0 ? '[' : ',');
        add_alert(&b, from + i, n->sites);
        if ((i + 1) % batch != 0 && i + 1 < count)
            continue;
        buf_add_char(&b, ']');
        add_body(n, "/api/v2/alerts", &b);
    }
}

/* Builds requests for silences. Half of them use an equality matcher and half use a regex. */
static void make_silences(struct node *n, size_t from, size_t count)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = from; i < from + count; i++) {
        buf_add_fmt(&b,
                    "{\"matchers\":[{\"name\":\"instance\",\"value\":\"%s-%zu%s\",\"isRegex\":%s}],"
                    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" FAR_FUTURE
                    "\",\"createdBy\":\"bench\",\"comment\":\"planned work\"}",
                    i % 2 == 0 ? "host" : "web", i, i % 2 == 0 ? ":9100" : "[.].*",
                    i % 2 == 0 ? "false" : "true");
        add_body(n, "/api/v2/silences", &b);
    }
}

static void answer_notification(struct node *n)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED,
                              .delivery = {.status = 200, .retry_after_ms = -1}};

    while (n->last_send == 0) {
        struct engine_input tick = {.kind = ENGINE_TICK};
        int64_t ms = max_i64(n->wake_mono_ms - n->now.mono_ms, 1);

        n->now.mono_ms += ms;
        n->now.wall_ms += ms;
        step(n, &tick);
    }
    in.delivery.send_id = n->last_send;
    n->last_send = 0;
    step(n, &in);
    write_rows(n);
}

static void post_all(struct node *n, bool notified)
{
    VEC_EACH (&n->bodies, const struct body, b) {
        post(n, b);
        if (notified)
            answer_notification(n);
    }
    write_rows(n);
}

static void clear_bodies(struct node *n)
{
    n->bodies.n = 0;
    arena_reset(n->bodies.arena);
}

/* ---- measurement ---- */

#define ITEMS 256

static const struct load {
    const char *name;
    /* Each alert forms a separate group and is notified before the next alert is posted. */
    bool notified;
    size_t items;
} loads[] = {{"new", false, ITEMS},
             {"again", false, ITEMS},
             {"notify", true, 64},
             {"silences", false, 64},
             {"start", false, (size_t)2 * ITEMS}};

static const char *config_of(const struct load *load)
{
    return load->notified ? CONFIG_WAIT("0s") : CONFIG_WAIT("10m");
}

/* Warms up the tables and caches, and builds the request bodies for the measured part. */
static void prepare(struct node *n, const struct load *load)
{
    configure(n, config_of(load));
    start(n);
    make_alerts(n, 0, load->notified ? 20 : ITEMS, load->notified ? 1 : BATCH);
    post_all(n, load->notified);
    if (str_eq_c(STR("again"), load->name)) {
        /* Warm up with one resend, because the first resend is also stored. */
        n->now.mono_ms += MS_PER_MIN;
        n->now.wall_ms += MS_PER_MIN;
        post_all(n, false);
        return;
    }
    clear_bodies(n);
    if (str_eq_c(STR("silences"), load->name)) {
        make_silences(n, 0, load->items);
    } else if (str_eq_c(STR("start"), load->name)) {
        make_silences(n, 0, ITEMS);
        post_all(n, false);
        stop(n);
        configure(n, config_of(load));
    } else {
        make_alerts(n, 1000, load->items, load->notified ? 1 : BATCH);
    }
}

void counted(struct node *n, const struct load *load);

/* Runs the measured part. It must not be inlined, because Callgrind selects it by name. */
__attribute__((noinline)) void counted(struct node *n, const struct load *load)
{
    if (str_eq_c(STR("start"), load->name))
        start(n);
    else
        post_all(n, load->notified);
}

static void run(const struct load *load, const char *dir)
{
    struct buf path CLEARED = BUF_EMPTY;
    struct node n = {.now = {.mono_ms = 1000000, .wall_ms = INT64_C(1767225600000)},
                     .bodies = {.arena = arena_new(0)}};

    buf_add_fmt(&path, "%s/%s", dir, load->name);
    n.dir = path.p;
    prepare(&n, load);
    counted(&n, load);
    stop(&n);
    VEC_CLEAR(&n.bodies);
    arena_free(n.bodies.arena);
    printf("%s %zu\n", load->name, load->items);
}

static void add_watchdogs(struct node *n)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < n->sites; i++) {
        buf_add_fmt(&b,
                    "[{\"labels\":{\"alertname\":\"Watchdog\",\"site\":\"site%zu\"},"
                    "\"endsAt\":\"" FAR_FUTURE "\"}]",
                    i);
        add_body(n, "/api/v2/alerts", &b);
    }
}

/* A connected edge stores mirrors after its spool. Without them, SQLite appends to the spool more
 * cheaply, but only until any other rows, such as those of a hub's monitors, follow it. */
static void add_mirror_rows(struct node *n)
{
    static const char value[KIB(1)];
    struct row_op rows[50];

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        rows[i] = (struct row_op){.kind = EDGE_ROW_MIRROR,
                                  .key = arena_fmt(n->bodies.arena, "%zu", i),
                                  .value = {value, sizeof(value)}};
    if (store_put(n->store, n->stored + ++n->own_txns, rows, ARRAY_SIZE(rows)) < 0)
        abort();
    write_rows(n);
}

static void run_hub(const char *dir, struct str federation, size_t sites, size_t alerts)
{
    struct node n = {.dir = dir,
                     .federation = &federation,
                     .sites = sites,
                     .now = {.mono_ms = 1000000, .wall_ms = INT64_C(1767225600000)},
                     .bodies = {.arena = arena_new(0)}};

    configure(&n, config_of(&loads[0]));
    start(&n);
    add_mirror_rows(&n);
    add_watchdogs(&n);
    make_alerts(&n, 0, alerts, BATCH);
    for (size_t i = 0; i < 2; i++) {
        counted(&n, &loads[i]);
        printf("%s %zu\n", loads[i].name, alerts);
        n.now.mono_ms += MS_PER_MIN;
        n.now.wall_ms += MS_PER_MIN;
        if (i == 0) /* The first resend is also stored, so it is not typical. */
            post_all(&n, false);
    }
    stop(&n);
    VEC_CLEAR(&n.bodies);
    arena_free(n.bodies.arena);
}

int main(int argc, char **argv)
{
    if (argc != 2 && argc != 5) {
        fprintf(stderr, "usage: bench_counted DIRECTORY [FEDERATION_YAML SITES ALERTS]\n");
        return 2;
    }
    if (argc == 5)
        run_hub(argv[1], str_from(argv[2]), strtoul(argv[3], NULL, 10), strtoul(argv[4], NULL, 10));
    for (size_t i = 0; argc == 2 && i < ARRAY_SIZE(loads); i++)
        run(&loads[i], argv[1]);
    printf("gcc %s, glibc %s, SQLite %s\n", __VERSION__, gnu_get_libc_version(),
           sqlite3_libversion());
    return 0;
}
