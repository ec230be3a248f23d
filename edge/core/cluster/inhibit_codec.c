#include "edge/core/cluster/inhibit_codec.h"

#include "common/base/hash.h"
#include "common/base/little_endian.h"
#include "common/core/gossip/wire/protobuf.h"

enum {
    FIELD_PEER = 1,
    FIELD_KIND = 2,
    FIELD_BOOT = 3,
    FIELD_SEQ = 4,
    FIELD_QUESTION = 5,
    FIELD_COUNT = 6,
    FIELD_DIGEST = 7,
    FIELD_ENDED = 8,
    FIELD_BEGUN = 9,
    FIELD_LINGERING = 10,
    FIELD_SITE = 11
};
/* Field number within a label set. The field repeats, alternating between names and values. */
enum { BEGUN_TEXT = 1 };

#define DIGEST_SALT UINT64_C(0x736f7572636573)

/* ---- reading ---- */

/* Fails the reader unless the labels are sorted by name, unique and nonempty. */
static void check_labels(struct pb_reader *r, size_t at, struct labels l)
{
    for (size_t i = 0; i < l.n; i++) {
        if (l.v[i].name.n == 0 || l.v[i].value.n == 0)
            pb_fail(r, at, "empty label name or value");
        else if (i > 0 && str_cmp(l.v[i - 1].name, l.v[i].name) >= 0)
            pb_fail(r, at, "labels are not sorted or not unique");
    }
}

static size_t count_fields(struct pb_reader r, uint32_t number)
{
    struct pb_field f;
    size_t n = 0;

    while (pb_next(&r, &f))
        n += f.number == number && f.type == PB_BYTES;
    return n;
}

static void read_labels(struct pb_reader *outer, const struct pb_field *f, struct arena *a,
                        struct labels *ret)
{
    struct pb_reader r = pb_within(outer, f);
    size_t n = count_fields(r, BEGUN_TEXT), at = 0;
    struct label *v;
    struct pb_field text;

    if (n == 0 || n % 2 != 0 || f->bytes.n > SOURCE_BYTES_MAX) {
        pb_fail(outer, f->at, "invalid label set");
        return;
    }
    v = ARENA_ARRAY(a, struct label, n / 2);
    while (pb_next(&r, &text)) {
        if (text.number != BEGUN_TEXT || text.type != PB_BYTES)
            continue;
        (void)pb_get_text(&r, &text, at % 2 == 0 ? &v[at / 2].name : &v[at / 2].value);
        at++;
    }
    *ret = (struct labels){.v = v, .n = at / 2};
    check_labels(outer, f->at, *ret);
}

static void read_ended(struct pb_reader *r, const struct pb_field *f, struct sources_message *ret)
{
    if (f->bytes.n % SOURCE_FP_BYTES != 0 || f->bytes.n / SOURCE_FP_BYTES > SOURCES_MAX)
        pb_fail(r, f->at, "invalid fingerprint list");
    ret->ended = f->bytes;
}

static void read_field(struct pb_reader *r, const struct pb_field *f, struct arena *a,
                       struct sources_message *ret)
{
    switch (f->number) {
    case FIELD_PEER:
        (void)pb_get_text(r, f, &ret->peer);
        break;
    case FIELD_SITE:
        (void)pb_get_text(r, f, &ret->site);
        break;
    case FIELD_KIND:
        (void)pb_get_u64(f, &ret->kind);
        break;
    case FIELD_BOOT:
        (void)pb_get_u64(f, &ret->boot);
        break;
    case FIELD_SEQ:
        (void)pb_get_u64(f, &ret->seq);
        break;
    case FIELD_QUESTION:
        (void)pb_get_u64(f, &ret->request_id);
        break;
    case FIELD_COUNT:
        (void)pb_get_u64(f, &ret->count);
        break;
    case FIELD_DIGEST:
        (void)pb_get_u64(f, &ret->digest);
        break;
    case FIELD_ENDED:
        if (f->type == PB_BYTES)
            read_ended(r, f, ret);
        break;
    case FIELD_BEGUN:
        if (f->type == PB_BYTES)
            read_labels(r, f, a, &ret->begun[ret->begun_n++]);
        break;
    case FIELD_LINGERING:
        if (f->type == PB_BYTES)
            ret->lingering = f->bytes;
        break;
    default:
        break;
    }
}

int sources_message_read(struct str bytes, struct arena *a, struct sources_message *ret,
                         struct err *err)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(bytes, 0, &fault);
    struct pb_field f;
    size_t begun = count_fields(r, FIELD_BEGUN);

    *ret = (struct sources_message){.peer = STR_EMPTY, .site = STR_EMPTY, .ended = STR_EMPTY};
    if (begun > SOURCES_MAX)
        pb_fail(&r, 0, "too many inhibiting alerts");
    else
        ret->begun = ARENA_ARRAY(a, struct labels, begun);
    while (pb_next(&r, &f))
        read_field(&r, &f, a, ret);
    return pb_result(&fault, "inhibition message", err);
}

/* ---- writing ---- */

void sources_message_add(struct buf *b, const struct sources_message *m)
{
    pb_put_bytes(b, FIELD_PEER, m->peer);
    pb_put_u64(b, FIELD_KIND, m->kind);
    pb_put_u64(b, FIELD_BOOT, m->boot);
    pb_put_u64(b, FIELD_SEQ, m->seq);
    pb_put_u64(b, FIELD_QUESTION, m->request_id);
    pb_put_u64(b, FIELD_COUNT, m->count);
    pb_put_u64(b, FIELD_DIGEST, m->digest);
    pb_put_bytes(b, FIELD_ENDED, m->ended);
    pb_put_bytes(b, FIELD_LINGERING, m->lingering);
    pb_put_bytes(b, FIELD_SITE, m->site);
}

void sources_message_add_begun(struct buf *b, struct labels l)
{
    size_t opened = pb_open(b, FIELD_BEGUN);

    LABELS_EACH (&l, it) {
        pb_add_bytes(b, BEGUN_TEXT, it->name);
        pb_add_bytes(b, BEGUN_TEXT, it->value);
    }
    pb_close(b, opened);
}

uint64_t source_fp_at(struct str fps, size_t i)
{
    return get_le(fps.p + i * SOURCE_FP_BYTES, SOURCE_FP_BYTES);
}

void source_fp_add(struct buf *b, uint64_t fp)
{
    for (size_t k = 0; k < SOURCE_FP_BYTES; k++)
        buf_add_char(b, (char)(fp >> 8 * k)); /* little-endian */
}

struct source_linger source_linger_at(struct str list, size_t i)
{
    const char *p = list.p + i * SOURCE_LINGER_BYTES;

    return (struct source_linger){.fp = get_le(p, SOURCE_FP_BYTES),
                                  .left_ms =
                                      (int64_t)get_le(p + SOURCE_FP_BYTES, sizeof(uint32_t))};
}

void source_linger_add(struct buf *b, struct source_linger l)
{
    char left[sizeof(uint32_t)];

    put_le(left, (uint64_t)min_i64(l.left_ms, UINT32_MAX), sizeof(left));
    source_fp_add(b, l.fp);
    buf_add(b, left, sizeof(left));
}

uint64_t source_digest(uint64_t fp)
{
    return hash_mix(DIGEST_SALT, fp);
}
