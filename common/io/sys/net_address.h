/* Addresses of the cluster as sockets have them. */
#pragma once

#include "common/base/err.h"
#include "common/core/gossip/gossip.h"

#include <sys/socket.h>

/* n == 0 when it is neither IPv4 nor IPv6. IPv4 mapped into IPv6 becomes plain IPv4. */
struct gossip_address net_address_of(const struct sockaddr *sa);

/* For a socket of that family: IPv4 is mapped for one of IPv6. 0: it cannot be reached by it. */
socklen_t net_address_to(const struct gossip_address *a, int family, struct sockaddr_storage *ret);
int net_address_family(const struct gossip_address *a); /* of a socket of its own */

/* Numbers only: "10.0.0.1:9094", "[::1]:9094". */
MUST_CHECK int net_address_parse(const char *text, struct gossip_address *ret, struct err *err);
