#include "common/core/mute/time_interval_format.h"

#include "common/core/schema/schema_to_yaml.h"

const char *const interval_weekdays[7] = {"sunday",   "monday", "tuesday", "wednesday",
                                          "thursday", "friday", "saturday"};
const char *const interval_months[12] = {"january",   "february", "march",    "april",
                                         "may",       "june",     "july",     "august",
                                         "september", "october",  "november", "december"};
const char *const interval_field_names[INTERVAL_FIELDS] = {"times", "weekdays", "days_of_month",
                                                           "months", "years"};

static void add_endpoint(struct buf *b, enum interval_field_id id, int64_t v)
{
    if (id == INTERVAL_WEEKDAYS && v >= 0 && v < 7)
        buf_add_str(b, str_from(interval_weekdays[v]));
    else
        buf_add_i64(b, v);
}

/* Appends one range, such as "monday:friday" or "-1". Does not support INTERVAL_TIMES. */
static void add_range(struct buf *b, enum interval_field_id id, struct interval_range r)
{
    add_endpoint(b, id, r.begin);
    if (r.begin != r.end) {
        buf_add_char(b, ':');
        add_endpoint(b, id, r.end);
    }
}

static struct str minute_text(char ret[8], int64_t minute)
{
    (void)snprintf(ret, 8, "%02u:%02u", (unsigned)(minute / 60) % 100, (unsigned)(minute % 60));
    return str_from(ret);
}

static void add_times_yaml(struct buf *b, const struct interval_field *f, unsigned indent)
{
    char from[8], to[8];

    for (size_t i = 0; i < f->n; i++) {
        if (f->v[i].begin == f->v[i].end) {
            /* An empty range comes from a null item and cannot be written as a pair of times. */
            buf_add_fmt(b, "\n%*s- null", (int)indent, "");
            continue;
        }
        minute_text(from, f->v[i].begin);
        minute_text(to, f->v[i].end);
        buf_add_fmt(b, "\n%*s- start_time: \"%s\"\n%*s  end_time: \"%s\"", (int)indent, "", from,
                    (int)indent, "", to);
    }
}

static void add_ranges_yaml(struct buf *b, const struct interval_field *f,
                            enum interval_field_id id)
{
    buf_add_str(b, STR(" ["));
    for (size_t i = 0; i < f->n; i++) {
        buf_add_str(b, i > 0 ? STR(", ") : STR(""));
        if (id == INTERVAL_DAYS_OF_MONTH && f->v[i].begin == 0) {
            /* Day 0 comes from a null item and is not valid input. */
            buf_add_str(b, STR("null"));
            continue;
        }
        buf_add_char(b, '\'');
        add_range(b, id, f->v[i]);
        buf_add_char(b, '\'');
    }
    buf_add_char(b, ']');
}

static void begin_key(struct buf *b, unsigned indent, bool *first, const char *key)
{
    buf_add_fmt(b, "%*s%s%s:", (int)indent, "", *first ? "- " : "  ", key);
    *first = false;
}

void interval_add_yaml(struct buf *b, const struct interval *i, unsigned indent)
{
    bool first = true;

    for (unsigned id = 0; id < INTERVAL_FIELDS; id++) {
        const struct interval_field *f = &i->fields[id];

        if (!f->present)
            continue;
        begin_key(b, indent, &first, interval_field_names[id]);
        if (id == INTERVAL_TIMES && f->n > 0)
            add_times_yaml(b, f, indent + 2);
        else
            add_ranges_yaml(b, f, (enum interval_field_id)id);
        buf_add_char(b, '\n');
    }
    if (i->location.n > 0) {
        begin_key(b, indent, &first, "location");
        buf_add_char(b, ' ');
        config_write_str(b, i->location);
        buf_add_char(b, '\n');
    }
    if (first)
        buf_add_fmt(b, "%*s- {}\n", (int)indent, "");
}
