/* Parses IP addresses and lists of networks, and tests whether a list contains an address. The
 * networks restrict the destinations of requests to receivers, select the destinations that bypass
 * the proxy, and identify trusted authentication proxies. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

struct sockaddr;

struct ip {
    bool v4;
    uint8_t bytes[16]; /* An IPv4 address uses the first four bytes. */
};

/* Both ip_from_* functions normalize the address. An IPv4 address embedded in IPv6 (::ffff:0:0/96
 * or the NAT64 prefix 64:ff9b::/96) becomes plain IPv4. The unspecified address becomes loopback,
 * because Linux connects to loopback in that case. */
/* Returns false unless `a` is IPv4 or IPv6. */
bool ip_from_sockaddr(struct ip *ret, const struct sockaddr *a);
/* Accepts brackets around IPv6, but no zone ID. */
bool ip_from_text(struct ip *ret, struct str text);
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

/* Accepts a CIDR block or a single address. */
bool network_parse(struct network *ret, struct str text);
bool network_contains(const struct network *n, const struct ip *ip);
/* Parses comma-separated CIDR blocks and appends them to *ret. A zeroed *ret is an empty list. */
MUST_CHECK int networks_parse(struct networks *ret, struct str list, struct err *err);
void networks_clear(struct networks *n);

/* Allow and deny lists for outgoing connections. A zeroed struct allows all destinations. */
struct destinations {
    struct networks allow; /* An empty list allows all destinations. */
    struct networks deny;  /* Takes precedence over allow. */
};

void destinations_clear(struct destinations *d);
/* Returns 0 if connections to ip are allowed, or -EACCES with a user-facing error message. */
MUST_CHECK int destinations_check(const struct destinations *d, const struct ip *ip,
                                  struct err *err);
