#include "common/io/client/smtp_implicit_tls_cache.h"

#include "common/base/buf.h"
#include "common/base/map.h"

#include <stdlib.h>

struct smtp_implicit_tls {
    UT_hash_handle hh;
    char key[]; /* Hash key in the form "port:host". */
};

static struct smtp_implicit_tls *find(struct smtp_implicit_tls *const *all,
                                      const struct engine_mail *server, struct buf *key)
{
    struct smtp_implicit_tls *ret;

    buf_init(key, 0);
    buf_add_fmt(key, STR_FMT ":" STR_FMT, STR_ARG(server->port), STR_ARG(server->host));
    HASH_FIND(hh, *all, key->p, key->n, ret);
    return ret;
}

void smtp_implicit_tls_free(struct smtp_implicit_tls **all)
{
    struct smtp_implicit_tls *x, *next;

    HASH_ITER (hh, *all, x, next) {
        HASH_DEL(*all, x);
        free(x);
    }
}

void smtp_implicit_tls_add(struct smtp_implicit_tls **all, const struct engine_mail *server)
{
    struct buf key;

    if (find(all, server, &key) == NULL && HASH_COUNT(*all) < SMTP_IMPLICIT_TLS_MAX) {
        struct smtp_implicit_tls *x = xcalloc(1, sizeof(*x) + key.n);

        memcpy(x->key, key.p, key.n);
        HASH_ADD_KEYPTR(hh, *all, x->key, key.n, x);
    }
    buf_clear(&key);
}

void smtp_implicit_tls_remove(struct smtp_implicit_tls **all, const struct engine_mail *server)
{
    struct buf key;
    struct smtp_implicit_tls *x = find(all, server, &key);

    if (x != NULL)
        HASH_DEL(*all, x);
    free(x);
    buf_clear(&key);
}

bool smtp_implicit_tls_has(struct smtp_implicit_tls *const *all, const struct engine_mail *server)
{
    struct buf key;
    bool ret = find(all, server, &key) != NULL;

    buf_clear(&key);
    return ret;
}
