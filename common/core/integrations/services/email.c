/* The email integration. It renders the whole message before sending anything, unlike Alertmanager,
 * which delivers an empty or partial email if a template fails. */
#include "common/core/integrations/services/email.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/core/integrations/mail_address.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/services/email_message.h"
#include "common/core/integrations/services/email_response.h"
#include "common/core/template/gotime.h"

#include <stdlib.h>

/* Timeouts for one SMTP step, for the reply to the end of the message, and for the whole delivery.
 * RFC 5321 §4.5.3.2 allows a server minutes for every step, but a short timeout is safe until the
 * message has been handed over. After that, a retry could deliver it twice. */
#define STEP_TIMEOUT_MS (30 * MS_PER_S)
#define END_OF_DATA_TIMEOUT_MS (10 * MS_PER_MIN)
#define DELIVERY_TIMEOUT_MS (15 * MS_PER_MIN)

/* ---- envelope ---- */

/* Renders an address list and replaces line breaks with spaces, because a template may write one
 * address per line. */
static struct str render_one_line(struct message *m, struct str text)
{
    struct str s = message_text(m, text);
    char *p = arena_alloc(m->call->arena, s.n + 1);

    for (size_t i = 0; i < s.n; i++)
        p[i] = (char)(s.p[i] == '\r' || s.p[i] == '\n' ? ' ' : s.p[i]);
    return str_trim((struct str){p, s.n});
}

static int build_envelope(struct message *m, const struct email_config *c, struct engine_mail *ret,
                          struct err *err)
{
    struct arena *a = m->call->arena;
    struct str from, to;
    const struct str *list;
    size_t n;

    from = render_one_line(m, c->from);
    if (message_check(m, err) < 0)
        return err_wrap(err, "execute 'from' template");
    to = render_one_line(m, c->to);
    if (message_check(m, err) < 0)
        return err_wrap(err, "execute 'to' template");
    if (address_list_parse(a, from, &list, &n, err) < 0)
        return err_wrap(err, "parse 'from' addresses");
    if (n != 1)
        return err_set(err, -EINVAL, "must be exactly one 'from' address (got: %zu)", n);
    ret->from = list[0];
    if (address_list_parse(a, to, &ret->to, &ret->to_n, err) < 0)
        return err_wrap(err, "parse 'to' addresses");
    return ret->to_n > 0 ? 0 : err_set(err, -EINVAL, "the 'to' setting contains no email address");
}

/* Gets the CRAM-MD5 secret. Unlike Alertmanager, this removes a trailing newline from the secret
 * file, because editors usually add one. */
static int read_secret(const struct integration_call *call, const struct email_config *c,
                       struct str *ret, struct err *err)
{
    struct str content;
    int r;

    *ret = c->auth_secret;
    if (c->auth_secret_file.n == 0)
        return 0;
    r = secret_files_get(call->env->files, c->auth_secret_file, &content, err);
    if (r < 0)
        return r;
    if (str_ends(content, STR("\n")))
        content.n--;
    if (str_ends(content, STR("\r")))
        content.n--;
    *ret = content;
    return 0;
}

static int read_credentials(const struct integration_call *call, const struct email_config *c,
                            struct engine_mail *ret, struct err *err)
{
    int r;

    if (c->auth_username.n == 0)
        return 0;
    ret->username = c->auth_username;
    if (c->auth_oauth2 != NULL)
        return 0;
    ret->identity = c->auth_identity;
    r = message_secret(call, c->auth_password, c->auth_password_file, &ret->password, err);
    if (r == 0)
        r = read_secret(call, c, &ret->secret, err);
    return r;
}

/* Fills in the connection settings. The smarthost was validated when the configuration was loaded,
 * and has the form host:port, [v6]:port or :port. */
static void smarthost(const struct email_config *c, struct engine_mail *ret)
{
    size_t colon = c->smarthost.n;

    while (colon > 0 && c->smarthost.p[colon - 1] != ':')
        colon--;
    ret->port = str_sub(c->smarthost, colon, c->smarthost.n);
    ret->host = str_sub(c->smarthost, 0, colon > 0 ? colon - 1 : 0);
    if (str_starts(ret->host, STR("[")) && str_ends(ret->host, STR("]")))
        ret->host = str_sub(ret->host, 1, ret->host.n - 1);
    if (ret->host.n == 0)
        ret->host = STR("localhost");
    ret->implicit_tls = c->force_implicit_tls == CONFIG_YES ||
                        (c->force_implicit_tls == CONFIG_UNSET && str_eq_c(ret->port, "465"));
    ret->require_tls = c->require_tls == CONFIG_YES;
    ret->tls = c->tls;
    ret->hello = c->hello.n > 0 ? c->hello : STR("localhost");
    ret->step_ms = STEP_TIMEOUT_MS;
    ret->end_ms = END_OF_DATA_TIMEOUT_MS;
}

/* ---- headers ---- */

static bool has_header(const struct email_config *c, const char *name)
{
    LABELS_EACH (&c->headers, it) {
        if (str_eq_c(it->name, name))
            return true;
    }
    return false;
}

/* Returns true for the MIME headers that are always generated. Configured values for them are
 * ignored, because duplicate headers would make the message ambiguous. */
static bool is_generated_header(struct str name)
{
    return str_eq_c(name, "Content-Type") || str_eq_c(name, "Content-Transfer-Encoding") ||
           str_eq_c(name, "Mime-Version");
}

/* Returns the configured headers plus the defaults for missing ones, sorted by name. A page is
 * marked as Auto-Submitted (RFC 3834), so that out-of-office responders do not reply to it. */
static struct labels all_headers(const struct email_config *c, bool page, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, c->headers.n + 4);
    size_t n = 0;

    LABELS_EACH (&c->headers, it) {
        if (!is_generated_header(it->name))
            v[n++] = *it;
    }
    if (!has_header(c, "Subject"))
        v[n++] = (struct label){STR("Subject"), STR("{{ template \"email.default.subject\" . }}")};
    if (!has_header(c, "To"))
        v[n++] = (struct label){STR("To"), c->to};
    if (!has_header(c, "From"))
        v[n++] = (struct label){STR("From"), c->from};
    if (page && !has_header(c, "Auto-Submitted"))
        v[n++] = (struct label){STR("Auto-Submitted"), STR("auto-generated")};
    qsort(v, n, sizeof(*v), order_by_str);
    return (struct labels){.v = v, .n = n};
}

static int add_headers(struct message *m, const struct email_config *c, struct buf *b,
                       struct err *err)
{
    struct labels l = all_headers(c, m->call->notice->page != NULL, m->call->arena);

    LABELS_EACH (&l, it) {
        bool addresses = email_is_address_header(it->name);
        struct str value;

        if (!email_header_name(it->name))
            return err_set(err, -EINVAL, "invalid header name \"" STR_FMT "\"",
                           STR_ARG(str_sub(it->name, 0, 128)));
        value = addresses ? render_one_line(m, it->value) : message_text(m, it->value);
        if (message_check(m, err) < 0)
            return err_wrap(err, "execute \"" STR_FMT "\" header template",
                            STR_ARG(str_sub(it->name, 0, 128)));
        if (addresses)
            email_add_address_header(b, it->name, value, m->call->arena);
        else
            email_add_header(b, it->name, value);
    }
    return 0;
}

/* Adds the Message-Id header. A page keeps the same ID across retries and nodes, so that mail
 * servers can detect duplicates. Every other email gets a unique ID. */
static void add_message_id(const struct integration_call *call, struct buf *b)
{
    const struct integration_env *e = call->env;
    struct str host = e->host.n > 0 ? e->host : STR("localhost.localdomain");
    char digest[2 * SHA256_BYTES + 1];

    if (call->notice->page != NULL) {
        sha256_hex(call->notice->page->dedup_key.p, call->notice->page->dedup_key.n, digest);
        buf_add_fmt(b, "Message-Id: <page-%.32s@tocsin>\r\n", digest);
        return;
    }
    buf_add_fmt(b, "Message-Id: <%lld000000.%llu@" STR_FMT ">\r\n", (long long)e->now.wall_ms,
                e->rand != NULL ? (unsigned long long)rand_u64(e->rand) : 0ULL, STR_ARG(host));
}

static struct go_time local_time(const struct integration_env *e)
{
    struct go_time t = go_time_from_ms(e->now.wall_ms);
    int offset_s = 0;
    struct str zone;

    t.nsec = 0;
    if (e->zones.at != NULL && e->zones.at(STR("Local"), t.sec, &offset_s, &zone, e->zones.arg))
        t.offset_s = offset_s;
    return t;
}

static void add_threading(const struct integration_call *call, const struct email_config *c,
                          struct go_time now, struct buf *b)
{
    struct str hash = str_sub(message_group_hash(call), 0, 16);
    struct buf day CLEARED = BUF_EMPTY;

    if (!c->threading.enabled)
        return;
    if (str_eq_c(c->threading.thread_by_date, "daily"))
        go_time_format(&day, STR("2006-01-02"), now);
    buf_add_fmt(b,
                "References: <alert-" STR_FMT "-%s@alertmanager>\r\n"
                "In-Reply-To: <alert-" STR_FMT "-%s@alertmanager>\r\n",
                STR_ARG(hash), day.p, STR_ARG(hash), day.p);
}

/* ---- assembling the message ---- */

static int add_body(struct message *m, const struct email_config *c, const char *boundary,
                    struct buf *b, struct err *err)
{
    /* Pages get a plain text part by default, for smartwatches and lock screen previews. */
    struct str template = page_text(m, c->text, "", TEMPLATE_CALL("__tocsin_mail_text")),
               text = message_text(m, template), html;

    if (message_check(m, err) < 0)
        return err_wrap(err, "execute text template");
    html = message_html(m, c->html);
    if (message_check(m, err) < 0)
        return err_wrap(err, "execute html template");
    email_add_parts(b, boundary, template.n > 0 ? &text : NULL, c->html.n > 0 ? &html : NULL);
    return 0;
}

static int write_mail(struct message *m, const struct email_config *c, struct buf *b,
                      struct err *err)
{
    struct go_time now = local_time(m->call->env);
    char boundary[EMAIL_BOUNDARY_BYTES + 1];

    if (add_headers(m, c, b, err) < 0)
        return err->code;
    if (!has_header(c, "Message-Id"))
        add_message_id(m->call, b);
    add_threading(m->call, c, now, b);
    if (!has_header(c, "Date")) {
        buf_add_str(b, STR("Date: "));
        go_time_format(b, STR("Mon, 02 Jan 2006 15:04:05 -0700"), now);
        buf_add_str(b, STR("\r\n"));
    }
    buf_add_str(b, STR("X-Tocsin: notification\r\n")); /* tocsin-mail ignores such messages. */
    email_boundary(m->call->env->rand, boundary);
    buf_add_fmt(b,
                "Content-Type: multipart/alternative;  boundary=%s\r\n"
                "MIME-Version: 1.0\r\n\r\n",
                boundary);
    return add_body(m, c, boundary, b, err);
}

int email_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct email_config *c = call->config;
    struct engine_mail *mail = ARENA_NEW(call->arena, struct engine_mail);
    struct message m;
    struct buf b CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    int r;

    message_init(&m, call);
    smarthost(c, mail);
    if (build_envelope(&m, c, mail, err) < 0 || read_credentials(call, c, mail, err) < 0)
        return err->code;
    r = write_mail(&m, c, &b, err);
    if (r == 0 && b.overflow)
        r = err_set(err, -E2BIG, "the email is too large (maximum %zu bytes)", MESSAGE_BYTES_MAX);
    if (r == 0)
        *ret = (struct engine_send){.method = "MAIL",
                                    .mail = mail,
                                    .http = c->token_client,
                                    .body = arena_str(call->arena, buf_str(&b)),
                                    .timeout_ms = DELIVERY_TIMEOUT_MS};
    call->flow = arena_copy(call->arena, ret, sizeof(*ret));
    return r;
}

/* ---- response ---- */

/* Handles the mail server's reply. Like Alertmanager, this retries both temporary and permanent
 * errors until the flush's deadline, unless every recipient was permanently rejected. A page is not
 * retried after a permanent error, so that the user's other contact methods are not delayed. */
struct integration_result email_handle_response(struct integration_call *c,
                                                const struct engine_delivery *d,
                                                struct engine_send *next)
{
    const struct engine_send *sent = c->flow;
    struct email_reply response = email_reply_read(d, sent->mail->to_n, c->arena);
    const struct engine_mail *rest = email_deferred_recipients(sent->mail, &response, c->arena);
    bool permanent = (response.refused_n == sent->mail->to_n && rest == NULL) ||
                     (c->notice->page != NULL && d->status >= 500);

    if (d->status >= 200 && d->status < 300) {
        if (rest != NULL) {
            *next = *sent;
            next->mail = rest;
        }
        return (struct integration_result){
            .verdict = VERDICT_SENT,
            .partial_failure = email_rejected_recipients(sent->mail, &response, c->arena)};
    }
    return message_failure(
        c->arena, permanent ? VERDICT_GIVE_UP : VERDICT_RETRY, permanent ? "clientError" : "other",
        "the SMTP server responded with code %d%s" STR_FMT, d->status,
        response.text.n > 0 ? ": " : "", STR_ARG(str_sub(response.text, 0, 500)));
}
