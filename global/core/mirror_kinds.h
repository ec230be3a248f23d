/* Lists the kinds of mirrors (replication/mirror_kind.h). The table is constant. It is at the top
 * level of global/core because its entries refer to modules in every layer. */
#pragma once

struct mirror_kind;

/* The list is terminated by NULL. */
extern const struct mirror_kind *const mirror_kinds[];
