#include "common/cli/config/receiver_secret_files.h"

#include "common/base/arrays.h"
#include "common/core/integrations/integration.h"
#include "common/core/schema/schema_string_visitor.h"
#include "common/io/sys/files.h"

struct found {
    struct arena *arena;
    struct secret_file *v;
    size_t n, cap;
};

static void on_text(const struct config_field *f, struct str text, void *arg)
{
    struct found *found = arg;
    struct secret_file file = {.path = text};
    struct err err;
    struct buf b CLEARED = BUF_EMPTY;

    if (f->kind != CONFIG_FILE)
        return;
    if (file_read(arena_str(found->arena, text).p, SECRET_FILE_BYTES_MAX, &b, &err) < 0)
        file.error = arena_str(found->arena, str_from(err.text));
    else
        file.content = arena_str(found->arena, buf_str(&b));
    *ARENA_PUSH(found->arena, found) = file;
}

struct secret_files *receiver_files_read(const struct receiver *r, struct arena *a)
{
    struct found found = {.arena = a};

    for (size_t i = 0; i < r->n; i++)
        config_each_text(&r->v[i].integration->section, r->v[i].config, "http_config", on_text,
                         &found);
    return secret_files_new(found.v, found.n);
}
