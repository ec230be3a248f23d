/* Decides when a user's change to an incident is answered, and what happens if it cannot be stored.
 * Its entries are kept in node/pending_writes.h.
 *
 * If the transaction fails, an acknowledgement or a resolve is undone, so the incident continues to
 * page. An unacknowledge, an action and a manual incident stay in effect, because an extra page is
 * better than a missed one.
 *
 * A 200 response for an acknowledgement promises that no later step pages, whichever node fails (I4
 * in docs/guarantees/rules.md). The acknowledgement must therefore be stored on the paging node.
 * The edges that grant that node paging duty must have it too, because the next paging node learns
 * of it from them. If another node is the paging node, this node asks it over the cluster. A
 * request that is not confirmed within ACK_WAIT_MS is answered with 202. */
#pragma once

#include "common/base/str.h"
#include "global/core/cluster/node/pending_writes.h"

#define ACK_WAIT_MS 3000
/* Maximum number of pending confirmation requests from other nodes. Further requests are ignored,
 * so those nodes respond with 202. */
#define ACKS_ASKED_MAX 1024

struct incident_action;
struct global;
struct incident;
struct out;

/* Each of these functions records a change that was made in this engine step. An unacknowledge and
 * a resolve are answered as soon as they are stored. For an acknowledgement, see
 * ack_answer_later. */
void confirmation_note_ack(struct global *g, struct incident *i, struct str ack, struct out *out);
void confirmation_note_unack(struct global *g, struct incident *i, uint64_t request_id,
                             struct out *out);
void confirmation_note_resolve(struct global *g, struct incident *i, uint64_t request_id,
                               struct out *out);

/* Sends the response to a client that does not expect JSON. `i` is NULL if the incident has been
 * deleted in the meantime. */
typedef void (*ack_answer_fn)(struct global *g, uint64_t request_id, const struct incident *i,
                              enum write_outcome outcome, struct out *out);

/* Answers the request once the user's ack is confirmed or the wait times out. The ack may have been
 * accepted in this engine step or earlier. If `answer` is NULL, the API's JSON response is sent. */
void ack_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                      struct str user, ack_answer_fn answer);
#define SKIPPED_NAMES_MAX 5
#define SKIPPED_TITLE_MAX 60

/* What has happened to the incidents of a digest that a user acknowledged. */
struct ack_counts {
    uint64_t acknowledged, already_acknowledged, resolved;
    uint64_t missing;         /* Incidents that this node does not know to be part of the digest. */
    size_t unanswered_alerts; /* Alerts of these incidents that no answer covers. */
    uint64_t skipped; /* Incidents that were reassigned or have reopened since the digest. */
    char skipped_text[SKIPPED_NAMES_MAX * (SKIPPED_TITLE_MAX + 32)]; /* Names the first of them. */
    struct str details; /* Further data for the response, which acks_answer_later copies. */
};

typedef void (*acks_answer_fn)(struct global *g, uint64_t request_id,
                               const struct ack_counts *counts, enum write_outcome outcome,
                               struct out *out);

/* Works like ack_answer_later for the user's acks of `n` incidents. The outcome is WRITE_CONFIRMED
 * only if all of them are confirmed. */
void acks_answer_later(struct global *g, uint64_t request_id, struct incident *const *v, size_t n,
                       struct str user, const struct ack_counts *counts, acks_answer_fn answer);
/* Answers the request once the action is stored, and has reached the paging node or the wait has
 * timed out. The response includes `warning` unless it is empty. */
void action_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                         const struct incident_action *d, struct str warning);
/* Answers a request for a manual incident once the incident is stored, and another node or an edge
 * has stored it too or the wait has timed out. */
void creation_answer_later(struct global *g, uint64_t request_id, struct incident *i,
                           ack_answer_fn answer, struct out *out);

/* Handle confirmations between nodes. incident_on_ack_asked receives another node's request to
 * confirm that its ack has reached the paging node, and replies with global_cluster_answer_ack.
 * incident_on_ack_confirmed receives such a reply. */
void incident_on_ack_asked(struct global *g, struct str node, struct str incident, struct str ack);
void incident_on_ack_confirmed(struct global *g, struct str incident, struct str ack);
