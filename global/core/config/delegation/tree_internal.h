/* The state and the functions that the files in this directory share. */
#pragma once

#include "common/base/map.h"
#include "global/core/config/delegation/config_tree.h"
#include "global/core/config/sections.h"

/* The things whose total number in all files is limited. The first POOLS of them are allocated in
 * one array each, so that the combined configuration can use them where they are. */
enum counted {
    COUNTED_USERS,
    COUNTED_SCHEDULES,
    COUNTED_POLICIES,
    COUNTED_TEAMS,
    POOLS,
    COUNTED_RECEIVERS = POOLS,
    COUNTED_HEARTBEATS,
    COUNTED_INHIBITIONS,
    COUNTED_KINDS
};

struct defined_name {
    struct str key; /* For example, "user/ann". */
    const void *item;
    const struct config_file *file; /* NULL for global.yml. */
    int line;
    UT_hash_handle hh;
};

/* A file that is valid by itself, but must be rejected because its change would break a file that
 * is loaded later. */
struct rejection {
    char *file, *text;
    int line;
};

struct rejections {
    struct rejection *v;
    size_t n, cap;
};

struct tree {
    const struct config_tree_options *options;
    struct rejections *rejections; /* If one is added, the whole tree is loaded again. */
    struct arena *arena;           /* Becomes the arena of the combined configuration. */
    struct global_config *root;
    bool is_alone; /* The files above the first file are not available. */
    char *pools[POOLS];
    size_t allocated[POOLS], totals[COUNTED_KINDS];
    struct defined_name *names;
    struct {
        struct config_file **v;
        size_t n, cap;
    } files;
};

/* Where a file is, and what it may read. */
struct place {
    struct str base;      /* The directory of global.yml. It is "" or ends with a slash. */
    struct str directory; /* The file's confined directory, relative to `base`. */
    struct str file_name;
    bool is_shared; /* Other teams' files are in the directory, so the file must not use it. */
};

/* One attempt to load one file. */
struct load {
    struct global_loader l; /* Must be first, because the loader's callbacks cast it. */
    struct tree *tree;
    struct place place;
    struct load *owner;              /* For a user file, the load of the file that lists it. */
    const struct file_version *from; /* The version to read, or NULL to read from disk. */
    struct file_version *version;    /* Receives the inputs. NULL for global.yml. */
};

/* ---- config_tree.c ---- */

void load_user_files(struct global_loader *l, const struct yaml_node *patterns);

/* ---- file_access.c ---- */

/* Returns the part of a path up to and including its last slash. */
struct str path_directory(struct str path);
/* Returns `written` without a leading "./", or reports an error and returns "" if the file must not
 * refer to that path. */
struct str load_check_path(struct load *d, int line, struct str written);
/* Implements config_loader.resolve_path. */
struct str load_resolve_path(struct config_loader *l, int line, struct str written);
/* Reads a file from the load's directory or version. Reports an error at `line` if that fails. */
bool load_read(struct load *d, int line, struct str path, struct str *ret);
struct str_list load_list(struct load *d, int line, struct str pattern);
/* Validates the paths of the delegated teams in the loaded file. */
void load_check_delegations(struct load *d);
/* Returns the place of a file that the file at `from` refers to. */
struct place place_below(const struct place *from, struct str path, struct arena *a);
/* Returns whether the directory of a delegated team's file contains other files of `d`. */
bool load_directory_is_shared(const struct load *d, const struct team *t);

/* ---- names.c ---- */

/* These functions implement the callbacks of the same name in struct global_loader. */
const void *names_find_elsewhere(struct global_loader *l, enum name_kind kind, struct str name);
const void *names_assume(struct global_loader *l, enum name_kind kind, struct str name, int line);
/* Registers the loaded file's names, and adds its items to the totals. Reports an error for each
 * name that another file defines and for each exceeded limit. */
void names_define(struct load *d);
/* Registers only the logins. Repeating the call has no effect. */
void names_define_logins(struct load *d);
/* Forgets all but the first `n` names. */
void names_truncate(struct tree *t, size_t n);
/* Returns all but the first `n` names, in the format of file_version.names. */
struct str names_since(const struct tree *t, size_t n);
/* Returns the limit for the total number in all files. */
size_t counted_max(enum counted kind);

/* ---- team_file.c ---- */

/* Parses and validates a team file, and applies its settings to the delegated team. The caller must
 * restore the team if there are errors. */
void team_file_load(struct load *d, const struct yaml_node *root, struct team *team);
void user_file_load(struct load *d, const struct yaml_node *root);

/* ---- credentials.c ---- */

/* Reports the receivers and users of the loaded file that could send the organization's credentials
 * to an address of the file's choice. */
void credentials_check_receivers(struct load *d, const struct yaml_node *receivers);
void credentials_check_users(struct load *d);

/* ---- lock_out.c ---- */

/* Ends the access of the users and members who are in the last good version that `d` has just
 * loaded, but not in the rejected file on disk. */
void load_lock_out_removed(struct load *d, struct config_file *f);

/* ---- combine.c ---- */

/* Returns the combined configuration, which takes over the tree's arena, pools and files. */
struct global_config *tree_combine(struct tree *t, struct error_list *root_warnings);
