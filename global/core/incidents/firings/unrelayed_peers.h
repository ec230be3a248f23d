/* Serves the peers that the relay (M7) does not reach, because they can be reached only through the
 * edges. Such peers exchange a summary of their alerts in the incident mirrors instead. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct json_view;
struct json_writer;
struct out;

bool unrelayed_peer_exists(const struct global *g);

/* The mirror lists this node's position in each stream whose site has no firing alert left. Every
 * report up to that position has therefore ended. */
void unrelayed_write_cleared(struct json_writer *w, const struct global *g,
                             const struct incident *i);
void unrelayed_apply_cleared(struct global *g, struct incident *i, const struct json_view *mirror,
                             struct out *out);

/* Adds one alert to the mirror if another node has lost the incident's only site. That node applies
 * the alert like a row from the edge, so that it can continue the escalation if this node fails.
 * Returns whether it has added one. */
bool unrelayed_write_alert(struct json_writer *w, const struct global *g, const struct incident *i);
void unrelayed_apply_alert(struct global *g, const struct json_view *mirror, struct out *out);
/* Republishes the incidents that opened before a peer had reported the loss of their site. */
void unrelayed_review(struct global *g);

/* Returns a live peer that has the incident open, and has paging duty for one of its sites whose
 * updates do not reach this node. Returns "" if there is none. */
struct str unrelayed_firing_peer(const struct global *g, const struct incident *i);
/* Returns whether this node has lost both a peer and its own connection to a site of the resolved
 * incident whose paging duty was elsewhere. The result is false after ten minutes, because both may
 * have failed permanently. */
bool unrelayed_peer_may_reopen(const struct global *g, const struct incident *i);
/* M1: returns whether a peer is missing, and all that this node knows of a site of the resolved
 * incident is from before its own start. This result is also false after ten minutes. */
bool unrelayed_site_awaits_contact(const struct global *g, const struct incident *i);
/* Returns whether the node shows no sign of an incident that only silent edges have reported. */
bool unrelayed_peer_may_lack(const struct global *g, const struct incident *i, struct str node);
/* M2: returns whether a firing still needs a page that the node may be unable to send, because a
 * peer has lost the firing's site. */
bool unrelayed_peer_cannot_name(const struct global *g, const struct incident *i, struct str node);
