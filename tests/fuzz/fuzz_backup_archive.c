/* Fuzzes the reader of backups. The input is opened as an archive, and is also used as the recipe
 * for an archive with valid checksums. Form feeds separate the parts of the recipe:
 *
 *     1. the manifest
 *     2. the rows of the database, as lines of a digit for the kind, a key, "=" and a value
 *     3. changes to the database file, before its SHA-256 checksum is computed
 *     4. the name of another file in the archive
 *     5. changes to the archive, after which the checksums of its tar headers are corrected
 *
 * A change has three bytes, a little-endian offset and the new value. */
#include "tests/fuzz/fuzz.h"

#include "common/base/hash.h"
#include "common/base/little_endian.h"
#include "common/cli/admin/backup.h"
#include "common/io/store/db.h"
#include "common/io/sys/checksummed_tar.h"
#include "common/io/sys/files.h"
#include "tests/lib/temp_dir.h"

#include <stdio.h>

#define FILE_BYTES_MAX MIB(64)
#define TAR_BLOCK 512
#define TAR_SUM_AT 148
#define TAR_MAGIC_AT 257

enum part { MANIFEST, ROWS, DATABASE_CHANGES, FILE_NAME, ARCHIVE_CHANGES, PARTS };

static void must(int rc)
{
    assert(rc >= 0);
}

static void change(struct buf *file, struct str changes)
{
    for (size_t i = 0; i + 3 <= changes.n; i += 3)
        file->p[get_le(changes.p + i, 2) % file->n] = changes.p[i + 2];
}

static void make_database(const char *directory, struct str rows, struct buf *ret)
{
    struct store_db db = {.file = cli_text("%s/made.db", directory), .synchronous_off = true};
    struct str line;
    struct err err;
    uint64_t seq = 0;

    must(store_db_open(&db, &err));
    must(store_db_begin(&db, &err));
    while (str_split(&rows, '\n', &line)) {
        size_t equals = str_find_char(line, '=');

        if (equals > 1 && equals <= ROW_KEY_MAX)
            must(store_db_apply(&db,
                                &(struct row_op){.kind = (uint32_t)line.p[0] & 0xf,
                                                 .key = str_sub(line, 1, equals),
                                                 .value = str_sub(line, equals + 1, line.n)},
                                ++seq, &err));
    }
    must(store_db_commit(&db, seq, &err));
    must(store_db_checkpoint(&db, true, &err));
    store_db_close(&db);
    must(file_read(db.file, FILE_BYTES_MAX, ret, &err));
}

static void make_archive(const char *directory, const struct str *parts, struct buf *ret)
{
    const char *path = cli_text("%s/made.tar", directory);
    struct buf database CLEARED = BUF_EMPTY;
    struct bundle *b;
    struct err err;

    make_database(directory, parts[ROWS], &database);
    change(&database, parts[DATABASE_CHANGES]);
    must(bundle_new(path, &b, &err));
    must(bundle_add_text(b, BACKUP_MANIFEST, parts[MANIFEST], &err));
    must(bundle_add_text(b, BACKUP_STORE, buf_str(&database), &err));
    (void)!bundle_add_text(b, cli_text(STR_FMT, STR_ARG(parts[FILE_NAME])), STR("key"), &err);
    must(bundle_finish(b, &err));
    bundle_free(b);
    must(file_read(path, FILE_BYTES_MAX, ret, &err));
}

static void correct_headers(struct buf *archive)
{
    for (char *h = archive->p; h + TAR_BLOCK <= archive->p + archive->n; h += TAR_BLOCK) {
        unsigned sum = 0;

        if (memcmp(h + TAR_MAGIC_AT, "ustar", 5) != 0)
            continue;
        memset(h + TAR_SUM_AT, ' ', 8);
        for (size_t i = 0; i < TAR_BLOCK; i++)
            sum += (unsigned char)h[i];
        (void)snprintf(h + TAR_SUM_AT, 7, "%06o", sum);
    }
}

static int open_archive(const char *directory, const char *name, struct str archive)
{
    const char *path = cli_text("%s/%s.tar", directory, name);
    const char *to = cli_text("%s/%s", directory, name);
    struct backup_manifest m;
    struct err err = {0};
    int rc;

    must(file_write_atomic(path, archive, 0600, &err));
    must(dir_make(to, 0700, &err));
    rc = backup_open(path, to, &m, &err);
    if (rc == 0) /* "tocsinctl backup verify" starts the program of this name. */
        assert(strcmp(m.program, "tocsin-edge") == 0 || strcmp(m.program, "tocsin-global") == 0);
    else
        assert(rc < 0 && err.text[0] != '\0');
    return rc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = fuzz_text(data, size), parts[PARTS];
    struct buf archive CLEARED = BUF_EMPTY;
    char *directory = temp_dir_new();

    (void)open_archive(directory, "input", rest);
    for (size_t i = 0; i < PARTS; i++) {
        if (!str_split(&rest, '\f', &parts[i]))
            parts[i] = STR_EMPTY;
    }
    make_archive(directory, parts, &archive);
    change(&archive, parts[ARCHIVE_CHANGES]);
    correct_headers(&archive);
    if (open_archive(directory, "valid", buf_str(&archive)) == 0) {
        size_t at = str_hash(fuzz_text(data, size)) % archive.n;

        assert(open_archive(directory, "truncated", str_sub(buf_str(&archive), 0, at)) < 0);
        archive.p[at] ^= 1;
        assert(open_archive(directory, "damaged", buf_str(&archive)) < 0);
    }
    temp_dir_remove(directory);
    arena_reset(cli_arena());
    return 0;
}
