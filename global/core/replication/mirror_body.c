#include "global/core/replication/mirror_body.h"

#include "common/base/arena.h"
#include "global/core/replication/abridged_mirrors.h"
#include "global/core/replication/mirror_kind.h"
#include "global/core/replication/mirrors.h"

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

static bool should_compress(const struct mirror *m, struct str body)
{
    if (!m->kind->compresses_resolved || body.n > COMPRESSED_BODY_MAX)
        return false;
    return !mirror_is_abridged(body) && str_contains(body, STR("\"state\":\"resolved\""));
}

/* Returns the size of the result, or 0 if it would be larger than the body. */
static uint16_t compress_body(struct str body, char ret[COMPRESSED_BODY_MAX])
{
    LZ4_stream_t stream;

    (void)LZ4_initStream(&stream, sizeof(stream));
    (void)LZ4_loadDict(&stream, dictionary, sizeof(dictionary));
    return (uint16_t)LZ4_compress_fast_continue(&stream, body.p, ret, (int)body.n, (int)body.n, 1);
}

void mirror_set_body(struct mirror *m, struct str body)
{
    char compressed[COMPRESSED_BODY_MAX], *old = m->text;

    m->compressed_n = should_compress(m, body) ? compress_body(body, compressed) : 0;
    if (m->compressed_n > 0) {
        m->text = xmalloc(m->compressed_n);
        memcpy(m->text, compressed, m->compressed_n);
        m->uncompressed_n = (uint16_t)body.n;
        m->body = STR_EMPTY;
    } else {
        m->text = xstrndup(body.p, body.n);
        m->body = (struct str){.p = m->text, .n = body.n};
    }
    free(old);
}

struct str mirror_body(const struct mirror *m, struct arena *a)
{
    char *text;

    if (m->compressed_n == 0)
        return m->body;
    text = arena_alloc_raw(a, (size_t)m->uncompressed_n + 1);
    if (LZ4_decompress_safe_usingDict(m->text, text, m->compressed_n, m->uncompressed_n, dictionary,
                                      sizeof(dictionary)) != m->uncompressed_n)
        abort(); /* The process's memory is corrupt. */
    text[m->uncompressed_n] = '\0';
    return (struct str){.p = text, .n = m->uncompressed_n};
}

size_t mirror_body_size(const struct mirror *m)
{
    return m->compressed_n > 0 ? m->uncompressed_n : m->body.n;
}

bool mirror_body_equals(const struct mirror *m, struct str body)
{
    struct arena *a CLEARED_ARENA = NULL;

    if (mirror_body_size(m) != body.n)
        return false;
    a = arena_new(0);
    return str_eq(mirror_body(m, a), body);
}
