#include "tests/lib/smtp_server.h"

#include "common/base/queue.h"

#include <arpa/inet.h>
#include <assert.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <event2/listener.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define ANSWERS_MAX 64

struct session {
    TAILQ_ENTRY(session) link;
    struct smtp_server *server;
    struct bufferevent *bev;
    bool encrypted, in_data, closing;
};

struct smtp_server {
    struct event_base *base;
    struct evconnlistener *listener;
    SSL_CTX *tls;
    bool implicit;
    TAILQ_HEAD(, session) sessions;
    unsigned port, mails;
    struct {
        const char *command, *answer;
    } answers[ANSWERS_MAX];
    size_t answers_n;
    struct buf seen;
};

static void on_read(struct bufferevent *bev, void *arg);
static void on_write(struct bufferevent *bev, void *arg);
static void on_event(struct bufferevent *bev, short what, void *arg);

static void session_free(struct session *s)
{
    TAILQ_REMOVE(&s->server->sessions, s, link);
    bufferevent_free(s->bev);
    free(s);
}

static void attach_bufferevent(struct session *s, struct bufferevent *bev)
{
    assert(bev != NULL);
    s->bev = bev;
    bufferevent_setcb(bev, on_read, on_write, on_event, s);
    bufferevent_enable(bev, EV_READ | EV_WRITE);
}

static struct bufferevent *tls_on(struct session *s, int fd)
{
    return bufferevent_openssl_socket_new(s->server->base, fd, SSL_new(s->server->tls),
                                          BUFFEREVENT_SSL_ACCEPTING, BEV_OPT_CLOSE_ON_FREE);
}

static const char *answer_to(const struct smtp_server *s, const char *line)
{
    for (size_t i = s->answers_n; i > 0; i--) {
        const char *command = s->answers[i - 1].command;

        if ((command[0] == '\0') != (line[0] == '\0'))
            continue;
        if (strncmp(line, command, strlen(command)) == 0)
            return s->answers[i - 1].answer;
    }
    return "502 what?";
}

static void answer(struct session *s, const char *line)
{
    const char *text = answer_to(s->server, line);

    if (strcmp(text, SMTP_SERVER_HANG) == 0)
        return;
    if (strcmp(text, SMTP_SERVER_CLOSE) == 0) {
        bufferevent_disable(s->bev, EV_READ);
        s->closing = true;
        bufferevent_trigger(s->bev, EV_WRITE,
                            BEV_TRIG_IGNORE_WATERMARKS | BEV_TRIG_DEFER_CALLBACKS);
        return;
    }
    evbuffer_add_printf(bufferevent_get_output(s->bev), "%s\r\n", text);
    if (strncmp(text, "354", 3) == 0)
        s->in_data = true;
}

static void on_line(struct session *s, const char *line)
{
    struct smtp_server *server = s->server;

    buf_add_fmt(&server->seen, "%s%s\n", server->tls != NULL && !s->encrypted ? "clear: " : "",
                line);
    if (s->in_data) {
        if (strcmp(line, ".") != 0)
            return;
        s->in_data = false;
        server->mails++;
    }
    answer(s, line);
}

/* Handles STARTTLS and returns true if TLS was started. Writes the reply directly to the socket,
 * because data in the old bufferevent is lost when that is freed. */
static bool handle_starttls(struct session *s, const char *line)
{
    const char *text = answer_to(s->server, line);
    struct bufferevent *old = s->bev;
    int fd = bufferevent_getfd(old);

    if (s->server->tls == NULL || s->encrypted || strcmp(line, "STARTTLS") != 0 ||
        strncmp(text, "220", 3) != 0)
        return false;
    buf_add_fmt(&s->server->seen, "clear: STARTTLS\n");
    if (dprintf(fd, "%s\r\n", text) < 0)
        return false;
    attach_bufferevent(s, tls_on(s, dup(fd)));
    s->encrypted = true;
    bufferevent_free(old);
    return true;
}

static void on_read(struct bufferevent *bev, void *arg)
{
    struct session *s = arg;
    char *line;

    while (!s->closing && s->bev == bev &&
           (line = evbuffer_readln(bufferevent_get_input(bev), NULL, EVBUFFER_EOL_CRLF)) != NULL) {
        if (!handle_starttls(s, line))
            on_line(s, line);
        free(line);
    }
}

static void on_write(struct bufferevent *bev, void *arg)
{
    struct session *s = arg;

    if (s->closing && evbuffer_get_length(bufferevent_get_output(bev)) == 0)
        session_free(s);
}

static void on_event(struct bufferevent *bev, short what, void *arg)
{
    (void)bev;
    if (what & (BEV_EVENT_EOF | BEV_EVENT_ERROR))
        session_free(arg);
}

static void on_accept(struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *addr,
                      int addr_n, void *arg)
{
    struct smtp_server *server = arg;
    struct session *s = xcalloc(1, sizeof(*s));

    (void)listener;
    (void)addr;
    (void)addr_n;
    s->server = server;
    s->encrypted = server->implicit;
    TAILQ_INSERT_TAIL(&server->sessions, s, link);
    attach_bufferevent(s, server->implicit
                              ? tls_on(s, fd)
                              : bufferevent_socket_new(server->base, fd, BEV_OPT_CLOSE_ON_FREE));
    answer(s, "");
}

struct smtp_server *smtp_server_new(struct event_base *base, SSL_CTX *tls, bool implicit)
{
    static const char *const usual[][2] = {
        {"", "220 here"},         {"EHLO", "250-here\r\n250-8BITMIME\r\n250 STARTTLS"},
        {"HELO", "250 here"},     {"STARTTLS", "220 go"},
        {"AUTH", "235 yes"},      {"MAIL", "250 yes"},
        {"RCPT", "250 yes"},      {"DATA", "354 go"},
        {".", "250 taken as 42"}, {"QUIT", "221 bye"},
    };
    struct sockaddr_in addr = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct smtp_server *s = xcalloc(1, sizeof(*s));
    socklen_t n = sizeof(addr);
    int rc;

    s->base = base;
    s->tls = tls;
    s->implicit = implicit;
    TAILQ_INIT(&s->sessions);
    buf_init(&s->seen, 0);
    for (size_t i = 0; i < ARRAY_SIZE(usual); i++)
        smtp_server_answer(s, usual[i][0], usual[i][1]);
    s->listener = evconnlistener_new_bind(base, on_accept, s, LEV_OPT_CLOSE_ON_FREE, -1,
                                          (struct sockaddr *)&addr, sizeof(addr));
    assert(s->listener != NULL);
    rc = getsockname(evconnlistener_get_fd(s->listener), (struct sockaddr *)&addr, &n);
    assert(rc == 0);
    (void)rc;
    s->port = ntohs(addr.sin_port);
    return s;
}

void smtp_server_free(struct smtp_server *s)
{
    if (s == NULL)
        return;
    while (!TAILQ_EMPTY(&s->sessions))
        session_free(TAILQ_FIRST(&s->sessions));
    evconnlistener_free(s->listener);
    SSL_CTX_free(s->tls);
    buf_clear(&s->seen);
    free(s);
}

void smtp_server_use_starttls(struct smtp_server *s)
{
    s->implicit = false;
}

unsigned smtp_server_port(const struct smtp_server *s)
{
    return s->port;
}

void smtp_server_answer(struct smtp_server *s, const char *command, const char *answer)
{
    assert(s->answers_n < ANSWERS_MAX);
    s->answers[s->answers_n].command = command;
    s->answers[s->answers_n++].answer = answer;
}

const struct buf *smtp_server_seen(const struct smtp_server *s)
{
    return &s->seen;
}

unsigned smtp_server_mails(const struct smtp_server *s)
{
    return s->mails;
}
