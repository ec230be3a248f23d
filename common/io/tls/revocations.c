#include "common/io/tls/revocations.h"

#include "common/io/sys/file_stamp.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/tls_server_credentials.h"

#include <errno.h>

#define LOG_COMPONENT "tls"

struct revocations {
    struct loop *loop;
    struct loop_timer poll;
    char *path;
    struct file_stamp seen;
    struct reload_status load;
    STACK_OF(X509_CRL) * lists;
};

static int load(struct revocations *r, struct err *err)
{
    STACK_OF(X509_CRL) * lists;

    file_stamp_read(r->path, &r->seen);
    if (tls_crls_read(r->path, &lists, err) < 0)
        return err->code;
    sk_X509_CRL_pop_free(r->lists, X509_CRL_free);
    r->lists = lists;
    return 0;
}

void revocations_reload(struct revocations *r)
{
    struct err err;

    if (r->path == NULL)
        return;
    if (load(r, &err) == 0)
        reload_status_record_success(&r->load);
    else if (reload_status_record_failure(&r->load, err.text))
        log_error("failed to reload the revocation list; the previous list stays active",
                  KV("reason", (const char *)err.text));
}

static void on_poll(void *arg)
{
    struct revocations *r = arg;
    struct file_stamp mark;

    file_stamp_read(r->path, &mark);
    /* A failed load is retried, because fixing the file's permissions does not change its stamp. */
    if (!file_stamp_eq(&mark, &r->seen) || reload_status_is_failing(&r->load))
        revocations_reload(r);
    loop_timer_set(&r->poll, loop_now(r->loop).mono_ms + TLS_SERVER_POLL_MS);
}

struct revocations *revocations_new(struct loop *loop)
{
    struct revocations *r = xcalloc(1, sizeof(*r));

    r->loop = loop;
    loop_timer_init(&r->poll, loop, on_poll, r);
    return r;
}

void revocations_free(struct revocations *r)
{
    if (r == NULL)
        return;
    loop_timer_cancel(&r->poll);
    sk_X509_CRL_pop_free(r->lists, X509_CRL_free);
    free(r->path);
    free(r);
}

int revocations_watch(struct revocations *r, const char *crl_file, struct err *err)
{
    free(r->path);
    r->path = xstrdup(crl_file);
    if (r->loop != NULL)
        loop_timer_set(&r->poll, loop_enter(r->loop).mono_ms + TLS_SERVER_POLL_MS);
    return load(r, err);
}

static bool is_listed(const struct revocations *r, X509 *cert)
{
    for (int i = 0; i < sk_X509_CRL_num(r->lists); i++) {
        if (X509_CRL_get0_by_cert(sk_X509_CRL_value(r->lists, i), NULL, cert) == 1)
            return true;
    }
    return false;
}

int revocations_check(const struct revocations *r, X509 *cert, STACK_OF(X509) * chain,
                      struct err *err)
{
    bool revoked = r != NULL && is_listed(r, cert);

    for (int i = 0; r != NULL && !revoked && i < sk_X509_num(chain); i++)
        revoked = is_listed(r, sk_X509_value(chain, i));
    return revoked ? err_set(err, -EKEYREVOKED, "certificate revoked") : 0;
}
