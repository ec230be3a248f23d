#include "common/cli/config/config_kind.h"

#include "common/base/text/search.h"
#include "common/base/yaml/yaml.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/text_input.h"
#include "common/core/config/am_config.h"
#include "common/core/schema/http_config.h"
#include "common/io/cluster/transport_tls.h"
#include "common/io/server/web_config_parse.h"
#include "edge/core/config/federation_load.h"
#include "global/core/config/delegation/config_tree.h"

#define AS_ARGUMENT "; pass it to tocsinctl check-config as an argument, without an option"

static const struct {
    const struct config_section *section; /* NULL if no table lists the file's top-level keys. */
    const char *how;
} kinds[] = {
    [CONFIG_OF_EDGE] =
        {&am_config_section,
         "an Alertmanager configuration file; pass it as an argument, without an option"},
    [CONFIG_OF_WATCH] = {&watch_section,
                         "an edge's heartbeats file; pass it with --heartbeats.config"},
    [CONFIG_OF_FEDERATION] = {&federation_section,
                              "an edge's federation file; pass it with --federation.config"},
    [CONFIG_OF_GLOBAL] = {&global_section,
                          "a configuration file for the global tier; pass it with --global.config"},
    [CONFIG_OF_WEB] = {&web_file_section,
                       "a web configuration file; pass it with --web.config.file"},
    [CONFIG_OF_CLUSTER_TLS] = {&transport_tls_section,
                               "a cluster TLS configuration file" AS_ARGUMENT},
    [CONFIG_OF_HTTP] = {&http_config_section, "an HTTP client configuration file" AS_ARGUMENT},
    [CONFIG_OF_SETTINGS] = {NULL, "a settings file for tocsinctl" AS_ARGUMENT},
    [CONFIG_OF_ROUTE_TESTS] = {NULL, "a file of route tests" AS_ARGUMENT},
    [CONFIG_OF_TEAM] = {&team_file_section, "a team file" AS_ARGUMENT},
    [CONFIG_OF_USERS] = {&user_file_section, "a user file" AS_ARGUMENT},
    [CONFIG_OF_SCENARIOS] = {NULL, "a file of paging scenarios" AS_ARGUMENT},
};

/* Any option can be a key in a settings file, but only the usual ones count here. Otherwise a
 * fragment of another file, such as "receiver: team", would pass as a valid settings file. */
static size_t count_settings(const struct yaml_node *root)
{
    size_t known = 0;

    for (size_t k = 0; root->kind == YAML_MAP && k < root->n; k++) {
        bool found = STR_IS_ONE_OF(root->keys[k], "author", "require-comment", "comment_required");

        for (size_t i = 0; i < AM_OPTIONS_N; i++)
            found = found || str_eq_c(root->keys[k], am_options[i].name);
        for (size_t i = 0; i < CLI_HTTP_OPTIONS_N; i++)
            found = found || str_eq_c(root->keys[k], cli_http_options[i].name);
        known += found;
    }
    return known;
}

static size_t count_route_tests(const struct yaml_node *root)
{
    size_t known = 0;

    for (size_t i = 0; root->kind == YAML_LIST && i < root->n; i++)
        known += yaml_find(root->items[i], "labels") != NULL ||
                 yaml_find(root->items[i], "receivers") != NULL;
    return known;
}

static size_t count_known(enum config_kind_of kind, const struct yaml_node *root)
{
    const struct config_section *s = kinds[kind].section;
    size_t known = 0;

    if (kind == CONFIG_OF_SCENARIOS)
        return 0; /* config_kind_detect recognizes these. */
    if (s == NULL)
        return kind == CONFIG_OF_SETTINGS ? count_settings(root) : count_route_tests(root);
    for (size_t i = 0; i < s->fields_n; i++)
        known += yaml_find(root, s->fields[i].name) != NULL;
    return known;
}

/* Returns the kind that usually has this file name, for a file without any known key. */
static enum config_kind_of kind_by_name(const char *path)
{
    static const char *const names[CONFIG_KINDS] = {
        [CONFIG_OF_WATCH] = "heartbeats.yml", [CONFIG_OF_FEDERATION] = "federation.yml",
        [CONFIG_OF_GLOBAL] = "global.yml",    [CONFIG_OF_TEAM] = "team.yml",
        [CONFIG_OF_WEB] = "web.yml",          [CONFIG_OF_SETTINGS] = "tocsinctl.yml"};
    const char *slash = strrchr(path, '/');

    for (enum config_kind_of kind = 0; kind < CONFIG_KINDS; kind++) {
        if (names[kind] != NULL && strcmp(slash != NULL ? slash + 1 : path, names[kind]) == 0)
            return kind;
    }
    return CONFIG_OF_EDGE;
}

enum config_kind_of config_kind_detect(const char *path, struct str text,
                                       enum config_kind_of expected)
{
    struct arena *a CLEARED_ARENA = arena_new(4096);
    const struct yaml_node *root = text_input_peek(text, a);
    enum config_kind_of best = expected;

    if (root == NULL)
        return expected == CONFIG_OF_EDGE && kind_by_name(path) == CONFIG_OF_TEAM ? CONFIG_OF_TEAM
                                                                                  : expected;
    for (enum config_kind_of kind = 0; kind < CONFIG_KINDS; kind++) {
        if (count_known(kind, root) > count_known(best, root))
            best = kind;
    }
    if (count_known(best, root) == 0 && expected == CONFIG_OF_EDGE)
        best = kind_by_name(path);
    /* All other keys of these files are also keys of global.yml. */
    if (yaml_find(root, "team") != NULL && best != CONFIG_OF_SETTINGS)
        best = CONFIG_OF_TEAM;
    else if (root->n == 1 && yaml_find(root, "users") != NULL)
        best = CONFIG_OF_USERS;
    else if (root->n == 1 && yaml_find(root, "access") != NULL && expected != CONFIG_OF_GLOBAL)
        best = CONFIG_OF_WEB; /* Both files have this key, but global.yml also needs teams. */
    else if (yaml_find(root, "scenarios") != NULL)
        best = CONFIG_OF_SCENARIOS;
    return best;
}

const char *config_kind_other(const char *path, struct str text, enum config_kind_of asked)
{
    enum config_kind_of best = config_kind_detect(path, text, asked);

    return best == asked ? NULL : kinds[best].how;
}
