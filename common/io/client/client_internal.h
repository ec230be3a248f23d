/* Internal types of the client, shared by client.c (queues and deadlines), call_create.c
 * (validating and copying requests), call_hops.c (starting each hop and following redirects) and
 * oauth2_fetch.c (OAuth 2.0 tokens). */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"
#include "common/io/client/dns_cache.h"
#include "common/io/client/http_config_profile.h"
#include "common/io/client/oauth2.h"
#include "common/io/client/pool.h"
#include "common/io/client/request_check.h"
#include "common/io/client/smtp.h"
#include "common/io/sys/loop.h"

enum call_state {
    CALL_QUEUED,
    CALL_IN_FLIGHT,
    CALL_FAILED, /* The call failed to start, and the loop has yet to call on_done. */
};

/* A request accepted by the client. Its strings follow it in the same allocation. */
struct call {
    UT_hash_handle hh; /* Entry in client.calls, keyed by ID. */
    uint64_t id;
    TAILQ_ENTRY(call) link; /* Entry in queue.calls or client.failed_calls. */
    /* Entry in client.deadlines. This is the timeout while the call is queued, and the time at
     * which it becomes slow while it is in flight. */
    struct heap_node deadline;
    enum call_state state;
    /* True if mark_slow has freed the call's slot in its queue, after slow_after_ms in flight. */
    bool slow;
    struct request_queue *queue;
    struct client_pool *pool; /* Pool that runs `transfer`, in CALL_IN_FLIGHT. */
    /* Set in CALL_IN_FLIGHT, but NULL once an SMTP session has taken over the connection. */
    struct client_transfer *transfer;
    struct client_call_spec spec; /* The original request, before any redirect. */
    size_t bytes;                 /* Size of the allocation, including the strings. */
    int64_t sent_mono_ms;         /* Time of client_send. */
    int64_t due_mono_ms;
    /* If greater than 0, the timeout restarts with this duration when the call leaves the queue. */
    int64_t attempt_timeout_ms;
    enum client_outcome outcome; /* Result to report in CALL_FAILED. */
    char error[256];             /* Error message to report in CALL_FAILED. */

    /* State of the redirect chain. */
    unsigned redirects;
    char *url; /* Target of the last redirect, owned by the call. NULL if spec.url applies. */
    /* Parts of the current hop's URL, which are kept to parse it only once. Unset for an email. */
    struct call_destination {
        char *host; /* Owned by the call. */
        unsigned port;
        bool https, has_user;
    } destination;
    bool is_get, left_host;
    enum client_conn_mode conn_mode; /* Connection requirement for the next hop. */

    /* For a token request, a reference to the profile that needs the token. */
    struct client_profile *token_profile;
    struct arena *mail_arena; /* For an email, the memory for `mail`. Owned by the call. */
    struct engine_mail *mail;
    struct str mail_token; /* The OAuth 2.0 token of the current try, in mail_arena. */
    bool token_rejected;   /* True once the SMTP server has rejected a token. */
    struct smtp *smtp;     /* SMTP session, set once the connection is established. */
};

TAILQ_HEAD(call_list, call);

/* The requests that have the same queue name, scheme, host, port and profile, and therefore share
 * connections. A queue exists only while it has calls. It is in client.ready while it has queued
 * calls and a free slot and is not waiting for a token. */
struct request_queue {
    UT_hash_handle hh; /* Entry in client.queues, keyed by `key`. */
    TAILQ_ENTRY(request_queue) link;
    struct tls_client *tls; /* Counted reference, or NULL. */
    struct str peer;
    bool is_background;
    struct client_profile *profile;     /* Counted reference, or NULL. */
    struct client_transport *transport; /* Counted reference, or NULL. */
    struct call_list calls;
    size_t in_flight, queued, queued_bytes;
    size_t connections; /* Maximum number of calls in flight. */
    size_t slow;        /* Number of slow calls in flight. They do not count toward the maximum. */
    bool ready, waits_for_token;
    size_t key_n;
    char key[];
};

struct pool_entry {
    TAILQ_ENTRY(pool_entry) link;
    bool is_background;
    struct client_pool *pool;
};

struct client {
    struct loop *loop;
    struct client_options opt;
    /* Allows all destinations. Used if opt.destinations is not given. */
    struct destinations *allow_all;
    char *user_agent;
    client_on_done on_done;
    void *arg;
    struct client_transports *transports;
    struct client_profiles *profiles;
    struct smtp_sessions *sessions;
    struct dns_cache *dns;
    struct call *calls;
    struct request_queue *queues;
    TAILQ_HEAD(, request_queue) ready;
    TAILQ_HEAD(, pool_entry) pools;
    struct call_list failed_calls;
    size_t slow; /* Number of slow calls in all queues. */
    struct heap deadlines;
    int64_t sweep_mono_ms; /* Time at which the next unused pool expires, or TIME_NEVER. */
    /* Fires at the earliest call deadline or pool expiry, or immediately if `failed_calls` is not
     * empty. */
    struct loop_timer timer;
    unsigned delivering;             /* Nonzero while on_done is running. */
    uint64_t freed_pool_connections; /* Connections opened by pools that have since been freed. */
    uint64_t internal_ids;           /* Number of IDs assigned to internal requests. */
    struct client_stats stats;
};

/* ---- client.c ---- */

/* Delivers the result of a call whose transfer has finished, and frees the call. */
void client_end_call(struct client *c, struct call *call, struct client_result *r);
/* Returns a call whose transfer has finished to its queue, to be sent again. */
void client_requeue_call(struct client *c, struct call *call);
/* Updates the queue's membership in the ready list. Frees the queue if it has no calls. */
void client_queue_update(struct client *c, struct request_queue *l);
void client_fail_queued(struct client *c, struct request_queue *l, enum client_outcome outcome,
                        const char *why);
/* Adds a call to a queue without checking the limits, so internal requests can bypass them. */
void client_enqueue(struct client *c, struct call *call, struct request_queue *l);
struct request_queue *client_queue_for(struct client *c, const struct client_request *r,
                                       struct str origin, struct client_profile *profile,
                                       struct client_transport *transport);
struct client_pool *client_pool_for(struct client *c, const struct request_queue *l,
                                    struct err *err);

/* ---- call_create.c ---- */

MUST_CHECK int client_check_request(const struct client_request *r, struct err *err);
struct call *client_call_new(const struct client_request *r, int64_t now_mono_ms);
void client_call_set_destination(struct call *call, const struct url_parts *url);
size_t client_call_bytes(const struct client_request *r);
void client_call_free(struct call *call);

/* ---- call_hops.c ---- */

/* Starts the call's next HTTP request (hop). On failure, *ret_outcome is the outcome to report. */
MUST_CHECK int client_hop_start(struct client *c, struct call *call,
                                enum client_outcome *ret_outcome, struct err *err);
/* The on_end callback of the pools. Retries the request, follows a redirect or ends the call. */
void client_on_transfer_end(void *call_arg, struct client_transfer *t, struct client_result *r,
                            void *arg);

/* ---- oauth2_fetch.c ---- */

/* Returns true if the queue has a valid OAuth 2.0 token or needs none. Otherwise makes the queue
 * wait for a token fetch, or fails its calls if the fetch cannot be started. */
bool client_token_ready(struct client *c, struct request_queue *l);
void client_on_token(struct client *c, struct call *call, const struct client_result *r);
