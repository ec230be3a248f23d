/* Tests the cluster transport with two instances, a and b, on loopback. Also tests the resolver for
 * peer names. */
#include "tests/lib/certs.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include "common/base/vec.h"
#include "common/io/cluster/resolver.h"
#include "common/io/cluster/transport.h"
#include "common/io/cluster/transport_tls.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/gossip_sockaddr.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/revocations.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define TEST_TIMEOUT_MS (20 * MS_PER_S)

struct received {
    enum cluster_event what;
    uint64_t number, conn_id;
    struct gossip_address address;
    struct buf bytes;
};

struct end {
    struct transport *t;
    struct transport_tls *tls; /* Owned by t. NULL if TLS is off. */
    struct gossip_address at;
    uint64_t accept_id; /* ID to assign to incoming connections, or 0 to reject them. */
    struct {
        struct received **v;
        size_t n, cap;
    } received;
};

static struct loop *loop;
static struct end a, b;
static int64_t close_ms; /* The close_ms option for transports that are created next. */

static void on_event(const struct engine_cluster_input *in, void *arg)
{
    struct end *e = arg;
    struct received *last = e->received.n > 0 ? e->received.v[e->received.n - 1] : NULL, *h;

    if (in->what == CLUSTER_BYTES && last != NULL && last->what == CLUSTER_BYTES &&
        last->conn_id == in->conn_id) {
        buf_add_str(&last->bytes, in->bytes);
        return;
    }
    h = xcalloc(1, sizeof(*h));
    h->what = in->what;
    h->number = in->number;
    h->conn_id = in->conn_id;
    h->address = in->address;
    buf_init(&h->bytes, 0);
    buf_add_str(&h->bytes, in->bytes);
    *VEC_PUSH(&e->received) = h;
    if (in->what == CLUSTER_ACCEPTED)
        transport_carry_out(e->t, &(struct engine_cluster){.accepted = {in->number, e->accept_id}});
}

static void open_end(struct end *e)
{
    struct transport_options o = {.on_event = on_event, .arg = e, .close_ms = close_ms};
    struct err err;

    *e = (struct end){.accept_id = 100};
    assert_int_equal(transport_bind("127.0.0.1:0", true, &o.sockets, &err), 0);
    e->at = (struct gossip_address){.n = 4, .bytes = {127, 0, 0, 1}, .port = o.sockets.port};
    assert_int_equal(transport_new(loop, &o, &e->t, &err), 0);
}

static void close_end(struct end *e)
{
    transport_free(e->t);
    VEC_EACH (&e->received, struct received *, h) {
        buf_clear(&(*h)->bytes);
        free(*h);
    }
    VEC_CLEAR(&e->received);
}

static int set_up(void **state)
{
    (void)state;
    close_ms = 0;
    assert_int_equal(loop_new(&loop), 0);
    (void)loop_enter(loop);
    open_end(&a);
    open_end(&b);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    close_end(&a);
    close_end(&b);
    loop_free(loop);
    return 0;
}

static const struct received *find(const struct end *e, enum cluster_event what, uint64_t conn_id)
{
    for (size_t i = e->received.n; i-- > 0;)
        if (e->received.v[i]->what == what &&
            (conn_id == 0 || e->received.v[i]->conn_id == conn_id))
            return e->received.v[i];
    return NULL;
}

static const struct received *wait_for(const struct end *e, enum cluster_event what,
                                       uint64_t conn_id)
{
    int64_t end = clock_mono_ms() + TEST_TIMEOUT_MS;

    while (find(e, what, conn_id) == NULL) {
        if (clock_mono_ms() > end)
            fail_msg("no event %d", (int)what);
        loop_step(loop);
    }
    return find(e, what, conn_id);
}

static void wait_for_bytes(const struct end *e, uint64_t conn_id, size_t n)
{
    int64_t end = clock_mono_ms() + TEST_TIMEOUT_MS;

    while (find(e, CLUSTER_BYTES, conn_id) == NULL ||
           find(e, CLUSTER_BYTES, conn_id)->bytes.n < n) {
        if (clock_mono_ms() > end)
            fail_msg("%zu bytes have not come", n);
        loop_step(loop);
    }
}

static void run_conn_op(struct end *e, enum gossip_conn_action what, uint64_t id, struct str bytes)
{
    struct gossip_conn_op op = {.what = what, .id = id, .to = b.at, .bytes = bytes};

    transport_carry_out(e->t, &(struct engine_cluster){.conns = &op, .conns_n = 1});
}

static void datagram_arrives_with_the_sender_address(void **state)
{
    struct gossip_packet p = {.to = b.at, .bytes = STR("hello")};
    const struct received *h;

    (void)state;
    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    h = wait_for(&b, CLUSTER_PACKET, 0);
    assert_str_eq(buf_str(&h->bytes), "hello");
    assert_true(gossip_address_eq(&h->address, &a.at));
}

static void unsendable_datagram_is_counted_as_dropped(void **state)
{
    struct gossip_packet p = {.to = {.n = 16, .bytes = {0x20, 1}, .port = 1}, .bytes = STR("x")};

    (void)state;
    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    assert_int_equal(transport_stats(a.t).packets_dropped, 1);
}

static void connection_is_bidirectional_and_flushed_before_close(void **state)
{
    size_t big_n = MIB(4);
    char *big = xmalloc(big_n);

    (void)state;
    memset(big, 'z', big_n);
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    (void)wait_for(&a, CLUSTER_OPENED, 7);
    run_conn_op(&a, GOSSIP_CONN_WRITE, 7, STR("ping"));
    wait_for_bytes(&b, 100, 4);
    run_conn_op(&b, GOSSIP_CONN_WRITE, 100, (struct str){.p = big, .n = big_n});
    run_conn_op(&b, GOSSIP_CONN_CLOSE, 100, STR_EMPTY);
    assert_str_eq(buf_str(&wait_for(&a, CLUSTER_CLOSED, 7)->bytes), "");
    assert_int_equal(find(&a, CLUSTER_BYTES, 7)->bytes.n, big_n);
    /* b gets no event for a close that it requested itself. */
    assert_null(find(&b, CLUSTER_CLOSED, 100));
    assert_int_equal(transport_stats(a.t).outgoing, 0);
    assert_int_equal(transport_stats(b.t).incoming, 0);
    free(big);
}

static void failed_connect_is_reported_as_closed(void **state)
{
    struct gossip_conn_op op = {.what = GOSSIP_CONN_OPEN, .id = 8, .to = b.at};
    struct transport_sockets s;
    struct err err;

    (void)state;
    assert_int_equal(transport_bind("127.0.0.1:0", true, &s, &err), 0);
    op.to.port = s.port;
    transport_sockets_close(&s); /* This leaves a port without a listener. */
    transport_carry_out(a.t, &(struct engine_cluster){.conns = &op, .conns_n = 1});
    assert_str_eq(buf_str(&wait_for(&a, CLUSTER_CLOSED, 8)->bytes), "Connection refused");
    assert_int_equal(transport_stats(a.t).dials_failed, 1);
    op = (struct gossip_conn_op){.what = GOSSIP_CONN_OPEN, .id = 9};
    transport_carry_out(a.t, &(struct engine_cluster){.conns = &op, .conns_n = 1});
    /* The failure is reported later, never inside transport_carry_out. */
    assert_null(find(&a, CLUSTER_CLOSED, 9));
    (void)wait_for(&a, CLUSTER_CLOSED, 9);
}

static void rejected_connection_is_reset(void **state)
{
    (void)state;
    b.accept_id = 0;
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    assert_str_eq(buf_str(&wait_for(&a, CLUSTER_CLOSED, 7)->bytes), "Connection reset by peer");
    assert_int_equal(transport_stats(b.t).incoming, 0);
    assert_int_equal(transport_stats(b.t).rejected, 1);
}

static void dropped_connection_reports_no_more_events(void **state)
{
    (void)state;
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    (void)wait_for(&a, CLUSTER_OPENED, 7);
    (void)wait_for(&b, CLUSTER_ACCEPTED, 0);
    run_conn_op(&a, GOSSIP_CONN_DROP, 7, STR_EMPTY);
    assert_true(wait_for(&b, CLUSTER_CLOSED, 100)->bytes.n > 0);
    assert_null(find(&a, CLUSTER_CLOSED, 7));
    /* A write to a dropped connection is ignored. */
    run_conn_op(&a, GOSSIP_CONN_WRITE, 7, STR("late"));
}

static void queued_bytes_per_connection_are_limited(void **state)
{
    size_t n = TRANSPORT_CONN_BYTES_MAX + 1;
    char *p = xcalloc(1, n);

    (void)state;
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    (void)wait_for(&a, CLUSTER_OPENED, 7);
    run_conn_op(&a, GOSSIP_CONN_WRITE, 7, (struct str){.p = p, .n = n});
    (void)wait_for(&a, CLUSTER_CLOSED, 7);
    assert_int_equal(transport_stats(a.t).outgoing, 0);
    free(p);
}

/* Opens n idle connections from 127.0.0.<host> to b, and waits until b has accepted or rejected
 * each one. */
static void connect_from(uint8_t host, int *fds, size_t n)
{
    struct gossip_address from = {.n = 4, .bytes = {127, 0, 0, host}};
    uint64_t before = transport_stats(b.t).accepted + transport_stats(b.t).rejected;
    int64_t end = clock_mono_ms() + TEST_TIMEOUT_MS;
    struct sockaddr_storage at, to;
    socklen_t at_n = net_address_to(&from, AF_INET, &at);
    socklen_t to_n = net_address_to(&b.at, AF_INET, &to);

    for (size_t i = 0; i < n; i++) {
        fds[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        assert_int_equal(bind(fds[i], (struct sockaddr *)&at, at_n), 0);
        assert_int_equal(connect(fds[i], (struct sockaddr *)&to, to_n), 0);
        b.accept_id++;
        while (transport_stats(b.t).accepted + transport_stats(b.t).rejected < before + i + 1) {
            assert_true(clock_mono_ms() < end);
            loop_step(loop);
        }
    }
}

static void close_all(const int *fds, size_t n)
{
    for (size_t i = 0; i < n; i++)
        close(fds[i]);
}

static void incoming_connections_are_limited(void **state)
{
    int fds[TRANSPORT_INCOMING_MAX + 1];

    (void)state;
    for (uint8_t i = 0; i < 4; i++)
        connect_from(1 + i, fds + (ptrdiff_t)i * (TRANSPORT_INCOMING_MAX / 4),
                     TRANSPORT_INCOMING_MAX / 4);
    connect_from(5, fds + TRANSPORT_INCOMING_MAX, 1);
    assert_int_equal(transport_stats(b.t).incoming, TRANSPORT_INCOMING_MAX);
    assert_int_equal(transport_stats(b.t).rejected, 1);
    close_all(fds, ARRAY_SIZE(fds));
}

/* This test also runs with TLS, where the limit must apply before the handshake. */
static void incoming_connections_per_address_are_limited(void **state)
{
    int fds[TRANSPORT_SOURCE_MAX + 2];

    (void)state;
    connect_from(1, fds, TRANSPORT_SOURCE_MAX + 1);
    assert_int_equal(transport_stats(b.t).incoming, TRANSPORT_SOURCE_MAX);
    connect_from(2, fds + TRANSPORT_SOURCE_MAX + 1, 1);
    assert_int_equal(transport_stats(b.t).incoming, TRANSPORT_SOURCE_MAX + 1);
    assert_int_equal(transport_stats(b.t).rejected, 1);
    close_all(fds, ARRAY_SIZE(fds));
}

static void unread_response_bytes_per_address_are_limited(void **state)
{
    size_t n = TRANSPORT_CONN_BYTES_MAX / 2 + 1;
    char *p = xcalloc(1, n);
    int fds[2];

    (void)state;
    connect_from(1, fds, 2);
    run_conn_op(&b, GOSSIP_CONN_WRITE, b.accept_id - 1, (struct str){.p = p, .n = n});
    run_conn_op(&b, GOSSIP_CONN_WRITE, b.accept_id, (struct str){.p = p, .n = n});
    (void)wait_for(&b, CLUSTER_CLOSED, b.accept_id);
    assert_null(find(&b, CLUSTER_CLOSED, b.accept_id - 1));
    assert_int_equal(transport_stats(b.t).incoming, 1);
    close_all(fds, 2);
    free(p);
}

struct slow_reader {
    int fd;
    struct loop_timer again;
};

static void read_some(void *arg)
{
    struct slow_reader *r = arg;
    char some[KIB(4)];

    (void)recv(r->fd, some, sizeof(some), MSG_DONTWAIT);
    loop_timer_set(&r->again, loop_now(loop).mono_ms + 5);
}

/* The client keeps reading, but so slowly that the response would take about a minute. The
 * transport must close the connection after close_ms anyway. */
static void slow_reader_is_disconnected_after_close_ms(void **state)
{
    size_t n = TRANSPORT_CONN_BYTES_MAX;
    int64_t end = clock_mono_ms() + TEST_TIMEOUT_MS;
    struct slow_reader r;
    char *p = xcalloc(1, n);

    (void)state;
    close_end(&b);
    close_ms = 100;
    open_end(&b);
    connect_from(1, &r.fd, 1);
    run_conn_op(&b, GOSSIP_CONN_WRITE, b.accept_id, (struct str){.p = p, .n = n});
    run_conn_op(&b, GOSSIP_CONN_CLOSE, b.accept_id, STR_EMPTY);
    loop_timer_init(&r.again, loop, read_some, &r);
    read_some(&r);
    while (transport_stats(b.t).incoming > 0) {
        assert_true(clock_mono_ms() < end);
        loop_step(loop);
    }
    loop_timer_cancel(&r.again);
    close(r.fd);
    free(p);
}

static void bind_error_names_the_address_in_use(void **state)
{
    struct transport_sockets s;
    char address[32];
    struct err err;

    (void)state;
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", a.at.port);
    assert_int_equal(transport_bind(address, true, &s, &err), -EADDRINUSE);
    assert_non_null(strstr(err.text, address));
}

static void addresses_are_parsed_and_converted_to_sockaddr(void **state)
{
    static const struct {
        const char *text, *want;
        int family;
    } cases[] = {{"10.1.2.3:9094", "10.1.2.3:9094", AF_INET},
                 {"[::ffff:10.1.2.3]:1", "10.1.2.3:1", AF_INET},
                 {"[2001:db8::1]:65535", "[2001:db8::1]:65535", AF_INET6},
                 {"[::1]:1", "[::1]:1", AF_INET6},
                 {"[fe80::]:1", "[fe80::]:1", AF_INET6},
                 {"[1:0:0:2:0:0:0:3]:1", "[1:0:0:2::3]:1", AF_INET6},
                 {"[1:0:2:3:4:5:6:7]:1", "[1:0:2:3:4:5:6:7]:1", AF_INET6}};
    struct arena *arena = arena_new(0);
    struct sockaddr_storage at;
    struct gossip_address g;
    struct err err;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(net_address_parse(cases[i].text, &g, &err), 0);
        assert_str_eq(gossip_address_text(&g, arena), cases[i].want);
        assert_int_equal(net_address_family(&g), cases[i].family);
        assert_true(net_address_to(&g, AF_INET6, &at) > 0);
        g = net_address_of((struct sockaddr *)&at);
        assert_str_eq(gossip_address_text(&g, arena), cases[i].want);
    }
    assert_int_equal(net_address_parse("name:1", &g, &err), -EINVAL);
    arena_free(arena);
}

/* ---- TLS ---- */

static struct test_cert ca, node;
static char *dir, file[128];

static void write_file(const char *name, const char *text)
{
    char path[128];
    FILE *f;

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    f = fopen(path, "w");
    assert_non_null(f);
    (void)fputs(text, f);
    (void)fclose(f);
}

static void write_node_certificate(const char *san, long from_s, long until_s)
{
    char path[128];

    test_cert_clear(&node);
    test_cert_make(&(struct test_cert_options){.san = san, .from_s = from_s, .until_s = until_s},
                   &ca, &node);
    (void)snprintf(path, sizeof(path), "%s/node.pem", dir);
    test_cert_write(path, &node);
    (void)snprintf(path, sizeof(path), "%s/node.key", dir);
    test_key_write(path, &node);
}

static int write_tls_files(void **state)
{
    char path[128];

    (void)state;
    dir = temp_dir_new();
    (void)snprintf(file, sizeof(file), "%s/tls.yml", dir);
    (void)snprintf(path, sizeof(path), "%s/ca.pem", dir);
    test_cert_make(&(struct test_cert_options){.common_name = "ca", .ca = true}, NULL, &ca);
    test_cert_write(path, &ca);
    write_node_certificate("IP:127.0.0.1", 0, 0);
    write_file("tls.yml", "tls_server_config:\n"
                          "  cert_file: node.pem\n"
                          "  key_file: node.key\n"
                          "  client_ca_file: ca.pem\n"
                          "  client_auth_type: RequireAndVerifyClientCert\n"
                          "tls_client_config:\n"
                          "  ca_file: ca.pem\n"
                          "  cert_file: node.pem\n"
                          "  key_file: node.key\n");
    return 0;
}

static void open_tls_end(struct end *e, const char *config)
{
    struct transport_options o = {.on_event = on_event, .arg = e};
    struct error_list m;
    struct err err = {0};

    *e = (struct end){.accept_id = 100};
    error_list_init(&m);
    assert_int_equal(transport_bind("127.0.0.1:0", false, &o.sockets, &err), 0);
    e->at = (struct gossip_address){.n = 4, .bytes = {127, 0, 0, 1}, .port = o.sockets.port};
    o.advertised = e->at;
    if (transport_tls_new(loop, config, &o.tls, &m, &err) < 0)
        fail_msg("%s", err.text);
    e->tls = o.tls;
    assert_int_equal(transport_new(loop, &o, &e->t, &err), 0);
    error_list_clear(&m);
}

static int tls_set_up(void **state)
{
    (void)write_tls_files(state);
    assert_int_equal(loop_new(&loop), 0);
    (void)loop_enter(loop);
    open_tls_end(&a, file);
    open_tls_end(&b, file);
    return 0;
}

static int tls_tear_down(void **state)
{
    (void)tear_down(state);
    test_cert_clear(&ca);
    test_cert_clear(&node);
    temp_dir_remove(dir);
    return 0;
}

static void datagrams_are_sent_as_frames_over_tls(void **state)
{
    struct gossip_packet p[] = {{.to = b.at, .bytes = STR("one")},
                                {.to = b.at, .bytes = STR("two")}};
    const struct received *h;

    (void)state;
    transport_carry_out(a.t, &(struct engine_cluster){.packets = p, .packets_n = 2});
    while (b.received.n < 2)
        loop_step(loop);
    h = b.received.v[0];
    assert_int_equal(h->what, CLUSTER_PACKET);
    assert_str_eq(buf_str(&h->bytes), "one");
    assert_true(gossip_address_eq(&h->address, &a.at));
    assert_str_eq(buf_str(&b.received.v[1]->bytes), "two");
    transport_carry_out(a.t, &(struct engine_cluster){.packets = p, .packets_n = 1});
    while (b.received.n < 3)
        loop_step(loop);
    assert_int_equal(transport_stats(a.t).dialed, 1); /* All datagrams share one connection. */
    assert_int_equal(transport_stats(b.t).tls_bytes_in, 9);
}

/* Returns a TCP option of this process's connection to the port. Uses the server side if `accepted`
 * is true, and the client side otherwise. */
static int get_tcp_option(uint16_t port, bool accepted, int option)
{
    int value = -1;

    for (int fd = 0; fd < 1024; fd++) {
        struct sockaddr_in near = {0}, far = {0};
        socklen_t near_n = sizeof(near), far_n = sizeof(far), n = sizeof(value);

        if (getsockname(fd, (struct sockaddr *)&near, &near_n) == 0 &&
            getpeername(fd, (struct sockaddr *)&far, &far_n) == 0 &&
            ntohs(accepted ? near.sin_port : far.sin_port) == port)
            assert_int_equal(getsockopt(fd, IPPROTO_TCP, option, &value, &n), 0);
    }
    return value;
}

/* A network partition cannot be simulated here, so the test checks the socket options that make the
 * kernel detect one. */
static void datagram_connections_detect_a_network_partition(void **state)
{
    struct gossip_packet p = {.to = b.at, .bytes = STR("one")};

    (void)state;
    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    (void)wait_for(&b, CLUSTER_PACKET, 0);
    assert_int_equal(get_tcp_option(b.at.port, false, TCP_USER_TIMEOUT), TRANSPORT_CLOSE_MS);
    assert_int_equal(get_tcp_option(b.at.port, true, TCP_KEEPIDLE), TRANSPORT_IDLE_S);
}

static void connections_work_over_tls(void **state)
{
    (void)state;
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    (void)wait_for(&a, CLUSTER_OPENED, 7);
    run_conn_op(&a, GOSSIP_CONN_WRITE, 7, STR("ping"));
    wait_for_bytes(&b, 100, 4);
    run_conn_op(&b, GOSSIP_CONN_WRITE, 100, STR("pong"));
    run_conn_op(&b, GOSSIP_CONN_CLOSE, 100, STR_EMPTY);
    assert_str_eq(buf_str(&wait_for(&a, CLUSTER_CLOSED, 7)->bytes), "");
    assert_str_eq(buf_str(&find(&a, CLUSTER_BYTES, 7)->bytes), "pong");
    assert_int_equal(transport_stats(b.t).tls_streams_in, 1);
}

static void client_without_a_certificate_is_rejected(void **state)
{
    struct end c;
    char path[128];

    (void)state;
    write_file("none.yml", "tls_server_config: {cert_file: node.pem, key_file: node.key}\n"
                           "tls_client_config: {ca_file: ca.pem}\n");
    (void)snprintf(path, sizeof(path), "%s/none.yml", dir);
    open_tls_end(&c, path);
    run_conn_op(&c, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    (void)wait_for(&c, CLUSTER_CLOSED, 7);
    assert_null(find(&b, CLUSTER_ACCEPTED, 0));
    assert_int_equal(transport_stats(b.t).tls_read_errors, 1);
    close_end(&c);
}

/* Revokes the certificate that both transports use, but gives the revocation list only to e. */
static struct revocations *revoke_peer_of(struct end *e)
{
    struct revocations *r = revocations_new(NULL);
    char *path = temp_dir_file(dir, "ca.crl");
    struct err err = {0};

    test_crl_write(path, &ca, (const long[]){1}, 1, -60, 3600);
    assert_int_equal(revocations_watch(r, path, &err), 0);
    transport_tls_set_revocations(e->tls, r);
    free(path);
    return r;
}

static void a_revoked_client_is_disconnected_and_cannot_reconnect(void **state UNUSED)
{
    struct gossip_packet p = {.to = b.at, .bytes = STR("one")};
    struct revocations *r;

    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    (void)wait_for(&b, CLUSTER_PACKET, 0);
    r = revoke_peer_of(&b);
    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    while (transport_stats(b.t).incoming > 0 && b.received.n == 1)
        loop_step(loop);
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    (void)wait_for(&a, CLUSTER_CLOSED, 7);
    assert_int_equal(b.received.n, 1);
    revocations_free(r);
}

static void nothing_is_sent_to_a_revoked_server(void **state UNUSED)
{
    struct gossip_packet p = {.to = b.at, .bytes = STR("one")};
    struct revocations *r;

    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    (void)wait_for(&b, CLUSTER_PACKET, 0);
    r = revoke_peer_of(&a);
    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    transport_carry_out(a.t, &(struct engine_cluster){.packets = &p, .packets_n = 1});
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    assert_str_eq(buf_str(&wait_for(&a, CLUSTER_CLOSED, 7)->bytes), "certificate revoked");
    while (transport_stats(a.t).outgoing > 0 || transport_stats(b.t).incoming > 0)
        loop_step(loop);
    assert_int_equal(b.received.n, 1);
    revocations_free(r);
}

static void server_certificate_for_another_address_is_rejected(void **state)
{
    (void)state;
    close_end(&b);
    write_node_certificate("IP:127.0.0.9", 0, 0);
    open_tls_end(&b, file);
    run_conn_op(&a, GOSSIP_CONN_OPEN, 7, STR_EMPTY);
    assert_non_null(strstr(wait_for(&a, CLUSTER_CLOSED, 7)->bytes.p, "IP address mismatch"));
}

static void errors_in_the_tls_config_file_are_reported(void **state)
{
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"tls_client_config: {}\n", "tls_server_config is required and must be a map"},
        {"tls_server_config: {cert_file: node.pem}\n", "missing one of key or key_file"},
        {"tls_server_config: {cert_file: node.pem, key_file: node.key}\nother: 1\n", "other"},
        {"tls_server_config: {cert_file: node.pem, key_file: node.key}\ntls_client_config: 1\n",
         "tls_client_config must be a map"},
    };
    struct transport_tls *t;
    struct error_list m;
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        write_file("tls.yml", cases[i].text);
        error_list_init(&m);
        assert_int_equal(transport_tls_new(loop, file, &t, &m, &err), -EINVAL);
        if (m.n == 0 || strstr(m.v[0].text, cases[i].want) == NULL)
            fail_msg("%zu: %s", i, m.n > 0 ? m.v[0].text : "no mistake");
        error_list_clear(&m);
    }
    (void)state;
}

/* ---- Resolver ---- */

struct resolve_results {
    size_t times, n;
    struct gossip_address first;
};

static void on_resolved(const struct gossip_address *v, size_t n, void *arg)
{
    struct resolve_results *r = arg;

    r->times++;
    r->n = n;
    if (n > 0)
        r->first = v[0];
}

static void wait_for_results(const struct resolve_results *r, size_t times)
{
    int64_t end = clock_mono_ms() + TEST_TIMEOUT_MS;

    while (r->times < times) {
        assert_true(clock_mono_ms() < end);
        loop_step(loop);
    }
}

static void names_resolve_to_unique_addresses(void **state)
{
    const char *const names[] = {"127.0.0.1:30001", "127.0.0.1:30001", "127.0.0.2:30001"};
    struct resolve_results r = {0};
    struct resolver_options o = {
        .names = names, .names_n = ARRAY_SIZE(names), .on_resolved = on_resolved, .arg = &r};
    struct resolver *resolver = resolver_new(loop, &o);

    (void)state;
    resolver_look_up(resolver);
    resolver_look_up(resolver); /* Ignored, because a lookup is already running. */
    wait_for_results(&r, 1);
    assert_int_equal(r.n, 2);
    assert_int_equal(r.first.port, 30001);
    assert_int_equal(resolver_stats(resolver).lookups, 1);
    resolver_look_up(resolver);
    resolver_free(resolver); /* Freeing the resolver during a lookup must be safe. */
}

static void failed_lookup_is_counted_and_returns_no_addresses(void **state)
{
    const char *const names[] = {"256.1.1.1.invalid:1"};
    struct resolve_results r = {0};
    struct resolver_options o = {
        .names = names, .names_n = 1, .retry_period_ms = 1, .on_resolved = on_resolved, .arg = &r};
    struct resolver *resolver = resolver_new(loop, &o);

    (void)state;
    resolver_look_up(resolver);
    wait_for_results(&r, 1);
    assert_int_equal(r.n, 0);
    assert_int_equal(resolver_stats(resolver).failures, 1);
    resolver_free(resolver);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
        T(datagram_arrives_with_the_sender_address),
        T(unsendable_datagram_is_counted_as_dropped),
        T(connection_is_bidirectional_and_flushed_before_close),
        T(failed_connect_is_reported_as_closed),
        T(rejected_connection_is_reset),
        T(dropped_connection_reports_no_more_events),
        T(queued_bytes_per_connection_are_limited),
        T(incoming_connections_are_limited),
        T(incoming_connections_per_address_are_limited),
        T(unread_response_bytes_per_address_are_limited),
        T(slow_reader_is_disconnected_after_close_ms),
        T(bind_error_names_the_address_in_use),
        T(addresses_are_parsed_and_converted_to_sockaddr),
#define TLS(f) cmocka_unit_test_setup_teardown(f, tls_set_up, tls_tear_down)
        TLS(datagrams_are_sent_as_frames_over_tls),
        TLS(datagram_connections_detect_a_network_partition),
        TLS(incoming_connections_per_address_are_limited),
        TLS(connections_work_over_tls),
        TLS(client_without_a_certificate_is_rejected),
        TLS(server_certificate_for_another_address_is_rejected),
        TLS(a_revoked_client_is_disconnected_and_cannot_reconnect),
        TLS(nothing_is_sent_to_a_revoked_server),
        TLS(errors_in_the_tls_config_file_are_reported),
#undef TLS
        T(names_resolve_to_unique_addresses),
        T(failed_lookup_is_counted_and_returns_no_addresses),
#undef T
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
