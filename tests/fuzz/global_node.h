/* Helpers for the fuzz targets that send their input to a running global node. Each line of the
 * input is one request or response, and each input gets a new node. */
#pragma once

#include "tests/fuzz/fuzz.h"

#include "common/base/json/json_arena_tree.h"
#include "common/base/text/search.h"
#include "global/core/config/config.h"

/* Parsing the default templates would take most of a target's time. A target has only one
 * configuration, so all its nodes share the result. */
static inline int parse_config_once(struct str text, enum matcher_mode mode,
                                    struct global_config **ret, struct config_report *report)
{
    static struct global_config *config;

    if (config == NULL && global_config_parse(text, mode, &config, report) < 0)
        abort();
    *ret = global_config_ref(config);
    return 0;
}

#define global_config_parse parse_config_once
#include "tests/unit/global/incident_world.h"
#undef global_config_parse

#define INPUT_LINES_MAX 16

/* Replaces each `name` in the text, so that an input can use a value that the node has chosen. */
static inline struct str expand(struct str text, const char *name, struct str value,
                                struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t at; (at = str_find(text, str_from(name))) < text.n;) {
        buf_add_str(&b, str_sub(text, 0, at));
        buf_add_str(&b, value);
        text = str_sub(text, at + strlen(name), text.n);
    }
    buf_add_str(&b, text);
    return buf_take(&b, a);
}

/* Returns the part of the text between `before` and the next of the characters in `ends`. */
static inline struct str text_after(struct str text, const char *before, const char *ends)
{
    struct str rest = str_sub(text, str_find(text, str_from(before)) + strlen(before), text.n);

    return str_sub(rest, 0, str_find_any(rest, 0, ends));
}

/* Posts the request and returns the response, which is valid until the next step. The body is freed
 * after the step, so that a sanitizer detects a pointer that the node has kept. */
static inline const struct answer *node_post(struct world *w, struct engine_request r)
{
    struct engine_input in = {.kind = ENGINE_REQUEST, .request = r};
    char *body = xmalloc(r.body.n);

    memcpy(body, r.body.p, r.body.n);
    in.request.id = w->next_request++;
    in.request.method = STR("POST");
    in.request.body.p = body;
    world_step(w, &in);
    free(body);
    edges_confirm_mirrors(w);
    advance(w, 0);
    assert(world_answer(w, in.request.id) != NULL);
    return world_answer(w, in.request.id);
}

static inline void assert_json(struct str text, struct arena *a)
{
    const struct json_view *o;

    assert(json_view_parse_object(text, a, &o, NULL) == 0);
}

/* Checks that the node can show its incidents and read back its database, and frees the node. */
static inline void node_finish(struct world *w, struct arena *a)
{
    const struct answer *list;

    deliver_all(w);
    advance(w, MS_PER_S);
    list = world_answer(w, web(w, "GET", "/api/v1/incidents", "", ""));
    assert(list != NULL && list->status == 200);
    assert_json(str_from(list->body), a);
    world_restart(w);
    advance(w, MS_PER_S);
    assert(world_metric(w, "tocsin_global_store_rows_damaged_total") == 0);
    world_clear(w);
}
