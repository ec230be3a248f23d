#include "common/cli/check/check_file_list.h"

#include "common/base/vec.h"
#include "common/base/yaml/yaml.h"
#include "common/io/sys/files.h"

#include <stdlib.h>

static struct named_file *read_file(struct file_list *files, const char *path,
                                    enum config_kind_of kind)
{
    struct named_file *f = VEC_PUSH(files);
    const char *slash = strrchr(path, '/');

    *f = (struct named_file){.path = path, .kind = kind, .text = BUF_UP_TO(YAML_BYTES_MAX + 1)};
    f->directory = file_id(cli_text("%.*s.", slash != NULL ? (int)(slash - path) + 1 : 0, path));
    f->read_error.code = file_read(path, YAML_BYTES_MAX, &f->text, &f->read_error);
    return f;
}

void file_list_add(struct file_list *files, const char *path)
{
    struct named_file *f = read_file(files, path, CONFIG_OF_EDGE);

    /* amtool supports only Alertmanager's format. */
    if (f->read_error.code == 0 && strcmp(cli_program(), "amtool") != 0)
        f->kind = config_kind_detect(path, buf_str(&f->text), CONFIG_OF_EDGE);
    files->of_kind[f->kind]++;
}

void file_list_read(const struct cli_args *a, struct file_list *ret)
{
    static const char *const options[CONFIG_KINDS] = {[CONFIG_OF_WATCH] = "heartbeats.config",
                                                      [CONFIG_OF_FEDERATION] = "federation.config",
                                                      [CONFIG_OF_GLOBAL] = "global.config",
                                                      [CONFIG_OF_WEB] = "web.config.file"};

    *ret = (struct file_list){0};
    for (enum config_kind_of kind = 0; kind < CONFIG_KINDS; kind++) {
        const char *path;
        size_t at = 0;

        while (options[kind] != NULL && (path = cli_next(a, options[kind], &at)) != NULL) {
            read_file(ret, path, kind)->by_option = true;
            ret->of_kind[kind]++;
        }
    }
    for (size_t i = 0; i < a->args_n; i++)
        file_list_add(ret, a->args[i]);
}

void file_list_clear(struct file_list *files)
{
    VEC_EACH (files, struct named_file, f)
        buf_clear(&f->text);
    VEC_CLEAR(files);
}

static bool in_same_directory(const struct named_file *a, const struct named_file *b)
{
    return a->directory.inode != 0 && file_id_eq(a->directory, b->directory);
}

static const struct named_file *find_alertmanager(const struct file_list *files,
                                                  const struct named_file *f)
{
    const struct named_file *found = NULL;

    VEC_EACH (files, const struct named_file, it) {
        if (it->kind != CONFIG_OF_EDGE ||
            (files->of_kind[CONFIG_OF_EDGE] > 1 && !in_same_directory(it, f)))
            continue;
        if (found != NULL)
            return NULL;
        found = it;
    }
    return found;
}

void file_list_pair(struct file_list *files)
{
    VEC_EACH (files, struct named_file, f)
        f->alertmanager = find_alertmanager(files, f);
}

bool file_list_web_applies(const struct file_list *files, const struct named_file *web,
                           const struct named_file *federation)
{
    return web->by_option || files->of_kind[CONFIG_OF_EDGE] == 1 ||
           in_same_directory(web, federation);
}
