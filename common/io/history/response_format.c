#include "common/io/history/response_format.h"

#include "common/base/json/json_fields.h"
#include "common/core/mute/silence_row.h"

static void put_text(struct json_object *o, const char *key, struct str text)
{
    (void)json_object_object_add(o, key, json_object_new_string_len(text.p, (int)text.n));
}

static void put_i64(struct json_object *o, const char *key, int64_t v)
{
    (void)json_object_object_add(o, key, json_object_new_int64(v));
}

/* ---- Alerts ---- */

/* Converts the line of a rejected alert. The alert has no state, so it is put in an "alerts" list,
 * as in a notification line. */
static void convert_rejected_alert(struct json_object *o)
{
    struct json_object *fp = NULL, *list = json_object_new_array();

    put_text(o, "what", STR("refused"));
    if (json_object_object_get_ex(o, "fp", &fp))
        (void)json_object_array_add(list, json_object_get(fp));
    json_object_object_del(o, "fp");
    (void)json_object_object_add(o, "alerts", list);
    put_i64(o, "alerts_n", 1);
}

static bool convert_alert(struct json_object *o, struct json_object *row)
{
    bool firing = false, repeated = false, timeout = false;
    int64_t starts_ms = 0, ends_ms = 0;

    if (!json_object_object_get_ex(row, "firing", NULL)) {
        convert_rejected_alert(o);
        return true;
    }
    if (JSON_GET(row, NULL, INTO("firing", &firing), INTO("repeated", &repeated),
                 INTO("timeout", &timeout), INTO("starts_ms", &starts_ms),
                 INTO("ends_ms", &ends_ms)) < 0 ||
        (firing && repeated))
        return false;
    put_text(o, "what", firing ? STR("fires") : timeout ? STR("timed_out") : STR("ended"));
    put_i64(o, "starts_at_ms", starts_ms);
    if (!firing)
        put_i64(o, "ends_at_ms", ends_ms);
    return true;
}

/* ---- Silences ---- */

static bool read_silence(struct json_object *row, struct arena *a, struct silence *ret)
{
    const char *text = json_object_to_json_string_ext(row, JSON_C_TO_STRING_PLAIN);

    return row != NULL && silence_row_parse(str_from(text), a, ret, NULL) == 0;
}

static void convert_silence(struct json_object *o, struct json_object *row)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf b CLEARED = BUF_EMPTY;
    struct silence s;

    if (read_silence(row, a, &s)) {
        for (size_t i = 0; i < s.sets_n; i++) {
            buf_add_str(&b, i > 0 ? STR(" or ") : STR_EMPTY);
            matchers_add_text(&b, &s.sets[i]);
        }
        put_text(o, "created_by", s.created_by);
        put_text(o, "comment", s.comment);
        put_text(o, "matchers", buf_str(&b));
        put_i64(o, "starts_at_ms", s.starts_wall_ms);
        put_i64(o, "ends_at_ms", s.ends_wall_ms);
    }
}

static bool set_matches(const struct matchers *set, struct labels l, struct arena *a)
{
    struct matchers compiled = {0};
    bool matches = true;

    for (size_t i = 0; i < set->n && matches; i++) {
        struct matcher m;

        matches = matcher_make(set->v[i].op, set->v[i].name, set->v[i].value, a, &m, NULL) == 0;
        if (matches)
            matchers_add(&compiled, m, a);
    }
    matches = matches && matchers_match(&compiled, l);
    matchers_clear(&compiled);
    return matches;
}

bool history_line_silence_matches(struct json_object *line, struct labels l, struct arena *a)
{
    struct json_object *row = NULL;
    struct silence s;
    bool matches = false;

    if (!json_object_object_get_ex(line, "row", &row) || !read_silence(row, a, &s))
        return false;
    for (size_t i = 0; i < s.sets_n && !matches; i++)
        matches = set_matches(&s.sets[i], l, a);
    return matches;
}

bool history_line_convert(struct json_object *line)
{
    struct json_object *row = NULL;
    struct str what = STR_EMPTY;
    bool keep = true;

    if (json_get_object(line, "row", &row, NULL) < 0 || row == NULL ||
        json_get_str(line, "what", &what, NULL) < 0)
        return true;
    if (str_eq_c(what, "silence"))
        convert_silence(line, row);
    else
        keep = convert_alert(line, row);
    json_object_object_del(line, "row");
    return keep;
}
