/* Describes a team file or a user file of a loaded configuration. */
#pragma once

#include "common/core/schema/diagnostics.h"

/* The hashes of this many files fit in one mirror. */
#define TEAM_FILES_MAX 3000

struct file_version;
struct global_config;
struct team;

enum config_file_state {
    CONFIG_FILE_CURRENT,    /* The file on disk is active. */
    CONFIG_FILE_LAST_GOOD,  /* The file was rejected, and its last good version is active. */
    CONFIG_FILE_NOT_LOADED, /* The file was rejected, and there is no usable earlier version. */
};

struct config_file {
    struct str name; /* The path relative to global.yml, which is the same on all nodes. */
    size_t index;    /* Index in global_config.files. */
    bool has_only_users;
    const struct config_file *parent; /* The team file that delegates to this one, or NULL. */
    const struct team *team;          /* The delegated team. For a user file, the root team. */
    enum config_file_state state;
    struct config_report report; /* The errors and warnings of the file on disk. */
    struct str error;            /* The first error with its file and line, or "". */
    /* The active version. The hash is 0 and the pointers are NULL if the file is not loaded. */
    uint64_t hash;
    const struct file_version *version;
    struct global_config *part;
    int64_t templates_ready_mono_us; /* See struct receiver_integration. The engine changes it. */
};

/* Returns whether a file may use the names that another file defines. NULL stands for global.yml.
 */
static inline bool config_file_sees(const struct config_file *from, const struct config_file *other)
{
    if (other != NULL && other->has_only_users)
        other = other->parent;
    while (from != NULL && from != other)
        from = from->parent;
    return from == other;
}

static inline const char *config_file_state_name(enum config_file_state s)
{
    return s == CONFIG_FILE_CURRENT     ? "current"
           : s == CONFIG_FILE_LAST_GOOD ? "last_good"
                                        : "not_loaded";
}
