#include "common/io/sys/gossip_sockaddr.h"

#include "common/io/sys/host_port.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>

/* Prefix of IPv4-mapped addresses, ::ffff:0:0/96. */
static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

static void set_v6(struct gossip_address *a, const uint8_t bytes[16])
{
    a->n = memcmp(bytes, mapped, sizeof(mapped)) == 0 ? 4 : 16;
    memcpy(a->bytes, bytes + 16 - a->n, a->n);
}

struct gossip_address net_address_of(const struct sockaddr *sa)
{
    struct gossip_address a = {0};
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;

    if (sa->sa_family == AF_INET) {
        memcpy(&v4, sa, sizeof(v4));
        a.n = 4;
        a.port = ntohs(v4.sin_port);
        memcpy(a.bytes, &v4.sin_addr, 4);
    } else if (sa->sa_family == AF_INET6) {
        memcpy(&v6, sa, sizeof(v6));
        a.port = ntohs(v6.sin6_port);
        set_v6(&a, v6.sin6_addr.s6_addr);
    }
    return a;
}

int net_address_family(const struct gossip_address *a)
{
    return a->n == 4 || memcmp(a->bytes, mapped, sizeof(mapped)) == 0 ? AF_INET : AF_INET6;
}

socklen_t net_address_to(const struct gossip_address *a, int family, struct sockaddr_storage *ret)
{
    bool plain = net_address_family(a) == AF_INET;
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(a->port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(a->port)};

    *ret = (struct sockaddr_storage){0};
    if (family == AF_INET) {
        if (!plain || a->n == 0)
            return 0;
        memcpy(&v4.sin_addr, a->bytes + a->n - 4, 4);
        memcpy(ret, &v4, sizeof(v4));
        return sizeof(v4);
    }
    if (a->n == 4)
        memcpy(v6.sin6_addr.s6_addr, mapped, sizeof(mapped));
    memcpy(v6.sin6_addr.s6_addr + 16 - a->n, a->bytes, a->n);
    memcpy(ret, &v6, sizeof(v6));
    return a->n == 0 ? 0 : sizeof(v6);
}

int net_address_parse(const char *text, struct gossip_address *ret, struct err *err)
{
    struct gossip_address a = {0};
    struct address_text t;
    uint8_t v6[16];
    uint64_t port;

    if (address_split(text, &t, err) < 0)
        return err->code;
    if (inet_pton(AF_INET, t.host, a.bytes) == 1)
        a.n = 4;
    else if (inet_pton(AF_INET6, t.host, v6) == 1)
        set_v6(&a, v6);
    else
        return err_set(err, -EINVAL, "\"%s\" is not an IP address", t.host);
    if (!str_to_u64(str_from(t.port), &port))
        return err_set(err, -EINVAL, "missing port in address \"%s\"", text);
    a.port = (uint16_t)port;
    *ret = a;
    return 0;
}
