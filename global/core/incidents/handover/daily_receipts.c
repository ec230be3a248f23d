#include "global/core/incidents/handover/daily_receipts.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"

/* A time that is further ahead comes from a wrong clock, and must not prevent later notices. */
#define AHEAD_MS_MAX MS_PER_H
#define TEXT_KEPT_MS MS_PER_DAY
#define TEXTS_BYTES_MAX (MIRROR_BODY_MAX - KIB(4))

struct daily_receipts {
    int64_t done_wall_ms;
    struct daily_texts texts;
};

static struct daily_receipts *state_of(const struct global *g)
{
    return mirror_kind_state(g, &daily_receipts_mirror_kind);
}

static void *new_state(void)
{
    return xcalloc(1, sizeof(struct daily_receipts));
}

static void free_state(void *state)
{
    struct daily_receipts *t = state;

    VEC_EACH (&t->texts, struct daily_text, text)
        free(text->target);
    VEC_CLEAR(&t->texts);
    free(t);
}

static int64_t plausible_or_zero(const struct global *g, int64_t wall_ms)
{
    return wall_ms <= node_now(g).wall_ms + AHEAD_MS_MAX ? wall_ms : 0;
}

int64_t daily_receipts_done_ms(const struct global *g)
{
    return plausible_or_zero(g, state_of(g)->done_wall_ms);
}

const struct daily_texts *daily_receipts_texts(const struct global *g)
{
    return &state_of(g)->texts;
}

static void add_text(struct daily_texts *texts, struct str target, int64_t wall_ms)
{
    VEC_EACH (texts, struct daily_text, text) {
        if (str_eq_c(target, text->target)) {
            text->wall_ms = max_i64(text->wall_ms, wall_ms);
            return;
        }
    }
    *VEC_PUSH(texts) = (struct daily_text){xstrndup(target.p, target.n), wall_ms};
}

void daily_receipts_add_text(struct global *g, struct str target)
{
    add_text(&state_of(g)->texts, target, node_now(g).wall_ms);
}

static void advance(const struct global *g, int64_t done_wall_ms)
{
    struct daily_receipts *t = state_of(g);
    size_t kept = 0;

    t->done_wall_ms = max_i64(daily_receipts_done_ms(g), plausible_or_zero(g, done_wall_ms));
    VEC_EACH (&t->texts, struct daily_text, text) {
        if (plausible_or_zero(g, text->wall_ms) > node_now(g).wall_ms - TEXT_KEPT_MS)
            t->texts.v[kept++] = *text;
        else
            free(text->target);
    }
    t->texts.n = kept;
}

void daily_receipts_publish(struct global *g, int64_t done_wall_ms, struct out *out)
{
    const struct daily_receipts *t = state_of(g);
    struct json_writer *w = json_start(out_arena(out));

    advance(g, done_wall_ms);
    json_put_i64(w, "done_ms", t->done_wall_ms);
    json_key_array(w, "texts");
    VEC_EACH (&t->texts, const struct daily_text, text) {
        if (w->out->n + strlen(text->target) < TEXTS_BYTES_MAX)
            JSON_OBJECT(w, KV("to", text->target), KV("ms", text->wall_ms));
    }
    json_close_array(w);
    mirror_publish(g, &daily_receipts_mirror_kind, STR_EMPTY, json_finish(w), out);
}

static enum merge_result merge(struct global *g, const struct mirror_update *u,
                               struct out *out UNUSED)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *texts = NULL;
    int64_t done_wall_ms = 0;

    if (json_view_parse_object(u->body, scratch, &o, NULL) < 0)
        return MERGE_IGNORED;
    (void)!JSON_GET(o, NULL, INTO("done_ms", &done_wall_ms), INTO_ARRAY("texts", &texts));
    JSON_VIEW_EACH (texts, it) {
        struct str target = STR_EMPTY;
        int64_t wall_ms = 0;

        if (JSON_GET(it, NULL, INTO("to", &target), INTO("ms", &wall_ms)) == 0)
            add_text(&state_of(g)->texts, target, wall_ms);
    }
    advance(g, done_wall_ms);
    return MERGE_CHANGED;
}

/* Answering each update of a peer would never end, because every merge counts as a change. */
static void republish(struct global *g, const struct mirror_update *u, struct out *out)
{
    if (u->own)
        daily_receipts_publish(g, 0, out);
}

const struct mirror_kind daily_receipts_mirror_kind = {
    .prefix = "node/daily",
    .singleton = true,
    .new_state = new_state,
    .free_state = free_state,
    .merge = merge,
    .republish = republish,
};
