#include "common/cli/lib/human_output.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"

#include <stdio.h>

static enum cli_color color_of(struct str value)
{
    static const struct {
        const char *value;
        enum cli_color color;
    } words[] = {
        {"triggered", CLI_RED},     {"acknowledged", CLI_YELLOW}, {"resolved", CLI_GREEN},
        {"silent", CLI_RED},        {"stale", CLI_YELLOW},        {"live", CLI_GREEN},
        {"critical", CLI_RED},      {"warning", CLI_YELLOW},      {"firing", CLI_RED},
        {"suppressed", CLI_YELLOW},
    };

    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (str_eq_c(value, words[i].value))
            return words[i].color;
    return CLI_PLAIN;
}

static void add_cell(struct table *t, struct json_object *o, const char *const keys[2],
                     const char *none)
{
    struct json_object *v = NULL;
    struct buf text CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < 2 && keys[i] != NULL; i++)
        if (json_object_object_get_ex(o, keys[i], &v) && v != NULL)
            break;
    cli_add_json(&text, v);
    if (text.n == 0 && v != NULL && none != NULL)
        buf_add_str(&text, str_from(none));
    table_add_colored(t, buf_str(&text), color_of(buf_str(&text)));
}

static bool is_object(struct json_object *o)
{
    return json_object_is_type(o, json_type_object);
}

static size_t length_of(struct json_object *list)
{
    return json_object_is_type(list, json_type_array) ? json_object_array_length(list) : 0;
}

struct columns {
    struct object_column *v;
    size_t n, cap;
};

/* Creates a column for each distinct key, in order of first appearance. The key is also the column
 * title. */
static void find_columns(struct json_object *list, struct columns *ret)
{
    for (size_t i = 0; i < length_of(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (!is_object(o))
            continue;
        json_object_object_foreach(o, key, value)
        {
            bool known = value == NULL;

            for (size_t k = 0; k < ret->n && !known; k++)
                known = strcmp(ret->v[k].title, key) == 0;
            if (!known)
                *VEC_PUSH(ret) = (struct object_column){.title = key, .keys = {key}};
        }
    }
}

void objects_print_table(struct json_object *list, const struct object_column *columns, size_t n,
                         const char *when_empty)
{
    size_t length = length_of(list);
    const char **titles;
    struct table t;

    if (length == 0 || n == 0) {
        printf("%s\n", when_empty);
        return;
    }
    titles = xcalloc(n, sizeof(*titles));
    for (size_t k = 0; k < n; k++)
        titles[k] = columns[k].title;
    table_init(&t, titles, n);
    for (size_t k = 0; k < n; k++)
        t.kinds[k] = columns[k].kind;
    for (size_t i = 0; i < length; i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        for (size_t k = 0; is_object(o) && k < n; k++)
            add_cell(&t, o, columns[k].keys, columns[k].none);
    }
    table_print(&t, stdout);
    table_clear(&t);
    free(titles);
}

void objects_print_all_keys(struct json_object *list, const char *const *internal, size_t n,
                            const char *when_empty)
{
    struct columns found = {0};

    find_columns(list, &found);
    VEC_EACH (&found, struct object_column, column) {
        for (size_t i = 0; i < n; i++) {
            if (strcmp(column->title, internal[i]) == 0)
                column->kind = TABLE_INTERNAL;
        }
    }
    objects_print_table(list, found.v, found.n, when_empty);
    VEC_CLEAR(&found);
}

static bool is_list_of_objects(struct json_object *v)
{
    return json_object_is_type(v, json_type_array) && json_object_array_length(v) > 0 &&
           is_object(json_object_array_get_idx(v, 0));
}

void objects_print_fields(struct json_object *o)
{
    static const char *const columns[] = {"FIELD", "VALUE"};
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    json_object_object_foreach(o, key, value)
    {
        const char *keys[2] = {key, NULL};

        if (strcmp(key, "v") == 0 || value == NULL || is_list_of_objects(value) ||
            (json_object_is_type(value, json_type_array) && json_object_array_length(value) == 0))
            continue;
        table_add(&t, str_from(key));
        add_cell(&t, o, keys, NULL);
    }
    table_print(&t, stdout);
    table_clear(&t);
}

void objects_print_json(const struct cli_response *a)
{
    fwrite(a->body.p, 1, a->body.n, stdout);
    if (a->body.n == 0 || a->body.p[a->body.n - 1] != '\n')
        fputc('\n', stdout);
}

struct json_object *objects_unwrap(struct json_object *response, const char *key)
{
    struct json_object *o = NULL;

    return json_object_object_get_ex(response, key, &o) && is_object(o) ? o : response;
}

void objects_set_text(struct json_object *o, const char *key, struct str text)
{
    (void)json_object_object_add(o, key, json_object_new_string_len(text.p, (int)text.n));
}

int objects_show(const struct cli_args *a, const char *path, const char *list,
                 void (*print)(struct json_object *o))
{
    struct json_object *found = NULL;
    struct cli_response response = {0};
    struct cli_http http;
    struct err err;
    int rc = cli_http_open(a, &http, &err);

    if (rc < 0)
        return cli_fail("%s", err.text);
    rc = cli_http_get(&http, path, &response, &err);
    if (rc == 0 && list != NULL)
        rc = json_get_array(response.json, list, &found, &err);
    if (rc == 0 && http.json)
        objects_print_json(&response);
    else if (rc == 0)
        print(list != NULL ? found : response.json);
    cli_response_clear(&response);
    cli_http_close(&http);
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}
