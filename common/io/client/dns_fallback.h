/* Remembers the IP address at which each host was last reached, and uses it if DNS fails, so that a
 * DNS outage does not delay pages. Certificates are still verified against the host name. */
#pragma once

#include "common/base/base.h"
#include "common/base/str.h"

struct client_address; /* Hash table of hosts. NULL is an empty table. */

#define CLIENT_ADDRESSES_MAX 1000 /* Maximum number of hosts. Further hosts are not remembered. */
/* After a failed DNS lookup, the remembered address is used for this long without another
 * lookup. */
#define CLIENT_ADDRESS_FALLBACK_MS (60 * MS_PER_S)

void client_addresses_free(struct client_address **all);
/* Records that the host was reached at this IP address. */
void client_address_reached(struct client_address **all, struct str host, const char *ip);
/* Records a failed DNS lookup and activates the fallback address. Returns false if no address is
 * known for the host. */
bool client_address_lookup_failed(struct client_address **all, struct str host,
                                  int64_t now_mono_ms);
/* Returns the fallback address to use instead of a DNS lookup, or NULL. The string is valid until
 * the table is next modified. */
const char *client_address_fallback(struct client_address *const *all, struct str host,
                                    int64_t now_mono_ms);
/* Records that the host could not be reached, so that the next request uses DNS again. */
void client_address_unreachable(struct client_address **all, struct str host);
