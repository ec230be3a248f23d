/* Mirrors: registers (incident, origin) that carry each incident's position as one global node last
 * decided it, ordered by (epoch, ver). Ours are made by mirror_touch and go down to the edges as
 * directives, which carry them to the other nodes; those of other nodes come in by the journal.
 * Each has a MAC under the key that the global nodes share. */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "global/core/sites/streams.h"

#define MIRROR_INCIDENT_MAX 64
#define MIRROR_BODY_MAX KIB(64)
#define MIRROR_MAC_HEX 64
#define POLL_HOLD_MS (25 * MS_PER_S)
#define OWN_WAIT_MS (5 * MS_PER_S) /* for edges to bring back what we said before a restore */
#define POLL_ANSWER_MAX MIB(1)     /* bytes of bodies in one answer; the next poll gets the rest */
#define POLL_STEP_BYTES \
    MIB(4) /* … and in the answers of one step; other polls wait for the next \
            */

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

struct mirrors {
    struct mirror *by_key;
    struct mirror_group *by_incident;
    TAILQ_HEAD(mirror_list, mirror) own, others;
    struct mirror_links everywhere; /* own that go to every edge, by ver */
    size_t n, others_n;
    uint64_t key_hash;    /* of the key that our registers are sealed with; 0: not looked at yet */
    int64_t room_mono_ms; /* when to look again for some that can go: there were none */
    uint64_t epoch;       /* directive epoch of this node, from 1 */
    uint64_t ver;         /* the last one given */
    uint64_t sent_ver;    /* durable, polls were woken for it */
    bool counted_on;      /* in this step */
    size_t step_bytes;    /* of the bodies that polls were answered with in it */
};

void mirrors_init(struct mirrors *t);
void mirrors_clear(struct global *g);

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
/* Registers of other nodes, oldest arrival first. */
struct mirror *mirror_other_first(const struct global *g);
struct mirror *mirror_other_next(const struct mirror *m);
/* The same, of one incident only. */
struct mirror *mirror_other_of(const struct global *g, struct str incident);
struct mirror *mirror_other_of_next(const struct mirror *m);

bool mirror_restore(struct global *g, const struct row_op *row, struct arena *a);
struct mirror_wire;
bool mirror_is_old(const struct global *g, const struct mirror_wire *w); /* it would not be taken */

void mirrors_end_step(struct global *g, struct out *out); /* the row of its counters */
void mirrors_start(struct global *g, const struct engine_start *start, struct out *out);
/* The configuration may have another key. */
void mirrors_follow_key(struct global *g, struct out *out);
void mirrors_on_stored(struct global *g, struct out *out); /* wakes long polls */
void mirrors_tick(struct global *g, struct out *out);      /* long polls that are due */
void mirrors_on_gone(struct global *g, uint64_t request_id);
void mirrors_stop(struct global *g, struct out *out); /* answers all long polls */

/* Requests: GET directives, POST journal. */
void directives_request(struct global *g, const struct engine_request *r, struct out *out);
void journal_request(struct global *g, const struct engine_request *r, struct out *out);
