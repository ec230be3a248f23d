#include "global/core/config/history_config.h"

#define KEYS_OF struct postgres_config
static const struct config_field postgres_fields[] = {
    KEY(dsn, SECRET,
        "libpq's connection string: `host=db user=tocsin dbname=tocsin sslmode=verify-full`, or "
        "`postgresql://…`. Here or in `dsn_file`."),
    KEY(dsn_file, PATH,
        "The same from a file, which is read again when it changes; relative to this file's "
        "folder.",
        .excludes_previous = true, .required_or_previous = true),
    KEY_AT(retention, retention_ms, DURATION,
           "Months that ended longer ago are removed there. Without it nothing is.",
           .max = 36500 * MS_PER_DAY),
};
static const struct config_section postgres_section = {
    "history.postgres", KEYS(postgres_fields), .line = offsetof(struct postgres_config, line)};
#undef KEYS_OF

#define KEYS_OF struct history_config
static const struct config_field fields[] = {
    KEY(postgres, SECTION, "A database that all nodes write to, for SQL and Grafana.",
        .section = &postgres_section),
};
const struct config_section history_section = {"history", KEYS(fields)};
