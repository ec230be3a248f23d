/* Detects the kind of a tocsin configuration file from its top-level keys. Users sometimes pass one
 * kind where another is expected, which would otherwise only produce an error for every line. */
#pragma once

#include "common/base/str.h"

enum config_kind_of {
    CONFIG_OF_EDGE,
    CONFIG_OF_WATCH,
    CONFIG_OF_FEDERATION,
    CONFIG_OF_GLOBAL,
    CONFIG_OF_WEB,
    CONFIG_OF_CLUSTER_TLS,
    CONFIG_OF_HTTP,     /* The file of tocsinctl's --http.config.file. */
    CONFIG_OF_SETTINGS, /* tocsinctl.yml, or amtool's equivalent. */
    CONFIG_OF_ROUTE_TESTS,
    CONFIG_OF_TEAM,
    CONFIG_OF_USERS,
    CONFIG_OF_SCENARIOS,
    CONFIG_KINDS
};

/* Returns the kind that recognizes the most top-level keys of the file. `expected` wins a tie.
 * The file's name is used only if no kind recognizes any key. */
enum config_kind_of config_kind_detect(const char *path, struct str text,
                                       enum config_kind_of expected);

/* If the file appears to be of a different kind than `asked`, returns a description of that kind
 * and how to check it. Otherwise returns NULL. */
const char *config_kind_other(const char *path, struct str text, enum config_kind_of asked);
