#include "global/io/postgres_dsn.h"

#include "common/io/sys/files.h"

#include <libpq-fe.h>

const char *postgres_dsn_value(const PQconninfoOption *all, const char *keyword)
{
    for (; all != NULL && all->keyword != NULL; all++) {
        if (strcmp(all->keyword, keyword) == 0)
            return all->val != NULL ? all->val : "";
    }
    return "";
}

/* Validates a connection string. Discards libpq's error message, because it quotes parts of the
 * string and could reveal the password. */
static int validate_dsn(const char *dsn, struct err *err)
{
    char *message = NULL;
    PQconninfoOption *all = PQconninfoParse(dsn, &message);
    int r = 0;

    PQfreemem(message);
    if (all == NULL)
        return err_set(err, -EINVAL,
                       "invalid connection string; use \"host=… user=… password='…' dbname=…\" or "
                       "postgresql://USER:PASSWORD@HOST/DATABASE (in a URL, escape @, /, : and %% "
                       "in the password as %%40, %%2F, %%3A and %%25)");
    if (strchr(postgres_dsn_value(all, "host"), '@') != NULL)
        r = err_set(
            err, -EINVAL,
            "the host name contains \"@\"; if the password contains \"@\", escape it as %%40");
    PQconninfoFree(all);
    return r;
}

int postgres_dsn_read(const struct postgres_config *c, struct buf *ret, struct err *err)
{
    struct buf text CLEARED = BUF_UP_TO(POSTGRES_DSN_BYTES_MAX + 1);
    struct str dsn = c->dsn;

    if (c->dsn_file.n > 0) {
        char *path = xstrndup(c->dsn_file.p, c->dsn_file.n);
        int r = file_read_regular(path, POSTGRES_DSN_BYTES_MAX, &text, err);

        free(path);
        if (r < 0)
            return err_wrap(err, "history.postgres.dsn_file");
        dsn = str_trim(buf_str(&text));
    }
    buf_reset(ret);
    buf_add_str(ret, dsn);
    if (dsn.n == 0)
        return err_set(err, -EINVAL, "history.postgres: " STR_FMT " is empty",
                       STR_ARG(c->dsn_file));
    if (validate_dsn(ret->p, err) < 0)
        return c->dsn_file.n > 0
                   ? err_wrap(err, "history.postgres.dsn_file: " STR_FMT, STR_ARG(c->dsn_file))
                   : err_wrap(err, "history.postgres.dsn");
    return 0;
}

bool postgres_dsn_is_world_readable(const struct postgres_config *c, struct str dsn,
                                    const char *config_file)
{
    char *text = xstrndup(dsn.p, dsn.n), *file = xstrndup(c->dsn_file.p, c->dsn_file.n);
    PQconninfoOption *all = PQconninfoParse(text, NULL);
    bool ret = all != NULL && postgres_dsn_value(all, "password")[0] != '\0' &&
               file_is_public(file[0] != '\0' ? file : config_file);

    PQconninfoFree(all);
    free(file);
    free(text);
    return ret;
}
