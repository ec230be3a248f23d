/* An incident's list of acknowledgements. These functions only maintain the list;
 * lifecycle/acknowledge.h and paging/ack_revoke.h apply the effects. */
#pragma once

#include "common/base/str.h"

struct ack;
struct global;
struct incident;

struct ack *ack_find(struct incident *i, struct str id);
struct ack *ack_add(const struct global *g, struct incident *i, struct str id, struct str user,
                    int64_t at_wall_ms); /* NULL: no room, or no id */
void ack_clear(struct ack *a);
/* Which was given first, as all nodes have it. */
int ack_cmp(int64_t at_wall_ms, struct str id, const struct ack *b);
/* What people say, as it is kept and sent; the old text goes. */
void comment_set(char **to, struct str comment);
