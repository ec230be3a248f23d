#include "global/core/cluster/replication/mirror_body.h"

#include "common/base/arena.h"
#include "common/base/json/json_reader.h"
#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"

#include <assert.h>
#include <lz4.h>

/* A larger body usually has many sites, so it would be decompressed for many edges. */
#define COMPRESSED_BODY_MAX 8192

/* A body repeats little of itself, but much of this text. The text affects only the size of the
 * result, so it can change in any release. */
static const char dictionary[] =
    "\"lap\":1,\"first_round\":1,\"news\":1,\"news_at_ms\":,\"gaps\":1,\"notified_gap\":1,"
    "\"run_gaps\":1,\"gap_end_ms\":,\"reopened_at_ms\":,\"gap_rows\":{\""
    "]},\"acks\":[{\"id\":\"\",\"user\":\"\",\"at_ms\":,\"message_at_ms\":]},\"episodes\":{\""
    "]},\"alerts\":[\"\"]}],\"revoked\":[],\"acknowledged\",\""
    "{\"dedup_key\":\"\",\"generation\":1,\"opened_at_ms\":1,\"state\":\"resolved\","
    "\"resolved_at_ms\":1,\"ended_at_ms\":1,\"sites\":[\"\"],\"team\":\"\",\"phase\":0,\"round\":0,"
    "\"step\":0,\"step_at_ms\":1,\"first_step\":1,\"severity\":4,\"sites_paged\":1,\"told\":true,"
    "\"forced\":false,\"known\":{\"]},\"pages\":[{\"target\":\"\",\"reason\":\"step\","
    "\"done\":true}],\"paged\":[[\"\",\"webhook[0]\",\"\",1,0,0,\"\",0,0,0,\"\",0,0,1]],"
    "\"told_to\":{\"\":true},\"reached\":true,\"messages\":[[\"]}]],\"title\":\"\",\"entries\":3,"
    "\"log\":[[1,\"opened\",\"\",\"\"],[1,1,\"site affected\",\",\"step\",\"\",\"policy "
    ", round 1, step 1\"],[,\"paged\",\"\",\"step\"],[,\"resolved\",\"\","
    "\"all alerts are resolved\"]]}";

/* Reads only as far as the state, which is near the start. */
static bool is_resolved(struct str body)
{
    struct json_reader r;
    struct str key, state;
    bool ret = false;

    json_reader_init(&r, body, false);
    if (json_reader_kind(&r) != JSON_OBJECT)
        return false;
    json_reader_open(&r);
    while (json_reader_key(&r, &key)) {
        if (str_eq_c(key, "state")) {
            ret = json_reader_get_str(&r, NULL, &state) && str_eq_c(state, "resolved");
            break;
        }
        json_reader_skip(&r);
    }
    json_reader_clear(&r);
    return ret;
}

static bool should_compress(const struct mirror *m, struct str body)
{
    if (!m->kind->compresses_resolved || body.n > COMPRESSED_BODY_MAX)
        return false;
    return !mirror_is_abridged(body) && is_resolved(body);
}

/* `ret` must have room for c->body_n bytes. */
static struct str expand(const struct compressed_body *c, struct str known, char *ret)
{
    if (LZ4_decompress_safe_usingDict(c->bytes, ret, c->n, c->body_n, known.p, (int)known.n) !=
        c->body_n)
        abort(); /* The process's memory is corrupt. */
    return (struct str){.p = ret, .n = c->body_n};
}

static struct str dictionary_for(const struct compressed_body *base,
                                 char buffer[COMPRESSED_BODY_MAX])
{
    struct str fixed = {.p = dictionary, .n = sizeof(dictionary)};

    return base != NULL ? expand(base, fixed, buffer) : fixed;
}

/* Returns NULL if the result would be larger than the body. */
static struct compressed_body *compress_body(struct str body, struct compressed_body *base)
{
    char buffer[COMPRESSED_BODY_MAX], bytes[COMPRESSED_BODY_MAX];
    struct str known = dictionary_for(base, buffer);
    struct compressed_body *c;
    LZ4_stream_t stream;
    int n;

    (void)LZ4_initStream(&stream, sizeof(stream));
    (void)LZ4_loadDict(&stream, known.p, (int)known.n);
    n = LZ4_compress_fast_continue(&stream, body.p, bytes, (int)body.n, (int)body.n, 1);
    if (n <= 0)
        return NULL;
    c = xmalloc(sizeof(*c) + (size_t)n);
    *c = (struct compressed_body){
        .base = base, .references = 1, .n = (uint16_t)n, .body_n = (uint16_t)body.n};
    memcpy(c->bytes, bytes, c->n);
    if (base != NULL)
        base->references++;
    return c;
}

void mirror_clear_body(struct mirror *m)
{
    if (m->compressed == NULL)
        free(unconst(m->body.p));
    for (struct compressed_body *c = m->compressed, *base; c != NULL; c = base) {
        if (--c->references > 0)
            break;
        base = c->base;
        free(c);
    }
    m->compressed = NULL;
    m->body = (struct str){0};
}

void mirror_set_body(struct mirror *m, struct str body, const struct mirror *own)
{
    struct compressed_body *base = own != NULL ? own->compressed : NULL;
    struct compressed_body *c = should_compress(m, body) ? compress_body(body, base) : NULL;
    struct str copy = c != NULL ? STR_EMPTY : (struct str){xstrndup(body.p, body.n), body.n};

    assert(base == NULL || base->base == NULL);
    mirror_clear_body(m);
    m->compressed = c;
    m->body = copy;
}

void mirror_recompress_body(struct mirror *m, const struct mirror *own)
{
    struct arena *a CLEARED_ARENA = NULL;

    if (m->compressed == NULL || own->compressed == NULL)
        return;
    a = arena_new(0);
    mirror_set_body(m, mirror_body(m, a), own);
}

struct str mirror_body(const struct mirror *m, struct arena *a)
{
    const struct compressed_body *c = m->compressed;
    char buffer[COMPRESSED_BODY_MAX], *text;

    if (c == NULL)
        return m->body;
    text = arena_alloc_raw(a, (size_t)c->body_n + 1);
    text[c->body_n] = '\0';
    return expand(c, dictionary_for(c->base, buffer), text);
}

size_t mirror_body_size(const struct mirror *m)
{
    return m->compressed != NULL ? m->compressed->body_n : m->body.n;
}

bool mirror_body_equals(const struct mirror *m, struct str body)
{
    struct arena *a CLEARED_ARENA = NULL;

    if (mirror_body_size(m) != body.n)
        return false;
    a = arena_new(0);
    return str_eq(mirror_body(m, a), body);
}
