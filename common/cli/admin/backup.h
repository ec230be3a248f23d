/* Creates, checks and restores backups of a daemon's data directory. A backup is a tar bundle
 * (common/io/sys/checksummed_tar.h) with these files:
 *
 *     MANIFEST.json        description of the backup
 *     tocsin.db            the complete database in a single file
 *     cluster-NODE.key     only for a global node without a cluster secret: the key that
 *                          seals the data that edges keep for that node
 *     history.db           the history (optional)
 *
 * The manifest fields are described in docs/formats/backup.md. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/command_framework.h"
#include "common/io/store/high_water_mark.h"

#define BACKUP_MANIFEST "MANIFEST.json"
#define BACKUP_STORE "tocsin.db"
#define BACKUP_HISTORY "history.db"
#define BACKUP_WORK_SUFFIX ".part" /* Of the directory in which a backup is assembled. */

struct backup_manifest {
    char program[32]; /* "tocsin-edge" or "tocsin-global". */
    char version[32], host[256];
    int64_t made_wall_ms;
    uint64_t rows, seq;
    uint8_t id[STORE_ID_BYTES]; /* ID of the database. */
};

/* Writes a backup of the data directory to `path`. An existing file is replaced atomically, and
 * only once the backup is complete. */
MUST_CHECK int backup_make(const char *data, const char *path, bool with_history,
                           struct backup_manifest *ret, struct err *err);

/* Unpacks the backup into an empty directory and checks its integrity. Returns -EBADMSG if it is
 * damaged, or -ENOTSUP if a newer version created it. */
MUST_CHECK int backup_open(const char *path, const char *directory, struct backup_manifest *ret,
                           struct err *err);

/* Checks the database file and fills in the manifest's program name, row count, sequence number and
 * ID. */
MUST_CHECK int backup_examine(const char *file, struct backup_manifest *ret, struct err *err);

/* Returns whether the name is that of a cluster key file. These are the only files besides the
 * databases that are backed up. */
bool backup_is_key(const char *name);
bool backup_file_exists(const char *directory, const char *name);

/* Appends the path of the backup to use. If `path` is a directory, this is the newest backup in it
 * of this host's data directory `data`. Otherwise it is `path` itself. */
MUST_CHECK int backup_find(const char *path, const char *data, const char **ret, struct err *err);

/* Checks the backup and, if `start` is set, starts its daemon on it in a sandbox. Prints the result
 * and returns an exit status. */
int backup_verify(const char *path, bool start);

/* Sets *ret_keep if the history in the data directory should stay in place. Otherwise the history
 * in `unpacked` should replace it, and any readable entries have been appended to that file. */
MUST_CHECK int backup_choose_history(const char *data, const char *unpacked, bool *ret_keep,
                                     struct err *err);

/* Entry points of "tocsinctl restore" and "tocsinctl backup verify". */
int cli_backup_restore(const struct cli_args *a);
int cli_backup_verify(const struct cli_args *a);
