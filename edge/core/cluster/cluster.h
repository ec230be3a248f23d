/* The edge's place among its datacenter's other edges and Alertmanagers: who is there, what they
 * and we send each other about silences and notifications, and how long a notification of ours
 * waits for those who stand before us. The protocol itself is common/core/gossip.
 *
 * Channels are Alertmanager's: "sil" and "nfl", runs of its records. What is merged as news from a
 * peer is stored like our own, and passed on as it came. Channels of our own, to peers of ours
 * only, say who is notifying which group, which alerts are sources of inhibition, and who grants
 * paging duty. Parts of other channels are ignored. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/model/cert_identity.h"
#include "common/core/mute/silence.h"
#include "common/core/notify/nflog.h"
#include "common/core/notify/peer_turns.h"
#include "edge/core/alerts/am_import.h"

struct alert;
struct edge;
struct group;
struct metrics;
struct api_status;

enum cluster_channel { CLUSTER_SILENCES, CLUSTER_NFLOG, CLUSTER_CHANNELS };

#define DUTY_SPEAKERS_MAX 64           /* edges whose last word about duty is remembered */
#define DUTY_LISTEN_MS (10 * MS_PER_S) /* before a grant, until the cluster has settled */

struct duty_speaker { /* id 0: none */
    uint64_t id, seq;
    int64_t at_mono_ms;
};

struct edge_cluster_duty {
    struct duty_speaker speakers[DUTY_SPEAKERS_MAX];
    char granter[255]; /* the peer that grants in our place */
    size_t granter_n;
    bool listens;
    char logged[IDENTITY_NAME_MAX + 1]; /* the log's last word on who grants */
    uint64_t said, heard, ignored, splits_logged;
};

struct said_turn {
    uint64_t group;
    size_t order;
    enum turn_event event;
};

struct edge_cluster {
    struct cluster base;          /* its gossip is NULL before the start, and without a cluster */
    struct turns *turns;          /* NULL without a cluster */
    struct edge_sources *sources; /* edge_sources.h; NULL without a cluster, or when not shared */
    struct {                      /* of this step: what we announce of our attempts, in order */
        struct said_turn *v;
        size_t n, cap;
    } said;
    uint64_t said_seq;     /* of turns and of duty */
    int64_t asked_mono_ms; /* when Alertmanagers were last asked what they have sent; 0: never */
    struct edge_cluster_duty duty;
    /* We leave by then, whatever the others have not heard; 0: something is still being sent. */
    int64_t leave_mono_ms;
    bool peers_changed; /* turns do not know yet */
    bool waits_changed; /* whoever waits for others does not know yet */
    bool had_others;    /* as its row has it; of one without configured peers */
    struct { /* records that go out in one long message, for the packets' queue is long enough */
        struct buf data;
        size_t n;
        int64_t at_mono_ms; /* when; TIME_NEVER: there are none */
    } bulk[CLUSTER_CHANNELS];
    uint64_t left_out[CLUSTER_CHANNELS]; /* of full states in this step: records without room */
    struct {
        uint64_t records[CLUSTER_CHANNELS][IMPORT_RESULTS]; /* of peers */
        uint64_t sent[CLUSTER_CHANNELS];                    /* changes of our own */
        uint64_t unsent[CLUSTER_CHANNELS];                  /* those that found no room */
        uint64_t in_bulk[CLUSTER_CHANNELS];                 /* of sent */
        uint64_t passed_on[CLUSTER_CHANNELS];               /* messages */
        uint64_t long_sent[CLUSTER_CHANNELS],
            long_dropped[CLUSTER_CHANNELS];     /* too long for packets */
        uint64_t long_failed[CLUSTER_CHANNELS]; /* each for one peer that was not reached */
        uint64_t left_out[CLUSTER_CHANNELS];    /* records without room in a full state */
        uint64_t states_cut;                    /* steps that had any */
        uint64_t bad_parts, unknown_parts;
        uint64_t turns_said[TURN_EVENTS], turns_heard[TURN_EVENTS]; /* announcements */
        uint64_t asked;                                             /* Alertmanagers, each */
    } count;
};

void edge_cluster_init(struct edge *e); /* before the notifier is made */
void edge_cluster_start(struct edge *e, struct now now, struct out *out); /* with ENGINE_START */
void edge_cluster_put_rows(struct edge *e, struct out *out);              /* every row again */
void edge_cluster_free(struct edge *e);

/* At the beginning of every step, with what is due; and at its end, when what the step has to say
 * goes out. All of them do nothing without a cluster. */
void edge_cluster_begin(struct edge *e, struct now now, struct out *out);
void edge_cluster_run(struct edge *e, struct now now, struct out *out); /* before any flush */
int64_t edge_cluster_end(struct edge *e, struct out *out);              /* the next wake-up */
void edge_cluster_input(struct edge *e, const struct engine_cluster_input *in, struct out *out);

/* Whether it is known who is there; before, nobody is notified. True without a cluster. */
bool edge_cluster_ready(const struct edge *e);
size_t edge_cluster_ours(const struct edge *e); /* edges present, this one included */
/* So many of them are waited for until it has settled; 0: any number. */
void edge_cluster_expect(struct edge *e, size_t ours);
void edge_cluster_status(const struct edge *e, struct arena *a, struct api_status *ret);
void edge_cluster_metrics(const struct edge *e, struct metrics *m, struct arena *a);

/* ---- edge_cluster_state.c: what the channels carry ---- */

void edge_cluster_send_silence(struct edge *e, const struct silence *s); /* of ours, changed */
/* An on_set of the notification log; arg is the edge. */
void edge_cluster_send_entry(struct str key, const struct nflog_entry *entry, void *arg);
void edge_cluster_take_message(struct edge *e, struct str bytes, struct out *out);
/* What waits to go out in bulk, if it is time. Returns when to come again. */
int64_t edge_cluster_send_bulk(struct edge *e);
void edge_cluster_undelivered(struct edge *e,
                              struct str bytes); /* a message did not reach a peer */
void edge_cluster_take_state(struct edge *e, struct str bytes, struct out *out);
/* A local_state of struct gossip_options; arg is the edge. Whole records, as many as b has room
 * for: silences before the notification log. */
void edge_cluster_add_state(struct buf *b, const struct gossip_peer *peer, void *arg);
void edge_cluster_log_left_out(struct edge *e, struct out *out); /* at the end of a step */

/* ---- edge_cluster_turns.c: who notifies a group ---- */

/* An announce of struct notifier_options; arg is the edge. */
void edge_cluster_announce(uint64_t turn_group, enum turn_event event, void *arg);
void edge_cluster_send_turns(struct edge *e); /* at the end of a step */
/* An ask of the same. */
void edge_cluster_ask(void *arg);
/* A groups_late; arg is the edge. Behind Alertmanagers we flush a group that they have, too, when
 * they do, in step with what the log says they have sent: else their waits and ours could end at
 * one moment. */
int64_t edge_cluster_late_ms(const struct group *group, struct now now, void *arg);
void edge_cluster_take_turns(struct edge *e, struct str data, struct out *out);
void edge_cluster_run_turns(struct edge *e, struct now now, struct out *out);
void edge_cluster_turns_metrics(const struct edge_cluster *cluster, struct metrics *m);

/* ---- edge_cluster_duty.c: who grants paging duty; see duty.h ---- */

void edge_cluster_send_duty(struct edge *e); /* at the end of a step */
void edge_cluster_take_duty(struct edge *e, struct str data);
void edge_cluster_run_duty(struct edge *e, struct out *out); /* before the uplink */
void edge_cluster_duty_metrics(const struct edge *e, struct metrics *m);

/* ---- edge_cluster_standby.c: the steps of edges that stand by; see standby.h ---- */

struct standby;
/* What has changed. Returns when to come again (mono). */
int64_t edge_cluster_send_standby(struct edge *e, struct standby *s, struct now now);
void edge_cluster_take_standby(struct edge *e, struct str data, struct out *out);

/* ---- edge_cluster_sources.c, edge_cluster_others.c: sources of inhibition; see edge_sources.h
 * ---- */

void edge_cluster_sources_start(struct edge *e);
void edge_cluster_sources_free(struct edge *e);
/* The rules are others, and inhibition has been fed with our own alerts. */
void edge_cluster_sources_config(struct edge *e);
/* An alert of ours has become a source of some rule, or is none any more. */
void edge_cluster_source_begun(struct edge *e, const struct alert *a, struct arena *scratch);
void edge_cluster_source_ended(struct edge *e, uint64_t fp);
void edge_cluster_sources_joined(struct edge *e, struct str peer);
void edge_cluster_sources_gone(struct edge *e, struct str peer, struct out *out);
void edge_cluster_take_sources(struct edge *e, struct str data, struct out *out);
void edge_cluster_run_sources(struct edge *e, struct out *out);     /* leases */
int64_t edge_cluster_send_sources(struct edge *e, struct out *out); /* at the end of a step */
void edge_cluster_sources_metrics(const struct edge_cluster *cluster, struct metrics *m);
