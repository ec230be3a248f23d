/* Paging duty as the edge sees it: to which global node its next heartbeat may carry a grant. A
 * small pure state machine; docs/formats/federation.md, "Paging duty", has the rules and why two
 * nodes never hold at once. Times are the edge's CLOCK_BOOTTIME.
 *
 * Of the site's edges that hear each other one grants: the first by name of those that can. It says
 * so to the others (edge_duty_message), who take its grant for their own (edge_duty_take): they
 * send no echoes, and go on with it at once when that edge is gone. To grant one node twice harms
 * nobody; another one waits until every term that is known has lapsed. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"
#include "common/core/model/cert_identity.h"

#define DUTY_NODES_MAX 16
#define DUTY_TOKEN_AGE_MAX_MS (15 * MS_PER_S)
#define DUTY_GATE_WAIT_MS (30 * MS_PER_S) /* how long an unreceipted mirror can hold duty up */
/* How long the node granted last may stay away while another one answers, before that one gets the
 * duty. Longer than a lost heartbeat's time-out and the pause before the next: when a cut heals,
 * the nodes come back one by one, and the site's edges would each grant whichever answered them
 * first. */
#define DUTY_PATIENCE_MS (8 * MS_PER_S)
/* Some time after a term the site's other edges may stand by. Then they are asked for a pause
 * before the next one begins: or both tiers would take the step that is due in that moment. They
 * have heard of it by DUTY_PAUSE_MS, and after DUTY_PAUSED_MS they are asked again. */
#define DUTY_ALONE_MS MS_PER_S
#define DUTY_PAUSE_MS 500
#define DUTY_PAUSED_MS (2 * MS_PER_S)
#define DUTY_BOOT_CHARS 64
/* The message of the granting edge stands for so long: it comes with each of its heartbeats, and
 * even the term of the echo before the last one goes on for 5 s longer. */
#define DUTY_MESSAGE_MS (15 * MS_PER_S)
/* The granted node itself says whose grants it has. It cannot know of a new one before. */
#define DUTY_CONFIRM_MS (10 * MS_PER_S)
#define DUTY_TURN_MS (2 * MS_PER_S) /* that each edge before us has to begin a new term */
#define DUTY_TURNS_MAX 5
/* The first echo of a new term may be lost: so long it is repeated, by the other edges too. */
#define DUTY_BEGIN_MS (12 * MS_PER_S)

/* L(1 + 2ρ), ρ = 500 ppm, rounded up */
static inline int64_t edge_duty_term_ms(int64_t lease_ms)
{
    return lease_ms + (lease_ms + 999) / 1000;
}

struct edge_duty_token {
    char boot[DUTY_BOOT_CHARS + 1];
    int64_t mono_ms; /* the node's own clock */
};

struct edge_duty_node {
    char name[IDENTITY_NAME_MAX + 1];
    bool answers;             /* the last heartbeat was answered */
    int64_t answers_since_ms; /* without an absence of DUTY_TOKEN_AGE_MAX_MS */
    bool released;
    bool left_behind; /* it answers, but takes no rows, and another node has them */
    bool has_token;
    struct edge_duty_token token;
    int64_t token_at_ms;  /* when we got it */
    int64_t boot_at_ms;   /* when it was first heard with this boot, after another one; 0: never */
    bool mirrors_lacking; /* it has not receipted every mirror that we have */
    bool granted_before;  /* it says that an edge whose name comes before ours grants it */
};

/* What a global last told of another stream of this site. */
struct edge_duty_other {
    char node[IDENTITY_NAME_MAX + 1];
    char holder[IDENTITY_NAME_MAX + 1];
};

/* What an edge says to the others of its site about the grant that it has given. */
struct edge_duty_message {
    char edge[IDENTITY_NAME_MAX + 1]; /* who says it */
    char node[IDENTITY_NAME_MAX + 1]; /* whom it has granted */
    int64_t left_ms;                  /* that the node may hold by that, on the edge's clock */
    bool granting;                    /* it goes on with it: the node answers */
};

enum duty_persist { DUTY_PERSIST_NO, DUTY_PERSIST_UNDER_WAY, DUTY_PERSIST_DONE };

struct edge_duty {
    int64_t lease_ms;
    struct edge_duty_node nodes[DUTY_NODES_MAX]; /* in configuration order */
    size_t nodes_n;
    char granted[IDENTITY_NAME_MAX + 1]; /* last granted node; "" never */
    char by[IDENTITY_NAME_MAX + 1];      /* the edge that did; "" when the store says so */
    int64_t until_ms;                    /* it may hold until then */
    int64_t others_until_ms;             /* and another node until then, by another edge's grant */
    int64_t own_until_ms;                /* the same by our own echoes alone */
    int64_t until_before_ms, own_until_before_ms; /* for an echo that never left */
    bool unanswered;                              /* the newest echo has no answer yet */
    bool echoed; /* in this life, by us or `by`: `granted` is more than what the store says */
    char persisted[IDENTITY_NAME_MAX + 1]; /* the name that the store has, or is about to have */
    enum duty_persist persist;
    char self[IDENTITY_NAME_MAX + 1];    /* our own name */
    struct edge_duty_other lowest;       /* the lowest-named other live stream; node "" for none */
    char granter[IDENTITY_NAME_MAX + 1]; /* the edge that grants in our place; "" for none */
    int64_t granter_heard_ms, granter_since_ms;
    int64_t heard_ms;        /* the last message of any edge; 0: none */
    int64_t sure_ms;         /* when `granted` was last known to have a grant, of whatever edge */
    int64_t begun_ms;        /* its term: the first echo, of whatever edge */
    int64_t turn_ms;         /* a new term is begun so much later than it could be */
    int64_t listen_until_ms; /* until then we go on with our own grant only */
    bool others_page;        /* the other edges may, while there is no term */
    int64_t paused_ms;       /* when they were asked for a pause; 0: never */
    bool asks_pause;         /* … and are to be asked */
    bool news;               /* the others are to hear how it stands */
    uint64_t splits;         /* times that another edge was found to grant another node */
};

void edge_duty_init(struct edge_duty *d, int64_t lease_ms);
/* Keeps what is known of nodes that stay. */
void edge_duty_set_nodes(struct edge_duty *d, const struct str *names, size_t n);
/* What the store says: known == false when it says nothing. Then, and for every node but `granted`,
 * a whole term must pass first. */
void edge_duty_start(struct edge_duty *d, bool known, struct str granted, int64_t now_ms);

/* A heartbeat of node i was answered. When i is the granted node this ends the waiting for an
 * echo's answer, also when this heartbeat carried none: the way is open, so a new term is no
 * unheard one. */
void edge_duty_answered(struct edge_duty *d, size_t i, const struct edge_duty_token *token,
                        bool released, int64_t now_ms);
/* The node stops in order, and says so outside of heartbeats. */
void edge_duty_released(struct edge_duty *d, size_t i, int64_t now_ms);
/* Before that, when the heartbeat carried our echo, or the node says that another edge grants it.
 */
void edge_duty_confirmed(struct edge_duty *d, size_t i, int64_t now_ms);
void edge_duty_failed(struct edge_duty *d, size_t i); /* a heartbeat was not answered */
void edge_duty_echo_not_sent(struct edge_duty *d);    /* the newest echo never left this machine */
void edge_duty_set_others(struct edge_duty *d, const struct edge_duty_other *lowest);

/* When the last term ends that is known here: no global node can have paging duty from then on. */
int64_t edge_duty_lapses_ms(const struct edge_duty *d);
bool edge_duty_is_answered(const struct edge_duty *d); /* some node is there to be granted it */

/* ---- the site's other edges ---- */

void edge_duty_take(struct edge_duty *d, const struct edge_duty_message *w, int64_t now_ms);
/* With each step: whether the cluster knows `granter` to be alive. */
void edge_duty_check_granter(struct edge_duty *d, bool alive, int64_t now_ms);
/* False: there is no grant of ours to speak of. */
bool edge_duty_message(const struct edge_duty *d, int64_t now_ms, struct edge_duty_message *ret);
/* The edge that grants, as far as we know; "" for none. */
const char *edge_duty_granter(const struct edge_duty *d, int64_t now_ms);

/* ---- granting ---- */

/* The node that duty should go to; nodes_n when none answers, or none has for long enough. */
size_t edge_duty_choice(const struct edge_duty *d, int64_t now_ms);
/* When time alone may change the choice next; TIME_NEVER. */
int64_t edge_duty_next_ms(const struct edge_duty *d, int64_t now_ms);
/* Node i could be granted now if only its name were stored: store it, and say so here. */
bool edge_duty_wants_persist(const struct edge_duty *d, size_t i, int64_t now_ms);
void edge_duty_persisting(struct edge_duty *d, size_t i);
void edge_duty_persisted(struct edge_duty *d);

bool edge_duty_may_echo(const struct edge_duty *d, size_t i, int64_t now_ms);
/* When a new term could begin if only the other edges paused, this sets `asks_pause`. */
void edge_duty_prepare(struct edge_duty *d, int64_t now_ms);
/* Records that the heartbeat now written to node i carries its token back. */
void edge_duty_echo_sent(struct edge_duty *d, size_t i, int64_t now_ms);
/* The next echo begins something, and does not wait for the heartbeat's turn. */
bool edge_duty_begins(const struct edge_duty *d, int64_t now_ms);
const char *edge_duty_holder(const struct edge_duty *d, int64_t now_ms); /* "" for none */
