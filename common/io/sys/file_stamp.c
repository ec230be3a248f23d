#include "common/io/sys/file_stamp.h"

#include "common/base/vec.h"

#include <sys/stat.h>

void file_stamp_read(const char *path, struct file_stamp *ret)
{
    struct stat st;

    *ret = (struct file_stamp){0};
    if (path == NULL || stat(path, &st) < 0)
        return;
    ret->device = st.st_dev;
    ret->inode = st.st_ino;
    ret->size = st.st_size;
    ret->modified = st.st_mtim;
}

bool file_stamp_eq(const struct file_stamp *a, const struct file_stamp *b)
{
    return a->device == b->device && a->inode == b->inode && a->size == b->size &&
           a->modified.tv_sec == b->modified.tv_sec && a->modified.tv_nsec == b->modified.tv_nsec;
}

bool file_stamps_update(struct file_stamp *stamps, const char *const *paths, size_t n)
{
    bool changed = false;

    for (size_t i = 0; i < n; i++) {
        struct file_stamp before = stamps[i];

        file_stamp_read(paths[i], &stamps[i]);
        changed |= !file_stamp_eq(&before, &stamps[i]);
    }
    return changed;
}

void stamped_files_add(struct stamped_files *files, const char *path)
{
    struct stamped_file *f = VEC_PUSH(files);

    f->path = xstrdup(path);
    file_stamp_read(path, &f->stamp);
}

bool stamped_files_poll(struct stamped_files *files)
{
    bool changed = false;

    VEC_EACH (files, struct stamped_file, f) {
        struct file_stamp before = f->stamp;

        file_stamp_read(f->path, &f->stamp);
        changed |= !file_stamp_eq(&before, &f->stamp);
    }
    return changed;
}

void stamped_files_clear(struct stamped_files *files)
{
    VEC_EACH (files, struct stamped_file, f)
        free(f->path);
    VEC_CLEAR(files);
}
