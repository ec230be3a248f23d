#include "common/io/server/web_config.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/access/cookies.h"
#include "common/core/access/session.h"
#include "common/io/server/login_throttle.h"
#include "common/io/server/web_config_parse.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/file_stamp.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"

#include <crypt.h>
#include <errno.h>
#include <openssl/crypto.h>

#define LOG_COMPONENT "web"

#define FILE_BYTES_MAX MIB(1)
#define THREADS 2
/* Additional places in the queue of password checks, which only known browsers can use. */
#define QUEUE_RESERVED 4
#define RESULTS_MAX 256
#define SENDERS_MAX 4096
#define CREDENTIALS_MAX 1024 /* Limit after base64 decoding. Longer credentials are rejected. */
#define SECRET_BYTES 32
/* Retry interval for a valid file whose certificates failed to load, because they may be installed
 * later. */
#define RETRY_MS MS_PER_MIN

struct result { /* Cached result of checking one user name and password. */
    UT_hash_handle hh;
    uint8_t key[SHA256_BYTES];
    bool valid;
};

/* A password check that is queued or running on a worker thread. */
struct login {
    TAILQ_ENTRY(login) link; /* Entry in web->logins. */
    struct web_config *web;
    const struct http_request *req; /* Borrowed. NULL if the client has disconnected. */
    uint8_t key[SHA256_BYTES];
    bool known; /* True if the user is in the file. Otherwise `hash` is another user's hash. */
    bool valid;
    struct throttle_key client;
    char user[CREDENTIALS_MAX + 1], password[CREDENTIALS_MAX + 1], hash[64];
};

struct web_config {
    struct loop *loop;
    char *path;
    struct str base_dir;
    struct loop_timer poll;
    struct file_stamp seen;
    struct arena *arena; /* Memory for `file`. */
    struct web_file file;
    struct local_logins local;
    struct arena *recorded_arena;              /* Memory for local.recorded, or NULL. */
    char session_secret[2 * SECRET_BYTES + 1]; /* Used if the file sets no secret. */
    struct login_throttle throttle;
    size_t logins_n;
    bool anonymous_rejected;
    struct web_config_observer observer;
    /* Time to retry loading the certificates, or TIME_NEVER if they are loaded. */
    int64_t tls_retry_mono_ms;
    struct tls_server *tls;
    struct http_guard guard;
    struct worker_pool *workers;
    TAILQ_HEAD(, login) logins;
    struct result *results; /* Cache of password checks, oldest first. */
    /* Valid passwords that have sent alerts or heartbeats, each with the address that it came from.
     * This is a separate table, so that wrong guesses cannot displace them. */
    struct result *senders;
    uint8_t secret[SECRET_BYTES];
    int64_t rate_full_us; /* Time at which the rate limiter's token bucket is full again. */
    struct log_every log_proxy;
    struct web_config_stats stats;
};

/* ---- Loading the file ---- */

static int file_load(struct web_config *w, struct arena *a, struct web_file *ret,
                     struct error_list *m, struct err *err)
{
    struct buf text CLEARED = BUF_EMPTY;
    int r;

    file_stamp_read(w->path, &w->seen);
    r = file_read(w->path, FILE_BYTES_MAX, &text, err);
    w->stats.sha256[0] = '\0';
    if (r == 0)
        sha256_hex(text.p, text.n, w->stats.sha256);
    if (r < 0)
        error_list_add(m, 0, "%s", err != NULL ? err->text : "cannot read the file");
    else
        r = web_file_parse(buf_str(&text), w->base_dir, a, ret, m);
    if (r < 0 && m->n > 0)
        err_set(err, r, "%s:%d: %s", w->path, m->v[0].line, m->v[0].text);
    OPENSSL_cleanse(text.p, text.n); /* The file may contain inline private keys. */
    return r;
}

enum protection {
    PROTECTION_NONE,     /* No authentication method is configured. */
    PROTECTION_OPTIONAL, /* Clients can log in, but anonymous requests are also accepted. */
    PROTECTION_REQUIRED,
};

static enum protection protection_of(const struct web_file *file, enum tls_client_auth auth)
{
    if (file->users_n > 0 || file->access != NULL || auth == TLS_REQUIRE_AND_VERIFY_CLIENT_CERT)
        return PROTECTION_REQUIRED;
    if (file->proxy.user_header != NULL || auth == TLS_VERIFY_CLIENT_CERT_IF_GIVEN)
        return PROTECTION_OPTIONAL;
    return PROTECTION_NONE;
}

/* Returns the client authentication mode in use. It can differ from the file, because TLS is only
 * turned on or off by a restart, and because new certificates may fail to load. */
static enum tls_client_auth active_client_auth(const struct web_config *w)
{
    struct tls_server_info info = {.client_auth = TLS_NO_CLIENT_CERT};

    if (w->tls != NULL)
        tls_server_info_get(w->tls, &info);
    return info.client_auth;
}

static int check_authentication_kept(struct web_config *w, const struct web_file *file,
                                     enum tls_client_auth auth, struct err *err)
{
    enum protection needed = protection_of(&w->file, active_client_auth(w));

    if (w->file.access != NULL && file->access == NULL) {
        w->stats.authentication_removed = true;
        return err_set(
            err, -EPERM,
            "reloading %s would remove the \"access\" section; restart the node to apply "
            "the change",
            w->path);
    }
    if (w->anonymous_rejected && needed == PROTECTION_REQUIRED)
        needed = PROTECTION_OPTIONAL;
    w->stats.authentication_removed = protection_of(file, auth) < needed;
    if (!w->stats.authentication_removed)
        return 0;
    return err_set(err, -EPERM,
                   "reloading %s would disable authentication; keep at least one user, or restart "
                   "the node to apply the change",
                   w->path);
}

/* Rejects an empty file if TLS is on, because an editor or a full disk can leave an empty file
 * behind. */
static int check_emptied(const struct web_config *w, const struct web_file *file, struct err *err)
{
    bool nothing = file->users_n == 0 && !file->has_tls && file->headers.n == 0 &&
                   file->rate_interval_us == 0 && file->proxy.user_header == NULL;

    if (w->file.has_tls && nothing)
        return err_set(err, -ENODATA, "%s is empty; to disable TLS, restart the node", w->path);
    return 0;
}

static int tls_update(struct web_config *w, const struct web_file *file, struct err *err)
{
    if (file->has_tls != (w->tls != NULL)) {
        log_warn("enabling or disabling TLS requires a restart", KV("file", (const char *)w->path));
        return 0;
    }
    return w->tls != NULL ? tls_server_change(w->tls, &file->tls, err) : 0;
}

static void update_local_logins(struct web_config *w)
{
    if (w->file.access != NULL && w->file.access->session_secret.n == 0)
        w->file.access->session_secret = str_from(w->session_secret);
    w->local = (struct local_logins){.users = w->file.users,
                                     .users_n = w->file.users_n,
                                     .recorded = w->local.recorded,
                                     .has_proxy = w->file.proxy.user_header != NULL,
                                     .access = w->file.access,
                                     .proxy_logout_url = w->file.proxy.logout_url};
}

/* Activates the parsed file. If it becomes active, w takes ownership of *arena, and *arena is set
 * to the previous arena. The file can become active even if its certificates fail to load, so that
 * a certificate problem does not delay changes to the users. */
static int apply(struct web_config *w, const struct web_file *file, struct arena **arena,
                 struct err *err)
{
    enum tls_client_auth active = active_client_auth(w);
    struct arena *old = w->arena;
    struct err ignored;
    int r;

    if (w->anonymous_rejected && file->access != NULL)
        return err_set(err, -EINVAL, "%s: " WEB_CONFIG_ACCESS_MISPLACED, w->path);
    r = check_authentication_kept(
        w, file, w->tls != NULL && file->has_tls ? file->tls.client_auth : active, err);
    if (r < 0 || (r = check_emptied(w, file, err)) < 0)
        return r;
    r = tls_update(w, file, err);
    w->tls_retry_mono_ms = r < 0 ? clock_mono_ms() + RETRY_MS : TIME_NEVER;
    if (r < 0 && check_authentication_kept(w, file, active, &ignored) < 0)
        return r;
    w->arena = *arena;
    w->file = *file;
    update_local_logins(w);
    *arena = old;
    return r;
}

static void record_reload(struct web_config *w, const struct err *failure)
{
    if (failure != NULL) {
        w->stats.reloads_failed++;
        if (reload_status_record_failure(&w->stats.load, failure->text))
            log_error(
                "failed to reload the web configuration; the previous configuration stays active",
                KV("reason", failure->text));
    } else {
        if (reload_status_is_failing(&w->stats.load))
            log_info("web configuration reloaded", KV("file", (const char *)w->path));
        reload_status_record_success(&w->stats.load);
    }
}

int web_config_reload(struct web_config *w, struct err *err)
{
    struct error_list m;
    struct web_file file;
    struct arena *a;
    struct err e = {0};
    int r;

    if (w->path == NULL)
        return 0;
    a = arena_new(0);
    error_list_init(&m);
    w->stats.reloads++;
    r = file_load(w, a, &file, &m, &e);
    error_list_clear(&m);
    if (r == 0)
        r = apply(w, &file, &a, &e);
    arena_free(a);
    record_reload(w, r < 0 ? &e : NULL);
    if (w->observer.on_reloaded != NULL)
        w->observer.on_reloaded(w->observer.arg);
    if (r < 0 && err != NULL)
        *err = e;
    return r;
}

static void on_poll(void *arg)
{
    struct web_config *w = arg;
    struct file_stamp mark;
    struct err err;

    file_stamp_read(w->path, &mark);
    if (!file_stamp_eq(&mark, &w->seen) || clock_mono_ms() >= w->tls_retry_mono_ms)
        (void)!web_config_reload(w, &err); /* Any error has already been logged. */
    loop_timer_set(&w->poll, loop_now(w->loop).mono_ms + TLS_SERVER_POLL_MS);
}

/* ---- Responses ---- */

bool web_config_has_login_form(const struct web_config *w, const struct http_request *req)
{
    return (w->anonymous_rejected || w->file.access != NULL) &&
           str_eq_c(http_request_header(req, "X-Requested-With"), "tocsin");
}

/* `extra` is a further response header, or NULL. */
static void reject(const struct web_config *w, const struct http_request *req, int status,
                   const char *text, struct str user, const struct http_header *extra)
{
    struct http_header headers[2] = {{STR_INIT("X-Content-Type-Options"), STR_INIT("nosniff")}};
    struct http_reply reply;
    struct buf b CLEARED = BUF_EMPTY;

    if (w->observer.on_rejected != NULL)
        w->observer.on_rejected(req, status, user, w->observer.arg);
    reply = http_error(req, status, str_from(text), &b);
    reply.headers = headers;
    reply.headers_n = 1;
    if (extra != NULL)
        headers[reply.headers_n++] = *extra;
    http_reply(req->server, req->id, &reply);
}

static void reply_error(const struct web_config *w, const struct http_request *req, int status,
                        const char *text)
{
    reject(w, req, status, text, STR_EMPTY, NULL);
}

/* Returns the account's name, or "" if there is no such account. An unknown name is never recorded,
 * because it may be a password that was typed into the wrong field. */
static struct str known_name(const struct login *l)
{
    return l->known ? str_from(l->user) : STR_EMPTY;
}

static void reject_unauthorized(struct web_config *w, const struct http_request *req,
                                struct str user)
{
    static const struct http_header challenge = {STR_INIT("WWW-Authenticate"), STR_INIT("Basic")};

    w->stats.rejected++;
    reject(w, req, 401, "Unauthorized\n", user,
           web_config_has_login_form(w, req) ? NULL : &challenge);
}

static void reject_throttled(struct web_config *w, const struct http_request *req,
                             const struct login *l, int64_t wait_ms)
{
    struct buf seconds CLEARED = BUF_EMPTY;

    w->stats.throttled++;
    buf_add_i64(&seconds, (wait_ms + MS_PER_S - 1) / MS_PER_S);
    reject(w, req, 429, "too many failed logins from your address; wait and try again\n",
           known_name(l), &(struct http_header){STR("Retry-After"), buf_str(&seconds)});
}

/* ---- Cache of password checks ---- */

/* Computes the cache key for a login. The length prefixes keep different pairs of user and password
 * from colliding. The secret salts the key, so that the cache entries alone do not help to guess
 * passwords. Including the bcrypt hash invalidates the entry when the user's password changes. */
static void result_key(const struct web_config *w, const struct login *l, uint8_t ret[SHA256_BYTES])
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add(&b, w->secret, sizeof(w->secret));
    buf_add_fmt(&b, "%zu %zu ", strlen(l->user), strlen(l->password));
    buf_add_str(&b, str_from(l->user));
    buf_add_str(&b, str_from(l->password));
    buf_add_str(&b, str_from(l->hash));
    buf_add_char(&b, l->known ? 1 : 0);
    sha256(b.p, b.n, ret);
    OPENSSL_cleanse(b.p, b.n);
}

static void sender_key(const struct login *l, uint8_t ret[SHA256_BYTES])
{
    uint8_t text[SHA256_BYTES + sizeof(l->client.address)];

    memcpy(text, l->key, SHA256_BYTES);
    memcpy(text + SHA256_BYTES, &l->client.address, sizeof(l->client.address));
    sha256(text, sizeof(text), ret);
}

static struct result *result_find(struct result *table, const uint8_t key[SHA256_BYTES])
{
    struct result *r;

    HASH_FIND(hh, table, key, SHA256_BYTES, r);
    return r;
}

static void result_store(struct result **table, size_t max, const uint8_t key[SHA256_BYTES],
                         bool valid)
{
    struct result *r, *oldest = *table;

    if (result_find(*table, key) != NULL)
        return;
    if (HASH_COUNT(*table) >= max) {
        HASH_DEL(*table, oldest);
        free(oldest);
    }
    r = xcalloc(1, sizeof(*r));
    memcpy(r->key, key, sizeof(r->key));
    r->valid = valid;
    HASH_ADD(hh, *table, key, sizeof(r->key), r);
}

static void results_free(struct result *table)
{
    struct result *r = table, *next;

    HASH_CLEAR(hh, table);
    for (; r != NULL; r = next) {
        next = r->hh.next;
        free(r);
    }
}

/* ---- Password checks ---- */

static void login_free(struct login *l)
{
    OPENSSL_cleanse(l, sizeof(*l));
    free(l);
}

static void login_work(void *arg) /* Checks the password. Runs on a worker thread. */
{
    struct login *l = arg;
    struct crypt_data *data = xcalloc(1, sizeof(*data));
    const char *got = crypt_r(l->password, l->hash, data);
    bool equal = got != NULL && strlen(got) == strlen(l->hash) &&
                 bytes_eq_const_time(got, l->hash, strlen(l->hash));

    l->valid = equal && l->known;
    OPENSSL_cleanse(data, sizeof(*data));
    free(data);
}

static bool is_from_sender(const struct http_request *req)
{
    return str_eq_c(req->method, "POST") && (str_ends(req->path, STR("/api/v2/alerts")) ||
                                             str_contains(req->path, STR("/api/v1/heartbeats/")));
}

static void admit_or_reject(struct web_config *w, const struct http_request *req,
                            const struct login *l, bool valid)
{
    uint8_t key[SHA256_BYTES];

    if (!valid) {
        reject_unauthorized(w, req, known_name(l));
        return;
    }
    if (is_from_sender(req)) {
        sender_key(l, key);
        result_store(&w->senders, SENDERS_MAX, key, true);
    }
    http_admit(req->server, req->id, str_from(l->user));
}

/* Selects the bcrypt hash to check. An unknown user is checked against the first user's hash and
 * then always rejected, so that timing does not reveal which users exist. */
static void hash_choose(const struct web_config *w, struct login *l)
{
    const struct web_user *user = local_logins_find(&w->local, str_from(l->user));

    l->known = user != NULL;
    str_copy(l->hash, sizeof(l->hash), (user != NULL ? user : &w->file.users[0])->hash);
}

static void login_begin(struct web_config *w, const struct http_request *req, struct login *l);

static void login_done(void *arg)
{
    struct login *l = arg;
    struct web_config *w = l->web;
    const struct web_user *user = local_logins_find(&w->local, str_from(l->user));

    TAILQ_REMOVE(&w->logins, l, link);
    w->logins_n--;
    /* A client that repeats one wrong password is misconfigured, and is not guessing. */
    if (!l->valid && result_find(w->results, l->key) == NULL)
        login_throttle_failed(&w->throttle, l->client, clock_mono_ms());
    result_store(&w->results, RESULTS_MAX, l->key, l->valid);
    /* The hash was replaced during the check, possibly by another one of the same password. */
    if (l->req != NULL && user != NULL && !str_eq_c(user->hash, l->hash)) {
        login_begin(w, l->req, l);
        return;
    }
    if (l->req != NULL)
        admit_or_reject(w, l->req, l, l->valid && user != NULL);
    login_free(l);
}

/* Parses an Authorization header of the form "Basic base64(user:password)". */
static bool credentials_read(struct str header, struct login *l)
{
    struct str prefix = str_sub(header, 0, 6), pair;
    struct buf text CLEARED = BUF_UP_TO(CREDENTIALS_MAX);
    size_t colon;
    bool valid;

    if (!str_eq_nocase(prefix, STR("Basic ")))
        return false;
    /* Allocate the full size now, so that growing the buffer cannot leave a copy of the password in
     * freed memory. */
    buf_reserve(&text, CREDENTIALS_MAX);
    valid = base64_read(&text, str_trim(str_sub(header, 6, header.n)), false, NULL) &&
            !text.overflow && memchr(text.p, '\0', text.n) == NULL;
    pair = buf_str(&text);
    colon = str_find_char(pair, ':');
    valid = valid && colon < pair.n;
    if (valid) {
        memcpy(l->user, pair.p, colon);
        memcpy(l->password, pair.p + colon + 1, pair.n - colon - 1);
    }
    OPENSSL_cleanse(text.p, text.n);
    return valid;
}

static bool is_known_browser(const struct web_config *w, const struct http_request *req,
                             const struct login *l)
{
    struct str cookie = cookie_get(http_request_header(req, "Cookie"), DEVICE_COOKIE);
    char tag[PASSWORD_TAG_N + 1];

    if (cookie.n != PASSWORD_TAG_N || !l->known)
        return false;
    web_user_tag(local_logins_find(&w->local, str_from(l->user)), DEVICE_COOKIE, tag);
    return bytes_eq_const_time(cookie.p, tag, PASSWORD_TAG_N);
}

/* Queues the password check, and takes ownership of `l` if that succeeds. */
static bool login_submit(struct web_config *w, const struct http_request *req, struct login *l,
                         bool may_use_reserve)
{
    l->web = w;
    l->req = req;
    if ((!may_use_reserve && w->logins_n >= THREADS + WEB_CONFIG_QUEUE_MAX) ||
        worker_submit(w->workers, login_work, login_done, l) < 0)
        return false;
    TAILQ_INSERT_TAIL(&w->logins, l, link);
    w->logins_n++;
    return true;
}

/* The throttle also applies to cached results, because a client could otherwise test its guesses
 * against the cache. A sender is exempt, so that no one can block alerts by guessing. It is exempt
 * only at its own address, because its password could otherwise be guessed without a limit. */
static void login_begin(struct web_config *w, const struct http_request *req, struct login *l)
{
    const struct result *known, *sender;
    uint8_t key[SHA256_BYTES];
    bool is_exempt;
    int64_t wait_ms;

    hash_choose(w, l);
    result_key(w, l, l->key);
    l->client = throttle_key_of(req->peer.address, str_from(l->user), w->secret);
    sender_key(l, key);
    sender = result_find(w->senders, key);
    known = sender != NULL ? sender : result_find(w->results, l->key);
    is_exempt = sender != NULL || is_known_browser(w, req, l);
    wait_ms = is_exempt ? 0 : login_throttle_wait_ms(&w->throttle, l->client, clock_mono_ms());
    w->stats.logins++;
    if (wait_ms > 0) {
        reject_throttled(w, req, l, wait_ms);
    } else if (known != NULL) {
        w->stats.cache_hits++;
        admit_or_reject(w, req, l, known->valid);
    } else if (login_submit(w, req, l, is_exempt)) {
        return;
    } else {
        w->stats.queue_full++;
        reply_error(w, req, 429, "Too Many Requests\n");
    }
    login_free(l);
}

/* ---- HTTP guard ---- */

/* Applies the rate limit, a token bucket of size `burst` that gains one token per interval. The
 * bucket is represented by the time at which it is full again. */
static bool rate_allows(struct web_config *w)
{
    int64_t interval = w->file.rate_interval_us, now = clock_mono_us();

    if (interval == 0)
        return true;
    w->rate_full_us = max_i64(w->rate_full_us, now);
    if (w->rate_full_us + interval > now + interval * w->file.rate_burst)
        return false;
    w->rate_full_us += interval;
    return true;
}

/* Logs a rate-limited warning about an invalid or untrusted proxy header, because the problem would
 * otherwise go unnoticed. */
static void log_proxy_problem(struct web_config *w, const struct http_request *req,
                              const char *what, const char *why)
{
    uint64_t suppressed;

    if (log_every(&w->log_proxy, clock_mono_ms(), MS_PER_MIN, &suppressed))
        log_warn(what, KV("header", w->file.proxy.user_header), KV("remote", req->peer.address),
                 KV("reason", why), KV("suppressed", suppressed));
}

/* Handles the proxy's user header. Returns true if the request was accepted or rejected based on
 * that header, and false if normal authentication should continue. */
static bool handle_proxy_header(struct web_config *w, const struct http_request *req)
{
    struct buf b CLEARED = BUF_EMPTY;
    const char *why = NULL;
    struct str user;

    switch (web_proxy_user(&w->file.proxy, req, &user, &why)) {
    case WEB_PROXY_NAMED:
        w->stats.proxy_named++;
        http_admit(req->server, req->id, user);
        return true;
    case WEB_PROXY_BAD:
        w->stats.proxy_bad++;
        log_proxy_problem(
            w, req, "request rejected because the authentication proxy sent an invalid user header",
            why);
        buf_add_fmt(&b, "invalid %s header from the authentication proxy: %s\n",
                    w->file.proxy.user_header, why);
        reply_error(w, req, 400, b.p);
        return true;
    case WEB_PROXY_IGNORED:
        w->stats.proxy_ignored++;
        log_proxy_problem(
            w, req,
            "ignoring the user header because the request did not come from a trusted proxy",
            "the client address is not in auth_proxy.networks");
        return false;
    case WEB_PROXY_NO_USER:
        break;
    }
    return false;
}

struct str web_request_bearer(const struct http_request *req)
{
    struct str header = http_request_header(req, "Authorization");

    return str_eq_nocase(str_sub(header, 0, 7), STR("Bearer "))
               ? str_trim(str_sub(header, 7, header.n))
               : STR_EMPTY;
}

/* Returns true if the request has a session or an API token, and the engine will verify it. */
static bool is_left_to_engine(const struct web_config *w, const struct http_request *req)
{
    const char *cookie = w->anonymous_rejected ? GLOBAL_SESSION_COOKIE : EDGE_SESSION_COOKIE;
    struct str bearer = web_request_bearer(req);

    return (w->anonymous_rejected || w->file.access != NULL) &&
           (str_starts(bearer, STR(TOKEN_PREFIX)) || str_starts(bearer, STR(SESSION_PREFIX)) ||
            cookie_get(http_request_header(req, "Cookie"), cookie).n > 0);
}

static void on_authenticate(const struct http_request *req, void *arg)
{
    struct web_config *w = arg;
    struct login *l;

    if (!rate_allows(w)) {
        reply_error(w, req, 429, "Too Many Requests\n");
    } else if (handle_proxy_header(w, req)) {
        /* The request has already been accepted or rejected. */
    } else if (w->file.users_n == 0) {
        /* No password is required. Any client certificate was checked by the TLS layer. */
        http_admit(req->server, req->id, STR_EMPTY);
    } else {
        l = xcalloc(1, sizeof(*l));
        if (credentials_read(http_request_header(req, "Authorization"), l) &&
            !(strcmp(l->user, LOGOUT_USER) == 0 && is_left_to_engine(w, req))) {
            login_begin(w, req, l);
            return;
        }
        login_free(l);
        if (is_left_to_engine(w, req))
            http_admit(req->server, req->id, STR_EMPTY);
        else
            reject_unauthorized(w, req, STR_EMPTY);
    }
}

static void on_client_gone(struct http_server *server, uint64_t id, void *arg)
{
    struct web_config *w = arg;
    struct login *l;

    TAILQ_FOREACH (l, &w->logins, link)
        if (l->req != NULL && l->req->server == server && l->req->id == id)
            l->req = NULL;
}

static struct str on_headers(void *arg)
{
    const struct web_config *w = arg;

    return w->file.headers;
}

/* ---- Lifecycle ---- */

static int web_config_start(struct web_config *w, struct error_list *m, struct err *err)
{
    int r = worker_pool_new(w->loop, THREADS, WEB_CONFIG_QUEUE_MAX + QUEUE_RESERVED, &w->workers);

    if (r < 0)
        return err_set(err, r, "cannot start the authentication threads: %s", strerrordesc_np(-r));
    if (w->path == NULL)
        return 0;
    r = file_load(w, w->arena, &w->file, m, err);
    update_local_logins(w);
    if (r == 0 && w->file.has_tls)
        r = tls_server_new(w->loop, &w->file.tls, &w->tls, err);
    if (r == 0)
        loop_timer_set(&w->poll, loop_enter(w->loop).mono_ms + TLS_SERVER_POLL_MS);
    return r;
}

int web_config_new(struct loop *loop, const char *path, struct web_config **ret,
                   struct error_list *errors, struct err *err)
{
    struct web_config *w = xcalloc(1, sizeof(*w));
    const char *slash = path != NULL ? strrchr(path, '/') : NULL;
    int r;

    w->loop = loop;
    w->path = path != NULL && path[0] != '\0' ? xstrdup(path) : NULL;
    if (w->path != NULL)
        w->base_dir = slash == NULL ? STR(".") : (struct str){w->path, (size_t)(slash - path)};
    w->arena = arena_new(0);
    w->guard = (struct http_guard){.authenticate = on_authenticate,
                                   .headers = on_headers,
                                   .on_client_gone = on_client_gone,
                                   .arg = w};
    w->tls_retry_mono_ms = TIME_NEVER;
    TAILQ_INIT(&w->logins);
    loop_timer_init(&w->poll, loop, on_poll, w);
    entropy_fill(w->secret, sizeof(w->secret));
    hex_text(w->secret, sizeof(w->secret), w->session_secret);
    entropy_fill(w->secret, sizeof(w->secret));
    r = web_config_start(w, errors, err);
    if (r < 0) {
        web_config_free(w);
        return r;
    }
    *ret = w;
    return 0;
}

void web_config_free(struct web_config *w)
{
    if (w == NULL)
        return;
    loop_timer_cancel(&w->poll);
    worker_pool_free(w->workers);
    results_free(w->results);
    results_free(w->senders);
    tls_server_free(w->tls);
    arena_free(w->arena);
    arena_free(w->recorded_arena);
    OPENSSL_cleanse(w->secret, sizeof(w->secret));
    OPENSSL_cleanse(w->session_secret, sizeof(w->session_secret));
    login_throttle_clear(&w->throttle);
    free(w->path);
    free(w);
}

struct tls_server *web_config_tls(struct web_config *w)
{
    return w->tls;
}

const struct http_guard *web_config_guard(struct web_config *w)
{
    return &w->guard;
}

void web_config_observe(struct web_config *w, struct web_config_observer observer)
{
    w->observer = observer;
}

void web_config_set_anonymous_rejected(struct web_config *w, bool rejected)
{
    w->anonymous_rejected = rejected;
}

bool web_config_authenticates(const struct web_config *w)
{
    return protection_of(&w->file, active_client_auth(w)) != PROTECTION_NONE;
}

void web_config_set_passwords(struct web_config *w, struct recorded_passwords passwords,
                              struct arena *a)
{
    arena_free(w->recorded_arena);
    w->recorded_arena = a;
    w->local.recorded = passwords;
}

const struct local_logins *web_config_logins(const struct web_config *w)
{
    return &w->local;
}

const struct web_proxy *web_config_proxy(const struct web_config *w)
{
    return &w->file.proxy;
}

void web_config_stats_get(const struct web_config *w, struct web_config_stats *ret)
{
    struct tls_server_info tls;

    *ret = w->stats;
    if (w->tls == NULL || reload_status_is_failing(&ret->load))
        return;
    tls_server_info_get(w->tls, &tls);
    ret->load = tls.load;
}

bool web_config_has_file(const struct web_config *w)
{
    return w->path != NULL;
}

int web_config_check(struct str text, bool *ret_authenticates, struct error_list *errors)
{
    struct arena *a = arena_new(0);
    struct web_file file;
    int r = web_file_parse(text, STR_EMPTY, a, &file, errors);

    if (r == 0)
        *ret_authenticates = protection_of(&file, file.tls.client_auth) != PROTECTION_NONE;
    arena_free(a);
    return r;
}
