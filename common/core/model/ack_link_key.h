/* Creates and verifies the key in a page's acknowledgement link. Anyone with the link can view and
 * respond to that incident without logging in. The key of a digest has the digest's ID in place of
 * an incident's, and is also valid for each incident of the digest.
 *
 * The key contains the name of the paged user, to whom actions are attributed, and an expiry time.
 * A signature binds both to the incident. All nodes that share the secret create and accept the
 * same keys. See docs/formats/link-keys.md. */
#pragma once

#include "common/base/arena.h"
#include "common/base/now.h"

/* Request header that carries the key in API requests. */
#define ACK_LINK_HEADER "Tocsin-Key"
/* The daemon copies the key into engine_request.query, after this prefix. */
#define ACK_LINK_QUERY "key="
/* URL path prefix under which an edge serves acknowledgement links without a login. */
#define ACK_LINK_PATH_PREFIX "/act"
/* Minimum lifetime of a key. The expiry time is rounded up to the next full hour. */
#define ACK_LINK_LIFETIME_MS MS_PER_DAY
#define ACK_LINK_NAME_MAX 63
/* A test page's ID is its code after this prefix, which no ID of an incident or digest can have. */
#define ACK_LINK_TEST_PREFIX "test"

/* Returns the key for `user` and `incident`. Returns "" if there is no secret or the user name is
 * empty or too long, in which case the link has no key. */
struct str ack_link_key(struct arena *a, struct str secret, struct str incident, struct str user,
                        struct now now);

/* Appends to a key the `sent_wall_ms` of its message (escalation/facts/messages.h). The suffix is
 * not signed, because the holder of a key may answer for the whole incident anyway. */
struct str ack_link_name_message(struct arena *a, struct str key, int64_t sent_wall_ms);
/* Returns the `sent_wall_ms` of the key's message, or 0 if the key names no message. */
int64_t ack_link_message(struct str key, struct now now);

enum ack_link_status {
    ACK_LINK_VALID,
    ACK_LINK_INVALID, /* Signed with another secret, issued for another incident, or truncated. */
    ACK_LINK_EXPIRED
};

/* Verifies a key. Unless the result is ACK_LINK_INVALID, sets *ret_user to the user name in the
 * key, allocated in the arena. */
enum ack_link_status ack_link_check(struct arena *a, struct str secret, struct str incident,
                                    struct str key, struct now now, struct str *ret_user);

/* A link has two forms. The full form, BASE/#/incidents/ID?key=KEY, opens the web interface. The
 * quick form, BASE/?i=ID.KEY (?d= for a digest, ?t= for a test page), lets the node respond with
 * the summary, because browsers do not send fragments. */
struct ack_link {
    const char *view; /* "incidents", "digests" or "tests". */
    struct str id, key;
    bool at_edge;
    bool is_pending; /* The link has the parameter ACK_LINK_PENDING. */
    /* The parameters "do", "for", "done" and "viewed", which the view adds to its own URLs. */
    struct str action, duration, done, viewed;
};

/* Added to a quick link after an action that not all nodes have confirmed. */
#define ACK_LINK_PENDING "&pending"

/* Converts a link to the quick form. Any other URL is returned unchanged. */
struct str ack_link_quick(struct arena *a, struct str url);
/* Returns false if the request is not for a quick link. */
bool ack_link_parse(struct str path, struct str query, struct ack_link *ret);

/* Error messages shown to the person who opened the link. */
#define ACK_LINK_ERROR_INVALID \
    "this link is incomplete or belongs to another incident; open it again from the " \
    "notification, or log in"
#define ACK_LINK_ERROR_RATE_LIMITED \
    "too many requests with invalid links from your IP address; try again in a minute, or log in"
#define ACK_LINK_ERROR_EXPIRED \
    "this link has expired; use the link in a more recent notification, or log in"

/* Returns `comment` with a note that the action was taken through a link. */
struct str ack_link_comment(struct arena *a, struct str comment);

/* Returns whether a link key may be used for `path`. A key can show, acknowledge, snooze, annotate
 * or escalate an incident, and show or acknowledge a digest. */
bool ack_link_allows_path(struct str path);
