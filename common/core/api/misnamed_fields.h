/* Rejects a request that sets a restricting field under a wrong name.
 *
 * The API ignores unknown fields, so that clients can send extra ones. That is dangerous if the
 * unknown field was meant to restrict the action: a request with "dryRun" instead of "dry_run"
 * would be carried out. An unknown field is therefore an error if it resembles a restricting field
 * that the request does not set. All other unknown fields are still ignored. */
#pragma once

#include "common/base/json/json_arena_tree.h"
#include "common/core/api/http_params.h"

/* A field without which the action would do more than the client intended. */
struct restricting_field {
    const char *name;
    enum json_kind type;  /* a name with a typo counts only if its value has this type */
    const char *synonyms; /* separated by spaces; case, "_" and "-" are ignored in all names */
    bool true_by_default;
};

/* Checks a request body for misnamed fields. If it finds one, returns -EINVAL with an error that
 * names the unknown field and the correct one. `body` is an object with unique keys, or NULL. */
MUST_CHECK int misnamed_check(const struct json_view *body, const struct restricting_field *fields,
                              size_t n, struct err *err);
/* Returns -EINVAL if a restricting field appears in the query string. Use it for requests that read
 * their fields only from the body. */
MUST_CHECK int misnamed_check_query(const struct http_params *query,
                                    const struct restricting_field *fields, size_t n,
                                    struct err *err);
