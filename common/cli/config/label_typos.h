/* Warns about labels that are probably typos. It looks for invisible characters, and for names and
 * values that differ by one letter from those in the configuration. */
#pragma once

#include "common/cli/lib/am_client.h"
#include "common/core/config/am_config.h"
#include "common/core/model/labels.h"

/* These functions append one warning line per finding. label_hints_add_suspicious looks for
 * invisible characters, stray white space and quotes. label_hints_add_typos looks for near misses
 * of the configuration's labels. */
void label_hints_add_suspicious(struct buf *b, struct labels l);
void label_hints_add_typos(struct buf *b, const struct am_config *c, struct labels l);

/* Connects like am_connect and warns if the alertname looks like a mistyped label. With
 * --version-check, the status response also contains the server's configuration, so this also warns
 * about near misses of its labels. */
MUST_CHECK int label_hints_connect(const struct cli_args *a, struct am *am, struct labels l,
                                   struct err *err);
void label_hints_warn(const struct buf *b); /* Prints each line of `b` as a warning. */
/* If the matcher was probably meant differently than it was parsed, appends a hint and returns
 * true. */
bool label_hints_add_syntax(struct buf *b, const struct matcher *m);
/* Warns about filters that were probably parsed differently than intended. Call it when a query
 * returns no results. */
void label_hints_filters(const struct am *am, const char *const *filters, size_t n);
