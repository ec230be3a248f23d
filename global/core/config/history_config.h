/* `history`: where the memory of what happened goes besides this node's own file. */
#pragma once

#include "common/core/schema/schema.h"

struct postgres_config {
    struct str dsn, dsn_file; /* one of them, or neither: nothing goes there */
    int64_t retention_ms;     /* 0: for ever */
    int line;
};

struct history_config {
    struct postgres_config postgres;
};
extern const struct config_section history_section;

static inline bool postgres_wanted(const struct postgres_config *c)
{
    return c->dsn.n > 0 || c->dsn_file.n > 0;
}
