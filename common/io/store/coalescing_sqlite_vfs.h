/* A SQLite VFS that wraps another VFS and coalesces consecutive writes to a file. SQLite writes
 * each page and each WAL frame header with a separate system call, and the overhead of a call is as
 * large as the cost of writing the page. For the same reason, it reads ahead when a checkpoint
 * reads consecutive pages from the WAL, so no other connection may write to the WAL.
 *
 * Buffered data is flushed before the next read, sync or truncation of the file, so a write error
 * is returned by a later call. At the latest, that is the sync at the end of a commit or
 * checkpoint. After an error, all further I/O on the file fails. Do not use this VFS for
 * connections that have syncing disabled. */
#pragma once

#include "common/base/base.h"

#include <sqlite3.h>

struct store_coalescer { /* Must not be moved in memory while it is registered with SQLite. */
    sqlite3_vfs vfs;     /* Open connections with vfs.zName to use this VFS. */
    sqlite3_vfs *below;
    char name[32];
};

/* Registers the VFS as a wrapper around the VFS named `below`, or around the default VFS if that is
 * NULL. Returns false if no such VFS exists. */
bool store_coalescer_register(struct store_coalescer *g, const char *below);
/* Unregisters the VFS, if it was registered. Close its connection first. */
void store_coalescer_unregister(struct store_coalescer *g);
