/* Reports this node's failed deliveries. If a provider rejects the credentials that all users of an
 * integration share, that is one problem, and a delivery to any of those users proves its repair.
 */
#pragma once

struct findings;
struct global;
struct out;

/* Deletes the failures whose credentials have worked since. */
void failed_deliveries_drop_repaired(const struct global *g, struct out *out);
/* `node` is a name such as "global node g1". */
void failed_deliveries_findings(const struct global *g, const char *node, struct findings *f);
