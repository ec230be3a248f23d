/* Converts between cluster addresses (struct gossip_address) and socket addresses. */
#pragma once

#include "common/base/err.h"
#include "common/core/gossip/gossip.h"

#include <sys/socket.h>

/* Converts a socket address. An IPv4-mapped IPv6 address becomes plain IPv4. The result has n == 0
 * if the address is neither IPv4 nor IPv6. */
struct gossip_address net_address_of(const struct sockaddr *sa);

/* Converts the address for use with a socket of the given family, and returns its length. IPv4
 * addresses are mapped for IPv6 sockets. Returns 0 if such a socket cannot reach the address. */
socklen_t net_address_to(const struct gossip_address *a, int family, struct sockaddr_storage *ret);
/* Returns the address's native family, AF_INET or AF_INET6. */
int net_address_family(const struct gossip_address *a);

/* Parses a numeric address such as "10.0.0.1:9094" or "[::1]:9094". Host names are rejected. */
MUST_CHECK int net_address_parse(const char *text, struct gossip_address *ret, struct err *err);
