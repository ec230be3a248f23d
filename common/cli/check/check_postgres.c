#include "common/cli/check/check_postgres.h"

#include "global/io/postgres_dsn.h"

bool check_postgres(const struct postgres_config *c, const char *config_file,
                    struct error_list *warnings, struct err *err)
{
    struct buf dsn CLEARED = BUF_EMPTY;

    if (postgres_dsn_read(c, &dsn, err) < 0) {
        if (err->code == -EINVAL)
            return false;
        /* Only a warning, because the DSN file may exist only on the node. */
        error_list_add(warnings, c->line, "%s", err->text);
    } else if (postgres_dsn_is_world_readable(c, buf_str(&dsn), config_file)) {
        error_list_add(
            warnings, c->line,
            "the PostgreSQL password is in a file that every user on this machine can read%s",
            c->dsn_file.n > 0
                ? ""
                : "; move the connection string to a protected file and set dsn_file");
    }
    return true;
}
