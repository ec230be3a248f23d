#include "common/core/escalation/firing_token.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"

struct str firing_token_write(struct arena *a, const struct firing_set *s)
{
    struct buf json CLEARED = BUF_EMPTY, token CLEARED = BUF_EMPTY;
    struct json_writer w;

    if (s->listed.n == 0 && s->rows.n == 0)
        return STR_EMPTY;
    json_begin(&w, &json);
    firing_set_write_listed(&w, "episodes", s);
    if (s->rows.n > 0) {
        stream_cursors_write(&w, "rows", &s->rows);
        json_put_i64(&w, "omits_ms", s->omits_wall_ms);
    }
    base64_add(&token, json_end(&w), true);
    return token.n <= FIRING_TOKEN_MAX ? arena_str(a, buf_str(&token)) : STR_EMPTY;
}

void firing_token_read(struct str token, struct firing_set *ret)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf json CLEARED = BUF_EMPTY;
    const struct json_view *o = NULL, *episodes = NULL, *rows = NULL;

    if (token.n == 0 || token.n > FIRING_TOKEN_MAX || !base64_read(&json, token, true, NULL))
        return;
    if (json_view_parse_object(buf_str(&json), a, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_OBJECT("episodes", &episodes), INTO_OBJECT("rows", &rows),
                 INTO("omits_ms", &ret->omits_wall_ms)) < 0)
        return;
    firing_set_read_listed(episodes, ret);
    stream_cursors_read(rows, &ret->rows);
}
