#include "common/daemon/cluster_options.h"

#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/gossip_sockaddr.h"
#include "common/io/sys/host_port.h"
#include "common/io/sys/log_writer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

#define LOG_COMPONENT "cluster"

static int check_address(const char *flag, const char *address, struct err *err)
{
    struct address_text t;

    if (address_split(address, &t, err) < 0)
        return err_wrap(err, "--%s", flag);
    return 0;
}

int cluster_settings_check(const struct cluster_settings *c, struct err *err)
{
    const struct {
        const char *flag;
        int64_t ms;
    } positive[] = {
        {"cluster.gossip-interval", c->gossip_interval_ms},
        {"cluster.pushpull-interval", c->pushpull_interval_ms},
        {"cluster.tcp-timeout", c->tcp_timeout_ms},
        {"cluster.probe-timeout", c->probe_timeout_ms},
        {"cluster.probe-interval", c->probe_interval_ms},
        {"cluster.reconnect-interval", c->reconnect_interval_ms},
        {"cluster.reconnect-timeout", c->reconnect_timeout_ms},
    };

    /* Like Alertmanager, ignore the other flags if clustering is disabled. */
    if (c->listen_address[0] == '\0')
        return 0;
    for (size_t i = 0; i < ARRAY_SIZE(positive); i++) {
        if (positive[i].ms <= 0)
            return err_set(err, -EINVAL, "--%s must be positive", positive[i].flag);
    }
    if (strlen(c->peer_name) > CLUSTER_NAME_MAX)
        return err_set(err, -EINVAL, "--cluster.peer-name is too long (maximum %d bytes)",
                       CLUSTER_NAME_MAX);
    for (size_t i = 0; i < c->peers.n; i++) {
        if (check_address("cluster.peer", c->peers.v[i], err) < 0)
            return err->code;
    }
    if (c->advertise_address[0] != '\0' &&
        check_address("cluster.advertise-address", c->advertise_address, err) < 0)
        return err->code;
    return check_address("cluster.listen-address", c->listen_address, err);
}

struct cluster_options cluster_settings_options(const struct cluster_settings *c,
                                                const struct cluster_self *self)
{
    return (struct cluster_options){.name = str_from(self->name),
                                    .label = str_from(c->label),
                                    .at = self->at,
                                    .web = str_from(self->web),
                                    .peers_n = c->peers.n,
                                    .timing = {.probe_interval_ms = c->probe_interval_ms,
                                               .probe_timeout_ms = c->probe_timeout_ms,
                                               .gossip_interval_ms = c->gossip_interval_ms,
                                               .push_pull_interval_ms = c->pushpull_interval_ms,
                                               .tcp_timeout_ms = c->tcp_timeout_ms},
                                    .reconnect_interval_ms = c->reconnect_interval_ms,
                                    .reconnect_timeout_ms = c->reconnect_timeout_ms,
                                    .settle_timeout_ms = c->settle_timeout_ms};
}

struct transport_options cluster_transport_options(const struct cluster_settings *c,
                                                   const struct cluster_self *self)
{
    return (struct transport_options){
        .sockets = self->sockets, .advertised = self->at, .close_ms = c->tcp_timeout_ms};
}

/* ---- Node name ---- */

/* Generates a node name that consists of "edge-" and a ULID (48 bits of time and 80 random bits in
 * base 32). Alertmanager uses bare ULIDs, so the prefix sorts this node after every Alertmanager,
 * including those that start later. This matters because an Alertmanager that sorts after this node
 * would wait for it and then send stale state, regardless of what this node sent in the meantime
 * (see peer_turns.h). */
static void random_name(char ret[CLUSTER_NAME_MAX + 1])
{
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ", prefix[] = "edge-";
    char *ulid = ret + sizeof(prefix) - 1;
    uint64_t ms = (uint64_t)clock_wall_ms();
    uint8_t random_bytes[16];

    memcpy(ret, prefix, sizeof(prefix));
    entropy_fill(random_bytes, sizeof(random_bytes));
    for (size_t i = 10; i > 0; i--, ms >>= 5)
        ulid[i - 1] = digits[ms & 31];
    for (size_t i = 0; i < sizeof(random_bytes); i++)
        ulid[10 + i] = digits[random_bytes[i] & 31];
    ulid[10 + sizeof(random_bytes)] = '\0';
}

/* ---- Advertised address ---- */

static bool is_private(struct in_addr ip)
{
    uint32_t v = ntohl(ip.s_addr);

    return v >> 24 == 10 || v >> 20 == (172 << 4 | 1) || v >> 16 == (192 << 8 | 168);
}

/* Finds the first private IPv4 address on an interface that is up. Falls back to a public address
 * if allow_public is set. */
static bool find_address(bool allow_public, char ret[INET6_ADDRSTRLEN])
{
    struct ifaddrs *all, *found = NULL;

    if (getifaddrs(&all) < 0)
        return false;
    for (int want_private = 1; want_private >= (allow_public ? 0 : 1); want_private--) {
        for (struct ifaddrs *i = all; i != NULL && found == NULL; i = i->ifa_next) {
            const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)i->ifa_addr;

            if (v4 != NULL && v4->sin_family == AF_INET && (i->ifa_flags & IFF_UP) != 0 &&
                (i->ifa_flags & IFF_LOOPBACK) == 0 &&
                is_private(v4->sin_addr) == (want_private == 1))
                found = i;
        }
    }
    if (found != NULL)
        (void)inet_ntop(AF_INET,
                        &((const struct sockaddr_in *)(const void *)found->ifa_addr)->sin_addr, ret,
                        INET6_ADDRSTRLEN);
    freeifaddrs(all);
    return found != NULL;
}

static void add_address(char ret[CLUSTER_ADDRESS_MAX], const char *ip, const char *port)
{
    (void)snprintf(ret, CLUSTER_ADDRESS_MAX, strchr(ip, ':') != NULL ? "[%s]:%s" : "%s:%s", ip,
                   port);
}

static int resolve_advertised(const char *address, const char *port, struct cluster_self *ret,
                              struct err *err)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    struct address_text t;
    char ip[INET6_ADDRSTRLEN];
    int rc;

    if (address_split(address, &t, err) < 0)
        return err->code;
    rc = getaddrinfo(t.host, NULL, &hints, &found);
    if (rc != 0)
        return err_set(err, -EINVAL, "--cluster.advertise-address: cannot resolve %s: %s", t.host,
                       gai_strerror(rc));
    rc = getnameinfo(found->ai_addr, found->ai_addrlen, ip, sizeof(ip), NULL, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
    if (rc != 0)
        return err_set(err, -EINVAL, "--cluster.advertise-address: %s", gai_strerror(rc));
    add_address(ret->address, ip, strcmp(t.port, "0") == 0 ? port : t.port);
    return 0;
}

static bool is_wildcard(const struct gossip_address *a)
{
    static const uint8_t zeros[sizeof(a->bytes)];

    return memcmp(a->bytes, zeros, a->n) == 0;
}

/* Returns the address that the socket is bound to, because --cluster.listen-address may be a host
 * name. */
static struct gossip_address bound_address(int fd)
{
    struct sockaddr_storage at = {0};
    socklen_t n = sizeof(at);

    (void)getsockname(fd, (struct sockaddr *)&at, &n); /* Cannot fail on a bound socket. */
    return net_address_of((struct sockaddr *)&at);
}

static int determine_address(const struct cluster_settings *c, struct cluster_self *self,
                             struct err *err)
{
    struct gossip_address bound = bound_address(self->sockets.tcp);
    char ip[INET6_ADDRSTRLEN] = "127.0.0.1", port[8];

    (void)snprintf(port, sizeof(port), "%u", self->sockets.port);
    if (c->advertise_address[0] != '\0')
        return resolve_advertised(c->advertise_address, port, self, err);
    if (!is_wildcard(&bound))
        (void)inet_ntop(bound.n == 4 ? AF_INET : AF_INET6, bound.bytes, ip, sizeof(ip));
    else if (!find_address(c->allow_public_address, ip))
        log_warn("no private IP address found; advertising the loopback address, which peers on "
                 "other hosts cannot reach",
                 KV("hint", "set --cluster.advertise-address"));
    add_address(self->address, ip, port);
    return 0;
}

static void warn_if_unencrypted(const struct cluster_settings *c, const struct cluster_self *self)
{
    if (c->tls_config[0] == '\0' && (self->at.n != 4 || self->at.bytes[0] != 127))
        log_warn(
            "cluster traffic is not encrypted, so anyone who can reach the cluster port can read "
            "it and join the cluster; restrict access to the port or set --cluster.tls-config",
            KV("address", self->address));
}

int cluster_self_init(const struct cluster_settings *c, struct cluster_self *ret, struct err *err)
{
    struct cluster_self self = {.sockets = {.tcp = -1, .udp = -1}};
    bool udp = c->tls_config[0] == '\0';

    if (c->listen_address[0] == '\0') {
        *ret = self;
        return 0;
    }
    if (transport_bind(c->listen_address, udp, &self.sockets, err) < 0)
        return err_wrap(err, "--cluster.listen-address");
    if (determine_address(c, &self, err) < 0 ||
        net_address_parse(self.address, &self.at, err) < 0) {
        transport_sockets_close(&self.sockets);
        return err->code;
    }
    if (c->peer_name[0] != '\0')
        (void)snprintf(self.name, sizeof(self.name), "%s", c->peer_name);
    else
        random_name(self.name);
    warn_if_unencrypted(c, &self);
    *ret = self;
    return 0;
}
