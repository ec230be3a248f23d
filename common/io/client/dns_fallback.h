/* Where hosts were last reached, for when names cannot be looked up: a page need not wait for the
 * name server. Certificates are checked against the name all the same. */
#pragma once

#include "common/base/base.h"
#include "common/base/str.h"

struct client_address; /* a map; NULL is an empty one */

#define CLIENT_ADDRESSES_MAX 1000 /* hosts; no more are remembered */
/* After a name was looked up in vain its address is used at once, without asking again. */
#define CLIENT_ADDRESS_INSTEAD_MS (60 * MS_PER_S)

void client_addresses_free(struct client_address **all);
/* It was reached at that address. */
void client_address_reached(struct client_address **all, struct str host, const char *ip);
/* Its name was looked up in vain; false when no address is known. */
bool client_address_lost(struct client_address **all, struct str host, int64_t now_mono_ms);
/* What is to be used instead of a look-up, or NULL. Lent until the next change. */
const char *client_address_instead(struct client_address *const *all, struct str host,
                                   int64_t now_mono_ms);
/* It was not reached: the next look-up decides. */
void client_address_missed(struct client_address **all, struct str host);
