#include "common/base/json/json_output.h"

#include "common/base/now.h"

struct arena_writer {
    struct json_writer w; /* Must be the first member. */
    struct buf text;
    struct arena *arena;
};

struct json_writer *json_start(struct arena *a)
{
    struct arena_writer *aw = ARENA_NEW(a, struct arena_writer);

    aw->arena = a;
    json_begin(&aw->w, &aw->text);
    return &aw->w;
}

struct str json_finish(struct json_writer *w)
{
    (void)json_end(w);
    return buf_take(w->out, ((struct arena_writer *)w)->arena);
}

void json_put_nonempty(struct json_writer *w, const char *key, struct str v)
{
    if (v.n > 0)
        json_put_str(w, key, v);
}

void json_put_flag(struct json_writer *w, const char *key, bool v)
{
    if (v)
        json_put_bool(w, key, true);
}

void json_put_finite_time(struct json_writer *w, const char *key, int64_t wall_ms)
{
    if (wall_ms != TIME_NEVER)
        json_put_time(w, key, wall_ms);
}
