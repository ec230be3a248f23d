/* Validates a client_request and copies it into a struct call, the client's own representation of
 * an accepted request. */
#include "common/io/client/client_internal.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

#include <curl/curl.h>
#include <stdlib.h>

/* Validates the email fields that are sent in SMTP commands, so that they cannot inject other
 * commands. */
static int check_mail(const struct engine_mail *m, struct err *err)
{
    const struct str strings[] = {m->host, m->port, m->hello, m->from, m->username, m->identity};
    uint64_t port;

    for (size_t i = 0; i < ARRAY_SIZE(strings); i++) {
        if (client_has_control(strings[i], 0x20) || strings[i].n > KIB(1))
            return err_set(err, -EINVAL,
                           "the SMTP host, port, hello name, sender address, username or identity "
                           "is too long or contains control characters");
    }
    if (m->to_n == 0 || m->to_n > CLIENT_RECIPIENTS_MAX)
        return err_set(err, -EINVAL, "an email must have between 1 and %d recipients",
                       CLIENT_RECIPIENTS_MAX);
    for (size_t i = 0; i < m->to_n; i++) {
        if (m->to[i].n == 0 || m->to[i].n > KIB(1) || client_has_control(m->to[i], 0x21) ||
            memchr(m->to[i].p, '>', m->to[i].n) != NULL)
            return err_set(
                err, -EINVAL,
                "a recipient's email address is empty, is too long or contains invalid characters");
    }
    for (size_t i = 0; i < m->host.n; i++) {
        if (strchr("/?#@[]\\%", m->host.p[i]) != NULL)
            return err_set(err, -EINVAL, "the SMTP host contains invalid characters");
    }
    if (m->host.n == 0 || client_has_control(m->host, 0x21) || client_has_control(m->from, 0x21) ||
        str_find_char(m->from, '>') < m->from.n || client_has_control(m->hello, 0x21))
        return err_set(err, -EINVAL,
                       "the SMTP host is empty, or the host, sender address or hello name contains "
                       "invalid characters");
    if (!str_to_u64(m->port, &port) || port == 0 || port > 65535)
        return err_set(err, -EINVAL, "invalid SMTP port \"" STR_FMT "\"",
                       STR_ARG(str_sub(m->port, 0, 40)));
    return 0;
}

int client_check_request(const struct client_request *r, struct err *err)
{
    if (r->timeout_ms <= 0 || r->connect_timeout_ms < 0)
        return err_set(err, -EINVAL, "the request timeout is missing or invalid");
    if (r->receiver && r->tls != NULL)
        return err_set(err, -EINVAL,
                       "a request to a receiver cannot use the federation's mutual TLS settings");
    if (r->mail != NULL)
        return r->receiver ? check_mail(r->mail, err)
                           : err_set(err, -EINVAL, "email can only be sent to a receiver");
    if (r->method != NULL && !ascii_is_token(str_from(r->method)))
        return err_set(err, -EINVAL, "invalid HTTP method");
    if (r->headers_n > CLIENT_HEADERS_MAX)
        return err_set(err, -EINVAL, "too many HTTP headers (maximum %d)", CLIENT_HEADERS_MAX);
    for (size_t i = 0; i < r->headers_n; i++) {
        int rc = client_check_header(&r->headers[i], err);

        if (rc < 0)
            return rc;
    }
    if ((r->tls != NULL) != (r->peer.n > 0) || client_has_control(r->peer, 0x21))
        return err_set(err, -EINVAL, "mutual TLS requires both TLS settings and a valid peer name");
    if (r->tls != NULL && !str_starts_nocase(r->url, STR("https://")))
        return err_set(err, -EINVAL, "mutual TLS requires an https:// URL");
    return 0;
}

/* Copies s to *at with a terminating NUL, advances *at, and returns the copy. */
static char *copy_string(char **at, struct str s)
{
    char *p = *at;

    if (s.n > 0)             /* The terminating NUL is added below. */
        memcpy(p, s.p, s.n); // NOLINT(bugprone-not-null-terminated-result)
    p[s.n] = '\0';
    *at += s.n + 1;
    return p;
}

static struct str method_of(const struct client_request *r)
{
    return str_from(r->method != NULL ? r->method : r->body.n > 0 ? "POST" : "GET");
}

size_t client_call_bytes(const struct client_request *r)
{
    size_t n = sizeof(struct call) + method_of(r).n + 1 + r->url.n + 1 + r->body.n + 1;

    for (size_t i = 0; i < r->headers_n; i++)
        n += sizeof(struct client_header) + r->headers[i].name.n + 1 + r->headers[i].value.n + 1;
    return n;
}

/* Converts an internationalized host name such as bücher.example to the Punycode form used in
 * certificates and DNS. Returns the host unchanged if it cannot be converted. */
static struct str ascii_host(struct str host, struct arena *a)
{
    CURLU *u = curl_url();
    char *ascii = NULL;
    struct str ret = host;

    if (u != NULL && curl_url_set(u, CURLUPART_HOST, host.p, 0) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_HOST, &ascii, CURLU_PUNYCODE) == CURLUE_OK)
        ret = arena_str(a, str_from(ascii));
    curl_free(ascii);
    curl_url_cleanup(u);
    return ret;
}

static void copy_mail(struct call *call, const struct engine_mail *from)
{
    struct arena *a = arena_new(KIB(1));
    struct engine_mail *m = ARENA_NEW(a, struct engine_mail);
    struct str *to = ARENA_ARRAY(a, struct str, from->to_n);
    struct str *const strings[] = {&m->host,     &m->port,     &m->hello,  &m->username,
                                   &m->identity, &m->password, &m->secret, &m->from};

    *m = *from;
    m->tls = NULL; /* The TLS settings are kept in the queue's transport. */
    for (size_t i = 0; i < ARRAY_SIZE(strings); i++)
        *strings[i] = arena_str(a, *strings[i]);
    if (!client_is_ascii(m->host))
        m->host = ascii_host(m->host, a);
    for (size_t i = 0; i < from->to_n; i++)
        to[i] = arena_str(a, from->to[i]);
    m->to = to;
    call->mail = m;
    call->mail_arena = a;
}

struct call *client_call_new(const struct client_request *r, int64_t now_mono_ms)
{
    size_t bytes = client_call_bytes(r);
    struct client_header *headers;
    char *at;
    struct call *call = xmalloc(bytes);

    memset(call, 0, sizeof(*call));
    headers = (struct client_header *)(void *)(call + 1);
    at = (char *)(headers + r->headers_n);
    for (size_t i = 0; i < r->headers_n; i++) {
        const struct client_header *h = &r->headers[i];

        headers[i].name = (struct str){.p = copy_string(&at, h->name), .n = h->name.n};
        headers[i].value = (struct str){.p = copy_string(&at, h->value), .n = h->value.n};
    }
    call->spec = (struct client_call_spec){
        .method = copy_string(&at, method_of(r)),
        .url = copy_string(&at, r->url),
        .headers = headers,
        .headers_n = r->headers_n,
        .connect_timeout_ms = r->connect_timeout_ms > 0 ? r->connect_timeout_ms : r->timeout_ms,
        .response_bytes_max =
            r->response_bytes_max > 0 ? r->response_bytes_max : CLIENT_RESPONSE_BYTES_DEFAULT,
        .arg = call,
    };
    call->spec.body = (struct str){.p = copy_string(&at, r->body), .n = r->body.n};
    call->id = r->id;
    call->bytes = bytes;
    call->sent_mono_ms = now_mono_ms;
    call->due_mono_ms = now_mono_ms + r->timeout_ms;
    call->attempt_timeout_ms = r->receiver ? r->timeout_ms : 0;
    if (r->mail != NULL)
        copy_mail(call, r->mail);
    return call;
}

void client_call_set_destination(struct call *call, const struct url_parts *url)
{
    free(call->destination.host);
    call->destination = (struct call_destination){.host = xstrndup(url->host.p, url->host.n),
                                                  .port = url->port,
                                                  .https = url->https,
                                                  .has_user = url->has_user};
}

void client_call_free(struct call *call)
{
    client_profile_unref(call->token_profile);
    arena_free(call->mail_arena);
    free(call->destination.host);
    free(call->url);
    free(call);
}
