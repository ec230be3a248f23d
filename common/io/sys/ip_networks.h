/* Lists of IP networks, and whether an address is in one: where requests to receivers may go, and
 * what goes there without a proxy. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

struct sockaddr;

struct ip {
    bool v4;
    uint8_t bytes[16]; /* of IPv4 the first four */
};

/* An IPv4 address in an IPv6 one (::ffff:0:0/96, and NAT64's 64:ff9b::/96) is the IPv4 address. An
 * unspecified address is loopback: that is where Linux connects to. */
bool ip_from_sockaddr(struct ip *ret, const struct sockaddr *a); /* false: neither family */
bool ip_from_text(struct ip *ret, struct str text); /* brackets around IPv6 are fine, zones not */
bool ip_is_loopback(const struct ip *ip);

#define IP_TEXT_BYTES 46
const char *ip_text(const struct ip *ip, char ret[IP_TEXT_BYTES]);

struct network {
    struct ip base;
    unsigned bits;
};

struct networks {
    struct network *v;
    size_t n, cap;
};

#define NETWORKS_MAX 1000

bool network_parse(struct network *ret, struct str text); /* a CIDR, or an address alone */
bool network_has(const struct network *n, const struct ip *ip);
/* CIDRs with commas between; appends. Zeroed is an empty list. */
MUST_CHECK int networks_parse(struct networks *ret, struct str list, struct err *err);
void networks_clear(struct networks *n);
bool networks_have(const struct networks *n, const struct ip *ip);

/* Where connections may go. Zeroed: everywhere. */
struct destinations {
    struct networks allow; /* empty: everything */
    struct networks deny;  /* stands before allow */
};

void destinations_clear(struct destinations *d);
/* 0, or -EACCES with words for a person. */
MUST_CHECK int destinations_check(const struct destinations *d, const struct ip *ip,
                                  struct err *err);
