#include "common/io/client/smtp_auth.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/engine/engine.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#define CHALLENGE_BYTES_MAX KIB(3)

/* Returns true for localhost, where the connection cannot be intercepted on the network. */
static bool is_localhost(struct str host)
{
    return str_eq_c(host, "localhost") || str_eq_c(host, "127.0.0.1") || str_eq_c(host, "::1");
}

static void add_reason(struct buf *b, const char *fmt, ...) PRINTF_LIKE(2, 3);
static void add_reason(struct buf *b, const char *fmt, ...)
{
    va_list ap;

    if (b->n > 0)
        buf_add_str(b, STR("; "));
    va_start(ap, fmt);
    buf_add_vfmt(b, fmt, ap);
    va_end(ap);
}

/* Returns true if the mechanism `word` is supported and its credentials are configured. Otherwise
 * appends the reason to *why. */
static bool is_usable_mechanism(struct smtp_auth *ret, struct str word, struct buf *why)
{
    const struct engine_mail *m = ret->mail;

    if (str_eq_nocase(word, STR("CRAM-MD5"))) {
        ret->mechanism = SMTP_CRAM_MD5;
        if (m->secret.n > 0)
            return true;
        add_reason(why, "missing secret for CRAM-MD5 auth mechanism");
    } else if (str_eq_nocase(word, STR("PLAIN")) || str_eq_nocase(word, STR("LOGIN"))) {
        bool plain = word.p[0] == 'P' || word.p[0] == 'p';

        ret->mechanism = plain ? SMTP_PLAIN : SMTP_LOGIN;
        if (m->password.n > 0)
            return true;
        add_reason(why, "missing password for %s auth mechanism", plain ? "PLAIN" : "LOGIN");
    } else if (str_eq_nocase(word, STR("XOAUTH2"))) {
        add_reason(why, "missing auth_oauth2 for XOAUTH2 auth mechanism");
    } else {
        add_reason(why, "unknown auth mechanism: " STR_FMT, STR_ARG(str_sub(word, 0, 40)));
    }
    return false;
}

int smtp_auth_choose(struct smtp_auth *ret, const struct engine_mail *mail, struct str offered,
                     bool encrypted, struct err *err)
{
    struct str word;
    struct buf why CLEARED = BUF_UP_TO(400);
    bool found = false;
    int r = 0;

    *ret = (struct smtp_auth){.mail = mail};
    while (!found && offered.n > 0 && str_split(&offered, ' ', &word))
        found = word.n > 0 && is_usable_mechanism(ret, word, &why);
    if (!found)
        r = err_set(err, -EACCES, "smtp: find auth mechanism: " STR_FMT, STR_ARG(buf_str(&why)));
    else if (ret->mechanism == SMTP_PLAIN && !encrypted && !is_localhost(mail->host))
        r = err_set(err, -EACCES,
                    "smtp: PLAIN authentication is not allowed on an unencrypted connection");
    return r;
}

int smtp_auth_choose_token(struct smtp_auth *ret, const struct engine_mail *mail, struct str token,
                           struct str offered, bool encrypted, struct err *err)
{
    struct str word;

    *ret = (struct smtp_auth){.mail = mail, .mechanism = SMTP_XOAUTH2, .token = token};
    if (!encrypted && !is_localhost(mail->host))
        return err_set(err, -EACCES,
                       "smtp: XOAUTH2 authentication is not allowed on an unencrypted connection; "
                       "set require_tls");
    while (offered.n > 0 && str_split(&offered, ' ', &word)) {
        if (str_eq_nocase(word, STR("XOAUTH2")))
            return 0;
    }
    return err_set(err, -EACCES,
                   "smtp: the server does not offer XOAUTH2 authentication; check smarthost, or "
                   "remove auth_oauth2");
}

static int decode(struct str text, struct buf *ret, struct err *err)
{
    text = str_trim(text);
    if (text.n > CHALLENGE_BYTES_MAX)
        return err_set(err, -EINVAL, "smtp: the server's authentication challenge is too long");
    if (!base64_read(ret, text, false, NULL))
        return err_set(err, -EINVAL,
                       "smtp: the server's authentication challenge is not valid base64");
    return 0;
}

static void plain(const struct engine_mail *m, struct buf *ret)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, m->identity);
    buf_add_char(&b, '\0');
    buf_add_str(&b, m->username);
    buf_add_char(&b, '\0');
    buf_add_str(&b, m->password);
    buf_add_str(ret, STR("AUTH PLAIN "));
    base64_add(ret, buf_str(&b), false);
    OPENSSL_cleanse(b.p, b.n);
}

/* Returns true if a LOGIN prompt asks for `what`. Servers send either "Username:" and "Password:",
 * or NUL-terminated "User Name" and "Password" as in the LOGIN draft. */
static bool asks_for(struct str prompt, const char *what)
{
    while (prompt.n > 0 && (prompt.p[prompt.n - 1] == '\0' || prompt.p[prompt.n - 1] == ':' ||
                            prompt.p[prompt.n - 1] == ' '))
        prompt.n--;
    return str_eq_nocase(prompt, str_from(what));
}

static int login(const struct engine_mail *m, struct str prompt, struct buf *ret, struct err *err)
{
    if (asks_for(prompt, "Username") || asks_for(prompt, "User Name"))
        base64_add(ret, m->username, false);
    else if (asks_for(prompt, "Password"))
        base64_add(ret, m->password, false);
    else
        return err_set(err, -EINVAL,
                       "smtp: unexpected server challenge during LOGIN authentication");
    return 0;
}

static int cram(const struct engine_mail *m, struct str challenge, struct buf *ret, struct err *err)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned n = 0;
    struct buf b CLEARED = BUF_EMPTY;

    if (HMAC(EVP_md5(), m->secret.p, (int)m->secret.n, (const unsigned char *)challenge.p,
             challenge.n, digest, &n) == NULL) {
        ERR_clear_error();
        return err_set(
            err, -ENOTSUP,
            "smtp: cannot use CRAM-MD5 authentication because MD5 is not available in OpenSSL");
    }
    buf_add_str(&b, m->username);
    buf_add_char(&b, ' ');
    hex_add(&b, (struct str){.p = (const char *)digest, .n = n});
    base64_add(ret, buf_str(&b), false);
    return 0;
}

/* The token is not part of the AUTH command, because tokens can exceed the length limit of a
 * command (RFC 4954 §4). A second challenge describes an error, and the server sends its final
 * reply after an empty line. See https://developers.google.com/gmail/xoauth2_protocol */
static void xoauth2(const struct smtp_auth *a, unsigned turn, struct buf *ret)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (turn == 0) {
        buf_add_str(ret, STR("AUTH XOAUTH2"));
    } else if (turn == 1) {
        buf_add_fmt(&b, "user=" STR_FMT "\001auth=" STR_FMT "\001\001", STR_ARG(a->mail->username),
                    STR_ARG(a->token));
        base64_add(ret, buf_str(&b), false);
        OPENSSL_cleanse(b.p, b.n);
    }
}

/* Chooses the next line based on how many have been sent. Fails if the server sends more challenges
 * than the mechanism defines. */
int smtp_auth_next(struct smtp_auth *a, struct str challenge, struct buf *ret, struct err *err)
{
    unsigned turn = a->turn++;
    struct buf prompt CLEARED = BUF_EMPTY;
    int r;

    if (a->mechanism == SMTP_XOAUTH2 && turn <= 2) {
        xoauth2(a, turn, ret);
        return 0;
    }
    if (turn == 0 && a->mechanism == SMTP_PLAIN) {
        plain(a->mail, ret);
        return 0;
    }
    if (turn == 0) {
        buf_add_fmt(ret, "AUTH %s", a->mechanism == SMTP_LOGIN ? "LOGIN" : "CRAM-MD5");
        return 0;
    }
    if (turn > (a->mechanism == SMTP_LOGIN ? 2U : 1U) || a->mechanism == SMTP_PLAIN)
        return err_set(err, -EINVAL, "smtp: the server sent too many authentication challenges");
    r = decode(challenge, &prompt, err);
    if (r == 0)
        r = a->mechanism == SMTP_LOGIN ? login(a->mail, buf_str(&prompt), ret, err)
                                       : cram(a->mail, buf_str(&prompt), ret, err);
    return r;
}
