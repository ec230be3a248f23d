#include "global/core/cluster/replication/mirror_codec.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/utf8.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/config/config.h"

#include <errno.h>

static bool incident_name_valid(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] <= ' ' || s.p[i] > '~')
            return false;
    }
    return s.n > 0 && s.n <= MIRROR_INCIDENT_MAX;
}

static int check_body(struct str body, struct err *err)
{
    struct json_reader r;
    bool is_object, is_json;

    if (body.n > MIRROR_BODY_MAX || !utf8_valid(body))
        return err_set(err, -EINVAL, "mirrors: body is too long or is not valid UTF-8");
    json_reader_init(&r, body, false);
    is_object = json_reader_kind(&r) == JSON_OBJECT;
    json_reader_skip(&r);
    is_json = !json_reader_has_more(&r) && r.fault == NULL;
    json_reader_clear(&r);
    if (!is_json)
        return err_set(err, -EINVAL, "mirrors: body is not valid JSON");
    return is_object ? 0 : err_set(err, -EINVAL, "mirrors: body must be a JSON object");
}

static int check_header(const struct mirror_wire *w, struct err *err)
{
    if (!incident_name_valid(w->incident) || !identity_name_valid(w->origin) || w->epoch == 0 ||
        w->ver == 0 || w->mac.n != MIRROR_MAC_HEX)
        return err_set(err, -EINVAL,
                       "mirrors: \"incident\", \"origin\", \"epoch\", \"ver\" or \"mac\" is "
                       "missing or invalid");
    return 0;
}

int mirror_check(const struct mirror_wire *w, struct err *err)
{
    return check_header(w, err) < 0 ? -EINVAL : check_body(w->body, err);
}

int mirror_read(const struct json_view *o, struct mirror_wire *ret, struct err *err)
{
    struct mirror_wire w = {
        .incident = STR_EMPTY, .origin = STR_EMPTY, .body = STR_EMPTY, .mac = STR_EMPTY};

    if (!json_view_is(o, JSON_OBJECT))
        return err_set(err, -EINVAL, "mirrors: must be an array of objects");
    if (JSON_GET(o, err, INTO("incident", &w.incident), INTO("origin", &w.origin),
                 INTO("epoch", &w.epoch), INTO("ver", &w.ver), INTO("body", &w.body),
                 INTO("mac", &w.mac)) < 0)
        return -EINVAL;
    if (check_header(&w, err) < 0)
        return -EINVAL;
    *ret = w;
    return 0;
}

struct mirror_wire mirror_wire_of(const struct mirror *m, struct arena *a)
{
    return (struct mirror_wire){.incident = m->incident,
                                .origin = m->origin,
                                .body = mirror_body(m, a),
                                .mac = {.p = m->mac, .n = MIRROR_MAC_HEX},
                                .epoch = m->epoch,
                                .ver = m->ver};
}

void mirror_write_wire(struct json_writer *w, struct mirror_wire m)
{
    JSON_PUT(w, KV("incident", m.incident), KV("origin", m.origin), KV("epoch", m.epoch),
             KV("ver", m.ver), KV("body", m.body), KV("mac", m.mac));
}

void mirror_write(struct json_writer *w, const struct mirror *m)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    mirror_write_wire(w, mirror_wire_of(m, a));
}

static struct str secret(const struct global *g)
{
    return node_config(g) != NULL ? node_config(g)->secret : STR_EMPTY;
}

void global_mac_compute(const struct global *g, struct str text, char ret[MIRROR_MAC_HEX + 1])
{
    uint8_t mac[SHA256_BYTES] = {0};

    /* A dry run has no peers. It can also run on a short-lived thread, which would leak the context
     * that hmac_sha256 keeps for each thread. */
    if (!node_context(g)->dry_run)
        hmac_sha256(secret(g), text, mac);
    hex_text(mac, sizeof(mac), ret);
}

bool global_mac_verify(const struct global *g, struct str text, struct str mac_hex)
{
    char want[MIRROR_MAC_HEX + 1];

    if (secret(g).n == 0 || mac_hex.n != MIRROR_MAC_HEX)
        return false;
    global_mac_compute(g, text, want);
    return bytes_eq_const_time(want, mac_hex.p, MIRROR_MAC_HEX);
}

static void add_signed_text(struct buf *b, const struct mirror_wire *w)
{
    buf_add_str(b, w->origin);
    buf_add_char(b, '\n');
    buf_add_u64(b, w->epoch);
    buf_add_char(b, '\n');
    buf_add_u64(b, w->ver);
    buf_add_char(b, '\n');
    buf_add_str(b, w->incident);
    buf_add_char(b, '\n');
    buf_add_str(b, w->body);
}

void mirror_compute_mac(const struct global *g, const struct mirror_wire *w,
                        char ret[MIRROR_MAC_HEX + 1])
{
    struct buf b CLEARED = BUF_EMPTY;

    add_signed_text(&b, w);
    global_mac_compute(g, buf_str(&b), ret);
}

void mirror_sign(const struct global *g, struct mirror *m)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct mirror_wire w = mirror_wire_of(m, a);

    mirror_compute_mac(g, &w, m->mac);
}

bool mirror_authentic(const struct global *g, const struct mirror_wire *w)
{
    struct buf b CLEARED = BUF_EMPTY;

    add_signed_text(&b, w);
    return global_mac_verify(g, buf_str(&b), w->mac);
}
