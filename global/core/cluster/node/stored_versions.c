#include "global/core/cluster/node/stored_versions.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/engine/engine.h"
#include "global/core/cluster/node/rows.h"

/* The first part that is shorter than this ends the text. */
#define PART_BYTES MIB(4)
/* Each row of this kind is a JSON object. */
#define HEAD "{\"base64\":\""
#define TAIL "\"}"

static size_t parts_of(struct str text)
{
    return text.n > 0 ? text.n / PART_BYTES + 1 : 0;
}

void stored_versions_put(struct str old, struct str text, struct out *out)
{
    if (str_eq(old, text))
        return;
    for (size_t i = 0; i < parts_of(old) || i < parts_of(text); i++) {
        struct str key = arena_fmt(out_arena(out), STORED_VERSIONS_PREFIX "%zu", i);
        struct buf b CLEARED = BUF_EMPTY;

        if (i >= parts_of(text)) {
            out_delete(out, GLOBAL_ROW_META, key);
            continue;
        }
        buf_add_str(&b, STR(HEAD));
        base64_add(&b, str_sub(text, i * PART_BYTES, (i + 1) * PART_BYTES), false);
        buf_add_str(&b, STR(TAIL));
        out_put(out, GLOBAL_ROW_META, key, buf_str(&b));
    }
}

void stored_versions_add_row(struct stored_versions *s, uint32_t kind, struct str key,
                             struct str value)
{
    uint64_t i;

    if (kind != GLOBAL_ROW_META || !str_starts(key, STR(STORED_VERSIONS_PREFIX)) ||
        !str_to_u64(str_sub(key, strlen(STORED_VERSIONS_PREFIX), key.n), &i) ||
        i >= STORED_VERSIONS_PARTS_MAX || value.n < strlen(HEAD TAIL))
        return;
    buf_clear(&s->parts[i]);
    buf_init(&s->parts[i], 0);
    if (!base64_read(&s->parts[i], str_sub(value, strlen(HEAD), value.n - strlen(TAIL)), false,
                     NULL))
        buf_reset(&s->parts[i]);
}

void stored_versions_take(struct stored_versions *s, struct buf *to)
{
    bool continues = true;

    for (size_t i = 0; i < STORED_VERSIONS_PARTS_MAX; i++) {
        if (continues)
            buf_add_str(to, buf_str(&s->parts[i]));
        continues &= s->parts[i].n == PART_BYTES;
        buf_clear(&s->parts[i]);
    }
}
