#include "common/core/gossip/wire/nflog_record.h"

#include "common/core/gossip/wire/protobuf_time.h"

enum { MESH_ENTRY = 1, MESH_EXPIRES_AT = 2 };
enum { GROUP_KEY = 1, RECEIVER = 2, TIMESTAMP = 5, FIRING = 6, RESOLVED = 7, DATA = 8 };
/* Field numbers within one entry of the receiver data. */
enum { DATA_KEY = 1, DATA_VALUE = 2, VALUE_TEXT = 1 };
enum { RECEIVER_NAME = 1, RECEIVER_INTEGRATION = 2, RECEIVER_INDEX = 3 };
/* Field numbers in `preserved_fields`, which is a private protobuf message. */
enum {
    UNREAD_ENTRY = 1, /* Uninterpreted fields of Entry, verbatim. */
    UNREAD_MESH = 2,  /* Uninterpreted fields of MeshEntry, verbatim. */
    UNREAD_AT = 3,    /* Original timestamp, if it is more precise than a millisecond. */
    UNREAD_EXPIRES = 4
};

/* ---- reading ---- */

struct decoder {
    struct arena *arena;
    struct nflog_record e;
    struct pb_time at, expires;
    struct pb_u64s firing, resolved;
    bool has_receiver;
    struct label kept[NFLOG_RECORD_KEPT_MAX];
    size_t kept_n;
    struct buf entry_rest, mesh_rest;
};

static bool read_receiver(struct decoder *g, struct pb_reader *parent, const struct pb_field *field)
{
    struct pb_reader r = pb_within(parent, field);
    uint64_t index = g->e.index;
    struct pb_field f;

    if (field->type != PB_BYTES)
        return false;
    g->has_receiver = true;
    while (pb_next(&r, &f)) {
        if (f.number == RECEIVER_NAME)
            (void)pb_get_text(&r, &f, &g->e.receiver);
        else if (f.number == RECEIVER_INTEGRATION)
            (void)pb_get_text(&r, &f, &g->e.integration);
        else if (f.number == RECEIVER_INDEX)
            (void)pb_get_u64(&f, &index);
    }
    g->e.index = (uint32_t)index; /* Truncate to 32 bits, as Google's protobuf libraries do. */
    return true;
}

/* Decodes one entry of the receiver data into `kept`. A malformed entry does not invalidate the
 * record and is kept only in `preserved_fields`. */
static void read_data(struct decoder *g, const struct pb_field *field)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(field->bytes, 0, &fault);
    struct label l = {.name = STR_EMPTY, .value = STR_EMPTY};
    bool is_text = false;
    struct pb_field f, v;

    while (pb_next(&r, &f)) {
        if (f.number == DATA_KEY)
            (void)pb_get_text(&r, &f, &l.name);
        else if (f.number == DATA_VALUE && f.type == PB_BYTES)
            for (struct pb_reader value = pb_within(&r, &f); pb_next(&value, &v);)
                is_text = v.number == VALUE_TEXT && pb_get_text(&value, &v, &l.value);
    }
    if (fault.why == NULL && is_text && l.name.n > 0 && g->kept_n < NFLOG_RECORD_KEPT_MAX)
        g->kept[g->kept_n++] = l;
}

static void read_entry(struct decoder *g, struct pb_reader *parent, const struct pb_field *field)
{
    struct pb_reader r = pb_within(parent, field);
    struct pb_field f;

    while (pb_next(&r, &f)) {
        bool known = false;

        switch (f.number) {
        /* The field is declared as bytes, but a group key is always built from valid UTF-8. */
        case GROUP_KEY:
            known = pb_get_text(&r, &f, &g->e.group_key);
            break;
        case RECEIVER:
            known = read_receiver(g, &r, &f);
            break;
        case TIMESTAMP:
            known = pb_get_time(&r, &f, &g->at);
            break;
        case FIRING:
            known = pb_get_u64s(&r, &f, NFLOG_RECORD_ALERTS_MAX, g->arena, &g->firing);
            break;
        case RESOLVED:
            known = pb_get_u64s(&r, &f, NFLOG_RECORD_ALERTS_MAX, g->arena, &g->resolved);
            break;
        case DATA:
            if (f.type == PB_BYTES)
                read_data(g, &f);
            break;
        default:
            break;
        }
        if (!known)
            buf_add_str(&g->entry_rest, f.whole);
    }
}

static void read_mesh(struct decoder *g, struct pb_reader *r)
{
    bool has_entry = false;
    struct pb_field f;

    while (pb_next(r, &f)) {
        if (f.number == MESH_ENTRY && f.type == PB_BYTES) {
            has_entry = true;
            read_entry(g, r, &f);
        } else if (f.number != MESH_EXPIRES_AT || !pb_get_time(r, &f, &g->expires)) {
            buf_add_str(&g->mesh_rest, f.whole);
        }
    }
    if (!has_entry)
        pb_fail(r, r->base, "missing entry field");
    else if (!g->has_receiver)
        pb_fail(r, r->base, "missing receiver");
    else if (g->e.group_key.n == 0)
        pb_fail(r, r->base, "missing group key");
}

static void put_precise_time(struct buf *b, uint32_t number, struct pb_time t)
{
    if (t.nanos % 1000000 != 0)
        pb_add_time(b, number, t);
}

static void finish(struct decoder *g)
{
    struct nflog_record *e = &g->e;
    struct buf unread CLEARED = BUF_EMPTY;

    e->at_wall_ms = pb_time_ms(g->at);
    e->expires_wall_ms = pb_time_ms(g->expires);
    e->firing = g->firing.v;
    e->firing_n = g->firing.n;
    e->resolved = g->resolved.v;
    e->resolved_n = g->resolved.n;
    pb_put_bytes(&unread, UNREAD_ENTRY, buf_str(&g->entry_rest));
    pb_put_bytes(&unread, UNREAD_MESH, buf_str(&g->mesh_rest));
    put_precise_time(&unread, UNREAD_AT, g->at);
    put_precise_time(&unread, UNREAD_EXPIRES, g->expires);
    e->preserved_fields = arena_str(g->arena, buf_str(&unread));
    e->kept = labels_copy(g->arena,
                          (struct labels){.v = g->kept, .n = labels_sort_all(g->kept, g->kept_n)});
}

int nflog_record_read(struct str record, size_t base, struct arena *a, struct nflog_record *ret,
                      struct err *err)
{
    struct decoder g = {
        .arena = a, .e = {.group_key = STR_EMPTY, .receiver = STR_EMPTY, .integration = STR_EMPTY}};
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(record, base, &fault);
    int rc;

    buf_init(&g.entry_rest, NFLOG_RECORD_BYTES_MAX);
    buf_init(&g.mesh_rest, NFLOG_RECORD_BYTES_MAX);
    if (record.n > NFLOG_RECORD_BYTES_MAX)
        pb_fail(&r, base, "record is too large");
    read_mesh(&g, &r);
    rc = pb_result(&fault, "notification log entry", err);
    if (rc == 0) {
        finish(&g);
        *ret = g.e;
    }
    buf_clear(&g.entry_rest);
    buf_clear(&g.mesh_rest);
    return rc;
}

/* ---- writing ---- */

struct unread {
    struct str entry_rest, mesh_rest;
    struct pb_time at, expires; /* Full-precision timestamps, or zero if they were not stored. */
};

/* Decodes `preserved_fields`. Errors are ignored because this module built it from fields that were
 * already validated. */
static struct unread decode_unread(struct str bytes)
{
    struct unread u = {.entry_rest = STR_EMPTY, .mesh_rest = STR_EMPTY};
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(bytes, 0, &fault);
    struct pb_field f;

    while (pb_next(&r, &f)) {
        if (f.number == UNREAD_ENTRY)
            u.entry_rest = f.bytes;
        else if (f.number == UNREAD_MESH)
            u.mesh_rest = f.bytes;
        else if (f.number == UNREAD_AT)
            (void)pb_get_time(&r, &f, &u.at);
        else if (f.number == UNREAD_EXPIRES)
            (void)pb_get_time(&r, &f, &u.expires);
    }
    return u;
}

static void add_kept(struct buf *b, struct labels kept)
{
    LABELS_EACH (&kept, it) {
        size_t entry = pb_open(b, DATA), value;

        pb_put_bytes(b, DATA_KEY, it->name);
        value = pb_open(b, DATA_VALUE);
        /* This field is part of a oneof, so it is written even if empty. */
        pb_add_bytes(b, VALUE_TEXT, it->value);
        pb_close(b, value);
        pb_close(b, entry);
    }
}

void nflog_record_add(struct buf *b, const struct nflog_record *e)
{
    struct unread u = decode_unread(e->preserved_fields);
    size_t entry = pb_open(b, MESH_ENTRY), receiver;

    pb_put_bytes(b, GROUP_KEY, e->group_key);
    receiver = pb_open(b, RECEIVER);
    pb_put_bytes(b, RECEIVER_NAME, e->receiver);
    pb_put_bytes(b, RECEIVER_INTEGRATION, e->integration);
    pb_put_u64(b, RECEIVER_INDEX, e->index);
    pb_close(b, receiver);
    pb_add_ms(b, TIMESTAMP, e->at_wall_ms, u.at);
    pb_put_u64s(b, FIRING, e->firing, e->firing_n);
    pb_put_u64s(b, RESOLVED, e->resolved, e->resolved_n);
    if (e->preserved_fields.n == 0)
        add_kept(b, e->kept);
    buf_add_str(b, u.entry_rest);
    pb_close(b, entry);
    pb_add_ms(b, MESH_EXPIRES_AT, e->expires_wall_ms, u.expires);
    buf_add_str(b, u.mesh_rest);
}
