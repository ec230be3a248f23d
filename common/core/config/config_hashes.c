#include "common/core/config/config_hashes.h"

#include "common/base/hash.h"
#include "common/base/json/json.h"
#include "common/base/yaml/yaml.h"

#include <stdio.h>

#define DIGITS 8

/* Returns whether the key belongs to one node. `section` is the key of the enclosing map, or NULL
 * at the top level. */
static bool is_node_setting(const struct str *section, struct str key)
{
    if (section == NULL)
        return str_eq_c(key, "snitch") || str_eq_c(key, "spool") || str_eq_c(key, "cluster");
    if (str_eq_c(*section, "tls_config"))
        return str_eq_c(key, "cert_file") || str_eq_c(key, "key_file");
    return str_eq_c(*section, "uplink") && str_eq_c(key, "tls");
}

static uint64_t hash_node(const struct yaml_node *n, const struct str *section)
{
    uint64_t hash = n->kind == YAML_SCALAR ? xxh64(n->text.p, n->text.n, 0) : n->kind;

    for (size_t i = 0; i < n->n; i++) {
        if (n->kind == YAML_LIST)
            hash = hash_mix(hash, hash_node(n->items[i], section));
        else if (!is_node_setting(section, n->keys[i]))
            hash += xxh64(n->keys[i].p, n->keys[i].n, hash_node(n->items[i], &n->keys[i]));
    }
    return n->replaced != NULL ? hash_mix(hash, hash_node(n->replaced, section)) : hash;
}

uint64_t config_content_hash(const struct yaml_node *root)
{
    return hash_node(root, NULL);
}

void config_hashes_put(struct json_writer *w, const struct config_hashes *h)
{
    char text[CONFIG_PARTS * DIGITS + 1];

    for (size_t i = 0; i < CONFIG_PARTS; i++)
        (void)snprintf(text + i * DIGITS, DIGITS + 1, "%08x", h->of[i]);
    json_put_str(w, "config", str_from(text));
}

struct config_hashes config_hashes_parse(struct str text)
{
    struct config_hashes h = {{0}};

    for (size_t i = 0; i < CONFIG_PARTS && (i + 1) * DIGITS <= text.n; i++) {
        char padded[] = "0000000000000000";
        uint64_t value;

        memcpy(padded + DIGITS, text.p + i * DIGITS, DIGITS);
        if (str_to_hex_u64((struct str){padded, sizeof(padded) - 1}, &value))
            h.of[i] = (uint32_t)value;
    }
    return h;
}
