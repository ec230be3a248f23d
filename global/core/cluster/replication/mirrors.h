/* Owns the table of mirrors, which replicate state between global nodes. A mirror is a signed JSON
 * body that one node, its origin, publishes under a name. Most mirrors are named after an incident
 * and hold its escalation state. The field `incident` holds the name for all other kinds as well
 * (see mirror_kind.h).
 *
 * This node publishes its own mirrors with mirror_publish_to_sites. They reach the other nodes over
 * the cluster (cluster.h) and through the edges, which fetch them as directives and forward them in
 * journal requests (federation/mirror_exchange.h).
 *
 * Only the origin writes a mirror, and its versions are ordered by (epoch, ver). A version is never
 * sent before it has been committed. A received mirror is accepted only if it has a valid MAC under
 * the key that the global nodes share. */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"

#define MIRROR_INCIDENT_MAX 64
#define MIRROR_BODY_MAX KIB(64)
#define MIRROR_MAC_HEX 64
/* Maximum bytes of mirror bodies in one poll response. The next poll fetches the rest. */
#define POLL_ANSWER_MAX MIB(1)

struct arena;
struct engine_start;
struct global;
struct json_view;
struct metrics;
struct mirror_kind;
struct mirror_links;
struct mirror_wire;
struct mirrors;
struct out;
struct row_op;
struct site;
struct stream;

/* The mirrors that other nodes have published under the same name. */
struct mirror_group {
    TAILQ_HEAD(, mirror) list; /* Ordered by when each mirror was last updated, oldest first. */
    UT_hash_handle hh;
    char incident[];
};

/* Links one of this node's mirrors into the list of a site that receives it. */
struct mirror_link {
    struct mirror *mirror;
    TAILQ_ENTRY(mirror_link) link;
};

struct abridged_mirror { /* See abridged_mirrors.h. */
    char mac[MIRROR_MAC_HEX + 1];
    size_t body_n;
    char body[];
};

struct mirror {
    /* Both point into the key, which follows the structure and has a newline between them. */
    struct str origin, incident;
    const struct mirror_kind *kind;
    uint64_t epoch, ver;
    /* Owned, or empty if `compressed` is set. Use mirror_body for a mirror that may
     * be an incident's. */
    struct str body;
    struct compressed_body *compressed;
    char mac[MIRROR_MAC_HEX + 1];
    bool own;
    /* True if the kind's `recover` callback has finished with this mirror. Only used for other
     * nodes' mirrors. */
    bool recovery_done;
    bool yields, has_cleared; /* From the body of another node's incident. */
    bool may_have_ended;      /* The mirror is open, but `recover` must check it too. */
    bool all_sites;           /* True if this node's own mirror is sent to every edge. */
    /* The sites that receive the mirror. An entry is NULL if its site was deleted. */
    struct site **sites;
    /* One list entry for each element of `sites`. If `all_sites` is set, there is a single entry in
     * the list of mirrors for all sites. */
    struct mirror_link *links;
    size_t sites_n;
    /* For another node's mirror, when its incident or other object ended on that node. For this
     * node's own mirror, when the object was first found missing. 0 if neither applies. */
    int64_t ended_wall_ms;
    /* True if this node's own mirror must not be sent yet, because its latest version is not
     * committed. */
    bool pending;
    /* The number of edges that were sent this version in full, and its cached abridged form. */
    uint8_t full_copies;
    struct abridged_mirror *abridged;
    struct mirror_pieces *pieces; /* The cache of federation/partial_mirrors.c, or NULL. */
    uint64_t txn; /* The transaction that stores the latest version of this node's own mirror. */
    /* Entry in the list of this node's mirrors (ordered by version) or of other nodes' mirrors
     * (ordered by last update). */
    TAILQ_ENTRY(mirror) link;
    struct mirror_group *group; /* NULL for this node's own mirrors. */
    TAILQ_ENTRY(mirror) group_link;
    UT_hash_handle hh;
};

TAILQ_HEAD(mirror_list, mirror);

struct mirrors *mirrors_new(void);
void mirrors_free(struct global *g);

/* Publishes a new version of this node's mirror of the incident. The version is written in this
 * step's transaction and is sent to the edges after the commit. Does nothing if the body and the
 * sites are unchanged.
 *
 * `sites` lists the sites that receive the mirror, which are those that have had an alert in the
 * incident. If `sites_n` is 0, every edge receives it. `body` must be JSON of at most
 * MIRROR_BODY_MAX bytes. */
void mirror_publish_to_sites(struct global *g, struct str incident, struct site *const *sites,
                             size_t sites_n, struct str body, struct out *out);

/* Returns whether this node's mirror of the incident has been confirmed by every live edge that
 * receives it and considers this node the duty holder. That includes edges that would only grant
 * the duty if the granting edge failed. Returns true if there is no such edge, and false if there
 * is no mirror. */
bool mirror_confirmed(const struct global *g, struct str incident);

/* Returns whether at least one live edge has confirmed the latest version of this node's mirror of
 * the incident. */
bool mirror_confirmed_by_any_edge(const struct global *g, struct str incident);
/* Returns whether any edge of the stream's group has confirmed the latest version of this node's
 * mirror of the incident. Edges that have since become silent also count. */
bool mirror_confirmed_by_group(const struct global *g, struct str incident,
                               const struct stream *of);

/* Stops sending mirrors to a site. Call it before deleting the site. */
void mirrors_forget_site(struct site *site);

/* Deletes every node's mirror of the incident from this node's memory and database. */
void mirror_forget(struct global *g, struct str incident, struct out *out);
/* Deletes a single mirror. */
void mirror_drop(struct global *g, struct mirror *m, struct out *out);

struct mirror *mirror_find(const struct global *g, struct str origin, struct str incident);
/* Iterates over the mirrors of all nodes, in order of creation. */
struct mirror *mirror_first(const struct global *g);
struct mirror *mirror_next(const struct mirror *m);
/* This node's mirrors form a `struct mirror_list`, ordered by version and linked by `link`. */
struct mirror *mirror_own_first(const struct global *g);
struct mirror *mirror_own_last(const struct global *g);
/* Returns this node's mirrors that go to every edge, ordered by version. */
const struct mirror_links *mirrors_for_all_sites(const struct global *g);
/* Iterates over the mirrors of other nodes, least recently updated first. */
struct mirror *mirror_other_first(const struct global *g);
struct mirror *mirror_other_next(const struct mirror *m);
/* Iterates over other nodes' mirrors of one incident, least recently updated first. */
struct mirror *mirror_other_of(const struct global *g, struct str incident);
struct mirror *mirror_other_of_next(const struct mirror *m);

bool mirror_restore(struct global *g, const struct row_op *row, struct arena *a);
/* Restores the epoch and version counters from the row that mirrors_end_step writes. */
bool mirrors_restore_counters(struct global *g, const struct json_view *row);
/* Returns whether mirror_receive would ignore `w` as a duplicate or an outdated version. */
bool mirror_is_old(const struct global *g, const struct mirror_wire *w);

/* Stores the epoch and version counters if this step has changed them, and resets the step's byte
 * count. */
void mirrors_end_step(struct global *g, struct out *out);
void mirrors_start(struct global *g, const struct engine_start *start, struct out *out);
/* Checks whether the shared key has changed. If this node's mirrors are signed with another key,
 * signs and publishes them again under a new epoch. */
void mirrors_check_key(struct global *g, struct out *out);

enum mirror_receive_result { MIRROR_NEW, MIRROR_OLD, MIRROR_FORGED, MIRROR_NO_ROOM };

enum mirror_receive_result mirror_receive(struct global *g, const struct mirror_wire *w,
                                          struct out *out);
/* Returns whether the site's edges receive this node's mirror `m`. */
bool mirror_for_site(const struct mirror *m, const struct site *site);
/* Returns this node's first mirror with a version above `since`, or NULL if there is none. The
 * search runs backward from the newest version, because usually only a few mirrors are newer. */
const struct mirror *mirror_own_after(const struct global *g, uint64_t since);
/* Handles a report that an edge or another node has this node's mirrors up to (epoch, since). If
 * this node has not reached that version, its database was restored or recreated, so it republishes
 * all of its mirrors under a higher epoch. Returns false if `epoch` is implausibly high. */
bool mirrors_check_reported_version(struct global *g, uint64_t epoch, uint64_t since,
                                    struct out *out);
/* Switches to a higher epoch and republishes all of this node's mirrors, so that they supersede
 * every version that edges and other nodes already have. */
void mirrors_new_epoch(struct global *g, uint64_t epoch, struct out *out);

size_t mirror_count(const struct global *g);
uint64_t mirrors_epoch(const struct global *g);
/* Returns the highest version of this node's mirrors that is committed and may therefore be
 * sent. */
uint64_t mirrors_sent_ver(const struct global *g);
/* Records that the transaction of a pending mirror has been committed. */
void mirror_note_stored(struct global *g, struct mirror *m);
/* Track the bytes of mirror bodies that were sent in long poll responses during this step. */
void mirrors_add_step_bytes(struct global *g, size_t bytes);
size_t mirrors_step_bytes(const struct global *g);
/* Track the number of mirrors whose body could not be parsed. */
void mirrors_note_bad_body(struct global *g);
uint64_t mirrors_bad_body_count(const struct global *g);
void mirrors_metrics(const struct global *g, struct metrics *m);
