/* This node among the other global nodes: a cluster that sends each change of a mirror at once,
 * says who is there, and carries the question whether an ack holds where the incident is paged.
 *
 * It is the fast path and never the only one: mirrors also travel through the edges (directives.c),
 * the path that is tied to duty. What comes over the cluster is taken as from a journal: by its
 * seal. Each node sends its own registers only. How far another one's have been taken is known by
 * (epoch, ver); whoever has less than is there asks for the rest. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "global/core/replication/mirrors.h"

#define CLUSTER_NODES_MAX 64            /* whose registers are followed */
#define CLUSTER_HAVE_MS (10 * MS_PER_S) /* how far ours go is said so often */
#define CLUSTER_CONFIRM_MS MS_PER_S     /* and so long after a change, whose packet may be lost */
#define CLUSTER_ASK_MS MS_PER_S         /* between two questions that have brought nothing */
#define CLUSTER_FULL_MS (60 * MS_PER_S) /* before more is asked for when there was no room */
#define CLUSTER_RETRY_MS 100            /* when gossip had no room for what we said */
#define CLUSTER_LOOK_MS MS_PER_S        /* between two looks at who is gone, while some are dead */
#define CLUSTER_PEER_MAX 255

struct cluster_message;

enum cluster_refusal {
    CLUSTER_REFUSED_FORM,
    CLUSTER_REFUSED_SEAL,
    CLUSTER_REFUSED_ROOM, /* for a node, or for its mirrors */
    CLUSTER_REFUSALS
};

struct cluster_node { /* another global node, as it speaks of itself */
    char name[IDENTITY_NAME_MAX + 1];
    char peer[CLUSTER_PEER_MAX + 1];
    uint64_t epoch, upto;    /* of its registers that we have taken over the cluster */
    bool asking;             /* there is more, or it has less than it had */
    int64_t ask_mono_ms;     /* not before */
    bool gone;               /* see global_node_gone */
    uint64_t answered_since; /* of its last question; asked again, it waits */
    int64_t answer_mono_ms;
};

struct global_cluster {
    struct cluster base; /* its gossip is NULL without a cluster */
    struct cluster_node *nodes;
    size_t nodes_n;
    uint64_t sent_epoch, sent_ver; /* our registers, up to there, have been sent */
    int64_t have_mono_ms;          /* when to say how far ours go */
    int64_t retry_mono_ms;
    int64_t look_mono_ms; /* who is gone */
    struct {
        uint64_t messages_in, messages_out, questions_in, questions_out;
        uint64_t mirrors_sent, mirrors_taken;
        uint64_t refused[CLUSTER_REFUSALS], unknown_parts, unsent;
    } count;
};

void global_cluster_start(struct global *g, const struct engine_start *start, struct out *out);
void global_cluster_clear(struct global *g);

/* Around each step, as in common/core/engine/cluster_driver.h. What has become durable is sent at
 * the end of the step in which that is heard: the one in which a claim's pages leave. */
void global_cluster_begin(struct global *g, struct out *out);
void global_cluster_input(struct global *g, const struct engine_cluster_input *in);
void global_cluster_run(struct global *g, struct out *out); /* before the incidents' part */
int64_t global_cluster_end(struct global *g, struct out *out);

/* What the cluster knows of a global node, by its certificate's name. */
enum cluster_life { CLUSTER_LIFE_UNKNOWN, CLUSTER_LIFE_ALIVE, CLUSTER_LIFE_GONE };
enum cluster_life global_cluster_life(const struct global *g, struct str node);
/* Dead to the cluster, and no edge has been answered by it for PEER_ALIVE_MS: nobody waits for it.
 * The cluster alone does not say so much, for both of us may reach the edges while a cut is between
 * us. */
bool global_node_gone(const struct global *g, struct str node);

/* Asks the others whether the ack holds: the one that pages will say so, whichever that is. False:
 * nobody is there. */
bool global_cluster_ask_ack(struct global *g, struct str incident, struct str ack);
void global_cluster_answer_ack(struct global *g, struct str node, struct str incident,
                               struct str ack);

void global_cluster_metrics(const struct global *g, struct metrics *m);

/* ---- cluster_mirrors.c: the registers ---- */

/* Whoever has joined may have sent things meanwhile, or we are the one who was away. */
void cluster_mirrors_joined(struct global *g, struct str peer);
void cluster_mirrors_take(struct global *g, struct cluster_node *n, const struct cluster_message *w,
                          struct out *out);
void cluster_mirrors_answer(struct global *g, struct cluster_node *n,
                            const struct cluster_message *w, struct out *out);
int64_t cluster_mirrors_send(struct global *g); /* at the end of a step; when to come again */
