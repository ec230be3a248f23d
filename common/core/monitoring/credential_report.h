/* A node's report on its API tokens and passwords, for the status check.
 *
 * Nodes compare a fingerprint of each password hash. Computing it needs both the hash's salt and a
 * secret key, and a report contains neither, so a fingerprint cannot confirm a guessed password. */
#pragma once

#include "common/base/json/json_fields.h"

struct engine_logins;
struct findings;

/* Warns if the token expires soon or has expired. `place` is, for example, "at site fra1". */
void credential_check_expiry(struct findings *f, const char *place, struct str token,
                             int64_t expires_wall_ms, int64_t wall_ms);
/* Writes the array "passwords". `key` must be that of the report's "secrets_key". */
void password_reports_write(struct json_writer *w, const struct engine_logins *logins,
                            struct str key);
/* Copies the array "passwords" of an edge's report. */
void password_reports_copy(struct json_writer *w, const struct json_view *report);
/* Reads an item of that array. */
bool password_report_read(const struct json_view *item, struct str *ret_login, uint64_t *ret_fp);
