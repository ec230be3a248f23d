/* The simulator runs the production engines of edges and global nodes in virtual time. It simulates
 * their clocks and disks, the network between them, and the users and external systems around them.
 * A struct sim owns all state of one run.
 *
 * All events are kept in one heap, ordered by time and then by insertion. All randomness comes from
 * generators that are derived from the seed, one for each purpose, so a seed reproduces the whole
 * run. Events are recorded in a history (history.h), which the checkers (checks/check.h) examine
 * afterwards.
 *
 * A "life" is one run of a node's process, from its start until it stops or crashes. An "episode"
 * is one period during which an alert fires. */
#pragma once

#include "common/base/buf.h"
#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/rand.h"
#include "common/base/vec.h"
#include "common/core/engine/engine.h"
#include "common/core/template/template.h"
#include "tests/sim/disk.h"
#include "tests/sim/history.h"

#define SIM_WALL_START INT64_C(1767225600000) /* 2026-01-01T00:00:00Z */
#define SIM_SITES_MAX 4
#define SIM_EDGES_MAX H_EDGES_MAX /* Maximum number of edges per site. */
#define SIM_GLOBALS_MAX 3
#define SIM_NODES_MAX (SIM_SITES_MAX * SIM_EDGES_MAX + SIM_GLOBALS_MAX)
#define SIM_RECEIVERS_MAX 24

struct sim;
struct sim_event;
typedef void (*sim_event_fn)(struct sim *s, struct sim_event *e);

/* A scheduled event. The heap owns it and frees it after it has run. */
struct sim_event {
    struct heap_node at;
    sim_event_fn fn;
    /* The node that receives the event, or -1 if there is none. Events for a paused node wait until
     * it resumes. */
    int node;
    /* The node's life when the event was scheduled. The event is dropped if that process has
     * exited, unless this is 0. */
    unsigned life;
    uint64_t a, b; /* Arguments whose meaning depends on fn. */
    void *arg;     /* Borrowed argument for fn. */
    char *text;    /* Argument for fn that is freed with the event. */
    size_t text_n;
};

struct sim_node {
    char name[16], site[16]; /* site is empty for global nodes. */
    char id[40];             /* Unique name, such as "ams1/e1" or "g1". */
    int index;
    bool edge;
    struct engine *engine; /* NULL while the node is down. */
    unsigned life;         /* Number of times the node has started. */
    unsigned store_life;   /* Incremented each time the database is wiped or rolled back. */
    bool stopping;
    bool left;             /* The node has announced that it is leaving the cluster. */
    bool clean;            /* The last shutdown was clean. */
    bool regressed, wiped; /* The database was rolled back or wiped since the node last started. */
    char uuid[37];         /* Assigned at the first start with the current database. */

    int64_t mono_offset_ms, drift_ppm, wall_offset_ms;
    int64_t paused_until;
    struct disk disk;
    int64_t disk_min_ms, disk_max_ms;
    struct sim_event *wake; /* The scheduled wake-up, or NULL if there is none. */
    uint64_t last_txn;      /* The newest transaction of the current process. */
    int crash_on;           /* 1 to crash at the next write, 2 to crash at the next page, or 0. */
    unsigned isolated; /* Number of active faults that keep the node from reaching receivers. */
    int64_t started_at;
    char *last_batch; /* Body of the last batch sent, or NULL. */
    int last_batch_to;
    int64_t alerts_arrive_at; /* Latest arrival time of all POSTs of alerts sent to this node. */
};

/* An HTTP request in progress, from a node or an external client to a node. */
struct sim_call {
    uint64_t id; /* The request ID at the server, unique in the simulation. */
    int from;    /* The sending node, or -1 for a user or another external client. */
    unsigned from_life, to_life;
    uint64_t send_id; /* The ID that the sending node gave the request. */
    int to;
    bool done;       /* The client has received the response or given up. */
    bool arrived;    /* The server has received the request and not yet responded. */
    bool in_transit; /* The request is in transit and will arrive. */
    bool copy;       /* The request is a network duplicate, so its response is discarded. */
    char *method, *path, *query, *body;
    size_t body_n;
    enum engine_listener listener;
    struct principal who;
    char user[32];
    const char *address; /* The static IP address of an external client, or NULL. */
    char signature[32];  /* Value of the X-Twilio-Signature header. */
    int64_t sent_at;
    char *answer; /* The response body received so far. */
    size_t answer_n;
    int status;
    /* Completion callback for requests from external clients. */
    void (*on_answer)(struct sim *s, struct sim_call *c, enum send_outcome outcome);
    void *arg;  /* Argument for on_answer that is freed with the call. */
    size_t tag; /* Another argument for on_answer. */
    UT_hash_handle hh;
};

enum receiver_mode {
    RECEIVER_HEALTHY,
    RECEIVER_5XX,
    RECEIVER_HANGS,
    RECEIVER_4XX,
    RECEIVER_LOSES_RESPONSE,
    RECEIVER_DOWN
};

struct sim_receiver {
    char name[24];
    bool pager; /* A person reads the pages sent to this receiver and may acknowledge them. */
    enum receiver_mode mode;
};

/* An alert that the Prometheus server of a site evaluates. */
struct sim_alert {
    /* The last state that each edge received: 0 for unknown, 1 for resolved, 2 for firing. */
    uint8_t received[SIM_NODES_MAX];
    char aid[24]; /* Alert ID, in the form <site>-<number>. */
    int site;
    char alertname[24], service[16], team[16], severity[12];
    int edge;   /* The only edge of the site that receives the alert, or -1 if all edges do. */
    bool muted; /* The alert is silenced or inhibited, or is about to be. */
    /* The alert is not silenced, but inhibited while the previous element of sim.alerts fires. */
    bool inhibited;
    bool firing;
    int64_t starts_at, ends_at; /* The current or last episode, in simulation time. */
    uint64_t episodes;
    size_t transition;    /* Index of the alert's latest transition in the history. */
    int64_t resend_until; /* Prometheus resends the resolved alert until this time. */
    uint64_t fp;
};

/* One direction of the network link between two nodes. */
struct sim_link {
    unsigned cut; /* Number of active faults that partition the link. */
    unsigned loss_per_10000;
    int64_t clog_until;
    int64_t clog_ms;
};

/* Replaces the default configuration and receivers of a simulation. */
struct sim_setup {
    const char *group_interval; /* Of the edges' route, or NULL for one minute. */
    /* Adds everything in global.yml except for the cluster settings and the list of nodes. */
    void (*add_global_yml)(struct buf *b, const struct sim *s);
    /* Adds the standby settings to federation.yml. May be NULL. */
    void (*add_standby_yml)(struct buf *b, const struct sim *s);
    /* Adds top-level settings to alertmanager.yml. May be NULL. */
    void (*add_alertmanager_yml)(struct buf *b, const struct sim *s);
    /* Adds settings to the root route in flow style, each after a comma. May be NULL. */
    void (*add_routes_yml)(struct buf *b, const struct sim *s);
    /* Returns the error of the node's wall clock. May be NULL. */
    int64_t (*wall_offset_ms)(const struct sim *s, const struct sim_node *n);
    /* Receives each request to a receiver. */
    void (*receive)(struct sim *s, struct sim_node *from, const struct engine_send *send);
    /* Sees each step of a node before its output is executed. May be NULL. */
    void (*observe)(struct sim *s, const struct sim_node *n, const struct engine_input *in,
                    const struct engine_output *o);
    struct template_zones zones; /* The time zones of the global nodes. */
    int64_t start_ms;            /* The simulation time at which the nodes start. */
};

struct sim_options {
    uint64_t seed;
    bool trace;
    bool faults;
    bool twice; /* The run is repeated, to check that both runs have the same digest. */
    /* The following options select a scenario or a simulation mode. */
    bool quiet;    /* Generate no random alerts, user actions or faults. */
    bool clusters; /* The edges form clusters even though `quiet` is set. */
    /* Clocks are exact and the network is reliable, so that the injected faults are the only ones.
     * All nodes form clusters with the default timers, and no history is recorded. */
    bool exact;
    bool heartbeats; /* Each site expects a heartbeat alert named Watchdog. */
    int sites, edges, globals;
    bool standby;                  /* The edges are configured with standby.steps. */
    bool people;                   /* Escalation steps page the users on call. */
    bool cuts;                     /* Run workloads/site_partitions.c. */
    bool verdicts;                 /* Run workloads/verdicts.c. */
    const struct sim_setup *setup; /* NULL for the default setup. */
    void *state;                   /* Borrowed state for the callbacks in `setup`. */
};

struct sim_fault {
    enum mark_kind kind;
    /* Depending on the kind of fault, `other` is a receiver, a site, the node at the other end of a
     * link, or -1. */
    int node, other;
    int64_t amount;
    bool flag;
};

struct sim {
    struct sim_options o;
    int64_t now;
    struct heap heap;
    /* events_before is the count at the start of the current millisecond. */
    uint64_t events, events_before;
    bool stuck; /* The run was aborted because virtual time stopped advancing. */
    uint64_t digest;
    struct {
        struct rand topology, work, net, disk, clock, nemesis, human, engine, cluster;
    } rand;
    struct arena *arena; /* Memory for the current engine step. */
    struct sim_node nodes[SIM_NODES_MAX];
    /* edges_n is the number of edges per site. The global nodes come last in `nodes`. */
    int nodes_n, sites_n, edges_n, globals_n;
    char site_names[SIM_SITES_MAX][16];
    struct sim_link links[SIM_NODES_MAX][SIM_NODES_MAX];
    struct sim_receiver receivers[SIM_RECEIVERS_MAX];
    int receivers_n;
    struct {
        struct sim_alert *v;
        size_t n, cap;
    } alerts;
    struct sim_call *calls; /* Requests in progress, hashed by ID. */
    struct sim_conn *conns; /* Gossip connections, hashed by connection number. */
    uint64_t next_id;
    int64_t dup_per_10000, loss_per_10000; /* Background duplication and loss rates on all links. */
    int64_t latency_ms;
    bool work_stopped; /* No more alerts start to fire. */
    bool healed;
    int faults_active;
    int64_t fault_last_end;
    char *global_yml;
    struct v_plan *plan; /* Set with --verdicts. See workloads/verdicts.h. */
    bool adversary;      /* Site 0 has a malicious node with a valid certificate. */
    struct history h;
};

/* ---- Events and topology (world.c) ---- */

struct sim *sim_new(const struct sim_options *o);
void sim_free(struct sim *s);
void sim_run_until(struct sim *s, int64_t t);
struct sim_event *sim_schedule(struct sim *s, int64_t at, sim_event_fn fn);
struct sim_event *sim_schedule_for(struct sim *s, int64_t at, sim_event_fn fn, struct sim_node *n);
void sim_trace(struct sim *s, const char *fmt, ...) PRINTF_LIKE(2, 3);
void sim_mix(struct sim *s, uint64_t v); /* Mixes a value into the run's digest. */
int sim_site_edge(const struct sim *s, int site, int edge);
static inline int sim_global(const struct sim *s, int i)
{
    return s->nodes_n - s->globals_n + i;
}
int sim_node_by_name(const struct sim *s, const char *id);

/* ---- Nodes (node.c) ---- */

void node_start(struct sim *s, struct sim_node *n);
/* Gives the node its current configuration, as a start or a reload does. */
void node_configure(struct sim *s, struct sim_node *n);
void node_crash(struct sim *s, struct sim_node *n);
void node_crash_soon(struct sim *s, struct sim_node *n, int64_t after_ms);
void node_stop(struct sim *s, struct sim_node *n);
void node_down(struct sim *s, struct sim_node *n, bool clean);
/* Schedules the exit of a node that is shutting down. */
void node_ends_at(struct sim *s, struct sim_node *n, int64_t at);
void node_step(struct sim *s, struct sim_node *n, struct engine_input *in);
void node_request(struct sim *s, struct sim_node *n, const struct sim_call *c);
struct now node_now(const struct sim *s, const struct sim_node *n);
int64_t node_mono_to_true(const struct sim_node *n, int64_t mono_ms);
void node_disk_state(struct sim *s, struct sim_node *n, enum store_result state);
void node_free(struct sim *s, struct sim_node *n);

/* ---- Configuration (config.c) ---- */

void config_make(struct sim *s);
struct edge_config *config_edge(const struct sim *s, const struct sim_node *n);
struct global_config *config_global(const struct sim *s);
/* Returns the delay from the page to the next escalation step or repeat. Valid only with --cuts. */
int64_t config_delay_ms(const struct sim *s, const struct h_page *p);

/* ---- HTTP requests (net.c) ---- */

void net_send(struct sim *s, struct sim_node *from, const struct engine_send *send);
/* Delivers a duplicate of the node's last batch after the delay. */
void net_repeat_batch(struct sim *s, struct sim_node *from, int64_t after_ms);
void net_cancel(struct sim *s, struct sim_node *from, uint64_t send_id);
void net_reply(struct sim *s, struct sim_node *n, const struct engine_reply *r);
void net_node_down(struct sim *s, struct sim_node *n);
/* Sends a request from a user or another external client to a node's web listener. If the caller
 * sets on_answer in the returned call, it is invoked exactly once. */
struct sim_call *net_web(struct sim *s, int to, const char *method, const char *path,
                         const char *query, const char *body, const char *user);
struct sim_call *net_federation(struct sim *s, int to, const char *path, struct str body,
                                const struct principal *who);
void net_free(struct sim *s);

/* ---- Gossip between the edges of a site, and between the global nodes (cluster.c) ---- */

struct cluster_options;

/* Returns whether the edges of each site form a cluster. */
bool cluster_is_on(const struct sim *s);
bool cluster_of_globals(const struct sim *s);
/* Returns the edge's cluster options. Its member name is stored in the buffer `name`. */
struct cluster_options cluster_edge(const struct sim *s, const struct sim_node *n, char *name,
                                    size_t size);
struct cluster_options cluster_global(const struct sim *s, const struct sim_node *n);
void cluster_execute_output(struct sim *s, struct sim_node *n,
                            const struct engine_cluster *cluster);
void cluster_node_down(struct sim *s, const struct sim_node *n);
void cluster_free(struct sim *s);

/* ---- Alerts, silences, receivers and users (workloads/) ---- */

/* The state of one alert in a POST from Prometheus. */
struct post_item {
    size_t alert;
    bool firing;
    int64_t starts_at;
};
struct post {
    size_t n;
    struct post_item v[];
};
void work_start(struct sim *s);
void work_post(struct sim *s, int site);
void work_fire(struct sim *s, struct sim_alert *a, int64_t for_ms);
/* Makes the alert fire or resolve in Prometheus without sending it to the edges. */
void work_set_firing(struct sim *s, struct sim_alert *a, bool firing);
void work_post_alert(struct sim *s, const struct sim_alert *a, int edge);
void work_resolve(struct sim *s, struct sim_alert *a);
/* Schedules the alert's next episode. */
void work_schedule(struct sim *s, size_t alert, int64_t at);
/* Starts the workload in workloads/edge_silences.c, which silences a noisy alert at each edge. */
void edge_silences_start(struct sim *s);
/* Starts the workload in workloads/silence_edits.c, which creates, edits and expires silences. */
void silence_edits_start(struct sim *s);
/* Starts the workload in workloads/global_silences.c, in which one team creates a global
 * silence. */
void global_silence_workload_start(struct sim *s);
/* Starts the workload in workloads/inhibitions.c, in which one alert inhibits another. */
void inhibitions_start(struct sim *s);
/* Starts the workload in workloads/resolving_alerts.c, whose resolves reach the edges at different
 * times. */
void resolving_alerts_start(struct sim *s);
/* Returns whether the seed runs the workload in workloads/resolving_alerts.c. */
bool resolving_alerts_in_seed(uint64_t seed);
bool inhibitions_enabled(const struct sim *s);
extern const char inhibitions_yml[];
struct sim_alert *work_alert(struct sim *s, int site, const char *alertname, const char *service,
                             const char *team, const char *severity);
void receiver_send(struct sim *s, struct sim_node *from, const struct engine_send *send);
void receiver_cancel(struct sim *s, struct sim_node *from, uint64_t send_id);
struct sim_receiver *receiver_find(struct sim *s, struct str name);
struct json_object;
/* Sets the key and the alert list of p from a notification body (notification_parse.c). */
void notification_parse(struct sim *s, struct h_page *p, struct json_object *o);
void human_ack(struct sim *s, int global, const char *incident, uint64_t generation,
               const char *verb, int tries);
void adversary_start(struct sim *s);

/* ---- API snapshots (api_snapshots.c) ---- */

/* Queries every node's API. The responses are added to the history when they arrive. */
void api_snapshots_fetch(struct sim *s);

/* ---- Running a seed (run.c) ---- */

/* Runs one seed from the warm-up to the checkers. The caller frees the result with sim_free(). */
struct sim *sim_run(const struct sim_options *o);

/* ---- Sites partitioned from the whole global tier (workloads/site_partitions.c) ---- */

struct sim *cuts_run(const struct sim_options *o);
/* Lets a user read the page and possibly acknowledge it. */
void cuts_read_page(struct sim *s, size_t page);

/* ---- Fault injection (faults.c) ---- */

void faults_start(struct sim *s, int64_t from, int64_t to);
void faults_heal(struct sim *s);
/* Partitions or reconnects the link between two nodes in both directions. */
void fault_cut(struct sim *s, int a, int b, bool on);
/* Starts a fault that lasts until `until`. Returns false if it cannot start, for example because
 * the node is down. */
bool fault_begin(struct sim *s, const struct sim_fault *f, int64_t until);
/* Returns a random duration on a logarithmic scale, so that short faults are as common as long
 * ones. */
int64_t fault_length(struct sim *s, int64_t low, int64_t high);
