#include "common/cli/config/config_kind.h"

#include "common/base/yaml/yaml.h"
#include "common/core/config/am_config.h"
#include "common/io/cluster/transport_tls.h"
#include "common/io/server/web_config_parse.h"
#include "edge/core/config/federation_load.h"
#include "global/core/config/config.h"

static const struct {
    const struct config_section *section;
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
    [CONFIG_OF_CLUSTER_TLS] =
        {&transport_tls_section,
         "a cluster TLS configuration file; pass it as an argument, without an option"},
};

static size_t count_known(const struct config_section *s, const struct yaml_node *root)
{
    size_t known = 0;

    for (size_t i = 0; i < s->fields_n; i++)
        known += yaml_find(root, s->fields[i].name) != NULL;
    return known;
}

enum config_kind_of config_kind_detect(struct str text, enum config_kind_of expected)
{
    struct arena *a = arena_new(4096);
    struct yaml_node *root = NULL;
    enum config_kind_of best = expected;
    struct error_list m;

    error_list_init(&m);
    if (yaml_parse_standard(text, a, &root, &m) == 0) {
        for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
            if (count_known(kinds[i].section, root) > count_known(kinds[best].section, root))
                best = (enum config_kind_of)i;
        }
    }
    error_list_clear(&m);
    arena_free(a);
    return best;
}

const char *config_kind_other(struct str text, enum config_kind_of asked)
{
    enum config_kind_of best = config_kind_detect(text, asked);

    return best == asked ? NULL : kinds[best].how;
}
