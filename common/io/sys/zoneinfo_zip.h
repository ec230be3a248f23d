/* Finds a member in an uncompressed zip archive. $ZONEINFO may name such an archive, for example
 * Go's zoneinfo.zip. */
#pragma once

#include "common/base/str.h"

/* Sets *ret to the content of the named member, pointing into `archive`. Returns false if the
 * member is missing or compressed, or if the archive is corrupt. */
bool zoneinfo_zip_find(struct str archive, struct str name, struct str *ret);
