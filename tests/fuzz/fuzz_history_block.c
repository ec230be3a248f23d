/* Fuzzes the readers of history blocks. The input is used in turn as a stored body, as the content
 * of an LZ4 frame with a valid header checksum, and as the lines of a block. Those lines are stored
 * with valid checksums and then queried. */
#include "tests/fuzz/fuzz.h"

#include "common/base/json/json_arena_tree.h"
#include "common/base/little_endian.h"
#include "common/io/history/block_compression.h"
#include "common/io/history/db.h"
#include "common/io/history/export_reader.h"
#include "common/io/history/query.h"
#include "tests/lib/temp_dir.h"

#include <lz4frame.h>

/* The first two bytes are the size that the header declares, and the rest are the frame's blocks.
 */
static void check_frame(struct str input)
{
    const LZ4F_preferences_t header = {.frameInfo = {.contentSize = get_le(input.p, 2)}};
    struct buf body CLEARED = BUF_EMPTY, text CLEARED = BUF_EMPTY;
    char start[LZ4F_HEADER_SIZE_MAX];
    LZ4F_cctx *context = NULL;
    size_t n = LZ4F_createCompressionContext(&context, LZ4F_VERSION);

    assert(!LZ4F_isError(n));
    n = LZ4F_compressBegin(context, start, sizeof(start), &header);
    assert(!LZ4F_isError(n));
    (void)LZ4F_freeCompressionContext(context);
    buf_add_str(&body, (struct str){start, n});
    buf_add_str(&body, str_sub(input, 2, input.n));
    history_body_unpack(buf_str(&body), &text);
    assert(text.n == 0 || text.n == header.frameInfo.contentSize);
}

/* A damaged byte must not turn a compressed body into other lines. */
static void check_damage(struct str lines)
{
    struct buf body CLEARED = BUF_EMPTY, text CLEARED = BUF_EMPTY;
    const size_t magic_n = 4;

    if (history_body_pack(lines, &body).p == lines.p)
        return;
    body.p[magic_n + lines.n % (body.n - magic_n)] ^= 1;
    history_body_unpack(buf_str(&body), &text);
    assert(text.n == 0 || str_eq(buf_str(&text), lines));
}

static void store(const char *directory, struct str lines)
{
    const struct history_block block = {.from_wall_ms = 1, .to_wall_ms = 2, .text = lines};
    struct history_tail_block stored;
    struct history_file *file;
    struct history_tail *tail;
    struct err err;

    if (history_file_open(directory, &file, &err) < 0 || history_file_add(file, &block, &err) < 0 ||
        history_tail_open(directory, &tail, &err) < 0 ||
        history_tail_next(tail, 0, &stored, &err) != 1)
        abort();
    assert(str_eq(stored.text, lines));
    history_tail_close(tail);
    history_file_close(file);
}

static void query(const char *directory, const char *filter, struct history_query q)
{
    struct buf response CLEARED = BUF_EMPTY;
    const struct json_view *o;
    struct err err;

    q.arena = arena_new(0);
    q.until_wall_ms = INT64_MAX;
    q.limit = 4;
    q.names = 2;
    if (filter != NULL &&
        matchers_parse_filter(str_from(filter), MATCHER_FALLBACK, q.arena, &q.matchers, NULL) < 0)
        abort();
    if (history_read(directory, &q, &response, &err) < 0)
        abort();
    /* An export copies lines without parsing them, so it is valid only if they are. */
    if (q.export_types.n == 0)
        assert(json_view_parse_object(buf_str(&response), q.arena, &o, NULL) == 0);
    history_query_free(&q);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct audit_filter audit = {.action = STR("incident"), .object = STR("abcdef")};
    struct buf text CLEARED = BUF_EMPTY;
    struct str input = fuzz_text(data, size);
    char *directory;

    history_body_unpack(input, &text);
    if (size >= 2)
        check_frame(input);
    if (!str_starts(input, STR("{"))) /* Every block that a node writes starts like this. */
        return 0;
    check_damage(input);
    directory = temp_dir_new();
    store(directory, input);
    query(directory, NULL, (struct history_query){0});
    query(directory, "a=b", (struct history_query){0});
    query(directory, NULL, (struct history_query){.audit = &audit});
    query(directory, NULL, (struct history_query){.export_types = STR("alert,stopped")});
    temp_dir_remove(directory);
    return 0;
}
