#include "common/cli/receivers/receiver_secret_files.h"

#include "common/base/arrays.h"
#include "common/core/integrations/integration.h"
#include "common/core/schema/schema_string_visitor.h"
#include "common/io/sys/aws_env.h"
#include "common/io/sys/files.h"

struct found {
    struct arena *arena;
    struct secret_file *v;
    size_t n, cap;
};

static void add_file(struct found *found, struct str path)
{
    struct secret_file file = {.path = path};
    struct err err;
    struct buf b CLEARED = BUF_EMPTY;

    if (file_read(arena_str(found->arena, path).p, SECRET_FILE_BYTES_MAX, &b, &err) < 0)
        file.error = arena_str(found->arena, str_from(err.text));
    else
        file.content = arena_str(found->arena, buf_str(&b));
    *ARENA_PUSH(found->arena, found) = file;
}

static void on_text(const struct config_field *f, struct str text, void *arg)
{
    if (f->kind == CONFIG_FILE)
        add_file(arg, text);
}

struct secret_files *receiver_files_read(const struct receiver *r, struct arena *a)
{
    struct found found = {.arena = a};
    struct str token_file = aws_env_token_file(&(struct receivers){.v = r, .n = 1});

    if (token_file.n > 0)
        add_file(&found, token_file);
    for (size_t i = 0; i < r->n; i++)
        config_each_text(&r->v[i].integration->section, r->v[i].config, "http_config", on_text,
                         &found);
    return secret_files_new(found.v, found.n);
}
