/* Binds the cluster's TCP and UDP sockets to one port, and sets socket options on connections. */
#include "common/io/cluster/socket_options.h"

#include "common/io/cluster/transport.h"
#include "common/io/sys/gossip_sockaddr.h"
#include "common/io/sys/host_port.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

/* Attempts to find an ephemeral port that is free for both TCP and UDP. */
#define PORT_ATTEMPTS 64

static void close_fd(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

void transport_sockets_close(struct transport_sockets *s)
{
    close_fd(&s->tcp);
    close_fd(&s->udp);
}

static int open_socket(const struct addrinfo *ai, int type, uint16_t port, int *ret)
{
    int fd = socket(ai->ai_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), one = 1, zero = 0, r;
    struct sockaddr_storage at;

    if (fd < 0)
        return -errno;
    memcpy(&at, ai->ai_addr, ai->ai_addrlen);
    if (ai->ai_family == AF_INET6) {
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof(zero));
        ((struct sockaddr_in6 *)(void *)&at)->sin6_port = htons(port);
    } else {
        ((struct sockaddr_in *)(void *)&at)->sin_port = htons(port);
    }
    if (type == SOCK_STREAM)
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    if (bind(fd, (struct sockaddr *)&at, ai->ai_addrlen) == 0 &&
        (type != SOCK_STREAM || listen(fd, SOMAXCONN) == 0)) {
        *ret = fd;
        return 0;
    }
    r = -errno;
    close(fd);
    return r;
}

static int bind_pair(const struct addrinfo *ai, uint16_t port, bool udp,
                     struct transport_sockets *ret)
{
    struct transport_sockets s = {.tcp = -1, .udp = -1};
    struct sockaddr_storage at = {0};
    socklen_t n = sizeof(at);
    int r = open_socket(ai, SOCK_STREAM, port, &s.tcp);

    if (r == 0 && getsockname(s.tcp, (struct sockaddr *)&at, &n) < 0)
        r = -errno;
    if (r == 0)
        s.port = net_address_of((struct sockaddr *)&at).port;
    if (r == 0 && udp)
        r = open_socket(ai, SOCK_DGRAM, s.port, &s.udp);
    if (r == 0)
        *ret = s;
    else
        transport_sockets_close(&s);
    return r;
}

/* Returns the first IPv4 address, as Go does, or the first address if there is no IPv4 address. */
static const struct addrinfo *choose_address(const struct addrinfo *found)
{
    for (const struct addrinfo *i = found; i != NULL; i = i->ai_next) {
        if (i->ai_family == AF_INET)
            return i;
    }
    return found;
}

int transport_bind(const char *address, bool udp, struct transport_sockets *ret, struct err *err)
{
    struct addrinfo hints = {.ai_flags = AI_PASSIVE | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    struct address_text t;
    uint64_t port = 0;
    int rc, attempts;

    if (address_split(address, &t, err) < 0)
        return err->code;
    if (!str_to_u64(str_from(t.port), &port))
        return err_set(err, -EINVAL, "address \"%s\" has no valid port number", address);
    rc = getaddrinfo(t.host[0] != '\0' ? t.host : NULL, t.port, &hints, &found);
    if (rc != 0)
        return err_set(err, -EINVAL, "%s: %s", address, gai_strerror(rc));
    attempts = port == 0 ? PORT_ATTEMPTS : 1;
    do
        rc = bind_pair(choose_address(found), (uint16_t)port, udp, ret);
    while (rc == -EADDRINUSE && --attempts > 0);
    freeaddrinfo(found);
    return rc < 0 ? err_set(err, rc, "%s: %s", address, strerrordesc_np(-rc)) : 0;
}

/* ---- Socket options ---- */

void socket_set_tcp_option(int fd, int option, int value)
{
    (void)setsockopt(fd, IPPROTO_TCP, option, &value, sizeof(value));
}

void socket_reset_at_close(int fd)
{
    const struct linger none = {.l_onoff = 1};

    if (fd >= 0)
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &none, sizeof(none));
}

void socket_enable_keepalive(int fd)
{
    int one = 1;

    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
    socket_set_tcp_option(fd, TCP_KEEPIDLE, TRANSPORT_IDLE_S);
    socket_set_tcp_option(fd, TCP_KEEPINTVL, TRANSPORT_IDLE_S / 3);
    socket_set_tcp_option(fd, TCP_KEEPCNT, 3);
}

int socket_family(int fd)
{
    struct sockaddr_storage at = {0};
    socklen_t n = sizeof(at);

    return getsockname(fd, (struct sockaddr *)&at, &n) == 0 ? at.ss_family : AF_INET;
}
