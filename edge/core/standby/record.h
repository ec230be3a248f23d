/* The standby record, which holds the escalation progress of one incident. The same JSON encoding
 * is used for the store, for peers and for the global nodes. */
#pragma once

#include "common/core/escalation/standby_id.h"
#include "common/core/model/cert_identity.h"

struct edge;
struct json_object;
struct out;
struct row_op;
struct standby;
struct standby_incident;

#define STANDBY_COMMENT_MAX 200

struct standby_ack { /* taken by an edge */
    char id[33];     /* "": there is none */
    char by[129], comment[STANDBY_COMMENT_MAX + 1];
    int64_t at_wall_ms;
    int64_t timeout_ms; /* counted from at_wall_ms; 0 if it never times out */
    char stream[37];    /* it covers what this one had told by then */
    uint64_t epoch, seq;
};

struct standby_record {
    char id[STANDBY_ID_N + 1];
    uint64_t generation;            /* it has ended and begun anew so often */
    uint64_t steps;                 /* taken so far, all rounds together */
    int64_t step_wall_ms;           /* for the store: a restart knows no other clock */
    int64_t next_ms;                /* from then until the next one */
    char by[IDENTITY_NAME_MAX + 1]; /* the edge that took the last one */
    bool paged;                     /* and somebody has accepted its page */
    struct standby_ack ack;         /* the newest */
    int64_t covered_wall_ms; /* an edge took one then, for all that fired there; 0: none has */
};

/* A row of the store; before the start. False: it cannot be read. */
bool standby_restore_record(struct edge *e, struct standby *s, const struct row_op *row,
                            struct now now);

bool standby_id_valid(struct str id);
/* For others: the text of the store, and how long ago it was. Read, its times are by our clock.
 * paged: with the pages, for global nodes. */
void standby_write(struct json_writer *w, const struct standby_incident *i, bool paged,
                   struct now now);
MUST_CHECK int standby_read(struct json_object *o, struct now now, struct standby_record *ret,
                            struct str *ret_title, struct err *err);
void standby_put(struct standby_incident *i, struct out *out);
/* Of this edge's doing: stored, and told to the others. */
void standby_changed(struct standby *s, struct standby_incident *i, struct out *out);
/* What another edge, or the store, says. False: it is no news. */
bool standby_merge(struct edge *e, struct standby *s, const struct standby_record *r,
                   struct str title, struct now now, struct out *out);
