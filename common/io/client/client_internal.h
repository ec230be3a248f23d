/* The inside of io/client, shared by client.c (queues, deadlines), client_call.c (what a call is
 * made of), client_hop.c (one request after the other of a call) and client_token.c. */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"
#include "common/io/client/dns_fallback.h"
#include "common/io/client/oauth2.h"
#include "common/io/client/pool.h"
#include "common/io/client/profile.h"
#include "common/io/client/request_check.h"
#include "common/io/client/smtp.h"
#include "common/io/sys/loop.h"

enum call_state {
    CALL_QUEUED,
    CALL_IN_FLIGHT,
    CALL_BROKEN, /* could not be started; on_done is still to be called, from the loop */
};

/* One accepted request. Its strings lie behind it in the same allocation. */
struct call {
    UT_hash_handle hh; /* in client.calls, by id */
    uint64_t id;
    TAILQ_ENTRY(call) link;    /* in queue.calls or client.broken */
    struct heap_node deadline; /* in client.deadlines: its own while queued, then patience's end */
    enum call_state state;
    bool slow; /* in flight past the client's patience */
    struct request_queue *queue;
    struct client_pool *pool;         /* CALL_IN_FLIGHT, with transfer */
    struct client_transfer *transfer; /* CALL_IN_FLIGHT; NULL once a mail is being spoken */
    struct client_call_spec spec;     /* as it was asked for */
    struct str host;                  /* of spec.url */
    size_t bytes;                     /* of all of this */
    int64_t sent_mono_ms;             /* by client_send */
    int64_t due_mono_ms;
    int64_t own_ms;              /* > 0: its time begins anew when it leaves, and is this long */
    enum client_outcome outcome; /* CALL_BROKEN */
    char error[256];             /* CALL_BROKEN */

    /* of the chain of redirects */
    unsigned redirects;
    char *url; /* owned; NULL: spec.url */
    bool is_get, left_host;
    bool direct;         /* the last request went through no proxy */
    enum client_way way; /* of the next request */

    struct client_profile *token_of; /* a request for its token; a reference */
    struct arena *mail_arena;        /* a mail; owned */
    struct engine_mail *mail;
    struct smtp *smtp; /* once it is connected */
};

TAILQ_HEAD(call_list, call);

/* Requests that share connections: same name of the queue, scheme, host, port and profile. Exists
 * while it has calls. In client.ready while it has queued calls, room for one more in flight, and a
 * token if it needs one. */
struct request_queue {
    UT_hash_handle hh; /* in client.queues, by key */
    TAILQ_ENTRY(request_queue) link;
    struct tls_client *tls; /* a reference, or NULL */
    struct str peer;
    struct client_profile *profile;     /* a reference, or NULL */
    struct client_transport *transport; /* a reference, or NULL */
    struct call_list calls;
    size_t in_flight, queued, queued_bytes;
    size_t slow; /* of those in flight: they don't count for queue_connections */
    bool ready, waits_for_token;
    size_t key_n;
    char key[];
};

struct pool_entry {
    TAILQ_ENTRY(pool_entry) link;
    struct client_pool *pool;
};

struct client {
    struct loop *loop;
    struct client_options opt;
    struct destinations *everywhere; /* when the options name none */
    char *user_agent;
    client_on_done on_done;
    void *arg;
    struct client_transports *transports;
    struct client_profiles *profiles;
    struct smtp_sessions *sessions;
    struct client_address *addresses;
    struct call *calls;
    struct request_queue *queues;
    TAILQ_HEAD(, request_queue) ready;
    TAILQ_HEAD(, pool_entry) pools;
    struct call_list broken;
    size_t slow; /* of all queues */
    struct heap deadlines;
    int64_t sweep_mono_ms;     /* when a pool is to be freed, TIME_NEVER: none */
    struct loop_timer timer;   /* the first of deadlines and sweep, or at once for broken ones */
    unsigned delivering;       /* on_done is on the stack */
    uint64_t connections_gone; /* opened by pools that were freed */
    uint64_t own_ids;          /* given away */
    struct client_stats stats;
};

/* ---- client.c ---- */

/* The call ends with this result: it is delivered and freed. Its transfer has ended. */
void client_end_call(struct client *c, struct call *call, struct client_result *r);
void client_queue_refile(struct client *c, struct request_queue *l); /* may free it */
void client_fail_queued(struct client *c, struct request_queue *l, enum client_outcome outcome,
                        const char *why);
void client_pump(struct client *c);
/* Beside any bound: for the client's own requests. */
void client_enqueue(struct client *c, struct call *call, struct request_queue *l);
struct request_queue *client_queue_for(struct client *c, const struct client_request *r,
                                       struct str origin, struct client_profile *profile,
                                       struct client_transport *transport);
struct client_pool *client_pool_for(struct client *c, const struct request_queue *l,
                                    struct err *err);

/* ---- client_call.c ---- */

MUST_CHECK int client_check_request(const struct client_request *r, struct err *err);
struct call *client_call_new(const struct client_request *r, int64_t now_mono_ms);
size_t client_call_bytes(const struct client_request *r);
void client_call_free(struct call *call);

/* ---- client_hop.c ---- */

/* Starts the call's next request; *ret_outcome says what a failure is. */
MUST_CHECK int client_hop_start(struct client *c, struct call *call,
                                enum client_outcome *ret_outcome, struct err *err);
/* Of a pool. */
void client_on_transfer_end(void *call_arg, struct client_transfer *t, struct client_result *r,
                            void *arg);

/* ---- client_token.c ---- */

/* Whether the queue's requests can start. Otherwise a token is being fetched for it. */
bool client_token_ready(struct client *c, struct request_queue *l);
void client_on_token(struct client *c, struct call *call, const struct client_result *r);
