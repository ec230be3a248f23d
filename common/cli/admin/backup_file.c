/* Writes and unpacks backup files. The format is described in backup.h. */
#include "common/cli/admin/backup.h"

#include "common/base/json/json_fields.h"
#include "common/cli/lib/temp_directory.h"
#include "common/io/history/db.h"
#include "common/io/store/online_copy.h"
#include "common/io/sys/checksummed_tar.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "global/core/cluster/node/rows.h"

#include <dirent.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#define MANIFEST_BYTES_MAX KIB(64)

static const struct json_field fields[] = {
    JSON_FIELD(struct backup_manifest, "program", program),
    JSON_FIELD(struct backup_manifest, "version", version),
    JSON_FIELD(struct backup_manifest, "host", host),
    JSON_FIELD(struct backup_manifest, "made_ms", made_wall_ms),
    JSON_FIELD(struct backup_manifest, "rows", rows),
    JSON_FIELD(struct backup_manifest, "seq", seq),
};

/* ---- Identifying the daemon that owns a database ---- */

/* Detects a global node's database by the "node" row that it writes at its first start. An edge's
 * rows of the same kind have hashes as keys, so they never match. */
static void detect_global_node(const struct store_db_row *row, void *arg)
{
    bool *global = arg;

    if (row->kind == GLOBAL_ROW_META && str_eq_c(row->key, "node"))
        *global = true;
}

int backup_examine(const char *file, struct backup_manifest *ret, struct err *err)
{
    struct store_contents contents;
    bool global = false;
    int rc = store_examine(file, &contents, detect_global_node, &global, err);

    if (rc < 0)
        return rc;
    (void)snprintf(ret->program, sizeof(ret->program), "%s",
                   global ? "tocsin-global" : "tocsin-edge");
    ret->rows = contents.rows;
    ret->seq = contents.seq;
    memcpy(ret->id, contents.id, sizeof(ret->id));
    return 0;
}

bool backup_is_key(const char *name)
{
    struct str s = str_from(name);

    return str_starts(s, STR("cluster-")) && str_ends(s, STR(".key"));
}

/* ---- Creating a backup ---- */

struct backup_writer {
    const char *data, *work;
    bool with_history;
    struct bundle *bundle;
    struct backup_manifest manifest;
};

static int add_manifest(struct backup_writer *m, struct err *err)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    (void)snprintf(m->manifest.version, sizeof(m->manifest.version), "%s", TOCSIN_VERSION);
    (void)gethostname(m->manifest.host, sizeof(m->manifest.host) - 1);
    json_open_object(&w);
    json_put_u64(&w, "v", 1);
    JSON_PUT_FIELDS(&w, fields, &m->manifest);
    json_close_object(&w);
    buf_add_char(&b, '\n');
    return bundle_add_text(m->bundle, BACKUP_MANIFEST, buf_str(&b), err);
}

static int add_keys(struct backup_writer *m, struct err *err)
{
    DIR *dir = opendir(m->data);
    const struct dirent *e;
    int rc = 0;

    if (dir == NULL)
        return err_set(err, -errno, "%s: %s", m->data, strerror(errno));
    while (rc == 0 && (e = readdir(dir)) != NULL) {
        if (backup_is_key(e->d_name))
            rc = bundle_add_file(m->bundle, e->d_name, cli_text("%s/%s", m->data, e->d_name), err);
    }
    (void)closedir(dir);
    return rc;
}

/* Adds the history database. A failure to copy it is only a warning, because nothing depends on the
 * history and a backup without it is still useful. */
static int add_history(struct backup_writer *m, struct err *err)
{
    const char *path = cli_text("%s/" BACKUP_HISTORY, m->work);
    struct err why;
    int rc;

    rc = history_file_copy(m->data, path, &why);
    if (rc == -ENOENT)
        return 0;
    if (rc < 0) {
        cli_warn("cannot copy the history database, so the backup does not include it: %s",
                 why.text);
        return 0;
    }
    return bundle_add_file(m->bundle, BACKUP_HISTORY, path, err);
}

static int write_bundle(struct backup_writer *m, struct err *err)
{
    const char *store = cli_text("%s/" BACKUP_STORE, m->work);
    int rc;

    /* The backup contains everything committed before this time. */
    m->manifest.made_wall_ms = clock_wall_ms();
    rc = store_copy(m->data, store, err);
    if (rc == 0)
        rc = backup_examine(store, &m->manifest, err);
    if (rc == 0)
        rc = add_manifest(m, err);
    if (rc == 0)
        rc = bundle_add_file(m->bundle, BACKUP_STORE, store, err);
    if (rc == 0)
        rc = add_keys(m, err);
    if (rc == 0 && m->with_history)
        rc = add_history(m, err);
    return rc == 0 ? bundle_finish(m->bundle, err) : rc;
}

static int put_in_place(const char *from, const char *path, struct err *err)
{
    if (rename(from, path) < 0)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    return dir_sync(dirname(unconst(cli_text("%s", path))), err);
}

int backup_make(const char *data, const char *path, bool with_history, struct backup_manifest *ret,
                struct err *err)
{
    const char *work = cli_text("%s" BACKUP_WORK_SUFFIX, path), *part = cli_text("%s/backup", work);
    struct backup_writer m = {.data = data, .work = work, .with_history = with_history};
    struct temp_directory directory;
    int rc = temp_directory_open(&directory, work, err);

    if (rc < 0)
        return rc;
    rc = bundle_new(part, &m.bundle, err);
    if (rc == 0)
        rc = write_bundle(&m, err);
    if (rc == 0)
        rc = put_in_place(part, path, err);
    bundle_free(m.bundle);
    temp_directory_close(&directory);
    if (rc == 0)
        *ret = m.manifest;
    return rc;
}

/* ---- Opening a backup ---- */

static int read_manifest(const char *directory, struct backup_manifest *ret, struct err *err)
{
    struct buf text CLEARED = BUF_UP_TO(MANIFEST_BYTES_MAX + 1);
    struct json_object *o = NULL;
    uint64_t v = 0;
    int rc;

    rc = file_read(cli_text("%s/" BACKUP_MANIFEST, directory), MANIFEST_BYTES_MAX, &text, err);
    if (rc < 0)
        return err_set(err, -EBADMSG, "not a valid backup: %s is missing or unreadable",
                       BACKUP_MANIFEST);
    rc = json_parse_object(buf_str(&text), &o, err);
    if (rc == 0)
        rc = JSON_GET(o, err, INTO("v", &v));
    if (rc == 0 && v != 1)
        rc = err_set(err, -ENOTSUP,
                     "the backup was created by a newer tocsinctl (format %llu, but this version "
                     "supports only format 1)",
                     (unsigned long long)v);
    if (rc == 0)
        rc = JSON_GET_FIELDS(o, fields, ret, err);
    json_object_put(o);
    return rc;
}

int backup_open(const char *path, const char *directory, struct backup_manifest *ret,
                struct err *err)
{
    struct backup_manifest declared = {0}, found = {0};
    int rc = bundle_unpack(path, directory, err);

    if (rc < 0)
        return rc; /* The error already names the file. */
    rc = read_manifest(directory, &declared, err);
    if (rc == 0)
        rc = backup_examine(cli_text("%s/" BACKUP_STORE, directory), &found, err);
    if (rc == 0 && (strcmp(declared.program, found.program) != 0 || declared.rows != found.rows ||
                    declared.seq != found.seq))
        rc = err_set(err, -EBADMSG, "the database in the backup does not match the backup's %s",
                     BACKUP_MANIFEST);
    if (rc < 0)
        return err_wrap(err, "%s", path);
    *ret = declared;
    memcpy(ret->id, found.id, sizeof(ret->id));
    return 0;
}
