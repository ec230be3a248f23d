#include "global/core/views/organization/support_hours_json.h"

#include "common/core/mute/time_interval_format.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"

static void add_name(struct buf *b, const char *name)
{
    buf_add_fmt(b, "%c%s", name[0] - 'a' + 'A', name + 1);
}

static void add_value(struct buf *b, enum interval_field_id id, int64_t v)
{
    if (id == INTERVAL_WEEKDAYS && v >= 0 && v < 7)
        add_name(b, interval_weekdays[v]);
    else if (id == INTERVAL_MONTHS && v >= 1 && v <= 12)
        add_name(b, interval_months[v - 1]);
    else
        buf_add_i64(b, v);
}

/* `minute` counts from the start of the day on which the range begins. */
static void add_time(struct buf *b, struct interval_range r, int64_t minute)
{
    if (r.weekdays != 0) {
        add_value(b, INTERVAL_WEEKDAYS, (__builtin_ctz(r.weekdays) + minute / MINUTES_PER_DAY) % 7);
        buf_add_char(b, ' ');
    }
    if (r.weekdays != 0 || minute > MINUTES_PER_DAY)
        minute %= MINUTES_PER_DAY;
    buf_add_fmt(b, "%02d:%02d", (int)(minute / 60), (int)(minute % 60));
}

static void add_range(struct buf *b, enum interval_field_id id, struct interval_range r)
{
    if (id == INTERVAL_TIMES) {
        add_time(b, r, r.begin);
        buf_add_str(b, STR(" to "));
        add_time(b, r, r.end);
        return;
    }
    buf_add_str(b, id == INTERVAL_DAYS_OF_MONTH ? STR("day ") : STR_EMPTY);
    add_value(b, id, r.begin);
    if (r.end != r.begin) {
        buf_add_str(b, STR(" to "));
        add_value(b, id, r.end);
    }
}

/* Returns a text such as "Monday to Friday, 09:00 to 17:00". */
static struct str describe(const struct interval *i, struct str time_zone, struct arena *a)
{
    static const enum interval_field_id order[] = {
        INTERVAL_YEARS, INTERVAL_MONTHS, INTERVAL_DAYS_OF_MONTH, INTERVAL_WEEKDAYS, INTERVAL_TIMES};
    struct buf b = BUF_EMPTY;

    for (size_t n = 0; n < ARRAY_SIZE(order); n++) {
        const struct interval_field *f = &i->fields[order[n]];

        for (size_t k = 0; k < f->n; k++) {
            if (b.n > 0)
                buf_add_str(&b, k > 0 ? STR(" and ") : STR(", "));
            add_range(&b, order[n], f->v[k]);
        }
    }
    if (b.n == 0)
        buf_add_str(&b, STR("Always"));
    if (i->location.n > 0 && !str_eq(i->location, time_zone))
        buf_add_fmt(&b, " (" STR_FMT ")", STR_ARG(i->location));
    return buf_take(&b, a);
}

void support_hours_put(struct json_writer *w, const struct global *g, const struct team *t,
                       struct arena *a)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    int64_t now_ms = node_now(g).wall_ms, next_ms, until_ms;
    const struct support_hours *h;

    while (t != NULL && t->support_hours == NULL)
        t = t->parent;
    if (t == NULL)
        return;
    h = t->support_hours;
    next_ms = support_hours_next(h, now_ms, zones);
    until_ms = next_ms > now_ms ? next_ms : support_hours_end(h, now_ms, zones);
    json_key_object(w, "support_hours");
    JSON_PUT(w, KV("team", t->name), KV("time_zone", h->time_zone),
             kv_bool("active", next_ms <= now_ms));
    if (until_ms != TIME_NEVER)
        json_put_time(w, "until", until_ms);
    json_key_array(w, "periods");
    for (size_t i = 0; i < h->time_intervals.n; i++)
        json_add_str(w, describe(&h->time_intervals.v[i], h->time_zone, a));
    json_close_array(w);
    json_close_object(w);
}
