#include "common/core/schema/node_list_load.h"

#include "common/base/text/search.h"
#include "common/core/model/cert_identity.h"

#define KEYS_OF struct config_node
static const struct config_field fields[] = {
    KEY(name, STR, "Name of the global node. It must match the name in the node's certificate.",
        .required = true),
    KEY(url, URL, "URL at which the global node can be reached.", .required = true),
};
const struct config_section config_node_section = {"node", KEYS(fields)};

static void check_url(struct config_loader *l, int line, bool any_http, struct str *url)
{
    struct str https = STR("https://");
    bool is_https = str_starts_nocase(*url, https);

    while (url->n > 0 && url->p[url->n - 1] == '/')
        url->n--;
    if (any_http) {
        if (str_find_char(*url, '?') < url->n || str_find_char(*url, '#') < url->n)
            config_error(l, line, "url must not contain a query string or a fragment");
        return;
    }
    if (!is_https)
        config_error(l, line, "url must start with https://");
    for (size_t i = https.n; i < url->n && is_https; i++) {
        if (strchr("/?#@", url->p[i]) != NULL) {
            config_error(l, line,
                         "url must have the form https://host:port, without a path, query string "
                         "or credentials");
            return;
        }
    }
}

static void check_unique(struct config_loader *l, const struct yaml_node *list,
                         const struct config_node *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < i; k++) {
            if (v[i].name.n > 0 && str_eq(v[i].name, v[k].name))
                config_error(l, list->items[i]->line,
                             "node \"" STR_FMT "\" is listed more than once", STR_ARG(v[i].name));
            if (v[i].url.n > 0 && str_eq(v[i].url, v[k].url))
                config_error(l, list->items[i]->line,
                             "url \"" STR_FMT "\" is used by more than one node",
                             STR_ARG(v[i].url));
        }
    }
}

void config_nodes_load(struct config_loader *l, const struct yaml_node *node, const char *what,
                       bool any_http, struct config_nodes *ret)
{
    *ret = (struct config_nodes){0};
    if (!config_is_list(l, node, what))
        return;
    if (node->n > CONFIG_NODES_MAX) {
        config_error(l, node->line, "%s: too many nodes (maximum %d)", what, CONFIG_NODES_MAX);
        return;
    }

    const struct config_section section = {what, KEYS(fields)};
    struct config_node *v = ARENA_ARRAY(l->arena, struct config_node, node->n);

    for (size_t i = 0; i < node->n; i++) {
        const struct yaml_node *item = node->items[i];

        config_load(l, item, &section, &v[i]);
        if (v[i].name.n > 0 && !identity_name_valid(v[i].name))
            config_error(l, item->line,
                         "invalid node name \"" STR_FMT
                         "\"; use 1 to 63 lowercase letters, digits or hyphens",
                         STR_ARG(str_sub(v[i].name, 0, 70)));
        if (v[i].url.n > 0)
            check_url(l, item->line, any_http, &v[i].url);
    }
    check_unique(l, node, v, node->n);
    *ret = (struct config_nodes){.v = v, .n = node->n};
}
