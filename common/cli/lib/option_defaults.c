#include "common/cli/lib/option_defaults.h"

#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/base/yaml/yaml.h"
#include "common/cli/lib/text_input.h"
#include "common/io/sys/files.h"

#define SETTINGS_BYTES_MAX MIB(1)

static const struct {
    const char *base; /* Environment variable whose value is prepended to the path, or NULL. */
    const char *path;
    /* The location is skipped if this environment variable is set. May be NULL. */
    const char *unless;
    enum cli_settings from;
} locations[] = {
    {"XDG_CONFIG_HOME", "/tocsin/tocsinctl.yml", NULL, CLI_SETTINGS_OWN},
    {"HOME", "/.config/tocsin/tocsinctl.yml", "XDG_CONFIG_HOME", CLI_SETTINGS_OWN},
    {"HOME", "/.config/amtool/config.yml", NULL, CLI_SETTINGS_AMTOOL},
    {NULL, "/etc/amtool/config.yml", NULL, CLI_SETTINGS_AMTOOL},
    {"HOME", "/.config/prometheus/amtool.yml", NULL, CLI_SETTINGS_AMTOOL},
    {NULL, "/etc/prometheus/amtool.yml", NULL, CLI_SETTINGS_AMTOOL},
};

struct settings {
    struct yaml_node *files[ARRAY_SIZE(locations)]; /* An entry is NULL if its file is missing. */
};

static int check(const struct yaml_node *map, const char *path, struct err *err)
{
    if (map->kind == YAML_NULL)
        return 0;
    if (map->kind != YAML_MAP)
        return err_set(err, -EINVAL, "%s:%d: expected a map of option names to values", path,
                       map->line);
    for (size_t i = 0; i < map->n; i++)
        if (map->items[i]->kind != YAML_SCALAR && map->items[i]->kind != YAML_NULL)
            return err_set(err, -EINVAL,
                           "%s:%d: " STR_FMT " must be a single value, not a list or a map", path,
                           map->key_lines[i], STR_ARG(map->keys[i]));
    return 0; /* Unknown keys are allowed because they may belong to other commands or versions. */
}

static int read_file(struct arena *arena, const char *path, struct yaml_node **ret, struct err *err)
{
    struct error_list m CLEARED_ERRORS = {0};
    struct buf text CLEARED = BUF_EMPTY;
    int rc;

    rc = file_read(path, SETTINGS_BYTES_MAX, &text, err);
    if (rc == 0 && yaml_parse_standard(arena_str(arena, buf_str(&text)), arena, ret, &m) < 0)
        rc = err_set(err, -EINVAL, "%s:%d: %s", path, m.v[0].line, m.v[0].text);
    else if (rc == 0)
        rc = check(*ret, path, err);
    return rc == -ENOENT || rc == -ENOTDIR ? 0 : rc;
}

/* Returns the path of a settings file, or NULL if the environment variables rule out that
 * location. */
static const char *path_of(struct arena *arena, size_t location)
{
    const char *base = locations[location].base != NULL ? getenv(locations[location].base) : "";
    const char *unless =
        locations[location].unless != NULL ? getenv(locations[location].unless) : NULL;

    if (base == NULL || (locations[location].base != NULL && base[0] == '\0') ||
        (unless != NULL && unless[0] != '\0'))
        return NULL;
    return arena_fmt(arena, "%s%s", base, locations[location].path).p;
}

int settings_load(enum cli_settings which, const struct settings **ret, struct err *err)
{
    struct settings *s = ARENA_NEW(cli_arena(), struct settings);

    for (size_t i = 0; i < ARRAY_SIZE(locations); i++) {
        const char *path = locations[i].from <= which ? path_of(cli_arena(), i) : NULL;

        if (path != NULL && read_file(cli_arena(), path, &s->files[i], err) < 0)
            return err_wrap(err, "could not load config file");
    }
    *ret = s;
    return 0;
}

/* Looks up an option in one file. amtool's deprecated key comment_required is accepted if the file
 * does not set require-comment. */
static const struct yaml_node *find(const struct yaml_node *map, const char *option)
{
    const struct yaml_node *n = yaml_find(map, option);

    if (n == NULL && strcmp(option, "require-comment") == 0)
        n = yaml_find(map, "comment_required");
    return n;
}

const char *settings_find(const struct settings *s, const char *option, enum cli_settings which)
{
    for (size_t i = 0; i < ARRAY_SIZE(locations); i++) {
        const struct yaml_node *n =
            s->files[i] != NULL && locations[i].from <= which ? find(s->files[i], option) : NULL;

        if (n != NULL)
            return n->kind == YAML_SCALAR ? n->text.p : NULL;
    }
    return NULL;
}

bool settings_amtool_sets(const struct settings *s, const char *option)
{
    for (size_t i = 0; i < ARRAY_SIZE(locations); i++) {
        if (locations[i].from == CLI_SETTINGS_AMTOOL && s->files[i] != NULL &&
            find(s->files[i], option) != NULL)
            return true;
    }
    return false;
}

bool settings_parse_bool(const char *text, bool *ret_on)
{
    *ret_on = STR_IS_ONE_OF(str_from(text), "", "true", "True", "TRUE", "1", "t", "T", "yes", "on");
    return *ret_on ||
           STR_IS_ONE_OF(str_from(text), "false", "False", "FALSE", "0", "f", "F", "no", "off");
}
