/* A file system for SQLite, over another one, that gathers writes which follow each other in a
 * file. SQLite writes each page by itself, and its header in the WAL once more; the kernel takes as
 * long for a call as for the page.
 *
 * What was gathered is written before anything else is done with that file, so its error is that of
 * the next call: of the sync, which ends each commit and each checkpoint. From then on all calls
 * fail. Not for connections that do without syncs. */
#pragma once

#include "common/base/base.h"

#include <sqlite3.h>

struct store_gather { /* must not move while it is known */
    sqlite3_vfs vfs;  /* zName: what a connection is opened with */
    sqlite3_vfs *below;
    char name[32];
};

/* below: NULL for the default. False: there is none of that name. */
bool store_gather_begin(struct store_gather *g, const char *below);
void store_gather_end(struct store_gather *g); /* after its connection; fine when not begun */
