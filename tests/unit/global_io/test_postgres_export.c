/* Tests that the thread that copies the history to PostgreSQL picks up a new configuration. */
#include "common/io/sys/clock_and_entropy.h"
#include "global/io/postgres_export.h"

#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Limit on the connections that a reconfiguration may abort before they send data. */
#define ABORTED_MAX 20

struct world {
    char *folder;
    int listener;
    struct history_copy *copy;
};

static void setup(struct world *w)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};

    w->folder = temp_dir_new();
    (void)snprintf(at.sun_path, sizeof(at.sun_path), "%s/.s.PGSQL.5432", w->folder);
    w->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(w->listener, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(w->listener, 100), 0);
    w->copy = history_copy_new(&(struct history_copy_options){
        .directory = w->folder, .node = "g1", .config_file = w->folder});
}

static void teardown(struct world *w)
{
    history_copy_free(w->copy);
    (void)close(w->listener);
    temp_dir_remove(w->folder);
}

static void configure(struct world *w, const char *database)
{
    char dsn[300];

    (void)snprintf(dsn, sizeof(dsn), "host=%s user=tocsin dbname=%s", w->folder, database);
    history_copy_configure(w->copy, &(struct postgres_config){.dsn = str_from(dsn)});
}

/* Accepts the next connection and closes it. Returns whether the client asked for this database. */
static bool next_client_requests(struct world *w, const char *database)
{
    int fd = accept(w->listener, NULL, NULL);
    char startup[1000];
    ssize_t n;

    assert_true(fd >= 0);
    n = read(fd, startup, sizeof(startup));
    (void)close(fd);
    return n > 0 && memmem(startup, (size_t)n, database, strlen(database)) != NULL;
}

/* The linker option --wrap redirects all of tocsin's write calls to __wrap_write. */
/* NOLINTBEGIN(*-reserved-identifier,cert-dcl*,*-identifier-naming): named by the linker */
ssize_t __real_write(int fd, const void *data, size_t n);
ssize_t __wrap_write(int fd, const void *data, size_t n);
/* NOLINTEND(*-reserved-identifier,cert-dcl*,*-identifier-naming) */

/* If set, the next wake-up is delayed until the thread has seen the new configuration by itself.
 * The variable is thread-local, because that thread also calls write when it logs an error. */
static _Thread_local struct world *delayed_wake;

ssize_t __wrap_write(int fd, const void *data, size_t n)
{
    struct world *w = delayed_wake;

    delayed_wake = NULL;
    while (w != NULL && !next_client_requests(w, "second"))
        ;
    return __real_write(fd, data, n);
}

static void late_wakeup_does_not_abort_connections_forever(void **state)
{
    struct world w;
    unsigned aborted = 0;

    (void)state;
    setup(&w);
    configure(&w, "first");
    assert_true(next_client_requests(&w, "first"));
    delayed_wake = &w;
    configure(&w, "second");
    assert_null(delayed_wake);
    while (!next_client_requests(&w, "second"))
        assert_true(++aborted < ABORTED_MAX);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_wakeup_does_not_abort_connections_forever),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
