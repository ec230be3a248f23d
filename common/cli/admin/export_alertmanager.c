/* Implements "tocsinctl export-alertmanager". It writes the silences and the notification log of a
 * stopped edge in Alertmanager's file formats, for migrating back to Alertmanager. */
#include "common/base/vec.h"
#include "common/cli/lib/command_framework.h"
#include "common/core/mute/silence_row.h"
#include "common/io/store/store.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "edge/core/alerts/am_records.h"
#include "edge/core/node/rows.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* The default retention of tocsin and Alertmanager. Each stored entry has its own expiry time. */
#define RETENTION_MS (5 * MS_PER_DAY)
#define FILE_BYTES_MAX MIB(1024)

struct export
{
    struct now now;
    struct nflog *nflog;
    struct buf silences, entries;
    size_t silences_n, entries_n, skipped_n;
};

static void add_silence(struct export *x, struct str value)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct silence s;
    struct err err;

    if (silence_row_parse(value, a, &s, &err) < 0) {
        cli_warn("skipping a silence that cannot be read: %s", err.text);
    } else if (s.expires_wall_ms > x->now.wall_ms && !edge_record_is_portable(&s)) {
        cli_warn(
            "skipping silence " STR_FMT " (\"" STR_FMT
            "\"): it has several alternative sets of matchers, which Alertmanager does not support",
            STR_ARG(s.id), STR_ARG(s.comment));
        x->skipped_n++;
    } else if (s.expires_wall_ms > x->now.wall_ms) {
        edge_record_add_silence(&x->silences, &s);
        x->silences_n++;
    }
}

static void on_row(uint32_t kind, struct str key UNUSED, struct str value, void *arg)
{
    struct export *x = arg;
    struct err err;

    if (kind == EDGE_ROW_SILENCE)
        add_silence(x, value);
    else if (kind == EDGE_ROW_NFLOG && nflog_restore(x->nflog, value, x->now, &err) < 0)
        cli_warn("skipping a notification log entry that cannot be read: %s", err.text);
}

static void on_entry(struct str key, const struct nflog_entry *entry, void *arg)
{
    struct export *x = arg;
    size_t before = x->entries.n;

    if (entry->at_wall_ms == 0 || entry->expires_mono_ms <= x->now.mono_ms)
        return; /* Skip entries that were never sent or have expired. */
    edge_record_add_entry(&x->entries, key, entry);
    x->entries_n += x->entries.n > before;
}

static int read_store(struct export *x, const char *directory, struct err *err)
{
    struct store_options options = {.path = directory};
    struct store_opening opening;
    struct store *store = NULL;
    const char *path = cli_text("%s/tocsin.db", directory);
    int rc;

    if (strlen(path) >= STORE_PATH_MAX)
        return err_set(err, -ENAMETOOLONG, "the path of the edge's data directory is too long");
    if (access(path, F_OK) < 0)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    rc = store_open(&store, &options, &opening, err);
    if (rc < 0)
        return rc;
    rc = store_load(store, &opening, 0, on_row, x, err);
    (void)store_close(store);
    nflog_each(x->nflog, on_entry, x);
    return rc;
}

static int write_file(const char *directory, const char *name, const struct buf *b, struct err *err)
{
    const char *path = cli_text("%s/%s", directory, name);

    if (b->overflow)
        return err_set(err, -EFBIG,
                       "cannot write the %s file: it would exceed the maximum size of 1 GiB", name);
    if (strlen(path) >= STORE_PATH_MAX)
        return err_set(err, -ENAMETOOLONG,
                       "the path of the Alertmanager data directory is too long");
    return file_write_atomic(path, buf_str(b), 0644, err);
}

static int run(const struct cli_args *a)
{
    struct export x = {.now = clock_now(), .nflog = nflog_new(EDGE_ROW_NFLOG, RETENTION_MS, 0)};
    struct err err;
    int rc;

    buf_init(&x.silences, FILE_BYTES_MAX);
    buf_init(&x.entries, FILE_BYTES_MAX);
    rc = read_store(&x, a->args[0], &err);
    if (rc == 0)
        rc = write_file(a->args[1], "silences", &x.silences, &err);
    if (rc == 0)
        rc = write_file(a->args[1], "nflog", &x.entries, &err);
    if (rc == 0)
        printf("exported %zu silences and %zu notification log entries\n", x.silences_n,
               x.entries_n);
    buf_clear(&x.silences);
    buf_clear(&x.entries);
    nflog_free(x.nflog);
    return rc < 0 ? cli_fail("%s", err.text) : x.skipped_n > 0;
}

static const struct cli_command commands[] = {
    {
        .name = "export-alertmanager",
        .args = "EDGE_DIR ALERTMANAGER_DIR",
        .summary = "Export an edge's silences and notification log to Alertmanager",
        .text = "Writes an edge's silences and notification log in Alertmanager's file\n"
                "formats, so that you can switch back to Alertmanager. Stop both the edge and\n"
                "Alertmanager first.\n\n"
                "EDGE_DIR is the edge's --storage.path, and ALERTMANAGER_DIR is\n"
                "Alertmanager's --storage.path. The files \"silences\" and \"nflog\" in\n"
                "ALERTMANAGER_DIR are overwritten.\n\n"
                "Alertmanager does not support silences with several alternative sets of\n"
                "matchers. The command skips such silences and exits with status 1.\n\n"
                "Example:\n"
                "  tocsinctl export-alertmanager /var/lib/tocsin-edge /var/lib/alertmanager",
        .run = run,
    },
};

const struct cli_table cli_export = {.commands = commands, .n = ARRAY_SIZE(commands)};
