/* The configuration of an edge: the Alertmanager configuration file and, if the edge belongs to a
 * federation, the file given by --federation.config. Each load produces an immutable,
 * reference-counted snapshot. A notification in flight keeps the snapshot that it started with. */
#pragma once

#include "common/core/config/am_config.h"
#include "common/core/config/config_hashes.h"
#include "common/core/model/hub_sites.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "common/core/monitoring/snitch.h"
#include "common/core/schema/node_list_load.h"
#include "common/core/template/template.h"
#include "edge/core/config/senders_load.h"

#define UPLINK_GLOBALS_MAX CONFIG_NODES_MAX
#define SPOOL_BYTES_MIN MIB(1)
#define SPOOL_BYTES_MAX (MIB(1) << 20)
#define HEARTBEAT_MS_MIN MS_PER_S
/* Each heartbeat grants paging duty by returning the token from the previous heartbeat's response.
 * The grant lasts 30 s from the time of that token, so the interval must be much shorter. */
#define HEARTBEAT_MS_MAX (10 * MS_PER_S)
#define LEASE_MS_MAX (10 * MS_PER_MIN)
#define PEERS_EXPECTED_MAX 1024 /* upper limit for peers.expected */
#define LEASE_HEARTBEATS_MIN 3  /* the lease must survive two lost heartbeats */

/* Receiver `to` is notified instead of `from` if `from` fails permanently or accepts nothing for
 * `after_ms`. */
struct fallback {
    const struct receiver *from, *to;
    int64_t after_ms;
};

/* A recipient of a standby step whom the roster supplies. */
struct roster_target {
    struct str schedule, user; /* Exactly one is set. */
    const struct receiver *receiver;
    const struct str_list *contacts; /* For each of its integrations, the contact keys it needs. */
};

/* The escalation steps that the edges use while no global node can page for the site. After the
 * last step, the steps repeat from the first. */
struct standby_config {
    /* How long an acknowledgement lasts for an incident that the global tier does not know. 0 means
     * that it never expires. */
    int64_t ack_timeout_ms;
    struct standby_step {
        const struct receiver **notify; /* The fixed recipients. */
        /* For each receiver in `notify`, the only user who reads its pages, or "" if none is
         * configured. */
        struct str *users;
        size_t notify_n;
        struct {
            struct roster_target *v;
            size_t n;
        } roster;
    } * steps;
    int64_t *delays_ms; /* For each step, the delay before the next one. */
    size_t steps_n;     /* 0 if standby paging is not configured */
    bool needs_roster;
};

/* The heartbeats and events that this edge expects to receive, and the snitch (an external dead
 * man's switch) that it reports to. They are set in the federation file or, for an edge without
 * one, in the file given by --heartbeats.config. */
struct watch_config {
    struct monitor_rules heartbeats;
    struct snitch_config snitch;
    struct sender_configs senders;
};

/* The contents of the file given by --federation.config. File names are stored as written, and are
 * relative to that file. */
struct federation_config {
    int64_t version; /* always 1 */
    struct str site;
    struct hub_sites reports_for;
    /* Base URL for links in standby pages, without a trailing slash. If empty, each edge uses its
     * own external URL. */
    struct str web_url;
    struct {
        struct str trust_domain;
        struct str cert_file, key_file, ca_file;
        struct str crl_file; /* empty if there is no revocation list */
        /* The global nodes. Each `url` is https://host:port, and each `name` is the name in the
         * node's certificate. */
        const struct config_node *globals;
        size_t globals_n; /* from 1 to UPLINK_GLOBALS_MAX */
        /* Number of global nodes that must have a row for it to count as delivered. The default is
         * 1 with one or two nodes, and a majority otherwise. */
        size_t custody;
    } uplink;
    /* These settings select the alerts for the global tier (alerts/forward_selection.h). The
     * default for the matchers is severity="critical". */
    struct matchers forward;
    bool has_forward_matchers; /* The matchers are set in the file. */
    struct forward_receivers {
        size_t n; /* The number of names and patterns, or 0 if neither key is set. */
        /* Indexed like the receivers of the Alertmanager file. NULL if n is 0 or that file is not
         * available. */
        bool *is_named;
        bool is_incomplete; /* A name or a pattern is in `missing`. */
    } forward_receivers;
    /* The references to receivers that edge_config_parse_tolerant has skipped. */
    struct {
        struct missing_receiver {
            struct str name;    /* A name or a pattern. Each appears only once. */
            struct str problem; /* Complete sentences. */
        } * v;
        size_t n, cap;
    } missing;
    bool honor_group_wait;     /* See alerts/forward_waits.h. */
    bool has_honor_group_wait; /* The key is set in the file. */
    struct labels probe_labels;
    struct { /* See sharing/sharing.h. */
        bool enabled, silences;
        struct matchers matchers;
        uint64_t bytes_per_s;
    } share;
    uint64_t spool_bytes_max;
    int64_t lease_ms;     /* length of a paging duty term; the uplink uses at least 30 s */
    int64_t heartbeat_ms; /* heartbeat interval, from 1 s to 10 s */
    bool fast_failover;
    struct {
        size_t expected; /* Number of edges at this site, including this one. 0 if not set. */
        int line;        /* line of the `peers` key in the file */
    } peers;
    /* Receivers defined in this file, for standby steps. Their names must differ from those in the
     * Alertmanager file. */
    struct receivers receivers;
    const struct fallback *fallbacks; /* at most one per receiver */
    size_t fallbacks_n;
    struct watch_config watch;
    struct standby_config standby;
    struct config_hashes hashes; /* Of the edge's whole configuration, except for the logins. */
};

struct edge_config {
    struct am_config *am;
    struct federation_config *federation; /* NULL if the edge runs as a plain Alertmanager */
    struct watch_config watch;            /* from the federation file or the heartbeats file */
    /* The receivers of both files, for code that reads the secret files and credentials they refer
     * to. Each receiver's index is still relative to its own file. */
    struct receivers all;
    uint64_t hash;   /* hash of the contents of all configuration files */
    uint64_t am_md5; /* md5_48 of the Alertmanager file, exported as alertmanager_config_hash */
    /* The default templates, or the set passed to edge_config_set_templates. Never NULL. */
    struct template_set *templates;
    struct arena *arena; /* holds this struct and `federation` */
    unsigned refs;
};

/* Parses the Alertmanager file and the optional federation file, and reports all errors in both.
 * `federation_text` and `federation_report` are NULL without --federation.config. On success, the
 * caller owns one reference to *ret. */
MUST_CHECK int edge_config_parse(struct str am_text, const struct str *federation_text,
                                 enum matcher_mode mode, struct edge_config **ret,
                                 struct config_report *am_report,
                                 struct config_report *federation_report);
/* Works like edge_config_parse, but only warns if the federation file refers to a receiver that the
 * Alertmanager file lacks. Other teams may control that file, and must not stop the edge. */
MUST_CHECK int edge_config_parse_tolerant(struct str am_text, const struct str *federation_text,
                                          enum matcher_mode mode, struct edge_config **ret,
                                          struct config_report *am_report,
                                          struct config_report *federation_report);
/* Parses the file given by --heartbeats.config into `c`, for an edge without a federation file.
 * Must be called before the configuration is passed to the engine. */
MUST_CHECK int edge_config_add_watch(struct edge_config *c, struct str text, enum matcher_mode mode,
                                     struct config_report *report);
/* Replaces the default templates with `set`, which also contains the configured template files.
 * Takes ownership of `set`. Must be called before the configuration is passed to the engine. */
void edge_config_set_templates(struct edge_config *c, struct template_set *set);
struct edge_config *edge_config_ref(struct edge_config *c);
/* Returns the receiver's fallback, or NULL if it has none. */
const struct fallback *edge_config_fallback(const struct edge_config *c, const struct receiver *r);
/* Looks up a receiver by name in both configuration files. Returns NULL if there is none. */
const struct receiver *edge_config_find_receiver(const struct edge_config *c, struct str name);
/* Sets used[receiver->index] for each receiver of the Alertmanager file that is used by a route, a
 * fallback or a standby step. */
void edge_config_mark_receivers(const struct edge_config *c, bool *used);
/* Releases a reference, and frees the configuration with the last one. `c` may be NULL. */
void edge_config_unref(struct edge_config *c);
