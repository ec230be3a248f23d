/* The state of the edge's cluster. Only the files in this directory include it. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/notify/peer_turns.h"
#include "edge/core/alerts/am_import.h"

struct edge_sources;
struct gossip_part_type;
struct turns;

enum cluster_channel { CLUSTER_SILENCES, CLUSTER_NFLOG, CLUSTER_CHANNELS };

#define DUTY_SPEAKERS_MAX 64 /* edges whose last word about duty is remembered */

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
    struct cluster base; /* its gossip is NULL before the start, and without a cluster */
    const struct gossip_part_type *parts;
    size_t parts_n;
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
