/* The files that one check-config command names, with their kinds and the way they belong
 * together. Each file is read only once, because it can be a pipe. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/config/config_kind.h"
#include "common/cli/lib/command_framework.h"
#include "common/io/sys/files.h"

struct named_file {
    const char *path;
    enum config_kind_of kind;
    bool by_option; /* True if an option such as --global.config sets the kind. */
    struct buf text;
    struct err read_error;    /* The code is 0 if the file was read. */
    struct file_id directory; /* 0 if the file's directory cannot be accessed. */
    /* The only Alertmanager file in the list, or else the only one in this file's directory. NULL
     * if there is no such file. */
    const struct named_file *alertmanager;
};

struct file_list {
    struct named_file *v;
    size_t n, cap;
    size_t of_kind[CONFIG_KINDS]; /* Number of files of each kind. */
};

/* Reads the files named by the command's options and arguments. */
void file_list_read(const struct cli_args *a, struct file_list *ret);
/* Reads a file and detects its kind. */
void file_list_add(struct file_list *files, const char *path);
void file_list_clear(struct file_list *files);

/* Sets `alertmanager` in every file. No files can be added afterwards. */
void file_list_pair(struct file_list *files);
/* Returns whether the web configuration file applies to the edge with this federation file. */
bool file_list_web_applies(const struct file_list *files, const struct named_file *web,
                           const struct named_file *federation);
