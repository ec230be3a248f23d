#include "common/io/client/smtp_implicit_tls.h"

#include "common/base/buf.h"
#include "common/base/map.h"

#include <stdlib.h>

struct smtp_silent {
    UT_hash_handle hh;
    char place[]; /* Hash key in the form "port:host". */
};

static struct smtp_silent *find(struct smtp_silent *const *all, const struct engine_mail *server,
                                struct buf *place)
{
    struct smtp_silent *ret;

    buf_init(place, 0);
    buf_add_fmt(place, STR_FMT ":" STR_FMT, STR_ARG(server->port), STR_ARG(server->host));
    HASH_FIND(hh, *all, place->p, place->n, ret);
    return ret;
}

void smtp_silent_free(struct smtp_silent **all)
{
    struct smtp_silent *x, *next;

    HASH_ITER (hh, *all, x, next) {
        HASH_DEL(*all, x);
        free(x);
    }
}

void smtp_silent_add(struct smtp_silent **all, const struct engine_mail *server)
{
    struct buf place;

    if (find(all, server, &place) == NULL && HASH_COUNT(*all) < SMTP_SILENT_MAX) {
        struct smtp_silent *x = xcalloc(1, sizeof(*x) + place.n);

        memcpy(x->place, place.p, place.n);
        HASH_ADD_KEYPTR(hh, *all, x->place, place.n, x);
    }
    buf_clear(&place);
}

void smtp_silent_remove(struct smtp_silent **all, const struct engine_mail *server)
{
    struct buf place;
    struct smtp_silent *x = find(all, server, &place);

    if (x != NULL)
        HASH_DEL(*all, x);
    free(x);
    buf_clear(&place);
}

bool smtp_silent_has(struct smtp_silent *const *all, const struct engine_mail *server)
{
    struct buf place;
    bool ret = find(all, server, &place) != NULL;

    buf_clear(&place);
    return ret;
}
