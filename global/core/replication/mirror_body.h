/* Stores the body of a mirror in memory. A node keeps every node's mirror of a resolved incident
 * until the retention ends and rarely reads them, so these bodies are compressed. The compressed
 * form is never stored on disk or sent. */
#pragma once

#include "common/base/str.h"

struct arena;
struct mirror;

/* Replaces the body with a copy of `body`. */
void mirror_set_body(struct mirror *m, struct str body);
/* Returns the NUL-terminated body, which is borrowed from the mirror or allocated in the arena. */
struct str mirror_body(const struct mirror *m, struct arena *a);
size_t mirror_body_size(const struct mirror *m);
bool mirror_body_equals(const struct mirror *m, struct str body);
