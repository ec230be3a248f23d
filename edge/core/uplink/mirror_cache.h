/* Mirrors: registers (incident, origin) that the edge carries between global nodes. It keeps the
 * newest of each by (epoch, ver), durably, and remembers which node has receipted it. It cannot
 * read more of one than its state: the MAC is the globals' own. One whose incident was resolved
 * EDGE_MIRROR_KEPT_MS ago goes when every node has it. Bounded: past EDGE_MIRRORS_MAX what is over
 * goes, and nothing else before EDGE_MIRRORS_OPEN_MAX; it is counted. What is acknowledged is told
 * first, and goes last. Pure. */
#pragma once

#include "common/core/engine/engine.h"

#define EDGE_MIRRORS_MAX 10000
#define EDGE_MIRRORS_OPEN_MAX 200000 /* some 600 bytes each */
#define EDGE_MIRROR_BODY_MAX KIB(64)
#define EDGE_MIRROR_KEPT_MS (30 * MS_PER_DAY)
#define EDGE_MIRRORS_NODES_MAX 16
#define EDGE_MIRRORS_JOURNAL_MAX 500 /* registers in one journal request */

struct edge_mirrors;
struct json_view;

struct edge_mirrors *edge_mirrors_new(void);
void edge_mirrors_free(struct edge_mirrors *m);
void edge_mirrors_restore(struct edge_mirrors *m, const struct row_op *row, struct now now);
/* Renumbers the nodes: receipts of a name that stays are kept. */
void edge_mirrors_set_nodes(struct edge_mirrors *m, const struct str *names, size_t n);

/* Takes the registers of a directives answer of node `from` (which has them all). Returns how many
 * were news; malformed ones are skipped and counted. */
size_t edge_mirrors_take(struct edge_mirrors *m, const struct json_view *list, size_t from,
                         struct now now, struct out *out);

/* Some register has no receipt of it. */
bool edge_mirrors_lacking(const struct edge_mirrors *m, size_t node);
/* So it is with what the node once said itself: its store is an older one, or new, or this edge has
 * just started. What it says is not to be taken for newer before it has that. */
bool edge_mirrors_lacking_own(const struct edge_mirrors *m, size_t node);
/* Writes `[…]` of registers that node lacks, n_max and about bytes_max bytes at most; remembers
 * them as under way. Returns how many. */
size_t edge_mirrors_write_journal(struct edge_mirrors *m, size_t node, size_t n_max,
                                  size_t bytes_max, struct buf *b);
/* The fate of what was under way to node: receipted when `ok`. */
void edge_mirrors_journal_done(struct edge_mirrors *m, size_t node, bool ok);

/* Forgets what has been over for long; looks once an hour. */
void edge_mirrors_expire(struct edge_mirrors *m, struct now now, struct out *out);

/* The node has lost its store, or may have: nothing counts as receipted by it any more. only_open:
 * but for what is over. */
void edge_mirrors_forget_receipts(struct edge_mirrors *m, size_t node, bool only_open);

/* body with the fields of the hint that came with it, taken_mono_ms when that was. */
typedef void on_edge_mirror(struct str incident, struct str body, int64_t taken_mono_ms, void *arg);
/* Those taken since. */
void edge_mirrors_each(const struct edge_mirrors *m, int64_t since_mono_ms, on_edge_mirror *fn,
                       void *arg);
void edge_mirrors_put_all(const struct edge_mirrors *m, struct out *out);

struct edge_mirrors_stats {
    size_t registers;
    uint64_t taken, refused, dropped;
};

struct edge_mirrors_stats edge_mirrors_stats(const struct edge_mirrors *m);
uint64_t edge_mirrors_digest(const struct edge_mirrors *m);
