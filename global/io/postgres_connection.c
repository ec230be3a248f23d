#include "global/io/postgres_connection.h"

#include "common/io/sys/clock_and_entropy.h"
#include "global/io/postgres_dsn.h"

#include <libpq-fe.h>
#include <poll.h>

#define CONNECT_S_MAX 3600

struct postgres_link {
    PGconn *conn;
    int stop_fd;
};

/* Sets `err` to a single-line version of the message. libpq's messages can span several lines and
 * end with a newline. */
static int set_error(int code, const char *text, struct err *err)
{
    struct buf b CLEARED = BUF_UP_TO(600);

    for (; *text != '\0'; text++) {
        if (*text != '\n' && *text != '\t')
            buf_add_char(&b, *text);
        else if (b.n > 0 && b.p[b.n - 1] != ' ')
            buf_add_char(&b, ' ');
    }
    return err_set(err, code, "PostgreSQL: " STR_FMT, STR_ARG(str_trim(buf_str(&b))));
}

static int await(struct postgres_link *l, short events, int64_t deadline_mono_ms, struct err *err)
{
    struct pollfd fds[] = {{.fd = PQsocket(l->conn), .events = events},
                           {.fd = l->stop_fd, .events = POLLIN}};
    int64_t left_ms = deadline_mono_ms - clock_mono_ms();
    int n = left_ms > 0 ? poll(fds, 2, (int)left_ms) : 0;

    if (fds[1].revents != 0)
        return err_set(err, -ECANCELED, "stopping");
    if (n == 0)
        return set_error(-ETIMEDOUT, "timed out waiting for a response", err);
    return 0; /* If poll was interrupted, the caller checks its condition and waits again. */
}

static int finish_connect(struct postgres_link *l, int64_t timeout_ms, struct err *err)
{
    int64_t deadline = clock_mono_ms() + timeout_ms;
    PostgresPollingStatusType s = PGRES_POLLING_WRITING;

    if (l->conn == NULL || PQstatus(l->conn) == CONNECTION_BAD)
        return set_error(-ENOTCONN, l->conn != NULL ? PQerrorMessage(l->conn) : "out of memory",
                         err);
    while (s != PGRES_POLLING_OK) {
        if (await(l, s == PGRES_POLLING_READING ? POLLIN : POLLOUT, deadline, err) < 0)
            return err->code;
        s = PQconnectPoll(l->conn);
        if (s == PGRES_POLLING_FAILED)
            return set_error(-ENOTCONN, PQerrorMessage(l->conn), err);
    }
    return PQsetnonblocking(l->conn, 1) == 0 ? 0 : set_error(-EIO, PQerrorMessage(l->conn), err);
}

/* Discards server notices such as "relation already exists", which are only useful in interactive
 * sessions. */
static void on_notice(void *arg UNUSED, const char *text UNUSED)
{
}

/* The servers listed in the connection string. */
struct servers {
    PQconninfoOption *all;
    size_t n;
    int64_t timeout_ms; /* Connection timeout per server. */
};

static size_t count_items(const char *list)
{
    size_t n = 1;

    for (; *list != '\0'; list++)
        n += *list == ',';
    return n;
}

static void read_servers(const char *dsn, struct servers *ret)
{
    uint64_t timeout_s = 0;

    ret->all = PQconninfoParse(dsn, NULL);
    ret->n = count_items(postgres_dsn_value(ret->all, "host"));
    if (ret->n == 1)
        ret->n = count_items(postgres_dsn_value(ret->all, "hostaddr"));
    ret->timeout_ms = POSTGRES_CONNECT_TIMEOUT_MS;
    if (str_to_u64(str_from(postgres_dsn_value(ret->all, "connect_timeout")), &timeout_s) &&
        timeout_s > 0 && timeout_s <= CONNECT_S_MAX)
        ret->timeout_ms = (int64_t)timeout_s * MS_PER_S;
}

/* Appends a comma-separated list, rotated left by `by` items. For example, "a,b,c" rotated by one
 * is "b,c,a". */
static void add_rotated(struct buf *b, const char *list, size_t by)
{
    const char *at = list, *comma;

    for (; by > 0 && (comma = strchr(at, ',')) != NULL; by--)
        at = comma + 1;
    buf_add_str(b, str_from(at));
    if (at > list)
        buf_add_fmt(b, ",%.*s", (int)(at - 1 - list), list);
}

/* Connects to the listed servers, starting with the server at index `first`. */
static int open_from(struct postgres_link *l, const char *dsn, const char *name,
                     const struct servers *s, size_t first, struct err *err)
{
    struct buf host CLEARED = BUF_EMPTY, hostaddr CLEARED = BUF_EMPTY, port CLEARED = BUF_EMPTY;
    const char *const keys[] = {"fallback_application_name", "dbname", "host", "hostaddr", "port",
                                "client_encoding",           NULL};
    const char *values[] = {name, dsn, NULL, NULL, NULL, "UTF8", NULL};

    if (first > 0) {
        add_rotated(&host, postgres_dsn_value(s->all, "host"), first);
        add_rotated(&hostaddr, postgres_dsn_value(s->all, "hostaddr"), first);
        add_rotated(&port, postgres_dsn_value(s->all, "port"), first);
        values[2] = host.p; /* libpq ignores empty values. */
        values[3] = hostaddr.p;
        values[4] = port.p;
    }
    PQfinish(l->conn);
    l->conn = PQconnectStartParams(keys, values, 1);
    return finish_connect(l, s->timeout_ms, err);
}

/* libpq tries the next server if one refuses the connection, but it waits forever for an
 * unresponsive server, because connect_timeout only applies to its blocking calls. This function
 * therefore moves on to the next server after a timeout. */
int postgres_link_open(const char *dsn, const char *name, int stop_fd, struct postgres_link **ret,
                       struct err *err)
{
    struct postgres_link *l = xcalloc(1, sizeof(*l));
    struct servers servers;
    int r = -ETIMEDOUT;

    l->stop_fd = stop_fd;
    read_servers(dsn, &servers);
    for (size_t i = 0; i < servers.n && r == -ETIMEDOUT; i++)
        r = open_from(l, dsn, name, &servers, i, err);
    PQconninfoFree(servers.all);
    if (r < 0) {
        postgres_link_close(l);
        return r;
    }
    (void)PQsetNoticeProcessor(l->conn, on_notice, NULL);
    *ret = l;
    return 0;
}

void postgres_link_close(struct postgres_link *l)
{
    if (l == NULL)
        return;
    PQfinish(l->conn);
    free(l);
}

bool postgres_link_is_open(const struct postgres_link *l)
{
    return l != NULL && PQstatus(l->conn) == CONNECTION_OK;
}

/* Converts a failed result into an error code and message. The message omits the statement and the
 * position in it, because they are internal to tocsin. */
static int result_error(const PGresult *r, struct err *err)
{
    const char *state = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    int code = -EIO;

    if (state != NULL && strcmp(state, "23505") == 0)
        code = -EEXIST;
    else if (state != NULL && (strncmp(state, "22", 2) == 0 || strncmp(state, "54", 2) == 0))
        code = -EBADMSG;
    return set_error(code, text != NULL ? text : PQresultErrorMessage(r), err);
}

static int flush(struct postgres_link *l, int64_t deadline, struct err *err)
{
    int left;

    while ((left = PQflush(l->conn)) == 1) {
        if (await(l, POLLIN | POLLOUT, deadline, err) < 0)
            return err->code;
        if (PQconsumeInput(l->conn) == 0)
            break;
    }
    return left == 0 ? 0 : set_error(-ENOTCONN, PQerrorMessage(l->conn), err);
}

/* Reads all results, because the connection accepts no new statement until then. Returns the first
 * error. */
static int read_results(struct postgres_link *l, int64_t deadline, struct buf *ret, struct err *err)
{
    PGresult *result;
    int r = 0;

    for (;;) {
        while (PQisBusy(l->conn)) {
            if (await(l, POLLIN, deadline, err) < 0)
                return err->code;
            if (PQconsumeInput(l->conn) == 0)
                return set_error(-ENOTCONN, PQerrorMessage(l->conn), err);
        }
        result = PQgetResult(l->conn);
        if (result == NULL)
            return r;
        switch (PQresultStatus(result)) {
        case PGRES_TUPLES_OK:
            if (ret != NULL && PQntuples(result) > 0 && PQnfields(result) > 0)
                buf_add_str(ret, str_from(PQgetvalue(result, 0, 0)));
            break;
        case PGRES_COMMAND_OK:
        case PGRES_EMPTY_QUERY:
            break;
        default:
            if (r == 0)
                r = result_error(result, err);
            break;
        }
        PQclear(result);
    }
}

int postgres_link_query(struct postgres_link *l, const char *sql, const char *const *params,
                        size_t params_n, struct buf *ret, struct err *err)
{
    int64_t deadline = clock_mono_ms() + POSTGRES_QUERY_TIMEOUT_MS;
    int sent = params_n > 0
                   ? PQsendQueryParams(l->conn, sql, (int)params_n, NULL, params, NULL, NULL, 0)
                   : PQsendQuery(l->conn, sql);
    int r =
        sent == 1 ? flush(l, deadline, err) : set_error(-ENOTCONN, PQerrorMessage(l->conn), err);

    if (r == 0)
        r = read_results(l, deadline, ret, err);
    if (r < 0 && r != -EEXIST && r != -EBADMSG) {
        PQfinish(l->conn); /* A response may still be pending, or a transaction may be open. */
        l->conn = NULL;
    }
    return r;
}

void postgres_link_add_location(const struct postgres_link *l, struct buf *b)
{
    buf_add_fmt(b, "%s %s", PQhost(l->conn), PQdb(l->conn));
}
