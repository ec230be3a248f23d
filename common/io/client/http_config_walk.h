/* Walks over the settings of an http_config: a text that tells equal ones from others, and deep
 * copies. In memory only: the text holds the secrets. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/core/schema/http_config.h"

/* With `key` each value is appended, with `arena` each text is replaced by its copy there. */
struct config_visit {
    struct buf *key;     /* or NULL */
    struct arena *arena; /* or NULL */
};

void visit_tls(struct config_visit *v, struct tls_config *c);
void visit_proxy(struct config_visit *v, struct proxy_config *c);
/* Pointers in it are replaced by copies, too. In a copy oauth2->claims is NULL: who needs them
 * makes JSON of the original by yaml_to_json. */
void visit_http(struct config_visit *v, struct http_config *c);

/* YAML as JSON, as Go would marshal what it has read: for claims. */
void yaml_to_json(const struct yaml_node *n, struct buf *b);
