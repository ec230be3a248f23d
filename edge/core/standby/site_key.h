/* The site key, which signs standby messages and links. Global nodes send it together with
 * reopen_window, and the edge stores both. */
#pragma once

#include "common/base/str.h"

struct json_view;
struct out;
struct row_op;
struct standby;

#define STANDBY_SEAL_N 64 /* hexadecimal digits */

/* An answer to a poll for directives may have it, and reopen_window. */
void standby_take_key(struct standby *s, const struct json_view *answer, struct out *out);
bool standby_restore_key(struct standby *s, const struct row_op *row); /* false: it is neither */
void standby_seal(const struct standby *s, struct str text, char ret[STANDBY_SEAL_N + 1]);
bool standby_seal_holds(const struct standby *s, struct str text, struct str seal);
