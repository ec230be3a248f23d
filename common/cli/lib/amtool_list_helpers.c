#include "common/cli/lib/amtool_list_helpers.h"

#include "common/base/json/json.h"

#include <stdio.h>

struct entry {
    struct json_object *o;
    struct go_time t;
    size_t at; /* Original index, used as a tie-breaker because qsort is not stable. */
};

static int by_time(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    int order = go_time_cmp(x->t, y->t);

    return order != 0 ? order : x->at < y->at ? -1 : x->at > y->at;
}

struct json_object **list_by_time(struct json_object *array, const char *key)
{
    size_t n = json_object_array_length(array);
    struct entry *entries = xcalloc(n + 1, sizeof(*entries));
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a list of pointers */
    struct json_object **v = xcalloc(n + 1, sizeof(*v));

    for (size_t i = 0; i < n; i++) {
        entries[i].o = json_object_array_get_idx(array, i);
        entries[i].t = am_time_of(entries[i].o, key);
        entries[i].at = i;
    }
    qsort(entries, n, sizeof(*entries), by_time);
    for (size_t i = 0; i < n; i++)
        v[i] = entries[i].o;
    free(entries);
    return v;
}

static int by_bytes(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

void list_sort_strs(struct str *v, size_t n)
{
    qsort(v, n, sizeof(*v), by_bytes);
}

void list_print_json(struct json_object *v)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    am_put_json(&w, v);
    buf_add_char(&b, '\n');
    (void)fwrite(b.p, 1, b.n, stdout);
}

void list_add_date(const struct am *am, struct tabbed *t, struct json_object *o, const char *key)
{
    struct buf b CLEARED = BUF_EMPTY;

    am_add_date(am, &b, am_time_of(o, key));
    tabbed_add(t, buf_str(&b), CLI_PLAIN);
}

void list_print_table(const struct am *am, struct json_object *array, const char *time_key,
                      const char *titles, list_add_row_fn add_row)
{
    struct json_object **v = list_by_time(array, time_key);
    struct str rest = str_from(titles), title;
    struct tabbed t;

    tabbed_init(&t);
    while (str_split(&rest, ',', &title))
        tabbed_add(&t, title, CLI_PLAIN);
    tabbed_end(&t, STR_EMPTY);
    for (size_t i = 0; i < json_object_array_length(array); i++)
        add_row(am, &t, v[i]);
    tabbed_print(&t);
    tabbed_clear(&t);
    free((void *)v);
}
