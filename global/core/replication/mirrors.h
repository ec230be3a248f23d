/* Mirrors: registers (incident, origin) that carry each incident's position as one global node last
 * decided it, ordered by (epoch, ver). Ours are made by mirror_touch and go down to the edges as
 * directives, which carry them to the other nodes; those of other nodes come in by the journal.
 * Each has a MAC under the key that the global nodes share. */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"

#define MIRROR_INCIDENT_MAX 64
#define MIRROR_BODY_MAX KIB(64)
#define MIRROR_MAC_HEX 64
#define OWN_WAIT_MS (5 * MS_PER_S) /* for edges to bring back what we said before a restore */
#define POLL_ANSWER_MAX MIB(1)     /* bytes of bodies in one answer; the next poll gets the rest */

struct arena;
struct engine_start;
struct global;
struct json_object;
struct metrics;
struct mirror_kind;
struct mirror_links;
struct mirror_wire;
struct mirrors;
struct out;
struct row_op;
struct site;

/* Others' registers of one incident. */
struct mirror_group {
    char incident[MIRROR_INCIDENT_MAX];
    TAILQ_HEAD(, mirror) list; /* in the order of `others` */
    UT_hash_handle hh;
};

/* A register of ours in the list of a site that gets it. */
struct mirror_link {
    struct mirror *mirror;
    TAILQ_ENTRY(mirror_link) link;
};

struct mirror {
    char *key; /* origin "\n" incident */
    size_t key_n;
    struct str origin, incident; /* lent by key */
    const struct mirror_kind *kind;
    uint64_t epoch, ver;
    struct str body; /* lent by text */
    char *text;
    char mac[MIRROR_MAC_HEX + 1];
    bool own;
    bool past;           /* others: it was looked at when its incident had been over for long */
    bool all_sites;      /* own: for every edge */
    struct site **sites; /* NULL for one that is retired */
    struct mirror_link *links; /* in the lists of those; for every edge one, in `everywhere` */
    size_t sites_n;
    int64_t over_wall_ms;       /* others: when its incident was resolved there; 0: it is open */
    bool pending;               /* own: not known to be durable, so it may not be told */
    uint64_t txn;               /* own: of its last version */
    TAILQ_ENTRY(mirror) link;   /* own: by ver. Others: by the arrival of their last version */
    struct mirror_group *group; /* others */
    TAILQ_ENTRY(mirror) group_link;
    UT_hash_handle hh;
};

TAILQ_HEAD(mirror_list, mirror);

struct mirrors *mirrors_new(void);
void mirrors_free(struct global *g);

/* Sets this node's register of the incident: a new ver, written in this step's transaction, sent to
 * the edges once that is stored. sites: those that had a member; none (sites_n 0) means every edge.
 * body: JSON text, ≤ MIRROR_BODY_MAX (asserted). No-op when body and sites are as they were. */
void mirror_touch(struct global *g, struct str incident, struct site *const *sites, size_t sites_n,
                  struct str body, struct out *out);

/* Has every live stream of the incident's sites that grants duty to this node, or would if the edge
 * that does were gone, confirmed our register of it? Vacuously true without such a stream; false
 * without a register. */
bool mirror_confirmed(const struct global *g, struct str incident);

/* Has any edge that is there confirmed our register of it? */
bool mirror_is_elsewhere(const struct global *g, struct str incident);
/* Has any edge of the site, though it may be silent by now? */
bool mirror_reached(const struct global *g, struct str incident, const struct site *site);

/* The site is forgotten next: nothing goes to it any more. */
void mirrors_forget_site(struct site *site);

/* Forgets the incident's registers of all origins (purge). */
void mirror_forget(struct global *g, struct str incident, struct out *out);
void mirror_drop(struct global *g, struct mirror *m, struct out *out); /* this one only */

struct mirror *mirror_find(const struct global *g, struct str origin, struct str incident);
/* Iterates over the mirrors of all nodes, in order of creation. */
struct mirror *mirror_first(const struct global *g);
struct mirror *mirror_next(const struct mirror *m);
/* This node's mirrors form a `struct mirror_list`, ordered by version and linked by `link`. */
struct mirror *mirror_own_first(const struct global *g);
struct mirror *mirror_own_last(const struct global *g);
/* Returns this node's mirrors that go to every edge, ordered by version. */
const struct mirror_links *mirrors_for_all_sites(const struct global *g);
/* Registers of other nodes, oldest arrival first. */
struct mirror *mirror_other_first(const struct global *g);
struct mirror *mirror_other_next(const struct mirror *m);
/* The same, of one incident only. */
struct mirror *mirror_other_of(const struct global *g, struct str incident);
struct mirror *mirror_other_of_next(const struct mirror *m);

bool mirror_restore(struct global *g, const struct row_op *row, struct arena *a);
/* Restores the row that mirrors_end_step writes. */
bool mirrors_restore_counters(struct global *g, struct json_object *row);
bool mirror_is_old(const struct global *g, const struct mirror_wire *w); /* it would not be taken */

void mirrors_end_step(struct global *g, struct out *out); /* the row of its counters */
void mirrors_start(struct global *g, const struct engine_start *start, struct out *out);
/* The configuration may have another key. */
void mirrors_follow_key(struct global *g, struct out *out);

enum mirror_verdict { MIRROR_NEW, MIRROR_OLD, MIRROR_FORGED, MIRROR_NO_ROOM };

enum mirror_verdict mirror_receive(struct global *g, const struct mirror_wire *w, struct out *out);
bool mirror_for_site(const struct mirror *m, const struct site *site); /* does it get it? */
/* Our first register after `since`; NULL: there is none. The list is by ver and news is short. */
const struct mirror *mirror_own_after(const struct global *g, uint64_t since);
/* Somebody has our registers up to there. If this node has not said as much, its store is an older
 * one or new: then all go out again under a newer epoch. False: that can be no epoch of ours. */
bool mirrors_known_elsewhere(struct global *g, uint64_t epoch, uint64_t since, struct out *out);
/* All of ours once more, under a new epoch: an older one is known out there. */
void mirrors_new_epoch(struct global *g, uint64_t epoch, struct out *out);

size_t mirror_count(const struct global *g);
uint64_t mirrors_epoch(const struct global *g);
/* Returns the highest version of this node's mirrors that is stored and may therefore be sent. */
uint64_t mirrors_sent_ver(const struct global *g);
/* Records that the transaction of a pending mirror has been committed. */
void mirror_note_stored(struct global *g, struct mirror *m);
/* Counts the bytes of mirror bodies that long polls have been answered with in this step. */
void mirrors_add_step_bytes(struct global *g, size_t bytes);
size_t mirrors_step_bytes(const struct global *g);
/* Counts the mirrors whose body could not be parsed. */
void mirrors_note_bad_body(struct global *g);
uint64_t mirrors_bad_body_count(const struct global *g);
void mirrors_metrics(const struct global *g, struct metrics *m);
