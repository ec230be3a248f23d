/* One member of a zip archive that is not compressed: what $ZONEINFO may name, as Go's own
 * zoneinfo.zip. */
#pragma once

#include "common/base/str.h"

/* False when there is none of that name, or it is compressed, or the archive is damaged. Lent from
 * the archive. */
bool zoneinfo_zip_find(struct str archive, struct str name, struct str *ret);
