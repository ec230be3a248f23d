#include "common/base/arena.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/file_stamp.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/tls_server_credentials.h"

#include <errno.h>

#define LOG_COMPONENT "tls"

/* A failed reload is retried after this interval even if no file changed, because the certificate
 * may have become valid in the meantime. */
#define RETRY_MS MS_PER_MIN

static bool stamps_update(struct tls_server *t)
{
    const char *const names[TLS_SERVER_FILES] = {t->o.cert_file, t->o.key_file, t->o.ca_file,
                                                 t->o.crl_file};

    return file_stamps_update(t->seen, names, TLS_SERVER_FILES);
}

static void credentials_activate(struct tls_server *t, struct tls_credentials *set)
{
    tls_credentials_clear(
        &t->set); /* Open connections keep their own references to the old SSL_CTX. */
    t->set = *set;
    t->info.generation++;
    t->info.client_auth = t->o.client_auth;
    t->info.cert_starts_wall_ms = set->cert_starts_wall_ms;
    t->info.cert_ends_wall_ms = set->cert_ends_wall_ms;
    t->info.ca_ends_wall_ms = set->ca_ends_wall_ms;
    t->info.crl_ends_wall_ms = set->crl_ends_wall_ms;
}

static int credentials_load(struct tls_server *t, const struct tls_server_options *o,
                            struct tls_credentials *ret, struct err *err)
{
    int r = tls_credentials_load(o, clock_wall_ms(), ret, err);

    if (r == 0 && !ret->cert_valid_now && t->info.generation > 0) {
        tls_credentials_clear(ret);
        r = err_set(err, -EKEYEXPIRED, "this node's certificate has expired or is not yet valid");
    }
    return r;
}

static void reload_failed(struct tls_server *t, const struct err *err)
{
    t->info.reloads_failed++;
    t->failed_mono_ms = clock_mono_ms();
    if (reload_status_record_failure(&t->info.load, err->text))
        log_error("failed to reload the certificates; the previous certificates stay active",
                  KV("reason", (const char *)err->text));
}

int tls_server_reload(struct tls_server *t, struct err *err)
{
    struct tls_credentials set;
    struct err e;
    int r;

    stamps_update(t);
    t->info.reloads++;
    r = credentials_load(t, &t->o, &set, &e);
    if (r < 0) {
        reload_failed(t, &e);
        if (err != NULL)
            *err = e;
        return r;
    }
    reload_status_record_success(&t->info.load);
    credentials_activate(t, &set);
    log_info("certificates reloaded", KV("ends_ms", t->info.cert_ends_wall_ms),
             KV("generation", t->info.generation));
    return 0;
}

int tls_server_poll(struct tls_server *t, struct err *err)
{
    int r;

    if (!stamps_update(t) && (!reload_status_is_failing(&t->info.load) ||
                              clock_mono_ms() < t->failed_mono_ms + RETRY_MS))
        return 0;
    r = tls_server_reload(t, err);
    return r < 0 ? r : 1;
}

static void on_poll(void *arg)
{
    struct tls_server *t = arg;
    struct err err;

    (void)!tls_server_poll(t, &err); /* Any error has already been logged. */
    loop_timer_set(&t->timer, loop_now(t->loop).mono_ms + TLS_SERVER_POLL_MS);
}

/* ---- Options ---- */

/* Copies the options, and returns the arena that holds their strings. */
static struct arena *options_copy(struct tls_server_options *to, const struct tls_server_options *o)
{
    struct arena *a = arena_new(KIB(1));
    const char **sans = ARENA_ARRAY(a, const char *, o->allowed_sans_n);
    const char **const strings[] = {&to->trust_domain, &to->cert_file, &to->key_file, &to->ca_file,
                                    &to->cert_pem,     &to->key_pem,   &to->ca_pem,   &to->crl_file,
                                    &to->ciphers,      &to->groups};

    *to = *o;
    for (size_t i = 0; i < ARRAY_SIZE(strings); i++)
        *strings[i] = *strings[i] != NULL ? arena_str(a, str_from(*strings[i])).p : NULL;
    for (size_t i = 0; i < o->allowed_sans_n; i++)
        sans[i] = arena_str(a, str_from(o->allowed_sans[i])).p;
    to->allowed_sans = sans;
    if (to->trust_domain != NULL)
        to->client_auth = TLS_REQUIRE_AND_VERIFY_CLIENT_CERT;
    return a;
}

int tls_server_change(struct tls_server *t, const struct tls_server_options *options,
                      struct err *err)
{
    struct tls_server_options o, wanted = *options;
    struct tls_credentials set;
    struct arena *a;
    int r;

    wanted.trust_domain = t->o.trust_domain;
    a = options_copy(&o, &wanted);
    t->info.reloads++;
    r = credentials_load(t, &o, &set, err);
    if (r < 0) {
        t->info.reloads_failed++;
        arena_free(a);
        return r;
    }
    t->o = o;
    arena_free(t->arena);
    t->arena = a;
    stamps_update(t);
    reload_status_record_success(&t->info.load);
    credentials_activate(t, &set);
    return 0;
}

/* ---- Lifecycle ---- */

int tls_server_new(struct loop *loop, const struct tls_server_options *options,
                   struct tls_server **ret, struct err *err)
{
    struct tls_server *t;
    struct tls_credentials set;
    int r;

    if (options->trust_domain != NULL && !trust_domain_valid(str_from(options->trust_domain)))
        return err_set(err, -EINVAL,
                       "invalid trust domain \"%s\": it must match [a-z0-9._-]{1,255}",
                       options->trust_domain);
    t = xcalloc(1, sizeof(*t));
    t->loop = loop;
    loop_timer_init(&t->timer, loop, on_poll, t);
    t->arena = options_copy(&t->o, options);
    stamps_update(t);
    r = credentials_load(t, &t->o, &set, err);
    if (r < 0) {
        tls_server_free(t);
        return r;
    }
    /* Only log the error, because the daemon must start as long as it can still page. */
    if (!set.cert_valid_now)
        log_error("this node's certificate has expired or is not yet valid; clients will reject it",
                  KV("file", t->o.cert_file != NULL ? t->o.cert_file : "inline"),
                  KV("ends_ms", set.cert_ends_wall_ms));
    credentials_activate(t, &set);
    if (loop != NULL)
        loop_timer_set(&t->timer, loop_enter(loop).mono_ms + TLS_SERVER_POLL_MS);
    *ret = t;
    return 0;
}

void tls_server_free(struct tls_server *t)
{
    if (t == NULL)
        return;
    loop_timer_cancel(&t->timer);
    tls_credentials_clear(&t->set);
    arena_free(t->arena);
    free(t);
}

void tls_server_set_revocations(struct tls_server *t, const struct revocations *r)
{
    t->revocations = r;
}

SSL *tls_server_accept(struct tls_server *t)
{
    SSL *ssl = SSL_new(t->set.ctx);

    if (ssl == NULL)
        abort(); /* Abort when out of memory, like xmalloc. */
    SSL_set_accept_state(ssl);
    return ssl;
}

void tls_server_info_get(const struct tls_server *t, struct tls_server_info *ret)
{
    *ret = t->info;
}
