/* The text of a web.config.file as data; common/io/server/web_config.h describes the format and
 * uses it.
 */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"
#include "common/io/server/auth_proxy.h"
#include "common/io/tls/tls_server.h"

struct web_user {
    struct str name;
    struct str hash; /* bcrypt, NUL-terminated */
};

struct web_file {
    bool has_tls;
    struct tls_server_options tls; /* its strings lie in the arena */
    const struct web_user *users;
    size_t users_n;
    struct str headers;       /* lines, each with CRLF */
    int64_t rate_interval_us; /* 0: no limit */
    int64_t rate_burst;
    struct web_proxy proxy;
};

struct config_section;
extern const struct config_section web_file_section; /* the top-level keys */

struct yaml_node;
/* A tls_server_config by itself, for another file that has one; node is a map. */
void web_file_tls_load(const struct yaml_node *node, struct str base_dir, struct arena *a,
                       struct tls_server_options *ret, struct mistakes *m);

/* base_dir: what relative file names are relative to. With any mistake -EINVAL. */
MUST_CHECK int web_file_parse(struct str text, struct str base_dir, struct arena *a,
                              struct web_file *ret, struct mistakes *m);
