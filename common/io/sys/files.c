#include "common/io/sys/files.h"

#include "common/base/confined_path.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static int fail(struct err *err, int error, const char *what, const char *path)
{
    char text[128];

    return err_set(err, -error, "%s %s: %s", what, path, strerror_r(error, text, sizeof(text)));
}

struct file_id file_id(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 ? (struct file_id){st.st_dev, st.st_ino} : (struct file_id){0};
}

struct file_id file_id_open(int fd)
{
    struct stat st;

    return fstat(fd, &st) == 0 ? (struct file_id){st.st_dev, st.st_ino} : (struct file_id){0};
}

bool file_id_eq(struct file_id a, struct file_id b)
{
    return a.device == b.device && a.inode == b.inode;
}

static int read_up_to(int fd, size_t max_bytes, struct buf *ret)
{
    size_t total = 0;
    char block[16384];

    for (;;) {
        ssize_t got = read(fd, block, sizeof(block));

        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return errno;
        if (got == 0)
            return 0;
        total += (size_t)got;
        if (total > max_bytes)
            return EFBIG;
        buf_add(ret, block, (size_t)got);
        if (ret->overflow)
            return EFBIG;
    }
}

bool file_is_public(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && (st.st_mode & (S_IROTH | S_IWOTH)) != 0;
}

static const char *user_name(uid_t uid, char *name, size_t size)
{
    struct passwd entry, *found = NULL;
    char text[1024];

    if (getpwuid_r(uid, &entry, text, sizeof(text), &found) == 0 && found != NULL)
        (void)snprintf(name, size, "%s", entry.pw_name);
    else
        (void)snprintf(name, size, "UID %u", (unsigned)uid);
    return name;
}

/* Appends the file's owner and the process's user to the error message, because access usually
 * fails after root has copied the file. */
static void append_owner_to_error(const char *path, struct err *err)
{
    char owner[64], process_user[64];
    struct stat st;
    size_t n;

    if (err == NULL || stat(path, &st) < 0)
        return;
    n = strlen(err->text);
    (void)snprintf(err->text + n, sizeof(err->text) - n,
                   "; it is owned by %s (mode %04o), and this process is running as %s",
                   user_name(st.st_uid, owner, sizeof(owner)), (unsigned)st.st_mode & 07777U,
                   user_name(geteuid(), process_user, sizeof(process_user)));
}

static int access_error(const char *path, int error, struct err *err)
{
    char text[128];

    err_set(err, -error, "cannot access %s for reading and writing: %s", path,
            strerror_r(error, text, sizeof(text)));
    append_owner_to_error(path, err);
    return -error;
}

static int open_error(const char *path, int error, struct err *err)
{
    (void)fail(err, error, "open", path);
    if (error == EACCES)
        append_owner_to_error(path, err);
    return -error;
}

int file_accessible(const char *path, struct err *err)
{
    int fd = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    int error = errno;

    if (fd >= 0)
        close(fd);
    return fd >= 0 || error == ENOENT ? 0 : access_error(path, error, err);
}

int dir_accessible(const char *path, struct err *err)
{
    if (faccessat(AT_FDCWD, path, R_OK | W_OK | X_OK, AT_EACCESS) == 0)
        return 0;
    return access_error(path, errno, err);
}

static int read_and_close(int fd, const char *path, size_t max_bytes, struct buf *ret,
                          struct err *err)
{
    size_t before = ret->n;
    int error = read_up_to(fd, max_bytes, ret);

    close(fd);
    if (error == 0)
        return 0;
    if (ret->n > before) {
        ret->n = before;
        ret->p[before] = '\0';
    }
    if (error == EFBIG)
        return err_set(err, -EFBIG, "%s is too large (maximum %zu bytes)", path, max_bytes);
    return fail(err, error, "read", path);
}

/* ---- confined paths ---- */

/* Resolves all links in a confined path. Returns 0 or an errno value, which is EXDEV if the file is
 * outside one of the marked directories. */
static int resolve_confined(const char *path, char ret[PATH_MAX])
{
    char directory[PATH_MAX], resolved[PATH_MAX];

    if (realpath(path, ret) == NULL)
        return errno;
    for (const char *mark = strstr(path, CONFINED_MARK); mark != NULL;
         mark = strstr(mark + strlen(CONFINED_MARK) - 1, CONFINED_MARK)) {
        size_t n;

        (void)snprintf(directory, sizeof(directory), "%.*s", (int)(mark - path), path);
        if (realpath(directory, resolved) == NULL)
            return errno;
        n = strlen(resolved);
        if (strncmp(ret, resolved, n) != 0 || ret[n] != '/')
            return EXDEV;
    }
    return 0;
}

bool path_is_inside(const char *path)
{
    char resolved[PATH_MAX];

    return resolve_confined(path, resolved) != EXDEV;
}

static int read_regular(const char *path, const char *shown, int flags, size_t max_bytes,
                        struct buf *ret, struct err *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | flags);
    struct stat st;

    if (fd < 0)
        return open_error(shown, errno, err);
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        close(fd);
        return err_set(err, -EINVAL, "%s is not a regular file", shown);
    }
    return read_and_close(fd, shown, max_bytes, ret, err);
}

static int read_confined(const char *path, size_t max_bytes, struct buf *ret, struct err *err)
{
    struct buf shown CLEARED = BUF_EMPTY;
    char resolved[PATH_MAX];
    int error = resolve_confined(path, resolved);

    path_add_unmarked(&shown, path);
    if (error == EXDEV)
        return err_set(err, -EACCES, "%s is a link to a file outside the team's directory",
                       shown.p);
    if (error != 0)
        return open_error(shown.p, error, err);
    return read_regular(resolved, shown.p, O_NOFOLLOW, max_bytes, ret, err);
}

/* ---- whole files ---- */

int file_read(const char *path, size_t max_bytes, struct buf *ret, struct err *err)
{
    int fd;

    if (strstr(path, CONFINED_MARK) != NULL)
        return read_confined(path, max_bytes, ret, err);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return open_error(path, errno, err);
    return read_and_close(fd, path, max_bytes, ret, err);
}

int file_read_regular(const char *path, size_t max_bytes, struct buf *ret, struct err *err)
{
    if (strstr(path, CONFINED_MARK) != NULL)
        return read_confined(path, max_bytes, ret, err);
    return read_regular(path, path, 0, max_bytes, ret, err);
}

int file_write_all(int fd, struct str content)
{
    while (content.n > 0) {
        ssize_t put = write(fd, content.p, content.n);

        if (put < 0 && errno == EINTR)
            continue;
        if (put < 0)
            return -errno;
        content = str_sub(content, (size_t)put, content.n);
    }
    return 0;
}

int dir_sync(const char *path, struct err *err)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = 0;

    if (fd < 0)
        return fail(err, errno, "open", path);
    /* Some file systems do not support fsync on directories. They write directories synchronously,
     * so ignore that error. */
    if (fsync(fd) < 0 && errno != EINVAL && errno != EROFS)
        error = errno;
    close(fd);
    return error != 0 ? fail(err, error, "fsync", path) : 0;
}

int dir_sync_parent(const char *path, struct err *err)
{
    char *copy = xstrdup(path);
    int rc = dir_sync(dirname(copy), err);

    free(copy);
    return rc;
}

int file_write_atomic(const char *path, struct str content, mode_t mode, struct err *err)
{
    struct buf temporary CLEARED = BUF_UP_TO(KIB(16));
    int fd;
    int error = 0;

    buf_add_fmt(&temporary, "%s.tmp-XXXXXX", path);
    fd = mkostemp(temporary.p, O_CLOEXEC);
    if (fd < 0)
        return fail(err, errno, "cannot create a temporary file for", path);
    error = -file_write_all(fd, content);
    if (error == 0 && fchmod(fd, mode) < 0)
        error = errno;
    if (error == 0 && fsync(fd) < 0)
        error = errno;
    if (close(fd) < 0 && error == 0)
        error = errno;
    if (error == 0 && rename(temporary.p, path) < 0)
        error = errno;
    if (error == 0)
        return dir_sync_parent(path, err);
    (void)unlink(temporary.p);
    return fail(err, error, "write", path);
}

static int mkdir_error(const char *path, int error, struct err *err)
{
    const char *slash = strrchr(path, '/');
    char *parent = slash == NULL   ? xstrdup(".")
                   : slash == path ? xstrdup("/")
                                   : xstrndup(path, (size_t)(slash - path));
    struct err why;

    if (dir_accessible(parent, &why) < 0)
        err_set(err, -error, "mkdir %s: %s", path, why.text);
    else
        (void)fail(err, error, "mkdir", path);
    free(parent);
    return -error;
}

/* Creates one directory. Succeeds if it already exists, but fails if the path is not a
 * directory. */
static int make_one_dir(const char *path, mode_t mode, struct err *err)
{
    struct stat st;

    if (mkdir(path, mode) == 0) {
        int rc = dir_sync_parent(path, err);

        /* A parent directory without read permission cannot be synced, which is acceptable. */
        return rc == -EACCES ? 0 : rc;
    }
    if (errno != EEXIST)
        return mkdir_error(path, errno, err);
    if (stat(path, &st) < 0)
        return fail(err, errno, "stat", path);
    if (!S_ISDIR(st.st_mode))
        return fail(err, ENOTDIR, "mkdir", path);
    return 0;
}

int dir_make(const char *path, mode_t mode, struct err *err)
{
    char *copy;
    int rc = 0;

    if (path[0] == '\0')
        return err_set(err, -EINVAL, "the path is empty");
    copy = xstrdup(path);
    for (char *slash = strchr(copy + 1, '/'); slash != NULL && rc == 0;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        rc = make_one_dir(copy, mode, err);
        *slash = '/';
    }
    if (rc == 0)
        rc = make_one_dir(copy, mode, err);
    free(copy);
    return rc;
}

int file_lock(const char *path, int *ret_fd, struct err *err)
{
    char pid[24] = "";
    ssize_t n;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return fail(err, errno, "open", path);
    if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
        int error = errno;

        n = read(fd, pid, sizeof(pid) - 1);
        close(fd);
        if (error != EWOULDBLOCK)
            return fail(err, error, "lock", path);
        for (ssize_t i = 0; i < n; i++)
            if (pid[i] < '0' || pid[i] > '9')
                pid[i] = '\0';
        return err_set(err, -EBUSY, "%s is locked because process %s is using the directory", path,
                       pid[0] != '\0' ? pid : "(unknown)");
    }
    /* The process ID is only informational. Ignore write errors so that locking also works on a
     * full disk. */
    (void)snprintf(pid, sizeof(pid), "%ld\n", (long)getpid());
    if (ftruncate(fd, 0) < 0 || pwrite(fd, pid, strlen(pid), 0) < 0)
        errno = 0;
    *ret_fd = fd;
    return 0;
}
