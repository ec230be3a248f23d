/* The edge's side of paging duty: a state machine that decides which global node may be granted the
 * right to page for this site. The edge grants it by sending the node's latest token back in a
 * heartbeat, which is called an echo. Each echo starts or extends a term, during which the node may
 * page. "Paging duty" in docs/formats/federation.md has the rules, and explains why two nodes never
 * hold the duty at once. All times are on the edge's CLOCK_BOOTTIME.
 *
 * Among the edges of a site that can reach each other, only one grants: the first by name that is
 * able to. It announces its grant (edge_duty_message), and the other edges treat that grant like
 * their own (edge_duty_receive). They send no echoes, but take over immediately if the granting
 * edge disappears. Two grants to the same node are harmless. A different node is granted the duty
 * only after all known terms have expired, or after fast_failover.h has ended the term early. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"
#include "common/core/escalation/lease_times.h"
#include "common/core/model/cert_identity.h"

#define DUTY_NODES_MAX 16
#define DUTY_TOKEN_AGE_MAX_MS (15 * MS_PER_S)
/* Maximum time that a grant is delayed because the node has not confirmed all mirrors. */
#define DUTY_GATE_WAIT_MS (30 * MS_PER_S)
/* How long another node must have been responding before it replaces the unreachable node that was
 * granted the duty last. This exceeds the heartbeat timeout plus the retry delay. After a network
 * partition the nodes become reachable one by one, and without this wait each edge would grant the
 * duty to whichever node it reached first. */
#define DUTY_FAILOVER_WAIT_MS (8 * MS_PER_S)
/* DUTY_STANDBY_AFTER_MS after a term has expired, the site's other edges may be on standby. They
 * are then asked to pause before a new term begins, because otherwise both tiers could run an
 * escalation step that is due at that moment. The grant waits DUTY_PAUSE_MS for the request to
 * reach them. After DUTY_PAUSED_MS, the request must be repeated. */
#define DUTY_STANDBY_AFTER_MS MS_PER_S
#define DUTY_PAUSE_MS 500
#define DUTY_PAUSED_MS (2 * MS_PER_S)
#define DUTY_BOOT_CHARS 64
/* How long a message from the granting edge stays valid. That edge sends one with each heartbeat.
 * When this time runs out, even the term from its second-to-last echo has 5 s left. */
#define DUTY_MESSAGE_MS (15 * MS_PER_S)
/* Global nodes report which edges grant them the duty. This is how long a new granting edge has to
 * appear in those reports before this edge stops deferring to it. */
#define DUTY_CONFIRM_MS (10 * MS_PER_S)
/* Head start that each edge with a lower name gets for beginning a new term. */
#define DUTY_TURN_MS (2 * MS_PER_S)
#define DUTY_TURNS_MAX 5
/* The first echo of a new term may be lost, so for this long the other edges may repeat the grant
 * too. */
#define DUTY_BEGIN_MS (12 * MS_PER_S)
/* When a term ends early, the new holder is announced this long before it is granted the duty.
 * Another edge may have just renewed the previous holder's lease, and its announcement needs time
 * to arrive. */
#define DUTY_ANNOUNCE_MS 250

/* Returns the length of a term as the edge counts it: the lease plus a margin for a drift of 500
 * ppm on each of the two clocks, rounded up. */
static inline int64_t edge_duty_term_ms(int64_t lease_ms)
{
    return lease_ms + (lease_ms + 999) / 1000;
}

struct edge_duty_token {
    char boot[DUTY_BOOT_CHARS + 1];
    int64_t mono_ms; /* when the node issued the token, on its own clock */
};

struct edge_duty_node {
    char name[IDENTITY_NAME_MAX + 1];
    bool responding; /* the node responded to the last heartbeat */
    /* Since when the node has been responding without a gap longer than DUTY_TOKEN_AGE_MAX_MS. */
    int64_t answers_since_ms;
    int64_t stable_since_ms; /* Since when the node has responded to every heartbeat. */
    bool released;
    bool storage_failing; /* The node can page, but cannot store or replicate anything. */
    /* The node responds, but does not accept rows that another node already has. */
    bool left_behind;
    bool has_token;
    struct edge_duty_token token;
    int64_t token_at_ms; /* when this edge received the token */
    /* When this edge last saw the node's boot ID change, or 0 if it never has. */
    int64_t boot_at_ms;
    /* The node still lacks mirrors, standby records or rows that it should have before it pages. */
    bool mirrors_lacking;
    /* The node reports a grant from an edge whose name sorts before this edge's name. */
    bool granted_by_earlier_edge;
    bool vacant; /* The node's latest response confirmed that it has no duty for this site. */
    bool granted_by_other_edge;  /* The node reports a grant from any other edge. */
    bool offers_short_lease;     /* The node and all live edges of the site support short leases. */
    int64_t unreliable_until_ms; /* Until this time, the node gets only full leases. */
    bool needs_heartbeat;        /* The next heartbeat must not wait for the interval. */
    bool answered_probe; /* The node responded promptly when the holder was last suspected. */
};

/* Another edge of this site and the node that it considers the duty holder, as last reported by a
 * global node. */
struct edge_duty_other {
    char node[IDENTITY_NAME_MAX + 1];
    char holder[IDENTITY_NAME_MAX + 1];
};

/* The message in which an edge announces its grant to the other edges of its site. */
struct edge_duty_message {
    char edge[IDENTITY_NAME_MAX + 1]; /* the edge that sends the message */
    char node[IDENTITY_NAME_MAX + 1]; /* the global node that was granted the duty */
    int64_t left_ms;                  /* remaining time of the term, on the sender's clock */
    bool granting; /* the node is responding, and the sender will keep renewing the grant */
};

enum duty_persist { DUTY_PERSIST_NO, DUTY_PERSIST_UNDER_WAY, DUTY_PERSIST_DONE };

enum duty_grant {
    GRANT_FULL,
    GRANT_SHORT,
    GRANT_ANNOUNCED /* The new holder has been announced, but has not been sent a lease yet. */
};

struct edge_duty {
    int64_t lease_ms;
    struct edge_duty_node nodes[DUTY_NODES_MAX]; /* in configuration order */
    size_t nodes_n;
    /* the node that was granted the duty last, or "" if none ever was */
    char granted[IDENTITY_NAME_MAX + 1];
    /* The edge that made that grant, or "" if the grant was restored from the database. */
    char by[IDENTITY_NAME_MAX + 1];
    int64_t until_ms; /* until when the `granted` node may hold the duty */
    /* Until when a node other than `granted` may hold the duty, because another edge granted it. */
    int64_t others_until_ms;
    int64_t own_until_ms; /* end of the term that results from this edge's own echoes alone */
    /* The values of `until_ms` and `own_until_ms` before the latest echo. They are restored if that
     * echo could not be sent. */
    int64_t until_before_ms, own_until_before_ms;
    /* When the last lease of any node expires. With short leases, this is before `until_ms`. */
    int64_t leased_until_ms;
    enum duty_grant last_grant; /* The kind of this edge's latest grant. */
    int64_t last_grant_ms;
    struct { /* The state of fast_failover.c. */
        bool enabled;
        bool renewing;        /* The latest renewal has not been accepted yet. */
        int64_t suspected_ms; /* Since when the holder has been suspected, or 0. */
        int64_t moved_ms;     /* When this edge last replaced a failed holder, or 0. */
        /* When a new grant was last announced, and until when the announcement is repeated. */
        int64_t announced_ms, announce_until_ms;
        uint64_t suspicions, moves;
    } fast;
    bool unanswered; /* the latest echo has not been answered yet */
    /* This edge or a peer has sent an echo since startup, so `granted` is not just the value from
     * the database. */
    bool echoed;
    /* The database is new, so `until_ms` only covers a term that a previous installation of this
     * edge may have granted. It ends early if every node is `vacant`. */
    bool first_start;
    /* The node name that is stored in the database, or is being written to it. */
    char persisted[IDENTITY_NAME_MAX + 1];
    enum duty_persist persist;
    char self[IDENTITY_NAME_MAX + 1]; /* name of this edge */
    /* The other live edge with the lowest name, according to the global nodes. Its `node` is "" if
     * there is none. */
    struct edge_duty_other lowest;
    /* The edge that grants the duty instead of this edge, or "" if there is none. */
    char granter[IDENTITY_NAME_MAX + 1];
    int64_t granter_message_ms, granter_since_ms;
    int64_t
        last_message_ms; /* when the last message from any other edge arrived, or 0 if none has */
    /* When the `granted` node was last known to have received a grant from any edge. */
    int64_t confirmed_ms;
    int64_t begun_ms; /* when the first echo of the current term was sent, by any edge */
    /* How long this edge waits before it begins a new term, so that edges with lower names go
     * first. */
    int64_t turn_ms;
    /* Until this time, the edge waits for messages from its peers and only renews its own running
     * grant. */
    int64_t listen_until_ms;
    bool peers_may_page; /* the other edges may page on standby while no term is running */
    int64_t paused_ms;   /* when the other edges were last asked to pause standby, or 0 if never */
    bool asks_pause;     /* a request to pause standby still has to be sent to the other edges */
    bool must_announce;  /* the state of the grant has to be sent to the other edges */
    uint64_t splits;     /* how often another edge was found to have granted a different node */
};

void edge_duty_init(struct edge_duty *d, int64_t lease_ms);
/* Sets the list of global nodes. Nodes that stay in the list keep their state. */
void edge_duty_set_nodes(struct edge_duty *d, const struct str *names, size_t n);
/* Initializes the state from the database. `granted` is the node that was granted the duty last, or
 * empty if none ever was. Any other node must wait for a full term. If `known` is false, the
 * database has no reliable record, and every node must wait. */
void edge_duty_start(struct edge_duty *d, bool known, struct str granted, int64_t now_ms);

/* Records a heartbeat response from node `i`. If that is the granted node, further echoes are
 * allowed again, even if this heartbeat carried no echo, because the response shows that the node
 * is reachable. */
void edge_duty_answered(struct edge_duty *d, size_t i, const struct edge_duty_token *token,
                        bool released, int64_t now_ms);
/* Records whether node `i` has confirmed that it has no duty for this site. After a first start,
 * the initial wait ends as soon as all nodes have confirmed it. */
void edge_duty_set_vacant(struct edge_duty *d, size_t i, bool vacant, int64_t now_ms);
/* Records that node `i` is shutting down cleanly and has released the duty. If it is the granted
 * node, its term ends immediately. */
void edge_duty_released(struct edge_duty *d, size_t i, int64_t now_ms);
/* Records that node `i` has received a grant, because it responded to a heartbeat with an echo or
 * reported a grant from another edge. */
void edge_duty_confirmed(struct edge_duty *d, size_t i, int64_t now_ms);
/* Records that a heartbeat to node `i` failed. */
void edge_duty_failed(struct edge_duty *d, size_t i);
/* Undoes the latest echo, because the request was never sent. */
void edge_duty_echo_not_sent(struct edge_duty *d);
void edge_duty_set_others(struct edge_duty *d, const struct edge_duty_other *lowest);

/* Returns when the last term known to this edge expires. After that, no global node can hold paging
 * duty. */
int64_t edge_duty_lapses_ms(const struct edge_duty *d);
/* Returns the index of the `granted` node, or `nodes_n` if it is not configured. */
size_t edge_duty_granted_index(const struct edge_duty *d);
/* Returns whether node `i` is responding and could be granted the duty. */
bool edge_duty_is_usable(const struct edge_duty *d, size_t i);
/* Returns the usable node with working storage that should have the duty instead of node `i`, or
 * `nodes_n` if the storage of node `i` works or there is no such node. */
size_t edge_duty_healthier_node(const struct edge_duty *d, size_t i, int64_t now_ms);
/* Returns whether any global node is responding and could be granted the duty. */
bool edge_duty_has_usable_node(const struct edge_duty *d);

/* ---- other edges of the site ---- */

/* Merges the grant that another edge of the site has announced. */
void edge_duty_receive(struct edge_duty *d, const struct edge_duty_message *w, int64_t now_ms);
/* Records that a full lease may have begun just now, so the term must not end early. */
void edge_duty_assume_full_lease(struct edge_duty *d, int64_t now_ms);
/* Stops deferring to the granting edge if it is dead or its messages have stopped. `alive` is that
 * edge's state in the cluster. Called in every step. */
void edge_duty_check_granter(struct edge_duty *d, bool alive, int64_t now_ms);
/* Builds the message that announces this edge's grant. Returns false if this edge has no running
 * grant. */
bool edge_duty_message(const struct edge_duty *d, int64_t now_ms, struct edge_duty_message *ret);
/* Returns the name of the edge that is known to grant the duty, which may be this edge, or "" if
 * there is none. */
const char *edge_duty_granter(const struct edge_duty *d, int64_t now_ms);

/* ---- granting ---- */

/* Returns the index of the node that should get the duty, or `nodes_n` if no node has been
 * responding for long enough. */
size_t edge_duty_choice(const struct edge_duty *d, int64_t now_ms);
/* Returns the next time at which a timeout may change a decision about the duty, or TIME_NEVER. */
int64_t edge_duty_next_ms(const struct edge_duty *d, int64_t now_ms);
/* Returns whether node `i` could be granted the duty once its name is stored in the database. The
 * caller then writes the name, calls edge_duty_persisting, and calls edge_duty_persisted when the
 * write has finished. */
bool edge_duty_wants_persist(const struct edge_duty *d, size_t i, int64_t now_ms);
void edge_duty_persisting(struct edge_duty *d, size_t i);
void edge_duty_persisted(struct edge_duty *d);

/* Returns whether a heartbeat to node `i` may grant it the duty now. */
bool edge_duty_may_echo(const struct edge_duty *d, size_t i, int64_t now_ms);
/* Sets `asks_pause` if a new term could begin as soon as the other edges have paused standby. */
void edge_duty_prepare(struct edge_duty *d, int64_t now_ms);
/* Records that the heartbeat being sent to node `i` carries an echo, which starts or extends its
 * term. */
void edge_duty_echo_sent(struct edge_duty *d, size_t i, int64_t now_ms);
/* Like edge_duty_echo_sent, but for a short lease. */
void edge_duty_renewal_sent(struct edge_duty *d, size_t i, int64_t now_ms);
/* Ends the running term and announces a term for node `i`. All leases must have expired. */
void edge_duty_replace_holder(struct edge_duty *d, size_t i, int64_t now_ms);
/* Returns whether this edge has no running grant. Its next echo is then urgent and does not wait
 * for the heartbeat interval. */
bool edge_duty_grant_is_urgent(const struct edge_duty *d, int64_t now_ms);
/* Returns the name of the node that may currently hold the duty, or "" if there is none. */
const char *edge_duty_holder(const struct edge_duty *d, int64_t now_ms);
/* Copies the name of a node, truncated to IDENTITY_NAME_MAX bytes. */
void duty_name_set(char *ret, struct str name);
