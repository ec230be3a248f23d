#include "global/io/postgres_schema.h"

#define VERSION 4 /* Increment whenever a statement in postgres_schema.sql changes. */

/* ccache notices a change to an embedded file only because this comment mentions __TIME__. */
static const unsigned char schema_sql[] = {
#embed "postgres_schema.sql" suffix(, )
    0};

static int query_version(struct postgres_link *l, uint64_t *ret, struct err *err)
{
    struct buf b CLEARED = BUF_EMPTY;
    int r = postgres_link_query(
        l,
        "SELECT coalesce(substring(obj_description(to_regclass('tocsin.blocks'), 'pg_class') "
        "FROM 'version ([0-9]+)')::int, 0)",
        NULL, 0, &b, err);

    *ret = 0;
    if (r == 0 && !str_to_u64(buf_str(&b), ret))
        r = err_set(err, -EIO, "PostgreSQL: the \"tocsin\" schema has an unrecognized version");
    return r;
}

/* Records the schema version as a comment on a table, because the schema may belong to the database
 * administrator. */
static int set_version(struct postgres_link *l, struct err *err)
{
    struct buf sql CLEARED = BUF_EMPTY;

    buf_add_fmt(&sql, "COMMENT ON TABLE tocsin.blocks IS 'tocsin''s history, version %d'", VERSION);
    return postgres_link_query(l, sql.p, NULL, 0, NULL, err);
}

static int upgrade_schema(struct postgres_link *l, struct err *err)
{
    uint64_t version;
    int r = postgres_link_query(l, "BEGIN; SELECT pg_advisory_xact_lock(hashtext('tocsin'))", NULL,
                                0, NULL, err);

    if (r == 0)
        r = query_version(l, &version, err);
    if (r == 0 && version < VERSION) { /* Another node may have upgraded it in the meantime. */
        r = postgres_link_query(l, (const char *)schema_sql, NULL, 0, NULL, err);
        if (r == 0)
            r = set_version(l, err);
    }
    return r == 0 ? postgres_link_query(l, "COMMIT", NULL, 0, NULL, err) : r;
}

int postgres_schema_ensure(struct postgres_link *l, struct err *err)
{
    uint64_t version;
    int r = query_version(l, &version, err);

    if (r == 0 && version < VERSION)
        r = upgrade_schema(l, err);
    return r < 0 ? err_wrap(err, "cannot set up the tables") : 0;
}
