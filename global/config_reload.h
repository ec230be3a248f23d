/* Loads the configuration of tocsin-global at startup and at each reload, and keeps the last good
 * versions of the team files in the data directory. */
#pragma once

#include "common/base/buf.h"
#include "common/io/sys/file_digests.h"
#include "common/io/sys/file_stamp.h"
#include "global/core/config/config.h"

struct zoneinfo;

struct config_reload {
    /* Set by the caller. */
    const char *config_file, *storage_path, *node;
    bool has_cluster;

    /* The result of config_reload_run. The caller may take these and set them to zero. */
    struct global_config *config; /* NULL if the configuration was rejected. */
    struct zoneinfo *zones;
    struct stamped_files watched;
    struct file_digests digests;
    size_t template_faults;
    struct buf text; /* The content of global.yml. */
    struct err err;

    struct buf last_good; /* Private. The stored form of the last good versions. */
    bool has_last_good, is_saved;
    uint64_t saved_hash; /* Hash of the versions that are in the file. */
    bool has_access;     /* The active configuration has an `access` section. */
};

/* Reads and validates the files, and logs their errors and warnings. It may run on another thread
 * as long as no other thread uses `r`. */
void config_reload_run(struct config_reload *r);
void config_reload_clear(struct config_reload *r);
