/* The files that receivers name (api_url_file, auth_password_file …): read when a configuration is
 * loaded, looked at every SECRET_WATCH_MS, and told to the engine as a table whenever one has
 * changed. Those inside http_config are not among them: io reads these with each request. */
#pragma once

#include "common/base/err.h"
#include "common/core/integrations/secret_files.h"
#include "common/io/sys/reload_status.h"

struct loop;
struct receivers;
struct secret_watch;

#define SECRET_WATCH_MS 2000
#define SECRET_WATCH_SLICE 500 /* files looked at in one go */

/* Takes files. Called from the loop. */
typedef void (*secret_watch_on_change)(struct secret_files *files, void *arg);

struct secret_watch *secret_watch_new(struct loop *loop, secret_watch_on_change on_change,
                                      void *arg);
void secret_watch_free(struct secret_watch *w); /* NULL is fine */

/* From now on those files, read anew; logs those that can't be read. The caller owns the table. */
struct secret_files *secret_watch_set(struct secret_watch *w, const struct receivers *r);

struct secret_watch_stats {
    size_t files, failed; /* named; of them those that can't be read */
    struct load_state load;
};

void secret_watch_stats_get(const struct secret_watch *w, struct secret_watch_stats *ret);
