/* Records the firings that each standby page and digest names, and finds the message that an answer
 * refers to (M3). The messages are part of the incident's record, so they are stored and sent to
 * the peers.
 *
 * A link leads to a copy of the web interface under a separate path prefix, because "/" may require
 * a login. As at the global tier, the key in the link lets its holder view and acknowledge one
 * incident or one digest. The key is derived from the site key, so every edge of the site accepts
 * it. */
#pragma once

#include "common/base/now.h"
#include "common/core/escalation/facts/messages.h"

struct edge;
struct edge_config;
struct json_view;
struct out;
struct standby_incident;
struct standby_sent_page;

struct standby_message_ref {
    struct str recipient;        /* The user, or the receiver if it belongs to no user. */
    struct str digest;           /* The ID of the digest, or "" for a page. */
    int64_t sent_wall_ms;        /* 0 stands for the latest message. */
    int64_t shares_from_wall_ms; /* A new message never shares a record from before this time. */
};

/* Fills the empty set with the unsuppressed firing alerts. */
void standby_name_firings(const struct edge *e, const struct standby_incident *i,
                          struct firing_set *set);
/* Records a message that is being sent, and returns the time by which its link identifies it. The
 * message names `firings`, or all unsuppressed alerts if that is NULL. */
int64_t standby_message_record(struct edge *e, struct standby_incident *i,
                               struct standby_message_ref ref, const struct firing_set *firings,
                               struct out *out);
/* Returns NULL if this edge has no record of the message. */
const struct message_fact *standby_message_find(const struct standby_incident *i,
                                                struct standby_message_ref ref);
/* Returns whether this edge has seen the end of every firing that the message named. */
bool standby_message_has_ended(const struct edge *e, const struct standby_incident *i,
                               const struct message_fact *m);
/* Returns false if the message named an unanswered firing, which may be in a gap. */
bool standby_message_is_answered(const struct edge *e, const struct standby_incident *i,
                                 const struct message_fact *m);

/* Updates i->only_unnamed. If all pages of a run are about alerts that are gone, the first step
 * gets an extra page for the remaining alerts (M2). */
void standby_unnamed_review(const struct edge *e, struct standby_incident *i, struct now now);
/* The edges share the spacing of these pages through the incident's record. */
void standby_spacing_write(struct json_writer *w, const struct standby_incident *i);
/* Returns whether the record has an extra page that this edge did not know. */
bool standby_spacing_merge(struct standby_incident *i, const struct json_view *record,
                           struct now now);

/* The log of pages that this edge has sent for a standby incident. Users see it in the incident's
 * timeline, at this edge and later at the global nodes. The log is not sent to peers, because they
 * do not need it for paging and a record should fit in one packet. */
#define STANDBY_PAGE_LOG_MAX 40 /* Maximum number of logged pages per incident. */

void standby_page_log_add(struct standby_incident *i, const struct standby_sent_page *p);
void standby_page_log_write(struct json_writer *w, const struct standby_incident *i);
void standby_page_log_restore(struct standby_incident *i, const struct json_view *record);

/* Returns the URL of an incident or a digest, whose `view` is "incidents" or "digests", for a page
 * to `user`, which is "" for a shared receiver. The URL includes a key if there is a user and the
 * edge has a site key. The key names the message by `sent_wall_ms`. */
struct str standby_link_url(const struct edge *e, const struct edge_config *c, struct str user,
                            const char *view, struct str id, int64_t sent_wall_ms, struct now now,
                            struct arena *a);
