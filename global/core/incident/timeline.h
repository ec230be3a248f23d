/* What happened to an incident, in order: one timeline at all nodes. Each node writes down what it
 * does and learns, and its mirrors of the incident carry that to the others (timeline_mirror.c).
 * Whoever asks is shown all of it together (timeline_view.c). */
#pragma once

#include "common/base/arena.h"
#include "common/base/json/json.h"
#include "common/base/json/json_view.h"

#define TIMELINE_MAX 400 /* entries kept of each node, and shown; old ones make room */
#define TIMELINE_TEXT_MAX 1024

struct global;
struct incident;
struct out;
struct row_op;

struct timeline_entry {
    uint64_t n;         /* of its row */
    int64_t order_ms;   /* when it happened, and after all that its node knew of by then */
    int64_t at_wall_ms; /* by the clock of whoever saw it */
    char *texts;        /* those of new_entry, each with its NUL */
};

struct timeline {
    struct timeline_entry *v; /* this node's own, by order */
    size_t n, cap;
    uint64_t next;     /* the number of the next one */
    int64_t order_ms;  /* the last that is known, of any node */
    uint64_t archived; /* `next` when the whole of it was mirrored last; 0: not by this process */
    bool archived_over;
    bool cut; /* the incident's mirror had no room for the newest ones */
};

/* "": there is none. */
struct new_entry {
    int64_t at_wall_ms; /* 0: now */
    struct str what, who, text;
    struct str id; /* by which it is known to people's programs */
    struct str as; /* the incident's id in a page, if that was another */
    /* What several nodes see, and write down under the same key, has happened once. */
    struct str key;
    struct str node; /* another one, which has forgotten it */
};

void incident_add_entry(struct global *g, struct incident *i, struct out *out, const char *what,
                        struct str who, struct str text);
/* What other nodes see as well. */
void incident_add_entry_once(struct global *g, struct incident *i, struct out *out,
                             const char *what, struct str who, struct str text, struct str key);
void incident_add_entry_of(struct global *g, struct incident *i, struct out *out,
                           const struct new_entry *entry);

struct new_entry timeline_read_entry(const struct timeline_entry *e); /* lends */
/* Has this node an entry of that id, or key? */
bool timeline_has(const struct incident *i, struct str id);
/* What people look for: how it began, what others did, how it ended. */
bool timeline_is_milestone(struct str what);

/* For the next ones: some old ones go. */
void timeline_make_room(struct incident *i, struct out *out);
/* At its place among the others. */
void timeline_add(struct global *g, struct incident *i, const struct new_entry *entry,
                  int64_t order_ms, struct out *out);
bool timeline_restore_row(const struct global *g, struct incident *i, const struct row_op *row,
                          struct arena *a);
void timeline_forget(struct global *g, struct incident *i, struct out *out); /* rows and mirrors */
void timeline_clear(struct timeline *t);
