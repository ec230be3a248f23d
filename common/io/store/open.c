/* Store startup. Opens the database, checks it for damage and lost commits, and loads the rows. */
#include "common/base/arena.h"
#include "common/base/arrays.h"
#include "common/base/buf.h"
#include "common/base/vec.h"
#include "common/io/store/store_internal.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <sys/stat.h>

#define LOAD_ATTEMPTS 3

static int open_directory(struct store *s, struct hwm_mark *ret_mark, bool *ret_found,
                          struct err *err)
{
    struct buf name CLEARED = BUF_UP_TO(KIB(8));
    int rc = store_acquire_directory(s, err);

    if (rc < 0)
        return rc;
    buf_add_fmt(&name, "%s/hwm", s->directory);
    hwm_open(&s->hwm, name.p, ret_mark, ret_found);
    return 0;
}

/* Replaces a database that was found damaged during open or load. If the new database cannot be
 * created, the store starts in the failing state. Returns an error only if the damaged database
 * cannot be set aside, because its rows, which the store's owner does not know about, could then
 * reappear later. */
static int replace_at_start(struct store *s, int code, struct err *err,
                            struct store_opening *opening)
{
    int rc;

    store_note_error(s, code, err);
    opening->damaged = true;
    opening->regressed = s->missing = s->missing_reported = true;
    (void)snprintf(opening->reason, sizeof(opening->reason), "%s", err->text);
    rc = store_replace(s, &opening->salvaged, err);
    if (rc < 0 && !s->salvage_pending)
        return rc;
    (void)snprintf(opening->set_aside, sizeof(opening->set_aside), "%s", s->aside);
    if (rc < 0)
        store_start_failing(s, rc, err);
    return 0;
}

/* Resumes an interrupted salvage. If the previous process set a damaged database aside and exited
 * before there was disk space for a new one, the high-water mark still has the damaged database's
 * ID. */
static int resume_salvage(struct store *s, const struct hwm_mark *mark,
                          struct store_opening *opening, struct err *err)
{
    s->salvage_pending =
        store_db_find_aside(s->file, s->vfs, mark->store_id, s->aside, sizeof(s->aside));
    if (!s->salvage_pending)
        return 0;
    opening->damaged = opening->regressed = true;
    (void)snprintf(opening->set_aside, sizeof(opening->set_aside), "%s", s->aside);
    (void)snprintf(
        opening->reason, sizeof(opening->reason),
        "the database was moved aside earlier, when the disk was too full to create a new one");
    return s->db.handle != NULL ? store_salvage(s, &opening->salvaged, err) : 0;
}

static bool is_empty(const char *path)
{
    struct stat st;

    return stat(path, &st) < 0 ? errno == ENOENT : st.st_size == 0;
}

static int open_database(struct store *s, const struct hwm_mark *mark, bool found,
                         struct store_opening *opening, struct err *err)
{
    bool empty = is_empty(s->file);
    int rc = store_db_open(&s->db, err);
    bool same;

    if (rc == 0) {
        opening->fresh = s->db.created;
        same = found && memcmp(mark->store_id, s->db.id, STORE_ID_BYTES) == 0;
        opening->clean = same && mark->clean && mark->seq == s->db.seq;
        opening->regressed =
            found ? s->db.seq < mark->seq || (!same && !s->db.created) : s->db.seq > 0;
        if (!opening->clean && !opening->fresh)
            rc = store_db_check(&s->db, STORE_CHECK_LIMIT_MS, err);
        if (rc == 0 && found && !same && s->db.seq == 0)
            rc = resume_salvage(s, mark, opening, err);
    }
    if (rc == -EBADMSG || (rc == -EIO && !empty)) {
        opening->clean = false;
        return replace_at_start(s, rc, err, opening);
    }
    if (rc < 0 && (empty || s->salvage_pending) && (rc == -ENOSPC || rc == -EIO)) {
        opening->fresh = true;
        opening->regressed = found && mark->seq > 0;
        store_start_failing(s, rc, err);
        return found && !s->salvage_pending ? resume_salvage(s, mark, opening, err) : 0;
    }
    return rc;
}

int store_open(struct store **ret, const struct store_options *options,
               struct store_opening *ret_opening, struct err *err)
{
    struct store *s = store_new(options);
    struct store_opening opening = {0};
    struct hwm_mark mark = {0};
    struct err local = {0};
    bool found = false;
    int rc = open_directory(s, &mark, &found, &local);

    if (rc == 0)
        rc = open_database(s, &mark, found, &opening, &local);
    if (rc < 0) {
        store_free(s);
        return err_set(err, rc, "%s", local.text);
    }
    opening.regressed = opening.regressed || (found && mark.missing);
    opening.restored = found && mark.restored;
    /* Never reuse a sequence number, even if the database has lost commits. */
    s->seq = s->db.seq > mark.seq ? s->db.seq : mark.seq;
    s->durable_seq = s->db.seq;
    s->stats.seq = s->seq;
    s->missing = s->missing_reported = opening.regressed;
    if (s->db.handle != NULL)
        store_write_mark(s, false);     /* The mark stays unclean until store_close. */
    (void)store_check_files(s, &local); /* The first call only records the file IDs. */
    s->db.busy_timeout_ms = STORE_BUSY_TIMEOUT_MS;
    /* The callback is only for startup and must not run on the writer thread. */
    s->db.on_busy_wait = NULL;
    store_measure(s);
    *ret = s;
    *ret_opening = opening;
    return 0;
}

struct load {
    struct store *s;
    struct store_opening *opening;
    void (*on_row)(uint32_t kind, struct str key, struct str value, void *arg);
    void *arg;
    uint32_t kind; /* Kind of the last delivered row. Loading resumes there after damage. */
    uint64_t seed;
    struct {
        uint64_t *v; /* store_row_hash of each delivered row of the current kind. */
        size_t n, cap;
        size_t before; /* Number of leading hashes that predate the damage. They are sorted. */
    } delivered;
    struct {
        int64_t *v; /* Rowids of corrupt rows, to be moved to bad_rows after the scan. */
        size_t n, cap;
    } bad;
};

/* Prepares to restart the scan at the first row of a replacement database. Sorts the hashes of the
 * delivered rows so that load_row can skip those rows. */
static void load_restart(struct load *l)
{
    l->bad.n = 0;
    l->delivered.before = l->delivered.n;
    if (l->delivered.n > 0)
        qsort(l->delivered.v, l->delivered.n, sizeof(*l->delivered.v), order_by_u64);
}

static void load_row(const struct store_db_row *row, void *arg)
{
    struct load *l = arg;
    uint64_t hash = store_row_hash(l->seed, row->kind, row->key);
    struct row_op op = {.kind = row->kind, .key = row->key, .value = row->value};

    if (!row->good) {
        *VEC_PUSH(&l->bad) = row->rowid;
        l->opening->bad_rows++;
        l->opening->regressed = true;
        return;
    }
    if (row->seq > l->s->seq) {
        /* The stored sequence number is too low, so recent commits were lost. */
        l->s->seq = row->seq;
        l->opening->regressed = true;
    }
    if (row->kind > l->kind) {
        l->kind = row->kind;
        l->delivered.n = l->delivered.before = 0;
    }
    if (row->kind < l->kind ||
        (l->delivered.before > 0 &&
         bsearch(&hash, l->delivered.v, l->delivered.before, sizeof(hash), order_by_u64) != NULL))
        return;
    *VEC_PUSH(&l->delivered) = hash;
    l->opening->rows++;
    if (l->s->convert != NULL && l->s->migration.format < STORE_SCHEMA)
        store_convert_row(l->s, &op);
    if (!op.remove)
        l->on_row(op.kind, op.key, op.value, l->arg);
}

/* Records any data loss in the high-water mark, and moves corrupt rows to bad_rows so that they are
 * not reported again at every start. Moving fails on a full disk, but that does not prevent
 * startup. */
static void move_bad_rows(struct load *l)
{
    struct err err = {0};
    int rc = 0;

    if (l->opening->regressed && !l->s->missing) {
        l->s->missing = l->s->missing_reported = true;
        if (l->s->db.handle != NULL)
            store_write_mark(l->s, false);
    }
    for (size_t i = 0; i < l->bad.n && l->s->db.handle != NULL && rc == 0; i++)
        rc = store_db_move_bad(&l->s->db, l->bad.v[i], &err);
    if (rc < 0)
        store_start_failing(l->s, rc, &err);
}

/* ---- Loading from a damaged database while there is no disk space for a new one ---- */

struct rescued { /* Vector of rows, for the VEC_* macros. */
    struct store_db_row *v;
    size_t n, cap;
    struct arena *strings;
};

static bool rescue_row(const struct store_db_row *row, void *arg)
{
    struct rescued *r = arg;
    struct store_db_row *copy = VEC_PUSH(r);

    *copy = *row;
    copy->key = arena_str(r->strings, row->key);
    copy->value = arena_str(r->strings, row->value);
    return true;
}

/* Delivers the readable rows directly from the database that was set aside. Once a new database can
 * be created, they are copied into it before any other write. */
static void load_from_damaged(struct load *l)
{
    struct rescued r = {.strings = arena_new(0)};

    store_db_rescue(l->s->aside, l->s->vfs, rescue_row, &r);
    store_rows_sort(r.v, r.n);
    VEC_EACH (&r, struct store_db_row, row)
        load_row(row, l);
    l->opening->salvaged = r.n;
    VEC_CLEAR(&r);
    arena_free(r.strings);
}

int store_load(struct store *s, struct store_opening *opening, uint64_t any_order,
               void (*on_row)(uint32_t kind, struct str key, struct str value, void *arg),
               void *arg, struct err *err)
{
    struct load l = {
        .s = s, .opening = opening, .on_row = on_row, .arg = arg, .seed = entropy_seed()};
    struct err local = {0};
    int rc = -EIO;

    s->migration.format = s->salvage_pending ? store_db_format(s->aside, s->vfs) : s->db.version;
    for (int i = 0; i < LOAD_ATTEMPTS && rc < 0 && s->db.handle != NULL; i++) {
        rc = store_db_scan_prefetched(&s->db, any_order, load_row, &l, &local);
        if (rc == 0)
            break;
        load_restart(&l);
        if (replace_at_start(s, rc, &local, opening) < 0)
            break;
    }
    /* The store started in the failing state and has no database yet. That is not a load error. */
    if (s->failing)
        rc = 0;
    if (s->failing && s->salvage_pending)
        load_from_damaged(&l);
    move_bad_rows(&l);
    VEC_CLEAR(&l.delivered);
    VEC_CLEAR(&l.bad);
    return rc < 0 ? err_set(err, rc, "%s", local.text) : 0;
}
