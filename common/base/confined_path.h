/* A confined path contains one or more marks. Each mark follows a directory, and the path may be
 * opened only if it is still inside that directory after symbolic links have been resolved. For
 * example, "teams/db" CONFINED_MARK "token" names the file teams/db/token.
 *
 * The mark does not change the meaning of the path for the operating system, so a confined path can
 * be stored and passed around like any other. common/io/sys/files.h enforces it at every read. */
#pragma once

#include "common/base/buf.h"

#define CONFINED_MARK "/.//./"

/* Appends the path without its marks, for use in messages. */
void path_add_unmarked(struct buf *b, const char *path);
