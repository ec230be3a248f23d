#include "global/single_node_key.h"

#include "common/daemon/daemon.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"

#define LOG_COMPONENT "global"
#define KEY_BYTES 32
#define KEY_TEXT_MIN 16 /* Same minimum length as for cluster.secret_file. */
#define KEY_TEXT_MAX KIB(4)

enum { IN_STORAGE_DIR, BESIDE_CONFIG, LOCATIONS };

static struct str read_key(const char *path, struct arena *a)
{
    struct str text = STR_EMPTY;
    struct buf b CLEARED = BUF_EMPTY;

    if (file_read_regular(path, KEY_TEXT_MAX, &b, NULL) == 0)
        text = arena_str(a, str_trim(buf_str(&b)));
    return text.n >= KEY_TEXT_MIN ? text : STR_EMPTY;
}

static struct str generate_key(struct arena *a)
{
    uint64_t random[KEY_BYTES / sizeof(uint64_t)];
    struct buf b = BUF_EMPTY;

    entropy_fill(random, sizeof(random));
    for (size_t i = 0; i < ARRAY_SIZE(random); i++)
        buf_add_hex_u64(&b, random[i]);
    return buf_take(&b, a);
}

struct str cluster_key(const char *config_file, const char *storage_path, const char *node,
                       struct arena *a)
{
    struct str name = arena_fmt(a, "cluster-%s.key", node), key = STR_EMPTY, found[LOCATIONS];
    const char *paths[LOCATIONS] = {[IN_STORAGE_DIR] =
                                        arena_fmt(a, "%s/" STR_FMT, storage_path, STR_ARG(name)).p,
                                    [BESIDE_CONFIG] = daemon_path_beside(a, config_file, name)};
    size_t copies = 0;
    struct err err;

    for (int i = 0; i < LOCATIONS; i++) {
        found[i] = read_key(paths[i], a);
        key = key.n > 0 ? key : found[i];
    }
    if (key.n == 0)
        key = generate_key(a);
    for (int i = 0; i < LOCATIONS; i++) {
        if (str_eq(found[i], key)) {
            copies++;
            continue;
        }
        if ((i != IN_STORAGE_DIR || dir_make(storage_path, 0700, &err) == 0) &&
            file_write_atomic(paths[i], arena_fmt(a, STR_FMT "\n", STR_ARG(key)), 0600, &err) == 0)
            copies++;
        else if (i == BESIDE_CONFIG)
            log_info("the key that signs acknowledgements is stored only in the data directory; "
                     "keep a copy elsewhere, or set cluster.secret_file",
                     KV("path", paths[IN_STORAGE_DIR]), KV("err", (const char *)err.text));
    }
    if (copies > 0)
        return key;
    log_warn(
        "cannot save the signing key; acknowledgements cannot be recovered if the database is lost",
        KV("err", (const char *)err.text));
    return STR_EMPTY;
}
