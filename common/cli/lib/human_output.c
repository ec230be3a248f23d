#include "common/cli/lib/human_output.h"

#include "common/base/json/json.h"
#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/cli/lib/am_client.h"

#include <stdio.h>

static enum cli_color color_of(struct str value)
{
    if (STR_IS_ONE_OF(value, "triggered", "silent", "critical", "firing"))
        return CLI_RED;
    if (STR_IS_ONE_OF(value, "acknowledged", "stale", "warning", "suppressed"))
        return CLI_YELLOW;
    return STR_IS_ONE_OF(value, "resolved", "live") ? CLI_GREEN : CLI_PLAIN;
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

struct columns {
    struct object_column *v;
    size_t n, cap;
};

/* Creates a column for each distinct key, in order of first appearance. The key is also the column
 * title. */
static void find_columns(struct json_object *list, struct columns *ret)
{
    for (size_t i = 0; i < am_length(list); i++) {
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
    size_t length = am_length(list);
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

bool objects_is_list(struct json_object *v)
{
    return am_length(v) > 0 && is_object(json_object_array_get_idx(v, 0));
}

void objects_print_fields(struct json_object *o)
{
    static const char *const columns[] = {"FIELD", "VALUE"};
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    json_object_object_foreach(o, key, value)
    {
        const char *keys[2] = {key, NULL};

        if (strcmp(key, "v") == 0 || value == NULL || objects_is_list(value) ||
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
    return am_object_of(response, key) != NULL ? am_object_of(response, key) : response;
}

void objects_set_text(struct json_object *o, const char *key, struct str text)
{
    (void)json_object_object_add(o, key, json_object_new_string_len(text.p, (int)text.n));
}

void objects_merge(struct json_object *to, struct json_object *from)
{
    if (!is_object(from))
        return;
    json_object_object_foreach(from, key, value)
    {
        (void)json_object_object_add(to, key, json_object_get(value));
    }
}

void objects_warn(struct json_object *o, const char *key)
{
    if (am_text_of(o, key).n > 0)
        cli_warn("%s", am_text_of(o, key).p);
}

int objects_show(const struct cli_args *a, const char *path, const char *list,
                 void (*print)(struct json_object *o))
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_object *found = NULL;
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 || cli_http_get(&http, path, &response, &err) < 0 ||
        (list != NULL && json_get_array(response.json, list, &found, &err) < 0))
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(&response);
    else
        print(list != NULL ? found : response.json);
    return 0;
}
