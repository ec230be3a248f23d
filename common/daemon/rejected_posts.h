/* Tracks the senders whose alerts are rejected before they reach the API, for example because of a
 * missing password. Those alerts are lost, so the edge raises TocsinAlertsRejected.
 *
 * A sender is identified by its address and User-Agent. Some HTTP clients send their password only
 * after a 401, so a sender counts as failing only if no post is accepted within
 * REJECTED_POSTS_GRACE_MS.
 *
 * Several servers behind a NAT or proxy look like one sender. If rejected and accepted posts
 * alternate, the sender therefore counts as failing until no post has been rejected for
 * REJECTED_POSTS_QUIET_MS. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define REJECTED_POSTS_SENDERS_MAX 32 /* Further senders are only counted in `total`. */
#define REJECTED_POSTS_GRACE_MS (5 * MS_PER_S)
#define REJECTED_POSTS_QUIET_MS (3 * MS_PER_MIN) /* Longer than Prometheus's resend interval. */
/* A sender is forgotten this long after its last rejected post, or after REJECTED_POSTS_QUIET_MS if
 * a post has been accepted since. */
#define REJECTED_POSTS_EXPIRY_MS (15 * MS_PER_MIN)

struct rejected_sender {
    char address[48];
    uint64_t agent_hash;
    int status; /* HTTP status of the last rejected post. */
    int64_t first_mono_ms, last_mono_ms;
    bool accepted;   /* True if a post was accepted after the last rejected one. */
    bool alternates; /* True if a post was rejected again after an accepted one. */
};

struct rejected_posts {                                   /* A zeroed struct is an empty table. */
    struct rejected_sender v[REJECTED_POSTS_SENDERS_MAX]; /* Oldest first. */
    size_t n;
    uint64_t total;
};

void rejected_posts_add(struct rejected_posts *r, struct str address, struct str agent, int status,
                        int64_t mono_ms);
/* Records that a post from this sender was accepted. Returns true if the sender was in the
 * table. */
bool rejected_posts_accept(struct rejected_posts *r, struct str address, struct str agent,
                           int64_t mono_ms);
/* Returns the sender that has been failing for the longest time, or NULL. */
const struct rejected_sender *rejected_posts_failing(struct rejected_posts *r, int64_t mono_ms);

/* Returns the likely cause of a rejection with this HTTP status, and how to fix it. */
const char *rejected_posts_advice(int status);
