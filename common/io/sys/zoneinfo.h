/* Provides access to the system's time zone database, for time intervals. Each zone file is read on
 * first use and then cached. Not thread-safe. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

#define ZONEINFO_DIR "/usr/share/zoneinfo"
#define ZONEINFO_ZONES_MAX 1000

struct zoneinfo;

/* Creates an empty cache. If dir is not NULL, zones are searched only there. Otherwise the search
 * order is the same as in Go, first $ZONEINFO and then the standard directories. $ZONEINFO names a
 * directory or an uncompressed zip file, which may be incomplete or missing. */
struct zoneinfo *zoneinfo_new(const char *dir);
void zoneinfo_free(struct zoneinfo *z);
/* Replaces the content of z with that of `from`, and frees `from`. A reload uses this to activate a
 * new time zone database after validating it. */
void zoneinfo_replace(struct zoneinfo *z, struct zoneinfo *from);

/* Callbacks for am_config_check_locations and struct interval_zones, where arg is the zoneinfo. The
 * locations "" and "UTC" mean UTC. As in Go, "Local" uses $TZ if it is set, otherwise
 * /etc/localtime, and falls back to UTC. A previously valid zone whose file has become missing or
 * corrupt is treated as UTC. */
bool zoneinfo_known(struct str location, void *arg);
int zoneinfo_offset_s(struct str location, int64_t wall_ms, void *arg);
/* Callback for struct template_zones. Returns false if the location is unknown. The abbreviation is
 * borrowed and valid until the next call. */
bool zoneinfo_at(struct str location, int64_t epoch_s, int *ret_offset_s,
                 struct str *ret_abbreviation, void *arg);
