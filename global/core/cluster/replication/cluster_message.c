#include "global/core/cluster/replication/cluster_message.h"

#include "common/core/gossip/wire/protobuf.h"
#include "common/core/model/cert_identity.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirrors.h"

#include <assert.h>
#include <errno.h>

enum {
    MESSAGE_NODE = 1,
    MESSAGE_PEER = 2,
    MESSAGE_KIND = 3,
    MESSAGE_EPOCH = 4,
    MESSAGE_SINCE = 5,
    MESSAGE_UPTO = 6,
    MESSAGE_LAST = 7,
    MESSAGE_INCIDENT = 8,
    MESSAGE_ACK = 9,
    MESSAGE_MAC = 10,
    MESSAGE_MIRROR = 11
};

enum { MIRROR_ORIGIN = 1, MIRROR_INCIDENT, MIRROR_EPOCH, MIRROR_VER, MIRROR_BODY, MIRROR_MAC };

/* Appends the text that a message's MAC is computed over. Its second line is "mesh", whereas the
 * second line of a mirror's signed text is a number, so the MAC of one can never be valid for the
 * other. */
static void add_signed_text(struct buf *b, const struct cluster_message *w)
{
    const uint64_t numbers[] = {w->kind, w->epoch, w->since, w->upto, w->last};
    const struct str texts[] = {w->peer, w->incident, w->ack};

    buf_add_str(b, w->node);
    buf_add_str(b, STR("\nmesh"));
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
        buf_add_char(b, '\n');
        buf_add_u64(b, numbers[i]);
    }
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        buf_add_char(b, '\n');
        buf_add_str(b, texts[i]);
    }
}

/* ---- encoding ---- */

void cluster_message_add(const struct global *g, struct buf *b, const struct cluster_message *w)
{
    char mac[MIRROR_MAC_HEX + 1];
    struct buf text CLEARED = BUF_EMPTY;

    add_signed_text(&text, w);
    global_mac_compute(g, buf_str(&text), mac);
    pb_put_bytes(b, MESSAGE_NODE, w->node);
    pb_put_bytes(b, MESSAGE_PEER, w->peer);
    pb_put_u64(b, MESSAGE_KIND, w->kind);
    pb_put_u64(b, MESSAGE_EPOCH, w->epoch);
    pb_put_u64(b, MESSAGE_SINCE, w->since);
    pb_put_u64(b, MESSAGE_UPTO, w->upto);
    pb_put_u64(b, MESSAGE_LAST, w->last);
    pb_put_bytes(b, MESSAGE_INCIDENT, w->incident);
    pb_put_bytes(b, MESSAGE_ACK, w->ack);
    pb_put_bytes(b, MESSAGE_MAC, str_from(mac));
}

void cluster_message_add_mirror(struct buf *b, const struct mirror *m)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    size_t opened = pb_open(b, MESSAGE_MIRROR);

    pb_put_bytes(b, MIRROR_ORIGIN, m->origin);
    pb_put_bytes(b, MIRROR_INCIDENT, m->incident);
    pb_put_u64(b, MIRROR_EPOCH, m->epoch);
    pb_put_u64(b, MIRROR_VER, m->ver);
    pb_put_bytes(b, MIRROR_BODY, mirror_body(m, a));
    pb_put_bytes(b, MIRROR_MAC, (struct str){.p = m->mac, .n = MIRROR_MAC_HEX});
    pb_close(b, opened);
}

/* ---- decoding ---- */

static struct mirror_wire read_mirror(struct pb_reader r)
{
    struct mirror_wire w = {
        .incident = STR_EMPTY, .origin = STR_EMPTY, .body = STR_EMPTY, .mac = STR_EMPTY};
    struct pb_field f;

    while (pb_next(&r, &f)) {
        if (f.number == MIRROR_ORIGIN)
            (void)pb_get_text(&r, &f, &w.origin);
        else if (f.number == MIRROR_INCIDENT)
            (void)pb_get_text(&r, &f, &w.incident);
        else if (f.number == MIRROR_EPOCH)
            (void)pb_get_u64(&f, &w.epoch);
        else if (f.number == MIRROR_VER)
            (void)pb_get_u64(&f, &w.ver);
        else if (f.number == MIRROR_BODY)
            (void)pb_get_text(&r, &f, &w.body);
        else if (f.number == MIRROR_MAC)
            (void)pb_get_text(&r, &f, &w.mac);
    }
    return w;
}

static void read_field(struct pb_reader *r, const struct pb_field *f, struct cluster_message *w)
{
    uint64_t *const numbers[] = {[MESSAGE_KIND] = &w->kind,
                                 [MESSAGE_EPOCH] = &w->epoch,
                                 [MESSAGE_SINCE] = &w->since,
                                 [MESSAGE_UPTO] = &w->upto,
                                 [MESSAGE_LAST] = &w->last};
    struct str *const texts[] = {[MESSAGE_NODE] = &w->node,
                                 [MESSAGE_PEER] = &w->peer,
                                 [MESSAGE_INCIDENT] = &w->incident,
                                 [MESSAGE_ACK] = &w->ack,
                                 [MESSAGE_MAC] = &w->mac};

    if (f->number < ARRAY_SIZE(numbers) && numbers[f->number] != NULL)
        (void)pb_get_u64(f, numbers[f->number]);
    else if (f->number < ARRAY_SIZE(texts) && texts[f->number] != NULL)
        (void)pb_get_text(r, f, texts[f->number]);
}

int cluster_message_read(struct str data, struct cluster_message *ret, struct err *err)
{
    struct cluster_message w = {.node = STR_EMPTY,
                                .peer = STR_EMPTY,
                                .incident = STR_EMPTY,
                                .ack = STR_EMPTY,
                                .mac = STR_EMPTY};
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(data, 0, &fault);
    struct pb_field f;

    while (pb_next(&r, &f)) {
        if (f.number == MESSAGE_MIRROR && f.type == PB_BYTES)
            w.mirrors_n++;
        else
            read_field(&r, &f, &w);
    }
    if (pb_result(&fault, "cluster message", err) < 0)
        return -EINVAL;
    if (!identity_name_valid(w.node) || w.peer.n == 0)
        return err_set(err, -EINVAL, "the message has a missing or invalid sender name");
    if (w.mirrors_n > CLUSTER_MESSAGE_MIRRORS_MAX)
        return err_set(err, -EINVAL,
                       "the message has too many replicated state records (maximum %d)",
                       CLUSTER_MESSAGE_MIRRORS_MAX);
    *ret = w;
    return 0;
}

bool cluster_message_authentic(const struct global *g, const struct cluster_message *w)
{
    struct buf text CLEARED = BUF_EMPTY;

    add_signed_text(&text, w);
    return global_mac_verify(g, buf_str(&text), w->mac);
}

int cluster_message_read_mirrors(struct str data, struct arena *a, struct cluster_message *w,
                                 struct err *err)
{
    struct mirror_wire *v = ARENA_ARRAY(a, struct mirror_wire, w->mirrors_n + 1);
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(data, 0, &fault);
    struct pb_field f;
    size_t n = 0;

    while (pb_next(&r, &f)) {
        if (f.number != MESSAGE_MIRROR || f.type != PB_BYTES)
            continue;
        assert(n < w->mirrors_n); /* cluster_message_read counted the same fields. */
        v[n] = read_mirror(pb_within(&r, &f));
        if (fault.why == NULL && mirror_check(&v[n], err) < 0)
            return -EINVAL;
        n++;
    }
    w->mirrors = v;
    return pb_result(&fault, "replicated state record", err);
}
