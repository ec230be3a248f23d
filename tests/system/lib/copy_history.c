/* Copies the history.db in a directory to PostgreSQL in the same way as tocsin-global. Tests use
 * this program to kill the copying process repeatedly.
 *
 *     copy_history DIRECTORY NODE DSN_FILE [RETENTION_S]
 *
 * For each newline on stdin, it prints its metrics followed by an empty line. It exits when stdin
 * is closed. */
#include "common/io/sys/log_writer.h"
#include "global/io/postgres_export.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    struct postgres_config config = {.dsn_file = str_from(argc > 3 ? argv[3] : "")};
    struct history_copy *copy;
    struct buf b CLEARED = BUF_EMPTY;
    uint64_t retention_s = 0;
    char c;

    if (argc < 4 || (argc > 4 && !str_to_u64(str_from(argv[4]), &retention_s)))
        return 2;
    (void)signal(SIGPIPE, SIG_IGN);
    config.retention_ms = (int64_t)retention_s * MS_PER_S;
    copy = history_copy_new(
        &(struct history_copy_options){.directory = argv[1], .node = argv[2], .config_file = ""});
    history_copy_configure(copy, &config);
    while (read(STDIN_FILENO, &c, 1) == 1) {
        buf_reset(&b);
        history_copy_metrics(copy, &b);
        buf_add_char(&b, '\n');
        (void)!write(STDOUT_FILENO, b.p, b.n);
    }
    history_copy_free(copy);
    log_out_flush();
    return 0;
}
