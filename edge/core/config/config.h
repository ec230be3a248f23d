/* What an edge runs by: Alertmanager's file and, when it belongs to a federation, the file of
 * --federation.config. One immutable snapshot, shared and counted: notifications under way keep the
 * one they began with. */
#pragma once

#include "common/core/config/am_config.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "common/core/monitoring/snitch.h"
#include "common/core/schema/nodes_load.h"
#include "common/core/template/template.h"

#define UPLINK_GLOBALS_MAX CONFIG_NODES_MAX
#define SPOOL_BYTES_MIN MIB(1)
#define SPOOL_BYTES_MAX (MIB(1) << 20)
#define HEARTBEAT_MS_MIN MS_PER_S
/* Each one grants with the token that the one before brought, for 30 s from then. */
#define HEARTBEAT_MS_MAX (10 * MS_PER_S)
#define LEASE_MS_MAX (10 * MS_PER_MIN)
#define PEERS_EXPECTED_MAX 1024 /* peers of a gossip */
#define LEASE_HEARTBEATS_MIN 3  /* a lease outlives two lost heartbeats */

/* Who is notified when a receiver gives up, or accepts nothing for so long. */
struct fallback {
    const struct receiver *from, *to;
    int64_t after_ms;
};

/* Who is paged while no global node can be: one after the other, round after round. */
struct standby_config {
    int64_t ack_timeout_ms; /* for incidents that the global tier does not know; 0: never */
    struct standby_step {
        const struct receiver **notify;
        const struct str *users; /* who alone reads each; "": nobody says so */
        size_t notify_n;
        int64_t delay_ms; /* until the next one */
    } * steps;
    size_t steps_n; /* 0: nobody */
};

/* Whom this edge waits to hear of, and who waits to hear of it: keys of the federation file, or a
 * file of their own for an edge without one. */
struct watch_config {
    struct monitor_rules heartbeats;
    struct snitch_config snitch;
};

/* The file of --federation.config. File names are as written, relative to that file. */
struct federation_config {
    int64_t version; /* 1 */
    struct str site;
    struct str web_url; /* without a slash at its end; "": each edge's own */
    struct {
        struct str trust_domain;
        struct str cert_file, key_file, ca_file;
        struct str crl_file;               /* "": none */
        const struct config_node *globals; /* url: https://host:port; name: in its certificate */
        size_t globals_n;                  /* 1 … UPLINK_GLOBALS_MAX */
        size_t custody; /* nodes that must have a row; default 1 of 1-2, else a majority */
    } uplink;
    struct matchers forward; /* what goes up; default severity="critical" */
    uint64_t spool_bytes_max;
    int64_t lease_ms;     /* the duty's term; ≥ 3 × heartbeat_ms */
    int64_t heartbeat_ms; /* 1 s … 10 s */
    struct {
        size_t expected; /* edges of this site, this one included; 0: not declared */
        int line;        /* that says so */
    } peers;
    struct receivers
        receivers; /* of its own, for standby steps; no name is in Alertmanager's, too */
    const struct fallback *fallbacks; /* at most one a receiver */
    size_t fallbacks_n;
    struct watch_config watch;
    struct standby_config standby;
};

struct edge_config {
    struct am_config *am;
    struct federation_config *federation; /* NULL: a plain Alertmanager */
    struct watch_config watch;            /* of whichever file has it */
    struct receivers
        all;         /* of both files, for who reads what they name; indexes are of the files */
    uint64_t hash;   /* of the texts: equal texts, equal hash */
    uint64_t am_md5; /* as alertmanager_config_hash: md5_48 of am's text */
    struct template_set *templates; /* never NULL: the defaults, and what set_templates gave */
    struct arena *arena;            /* federation lies in it */
    unsigned refs;
};

/* Reads one or both files; all mistakes of both are reported. federation_text and
 * federation_report are NULL without --federation.config. *ret comes with one reference. */
MUST_CHECK int edge_config_parse(struct str am_text, const struct str *federation_text,
                                 enum matcher_mode mode, struct edge_config **ret,
                                 struct config_report *am_report,
                                 struct config_report *federation_report);
/* The file of --heartbeats.config, for an edge without a federation file. Before the engine gets
 * the configuration. */
MUST_CHECK int edge_config_add_watch(struct edge_config *c, struct str text, enum matcher_mode mode,
                                     struct config_report *report);
/* The templates of its files, instead of the defaults alone. Takes over the set. Before the engine
 * gets the configuration. */
void edge_config_set_templates(struct edge_config *c, struct template_set *set);
struct edge_config *edge_config_ref(struct edge_config *c);
/* The receiver's fallback; NULL for none. */
const struct fallback *edge_config_fallback(const struct edge_config *c, const struct receiver *r);
/* Of either file; NULL. */
const struct receiver *edge_config_find_receiver(const struct edge_config *c, struct str name);
/* Sets used[receiver->index] for those of Alertmanager's file that somebody may be notified by:
 * those of routes, fallbacks and standby steps. */
void edge_config_mark_receivers(const struct edge_config *c, bool *used);
void edge_config_unref(struct edge_config *c); /* frees with the last; NULL is fine */
