/* Owns the table of matcher sets that are sent to the edges for each global silence. An edge
 * creates an ordinary silence, called a copy, from each set (see team_scope_matchers.h). When the
 * sets change, the table also keeps the IDs of the obsolete copies, so that the edges can expire
 * them. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/mute/silence.h"

/* Maximum number of current and obsolete matcher sets per silence. */
#define EDGE_MATCHERS_SETS_MAX 128
#define EDGE_MATCHERS_BYTES_MAX KIB(24)

struct global_config;
struct edge_matchers_entry;

struct edge_matchers {
    struct edge_matchers_entry *by_id;
};

/* Recomputes the silence's matcher sets from the configuration `c`. Returns false if they are
 * unchanged. */
bool edge_matchers_compile(struct edge_matchers *t, const struct global_config *c,
                           const struct silence *s);
/* Returns whether the edges' copies prove that the silence covers no more teams under `c` than when
 * it was last compiled. This is the case if the copies are not restricted to any teams, or if `c`
 * produces the same copies. It is also assumed if the sets exceed the limits both then and under
 * `c`. */
bool edge_matchers_confirm_teams(const struct edge_matchers *t, const struct global_config *c,
                                 const struct silence *s, struct arena *a);
/* Returns whether the edges silence the same alerts as this node. They do not if the matcher sets
 * exceeded a limit, because no sets are sent then. */
bool edge_matchers_complete(const struct edge_matchers *t, struct str id);
void edge_matchers_write(const struct edge_matchers *t, struct str id, struct json_writer *w);
void edge_matchers_read(struct edge_matchers *t, struct str id, struct str body);
void edge_matchers_drop(struct edge_matchers *t, struct str id);
void edge_matchers_clear(struct edge_matchers *t);
