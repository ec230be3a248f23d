/* Hashes the parts of a configuration that must be equal on all global nodes, or on all edges of a
 * group. These hashes are not keyed, so anyone who has one can test guesses of a secret in the
 * file. A global node must key a hash before it publishes or shows it. */
#pragma once

#include "common/base/base.h"
#include "common/base/str.h"

struct json_writer;
struct yaml_node;

enum config_part {
    /* The default templates, which are part of every template set and change between releases. Two
     * nodes can be compared only if this part is equal. */
    CONFIG_PART_RELEASE,
    CONFIG_PART_MAIN, /* global.yml or alertmanager.yml. */
    CONFIG_PART_FEDERATION,
    CONFIG_PART_TEMPLATES,
    CONFIG_PART_LOGINS,
    CONFIG_PARTS
};

struct config_hashes {
    uint32_t of[CONFIG_PARTS]; /* 0 if the part is unknown. */
};

/* Returns a hash of the values in a file. It ignores comments, formatting, the order of keys, and
 * the settings that belong to one node, such as the paths of certificates. */
uint64_t config_content_hash(const struct yaml_node *root);

/* Writes the hashes as the member "config". */
void config_hashes_put(struct json_writer *w, const struct config_hashes *h);
/* Parses the value of that member. Missing and malformed parts are unknown. */
struct config_hashes config_hashes_parse(struct str text);
