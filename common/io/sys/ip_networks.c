#include "common/io/sys/ip_networks.h"

#include "common/base/vec.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

static void from_v4(struct ip *ret, const uint8_t bytes[4])
{
    static const uint8_t any[4], loopback[4] = {127, 0, 0, 1};

    *ret = (struct ip){.v4 = true};
    memcpy(ret->bytes, memcmp(bytes, any, 4) == 0 ? loopback : bytes, 4);
}

static bool embeds_v4(const uint8_t bytes[16])
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    static const uint8_t nat64[12] = {0x00, 0x64, 0xff, 0x9b};

    return memcmp(bytes, mapped, 12) == 0 || memcmp(bytes, nat64, 12) == 0;
}

static void from_v6(struct ip *ret, const uint8_t bytes[16])
{
    static const uint8_t any[16];

    if (embeds_v4(bytes)) {
        from_v4(ret, bytes + 12);
        return;
    }
    *ret = (struct ip){.v4 = false};
    memcpy(ret->bytes, bytes, 16);
    if (memcmp(bytes, any, 16) == 0)
        ret->bytes[15] = 1;
}

bool ip_from_sockaddr(struct ip *ret, const struct sockaddr *a)
{
    if (a->sa_family == AF_INET) {
        struct sockaddr_in v4;

        memcpy(&v4, a, sizeof(v4));
        from_v4(ret, (const uint8_t *)&v4.sin_addr);
        return true;
    }
    if (a->sa_family == AF_INET6) {
        struct sockaddr_in6 v6;

        memcpy(&v6, a, sizeof(v6));
        from_v6(ret, v6.sin6_addr.s6_addr);
        return true;
    }
    return false;
}

/* Parses an address literally, without normalizing embedded IPv4 or unspecified addresses. Networks
 * need the address as it was written. */
static bool parse_literal(struct ip *ret, struct str text)
{
    char s[IP_TEXT_BYTES];

    if (text.n == 0 || text.n >= sizeof(s) || memchr(text.p, '\0', text.n) != NULL)
        return false;
    memcpy(s, text.p, text.n);
    s[text.n] = '\0';
    *ret = (struct ip){.v4 = inet_pton(AF_INET, s, ret->bytes) == 1};
    if (ret->v4)
        return inet_pton(AF_INET, s, ret->bytes) == 1;
    return inet_pton(AF_INET6, s, ret->bytes) == 1;
}

bool ip_from_text(struct ip *ret, struct str text)
{
    struct ip plain;

    if (text.n > 2 && text.p[0] == '[' && text.p[text.n - 1] == ']')
        text = str_sub(text, 1, text.n - 1);
    if (!parse_literal(&plain, text))
        return false;
    if (plain.v4)
        from_v4(ret, plain.bytes);
    else
        from_v6(ret, plain.bytes);
    return true;
}

bool ip_is_loopback(const struct ip *ip)
{
    static const uint8_t loopback[16] = {[15] = 1};

    return ip->v4 ? ip->bytes[0] == 127 : memcmp(ip->bytes, loopback, 16) == 0;
}

const char *ip_text(const struct ip *ip, char ret[IP_TEXT_BYTES])
{
    if (inet_ntop(ip->v4 ? AF_INET : AF_INET6, ip->bytes, ret, IP_TEXT_BYTES) == NULL)
        ret[0] = '\0';
    return ret;
}

bool network_parse(struct network *ret, struct str text)
{
    size_t slash = str_find_char(text, '/');
    uint64_t bits;

    if (!parse_literal(&ret->base, str_sub(text, 0, slash)))
        return false;
    ret->bits = ret->base.v4 ? 32 : 128;
    if (slash == text.n)
        return true;
    if (!str_to_u64(str_sub(text, slash + 1, text.n), &bits) || bits > ret->bits)
        return false;
    ret->bits = (unsigned)bits;
    if (!ret->base.v4 && bits >= 96 && embeds_v4(ret->base.bytes)) {
        struct ip v6 = ret->base;

        ret->base = (struct ip){.v4 = true};
        memcpy(ret->base.bytes, v6.bytes + 12, 4);
        ret->bits -= 96;
    }
    return true;
}

bool network_contains(const struct network *n, const struct ip *ip)
{
    unsigned whole = n->bits / 8, rest = n->bits % 8;

    if (n->base.v4 != ip->v4 || memcmp(n->base.bytes, ip->bytes, whole) != 0)
        return false;
    return rest == 0 || (n->base.bytes[whole] ^ ip->bytes[whole]) >> (8 - rest) == 0;
}

int networks_parse(struct networks *ret, struct str list, struct err *err)
{
    struct str word;

    while (list.n > 0 && str_split(&list, ',', &word)) {
        struct network n;

        word = str_trim(word);
        if (!network_parse(&n, word))
            return err_set(err, -EINVAL,
                           "invalid network \"" STR_FMT "\"; use CIDR notation, such as 10.0.0.0/8",
                           STR_ARG(str_sub(word, 0, 60)));
        if (ret->n == NETWORKS_MAX)
            return err_set(err, -EINVAL, "too many networks (maximum %d)", NETWORKS_MAX);
        *VEC_PUSH(ret) = n;
    }
    return 0;
}

void networks_clear(struct networks *n)
{
    VEC_CLEAR(n);
}

static bool networks_contain(const struct networks *n, const struct ip *ip)
{
    VEC_EACH (n, struct network, it) {
        if (network_contains(it, ip))
            return true;
    }
    return false;
}

void destinations_clear(struct destinations *d)
{
    networks_clear(&d->allow);
    networks_clear(&d->deny);
}

int destinations_check(const struct destinations *d, const struct ip *ip, struct err *err)
{
    char text[IP_TEXT_BYTES];

    if (networks_contain(&d->deny, ip))
        return err_set(err, -EACCES, "the destination %s is blocked by --receivers.deny-networks",
                       ip_text(ip, text));
    if (d->allow.n > 0 && !networks_contain(&d->allow, ip))
        return err_set(err, -EACCES,
                       "the destination %s is not allowed by --receivers.allow-networks",
                       ip_text(ip, text));
    return 0;
}
