/* struct global, for the files of global/core. */
#pragma once

#include "common/core/engine/deferred_replies.h"
#include "common/core/engine/engine.h"
#include "common/core/model/link_rate_limit.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "global/core/api/bulk_actions.h"
#include "global/core/config/config.h"
#include "global/core/federation/ingest.h"
#include "global/core/global.h"
#include "global/core/health/oncall_gaps.h"
#include "global/core/incident/actions.h"
#include "global/core/lifecycle/pending_writes.h"
#include "global/core/node/events.h"
#include "global/core/oncall/overrides.h"
#include "global/core/paging/phone_mirror.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/mirrors.h"
#include "global/core/replication/node_status.h"
#include "global/core/silences/silences.h"
#include "global/core/sites/clock_skew.h"
#include "global/core/sites/members.h"
#include "global/core/sites/streams.h"
#include "global/core/sites/table_limits.h"
#include "global/core/webhooks/twilio_acks.h"

struct incidents; /* the incident side's state; made by incident_on_config or incident_start */
struct pages;
struct api;
struct overviews;

enum refusal {
    REFUSED_IDENTITY,
    REFUSED_BAD_REQUEST,
    REFUSED_NOT_FOUND,
    REFUSED_FOREIGN_STREAM,
    REFUSED_TOO_MANY_STREAMS,
    REFUSED_TOO_MANY_MEMBERS,
    REFUSED_FENCED,
    REFUSED_NEED_BASE,
    REFUSED_UNKNOWN_KIND,
    REFUSED_TOO_LARGE,
    REFUSED_ECHO,
    REFUSED_MAC,
    REFUSED_LINK,
    REFUSED_TOO_MANY_MIRRORS,
    REFUSALS
};

struct global_counts {
    uint64_t batches, rows_applied, rows_duplicate, voids;
    uint64_t refused[REFUSALS];
    uint64_t heartbeats, grants;
    uint64_t streams_forgotten; /* made room */
    uint64_t digests_matched, digests_differed, digests_later;
    uint64_t mirrors_set, mirrors_received, mirrors_duplicate, journals, polls, polls_answered;
    uint64_t mirrors_dropped;  /* others that made room */
    uint64_t texts_cut;        /* labels or annotations cut to their bound */
    uint64_t site_overwritten; /* rows whose site label was not that of the certificate */
    uint64_t rows_damaged;     /* of the store, left out at the start */
    uint64_t store_failures;
};

struct global {
    struct engine engine; /* first */
    char node[IDENTITY_NAME_MAX + 1];
    char *external_url, *version, *host;
    bool by_link; /* the request that is being answered has the key of a page's link: links.h */
    struct template_zones zones;
    const struct aws_environment *aws;
    struct global_limits limits;
    struct global_config *config; /* owned; NULL before the first ENGINE_CONFIG */
    struct {
        struct global_config **v;
        size_t n, cap;
    } retired; /* released when the next step begins: what goes out may lend from them */
    struct secret_files *files; /* NULL before the first ENGINE_FILES */

    struct now now; /* of this step; the wall time as clocks.h corrects it */
    struct clocks clocks;
    int64_t wake_mono_ms; /* when the last one wanted the next at the latest */
    char boot[17];
    char uuid[37]; /* of this node's store */
    struct engine_health health;
    bool started, stopping;
    bool handed_over;  /* stopping, and whoever pages next has been told all (hand_over.h) */
    bool answers_over; /* stopping, and no longer waiting for receivers */
    int64_t stop_mono_ms, send_until_mono_ms; /* the latter: 0 while answers are waited for */
    bool fresh;                               /* it began with an empty store */
    bool crashed; /* the last process did not end in order, or its store is lost */
    int64_t started_mono_ms;

    struct deferred *deferred;
    struct {
        struct engine_reply *v;
        size_t n, cap;
    } replies; /* of this step, that wait for its transaction; texts lent until its end */
    /* A transaction failed and none was stored since: memory is ahead of the disk, which the store
     * mends by itself (io/store.h). What is promised meanwhile waits for a later transaction. */
    bool failing;

    struct streams streams;
    struct ingest ingest;
    struct members members;
    struct mirrors mirrors;
    struct cluster_options cluster_options; /* lends the two names */
    char *cluster_name, *cluster_label;
    struct global_cluster cluster;
    struct global_peers global_peers;
    struct monitors monitors; /* global_monitors.h */
    struct snitch snitch;     /* global_snitch.h */
    struct incidents *incidents;
    struct pages *pages;
    struct api *api;
    struct overviews *overviews; /* overview_members.h; NULL: nobody has asked */
    uint64_t configs;            /* taken so far */
    struct acts acts;
    struct global_silences *silences; /* NULL before ENGINE_START */
    struct reminders *reminders;      /* NULL: there was none yet */
    struct overrides overrides;
    struct uncovered uncovered;
    struct pagerduty_acks pagerduty;
    struct waiting_acks waiting_acks;
    struct phone_answers phone_answers;
    struct phone_news phone_news;
    struct link_tries link_tries;
    struct waiting_deeds waiting_deeds;
    struct manies manies;
    struct full full[FULL_TABLES];
    struct global_counts counts;
};

/* The transaction that a reply or a send must wait for: this step's if it has rows, else the newest
 * one. While the store fails it makes sure that there is one whose fate is yet to be told. */
uint64_t global_txn(struct global *g, struct out *out);
/* A reply that promises durability of everything that this step does: after the commit, or 503.
 * Its texts must live until the end of the step. */
void global_reply_stored(struct global *g, struct out *out, const struct engine_reply *reply);
/* Counts, writes LEDGER_REFUSED and answers {"error":"<word>"} with the status. */
void global_refuse(struct global *g, struct out *out, const struct engine_request *r,
                   enum refusal why, int status, const char *detail);
void global_count_refusal(struct global *g, struct out *out, const struct engine_request *r,
                          enum refusal why); /* without the answer */
const char *refusal_name(enum refusal why);
/* tocsin_global_*: appends exposition text, incident_metrics included. */
void global_metrics(const struct global *g, struct buf *b);

/* Gives up a reference, once what goes out in this step has gone. */
void global_retire(struct global *g, struct global_config *c);
