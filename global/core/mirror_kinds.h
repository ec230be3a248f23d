/* Lists the kinds of mirrors (replication/mirror_kind.h). The table is constant. It lives at the
 * top of global/core because its rows refer to modules in every layer. */
#pragma once

struct mirror_kind;

/* Terminated by NULL. */
extern const struct mirror_kind *const mirror_kinds[];
