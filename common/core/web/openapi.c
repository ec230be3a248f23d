#include "common/core/web/openapi.h"

#include "common/base/json/json.h"
#include "common/base/yaml/yaml_value.h"

/* ccache notices a change to an embedded file only because this comment mentions __TIME__. */
static const unsigned char shared_yml[] = {
#embed "../../openapi/shared.yml" suffix(, )
    0};
static const unsigned char global_yml[] = {
#embed "../../openapi/global.yml" suffix(, )
    0};
static const unsigned char edge_yml[] = {
#embed "../../openapi/edge.yml" suffix(, )
    0};

/* The key that only holds YAML anchors, and is not part of the document. */
#define ANCHORS_KEY "x-anchors"

static void write_scalar(struct json_writer *w, const struct yaml_node *n)
{
    struct yaml_value v =
        n->quoted ? (struct yaml_value){.type = YAML_IS_TEXT} : yaml_resolve_plain(n->text);

    if (v.type == YAML_IS_BOOL)
        json_add_bool(w, v.b);
    else if (v.type == YAML_IS_INT)
        json_add_i64(w, v.i);
    else
        json_add_str(w, n->text);
}

/* Writes `n`. If it is a map, the entries of the map `base`, which may be NULL, are merged in. */
static void write_merged(struct json_writer *w, const struct yaml_node *n,
                         const struct yaml_node *base)
{
    if (n->kind == YAML_LIST) {
        json_open_array(w);
        for (size_t i = 0; i < n->n; i++)
            write_merged(w, n->items[i], NULL);
        json_close_array(w);
        return;
    }
    if (n->kind != YAML_MAP) {
        write_scalar(w, n);
        return;
    }
    json_open_object(w);
    for (size_t i = 0; i < n->n; i++) {
        if (str_eq_c(n->keys[i], ANCHORS_KEY))
            continue;
        json_key_str(w, n->keys[i]);
        write_merged(w, n->items[i], base != NULL ? yaml_find(base, n->keys[i].p) : NULL);
    }
    for (size_t i = 0; base != NULL && base->kind == YAML_MAP && i < base->n; i++) {
        if (yaml_find(n, base->keys[i].p) != NULL)
            continue;
        json_key_str(w, base->keys[i]);
        write_merged(w, base->items[i], NULL);
    }
    json_close_object(w);
}

/* The document is rarely requested, so it is converted for each request and not kept in memory. */
static void reply(const char *source, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    struct error_list errors = {.n = 0};
    struct yaml_node *shared, *own;
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    if (yaml_parse_standard(str_from((const char *)shared_yml), a, &shared, &errors) < 0 ||
        yaml_parse_standard(str_from(source), a, &own, &errors) < 0) {
        error_list_clear(&errors);
        out_reply_error(out, r->id, 500, "the OpenAPI document in this binary is not valid YAML");
        return;
    }
    write_merged(&w, own, shared);
    out_reply_json(out, r->id, 200, buf_take(&b, a));
}

void openapi_reply_global(const struct engine_request *r, struct out *out)
{
    reply((const char *)global_yml, r, out);
}

void openapi_reply_edge(const struct engine_request *r, struct out *out)
{
    reply((const char *)edge_yml, r, out);
}
