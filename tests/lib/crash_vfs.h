/* A SQLite VFS that simulates power failures, on top of the unix VFS.
 *
 * Writes stay in process memory until xSync, so a crash loses all unsynced data. A test causes a
 * crash either by calling crash_vfs_crash or by sending SIGKILL to a daemon that has
 * tests/system/libcrashvfs.so preloaded. As on a real disk, a random subset of the unsynced
 * 512-byte sectors still reaches the file, in any order. Reads always return the latest writes.
 * Files are identified by inode, so unsynced writes follow a renamed file. Deletions take effect
 * immediately.
 *
 * There is one instance per process, and it is thread-safe. It depends only on libc and SQLite. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define CRASH_VFS_NAME "crash"

/* Registers the VFS and returns a SQLite result code. Later calls have no effect. */
int crash_vfs_register(bool make_default);

/* Resets all state, like a new process with healthy files, and seeds the random generator. */
void crash_vfs_reset(uint64_t seed);

/* Makes syncs report success without writing anything, like a faulty disk. */
void crash_vfs_ignore_sync(bool on);
/* Sets the probability that a write also flushes a random sector before the next sync. */
void crash_vfs_writeback(unsigned per_10000);

/* Simulates a power failure. A random subset of the unsynced sectors reaches the files, and the
 * others are lost. All I/O then fails, including opening files, until crash_vfs_restart. */
void crash_vfs_crash(void);
/* Schedules a power failure during the n-th write, truncation or sync from now, or cancels it if n
 * is 0. If `instead` is not NULL, it is called after the surviving sectors have been written. The
 * preloaded library uses it to kill the process. */
void crash_vfs_crash_after(uint64_t n, void (*instead)(void));
bool crash_vfs_crashed(void);
void crash_vfs_restart(void);

enum crash_vfs_fault {
    CRASH_VFS_HEALTHY,
    CRASH_VFS_FULL,       /* Writes fail as on a full disk. */
    CRASH_VFS_SYNC_ERROR, /* xSync fails and the unsynced data is lost, as on Linux. */
    CRASH_VFS_READ_ERROR, /* Reads fail. */
};
/* Sets the fault, which stays active until the next call. */
void crash_vfs_set_fault(enum crash_vfs_fault fault);
/* Makes writes fail as on a full disk while the file `path` exists. Borrows `path`. Pass NULL to
 * disable this. */
void crash_vfs_full_while(const char *path);
/* Makes syncs block while the file `path` exists. They succeed after it is removed. Borrows
 * `path`. */
void crash_vfs_stall_while(const char *path);

/* Returns the number of writes, truncations and syncs since the last reset. */
uint64_t crash_vfs_calls(void);
