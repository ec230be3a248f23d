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

void list_sort(struct json_object *array, const char *key,
               struct go_time (*time_of)(struct json_object *o, const char *key))
{
    size_t n = json_object_array_length(array);
    struct entry *entries = xcalloc(n + 1, sizeof(*entries));

    JSON_EACH (array, it)
        entries[it.i - 1] = (struct entry){json_object_get(it.o), time_of(it.o, key), it.i};
    qsort(entries, n, sizeof(*entries), by_time);
    for (size_t i = 0; i < n; i++)
        (void)json_object_array_put_idx(array, i, entries[i].o);
    free(entries);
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

    go_time_format(&b, am->date_format, am_time_of(o, key));
    tabbed_add(t, buf_str(&b), CLI_PLAIN);
}

void list_print_table(const struct am *am, struct json_object *array, const char *time_key,
                      const char *titles, list_add_row_fn add_row)
{
    struct str rest = str_from(titles), title;
    struct tabbed t = {0};

    while (str_split(&rest, ',', &title))
        tabbed_add(&t, title, CLI_PLAIN);
    tabbed_end(&t, STR_EMPTY);
    list_sort(array, time_key, am_time_of);
    JSON_EACH (array, it)
        add_row(am, &t, it.o);
    tabbed_print(&t);
    tabbed_clear(&t);
}
