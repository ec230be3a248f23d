#include "common/cli/lib/temp_directory.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define DESCRIPTORS 8

static int remove_below(const char *path, const struct stat *st UNUSED, int kind UNUSED,
                        struct FTW *at)
{
    if (at->level > 0)
        (void)remove(path);
    return 0;
}

/* Deletes the contents of the directory. Symbolic links are removed, not followed. */
static void remove_contents(const char *path)
{
    (void)nftw(path, remove_below, DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
}

int temp_directory_open(struct temp_directory *w, const char *path, struct err *err)
{
    int code;

    if (snprintf(w->path, sizeof(w->path), "%s", path) >= (int)sizeof(w->path))
        return err_set(err, -ENAMETOOLONG, "%s: the path is too long", path);
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    w->fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (w->fd < 0)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    if (flock(w->fd, LOCK_EX | LOCK_NB) < 0) {
        code = errno == EWOULDBLOCK ? -EBUSY : -errno;
        close(w->fd);
        return err_set(err, code, "%s: %s", path,
                       code == -EBUSY ? "the directory is in use by another tocsinctl process"
                                      : strerror(-code));
    }
    remove_contents(path);
    return 0;
}

void temp_directory_remove(const char *path)
{
    remove_contents(path);
    (void)rmdir(path);
}

void temp_directory_close(struct temp_directory *w)
{
    temp_directory_remove(w->path);
    close(w->fd);
}
