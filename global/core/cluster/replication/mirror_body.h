/* Stores the body of a mirror in memory. A node keeps every node's mirror of a resolved incident
 * until the retention ends and rarely reads them, so these bodies are compressed. The compressed
 * form is never stored on disk or sent. */
#pragma once

#include "common/base/str.h"

struct arena;
struct mirror;

struct compressed_body {
    struct compressed_body *base; /* The body that is the dictionary, or NULL. It has no base. */
    uint32_t references;
    uint16_t n, body_n;
    char bytes[];
};

/* Replaces the body with a copy of `body`. For another node's mirror, `own` may be this node's
 * mirror of the same name, so that only the differences are kept. Otherwise it must be NULL. */
void mirror_set_body(struct mirror *m, struct str body, const struct mirror *own);
/* Call this after `own` has changed, so that its previous body can be freed. */
void mirror_recompress_body(struct mirror *m, const struct mirror *own);
void mirror_clear_body(struct mirror *m);
/* Returns the NUL-terminated body, which is borrowed from the mirror or allocated in the arena. */
struct str mirror_body(const struct mirror *m, struct arena *a);
size_t mirror_body_size(const struct mirror *m);
bool mirror_body_equals(const struct mirror *m, struct str body);
