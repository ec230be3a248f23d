/* Loads a list of nodes, such as [{name: g1, url: "https://g1:9195"}]. */
#pragma once

#include "common/core/schema/schema.h"

#define CONFIG_NODES_MAX 16

struct config_node {
    struct str name; /* Matches [a-z0-9-]{1,63} and is unique in the list. */
    struct str url;  /* Has no trailing slash. */
};

struct config_nodes {
    const struct config_node *v;
    size_t n;
};

extern const struct config_section config_node_section;
/* Loads the list into *ret. Each URL must be https://host[:port] with nothing after it. If any_http
 * is set, plain HTTP and a path are also allowed. */
void config_nodes_load(struct config_loader *l, const struct yaml_node *node, const char *what,
                       bool any_http, struct config_nodes *ret);
