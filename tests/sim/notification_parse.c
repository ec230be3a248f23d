/* Parses the body of a notification or page to record which alerts it reports as firing and which
 * as resolved. */
#include "tests/sim/sim.h"

#include "common/base/json/json.h"

static struct str get_string(struct json_object *o, const char *key)
{
    struct str v = STR_EMPTY;

    (void)!json_get_str(o, key, &v, NULL);
    return v;
}

static int compare(const void *a, const void *b)
{
    const char *const *x = a, *const *y = b;

    return strcmp(*x, *y);
}

void notification_parse(struct sim *s, struct h_page *p, struct json_object *o)
{
    struct json_object *a = NULL, *labels;
    const char *entries[64];
    size_t n = 0;
    struct buf b;

    buf_init(&b, 0);
    (void)!json_get_array(o, "alerts", &a, NULL);
    for (size_t i = 0; a != NULL && i < json_object_array_length(a); i++) {
        struct json_object *alert = json_object_array_get_idx(a, i);

        if (json_get_object(alert, "labels", &labels, NULL) < 0 || n == ARRAY_SIZE(entries))
            continue;
        buf_reset(&b);
        buf_add_char(&b, str_eq_c(get_string(alert, "status"), "firing") ? '+' : '-');
        if (get_string(labels, "instance").n > 0)
            buf_add_str(&b, get_string(labels, "instance"));
        else /* Alerts about tocsin itself have no instance label. */
            buf_add_str(&b, get_string(alert, "fingerprint"));
        entries[n++] = history_text(&s->h, buf_str(&b));
    }
    /* Sort the alerts, because different edges may list them in different orders. */
    qsort(entries, n, sizeof(entries[0]), compare);
    buf_reset(&b);
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&b, " %s", entries[i]);
    buf_add_char(&b, ' '); /* Every entry is surrounded by spaces. */
    p->key = history_text(&s->h, get_string(o, "groupKey"));
    p->alert_list = history_text(&s->h, buf_str(&b));
    buf_clear(&b);
}
