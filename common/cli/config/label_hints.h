/* Labels that are hardly what was meant: characters that nobody sees, and names and values that are
 * one letter from those that the configuration speaks of. */
#pragma once

#include "common/cli/lib/am_client.h"
#include "common/core/config/am_config.h"
#include "common/core/model/labels.h"

/* Each appends a line for every doubt. */
void label_hints_odd(struct buf *b, struct labels l);
void label_hints_near(struct buf *b, const struct am_config *c, struct labels l);

/* am_connect with --version-check, whose answer has the configuration, too: warns of near ones, and
 * of an alertname that looks like a label. */
MUST_CHECK int label_hints_connect(const struct cli_args *a, struct am *am, struct labels l,
                                   struct err *err);
void label_hints_warn(const struct buf *b); /* each line */
/* Of filters that have found nothing: what was read otherwise than it was probably meant. */
void label_hints_filters(const struct am *am, const char *const *filters, size_t n);
