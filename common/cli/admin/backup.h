/* Backups of a daemon's data folder. A backup is a bundle (common/io/sys/tar_bundle.h) of
 *
 *     MANIFEST.json        what it is
 *     tocsin.db            the store, whole, in one file
 *     cluster-NODE.key     of a lone global node: what the edges keep for it was sealed with it
 *     history.db           what happened; may be missing
 *
 * docs/formats/backup.md has the fields. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/cli.h"
#include "common/io/store/high_water_mark.h"

#define BACKUP_MANIFEST "MANIFEST.json"
#define BACKUP_STORE "tocsin.db"
#define BACKUP_HISTORY "history.db"

struct backup_manifest {
    char program[32]; /* tocsin-edge or tocsin-global */
    char version[32], host[256];
    int64_t made_wall_ms;
    uint64_t rows, seq;
    uint8_t id[STORE_ID_BYTES]; /* of the database */
};

/* Makes one of the data folder, at `path`, which is replaced at the end, or not at all. */
MUST_CHECK int backup_make(const char *data, const char *path, bool with_history,
                           struct backup_manifest *ret, struct err *err);

/* Unpacks it into an empty folder and checks all of it. -EBADMSG when it is damaged, -ENOTSUP when
 * a newer program made it. */
MUST_CHECK int backup_open(const char *path, const char *folder, struct backup_manifest *ret,
                           struct err *err);

/* Of the store of that file, which is checked: the program whose rows these are, their number. */
MUST_CHECK int backup_examine(const char *file, struct backup_manifest *ret, struct err *err);

/* The files of a data folder that belong into a backup besides the databases. */
bool backup_is_key(const char *name);

/* The path itself, or in a folder the newest backup of that data folder of this host. */
MUST_CHECK int backup_find(const char *path, const char *data, struct buf *ret, struct err *err);

/* Checks all of it, and starts its daemon aside; says what came of it. An exit status. */
int backup_verify(const char *path, bool start);

/* Root has written there, and the daemon is to: its files belong to whom the folder does. */
void backup_give_to_owner(const char *data);

/* tocsinctl restore, tocsinctl downgrade, tocsinctl backup verify */
int cli_backup_restore(const struct cli_args *a);
int cli_downgrade(const struct cli_args *a);
int cli_backup_verify(const struct cli_args *a);
