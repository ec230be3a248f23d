/* The site key and reopen_window (common/core/escalation/reopen.h). The global nodes send both, and
 * the edge stores them because it needs them when no global node is reachable.
 *
 * The global nodes derive the site key from their shared secret and give it only to the edges of
 * that site. The edges sign their standby messages and links with it. Without a signature, anyone
 * who can reach the cluster port could forge an acknowledgement. */
#pragma once

#include "common/base/buf.h"

struct json_view;
struct out;
struct row_op;
struct standby;

/* Length of a signature and of the site key, in hexadecimal digits. */
#define STANDBY_SIGNATURE_N 64

/* Stores the site key and reopen_window from a response to a directives poll, if they are present
 * and have changed. */
void standby_update_key(struct standby *s, const struct json_view *response, struct out *out);
/* Restores the site key or reopen_window from a database row. Returns false if the row holds
 * neither. */
bool standby_restore_key(struct standby *s, const struct row_op *row);
void standby_sign(const struct standby *s, struct str text, char ret[STANDBY_SIGNATURE_N + 1]);
/* Writes the signature, if there is a site key, and then the text to `b`. Returns its contents. */
struct str standby_signed_message(const struct standby *s, struct str text, struct buf *b);
bool standby_signature_is_valid(const struct standby *s, struct str text, struct str signature);
