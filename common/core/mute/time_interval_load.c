/* Loads time intervals from the configuration. The error messages follow Alertmanager's. */
#include "common/base/ascii_and_encodings.h"
#include "common/core/mute/time_interval_format.h"

#define SHOWN(s) STR_ARG(str_sub((s), 0, 60))

struct field_parser {
    struct config_loader *l;
    int line;
    enum interval_field_id id;
};

/* ---- range endpoints ---- */

/* Parses an optional sign followed by digits, like Go's strconv.Atoi. */
static bool read_number(struct field_parser *r, struct str s, int64_t *ret)
{
    struct str digits = s.n > 1 && (s.p[0] == '+' || s.p[0] == '-') ? str_sub(s, 1, s.n) : s;
    bool valid = digits.n > 0;
    uint64_t v = 0;

    for (size_t i = 0; i < digits.n; i++)
        valid = valid && ascii_is_digit(digits.p[i]);
    if (valid && str_to_u64(digits, &v) && v <= INT64_MAX) {
        *ret = s.p[0] == '-' ? -(int64_t)v : (int64_t)v;
        return true;
    }
    if (r->id == INTERVAL_MONTHS)
        config_error(r->l, r->line, STR_FMT " is not a valid month", SHOWN(s));
    else
        config_error(r->l, r->line, "strconv.Atoi: parsing \"" STR_FMT "\": %s", SHOWN(s),
                     valid ? "value out of range" : "invalid syntax");
    return false;
}

static bool read_word(const char *const *words, size_t n, struct str s, int64_t *ret)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq_c(s, words[i])) {
            *ret = (int64_t)i;
            return true;
        }
    }
    return false;
}

static bool read_endpoint(struct field_parser *r, struct str s, int64_t *ret)
{
    if (r->id == INTERVAL_WEEKDAYS) {
        if (read_word(interval_weekdays, ARRAY_SIZE(interval_weekdays), s, ret))
            return true;
        config_error(r->l, r->line,
                     STR_FMT " is not a valid weekday; use a full name such as monday", SHOWN(s));
        return false;
    }
    if (r->id == INTERVAL_MONTHS &&
        read_word(interval_months, ARRAY_SIZE(interval_months), s, ret)) {
        ++*ret;
        return true;
    }
    return read_number(r, s, ret);
}

/* ---- ranges ---- */

static bool check_day(struct field_parser *r, int64_t day)
{
    if (day != 0 && day >= -31 && day <= 31)
        return true;
    config_error(r->l, r->line, "%lld is not a valid day of the month: out of range",
                 (long long)day);
    return false;
}

/* Validates a range of days of the month. Negative days count from the end of the month. As in
 * Alertmanager, the order of the start and end is checked against the shortest month, which has 28
 * days. */
static bool check_days(struct field_parser *r, struct interval_range v)
{
    int64_t begin = v.begin < 0 ? 28 + v.begin : v.begin, end = v.end < 0 ? 28 + v.end : v.end;

    if (!check_day(r, v.begin) || !check_day(r, v.end))
        return false;
    if (v.begin < 0 && v.end > 0) {
        config_error(r->l, r->line, "end day must be negative if start day is negative");
        return false;
    }
    if (begin > end)
        config_error(r->l, r->line, "end day %lld is always before start day %lld",
                     (long long)v.end, (long long)v.begin);
    return begin <= end;
}

static bool is_month(int64_t number)
{
    return number >= 1 && number <= 12;
}

/* Numbers outside 1 to 12 are accepted, as in Alertmanager 0.34, unless the range wraps. */
static bool check_months(struct field_parser *r, struct interval_range v)
{
    if (is_month(v.begin) && is_month(v.end))
        return true;
    if (v.begin <= v.end)
        config_note(r->l, r->line,
                    "month numbers must be between 1 and 12; Alertmanager 0.35 rejects this value");
    else
        config_error(r->l, r->line, "%lld is not a valid month: out of range",
                     (long long)(is_month(v.begin) ? v.end : v.begin));
    return v.begin <= v.end;
}

static bool check_range(struct field_parser *r, struct interval_range v)
{
    if (r->id == INTERVAL_DAYS_OF_MONTH)
        return check_days(r, v);
    if (r->id == INTERVAL_MONTHS)
        return check_months(r, v);
    if (v.begin <= v.end || r->id == INTERVAL_WEEKDAYS)
        return true;
    config_error(r->l, r->line, "end year %lld is before start year %lld", (long long)v.end,
                 (long long)v.begin);
    return false;
}

static bool read_range(struct field_parser *r, struct str text, struct interval_range *ret)
{
    struct str s = ascii_lower_copy(text, r->l->arena);
    size_t colon = str_find_char(s, ':');
    struct str begin = str_sub(s, 0, colon), end = str_sub(s, colon + 1, s.n);
    struct interval_range v = {0};

    if (str_find_char(end, ':') < end.n) {
        config_error(r->l, r->line, "couldn't parse range " STR_FMT ", invalid format", SHOWN(s));
        return false;
    }
    if (!read_endpoint(r, begin, &v.begin))
        return false;
    v.end = v.begin;
    if (colon < s.n && !read_endpoint(r, end, &v.end))
        return false;
    if (!check_range(r, v))
        return false;
    *ret = v;
    return true;
}

/* ---- times ---- */

struct time_texts {
    struct str start, end;
};

static bool read_minute(struct field_parser *r, struct str s, int64_t *ret)
{
    bool shape = s.n == 5 && ascii_is_digit(s.p[0]) && ascii_is_digit(s.p[1]) && s.p[2] == ':' &&
                 ascii_is_digit(s.p[3]) && ascii_is_digit(s.p[4]);
    int64_t h = shape ? (s.p[0] - '0') * 10 + (s.p[1] - '0') : 99;
    int64_t m = shape ? (s.p[3] - '0') * 10 + (s.p[4] - '0') : 99;

    if ((h > 23 || m > 59) && !(h == 24 && m == 0)) {
        config_error(r->l, r->line,
                     "couldn't parse timestamp " STR_FMT
                     ", invalid format; use HH:MM between 00:00 and 24:00",
                     SHOWN(s));
        return false;
    }
    *ret = h * 60 + m;
    return true;
}

#define KEYS_OF struct time_texts
static const struct config_field times_fields[] = {
    KEY_AT(start_time, start, STR,
           "Start of the range (inclusive), in `HH:MM` format. In `global.yml`, both times can "
           "also have a weekday, such as `friday 18:00`.",
           .required_by_check = true),
    KEY_AT(end_time, end, STR,
           "End of the range (exclusive), in `HH:MM` format. Use `24:00` for the end of the day. "
           "In `global.yml`, a range whose end is not after its start ends on the next day, or in "
           "the next week if the times have weekdays.",
           .required_by_check = true),
};
static const struct config_section times_section = {"times", KEYS(times_fields)};

/* Parses a time with an optional weekday, such as "friday 18:00". *ret_day is -1 if it has none. */
static bool read_day_and_minute(struct field_parser *r, struct str s, int64_t *ret_day,
                                int64_t *ret_minute)
{
    struct field_parser weekday = {.l = r->l, .line = r->line, .id = INTERVAL_WEEKDAYS};
    size_t space = str_find_char(s, ' ');

    *ret_day = -1;
    if (space == s.n)
        return read_minute(r, s, ret_minute);
    return read_endpoint(&weekday, ascii_lower_copy(str_sub(s, 0, space), r->l->arena), ret_day) &&
           read_minute(r, str_sub(s, space + 1, s.n), ret_minute);
}

/* Parses a time range in tocsin's own file formats, where it may end on a later day. */
static bool read_long_times(struct field_parser *r, struct time_texts t, struct interval_range *ret)
{
    struct interval_range v = {0};
    int64_t first_day, last_day;

    if (!read_day_and_minute(r, t.start, &first_day, &v.begin) ||
        !read_day_and_minute(r, t.end, &last_day, &v.end))
        return false;
    if ((first_day < 0) != (last_day < 0)) {
        config_error(r->l, r->line, "set a weekday in both start_time and end_time, or in neither");
        return false;
    }
    if (v.begin == MINUTES_PER_DAY) {
        config_error(r->l, r->line, "a time range cannot start at 24:00; use 00:00");
        return false;
    }
    if (first_day >= 0) {
        v.weekdays = 1U << first_day;
        v.end += (last_day - first_day + 7) % 7 * MINUTES_PER_DAY;
    }
    if (v.end <= v.begin)
        v.end += (first_day >= 0 ? 7 : 1) * MINUTES_PER_DAY;
    *ret = v;
    return true;
}

static bool read_times(struct field_parser *r, const struct yaml_node *node,
                       struct interval_range *ret)
{
    struct time_texts t = {0};
    struct interval_range v = {0};

    if (!config_is_map(r->l, node, "times"))
        return false;
    config_load(r->l, node, &times_section, &t);
    if (t.start.n == 0 || t.end.n == 0) {
        config_error(r->l, r->line, "both start and end times must be provided");
        return false;
    }
    if (r->l->tocsin_format)
        return read_long_times(r, t, ret);
    if (!read_minute(r, t.start, &v.begin) || !read_minute(r, t.end, &v.end))
        return false;
    if (v.begin >= v.end) {
        config_error(r->l, r->line,
                     "start time cannot be equal or greater than end time; to span midnight, use "
                     "one range that ends at 24:00 and another that starts at 00:00");
        return false;
    }
    *ret = v;
    return true;
}

/* ---- fields ---- */

/* Loads one range. As in Alertmanager, a null item becomes the range 0:0, which means Sunday for
 * weekdays and never matches for other fields. */
static void load_item(struct field_parser *r, const struct yaml_node *item,
                      struct interval_field *f)
{
    struct interval_range *v = &f->v[f->n];

    r->line = item->line;
    if (item->kind == YAML_NULL)
        f->n++;
    else if (r->id == INTERVAL_TIMES)
        f->n += read_times(r, item, v);
    else if (item->kind != YAML_SCALAR)
        config_error(r->l, item->line,
                     "each item in %s must be a single value or a range, not a list or a map",
                     interval_field_names[r->id]);
    else
        f->n += read_range(r, item->text, v);
}

static void load_field(struct config_loader *l, const struct yaml_node *node, void *ret)
{
    struct interval_field *f = ret;
    size_t at = l->field->offset - offsetof(struct interval, fields);
    struct field_parser r = {.l = l, .id = (enum interval_field_id)(at / sizeof(*f))};

    if (!config_is_list(l, node, l->field->name))
        return;
    if (node->n > INTERVALS_MAX) {
        config_error(l, node->line, "%s has too many entries (maximum %d)", l->field->name,
                     INTERVALS_MAX);
        return;
    }
    f->present = true;
    f->v = ARENA_ARRAY(l->arena, struct interval_range, node->n);
    for (size_t i = 0; i < node->n; i++)
        load_item(&r, node->items[i], f);
}

#define RANGES(key, id, what) \
    KEY_AT(key, fields[id], CUSTOM, what, .type = "list of strings", .parse = load_field)

#undef KEYS_OF
#define KEYS_OF struct interval
static const struct config_field interval_fields[] = {
    KEY_AT(times, fields[INTERVAL_TIMES], CUSTOM,
           "Time ranges. If a range ends on a later day, the other keys select the day on which it "
           "starts.",
           .type = "list of [times](#times)", .section = &times_section, .parse = load_field),
    RANGES(weekdays, INTERVAL_WEEKDAYS,
           "Days of the week or inclusive ranges, such as `saturday` or `monday:friday`."),
    RANGES(days_of_month, INTERVAL_DAYS_OF_MONTH,
           "Days of the month or inclusive ranges, such as `15` or `1:5`. Negative numbers count "
           "from the end of the month, so `-1` is the last day."),
    RANGES(months, INTERVAL_MONTHS,
           "Month names, month numbers or inclusive ranges, such as `december`, `1:3` or "
           "`november:february`."),
    RANGES(years, INTERVAL_YEARS, "Years or inclusive ranges, such as `2030` or `2030:2032`."),
    KEY(location, STR,
        "IANA time zone in which the entry is evaluated, such as `Europe/Berlin`, or `Local` for "
        "the host's time zone. Defaults to UTC, or to the schedule's time zone in a schedule."),
};
const struct config_section interval_section = {"time interval", KEYS(interval_fields)};

void interval_load(struct config_loader *l, const struct yaml_node *node, struct interval *ret)
{
    *ret = (struct interval){.line = node->line};
    config_load(l, node, &interval_section, ret);
}

/* ---- named intervals ---- */

void interval_entries_load(struct config_loader *l, const struct yaml_node *node, void *ret)
{
    struct named_interval *named = ret;

    if (!config_is_list(l, node, "time_intervals"))
        return;
    if (node->n > INTERVALS_MAX) {
        config_error(l, node->line, "time_intervals has too many entries (maximum %d)",
                     INTERVALS_MAX);
        return;
    }
    named->v = ARENA_ARRAY(l->arena, struct interval, node->n);
    for (; named->n < node->n; named->n++) {
        const struct yaml_node *item = node->items[named->n];

        interval_load(l, item, &named->v[named->n]);
        if (item->kind == YAML_NULL)
            config_note(l, item->line, "this time interval is empty, so it matches at all times");
    }
}

#undef KEYS_OF
#define KEYS_OF struct named_interval
static const struct config_field named_fields[] = {
    KEY(name, STR, "Unique name by which routes refer to the time interval."),
    KEY_WHOLE(time_intervals, CUSTOM,
              "Entries that define the time interval. It is active whenever any entry matches.",
              .parse = interval_entries_load),
};

static void load_named(struct config_loader *l, const struct yaml_node *node, bool deprecated,
                       struct named_intervals *list)
{
    const char *what = deprecated ? "mute time interval" : "time interval";
    const struct config_section section = {what, KEYS(named_fields)};
    struct named_interval named = {.deprecated = deprecated, .line = node->line};

    config_load(l, node, &section, &named);
    if (named.name.n == 0)
        config_error(l, node->line, "missing name in %s", what);
    else if (intervals_find(list, named.name) != NULL)
        config_error(l, node->line, "%s \"" STR_FMT "\" is not unique", what, SHOWN(named.name));
    else
        list->v[list->n++] = named;
}

void intervals_load(struct config_loader *l, const struct yaml_node *node, bool deprecated,
                    struct named_intervals *ret)
{
    const char *what = deprecated ? "mute_time_intervals" : "time_intervals";
    struct named_interval *v;

    if (!config_is_list(l, node, what))
        return;
    if (node->n > INTERVALS_MAX) {
        config_error(l, node->line, "%s has too many entries (maximum %d)", what, INTERVALS_MAX);
        return;
    }
    v = ARENA_ARRAY(l->arena, struct named_interval, ret->n + node->n);
    if (ret->n > 0)
        memcpy(v, ret->v, ret->n * sizeof(*v));
    ret->v = v;
    for (size_t i = 0; i < node->n; i++)
        load_named(l, node->items[i], deprecated, ret);
}

/* Returns whether `s` is a well-formed time zone name that Go's time package would look up in the
 * tz database. */
static bool is_valid_location_name(struct str s)
{
    return s.n <= INTERVAL_LOCATION_MAX && !str_contains(s, STR("..")) && s.p[0] != '/' &&
           str_find_char(s, '\\') == s.n && str_find_char(s, '\'') == s.n &&
           str_find_char(s, '\n') == s.n && strnlen(s.p, s.n) == s.n;
}

/* Appends `name` in the style of the tz database, either capitalized like America/New_York or in
 * uppercase. */
static void add_respelled(struct buf *b, struct str name, bool all_upper)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = ascii_lower(name.p[i]);
        bool starts_word = i == 0 || strchr("/_- ", name.p[i - 1]) != NULL;

        if (c == ' ')
            c = '_';
        else if ((all_upper || starts_word) && c >= 'a' && c <= 'z')
            c = (char)(c - 'a' + 'A');
        buf_add_char(b, c);
    }
}

static void report_unknown_location(struct config_loader *l, const struct interval *v,
                                    bool (*known)(struct str location, void *arg), void *arg)
{
    static const char *const regions[] = {"",        "Europe/",    "America/", "Asia/",
                                          "Africa/", "Australia/", "Pacific/"};
    struct buf suggestion CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < 2 * ARRAY_SIZE(regions); i++) {
        buf_reset(&suggestion);
        buf_add_str(&suggestion, str_from(regions[i / 2]));
        add_respelled(&suggestion, v->location, i % 2 == 1);
        if (!str_eq_c(buf_str(&suggestion), "Local") && known(buf_str(&suggestion), arg)) {
            config_error(l, v->line, "unknown time zone " STR_FMT "; did you mean %s?",
                         SHOWN(v->location), suggestion.p);
            return;
        }
    }
    config_error(l, v->line, "unknown time zone " STR_FMT, SHOWN(v->location));
}

/* The tz database has these names, but they never change to daylight saving time. */
static void note_fixed_offset(struct config_loader *l, const struct interval *v)
{
    static const char *const cities[][2] = {
        {"EST", "America/New_York"}, {"MST", "America/Denver"}, {"GMT", "Europe/London"}};

    for (size_t i = 0; i < ARRAY_SIZE(cities); i++) {
        if (str_eq_c(v->location, cities[i][0]))
            config_note(l, v->line,
                        "the time zone %s has no daylight saving time; for local time, name a city "
                        "such as %s",
                        cities[i][0], cities[i][1]);
    }
}

void intervals_check_locations(struct config_loader *l, const struct named_intervals *intervals,
                               bool (*known)(struct str location, void *arg), void *arg)
{
    for (size_t i = 0; i < intervals->n; i++) {
        for (size_t k = 0; k < intervals->v[i].n; k++) {
            const struct interval *v = &intervals->v[i].v[k];
            struct str s = v->location;

            if (s.n == 0 || str_eq_c(s, "UTC") || str_eq_c(s, "Local"))
                continue;
            if (!is_valid_location_name(s))
                config_error(l, v->line, "time: invalid location name");
            else if (!known(s, arg))
                report_unknown_location(l, v, known, arg);
            else
                note_fixed_offset(l, v);
        }
    }
}
